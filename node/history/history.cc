#include "node/history/history.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/bytes.h"
#include "node/shard/restore_mark.h"
#include "sparql/protocol/moment.h"

namespace quadraft::node {
namespace {

// A node that has just started looks this often whether the system group has caught up.
constexpr Duration kCatchUpPollInterval = milliseconds(500);

int64_t InMicroseconds(Duration time) { return time / microseconds(1); }

}  // namespace

History::History(Parts parts) : parts_(std::move(parts)), newest_seen_(parts_.env.clock().Now()) {
  parts_.rpc.Handle(RpcMethod::kHistory,
                    [this](NodeId, std::string_view bytes, RpcEndpoint::Reply reply) {
                      OnHint(bytes, std::move(reply));
                    });
}

History::~History() {
  if (hold_timer_ != TimerId()) parts_.env.executor().Cancel(hold_timer_);
}

void History::Start() {
  Shard& system = parts_.shards.system();
  if (system.is_witness()) return;
  started_ = true;
  OnRecordsChanged();
  // The node may have stopped before the mark of its last writes, even of one that left no quad.
  CountAllAsWritten();
  // The first entry of a new leader wakes it for the writes that its predecessor has not marked.
  Watch(system);
  OnShardsChanged();
  WakeIfDue(interval());
  parts_.tasks.Spawn(AwaitMarks());
}

void History::CountAllAsWritten() {
  for (const Shards::Part& part : parts_.shards.all()) {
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
  return parts_.shards.has_many_nodes() ? kLargeMarkInterval : kMarkInterval;
}

void History::OnRecordsChanged() {
  if (!started_) return;
  if (const std::optional<Mark> newest = marks().Newest(); newest != newest_) {
    newest_ = newest;
    newest_seen_ = parts_.env.clock().Now();
    marked_ = std::max(marked_, newest.value_or(Mark()).at);
  }
  // The marks before a recovery or a restore lead to nothing, so later times need a new one.
  written_ = std::max(written_, HistoryStartIn(parts_.shards.system().state().records()));
  WakeIfDue(interval());
}

void History::OnShardsChanged() {
  if (!started_) return;
  std::set<GroupId> present = {parts_.shards.system().group()};
  for (const Shards::Part& part : parts_.shards.all()) {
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
  if (!running_) WakeIfDue(interval());
}

void History::OnHint(std::string_view bytes, RpcEndpoint::Reply reply) {
  uint64_t written = 0;
  if (!GetVarint(&bytes, &written)) return reply(DataLoss("the hint could not be decoded"));
  reply(std::string());
  if (!started_ || !parts_.shards.system().leads()) return;
  hinted_ = std::max(hinted_, Timestamp(written));
  // The sender has already waited for its interval.
  WakeIfDue(std::max(Duration(0), newest_seen_ + interval() - parts_.env.clock().Now()));
}

bool History::IsMarkDue() const {
  const Shard& system = parts_.shards.system();
  return std::max(written_, hinted_) > marked_ && system.formats() >= kFormatsWithApplications &&
         CheckNotRestoring(system.state().records()).ok();
}

void History::WakeIfDue(Duration pause) {
  if (running_ || !IsMarkDue()) return;
  running_ = true;
  parts_.tasks.Spawn(Run(pause));
}

Task<void> History::Run(Duration pause) {
  while (IsMarkDue()) {
    const Timestamp written = written_, marked = marked_;
    co_await Sleep(parts_.env.executor(), pause);
    if (!IsMarkDue()) break;
    if (parts_.shards.system().leads()) {
      (co_await LogMark()).IgnoreError();
    } else {
      hinted_ = Timestamp();
      // The leader sees the same writes in its own replicas.
      if (parts_.shards.coverage() == Shards::Coverage::kWholeDataset && !must_hint_) break;
      // Among many nodes it is enough that those ask whose writes have waited for a whole round.
      const Timestamp waiting = parts_.shards.has_many_nodes() ? written : written_;
      if (waiting > marked_) SendHint();
    }
    // The mark that a hint asks for arrives during the next pause.
    const bool progress = marked_ > marked || written_ > written || pause < interval();
    pause = progress ? interval() : std::min(2 * pause, kRetryPauseMax);
  }
  running_ = must_hint_ = false;
}

void History::SendHint() {
  const std::optional<NodeId> leader = parts_.shards.system().leader();
  if (!leader) return;
  std::string hint;
  PutVarint(&hint, written_.value());
  parts_.rpc.Call(*leader, RpcMethod::kHistory, std::move(hint), kMarkTimeout,
                  [](const StatusOr<std::string>&) {});
}

Task<Status> History::LogMark() {
  const MonotonicTime deadline = parts_.env.clock().Now() + kMarkTimeout;
  const Timestamp written = written_, hinted = hinted_;
  QR_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await parts_.changes.Now(deadline));
  // The marks of all earlier leaders must be applied, and the time must be read after the
  // timestamp was taken. An update that begins after that time then gets a higher timestamp.
  QR_CO_RETURN_IF_ERROR(co_await parts_.shards.system().WaitUntilReady(deadline));
  if (at > marks().Newest().value_or(Mark()).at) {
    const WallTime begin = HistoryBegin(seconds(parts_.settings.Number("history")));
    const std::vector<txn::RecordChange> changes =
        marks().Add(at, parts_.env.clock().WallNow(), begin);
    QR_CO_RETURN_IF_ERROR(co_await parts_.metadata.ChangeAsLeader(changes, deadline));
    ++logged_;
  }
  marked_ = std::max(marked_, written);
  if (hinted_ == hinted) hinted_ = Timestamp();
  co_return OkStatus();
}

Task<void> History::AwaitMarks() {
  while (!parts_.replicas.status(kSystemGroup).caught_up)
    co_await Sleep(parts_.env.executor(), kCatchUpPollInterval);
  knows_marks_ = true;
  parts_.hold_changed();
}

// One clock that jumps ahead must not cost the history, so both this node's and that of the marks
// must agree. After a restart the newest mark counts as new, which only keeps versions longer.
WallTime History::HistoryBegin(Duration length) const {
  const Clock& clock = parts_.env.clock();
  const int64_t by_marks =
      newest_.value_or(Mark()).time.unix_us + InMicroseconds(clock.Now() - newest_seen_);
  const int64_t now = std::min(clock.WallNow().unix_us, by_marks);
  return WallTime{std::max<int64_t>(0, now - InMicroseconds(length))};
}

std::optional<Timestamp> History::HeldFrom() {
  const Duration length = seconds(parts_.settings.Number("history"));
  Executor& executor = parts_.env.executor();
  if (hold_timer_ != TimerId()) executor.Cancel(std::exchange(hold_timer_, TimerId()));
  if (!knows_marks_) return Timestamp();
  if (length == Duration(0) || parts_.shards.system().formats() < kFormatsWithApplications)
    return std::nullopt;
  const int64_t step = InMicroseconds(length / kHoldSteps);
  const int64_t begin = HistoryBegin(length).unix_us;
  const WallTime from{begin - begin % step};
  if (const std::optional<Mark> next = marks().After(from)) {
    const int64_t passes = (next->time.unix_us / step + 1) * step;
    const int64_t wait = std::clamp(passes - begin, step, InMicroseconds(length) + step);
    hold_timer_ = executor.RunAfter(microseconds(wait), [this] {
      hold_timer_ = TimerId();
      parts_.hold_changed();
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
  JsonObject history;
  history.Add("marks", uint64_t{marks().size()});
  history.Add("oldest_mark", sparql::FormatMomentTime(oldest->time));
  history.Add("newest_mark", sparql::FormatMomentTime(marks().Newest()->time));
  status->AddRaw("history", history.Text());
}

}  // namespace quadraft::node
