// The entries of one Raft group in the order in which they are committed, each once, as seen from
// inside.
//
// An entry is taken from the first server that is seen to have committed it, as it is in its log
// now, or (one event may commit, apply and compact) as it was after an earlier event; that all of
// them commit the same is RaftChecker's business.
#ifndef QUADRAFT_SIM_CHECKERS_GROUP_LOG_H_
#define QUADRAFT_SIM_CHECKERS_GROUP_LOG_H_

#include <map>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "core/raft/raft.h"
#include "sim/checkers/checker.h"

namespace quadraft::sim {

class GroupLog : public Checker {
 public:
  // Null: the node is no server, or down.
  using RaftOf = absl::AnyInvocable<const raft::Raft*(NodeId)>;
  explicit GroupLog(RaftOf raft_of) : raft_of_(std::move(raft_of)) {}

  Status AfterEvent(const EventRecord& event) override;
  LogIndex taken() const { return taken_; }  // The last entry that Take has got.
  // The entries up to `index` were committed before this checker existed. Call it before any event.
  void SkipThrough(LogIndex index) { taken_ = index; }

 protected:
  // The next one. Not OK: a violation.
  virtual Status Take(const raft::Entry& entry) = 0;
  // That of a long proposal with its last piece. nullopt: the entry is none that a state applies,
  // or more pieces come.
  std::optional<std::string> PayloadOf(const raft::Entry& entry);
  bool has_open_pieces() const { return !pieces_.empty(); }

 private:
  // The entries of one server's log beyond taken(), as last seen.
  struct Tail {
    LogIndex last;
    uint64_t truncations = 0;
    std::map<LogIndex, raft::Entry> entries;
  };
  Status TakeNext(const raft::Entry& entry);
  void Remember(const raft::Log& log, Tail* tail);
  // Null: no server was seen to hold one that a log with this snapshot can have had.
  const raft::Entry* Remembered(NodeId node, LogIndex index, RaftTerm snapshot_term) const;

  RaftOf raft_of_;
  LogIndex taken_;
  std::string pieces_;  // Of a payload whose last piece is still to come,
  RaftTerm pieces_term_;
  std::map<NodeId, Tail> tails_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_GROUP_LOG_H_
