// ReplicaHost: keeps the log short that all groups of a node share.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/replica/replica_host.h"

namespace quadraft::replica {

// Some time after the log has grown. What one group retains is bounded by itself.
void ReplicaHost::WatchLog() {
  if (log_watched_ || replicas_.size() == 1) return;
  log_watched_ = true;
  shared_.env.executor().RunAfter(options_.log_release_interval, [this, alive = alive_] {
    if (!*alive) return;
    log_watched_ = false;
    ShareRetainedBytes();
    ReleaseLog();
  });
}

// While the logs in memory exceed the node's budget, each group's bound is lowered to the size at
// which all would just fit. Small logs are left alone, and the large ones share the rest equally.
void ReplicaHost::ShareRetainedBytes() {
  shared_.retained_bytes_max = options_.retained_bytes_max;
  size_t left = std::max(options_.retained_bytes_per_node_max, options_.retained_bytes_max);
  if (retained_bytes_ <= left || replicas_.size() == 1 || !shared_.fault.ok()) return;
  std::vector<size_t> sizes;
  sizes.reserve(replicas_.size());
  for (const auto& [group, replica] : replicas_) {
    CountRetainedBytes(*replica);
    sizes.push_back(replica->counted_bytes);
  }
  std::sort(sizes.begin(), sizes.end());
  size_t small = 0;
  while (small < sizes.size() && sizes[small] <= left / (sizes.size() - small))
    left -= sizes[small++];
  if (small == sizes.size()) return;
  shared_.retained_bytes_max = std::min(options_.retained_bytes_max, left / (sizes.size() - small));
  for (const auto& [group, replica] : replicas_) {
    if (replica->counted_bytes > shared_.retained_bytes_max) Mark(*replica);
  }
  PostTurn();
  WatchLog();  // The bound is raised again once the logs fit.
}

// A group with few entries never compacts on its own account, and would keep the part of the log
// that they are in, and all behind it, for ever. All such groups store first, so that the first one
// to be made durable syncs for the others.
void ReplicaHost::ReleaseLog() {
  if (stopped_ || !shared_.fault.ok()) return;
  const LogPins pins = shared_.log.Pins();
  if (pins.bytes <= options_.log_bytes_max || QR_MUTANT("cold-group-not-compacted")) return;
  const MonotonicTime now = shared_.env.clock().Now();
  const bool keep_for_followers = pins.bytes <= 2 * options_.log_bytes_max;
  std::vector<std::pair<Replica*, LogIndex>> released;
  for (const auto& [group, mark] : pins.groups) {
    if (released.size() == options_.log_release_groups_max) break;
    Replica* const replica = Find(group);
    const LogIndex point =
        replica == nullptr ? LogIndex{} : replica->ReleasePoint(keep_for_followers, now);
    if (point >= mark && point > replica->raft().log().snapshot_index())
      released.emplace_back(replica, point);
  }
  SIM_SOMETIMES(released.size() > 1, "log-released-by-several-groups");
  for (const auto& [replica, point] : released) replica->Store(point);
  for (const auto& [replica, point] : released) {
    // Without space for its state a group keeps the log, and is asked again.
    if (shared_.fault.ok()) replica->CompactTo(point).IgnoreError();
  }
  if (!shared_.fault.ok()) return ReportFault();
  // The marks count once they are durable, and a node that has gone quiet syncs for nothing else.
  marks_unsynced_ |= !released.empty();
  StartSync();
  WatchLog();  // Others may need the next part, or followers this one.
}

}  // namespace quadraft::replica
