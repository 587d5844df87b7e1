// The durable log of all groups of one node, as core/replica needs it. store/log implements it: one file stream for all
// groups, one sync for many.
//
// A write (Append, SaveHardState, SaveSnapshotMark) is ordered after every earlier write of the node and is durable once a
// Sync that was asked for after it has called back with OK. Nothing may be acknowledged before that. After any error the
// store is failed: every later call returns the first error, and the node must stop.
#ifndef QUADRAFT_CORE_REPLICA_LOG_STORE_H_
#define QUADRAFT_CORE_REPLICA_LOG_STORE_H_

#include <map>
#include <span>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/raft/types.h"

namespace quadraft::replica {

// What recovery found for one group.
struct RecoveredGroup {
  raft::HardState hard_state;
  LogIndex snapshot_index;  // The log holds what is after this; zero when never compacted.
  RaftTerm snapshot_term;
  std::vector<raft::Entry> entries;  // Contiguous from snapshot_index + 1.
  // Not zero: entries that were durable have been lost (the medium damaged them), of this term at
  // most and acknowledged in it at most: raft::Raft::Initial::repair_floor.
  RaftTerm repair_floor;
  // The Tombstone::removed_at of the group's last removal from this node, or zero.
  LogIndex removed_at;
};

// What a node remembers of a replica that it has deleted.
struct Tombstone {
  RaftTerm term;
  NodeId vote;
  LogIndex removed_at;    // The index of a committed configuration that lacks this node.
  RaftTerm repair_floor;  // Zero, unless the replica was still repairing a damaged log.

  // Returns what recovery finds for a group that has nothing but this tombstone.
  RecoveredGroup Recovered() const {
    return {.hard_state = {.term = term, .vote = vote}, .repair_floor = repair_floor, .removed_at = removed_at};
  }
};

// What keeps the log long: a segment of it goes as a whole, once no group needs an entry in it.
struct LogPins {
  uint64_t bytes = 0;  // From the oldest segment that is needed to the end, about.
  struct Pin {
    GroupId group;
    LogIndex mark;  // With a snapshot mark at this index or behind it the group does not need the segment any more.
  };
  std::vector<Pin> groups;  // Who needs the oldest segment. Empty: it is the one that is being written.
};

struct LogSize {
  uint64_t bytes = 0;    // The size of all segments on disk.
  uint64_t written = 0;  // The bytes that were written since the log was opened.
};

class LogStore {
 public:
  virtual ~LogStore() = default;

  // What was durable at start-up, by group. Call once; the store forgets it.
  virtual std::map<GroupId, RecoveredGroup> TakeRecovered() = 0;

  // `entries` are contiguous and non-empty; whatever the group held from entries.front().index on is replaced.
  virtual Status Append(GroupId group, std::span<const raft::Entry> entries) = 0;
  virtual Status SaveHardState(GroupId group, const raft::HardState& state) = 0;
  // The group's state machine holds everything up to `index` durably: the log up to there may be dropped. When the log does
  // not reach (index, term) (a snapshot was installed), all of it is dropped.
  virtual Status SaveSnapshotMark(GroupId group, LogIndex index, RaftTerm term) = 0;

  // Drops the group's entries and snapshot mark, and keeps the tombstone for ever. This is a write
  // like the others. Later writes of the group begin a new log, and leave `removed_at` in place.
  virtual Status RemoveGroup(GroupId group, const Tombstone& tombstone) {
    return FailedPrecondition("this log store cannot remove group ", group);
  }

  virtual LogPins Pins() const { return {}; }
  virtual LogSize size() const { return {}; }

  // These three calls remove everything that was written so far. Seal ends the open segment and
  // returns the number of the next one. PinsBefore returns the snapshot mark that each group still
  // needs in order to give up all segments before that one. RemoveBefore returns true once those
  // segments are gone. If it returns false although no pins are left, a Sync removes them.
  virtual StatusOr<uint64_t> Seal() { return uint64_t{0}; }
  virtual std::vector<LogPins::Pin> PinsBefore(uint64_t segment) const { return {}; }
  virtual StatusOr<bool> RemoveBefore(uint64_t segment) { return true; }

  // `done` runs on the loop, later, in order of the calls.
  virtual void Sync(absl::AnyInvocable<void(Status)> done) = 0;

  // Returns a number that grows with what is durable, and that no restart or repair lowers. Zero
  // means that the store has none, or is empty.
  virtual uint64_t durable_position() const { return 0; }
};

}  // namespace quadraft::replica

#endif  // QUADRAFT_CORE_REPLICA_LOG_STORE_H_
