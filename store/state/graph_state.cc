#include "store/state/graph_state.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/disk_room.h"
#include "core/txn/stamp.h"
#include "store/companions/companion_keeper.h"
#include "store/index/index_view.h"
#include "store/runs/shared_runs.h"
#include "store/state/format2.h"
#include "store/state/quad_writer.h"
#include "store/state/term_collector.h"

namespace quadraft::store {
namespace {

constexpr size_t kEarlyFoldRows = 16;  // In the simulator; fewer are not worth a run.
constexpr size_t kFoldsBehindMax = 4;  // What may gather in memory while a fold is under way, in folds; then each row
constexpr size_t kFoldPace = 2;        // that comes has so many of the fold's written: half as many more may gather.
constexpr Duration kFoldPause = milliseconds(1);  // Between slices, so that requests come in between.

}  // namespace

std::string EncodeApplyResult(const ApplyResult& result) {
  std::string out;
  PutVarint(&out, result.inserted);
  PutVarint(&out, result.deleted);
  if (!result.unchanged.empty()) PutVarint(&out, result.unchanged.size());
  for (const uint32_t position : result.unchanged) PutVarint(&out, position);
  return out;
}

StatusOr<ApplyResult> DecodeApplyResult(std::string_view bytes) {
  ApplyResult result;
  uint64_t listed = 0;
  bool whole = GetVarint(&bytes, &result.inserted) && GetVarint(&bytes, &result.deleted) &&
               (bytes.empty() || (GetVarint(&bytes, &listed) && listed > 0));
  for (uint64_t position = 0; whole && listed > 0; --listed) {
    whole = GetVarint(&bytes, &position);
    result.unchanged.push_back(static_cast<uint32_t>(position));
  }
  if (!whole || !bytes.empty()) return DataLoss("apply result: malformed");
  return result;
}

GraphState::GraphState(KvStore& kv, GroupId group, const Options& options,
                       std::shared_ptr<DictionaryWriter> terms)
    : kv_(kv),
      group_(group),
      options_(options),
      terms_(std::move(terms)),
      tables_(options.keyed_tables),
      reclaimer_(kv),
      sweeper_(kv, group, [this] { reclaimer_.Look(); }),
      budget_({.kv = kv,
               .group = group,
               .terms = terms_,
               .index = index_,
               .meta = meta_,
               .recent_rows_max = options.index.recent_rows_max,
               .can_fold = [this] { return !fold_ && failed_.ok(); },
               .start_fold = [this] { StartFold(); }}),
      hand_over_(kv, group, meta_, failed_),
      retention_({.kv = kv,
                  .group = group,
                  .sweeper = sweeper_,
                  .index = index_,
                  .meta = meta_,
                  .failed = failed_,
                  .newest = [this] { return newest(); },
                  .rows_dropped = [this] { budget_.NoteDroppedRows(); },
                  .load_runs = [this](SpaceId space) { return LoadRunsOf(space); }},
                 options.retention, options.retention_of_few) {
  if (options.awaits_hold) retention_.AwaitHold();
}

GraphState::~GraphState() {
  DetachCounters();
  budget_.Leave(this);
}

StatusOr<std::unique_ptr<GraphState>> GraphState::Open(KvStore& kv, GroupId group,
                                                       const Options& options) {
  QR_ASSIGN_OR_RETURN(auto terms, DictionaryWriter::Of(kv, options.dictionary));
  std::unique_ptr<GraphState> state(new GraphState(kv, group, options, std::move(terms)));
  const auto share_runs = [&state] { return std::make_shared<SharedRuns>(state->terms_->bucket_function()); };
  QR_ASSIGN_OR_RETURN(state->store_runs_, kv.Shared<SharedRuns>(share_runs));
  state->shared_runs_ = std::make_shared<SharedRuns>(state->terms_->bucket_function(group), *state->store_runs_);
  QR_ASSIGN_OR_RETURN(std::optional<GraphMeta> stored, ReadGraphMeta(kv, group));
  if (stored) {
    // This comes before anything of the group is swept or written.
    QR_RETURN_IF_ERROR(Annotate(state->tables_.CheckKnown(stored->keyed), StrCat("group ", group)));
    state->meta_ = *std::move(stored);
    state->stored_index_ = state->meta_.applied_index;
  } else {
    KvBatch batch;
    QR_ASSIGN_OR_RETURN(state->meta_.space, state->AllocateSpace(&batch));
    batch.Put(GroupKey(group), EncodeGraphMeta(state->meta_));
    QR_RETURN_IF_ERROR(kv.Write(&batch, false));
  }
  // First: a run that the index begins to write is marked as well.
  Sweeper::Kept kept;
  QR_ASSIGN_OR_RETURN(auto staging, ReadStaging(kv, group, state->meta_, &kept));
  QR_RETURN_IF_ERROR(state->sweeper_.Resume(kept));
  QR_ASSIGN_OR_RETURN(state->index_, state->OpenIndex(state->meta_.space));
  if (staging) QR_RETURN_IF_ERROR(state->ResumeStaging(*std::move(staging)));
  QR_ASSIGN_OR_RETURN(state->meta_.open_pieces, ReadOpenPieces(kv, group));
  QR_RETURN_IF_ERROR(state->tables_.Load(kv, state->meta_, options.stamped));
  state->tables_.Summarize(&state->meta_);  // A table may have corrected its count.
  if (!state->meta_.has_runs) QR_RETURN_IF_ERROR(state->TakeOver());
  state->history_.Reset(state->newest());
  state->internal_history_.Reset(state->newest());
  state->no_late_write_after_ = state->meta_.applied_index;
  QR_RETURN_IF_ERROR(state->hand_over_.Read(state->records()));
  QR_RETURN_IF_ERROR(state->budget_.Join(state.get()));
  QR_RETURN_IF_ERROR(state->retention_.Load());
  QR_RETURN_IF_ERROR(state->TakeBequest());
  state->reclaimer_.Look();
  return state;
}

Status GraphState::SetPartitioner(const Partitioner& partitioner) {
  if (partitioner.generation() == 0) return terms_->dictionary()->SetPartitioner(partitioner);
  QR_ASSIGN_OR_RETURN(const std::vector<GroupId> stored, GroupsIn(kv_));
  return terms_->dictionary()->AddGeneration(partitioner, stored);
}

StatusOr<std::unique_ptr<QuadIndex>> GraphState::OpenIndex(SpaceId space) {
  QuadIndex::Options options = options_.index;
  options.layout = layout();
  options.shared_runs = shared_runs_;
  return QuadIndex::Open(kv_, group_, space, options,
                         [this](SpaceId of, RunId run) {
                           sweeper_.AddRun(of, run);
                           budget_.NoteDroppedRows();
                         });
}

StatusOr<std::shared_ptr<const RunSet>> GraphState::LoadRunsOf(SpaceId space) const {
  const RunShape& shape = layout() == Layout::kDense ? kDenseQuadShape : kQuadShape;
  QR_ASSIGN_OR_RETURN(StoredRuns runs, LoadRuns(kv_, space, shape, kRunKind, shared_runs_.get()));
  return std::make_shared<const RunSet>(RunSet{.stored = std::move(runs)});
}

// Of a format before runs: its quads into a space of their own, which becomes the state by one write. What a
// crash leaves of it is swept, and the next start begins anew.
Status GraphState::TakeOver() {
  GraphMeta meta = meta_;
  meta.has_runs = true;
  QR_ASSIGN_OR_RETURN(auto index, OpenNewSpace());
  meta.space = index->space();
  std::vector<QuadChange> changes;
  const auto add = [&] {
    index->Add(changes);
    changes.clear();
    KvBatch nothing;
    return index->WantsFold() ? index->Fold(&nothing) : OkStatus();
  };
  QR_RETURN_IF_ERROR(ReadFormat2(kv_, meta_.space, [&](const QuadChange& change) {
    changes.push_back(change);
    return changes.size() < kTakenOverAtOnce ? OkStatus() : add();
  }));
  QR_RETURN_IF_ERROR(add());
  kv_.env().Log(LogLevel::kInfo, StrCat("state: group ", group_, " is kept in runs now"));
  KvBatch install;
  return InstallSpace(meta, std::move(index), tables_.Emptied(), &install);
}

StatusOr<SpaceId> GraphState::AllocateSpace(KvBatch* batch) { return AllocateSpaceIn(kv_, batch); }

StatusOr<std::string> GraphState::ApplyOne(const raft::Entry& entry, LogIndex first, QuadWriter* writer,
                                           Status* fatal) {
  QR_CHECK(entry.index == meta_.applied_index.Next())
      << entry.index << " after " << meta_.applied_index;
  const bool ends_pieces = entry.term != meta_.applied_term || entry.kind == raft::EntryKind::kLastPiece;
  if (ends_pieces) meta_.open_pieces = LogIndex{};
  if (entry.kind == raft::EntryKind::kPiece && meta_.open_pieces == LogIndex{}) meta_.open_pieces = entry.index;
  meta_.applied_index = entry.index;
  meta_.applied_term = entry.term;
  if (entry.kind == raft::EntryKind::kConfiguration) {
    meta_.configuration = {entry.index, entry.payload ? *entry.payload : ""};
  }
  if (!entry.is_proposal() || entry.payload_bytes() == 0)
    return EncodeApplyResult({});
  Writing writing{.at = Timestamp(entry.index.value()), .encoded = *entry.payload, .owner = nullptr};
  const auto stamp = txn::TakeStamp(&writing.encoded);
  if (stamp) writing.at = *stamp;
  if (txn::IsRecordChanges(writing.encoded)) return ApplyRecords(entry, writing.encoded, fatal);
  if (hand_over_.RefusesWrites()) return hand_over_.RefusalOfWrites();
  newest_before_entry_ = tables_.transactions().summary().last;
  if (IsImport(writing.encoded)) return ApplyImport(entry, writer, fatal);
  if (hand_over_.imports().is_open()) QR_RETURN_IF_ERROR(*fatal = EndImports());
  if (!writing.encoded.starts_with(txn::kWriteSetFormat)) {  // The most frequent kinds of entry take the fewest tests.
    if (txn::IsSessionCommand(writing.encoded)) return ApplySession(entry, writing, first, writer, fatal);
    if (txn::IsTransactionEntry(*entry.payload)) return ApplyTransaction(entry, writer, fatal);
    if (txn::IsSessionImport(writing.encoded)) return ImportSessions(entry, writing.encoded);
    if (IsTableEntry(writing.encoded)) return ApplyToTable(entry, writing, fatal);
  }
  QR_ASSIGN_OR_RETURN(const ApplyResult result, ApplyWrites(entry, writing, writer, fatal));
  return EncodeApplyResult(result);
}

StatusOr<std::vector<StatusOr<std::string>>> GraphState::Apply(
    std::span<const raft::Entry> entries) {
  QR_RETURN_IF_ERROR(failed_);
  if (ahead_ != nullptr) QR_RETURN_IF_ERROR(failed_ = FoldBeforeAhead());
  std::vector<StatusOr<std::string>> results;
  results.reserve(entries.size());
  std::optional<QuadWriter> writer(std::in_place, kv_, *terms_, *index_, &meta_);
  GraphMeta written = meta_;
  size_t recent = index_->recent_rows();
  // Of a long proposal: what the store says is applied never ends between its pieces.
  const bool together = entries.front().kind == raft::EntryKind::kPiece;
  for (size_t i = 0; i < entries.size(); ++i) {
    Status fatal = index_->failed();
    const bool may_grow = hand_over_.MayGrow(entries[i]);
    if (fatal.ok() && may_grow) {  // Grow hands over what is in the store.
      fatal = WriteInOrder(&*writer);
      if (fatal.ok()) written = meta_;
      if (fatal.ok()) fatal = FoldNow();
    }
    if (fatal.ok()) results.push_back(ApplyOne(entries[i], entries.front().index, &*writer, &fatal));
    if (fatal.ok() && may_grow) {  // The index may be another one now.
      writer.emplace(kv_, *terms_, *index_, &meta_);
      written = meta_;
      recent = 0;
    }
    const bool last = i + 1 == entries.size();
    if (fatal.ok() &&
        (last || (!together && (writer->changes() >= options_.batch_changes || SIM_MAYBE("small-apply-batch"))))) {
      fatal = WriteInOrder(&*writer);
      if (fatal.ok()) written = meta_;
      QR_CHECK(last || !WritesAside()) << "what takes many turns comes alone";
      if (fatal.ok() && !WritesAside()) fatal = MaybeFold(index_->recent_rows() - recent);
      recent = index_->recent_rows();
    }
    if (!fatal.ok()) {
      if (!QR_MUTANT("failed-apply-counts"))
        meta_ =
            written;  // What is not in the index was not applied: views go on to tell the truth.
      failed_ = Annotate(fatal, StrCat("group ", group_));
      return failed_;
    }
  }
  const bool aside = WritesAside();
  const std::shared_ptr<Ahead> done = std::exchange(ahead_, nullptr);
  if (staging_ != nullptr && staging_->PassedBy(meta_.applied_index)) failed_ = DropStaging();
  QR_RETURN_IF_ERROR(failed_);
  if (aside) QR_RETURN_IF_ERROR(failed_ = MoveInto(done.get()));
  digest_marks_.Add(meta_.applied_index, meta_.digest);
  budget_.FoldIfExceeded();
  NotifyChange();
  return results;
}

void GraphState::NotifyChange() {
  if (SIM_MAYBE("eager-term-collection")) budget_.NoteDroppedRows();
  retention_.Watch();
  if (!counters_.empty()) StartCounters();
  if (on_change_ && !hand_over_.waits()) on_change_();
}

Status GraphState::MaybeFold(size_t new_rows) {
  index_->AllowDropBefore(Droppable(), meta_.quad_count);
  const bool early = index_->recent_rows() >= kEarlyFoldRows && SIM_MAYBE("early-fold");
  if (!WantsFold(*index_) && !early) return OkStatus();
  if (fold_ && !early && !IsBehind(index_->recent_rows())) return OkStatus();
  SIM_SOMETIMES(fold_.has_value(), "fold-hurried");
  // It does not keep up: whoever writes goes on with it, by as much as comes in, so that none waits for all of a long one.
  size_t slices = 1 + kFoldPace * kPermutationCount * new_rows / options_.index.folded_rows_per_slice;
  for (; fold_ && (slices > 0 || early); slices -= slices > 0) QR_RETURN_IF_ERROR(FoldSlice());
  if (fold_) return OkStatus();
  QR_RETURN_IF_ERROR(BeginFold());
  ScheduleFold();
  return OkStatus();
}

bool GraphState::IsBehind(size_t rows) const {
  return rows >= kFoldsBehindMax * options_.index.recent_rows_max ||
         terms_->recent_bytes() >= kFoldsBehindMax * options_.recent_term_bytes_max;
}

bool GraphState::WantsFold(const QuadIndex& index) const {
  return index.WantsFold() || terms_->recent_bytes() >= options_.recent_term_bytes_max;
}

Status GraphState::FoldWith(QuadIndex& index, KvBatch* more) {
  // A worker may write the rows while the loop writes the terms.
  if (index.recent_rows() > 0 && !index.folding()) QR_RETURN_IF_ERROR(index.BeginFold());
  if (!QR_MUTANT("fold-forgets-terms")) QR_RETURN_IF_ERROR(terms_->Flush());
  return index.Fold(more);
}

KvBatch GraphState::Record() {
  KvBatch batch;
  meta_.horizon = horizon();  // A merge that left no run left none of its own.
  tables_.PutChanges(&meta_, &batch);
  PutGraphMeta(group_, meta_, &batch);
  return batch;
}

Status GraphState::BeginFold() {
  fold_ = FoldTask{
      .index = meta_.applied_index, .rows = index_->recent_rows(), .record = Record(), .terms_end = terms_->next_sequence()};
  return index_->BeginFold();
}

void GraphState::StartFold() {
  failed_ = Annotate(BeginFold(), StrCat("group ", group_));
  if (failed_.ok()) ScheduleFold();
}

void GraphState::ScheduleFold() {
  if (fold_scheduled_) return;
  fold_scheduled_ = true;
  kv_.env().executor().RunAfter(kFoldPause, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (alive.expired()) return;
    fold_scheduled_ = false;
    if (!fold_ || !failed_.ok()) return;
    // A fold stops pausing once the next one is due.
    const bool pauses = kv_.budget()->Pause({WorkKind::kFold, group_}) > Duration(0);
    if ((pauses && !WantsFold(*index_)) || !HasFoldSlice()) return ScheduleFold();
    if (const Status status = FoldSlice(); !status.ok()) {
      failed_ = Annotate(status, StrCat("group ", group_));
      return;
    }
    if (fold_) ScheduleFold();
  });
}

