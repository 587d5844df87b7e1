#include "node/history/history.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/bytes.h"
#include "node/base/json_text.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/live_settings.h"
#include "node/shard/restore_mark.h"
#include "node/txn/changes.h"
#include "sparql/protocol/moment.h"

namespace quadraft::node {
namespace {

// A node that has just started looks this often whether the system group has caught up.
constexpr Duration kCatchUpPollInterval = milliseconds(500);

int64_t InMicroseconds(Duration time) { return time / microseconds(1); }

}  // namespace

History::History(const FeatureContext& context)
    : context_(context),
      job_(context.jobs.Add({.name = "history",
                             .what = "logs the marks of the history",
                             .wanted = [] { return true; },
                             .step = [this](JobRun&) { return Step(); },
                             .retry_min = kMarkInterval,
                             .retry_max = kRetryPauseMax})),
      newest_seen_(context.Now()) {
  context_.rpc.Handle(RpcMethod::kHistory,
                      [this](NodeId, std::string_view bytes, RpcEndpoint::Reply reply) {
                        OnHint(bytes, std::move(reply));
                      });
}

History::~History() {
  if (hold_timer_ != TimerId()) context_.env.executor().Cancel(hold_timer_);
}

void History::Start() {
  Shard& system = context_.system;
  if (system.is_witness()) return;
  started_ = true;
  NoteRecords();
  // The node may have stopped before the mark of its last writes, even of one that left no quad.
  CountAllAsWritten();
  // The first entry of a new leader makes its predecessor send a hint for the unmarked writes.
  Watch(system);
  OnShardsChanged();
  WakeIfDue(interval());
  context_.tasks.Spawn(AwaitMarks());
}

void History::CountAllAsWritten() {
  for (const Shards::Part& part : context_.shards.all()) {
    if (part.shard->holds_data() && (newest_ || part.shard->state().whole_content().quads > 0))
      written_ = std::max(written_, part.shard->state().newest());
  }
}

// With one shard the erasure also passes the entry of the newest mark, and so its timestamp.
void History::ForgetErased() {
  if (!started_) return;
  CountAllAsWritten();
  must_hint_ = written_ > marked_;
  WakeIfDue(interval());
}

Duration History::interval() const {
  return context_.shards.has_many_nodes() ? kLargeMarkInterval : kMarkInterval;
}

void History::NoteRecords() {
  if (!started_) return;
  if (const std::optional<Mark> newest = marks().Newest(); newest != newest_) {
    newest_ = newest;
    newest_seen_ = context_.Now();
    marked_ = std::max(marked_, newest.value_or(Mark()).at);
  }
  // The marks before a recovery or a restore lead to nothing, so later times need a new one.
  written_ = std::max(written_, HistoryStartIn(context_.records()));
  WakeIfDue(interval());
}

void History::OnShardsChanged() {
  if (!started_) return;
  std::set<GroupId> present = {context_.system.group()};
  for (const Shards::Part& part : context_.shards.all()) {
    present.insert(part.shard->group());
    Watch(*part.shard);
  }
  watched_ = std::move(present);
}

void History::Watch(Shard& shard) {
  if (!watched_.insert(shard.group()).second) return;
  const Hash128 digest = shard.is_local() ? shard.state().whole_content().digest : Hash128();
  shard.OnChange([this, &shard, seen = digest]() mutable { NoteState(shard.state(), &seen); });
}

// With one shard every entry has a timestamp, also a mark, so only the digest shows a write.
void History::NoteState(const store::GraphState& state, Hash128* seen) {
  // Internal quads count too, or their old versions would be held for ever.
  const Hash128 digest = state.whole_content().digest;
  const bool changed = std::exchange(*seen, digest) != digest;
  written_ = std::max(written_, changed ? state.newest() : state.transactions().summary().last);
  WakeIfDue(interval());
}

void History::OnHint(std::string_view bytes, RpcEndpoint::Reply reply) {
  uint64_t written = 0;
  if (!GetVarint(&bytes, &written)) return reply(DataLoss("the hint could not be decoded"));
  reply(std::string());
  if (!started_ || !context_.system.leads()) return;
  hinted_ = std::max(hinted_, Timestamp(written));
  // The sender has already waited for its interval.
  WakeIfDue(std::max(Duration(0), newest_seen_ + interval() - context_.Now()));
}

bool History::IsMarkDue() const {
  const Shard& system = context_.system;
  return std::max(written_, hinted_) > marked_ && system.formats() >= kFormatsWithApplications &&
         CheckNotRestoring(context_.records()).ok();
}

void History::WakeIfDue(Duration pause) {
  const bool leads = context_.system.leads();
  if ((leads ? mark_at_.has_value() : hinting_) || !IsMarkDue()) return;
  if (!leads) return context_.tasks.Spawn(SendHints(pause));
  mark_at_ = context_.Now() + pause;
  job_.Wake("");
}

Task<StatusOr<Duration>> History::Step() {
  if (mark_at_ && *mark_at_ <= context_.Now()) {
    if (IsMarkDue()) QR_CO_RETURN_IF_ERROR(co_await LogMark());
    mark_at_.reset();
  }
  if (!mark_at_ && IsMarkDue()) mark_at_ = context_.Now() + interval();
  co_return mark_at_ ? *mark_at_ - context_.Now() : kUntilWoken;
}

Task<void> History::SendHints(Duration pause) {
  for (hinting_ = true; IsMarkDue();) {
    const Timestamp written = written_, marked = marked_;
    co_await Sleep(context_.env.executor(), pause);
    if (!IsMarkDue() || context_.system.leads()) break;
    hinted_ = Timestamp();
    // The leader sees the same writes in its own replicas.
    if (context_.shards.coverage() == Shards::Coverage::kWholeDataset && !must_hint_) break;
    // Among many nodes it is enough that those ask whose writes have waited for a whole round.
    const Timestamp waiting = context_.shards.has_many_nodes() ? written : written_;
    if (const std::optional<NodeId> leader = context_.system.leader();
        leader && waiting > marked_) {
      std::string hint;
      PutVarint(&hint, written_.value());
      context_.rpc.Call(*leader, RpcMethod::kHistory, std::move(hint), kMarkTimeout,
                        [](const StatusOr<std::string>&) {});
    }
    // The mark that a hint asks for arrives during the next pause.
    const bool progress = marked_ > marked || written_ > written;
    pause = progress ? interval() : std::min(2 * pause, kRetryPauseMax);
  }
  hinting_ = must_hint_ = false;
}

Task<Status> History::LogMark() {
  const MonotonicTime deadline = context_.Now() + kMarkTimeout;
  const Timestamp written = written_, hinted = hinted_;
  QR_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await context_.changes.Now(deadline));
  // The marks of all earlier leaders must be applied, and the time must be read after the
  // timestamp was taken. An update that begins after that time then gets a higher timestamp.
  QR_CO_RETURN_IF_ERROR(co_await context_.system.WaitUntilReady(deadline));
  if (at > marks().Newest().value_or(Mark()).at) {
    const WallTime begin = HistoryBegin(seconds(context_.settings.Number("history")));
    const std::vector<txn::RecordChange> changes = marks().Add(at, context_.WallNow(), begin);
    QR_CO_RETURN_IF_ERROR(co_await context_.metadata.ChangeAsLeader(changes, deadline));
    ++logged_;
  }
  marked_ = std::max(marked_, written);
  if (hinted_ == hinted) hinted_ = Timestamp();
  co_return OkStatus();
}

