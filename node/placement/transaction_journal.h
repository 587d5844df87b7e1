// Remembers which shards took part in the recent transactions of this node's replicas. A shard's
// state forgets that as soon as a transaction is settled, and its log is cut within seconds. But an
// operator who recovers a shard hours after its loss must still learn which transactions are torn.
//
// So every node of an elastic cluster reads what its replicas have applied, once in each report
// interval. It keeps a note of each transaction for a minute, and for as long as there is room
// while any shard lacks a replica. Notes that involve a shard without a majority stay until all
// shards have one again. They are in memory only: after a restart the journal has what the logs
// still hold.
#ifndef QUADRAFT_NODE_PLACEMENT_TRANSACTION_JOURNAL_H_
#define QUADRAFT_NODE_PLACEMENT_TRANSACTION_JOURNAL_H_

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/placement/context.h"
#include "node/placement/transaction_traces.h"

namespace quadraft::node {

class TransactionJournal {
 public:
  static constexpr Duration kNoteLifetime = seconds(60);
  // The memory of the recent notes. Those that are kept for a lost shard may take as much again.
  static constexpr size_t kNoteBytesMax = 32u << 20;
  // A longer prepare is not kept, so its subjects cannot be named.
  static constexpr size_t kPrepareBytesMax = 16u << 10;

  // `summary` is what the leader of the system group last answered to this node's report.
  TransactionJournal(PlacementContext& context, const PlacementSummary& summary)
      : context_(context), summary_(summary) {}

  // Start this once the cluster is elastic or about to be. It never ends.
  Task<void> Run();
  // Adds the transactions of `participant` that have committed at or above `from`, and what is
  // noted about those that `traces` has already.
  void Collect(const BucketRange& participant, Timestamp from, TransactionTraces* traces);
  // Returns the local groups of which the last Collect with these arguments has missed no commit.
  std::vector<GroupId> Remembered(const BucketRange& participant, Timestamp from) const;
  // Drops the writes of all transactions that this node has applied, for an erasure. The journal
  // still knows their participants and outcomes, but no longer their subjects.
  void ForgetWrites();

 private:
  struct Note {
    TransactionTrace trace;
    std::vector<std::shared_ptr<const std::string>> prepares;
    size_t bytes = 0;
    // The note is in `kept_`, and its size no longer changes.
    bool kept = false;
  };

  struct LogPosition {
    LogIndex up_to;
    // Commits at or below this timestamp may have left the log before they were read.
    std::optional<Timestamp> missed;
  };

  void ReadLogs();
  void ReadLog(const Shards::Part& part, LogPosition* log_position);
  void NotePrepare(const raft::Entry& entry, uint32_t bucket);
  void NoteDecision(const txn::Decide& decision, uint32_t bucket);
  void Trim();
  void Drop(const txn::TransactionId& id);

  PlacementContext& context_;
  const PlacementSummary& summary_;
  std::map<GroupId, LogPosition> log_positions_;
  // The newest commit among the dropped notes, for each present shard that took part in one.
  std::map<BucketRange, Timestamp> dropped_;
  std::map<txn::TransactionId, Note> notes_;
  // Each note is in one of these two. The first has the oldest note in front.
  std::deque<std::pair<MonotonicTime, txn::TransactionId>> recent_;
  std::vector<txn::TransactionId> kept_;
  size_t recent_bytes_ = 0, kept_bytes_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_TRANSACTION_JOURNAL_H_
