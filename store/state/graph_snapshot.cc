// Snapshots of GraphState: taking one in. (graph_snapshot_source.cc sends one.)
//
// What comes is staged beside the state, which goes on meanwhile; Commit is one synced write that makes it the state, so a
// crash leaves either whole. When a stream breaks off, what it brought stays for the next one (snapshot_staging.h). What is
// marked at start-up and of no use is swept. Whatever a sender says, nothing is installed but what count and digest of the
// whole vouch for; when they do not, everything is asked for anew.
#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/disk_room.h"
#include "store/runs/run_watcher.h"
#include "store/state/graph_state.h"
#include "store/state/snapshot_chunk.h"
#include "store/state/snapshot_intake.h"
#include "store/state/term_collector.h"

namespace quadraft::store {
namespace {

// A writer that waits for a worker is asked again this often.
constexpr Duration kWorkerPollInterval = microseconds(200);
// A pause of this length only ends the turn.
constexpr Duration kNextTurn = microseconds(1);

}  // namespace

// While the node commits, the writer is paced: it takes a chunk only when the budget allows it and the one before is written, and it
// folds in slices between two chunks.
class GraphSnapshotWriter : public replica::SnapshotWriter {
 public:
  GraphSnapshotWriter(GraphState& state, LogIndex index, RaftTerm term,
                      raft::AppliedConfiguration configuration)
      : state_(state), index_(index), term_(term), configuration_(std::move(configuration)) {}
  ~GraphSnapshotWriter() override {
    if (committed_ || staging_ == nullptr || state_.staging_ != staging_) return;
    paced_ = false;
    if (failed_.ok() && !staging_->base.empty() && state_.FinishStagedFold().ok() && DrainQuads().ok()) return;  // The next stream goes on.
    intake_.reset();
    SIM_SOMETIMES(true, "snapshot-staging-given-up");
    state_.failed_.Update(state_.DropStaging());
  }

  Status AddChunk(std::string_view bytes) override {
    QR_RETURN_IF_ERROR(failed_);
    const WorkBudget::Slice slice(*state_.work_budget(), account());
    paced_ = state_.work_budget()->IsLimited(account()) || SIM_MAYBE("paced-snapshot");
    failed_ = state_.FinishStagedFold();
    if (failed_.ok()) failed_ = Add(bytes);
    if (failed_.ok()) state_.stats_->snapshot_bytes_staged += bytes.size();
    return failed_;
  }

  // The next call of AddChunk or Commit returns any error.
  Duration Pause() override {
    if (!paced_ || !failed_.ok() || !StillOfUse().ok()) return Duration(0);
    if (const Duration pause = state_.work_budget()->Pause(account()); pause > Duration(0)) return pause;
    QuadIndex& index = *staging_->index;
    if (intake_ && intake_->busy()) return kWorkerPollInterval;
    // Commit should find nothing left to fold.
    if (!index.folding() && !(end_ ? index.recent_rows() > 0 : state_.WantsStagedFold())) return Duration(0);
    if (!terms_end_ && index.fold_is_offloaded()) return kWorkerPollInterval;
    const WorkBudget::Slice slice(*state_.work_budget(), account());
    failed_ = FoldSlice(index);
    return kNextTurn;
  }

  Status Commit() override {
    QR_RETURN_IF_ERROR(failed_);
    // What is installed must be durable at once: a later stream goes on from here.
    if (state_.kv_.waits_for_space() || RoomOn(state_.kv_.env().disk()) == DiskRoom::kNone)
      return Aborted("snapshot: the disk is full");
    failed_ = StillOfUse();
    if (failed_.ok()) failed_ = Check();
    if (!failed_.ok()) {
      state_.begin_anew_ = absl::IsDataLoss(failed_);
      return failed_;
    }
    GraphMeta meta = MetaNow();
    meta.horizon = state_.TimestampOf(index_, meta.transactions);  // A snapshot carries no older versions,
    if (sender_ && staging_->timestamped) {                        // unless it is timestamped.
      meta.horizon = std::max(staging_->meta.horizon, staging_->on_state ? state_.horizon() : Timestamp());
    }
    meta.configuration = configuration_;
    failed_ = state_.Install(meta, std::move(tables_));
    committed_ = failed_.ok();
    return failed_;
  }

 private:
  WorkAccount account() const { return {WorkKind::kSnapshot, state_.group_}; }

