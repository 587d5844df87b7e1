// Decides which old versions a GraphState keeps: those of a number of timestamps, those of a length
// of time, and those that are held. Use this class on the loop only.
//
// A timer samples the newest timestamp while some version is held only for its age, so applying an
// entry does not read the clock, and space comes back without further writes.
//
// An entry that empties most of the state moves the rest to a new space (graph_ahead.cc). The old
// space is then retired (retired_spaces.h), and is swept once none of its versions is needed.
#ifndef QUADRAFT_STORE_STATE_VERSION_RETENTION_H_
#define QUADRAFT_STORE_STATE_VERSION_RETENTION_H_

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "store/runs/quad_index.h"
#include "store/runs/sweeper.h"
#include "store/state/graph_meta.h"
#include "store/state/retired_spaces.h"
#include "store/state/version_history.h"

namespace quadraft::store {

class VersionRetention {
 public:
  // The references are members of the state that owns this object.
  struct Parts {
    KvStore& kv;
    GroupId group;
    Sweeper& sweeper;
    const std::unique_ptr<QuadIndex>& index;
    const GraphMeta& meta;
    const Status& failed;
    std::function<Timestamp()> newest;
    // This is called when retired spaces may have expired.
    std::function<void()> rows_dropped;
    std::function<StatusOr<std::shared_ptr<const RunSet>>(SpaceId)> load_runs;
  };
  // The counts are `retention` and `retention_of_few` of GraphState::Options.
  VersionRetention(Parts parts, uint64_t count, uint64_t count_of_few)
      : parts_(std::move(parts)), count_(count), count_of_few_(count_of_few) {}
  VersionRetention(const VersionRetention&) = delete;
  VersionRetention& operator=(const VersionRetention&) = delete;

  // These implement SetRetention, KeepVersionsFor and HoldVersionsFrom of GraphState.
  void KeepCount(uint64_t count) { count_ = count; }
  void KeepFor(Duration history);
  void HoldFrom(std::optional<Timestamp> held);
  // Holds all versions until the first call of HoldFrom.
  void AwaitHold() { awaits_hold_ = true; }
  Duration history() const { return versions_.length(); }
  // Forgets the samples of a state whose timestamps begin anew.
  void ResetHistory() { versions_.Reset(); }

  // Starts the timer if it is needed. The state calls this after each change.
  void Watch();
  // Returns the timestamp below which merges may drop versions.
  Timestamp Droppable(Timestamp newest) const;
  // Returns the oldest timestamp that the present space can serve.
  Timestamp horizon() const { return std::max(parts_.meta.horizon, parts_.index->horizon()); }

  // Returns the oldest timestamp that it can serve together with the retired spaces.
  Timestamp oldest() const;

  // They are in the order of their `until`.
  const std::vector<RetiredSpace>& retired() const { return retired_.spaces; }
  uint64_t RetiredRows() const;
  // The present space has no row below this timestamp.
  Timestamp present_from() const { return retired().empty() ? Timestamp() : retired_.present_from; }
  // Returns true if a view at `timestamp` must read a retired space.
  bool NeedsRetired(Timestamp timestamp) const {
    return !retired().empty() && timestamp <= retired().back().until;
  }
  // Returns the runs of all spaces that views in [from, to] read. No retired space may end in
  // [from, to).
  std::shared_ptr<const RunSet> RunsBetween(Timestamp from, Timestamp to) const;

  // From now on the store names the retired spaces, so that they outlast a restart.
  void MakeLasting();
  bool lasting() const { return lasting_; }
  // Both take spaces back from the sweeper, in the turn of the loop in which it was resumed. Load
  // opens those that the store names. DataLoss means that they are malformed.
  Status Load();
  Status Open(RetiredSpaces retired);

  // Returns true if the present space has versions that are needed after an entry at `cleared_at`.
  bool WantsRetirement(Timestamp cleared_at) const;
  // Removes and returns the retired spaces, followed by the present one, which has no recent rows.
  // The caller switches to `next` by writing `batch`, and then passes the result to SetRetired.
  RetiredSpaces TakeRetiredWithPresent(Timestamp cleared_at, const GraphMeta& next, KvBatch* batch);
  void SetRetired(RetiredSpaces retired);
  // Adds to `batch` what gives the retired spaces to the group that gets the present one.
  Status HandRetiredTo(GroupId heir, KvBatch* batch);
  void DropRetired() { DropRetiredBefore(Timestamp(UINT64_MAX)); }
  // Sweeps the retired spaces that are no longer needed, or all if the disk is nearly full.
  void ForgetExpiredSpaces();
  // Takes note of a write whose timestamp is not above all earlier ones.
  void NoteLateWrite(Timestamp at);

 private:
  void Review();
  // Returns the oldest timestamp that the history or a hold needs, or the highest there can be.
  Timestamp Needed() const;
  void DropRetiredBefore(Timestamp needed);
  void StoreRetired();

  const Parts parts_;
  uint64_t count_;
  const uint64_t count_of_few_;
  VersionHistory versions_;
  std::optional<Timestamp> held_;
  bool awaits_hold_ = false;
  // The dead rows are reviewed again when the hold reaches this timestamp.
  Timestamp next_review_;
  RetiredSpaces retired_;
  bool lasting_ = false;
  // A call of Review is scheduled.
  bool versions_watched_ = false;
  std::optional<MonotonicTime> dead_rows_reviewed_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_VERSION_RETENTION_H_
