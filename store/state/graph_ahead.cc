// GraphState::WorkAhead: an entry with many quads is worked out over many turns of the loop, so that the node goes on saying that it
// lives (docs/adr/0015-large-entries.md). What it comes to is kept beside the state until Apply, and lost with the process.
//
// An entry without an index has no place in the log yet, and others are applied before it (docs/adr/0017-small-updates-pass.md). Its work is
// early_ until it has one, and corrected when they change a quad of its own (quad_writer.h).
//
// For a replica, workers search the dictionary, decide the quads and sort the rows. The loop gives the new ids and folds the last entry.
//
// An entry that empties most of what there is: the rest moves to a new space, which takes the place of the old one as a snapshot's does.
// So a large graph is gone in the time that the others take, and not a row of it is read.
//
// Any other entry that empties many quads writes their deletions into staged runs, which the state adopts in one write. Its memory
// therefore does not grow with the graph. A crash before that write leaves staged runs without a record, which the next start sweeps.
#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/txn/session.h"
#include "core/txn/stamp.h"
#include "store/state/graph_state.h"
#include "store/state/offloaded_steps.h"
#include "store/state/quad_sums.h"
#include "store/state/quad_writer.h"
#include "store/state/term_collector.h"
#include "store/state/write_set_applier.h"

namespace quadraft::store {
namespace {

constexpr size_t kEarlyPart = 4;  // Others are served between its slices, so they are shorter.
constexpr size_t kFoldedRowsPerItem = kOrderCount;
constexpr size_t kSlicesPerJob = 2;
constexpr size_t kDeferredCorrectionsMax = 1u << 20;
// Early work waits for merges that lag and for an offloaded fold, which the loop would otherwise have to do. After a second it goes on in any case.
constexpr Duration kMergePause = milliseconds(2);
constexpr int kMergePausesMax = 500;
constexpr size_t kMuchBytes = 64u << 10;  // Of the writes of a transaction, whose commit is a short entry.
constexpr int kEarlyBegunMax = 3;  // Times that work without a place begins anew, since the state has been replaced.
// A graph, or all the others together, are counted exactly up to this many quads, which takes some milliseconds.
constexpr uint64_t kCountedQuadsMax = 256u << 10;

// Counts the quads of `graph`, or if `others` is true those of all other graphs. It stops soon after kCountedQuadsMax.
StatusOr<uint64_t> CountQuadsByGraph(const ReadView& view, TermId graph, bool others) {
  ScanSpec spec{.permutation = Permutation::kGspo};
  if (!others) spec.prefix = {graph};
  const std::unique_ptr<QuadScan> scan = view.Scan(spec);
  ColumnBatch batch;
  uint64_t quads = 0;
  while (quads <= kCountedQuadsMax) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) break;
    quads += rows;
    if (!others) continue;
    quads -= static_cast<uint64_t>(std::ranges::count(batch.columns[0], graph));
    if (batch.columns[0].back() == graph) QR_RETURN_IF_ERROR(scan->SeekTo({graph.Next()}));
  }
  return quads;
}

// The view's estimate spreads the dead rows evenly over all graphs, so it is too low for a graph that has none while others have many.
// It is only used if both the graph and the rest of the `all` quads are too large to be counted.
StatusOr<uint64_t> QuadsOfGraph(const ReadView& view, TermId graph, uint64_t all) {
  QR_ASSIGN_OR_RETURN(const uint64_t inside, CountQuadsByGraph(view, graph, /*others=*/false));
  if (inside <= kCountedQuadsMax) return inside;
  QR_ASSIGN_OR_RETURN(const uint64_t outside, CountQuadsByGraph(view, graph, /*others=*/true));
  const uint64_t at_most = all - std::min(all, outside);
  if (outside <= kCountedQuadsMax) return at_most;
  QR_ASSIGN_OR_RETURN(const uint64_t estimate, view.EstimateRows({.permutation = Permutation::kGspo, .prefix = {graph}}));
  return std::min(std::max(estimate, inside), at_most);
}

