// What the log knows of every group while it runs: the latest small records, where they stand, and
// how far the entries in each segment reach. From this it decides which old segments nobody needs.
//
// Invariant: a segment may be given up when, for every group, the entries in it are before the
// group's snapshot mark, or end at it and no later ones follow in another, and the group's latest
// hard state and mark stand in a later segment.
#ifndef QUADRAFT_STORE_LOG_GROUP_TABLE_H_
#define QUADRAFT_STORE_LOG_GROUP_TABLE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/replica/log_store.h"
#include "store/log/format.h"

namespace quadraft::store {

class GroupTable {
 public:
  struct Group {
    std::optional<raft::HardState> hard_state;
    std::optional<SnapshotMark> mark;
    uint64_t hard_state_segment = 0;  // Where the latest one stands.
    uint64_t mark_segment = 0;
    RaftTerm repair_floor;  // Zero: none.
    uint64_t repair_segment = 0;
    // Of the entries in all segments. One that lies beyond the mark keeps its segment, so none such
    // has gone.
    LogIndex highest;
    GroupRemoval removal;  // Its count is zero if the group was never removed.
    uint64_t removal_segment = 0;
  };

  void AddSegment(uint64_t number) { segments_[number]; }
  void RemoveSegment(uint64_t number) { segments_.erase(number); }
  void NoteEntries(uint64_t segment, GroupId group, LogIndex last);
  // Notes that a new record replaces the group's entries from `first` on. Call it before NoteEntries.
  void NoteReplaced(GroupId group, LogIndex first);
  void NoteHardState(uint64_t segment, GroupId group, const raft::HardState& state);
  void NoteMark(uint64_t segment, GroupId group, const SnapshotMark& mark);
  void NoteRepair(uint64_t segment, GroupId group, RaftTerm floor);
  // Forgets the group's entries and mark, so that it needs no segment.
  void NoteTombstone(uint64_t segment, GroupId group, const TombstoneRecord& record);
  void NoteRemovedBefore(uint64_t segment, GroupId group, const GroupRemoval& removal);
  GroupRemoval RemovalOf(GroupId group) const;

  // The first segment whose entries somebody needs, at most `current`.
  uint64_t OldestNeeded(uint64_t current) const;

  // Who needs that segment, and up to where the mark of each must go.
  std::vector<replica::LogPins::Pin> PinsOf(uint64_t segment) const;
  // Returns the same for all segments before `segment` together, with one pin for each group.
  std::vector<replica::LogPins::Pin> PinsBefore(uint64_t segment) const;

  const std::map<GroupId, Group>& groups() const { return groups_; }
  const std::map<uint64_t, std::map<GroupId, LogIndex>>& segments() const { return segments_; }

 private:
  // The mark with which the group does not need a segment that ends at `last`; nullopt: it has such a one.
  std::optional<LogIndex> Missing(GroupId group, LogIndex last) const;

  std::map<GroupId, Group> groups_;
  std::map<uint64_t, std::map<GroupId, LogIndex>> segments_;  // Highest entry index by group.
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_LOG_GROUP_TABLE_H_