  // No row is added meanwhile, so the record that FinishStagedFold writes is still that of the beginning.
  Status FoldSlice(QuadIndex& index) {
    if (!index.folding()) {
      terms_end_ = state_.terms_->next_sequence();
      return index.BeginFold();
    }
    if (terms_end_) {
      QR_ASSIGN_OR_RETURN(const bool stored, state_.terms_->FlushSlice(*terms_end_));
      if (stored) terms_end_.reset();
      return OkStatus();
    }
    QR_ASSIGN_OR_RETURN(const bool written, index.FoldSlice());
    return written ? state_.FinishStagedFold() : OkStatus();
  }

  Status Add(std::string_view bytes) {
    if (state_.StagesClear()) return Aborted("snapshot: this replica is still emptying a large graph");
    QR_ASSIGN_OR_RETURN(const std::optional<QuadChunk> quads, ParseQuadChunk(bytes));
    if (quads) return AddQuads(*quads);
    QR_RETURN_IF_ERROR(DrainQuads());
    QR_ASSIGN_OR_RETURN(SnapshotChunk chunk, DecodeSnapshotChunk(bytes));
    QR_RETURN_IF_ERROR(TakeNumber(chunk.number));
    if (const auto* start = std::get_if<SnapshotStart>(&chunk.content)) {
      if (chunk.number != 0) return DataLoss("snapshot: chunk ", chunk.number, " begins anew");
      return Start(*start);
    }
    QR_RETURN_IF_ERROR(NeedStaging());
    if (const auto* end = std::get_if<SnapshotEnd>(&chunk.content)) {
      end_ = *end;
      for (SideTable* const table : tables_.all()) table->RestoreClocks(*end);
      return OkStatus();
    }
    const std::optional<SnapshotTableRows> rows = TableRowsOf(std::move(chunk));
    QR_CHECK(rows.has_value()) << "every other kind of chunk is handled above";
    QR_ASSIGN_OR_RETURN(SideTable* const table, tables_.Find(rows->table));
    for (const std::string& row : rows->encoded) QR_RETURN_IF_ERROR(table->Restore(row));
    return OkStatus();
  }

  Status TakeNumber(uint64_t number) {
    if (end_) return DataLoss("snapshot: chunk ", number, " after the end");
    if (number != next_number_) return DataLoss("snapshot: chunk ", number, ", expected ", next_number_);
    ++next_number_;
    return OkStatus();
  }

  Status NeedStaging() {
    if (staging_ == nullptr) {  // Of a sender that does not say how far it is.
      QR_ASSIGN_OR_RETURN(staging_, state_.StageWhole({}));
    }
    return StillOfUse();
  }

  Status Start(const SnapshotStart& start) {
    sender_ = start.timestamped;
    if (sender_ && state_.options_.stamped && !state_.UsesTimestampedSnapshots())
      return Aborted("snapshot: it is timestamped, which is not allowed here");
    QR_ASSIGN_OR_RETURN(staging_, state_.StageUpon(start, index_));
    const bool some_whole = std::ranges::any_of(start.base, [](const BasePart& part) { return part.version == LogIndex(); });
    if (sender_ && some_whole) staging_->meta.horizon = std::max(staging_->meta.horizon, sender_->horizon);
    return OkStatus();
  }

  Status AddQuads(const QuadChunk& chunk) {
    QR_RETURN_IF_ERROR(TakeNumber(chunk.number));
    QR_RETURN_IF_ERROR(NeedStaging());
    if (chunk.since.has_value() != sender_.has_value())
      return DataLoss("snapshot: the kind of chunk ", chunk.number, " does not fit the first one");
    if (chunk.through && *chunk.through < through_) return DataLoss("snapshot: place ", *chunk.through, " after ", through_);
    through_ = chunk.through.value_or(through_);
    if (!intake_) {
      intake_.emplace(SnapshotIntake::Parts{.kv = state_.kv_,
                                            .terms = *state_.terms_,
                                            .staging = staging_,
                                            .account = account(),
                                            .index = index_,
                                            .times = sender_ ? sender_->times : BaseTimes(),
                                            .at = at(),
                                            .stamped = state_.options_.stamped,
                                            .check = [this] { return StillOfUse(); },
                                            .fold = [this] { return paced_ ? OkStatus() : state_.MaybeFoldStaged(); }});
    }
    return intake_->Add(chunk, /*alone=*/paced_);
  }

  Status DrainQuads() { return intake_ ? intake_->Drain() : OkStatus(); }