// Estimates what `clear` empties of one dataset. If its graphs are too many to list, the result is at least a quarter of `all`, so that
// a large dataset is never taken for a small one, whose changes would be collected in memory.
StatusOr<uint64_t> QuadsOfDataset(const ReadView& view, const txn::GraphClear& clear, uint64_t all) {
  DatasetGraphs graphs;
  QR_ASSIGN_OR_RETURN(const bool listed, view.ListGraphs(rdf::DatasetOfGraph(clear.graph), &graphs));
  uint64_t quads = 0;
  for (const TermId graph : graphs.own) {
    QR_ASSIGN_OR_RETURN(const rdf::Term name, view.Lookup(graph));
    if (!clear.Empties(name)) continue;
    QR_ASSIGN_OR_RETURN(const uint64_t more, quads <= kCountedQuadsMax ? QuadsOfGraph(view, graph, all)
                                                                       : view.EstimateRows({.permutation = Permutation::kGspo, .prefix = {graph}}));
    quads += more;
  }
  return std::clamp<uint64_t>(quads, listed ? 0 : all / 4, all);
}

std::shared_ptr<const ReadView> ViewToClear(const GraphState& state) {
  return QR_MUTANT("drop-all-drops-internal") ? state.WholeView() : state.LatestView();
}

// The timestamp that it brings along, taken off `payload`; else its index.
Timestamp TakeTimestamp(const raft::Entry& entry, std::string_view* payload) {
  return txn::TakeStamp(payload).value_or(Timestamp(entry.index.value()));
}

}  // namespace

struct GraphState::Ahead {
  // `into` is the result of IndexForClear.
  Ahead(GraphState& state, const raft::Entry& entry, Writing what, std::unique_ptr<QuadIndex> into)
      : index(entry.index),
        payload(entry.payload),
        writing(std::move(what)),
        fresh(std::move(into)),
        moves(fresh != nullptr && fresh->space() != state.index_->space()),
        writer(state.kv_, *state.terms_, fresh == nullptr ? *state.index_ : *fresh, &meta),
        applier(writing.encoded),
        job_items(state.resume_work_ == nullptr ? 0 : kSlicesPerJob * state.options_.applied_items_per_slice),
        offloaded(state.kv_.env().executor(), state.resume_work_) {
    if (index == LogIndex{}) writer.BeginEarly();
    if (!state.counters_.empty()) writer.ReportTo(&changes.emplace(state.partitioner()));
    if (moves) {
      applier.MoveTheRestFrom(state.LatestView(), state.quad_count(), state.index_->runs(), state.kv_.Snapshot());
    } else if (applier.clear()) {
      applier.See(ViewToClear(state));
    }
  }

  // A slice. What moves goes into the store as it comes. Errors are the store's.
  Status Step(size_t items) {
    if (offloaded.busy()) return OkStatus();
    QR_RETURN_IF_ERROR(Join());
    if (fresh != nullptr && fresh->fold_is_offloaded() && job_items > 0) {
      offloaded.Pause(kMergePause);
      return OkStatus();
    }
    if (fresh != nullptr && fresh->folding()) return FoldSlice();
    if (applier.done() && index != LogIndex{}) {
      stamped = writer.Stamp(writing.at);
      return OkStatus();
    }
    if (Offload()) return OkStatus();
    if (job_items > 0 && applier.terms_left() > 0) items = std::min(items, applier.terms_left());
    QR_RETURN_IF_ERROR(applier.Step(&writer, writing.at, items));
    if (fresh == nullptr) {
      writer.Pause();
      return OkStatus();
    }
    writer.Write();
    const bool fills_bulk_run = fresh->stored_rows() >= kBulkRunRows && fresh->recent_rows() < kBulkRunRows;
    return fresh->WantsFold() && !fills_bulk_run ? fresh->BeginFold() : OkStatus();
  }
  bool Offload() {
    if (job_items == 0 || fresh != nullptr) return false;
    std::vector<OffloadedSteps::Job> jobs = applier.NextJobs(&writer, writing.at, job_items);
    if (jobs.empty()) return false;
    writer.Detach();
    offloaded.Start(std::move(jobs));
    return true;
  }
  // Takes the applier and the writer back from the workers.
  Status Join() {
    QR_RETURN_IF_ERROR(offloaded.Join());
    return writer.Attach();
  }
  Status FoldSlice() {
    QR_ASSIGN_OR_RETURN(const bool written, fresh->FoldSlice());
    KvBatch nothing;
    return written ? fresh->FinishFold(&nothing) : OkStatus();
  }
  bool done() const {
    const bool written = fresh == nullptr || !fresh->folding();
    return !offloaded.busy() && applier.done() && written && (index == LogIndex{} || !writer.early() || stamped);
  }

