// Decides which old versions a GraphState keeps: those of a number of timestamps, those of a length
// of time, and those that a backup holds. Use this class on the loop only.
//
// A timer samples the newest timestamp while some version is held only for its age, so applying an
// entry does not read the clock, and space comes back without further writes.
//
// An entry that empties most of the state moves the rest to a new space (graph_ahead.cc). The runs
// of the old space then stay readable through a snapshot of the store, until their time has passed
// or the process ends.
#ifndef QUADRAFT_STORE_STATE_VERSION_RETENTION_H_
#define QUADRAFT_STORE_STATE_VERSION_RETENTION_H_

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "store/runs/quad_index.h"
#include "store/state/graph_meta.h"
#include "store/state/version_history.h"

namespace quadraft::store {

struct VersionSource;

// A state keeps this many replaced spaces for their versions.
inline constexpr size_t kRetiredSpacesMax = 16;

// A space that a large deletion has replaced. It still serves views in [from, until].
struct RetiredSpace {
  std::shared_ptr<const RunSet> runs;
  std::shared_ptr<const KvSnapshot> snapshot;
  uint64_t rows = 0;
  Timestamp from, until;
  MonotonicTime expires;
};

class VersionRetention {
 public:
  // The references are members of the state that owns this object.
  struct Parts {
    KvStore& kv;
    const std::unique_ptr<QuadIndex>& index;
    const GraphMeta& meta;
    const Status& failed;
    std::function<Timestamp()> newest;
    // This is called when retired spaces may have expired.
    std::function<void()> rows_dropped;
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
  Duration history() const { return versions_.length(); }
  // Forgets the samples of a state whose timestamps begin anew.
  void ResetHistory() { versions_.Reset(); }

  // Starts the timer if it is needed. The state calls this after each change.
  void Watch();
  // Returns the timestamp below which merges may drop versions.
  Timestamp Droppable(Timestamp newest) const;
  // Returns the oldest timestamp that the present space can serve.
  Timestamp horizon() const { return std::max(parts_.meta.horizon, parts_.index->horizon()); }

  // The oldest space is first.
  const std::vector<RetiredSpace>& retired() const { return retired_; }
  uint64_t RetiredRows() const;
  // Returns the retired space that serves `timestamp`, or null.
  const RetiredSpace* RetiredAt(Timestamp timestamp) const;
  // Adds the retired spaces that serve the beginning of [from, to] without a gap, and returns the
  // first timestamp that they leave to the present space.
  Timestamp AddRetiredBetween(Timestamp from, Timestamp to, VersionSource* source) const;
  // Removes and returns the retired spaces, followed by the present one if its versions are wanted.
  // The caller replaces the present space, and then passes the result to SetRetired.
  std::vector<RetiredSpace> TakeRetiredWithPresent(Timestamp cleared_at);
  void SetRetired(std::vector<RetiredSpace> retired) { retired_ = std::move(retired); }
  void DropRetired() { retired_.clear(); }
  // Takes note of a write whose timestamp is not above all earlier ones.
  void NoteLateWrite(Timestamp at);

 private:
  void Review();
  void ForgetExpiredSpaces();

  const Parts parts_;
  uint64_t count_;
  const uint64_t count_of_few_;
  VersionHistory versions_;
  std::optional<Timestamp> held_;
  std::vector<RetiredSpace> retired_;
  // A call of Review is scheduled.
  bool versions_watched_ = false;
  std::optional<MonotonicTime> dead_rows_reviewed_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_VERSION_RETENTION_H_