  // Of a stamped state the rows are older than all that may yet come; who reads before the whole is turned away (horizon).
  Timestamp at() const {
    if (state_.options_.stamped) return Timestamp{1};
    return Timestamp(index_.value() + (QR_MUTANT("snapshot-seen-too-late") ? 1 : 0));
  }

  // Entries were applied that it does not know, or another stream began.
  Status StillOfUse() const {
    if (staging_ != nullptr && state_.staging_ == staging_) return OkStatus();
    if (staging_ == nullptr) return DataLoss("snapshot: the last chunk is missing");
    return Aborted("snapshot: the state has changed under it");
  }

  GraphMeta MetaNow() const {
    GraphMeta meta = staging_->meta;
    meta.applied_index = index_;
    meta.applied_term = term_;
    tables_.Summarize(&meta);
    return meta;
  }

  Status Check() const {
    if (!end_) return DataLoss("snapshot: the last chunk is missing");
    const SnapshotEnd found = SnapshotEndOf(MetaNow());
    // The whole snapshot that follows a failed check would hide these planted bugs.
    const bool unchecked = QR_MUTANT("snapshot-forgets-removals") || QR_MUTANT("base-is-last-not-resolved");
    if (found != *end_ && !unchecked) {
      return DataLoss("snapshot: ", found.quad_count, " quads with digest ", found.digest.ToHex(),
                      " at ", found.index, "/", found.term, ", expected ", end_->quad_count,
                      " with ", end_->digest.ToHex(), " at ", end_->index, "/", end_->term, "; ", found.sessions.count,
                      " sessions, expected ", end_->sessions.count, "; ", found.transactions.count, " transactions, expected ",
                      end_->transactions.count, "; ", found.records.count, " records, expected ", end_->records.count,
                      "; ", found.keyed.count, " rows of keyed tables, expected ", end_->keyed.count);
    }
    return CutRecordIn(tables_.records()).status();
  }

