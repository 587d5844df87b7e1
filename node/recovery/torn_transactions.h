// Finds the transactions that one node holds only in part.
//
// Each shard has a log of its own, so a node that was catching up may have a transaction's commit
// in one shard and nothing of it in another. That is harmless while the other nodes exist. When the
// node becomes a cluster by itself (quorum_loss_recovery.h), the missing parts are lost for good.
#ifndef QUADRAFT_NODE_RECOVERY_TORN_TRANSACTIONS_H_
#define QUADRAFT_NODE_RECOVERY_TORN_TRANSACTIONS_H_

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/meta/meta_data.h"
#include "core/raft/types.h"
#include "core/txn/transaction_table.h"
#include "node/placement/transaction_traces.h"

namespace quadraft::node {

// What a node has of one shard.
struct ShardRemains {
  meta::ShardRow row;
  // The shard's transactions as of `applied`.
  const txn::TransactionTable* transactions = nullptr;
  LogIndex applied;
  // All entries that the log retains, applied or not.
  std::span<const raft::Entry> log;
};

struct TornTransaction {
  static constexpr size_t kSubjectsMax = kTraceSubjectsMax;

  // The `log_index` that its client was told.
  Timestamp committed_at;
  std::vector<ShardId> present, missing;
  // Some subjects that it changed in the shards that have it, as N-Triples terms.
  std::vector<std::string> subjects;
};

struct TransactionDamage {
  // The torn transactions, in the order of their commits. A transaction is found as long as a log
  // or a state still names its participants.
  std::vector<TornTransaction> torn;
  // Every transaction that committed below this timestamp is whole.
  Timestamp whole_below;
  // The highest timestamp of any commit or prepare.
  Timestamp newest;
  // Payloads to append to each group's log before it elects a leader. They commit the prepared
  // parts of transactions that are committed elsewhere, which ordinary recovery might abort, and
  // they close the missing parts, for which it would wait for ever.
  std::map<GroupId, std::vector<std::string>> endings;
};

// Assumes that every entry of the logs is going to be committed.
TransactionDamage FindTornTransactions(std::span<const ShardRemains> shards);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_RECOVERY_TORN_TRANSACTIONS_H_