bool GraphState::HasFoldSlice() const { return fold_ && !(fold_->terms_stored && index_->fold_is_offloaded()); }

// The terms first: what is in the store never uses one that is not.
Status GraphState::FoldSlice() {
  const WorkBudget::Slice slice(*kv_.budget(), {WorkKind::kFold, group_});
  if (!fold_->terms_stored) {
    fold_->terms_stored = QR_MUTANT("fold-forgets-terms");
    if (fold_->terms_stored) return OkStatus();
    QR_ASSIGN_OR_RETURN(fold_->terms_stored, terms_->FlushSlice(fold_->terms_end));
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(const bool written, index_->FoldSlice());
  if (!written) return OkStatus();
  if (QR_MUTANT("fold-claims-what-came-meanwhile")) fold_->record.Append(Record());
  QR_RETURN_IF_ERROR(index_->FinishFold(&fold_->record));
  stored_index_ = fold_->index;
  ++stats_->folds;
  fold_.reset();
  index_->AllowDropBefore(Droppable(), meta_.quad_count);  // Nothing more may come for a long time.
  return OkStatus();
}

Status GraphState::FoldNow() {
  while (fold_) QR_RETURN_IF_ERROR(FoldSlice());
  KvBatch batch = Record();
  QR_RETURN_IF_ERROR(FoldWith(*index_, &batch));
  stored_index_ = meta_.applied_index;
  ++stats_->folds;
  index_->AllowDropBefore(Droppable(), meta_.quad_count);
  return OkStatus();
}

StateStats GraphState::stats() const {
  StateStats stats = *stats_;
  stats.recent_rows = index_->recent_rows();
  stats.stored_runs = index_->runs()->stored.size();
  stats.rows_merged = index_->rows_merged();
  stats.rows_owed = index_->rows_owed();
  stats.terms_forgotten = budget_.collector().forgotten();
  stats.dead_bytes = reclaimer_.dead_bytes();
  if (budget_.ReportsSharedCache()) stats.quad_blocks = budget_.blocks()->counts();
  stats.term_blocks = terms_->dictionary()->cache_counts();
  return stats;
}

bool GraphState::StoresMuch(LogIndex index) const {
  return stored_index_ < index && IsBehind((fold_ ? fold_->rows : 0) + index_->recent_rows());
}

Status GraphState::Store(LogIndex index) {
  // The log is cut well behind what was applied: mostly a fold has been there.
  while (fold_ && stored_index_ < index && failed_.ok()) failed_ = FoldSlice();
  if (failed_.ok() && stored_index_ < index) failed_ = FoldNow();
  return failed_;
}

Status GraphState::MakeDurable(LogIndex index) {
  QR_RETURN_IF_ERROR(failed_);
  if (kv_.waits_for_space() && !QR_MUTANT("kv-durable-without-space")) return kv_.Sync();  // A fold would only wait behind it.
  QR_RETURN_IF_ERROR(Store(index));
  Status synced = kv_.Sync();
  if (!absl::IsResourceExhausted(synced)) failed_ = synced;
  return synced;
}

std::shared_ptr<const ReadView> GraphState::LatestView() const {
  return ViewOf(newest());
}

std::shared_ptr<const ReadView> GraphState::WholeView() const { return ViewOfRuns(index_->runs(), newest(), meta_.quad_count); }

Status GraphState::CheckServes(Timestamp timestamp) const {
  if (!options_.stamped && timestamp > newest()) {
    return Unavailable("timestamp ", timestamp, " is not applied yet, only ", meta_.applied_index);
  }
  const Timestamp from = OldestKept();
  if (timestamp >= from) return OkStatus();
  return FailedPrecondition("timestamp ", timestamp, " is older than what is kept, from ", from, " on");
}

StatusOr<std::shared_ptr<const ReadView>> GraphState::ViewAt(Timestamp timestamp) const {
  QR_RETURN_IF_ERROR(CheckServes(timestamp));
  if (!retention_.NeedsRetired(timestamp)) return ViewOf(timestamp);
  const std::shared_ptr<const RunSet> runs = UserRunsOf(retention_.RunsBetween(timestamp, timestamp));
  return ViewOfRuns(runs, timestamp, RowCountOf(*runs));
}

StatusOr<std::shared_ptr<const ReadView>> GraphState::WholeViewAt(Timestamp timestamp) const {
  QR_RETURN_IF_ERROR(CheckServes(timestamp));
  const std::shared_ptr<const RunSet> runs = retention_.RunsBetween(timestamp, timestamp);
  return ViewOfRuns(runs, timestamp, RowCountOf(*runs));
}

std::optional<ContentSum> GraphState::WholeContentAt(Timestamp timestamp) const {
  std::optional<ContentSum> content = ContentAt(timestamp);
  const std::optional<ContentSum> internal = internal_history_.At(timestamp, meta_.internal);
  if (!content || !internal) return std::nullopt;
  content->Add(*internal);
  return content;
}

std::shared_ptr<const ReadView> GraphState::ViewOf(Timestamp timestamp) const {
  return ViewOfRuns(index_->user_runs(), timestamp, quad_count());
}

std::shared_ptr<const ReadView> GraphState::ViewOfRuns(std::shared_ptr<const RunSet> runs, Timestamp timestamp, uint64_t quads) const {
  return std::make_shared<IndexView>(kv_.Snapshot(), terms_->dictionary(), budget_.blocks(), budget_.sets(),
                                     IndexView::Place{std::move(runs), timestamp, quads, budget_.companions().catalog()});
}

}  // namespace quadraft::store