  LogIndex index;  // Zero: it has no place yet.
  const std::shared_ptr<const std::string> payload;  // Of which the write set is a part, unless that has an owner.
  Writing writing;
  std::unique_ptr<QuadIndex> fresh;
  const bool moves;  // It is true if `fresh` has a new space.
  bool applied = false;
  bool stamped = false;  // Its rows have their timestamp, when the work was begun without one.
  GraphMeta meta;        // What it adds to count and digest; of a new space, what they will be.
  std::optional<BucketChanges> changes;  // It is set if the state had a counter when the work began.
  QuadWriter writer;
  WriteSetApplier applier;
  const size_t job_items;  // It is zero if the loop does all the work.
  int merge_pauses = 0;
  OffloadedSteps offloaded;  // It ends first, because its jobs use the other members.
};

bool GraphState::awaits_workers() const {
  const std::shared_ptr<Ahead>& work = ahead_ != nullptr ? ahead_ : early_;
  return work != nullptr && work->offloaded.busy() && !HasFoldSlice();
}

// Work without a place may wait for long, so it begins anew.
bool GraphState::PrepareWorkForCounters() {
  if (early_ != nullptr && !early_->changes) early_ = nullptr;
  return ahead_ == nullptr || ahead_->changes.has_value();
}

bool GraphState::WritesAside() const { return ahead_ != nullptr && ahead_->fresh != nullptr; }

bool GraphState::StagesClear() const { return WritesAside() && !ahead_->moves; }

void GraphState::DropAhead() {
  if (WritesAside()) failed_.Update(Discard(ahead_.get()));
  ahead_ = nullptr;
}

Status GraphState::Discard(Ahead* ahead) {
  if (ahead->moves) {
    Sweep(std::move(ahead->fresh));
    return OkStatus();
  }
  while (ahead->fresh->folding()) QR_RETURN_IF_ERROR(ahead->FoldSlice());
  KvBatch batch;
  ahead->fresh->GiveUp(&batch);
  QR_RETURN_IF_ERROR(kv_.Write(&batch, false));
  budget_.NoteDroppedRows(ahead->fresh->stored_rows() + ahead->fresh->recent_rows());
  ahead->fresh->SweepAll();
  return OkStatus();
}

StatusOr<uint64_t> GraphState::QuadsIn(const txn::GraphClear& clear) const {
  using Target = txn::GraphClear::Target;
  if (clear.in_one_dataset) return QuadsOfDataset(*LatestView(), clear, quad_count());
  if (!clear.spared.empty()) {
    QR_ASSIGN_OR_RETURN(uint64_t quads, QuadsIn({.target = clear.target, .graph = {}}));
    for (const rdf::Term& graph : clear.spared) {
      QR_ASSIGN_OR_RETURN(const uint64_t spared, QuadsIn({.graph = graph}));
      quads -= std::min(quads, spared);
    }
    return quads;
  }
  if (clear.target == Target::kAll) return quad_count();
  const auto view = LatestView();
  QR_ASSIGN_OR_RETURN(const auto graph, view->Find(clear.target == Target::kNamed ? rdf::Term::DefaultGraph() : clear.graph));
  uint64_t quads = 0;
  if (graph) {
    QR_ASSIGN_OR_RETURN(quads, QuadsOfGraph(*view, *graph, quad_count()));
  }
  quads = std::min(quads, quad_count());
  return clear.target == Target::kNamed ? quad_count() - quads : quads;
}

StatusOr<std::unique_ptr<QuadIndex>> GraphState::IndexForClear(const txn::GraphClear& clear) {
  QR_ASSIGN_OR_RETURN(const uint64_t quads, QuadsIn(clear));
  if (quads < options_.moved_from && !SIM_MAYBE("small-apply-batch")) return std::unique_ptr<QuadIndex>();
  if (quads >= meta_.quad_count - quads) return OpenNewSpace();
  // After a crash, the record of a snapshot would claim these runs as its own.
  QR_RETURN_IF_ERROR(DropStaging());
  return OpenStagedIndex();
}