  GraphState& state_;
  const LogIndex index_;
  const RaftTerm term_;
  const raft::AppliedConfiguration configuration_;
  std::shared_ptr<SnapshotStaging> staging_;  // The state's, as long as it is of use.
  SideTables tables_ = state_.tables().Emptied();
  std::optional<SnapshotStart::Sender> sender_;  // It is set if the snapshot is timestamped.
  Place through_ = 0;
  uint64_t next_number_ = 0;
  std::optional<SnapshotEnd> end_;
  Status failed_;
  bool committed_ = false;
  bool paced_ = false;
  std::optional<uint64_t> terms_end_;  // The fold under way has yet to store the terms before this sequence.
  std::optional<SnapshotIntake> intake_;
};

StatusOr<std::string> GraphState::SnapshotBase() {
  QR_RETURN_IF_ERROR(failed_);
  const bool timestamped = UsesTimestampedSnapshots();
  if (options_.stamped && !timestamped) {  // Versions are indexes, which say nothing about its rows: everything is sent.
    QR_RETURN_IF_ERROR(failed_ = DropStaging());
    return EncodeSnapshotBase(NoBase());
  }
  if (staging_ != nullptr) {
    const bool other_state = staging_->on_state && *staging_->on_state != meta_.applied_index;
    const bool other_kind = options_.stamped && staging_->timestamped != timestamped;
    if (other_state || other_kind || staging_->base.empty() || staging_->base.size() > kBasePartsMax)
      QR_RETURN_IF_ERROR(failed_ = DropStaging());
  }
  const auto encode = timestamped ? EncodeTimestampedBase : EncodeSnapshotBase;
  // The sender's rows of that time would have to be compared with those of several spaces.
  const bool spans_spaces = timestamped && staging_ == nullptr && retention_.NeedsRetired(tables_.transactions().resolved());
  if (begin_anew_ || spans_spaces) return encode(NoBase());
  return encode(staging_ != nullptr ? staging_->base : OwnBase(timestamped));
}

StatusOr<std::unique_ptr<replica::SnapshotWriter>> GraphState::BeginSnapshot(
    LogIndex index, RaftTerm term, raft::AppliedConfiguration configuration) {
  QR_RETURN_IF_ERROR(failed_);
  return std::unique_ptr<replica::SnapshotWriter>(
      std::make_unique<GraphSnapshotWriter>(*this, index, term, std::move(configuration)));
}

// All there is, into a space of its own.
StatusOr<std::shared_ptr<SnapshotStaging>> GraphState::StageWhole(BaseParts base, bool timestamped) {
  QR_RETURN_IF_ERROR(DropStaging());
  auto staging = std::make_shared<SnapshotStaging>();
  QR_ASSIGN_OR_RETURN(staging->index, OpenNewSpace());
  staging->meta.space = staging->index->space();
  staging->base = std::move(base);
  staging->timestamped = timestamped;
  return staging_ = std::move(staging);
}

StatusOr<std::unique_ptr<QuadIndex>> GraphState::OpenNewSpace() {
  KvBatch batch;
  QR_ASSIGN_OR_RETURN(const SpaceId space, AllocateSpace(&batch));
  batch.Put(OldSpaceKey(group_, space), {});
  QR_RETURN_IF_ERROR(kv_.Write(&batch, false));
  return OpenIndex(space);
}

// The sender builds upon `base`, which must be what is here: of an earlier stream, or the state itself.
StatusOr<std::shared_ptr<SnapshotStaging>> GraphState::StageUpon(const SnapshotStart& start, LogIndex index) {
  const BaseParts& base = start.base;
  const bool timestamped = start.timestamped.has_value();
  for (const BasePart& part : base) {
    if (std::max(part.version, part.begun) > index)
      return DataLoss("snapshot: at ", index, " it builds upon ", std::max(part.version, part.begun));
  }
  if (base == NoBase()) return StageWhole(base, timestamped);
  if (staging_ != nullptr && staging_->base == base && (staging_->timestamped == timestamped || !options_.stamped)) {
    SIM_SOMETIMES(true, "snapshot-resumed");
    staging_->timestamped &= timestamped;  // One stream without versions leaves the whole without them.
    return staging_;
  }
  if (staging_ != nullptr || base != OwnBase(timestamped && options_.stamped) ||
      index <= meta_.applied_index) {
    return Aborted("snapshot: it builds upon a state that this node no longer has");
  }
  SIM_SOMETIMES(true, "snapshot-of-changes");
  // After a restart the state is where the changes begin.
  const Status durable = MakeDurable(meta_.applied_index);
  if (absl::IsResourceExhausted(durable)) return Aborted("snapshot: ", Message(durable));
  QR_RETURN_IF_ERROR(durable);
  auto staging = std::make_shared<SnapshotStaging>();
  staging->meta = meta_;
  staging->meta.open_pieces = LogIndex{};  // No snapshot ends between pieces.
  staging->on_state = meta_.applied_index;
  staging->base = base;
  staging->timestamped = timestamped;
  QR_ASSIGN_OR_RETURN(staging->index, OpenStagedIndex());
  return staging_ = std::move(staging);
}

StatusOr<std::unique_ptr<QuadIndex>> GraphState::OpenStagedIndex() {
  return QuadIndex::OpenStaged(kv_, group_, *index_, [this](SpaceId of, RunId run) { sweeper_.AddRun(of, run); });
}

Status GraphState::ResumeStaging(SnapshotStaging staging) {
  staging_ = std::make_shared<SnapshotStaging>(std::move(staging));
  auto index = staging_->on_state ? OpenStagedIndex() : OpenIndex(staging_->meta.space);
  QR_RETURN_IF_ERROR(index.status());
  staging_->index = *std::move(index);
  return OkStatus();
}

bool GraphState::WantsStagedFold() {
  budget_.NoteDroppedRows();
  const bool some = staging_->index->recent_rows() > 0;
  // A large snapshot is stored in runs of the size of a bulk load's, which need fewer merges.
  const bool fills_bulk_run = layout() == Layout::kDense && staging_->index->stored_rows() >= kBulkRunRows &&
                              staging_->index->recent_rows() < kBulkRunRows && terms_->recent_bytes() < options_.recent_term_bytes_max;
  const bool wanted = WantsFold(*staging_->index) && !fills_bulk_run;
  return wanted || (some && SIM_MAYBE("early-fold"));
}

Status GraphState::MaybeFoldStaged() { return WantsStagedFold() ? FoldStaged() : OkStatus(); }

Status GraphState::FinishStagedFold() { return staging_ != nullptr && staging_->index->folding() ? FoldStaged() : OkStatus(); }

// The record of how far it is goes with the rows.
Status GraphState::FoldStaged() {
  KvBatch record;
  if (!staging_->base.empty()) record.Put(StagingKey(group_), EncodeStaging(*staging_));
  return FoldWith(*staging_->index, &record);
}

Status GraphState::DropStaging() {
  if (staging_ == nullptr) return OkStatus();
  QR_RETURN_IF_ERROR(FinishStagedFold());
  const std::shared_ptr<SnapshotStaging> staging = std::move(staging_);
  staging_ = nullptr;
  KvBatch batch;
  batch.Delete(StagingKey(group_));
  if (staging->on_state) staging->index->GiveUp(&batch);
  QR_RETURN_IF_ERROR(kv_.Write(&batch, false));
  if (staging->on_state) {
    budget_.NoteDroppedRows(staging->index->stored_rows() + staging->index->recent_rows());
    staging->index->SweepAll();
  } else {
    Sweep(std::move(staging->index));
  }
  return OkStatus();
}

void GraphState::Sweep(std::unique_ptr<QuadIndex> index) {
  const SpaceId space = index->space();
  budget_.NoteDroppedRows(RowCountOf(*index->runs()));
  index.reset();
  sweeper_.Add(space);
}

Status GraphState::Install(const GraphMeta& meta, SideTables tables) {
  QR_RETURN_IF_ERROR(failed_);
  if (meta.applied_index < meta_.applied_index) {
    return FailedPrecondition("a snapshot at ", meta.applied_index, " is older than the state at ",
                              meta_.applied_index);
  }
  const std::shared_ptr<SnapshotStaging> staging = std::move(staging_);
  staging_ = nullptr;
  DropAhead();  // It was of the state before.
  ForgetEarly();
  RestartCounters();
  begin_anew_ = false;
  KvBatch batch;
  batch.Delete(StagingKey(group_));
  if (!staging->on_state) return InstallSpace(meta, std::move(staging->index), std::move(tables), &batch);
  KvBatch nothing;
  failed_ = FoldWith(*staging->index, &nothing);
  QR_RETURN_IF_ERROR(failed_);
  tables_.DeleteAllBut(tables, meta.space, &batch);
  tables.PutAll(meta.space, &batch);
  PutGraphMeta(group_, meta, &batch);
  failed_ = index_->Adopt(staging->index.get(), &batch);
  return Installed(meta, std::move(tables));
}

Status GraphState::InstallSpace(const GraphMeta& meta, std::unique_ptr<QuadIndex> index, SideTables tables, KvBatch* batch,
                                bool in_log) {
  const SpaceId old = meta_.space;
  retention_.DropRetired();
  batch->Put(OldSpaceKey(group_, old), {});
  // This goes into the store first, so that no crash loses the count.
  budget_.NoteDroppedRows(RowCountOf(*index_->runs()));
  QR_RETURN_IF_ERROR(SwitchSpace(meta, std::move(index), std::move(tables), batch, in_log));
  sweeper_.Add(QR_MUTANT("sweeps-the-new-space") ? meta.space : old);
  return OkStatus();
}

Status GraphState::SwitchSpace(const GraphMeta& meta, std::unique_ptr<QuadIndex> index, SideTables tables, KvBatch* batch,
                               bool in_log) {
  batch->Delete(OldSpaceKey(group_, meta.space));
  PutGraphMeta(group_, meta, batch);
  tables.PutAll(meta.space, batch);
  failed_ = FoldWith(*index, batch);
  QR_RETURN_IF_ERROR(failed_);
  fold_.reset();  // What it wrote is swept with its space.
  early_ = nullptr;  // As is what it worked upon: it begins anew.
  index_ = std::move(index);
  RunWatcher::NoteChange(kv_);
  return Installed(meta, std::move(tables), in_log);
}

Status GraphState::Installed(const GraphMeta& meta, SideTables tables, bool in_log) {
  QR_RETURN_IF_ERROR(failed_);
  const Status synced = QR_MUTANT("snapshot-install-not-synced") ? OkStatus() : kv_.Sync();
  if (!in_log || !absl::IsResourceExhausted(synced)) failed_ = synced;
  QR_RETURN_IF_ERROR(failed_);
  TakeState(meta, std::move(tables));
  NotifyChange();
  return OkStatus();
}

void GraphState::TakeState(const GraphMeta& meta, SideTables tables) {
  meta_ = meta;
  stored_index_ = meta.applied_index;
  tables_.Install(std::move(tables));
  digest_marks_.Clear();
  history_.Reset(newest());
  internal_history_.Reset(newest());
  no_late_write_after_ = meta.applied_index;
  hand_over_.DropBequests();
  hand_over_.Read(tables_.records()).IgnoreError();  // The records were checked when they came.
}

}  // namespace quadraft::store
