// The replicated states of a cluster with several shards: wherever replicas of one shard have
// applied as much, they hold the same quads, sessions and transactions. At the end none is open any
// more, each node's permutations, dictionary and digests agree, and every quad lies in the shard of
// its subject.
#ifndef QUADRAFT_SIM_CHECKERS_REPLICA_CHECKER_H_
#define QUADRAFT_SIM_CHECKERS_REPLICA_CHECKER_H_

#include <map>
#include <utility>
#include <vector>

#include "core/txn/session.h"
#include "core/txn/transaction_table.h"
#include "sim/checkers/checker.h"
#include "sim/cluster/cluster.h"
#include "sim/oracle/dataset.h"

namespace quadraft::sim {

// What replicas of one group have in common at one applied index.
struct ReplicaContent {
  uint64_t quads = 0;
  Hash128 digest;
  txn::SessionSummary sessions;
  txn::TransactionSummary transactions;
  txn::RecordSummary records;
  friend bool operator==(const ReplicaContent&, const ReplicaContent&) = default;
};
ReplicaContent ContentOf(const store::GraphState& state);

class ReplicaChecker : public Checker {
 public:
  explicit ReplicaChecker(const Cluster* cluster) : cluster_(cluster) {}
  std::string_view name() const override { return "replicas"; }
  Status AfterEvent(const EventRecord& event) override;
  Status AtEnd() override;

 private:
  Status Look(NodeId node, GroupId group, const store::GraphState& state);

  const Cluster* cluster_;
  // The node is the first one that was seen with the content.
  std::map<std::pair<GroupId, LogIndex>, std::pair<NodeId, ReplicaContent>> seen_;
  std::map<std::pair<NodeId, GroupId>, LogIndex> looked_at_;
};

// Returns the sum of the fingerprints of all quads in `view`, which it reads.
StatusOr<Hash128> DigestOf(const store::ReadView& view);

// Adds the quads of the local shard at `position` to `data`. It is a violation if one belongs to
// another shard. Internal quads go to `internal` instead, unless that is null.
Status ReadShard(const node::Shards& shards, size_t position, oracle::Dataset* data,
                 oracle::Dataset* internal = nullptr);

// All quads that `node` has applied, in any number of shards. It is a violation if one lies in
// another shard than that of its subject.
StatusOr<oracle::Dataset> ReadDataset(node::Node& node, oracle::Dataset* internal = nullptr);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_REPLICA_CHECKER_H_