// A space that is retired, or that adopts staged runs, has stored runs only. They must be stored before the entry is applied, because a
// fold also records the applied index.
Status GraphState::FoldBeforeAhead() {
  if (!WritesAside() || (ahead_->moves && !retention_.WantsRetirement(ahead_->writing.at))) return OkStatus();
  return Annotate(FoldNow(), StrCat("group ", group_));
}

Status GraphState::AdoptStaged(Ahead* ahead) {
  SIM_SOMETIMES(true, "clear-staged");
  KvBatch nothing;
  QR_RETURN_IF_ERROR(FoldWith(*ahead->fresh, &nothing));
  KvBatch record = QR_MUTANT("staged-clear-not-recorded") ? KvBatch() : Record();
  QR_RETURN_IF_ERROR(index_->Adopt(ahead->fresh.get(), &record));
  stored_index_ = meta_.applied_index;
  early_ = nullptr;  // It has not been corrected for these rows, so it begins anew.
  index_->AllowDropBefore(Droppable(), meta_.quad_count);
  return OkStatus();
}

// The space that has what the entry left, and what it brought, becomes the state, by one write.
Status GraphState::MoveInto(Ahead* ahead) {
  if (!ahead->applied) return Discard(ahead);  // Its session had expired, or it was no write set.
  while (ahead->fresh->folding()) QR_RETURN_IF_ERROR(ahead->FoldSlice());
  if (!ahead->moves) return AdoptStaged(ahead);
  GraphMeta meta = meta_;
  meta.space = ahead->fresh->space();
  const Timestamp at = ahead->writing.at;
  meta.horizon = std::max(at, horizon());  // It has no older versions.
  tables_.Summarize(&meta);
  KvBatch batch;
  if (!retention_.WantsRetirement(at) || !index_->runs()->recent.empty())
    return InstallSpace(meta, std::move(ahead->fresh), tables_, &batch, /*in_log=*/true);
  budget_.NoteDroppedRows(RowCountOf(*index_->runs()));
  RetiredSpaces retired = retention_.TakeRetiredWithPresent(at, meta, &batch);
  QR_RETURN_IF_ERROR(SwitchSpace(meta, std::move(ahead->fresh), tables_, &batch, /*in_log=*/true));
  retention_.SetRetired(std::move(retired));
  return OkStatus();
}

void GraphState::ForgetEarly() {
  early_ = nullptr;
  early_payload_ = nullptr;
  early_begun_ = 0;
}

StatusOr<bool> GraphState::WorkEarly(const raft::Entry& entry) {
  if (entry.payload != early_payload_) ForgetEarly();
  if (entry.payload_bytes() == 0 || hand_over_.RefusesWrites()) return true;
  early_payload_ = entry.payload;
  if (ahead_ != nullptr) return false;  // The next entry first.
  if (early_ == nullptr) {
    std::string_view writes = *entry.payload;
    const Timestamp at = TakeTimestamp(entry, &writes);
    if (txn::IsTransactionEntry(writes) || txn::IsRecordChanges(writes) || txn::IsSessionImport(writes) || IsTableEntry(writes) || IsImport(writes)) return true;
    if (txn::IsSessionCommand(writes) && !txn::DecodeSessionCommand(writes, &writes).ok()) return true;
    if (writes.empty() || txn::IsClear(writes) || early_begun_ == kEarlyBegunMax) return true;  // Worked out in its turn.
    ++early_begun_;
    early_ = std::make_shared<Ahead>(*this, entry, Writing{at, writes, nullptr}, nullptr);
    if (early_->applier.needs_timestamp()) {
      early_ = nullptr;
      early_begun_ = kEarlyBegunMax;
      return true;
    }
  }
  const size_t items = std::max<size_t>(options_.applied_items_per_slice / kEarlyPart, 1);
  const Status status = early_->Step(SIM_MAYBE("small-apply-batch") ? 2 : items);
  if (!status.ok()) return failed_ = Annotate(status, StrCat("group ", group_));
  const bool may_pause = resume_work_ != nullptr && early_->done() && early_->merge_pauses < kMergePausesMax;
  if (may_pause && (index_->fold_is_offloaded() || index_->stored().lags() || terms_->index().lags() || kv_.lags())) {
    ++early_->merge_pauses;
    early_->offloaded.Pause(kMergePause);
  }
  return early_->done();
}

