// The truth of a run with one shard, seen from inside: every entry of the data group as it is committed, and the quads that the entries so far
// amount to. What nodes hold and what clients were told is held against it.
//
//   const oracle::Dataset before = committed.DataAt(index.Previous());
//   committed.at(index).inserted                       // What that entry changed.
//
// A copy of an update that its session has done already has no effect and no marks.
#ifndef QUADRAFT_SIM_CHECKERS_COMMITTED_LOG_H_
#define QUADRAFT_SIM_CHECKERS_COMMITTED_LOG_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/raft/raft.h"
#include "core/txn/write_set.h"
#include "sim/checkers/group_log.h"
#include "sim/checkers/history.h"
#include "sim/checkers/session_model.h"

namespace quadraft::sim {

class CommittedLog : public GroupLog, public History {
 public:
  explicit CommittedLog(RaftOf raft_of) : GroupLog(std::move(raft_of)) {}

  std::string_view name() const override { return "committed-log"; }

  // The log begins after `index`, where the state holds data() and `sessions`. Call it before any event.
  Status StartAfter(LogIndex index, const txn::SessionTable& sessions);
  LogIndex start() const override { return start_; }

  LogIndex commit() const override { return LogIndex{start_.value() + entries_.size() - 1}; }  // The highest that was seen.
  // `index` is at least start().
  const Entry& at(LogIndex index) const override { return entries_[index.value() - start_.value()]; }
  LogIndex Before(LogIndex index) const override { return index.Previous(); }
  std::string Contradiction(uint64_t place, uint64_t inserted, uint64_t deleted) const override;

  // The next entry of the log, from wherever. For Take and for tests.
  Status Append(const raft::Entry& entry);

 private:
  Status Take(const raft::Entry& entry) override { return Append(entry); }
  // What the entry does to the quads; a copy, or a command without quads: nothing.
  StatusOr<txn::WriteSet> WritesOf(LogIndex index, std::string_view payload, std::optional<txn::SessionCommand>* command);

  LogIndex start_;
  std::vector<Entry> entries_ = std::vector<Entry>(1);  // The first one changes nothing and stands for the state at start_.
  SessionModel sessions_;
  txn::SessionSummary session_summary_;
  Hash128 digest_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_COMMITTED_LOG_H_
