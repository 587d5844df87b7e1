#include "store/log/group_table.h"

#include <algorithm>

#include "core/base/mutant.h"

namespace quadraft::store {

void GroupTable::NoteEntries(uint64_t segment, GroupId group, LogIndex last) {
  LogIndex& highest = segments_[segment][group];
  highest = std::max(highest, last);
  groups_[group].highest = std::max(groups_[group].highest, last);
}

// Segments go oldest first, so the replacing record outlives the entries that it replaces.
void GroupTable::NoteReplaced(GroupId group, LogIndex first) {
  LogIndex& highest = groups_[group].highest;
  if (highest < first) return;
  highest = first.Previous();
  for (auto& [number, of_groups] : segments_) {
    const auto found = of_groups.find(group);
    if (found != of_groups.end()) found->second = std::min(found->second, highest);
  }
}

void GroupTable::NoteHardState(uint64_t segment, GroupId group, const raft::HardState& state) {
  groups_[group].hard_state = state;
  groups_[group].hard_state_segment = segment;
}

void GroupTable::NoteMark(uint64_t segment, GroupId group, const SnapshotMark& mark) {
  Group& row = groups_[group];
  if (row.mark.has_value() && mark.index < row.mark->index) return;
  row.mark = mark;
  row.mark_segment = segment;
}

void GroupTable::NoteRepair(uint64_t segment, GroupId group, RaftTerm floor) {
  groups_[group].repair_floor = std::max(groups_[group].repair_floor, floor);
  groups_[group].repair_segment = segment;
}

void GroupTable::NoteTombstone(uint64_t segment, GroupId group, const TombstoneRecord& record) {
  for (auto& [number, highest] : segments_) highest.erase(group);
  groups_[group] = Group();
  NoteHardState(segment, group, record.tombstone.Recovered().hard_state);
  NoteRepair(segment, group, record.tombstone.repair_floor);
  NoteRemovedBefore(segment, group, {record.count, record.tombstone.removed_at});
}

void GroupTable::NoteRemovedBefore(uint64_t segment, GroupId group, const GroupRemoval& removal) {
  groups_[group].removal = removal;
  groups_[group].removal_segment = segment;
}

GroupRemoval GroupTable::RemovalOf(GroupId group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? GroupRemoval() : found->second.removal;
}

// The entry at the mark is needed as long as others follow it: when it is another one than the
// mark's, they were dropped, and nothing else in the log says so.
std::optional<LogIndex> GroupTable::Missing(GroupId group, LogIndex last) const {
  const Group& row = groups_.at(group);
  const LogIndex wanted = last < row.highest ? last.Next() : last;
  if (row.mark && row.mark->index >= wanted) return std::nullopt;
  return wanted;
}

uint64_t GroupTable::OldestNeeded(uint64_t current) const {
  for (const auto& [number, highest] : segments_) {
    if (number >= current) break;
    for (const auto& [group, last] : highest) {
      if (Missing(group, last) && !QR_MUTANT("segment-removed-with-live-entries")) return number;
    }
  }
  return current;
}

std::vector<replica::LogPins::Pin> GroupTable::PinsOf(uint64_t segment) const {
  std::vector<replica::LogPins::Pin> pins;
  const auto found = segments_.find(segment);
  if (found == segments_.end()) return pins;
  for (const auto& [group, last] : found->second) {
    if (const auto mark = Missing(group, last)) pins.push_back({group, *mark});
  }
  return pins;
}

std::vector<replica::LogPins::Pin> GroupTable::PinsBefore(uint64_t segment) const {
  std::map<GroupId, LogIndex> marks;
  for (auto it = segments_.begin(); it != segments_.end() && it->first < segment; ++it) {
    for (const auto& [group, mark] : PinsOf(it->first)) marks[group] = std::max(marks[group], mark);
  }
  std::vector<replica::LogPins::Pin> pins;
  pins.reserve(marks.size());
  for (const auto& [group, mark] : marks) pins.push_back({group, mark});
  return pins;
}

}  // namespace quadraft::store
