// The truth of a run with several shards, seen from inside: every transaction at its timestamp,
// whichever shards it touches, as the logs of all groups say.
//
// A write of one shard is there with its entry. A transaction over several is there once it is
// committed by the rules of core/txn: all of its prepares are in their logs, or its anchor has
// decided. That is when its client may be told, and before the shards show it.
//
// The number of a version is its timestamp and, behind that, its place among those of the same
// timestamp. Later ones may come before others that are there already: nobody has read what they
// write in between.
//
// It also follows a cluster through the entry Grow, which names the groups of an elastic cluster.
// If there is only one group before that entry, the indexes of its log are the timestamps.
// Afterwards it follows the directory through splits and merges. A frozen group's entries change
// nothing, and a target's log begins behind index 1.
#ifndef QUADRAFT_SIM_CHECKERS_SHARD_HISTORY_H_
#define QUADRAFT_SIM_CHECKERS_SHARD_HISTORY_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/placement/directory.h"
#include "core/txn/transaction_table.h"
#include "sim/checkers/group_log.h"
#include "sim/checkers/history.h"
#include "sim/checkers/session_model.h"

namespace quadraft::sim {

class ShardHistory : public Checker, public History {
 public:
  using RaftOf = std::function<const raft::Raft*(NodeId, GroupId)>;
  ShardHistory(const RaftOf& raft_of, const std::vector<GroupId>& groups);
  ~ShardHistory() override;

  // The log of the shard at `place` in the constructor's `groups` begins after `index`, where its
  // state holds `transactions`, none of them prepared. Call it before any event.
  void StartAfter(size_t place, LogIndex index, const txn::TransactionTable& transactions);

  // Returns a number that no version up to `at` exceeds, and that all later versions do.
  static LogIndex LastVersionAt(Timestamp at) {
    return LogIndex((at.Next().value() << kPlaceBits) - 1);
  }

  std::string_view name() const override { return "history"; }
  Status AfterEvent(const EventRecord& event) override;

  LogIndex commit() const override;
  const Entry& at(LogIndex index) const override { return versions_.at(index); }
  LogIndex Before(LogIndex index) const override;
  std::string Contradiction(uint64_t place, uint64_t inserted, uint64_t deleted) const override;

  static Timestamp TimestampOf(LogIndex version) {
    return Timestamp(version.value() >> kPlaceBits);
  }
  // Returns the quads that a read at that timestamp sees of what is committed so far.
  oracle::Dataset DataAsOf(Timestamp at) const;

  struct LastWrite {
    BucketRange buckets;
    GroupId group;
    LogIndex index;
    Timestamp at;
  };
  // Has the last write to the buckets of each group of an elastic cluster. For a group that was
  // retired lately, that may be the write of a successor.
  const std::map<GroupId, LastWrite>& last_writes() const { return last_writes_; }

 private:
  class Group;
  struct Open {  // Not committed as yet.
    std::map<BucketRange, txn::Prepare> prepares;
    Timestamp timestamp;  // The highest of them.
    LogIndex place;  // Once all are there: what came later with the same timestamp comes after it.
  };
  static constexpr int kPlaceBits = 20;  // Among versions of one timestamp.

  Group& AddGroup(GroupId group);
  Status OnSystemEntry(LogIndex index, std::string_view payload, bool between_pieces);
  Status Grow(LogIndex index, std::string_view heir);
  Status FollowCuts(std::string_view payload);
  StatusOr<txn::SessionTable> InheritedSessions(const placement::ShardRow& row);
  Status OnUnstampedEntry(LogIndex index, std::string_view payload);
  Status OnEntry(Group& group, LogIndex index, std::string_view payload);
  // `at` is the stamp of the entry, if it has one.
  Status OnSessionCommand(Group& group, LogIndex index, std::optional<Timestamp> at,
                          std::string_view payload);
  void NoteWrite(GroupId group, LogIndex index, Timestamp at);
  Status NoteApplied(const txn::SessionCommand& update);
  Status OnTransaction(const txn::TransactionEntry& entry,
                       const txn::TransactionTable::Applied& applied, bool fresh);
  LogIndex PlaceAt(Timestamp at) { return LogIndex((at.value() << kPlaceBits) + places_[at]++); }
  Status Commit(LogIndex place, const std::vector<std::string_view>& writes,
                bool shareable = false);

  const RaftOf raft_of_;
  // The first is the system group.
  std::vector<std::unique_ptr<Group>> groups_;
  // The groups that the directory names.
  std::map<GroupId, BucketRange> ranges_;
  // The targets of a change of the partitioner, whose imports change nothing.
  std::set<GroupId> filling_;
  // These model the system group. The second counts only until it grows, and if it is alone.
  txn::RecordTable records_;
  SessionModel sessions_;
  // The index of the entry Grow, or zero before it.
  LogIndex grown_at_;
  // The updates in sessions that shards with timestamps have applied.
  std::set<std::pair<txn::SessionId, uint64_t>> applied_;
  std::map<LogIndex, Entry> versions_;
  std::map<Timestamp, uint64_t> places_;  // Given so far.
  // The versions that several updates may share (node/update/update_group.h), with the number of
  // quads that each writes. They read, have no session, and have no mark or several.
  std::map<LogIndex, uint64_t> shareable_;
  std::map<txn::TransactionId, Open> open_;
  std::map<GroupId, LastWrite> last_writes_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_SHARD_HISTORY_H_