// The early work is that of the next entry, which has its place now.
void GraphState::PlaceEarly(const raft::Entry& next) {
  if (early_ == nullptr || next.payload != early_payload_) return;
  SIM_SOMETIMES(!early_->done(), "early-work-placed-unfinished");
  ahead_ = std::move(early_);
  ahead_->index = next.index;
  std::string_view payload = *next.payload;
  ahead_->writing.at = TakeTimestamp(next, &payload);
  ForgetEarly();
}

Status GraphState::WriteInOrder(QuadWriter* writer) {
  if (early_ != nullptr) QR_RETURN_IF_ERROR(writer->ComeBefore(&early_->writer));
  if (early_ != nullptr && early_->writer.deferred_corrections() > kDeferredCorrectionsMax) QR_RETURN_IF_ERROR(early_->Join());
  writer->Write();
  return OkStatus();
}

// Nothing: the entry changes no quads, or is one whose answer is known.
std::optional<GraphState::Writing> GraphState::WritingOf(const raft::Entry& entry) const {
  if (!entry.is_proposal() || entry.payload_bytes() == 0 || hand_over_.RefusesWrites()) return std::nullopt;
  if (txn::IsTransactionEntry(*entry.payload)) {
    const auto decision = txn::DecisionOf(*entry.payload);
    const auto prepare = decision && decision->commit ? tables_.transactions().FindPrepared(decision->id) : nullptr;
    if (prepare == nullptr || prepare->writes.empty()) return std::nullopt;
    return Writing{.at = decision->timestamp, .encoded = prepare->writes, .owner = prepare};
  }
  Writing writing{.at = {}, .encoded = *entry.payload, .owner = nullptr};
  writing.at = TakeTimestamp(entry, &writing.encoded);
  if (txn::IsRecordChanges(writing.encoded) || txn::IsSessionImport(writing.encoded) || IsTableEntry(writing.encoded) || IsImport(writing.encoded)) return std::nullopt;
  if (!txn::IsSessionCommand(writing.encoded)) return writing;
  const auto command = txn::DecodeSessionCommand(writing.encoded, &writing.encoded);
  if (!command.ok() || writing.encoded.empty() || tables_.sessions().KnownAnswer(*command, meta_.applied_index)) return std::nullopt;
  return writing;
}

StatusOr<bool> GraphState::WorkAhead(const raft::Entry& next) {
  QR_RETURN_IF_ERROR(failed_);
  // The last entry's fold keeps pace with this work, or Apply would have to finish it in one long turn.
  const size_t items = options_.applied_items_per_slice / (next.index == LogIndex{} ? kEarlyPart : 1);
  size_t slices = std::max<size_t>(kFoldedRowsPerItem * items / options_.index.folded_rows_per_slice, 1);
  // Only the terms are left to the loop then, and early work waits for the fold.
  if (index_->fold_is_offloaded() && next.index == LogIndex{}) slices = 1;
  if (ahead_ == nullptr && early_ == nullptr) slices = 0;
  for (size_t slice = 0; slice < slices && HasFoldSlice(); ++slice) QR_RETURN_IF_ERROR(failed_ = Annotate(FoldSlice(), StrCat("group ", group_)));
  if (next.index == LogIndex{}) return WorkEarly(next);
  if (ahead_ == nullptr) PlaceEarly(next);
  if (ahead_ == nullptr) {
    auto writing = WritingOf(next);
    if (!writing) return true;
    std::unique_ptr<QuadIndex> fresh;
    std::string_view rest;
    if (const auto clear = txn::DecodeClear(writing->encoded, &rest); clear.ok()) {
      QR_ASSIGN_OR_RETURN(fresh, IndexForClear(*clear));
    }
    ahead_ = std::make_shared<Ahead>(*this, next, *std::move(writing), std::move(fresh));
  }
  QR_CHECK(ahead_->index == next.index && next.index > meta_.applied_index) << next.index << " after " << meta_.applied_index;
  const Status status = ahead_->Step(SIM_MAYBE("small-apply-batch") ? 2 : options_.applied_items_per_slice);
  if (!status.ok()) return failed_ = Annotate(status, StrCat("group ", group_));
  return ahead_->done();
}

