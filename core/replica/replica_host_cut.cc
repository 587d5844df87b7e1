// ReplicaHost: cuts the whole log, because the node is idle or because a caller asks for it.
//
// A cut seals the open segment, has each group with entries in the sealed segments store its state
// and write a snapshot mark, and then waits for the sync that removes those segments. It never
// gives a group a turn, so sleeping groups sleep on. No timer is left once the log is short.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/sim_points.h"
#include "core/base/strings.h"
#include "core/replica/replica_host.h"

namespace quadraft::replica {
namespace {

constexpr size_t kCutWaitersMax = 64;
// A slice ends with the group that brings its entries to this size, because each may need a fold.
constexpr size_t kCutBytesPerSlice = 1u << 20;
constexpr Duration kCutSlicePause = milliseconds(2);
// A cut that is held back looks again after a quarter of the time that it has waited.
constexpr Duration kCutRetryMin = milliseconds(50);
constexpr Duration kCutRetryMax = seconds(30);
// Even an empty log holds each group's hard state and snapshot mark.
constexpr uint64_t kLogBytesPerGroup = 256;
constexpr Duration kEagerIdleAfter = milliseconds(300);  // In the simulator.

}  // namespace

void ReplicaHost::WatchIdleLog() {
  if (idle_watched_ || cut_ != nullptr || options_.idle_after <= Duration(0)) return;
  const LogSize size = shared_.log.size();
  const bool is_long =
      size.bytes >= options_.idle_log_bytes_min + kLogBytesPerGroup * replicas_.size();
  if (size.bytes == 0 || (!is_long && !SIM_MAYBE("eager-idle-cut"))) return;
  idle_watched_ = true;
  // The simulator also cuts short logs, and does so while they are written to.
  const uint64_t written = is_long ? size.written : UINT64_MAX;
  shared_.env.executor().RunAfter(is_long ? options_.idle_after : kEagerIdleAfter,
                                  [this, written, alive = alive_] {
                                    if (*alive) CutIfIdle(written);
                                  });
}

void ReplicaHost::CutIfIdle(uint64_t written_before) {
  // A witness keeps its log for a full member that is absent, of which it knows nothing. So it
  // stays marked as watched, and never comes here again.
  if (!replicas_.empty() && replicas_.begin()->second->witness()) return;
  idle_watched_ = false;
  if (!shared_.fault.ok() || cut_ != nullptr) return;
  const uint64_t written = shared_.log.size().written;
  if (written - std::min(written, written_before) > options_.idle_written_bytes_max)
    return WatchIdleLog();
  BeginCut();
}

void ReplicaHost::CutLog(Duration timeout, absl::AnyInvocable<void(Status)> done) {
  Status refused;
  if (stopped_ || !started_ || !shared_.fault.ok()) refused = Unavailable("node stops");
  if (cut_ != nullptr && cut_->waiters.size() >= kCutWaitersMax)
    refused.Update(ResourceExhausted(kCutWaitersMax, " cuts of the log are under way already"));
  if (!refused.ok()) {
    return shared_.env.executor().Post(
        [done = std::move(done), refused]() mutable { done(refused); });
  }
  BeginCut();
  cut_->deadline = cut_->since + timeout;
  cut_->waiters.push_back(std::move(done));
}

// A cut that is under way is extended to the log's present end.
void ReplicaHost::BeginCut() {
  if (cut_ == nullptr) cut_ = std::make_unique<LogCut>();
  cut_->since = shared_.env.clock().Now();
  const StatusOr<uint64_t> segment = shared_.log.Seal();
  if (!segment.ok()) {
    shared_.Fail(segment.status());
    return ReportFault();
  }
  cut_->segment = *segment;
  ContinueCutIn(Duration(0));
}

void ReplicaHost::ContinueCutIn(Duration delay) {
  Executor& executor = shared_.env.executor();
  if (cut_->timer != TimerId{}) executor.Cancel(cut_->timer);
  cut_->awaits_sync = false;
  cut_->timer = executor.RunAfter(delay, [this, alive = alive_] {
    if (!*alive) return;
    cut_->timer = TimerId{};
    ContinueCut();
    RunCompletions();
  });
}

void ReplicaHost::ContinueCut() {
  if (!shared_.fault.ok()) return;
  const MonotonicTime now = shared_.env.clock().Now();
  const std::vector<LogPins::Pin> pins = shared_.log.PinsBefore(cut_->segment);
  const bool progress = CutGroups(pins, now);
  if (pins.empty()) {
    const StatusOr<bool> removed = shared_.log.RemoveBefore(cut_->segment);
    shared_.Fail(removed.status());
    if (removed.ok() && *removed) {
      SIM_SOMETIMES(cut_->waiters.empty(), "idle-log-cut");
      EndCut(OkStatus());
      return WatchIdleLog();
    }
    cut_->obstacle = Unavailable("the disk has not synced the log");
  }
  if (!shared_.fault.ok()) return ReportFault();
  if (progress || pins.empty()) {
    marks_unsynced_ = true;
    StartSync();
  }
  if (progress) return ContinueCutIn(kCutSlicePause);
  if (now >= cut_->deadline) {
    EndCut(Annotate(cut_->obstacle, StrCat("node ", self_, " could not cut its log")));
    return WatchIdleLog();
  }
  const Duration retry = std::clamp<Duration>((now - cut_->since) / 4, kCutRetryMin, kCutRetryMax);
  ContinueCutIn(std::min(now + retry, cut_->deadline) - now);
  cut_->awaits_sync = pins.empty();
}

// Cuts the logs of one slice of the groups, and returns true if there was one that could be cut.
// All store first, so that the first one to be made durable syncs for the others.
bool ReplicaHost::CutGroups(const std::vector<LogPins::Pin>& pins, MonotonicTime now) {
  using KeepFor = Replica::KeepFor;
  const bool asked = !cut_->waiters.empty();
  const Duration waited = now - cut_->since;
  KeepFor keep = KeepFor::kLiving;
  if (asked && waited >= kCutGrace) keep = KeepFor::kNone;
  if (!asked && waited < options_.absent_member_patience) keep = KeepFor::kAll;
  std::vector<std::pair<Replica*, LogIndex>> slice;
  size_t bytes = 0;
  for (const auto& [group, mark] : pins) {
    if (slice.size() == options_.log_release_groups_max || bytes >= kCutBytesPerSlice) break;
    Replica* const replica = Find(group);
    const std::optional<LogIndex> point =
        replica == nullptr ? std::nullopt : replica->CutPoint(mark, keep, now);
    if (!point) {
      cut_->obstacle = Unavailable("group ", group, " still needs entry ", mark,
                                   "; try again once all of its members are up and have caught up");
      continue;
    }
    if (keep != KeepFor::kNone && options_.may_cut_log &&
        !options_.may_cut_log(group, *point, asked ? Duration::max() : waited)) {
      cut_->obstacle = Unavailable("a backup still needs the log of group ", group);
      continue;
    }
    slice.emplace_back(replica, *point);
    bytes += replica->raft().log().bytes();
  }
  for (const auto& [replica, point] : slice) replica->Store(point);
  bool progress = false;
  for (const auto& [replica, point] : slice) {
    if (!shared_.fault.ok()) break;
    const Status compacted = replica->CompactTo(point);
    if (!compacted.ok()) cut_->obstacle = compacted;
    progress |= compacted.ok();
    CountRetainedBytes(*replica);
  }
  return progress;
}

void ReplicaHost::EndCut(const Status& status) {
  const std::unique_ptr<LogCut> cut = std::move(cut_);
  if (cut->timer != TimerId{}) shared_.env.executor().Cancel(cut->timer);
  for (auto& waiter : cut->waiters) {
    shared_.completions.emplace_back(
        [done = std::move(waiter), status]() mutable { done(status); });
  }
}

}  // namespace quadraft::replica