Task<void> History::AwaitMarks() {
  while (!context_.replicas.status(kSystemGroup).caught_up)
    co_await Sleep(context_.env.executor(), kCatchUpPollInterval);
  knows_marks_ = true;
  context_.holds_changed();
}

// One clock that jumps ahead must not cost the history, so both this node's and that of the marks
// must agree. After a restart the newest mark counts as new, which only keeps versions longer.
WallTime History::HistoryBegin(Duration length) const {
  const Clock& clock = context_.env.clock();
  const int64_t by_marks =
      newest_.value_or(Mark()).time.unix_us + InMicroseconds(clock.Now() - newest_seen_);
  const int64_t now = std::min(clock.WallNow().unix_us, by_marks);
  return WallTime{std::max<int64_t>(0, now - InMicroseconds(length))};
}

std::optional<Timestamp> History::HeldFrom() {
  // The node asks after each change of the records, and calls no other hook for a mark.
  NoteRecords();
  const Duration length = seconds(context_.settings.Number("history"));
  Executor& executor = context_.env.executor();
  if (hold_timer_ != TimerId()) executor.Cancel(std::exchange(hold_timer_, TimerId()));
  if (!knows_marks_) return Timestamp();
  if (length == Duration(0) || context_.system.formats() < kFormatsWithApplications)
    return std::nullopt;
  const int64_t step = InMicroseconds(length / kHoldSteps);
  const int64_t begin = HistoryBegin(length).unix_us;
  const WallTime from{begin - begin % step};
  if (const std::optional<Mark> next = marks().After(from)) {
    const int64_t passes = (next->time.unix_us / step + 1) * step;
    const int64_t wait = std::clamp(passes - begin, step, InMicroseconds(length) + step);
    hold_timer_ = executor.RunAfter(microseconds(wait), [this] {
      hold_timer_ = TimerId();
      context_.holds_changed();
    });
  }
  // The hold stays when all marks are old, because the next update may come before its mark.
  return marks().AtOrBefore(from).value_or(Mark()).at;
}

void History::AddGauges(std::vector<Gauge>* out) const {
  if (!started_) return;
  out->push_back(GaugeOf("quadraft_history_marks",
                         "Marks that translate times into timestamps, of at most 4096.",
                         static_cast<double>(marks().size())));
  out->push_back(GaugeOf("quadraft_history_marks_logged_total",
                         "Marks that this node has logged as the leader of the system group.",
                         static_cast<double>(logged_)));
}

void History::AddStatus(JsonObject* status) const {
  const std::optional<Mark> oldest = started_ ? marks().Oldest() : std::nullopt;
  if (!oldest) return;
  const Json history = {{"marks", marks().size()},
                        {"oldest_mark", sparql::FormatMomentTime(oldest->time)},
                        {"newest_mark", sparql::FormatMomentTime(marks().Newest()->time)}};
  AddMembers(status, {{"history", history}});
}

}  // namespace quadraft::node
