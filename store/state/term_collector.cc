#include "store/state/term_collector.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/dictionary/term_sweep.h"
#include "store/kv/background_work.h"
#include "store/runs/run_cursor.h"
#include "store/state/graph_state.h"

namespace quadraft::store {
namespace {

constexpr Duration kCollectorPause = milliseconds(1);
constexpr Duration kLaggingStorePause = milliseconds(50);
constexpr uint64_t kMarkedRowsPerSlice = 256u << 10;
// Work for a proposal that was lost stays until the next large proposal, and would hold a round up
// for as long. It is dropped after this time, and begins anew if it is still needed.
constexpr Duration kEarlyWorkWaitMax = seconds(20);

// Marks the ids of all rows of some runs, a slice at a time.
class RunMarker {
 public:
  RunMarker(RunSet runs, std::shared_ptr<const KvSnapshot> snapshot, TermMarks& marks)
      : runs_(std::move(runs)), snapshot_(std::move(snapshot)), marks_(marks) {}

  bool done() const { return next_ == runs_.recent.size() + runs_.stored.size() && !cursor_; }
  // Returns the number of rows that were marked since the last call.
  uint64_t TakeRows() { return std::exchange(rows_, 0); }

  Status MarkSome() {
    const uint64_t until = rows_ + kMarkedRowsPerSlice;
    while (rows_ < until && !done()) {
      if (!cursor_) QR_RETURN_IF_ERROR(cursor_.emplace(CursorOf(next_++)).SeekTo({}));
      if (cursor_) QR_RETURN_IF_ERROR(MarkRows(*cursor_, until));
    }
    return OkStatus();
  }

 private:
  // Every run holds this order. A share also needs the subjects of the rows that it leaves out.
  RunCursor CursorOf(size_t run) const {
    if (run < runs_.recent.size()) return {*runs_.recent[run], Permutation::kGspo, {}};
    RunCursor cursor(*runs_.stored[run - runs_.recent.size()], *snapshot_, Permutation::kGspo, {});
    cursor.IgnoreBuckets();
    return cursor;
  }

  Status MarkRows(RunCursor& cursor, uint64_t until) {
    for (; rows_ < until && cursor.row() != nullptr; ++rows_) {
      for (const uint64_t value : cursor.row()->ids) {
        if (const TermId id(value); HasSequence(id)) marks_.Mark(SequenceOf(id));
      }
      QR_RETURN_IF_ERROR(cursor.Next());
    }
    if (cursor.row() == nullptr) cursor_.reset();
    return OkStatus();
  }

  const RunSet runs_;
  const std::shared_ptr<const KvSnapshot> snapshot_;
  TermMarks& marks_;
  size_t next_ = 0;
  std::optional<RunCursor> cursor_;
  uint64_t rows_ = 0;
};

}  // namespace

uint64_t RowCountOf(const RunSet& runs) {
  uint64_t rows = 0;
  for (const auto& run : runs.recent) rows += run->size();
  for (const auto& run : runs.stored) rows += run->rows;
  return rows;
}

struct TermCollector::Round {
  explicit Round(DictionaryWriter& terms) : sweep(terms) {}