bool GraphState::IsMuchWork(const raft::Entry& entry) const {
  if (!entry.is_proposal() || entry.payload == nullptr) return false;
  std::string_view writes = *entry.payload;
  txn::TakeStamp(&writes);
  if (txn::IsTransactionEntry(writes)) {
    const auto commit = WritingOf(entry);
    return commit && (commit->encoded.size() > kMuchBytes || txn::IsClear(commit->encoded));
  }
  if (!txn::IsSessionCommand(writes)) return txn::IsClear(writes);
  return txn::DecodeSessionCommand(writes, &writes).ok() && txn::IsClear(writes);
}

Status GraphState::Finish(Ahead* ahead, QuadWriter* writer) {
  while (!ahead->writer.Stamp(ahead->writing.at)) {
  }
  if (ahead->fresh == nullptr) {
    QR_RETURN_IF_ERROR(WriteInOrder(&ahead->writer));
  } else {
    ahead->writer.Write();
  }
  if (ahead->moves) {
    meta_.quad_count = meta_.literal_bytes = 0;
    meta_.digest = Hash128();
    meta_.internal = {};
  }
  writer->Write();  // Nothing yet: but from here on it looks at an index that has this entry's quads, and terms.
  meta_.quad_count += ahead->meta.quad_count;
  meta_.literal_bytes += ahead->meta.literal_bytes;
  meta_.digest.Add(ahead->meta.digest);
  meta_.internal.Add(ahead->meta.internal);
  if (ahead->changes) ReportToCounters(*ahead->changes, /*from_empty=*/ahead->moves);
  ahead->applied = true;
  return OkStatus();
}

StatusOr<ApplyResult> GraphState::ApplyWrites(const raft::Entry& entry, const Writing& writing, QuadWriter* writer,
                                              Status* fatal) {
  const ContentSum before = user_content(), internal_before = meta_.internal;
  if (ahead_ == nullptr && early_ != nullptr && entry.payload == early_payload_) {
    *fatal = WriteInOrder(writer);
    QR_RETURN_IF_ERROR(*fatal);
    PlaceEarly(entry);
  }
  const bool known = ahead_ != nullptr && ahead_->index == entry.index;
  if (known) QR_RETURN_IF_ERROR(*fatal = ahead_->Join());
  WriteSetApplier whole(known ? std::string_view() : writing.encoded);
  WriteSetApplier& applier = known ? ahead_->applier : whole;
  if (whole.clear()) {
    *fatal = WriteInOrder(writer);  // All that was applied before is to be seen.
    QR_RETURN_IF_ERROR(*fatal);
    whole.See(ViewToClear(*this));
  }
  std::optional<BucketChanges> changes;
  if (!counters_.empty()) writer->ReportTo(&changes.emplace(partitioner()));
  *fatal = applier.Step(known ? &ahead_->writer : writer, writing.at, SIZE_MAX);
  writer->ReportTo(nullptr);
  if (changes) ReportToCounters(*changes, /*from_empty=*/false);
  if (fatal->ok() && whole.clear()) *fatal = WriteInOrder(writer);  // And this by what comes.
  if (fatal->ok() && known && applier.malformed().ok()) *fatal = Finish(ahead_.get(), writer);
  QR_RETURN_IF_ERROR(*fatal);
  if (!applier.malformed().ok()) return Annotate(applier.malformed(), StrCat("entry ", entry.index));
  if (options_.stamped) {
    if (writing.at <= newest_before_entry_) {
      no_late_write_after_ = meta_.applied_index;
      retention_.NoteLateWrite(writing.at);
    }
    tables_.transactions().Wrote(writing.at);
    history_.Add(writing.at, before, user_content());
    internal_history_.Add(writing.at, internal_before, meta_.internal);
  }
  const QuadWriter& wrote = known ? ahead_->writer : *writer;
  ApplyResult result{applier.inserted() + wrote.more_inserted(), applier.deleted() + wrote.more_deleted()};
  // The updates that passed an early writer may have changed which of its quads are changes.
  if (!wrote.early() && result != ApplyResult()) result.unchanged = applier.unchanged();
  return result;
}

}  // namespace quadraft::store
