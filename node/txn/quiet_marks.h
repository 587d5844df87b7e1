// The marks by which a timestamp names the shards that are quiet (docs/adr/0062-quiet-marks.md).
//
// A mark is a log index. It says that every write of its group at or below some timestamp lies in
// the log up to that index. A replica that has applied it needs no leader to serve that timestamp.
//
//   const QuietChanges changes = register.Grant(granted, named, table.as_of());  // On the oracle.
//   table.Apply(changes);                                                        // On the asker.
//   const LogIndex index = table.IndexFor(group, granted);
//
// Both classes are pure state machines, and live only in memory.
#ifndef QUADRAFT_NODE_TXN_QUIET_MARKS_H_
#define QUADRAFT_NODE_TXN_QUIET_MARKS_H_

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/ids.h"

namespace quadraft::node {

// What brings a QuietTable up to date.
struct QuietChanges {
  // Zero says that there are no changes, as in the answers of older programs.
  Timestamp as_of;
  // The rows replace the whole table.
  bool whole = false;
  // An index of zero clears the mark of its group.
  std::vector<std::pair<GroupId, LogIndex>> rows;
};
void PutQuietChanges(std::string* out, const QuietChanges& changes);
// Takes all of `bytes`. Returns false if they are malformed.
bool GetQuietChanges(std::string_view bytes, QuietChanges* changes);

// The marks as of one timestamp, with the history that a table of an earlier one lacks.
class QuietTable {
 public:
  // A table forgets its history when it has this many more cleared marks than set ones.
  static constexpr size_t kClearedSurplusMax = 1024;

  Timestamp as_of() const { return as_of_; }
  // Returns the index that a replica of `group` must apply to read at `at`, or zero without a mark.
  LogIndex IndexFor(GroupId group, Timestamp at) const;
  // Returns the changes for a table that is as of `since`.
  QuietChanges ChangesSince(Timestamp since) const;
  // The changes must have been made for this table, as it was at some time. Old ones are ignored.
  void Apply(const QuietChanges& changes);

 private:
  struct Row {
    LogIndex index;
    // No table as of an earlier timestamp is sure to have this index.
    Timestamp changed_at;
  };

  void ForgetCleared();

  // ChangesSince can list the changes for the timestamps from `listed_from_` to `as_of_`. One
  // leader of the oracle has allocated all of those.
  Timestamp listed_from_, as_of_;
  std::map<GroupId, Row> rows_;
  std::set<std::pair<Timestamp, GroupId>> by_change_;
  size_t cleared_ = 0;
};

// The message of a leader that has no write under way, and begins none without a new grant.
struct QuietDeclaration {
  GroupId group;
  // The leader's applied index.
  LogIndex index;
  // The last grant that has named the group, as far as the leader knows.
  Timestamp named;
};

// Sets and clears the marks on the leader of the oracle.
class QuietRegister {
 public:
  // Says which groups serve in the directory, and drops what is known about all others (rule Q5).
  void Follow(std::set<GroupId> serving);
  bool Serves(GroupId group) const;
  size_t groups() const { return serving_.size(); }

  // Forgets all marks and grants. Call it before the first grant of each leadership.
  void Restart();
  // Call this for every timestamp, in their order. Unless `named` is zero, that group must serve,
  // and loses its mark. Returns the changes for a table that is as of `since`.
  QuietChanges Grant(Timestamp granted, GroupId named, Timestamp since);
  // Returns false unless the declaration cites the last grant that has named its group (rule Q3).
  bool Accept(const QuietDeclaration& declaration);

 private:
  std::set<GroupId> serving_;
  std::map<GroupId, Timestamp> named_;
  QuietTable table_;
  // The next grant applies these to the table.
  QuietChanges pending_{.whole = true};
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_QUIET_MARKS_H_