  TermSweep sweep;
  Progress progress;
  // The part of dropped_rows_ that this round accounts for.
  uint64_t settled_rows = 0;
  // The last one is at work.
  std::vector<std::unique_ptr<RunMarker>> markers;
  // The worker sets this.
  Status worked;
  // This is the last member, so that its worker has stopped before the others are destroyed.
  BackgroundJob job;
};

StatusOr<std::shared_ptr<TermCollector>> TermCollector::Of(
    KvStore& kv, std::shared_ptr<DictionaryWriter> terms) {
  return kv.Shared<TermCollector>([&]() -> StatusOr<std::shared_ptr<TermCollector>> {
    std::string value;
    uint64_t rows = 0;
    QR_ASSIGN_OR_RETURN(const bool found, kv.Get(DroppedRowsKey(), &value));
    if (std::string_view rest = value; found && (!GetVarint(&rest, &rows) || !rest.empty()))
      return DataLoss("state: the count of dropped rows is malformed");
    return std::make_shared<TermCollector>(kv, std::move(terms), rows);
  });
}

TermCollector::TermCollector(KvStore& kv, std::shared_ptr<DictionaryWriter> terms,
                             uint64_t dropped_rows)
    : kv_(kv.Share()), terms_(std::move(terms)), dropped_rows_(dropped_rows) {}

TermCollector::~TermCollector() = default;

void TermCollector::Join(GraphState* state) {
  states_.push_back(state);
  ScheduleRound();
}

void TermCollector::Leave(GraphState* state) { std::erase(states_, state); }

void TermCollector::NoteDroppedRows(uint64_t rows) {
  if (terms_->dictionary()->layout() != Layout::kDense) return;
  dropped_rows_ += rows;
  if (rows > 0) StoreDroppedRows();
  ScheduleRound();
}

void TermCollector::StoreDroppedRows() {
  std::string value;
  PutVarint(&value, dropped_rows_);
  KvBatch batch;
  batch.Put(DroppedRowsKey(), value);
  // A failure of the store is final, and the next write of a state reports it.
  kv_->Write(&batch, false).IgnoreError();
}

bool TermCollector::IsDue() const {
  if (dropped_rows_ < kDroppedRowsMin) return false;
  uint64_t rows = 0, dropped = dropped_rows_;
  for (GraphState* const state : states_) {
    rows += RowCountOf(*state->for_collector().quad_index().runs());
    dropped -= std::min(dropped, state->for_collector().retention().RetiredRows());
  }
  return dropped >= std::max(kDroppedRowsMin, rows / kRowsPerDroppedRow);
}

void TermCollector::ScheduleRound() {
  if (round_ != nullptr || scheduled_ || terms_->dictionary()->layout() != Layout::kDense) return;
  const bool eager = SIM_MAYBE("eager-term-collection");
  if (!eager && dropped_rows_ < kDroppedRowsMin) return;
  scheduled_ = true;
  const auto begin = [this, eager, alive = std::weak_ptr<bool>(alive_)] {
    if (alive.expired()) return;
    scheduled_ = false;
    if (round_ != nullptr || !(eager || IsDue())) return;
    // The little data of a simulated run would rarely be merged, so hardly any term would die.
    for (GraphState* const state : states_) {
      if (!eager || state->for_collector().quad_index().merging() ||
          !SIM_MAYBE("eager-term-collection"))
        continue;
      if (state->Store(state->applied_index()).ok()) state->for_collector().quad_index().MergeAll();
    }
    BeginRound();
  };
  kv_->env().executor().RunAfter(eager ? kCollectorPause : kCollectionDelay, begin);
}

void TermCollector::BeginRound() {
  if (round_ != nullptr) forgotten_ += round_->sweep.forgotten();
  round_.reset();
  round_ = std::make_shared<Round>(*terms_);
  round_->settled_rows = dropped_rows_;
  AwaitHolders(&TermCollector::TakeRuns);
}

TermCollector::Progress TermCollector::progress() const {
  return round_ == nullptr ? Progress() : round_->progress;
}

Closure TermCollector::InRound(Step step) {
  return [this, step, round = std::weak_ptr<Round>(round_)] {
    if (round.expired()) return;
    if (const Status status = (this->*step)(); !status.ok()) EndRound(status);
  };
}

void TermCollector::AwaitHolders(Step next) {
  round_->progress = {.phase = Phase::kWaiting};
  Executor& executor = kv_->env().executor();
  if (QR_MUTANT("term-sweep-ignores-old-views")) return executor.Post(InRound(next));
  const TimerId timer =
      executor.RunAfter(kEarlyWorkWaitMax, InRound(&TermCollector::DropEarlyWork));
  terms_->WhenHoldersEnd([&executor, timer, step = InRound(next)]() mutable {
    executor.Cancel(timer);
    step();
  });
}

Status TermCollector::DropEarlyWork() {
  for (GraphState* const state : states_) state->for_collector().DropEarlyWork();
  return OkStatus();
}

Status TermCollector::TakeRuns() {
  QR_ASSIGN_OR_RETURN(const std::vector<GroupId> groups, GraphState::GroupsIn(*kv_));
  for (const GroupId group : groups) {
    if (std::ranges::find(states_, group, &GraphState::group) == states_.end())
      return Unavailable("group ", group, " is not open, so its terms are not known");
  }
  round_->progress = {.phase = Phase::kMarking};
  const auto add = [this](RunSet runs, std::shared_ptr<const KvSnapshot> snapshot) {
    for (const auto& run : runs.recent) round_->progress.total += run->size();
    for (const auto& run : runs.stored) round_->progress.total += run->whole().rows;
    round_->markers.push_back(
        std::make_unique<RunMarker>(std::move(runs), std::move(snapshot), round_->sweep.marks()));
  };
  const std::shared_ptr<const KvSnapshot> snapshot = kv_->Snapshot();
  for (GraphState* const state : states_) {
    QR_RETURN_IF_ERROR(state->failed());
    add(state->for_collector().OwnAndStagedRuns(), snapshot);
    for (const RetiredSpace& space : state->for_collector().retention().retired())
      add(*space.runs, snapshot);
    round_->settled_rows -=
        std::min(round_->settled_rows, state->for_collector().retention().RetiredRows());
  }
  return MarkSlice();
}

Status TermCollector::MarkSlice() {
  Round& round = *round_;
  QR_RETURN_IF_ERROR(round.worked);
  while (!round.markers.empty()) {
    RunMarker& marker = *round.markers.back();
    round.progress.done += marker.TakeRows();
    if (!marker.done()) {
      round.job =
          BackgroundWork::Of(*kv_)->Run([&round, &marker] { round.worked = marker.MarkSome(); },
                                        InRound(&TermCollector::MarkSlice));
      return OkStatus();
    }
    round.markers.pop_back();
  }
  return FlushTerms();
}

Status TermCollector::FlushTerms() {
  QR_ASSIGN_OR_RETURN(const bool flushed, terms_->FlushSlice(round_->sweep.end()));
  if (flushed) {
    AwaitHolders(&TermCollector::HideUnmarked);
  } else {
    kv_->env().executor().RunAfter(kCollectorPause, InRound(&TermCollector::FlushTerms));
  }
  return OkStatus();
}

Status TermCollector::HideUnmarked() {
  round_->sweep.HideUnmarked();
  AwaitHolders(&TermCollector::SweepSlice);
  return OkStatus();
}

Status TermCollector::SweepSlice() {
  Round& round = *round_;
  round.progress = {Phase::kSweeping, round.sweep.swept(), round.sweep.end()};
  if (kv_->lags()) {
    kv_->env().executor().RunAfter(kLaggingStorePause, InRound(&TermCollector::SweepSlice));
    return OkStatus();
  }
  round.job = BackgroundWork::Of(*kv_)->Run([&round] { round.worked = round.sweep.PrepareSlice(); },
                                            InRound(&TermCollector::WriteSlice));
  return OkStatus();
}

Status TermCollector::WriteSlice() {
  QR_RETURN_IF_ERROR(round_->worked);
  QR_RETURN_IF_ERROR(round_->sweep.WriteSlice());
  if (round_->sweep.done()) {
    EndRound(OkStatus());
  } else {
    kv_->env().executor().RunAfter(kCollectorPause, InRound(&TermCollector::SweepSlice));
  }
  return OkStatus();
}

// After an error, the next round is scheduled when more rows are dropped or a group is opened.
void TermCollector::EndRound(const Status& outcome) {
  const uint64_t forgotten = round_->sweep.forgotten(), settled = round_->settled_rows;
  round_.reset();
  forgotten_ += forgotten;
  outcome_ = outcome;
  if (!outcome.ok()) {
    kv_->env().Log(LogLevel::kWarning,
                   StrCat("state: unused terms could not be removed: ", Message(outcome)));
    return;
  }
  if (forgotten > 0) {
    kv_->env().Log(LogLevel::kInfo, StrCat("state: forgot ", forgotten, " unused terms"));
    terms_->ReviewIndex(forgotten);
  }
  dropped_rows_ -= settled;
  if (settled > 0) StoreDroppedRows();
  if (IsDue()) ScheduleRound();
}

}  // namespace quadraft::store
