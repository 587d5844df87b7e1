// Checks the splits, merges and changes of the partitioner of an elastic cluster: the rows
// "ranges", "frozen states", "thaws", "decisions", "durable targets" and "inheritance" of
// invariants.cc.
//
// It follows the newest directory that any node has applied. A group that leaves the directory is a
// source, and the new groups that overlap it are its targets. The checker does not rely on what the
// rows say about their origin.
#ifndef QUADRAFT_SIM_CHECKERS_CUT_CHECKER_H_
#define QUADRAFT_SIM_CHECKERS_CUT_CHECKER_H_

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "sim/checkers/checker.h"
#include "sim/checkers/replica_checker.h"
#include "sim/checkers/shard_history.h"
#include "sim/cluster/cluster.h"

namespace quadraft::sim {

class CutChecker : public Checker {
 public:
  // `history` must look at each event before this checker does.
  CutChecker(const Cluster* cluster, const ShardHistory* history)
      : cluster_(*cluster), history_(*history) {}
  std::string_view name() const override { return "cuts"; }
  Status AfterEvent(const EventRecord& event) override;

 private:
  // A source as its most advanced replica has it.
  struct FrozenCopy {
    uint64_t attempt = 0;
    txn::SessionTable sessions;
    txn::TransactionTable transactions;
  };
  // What the sources had, and what the history has in a target's range.
  struct Estate {
    std::vector<GroupId> sources;
    uint64_t attempt = 0;
    std::vector<NodeId> voters;
    std::vector<txn::SessionTable> sessions;
    std::vector<txn::TransactionTable> transactions;
    uint64_t quads = 0;
    Hash128 digest, internal_digest;
    // The digests of some old versions.
    std::map<Timestamp, Hash128> versions;
  };
  // What a voter's sources offered after the voter's last event.
  struct Offer {
    uint64_t incarnation = 0;
    std::set<Timestamp> versions;
  };
  struct Group {
    // The last row that the group had.
    placement::ShardRow row;
    bool retired = false;
    // The highest index that any replica has applied, and the members and the freeze there.
    LogIndex applied;
    raft::Configuration members;
    std::optional<FrozenCopy> frozen;
    // What the first replica that was frozen for each attempt held.
    std::map<uint64_t, ReplicaContent> contents;
    // The incarnation and applied index with which each node was last seen.
    std::map<NodeId, std::pair<uint64_t, LogIndex>> looked_at;
    // The rest is set only in a target.
    std::optional<Estate> estate;
    // These have been voters since the decision.
    std::set<NodeId> founders;
    // These founders have not been seen with the group yet.
    std::map<NodeId, Offer> awaited;
  };

  Status FollowDirectory(node::Node& node);
  Status Retire(Group& source, const placement::Directory& directory);
  Status Found(const placement::ShardRow& row, const std::vector<GroupId>& retired,
               const node::ShardMap& map);
  // Does the same for a shard of a new partitioner, whose replicas exist already.
  Status Activate(const placement::ShardRow& row, const std::vector<GroupId>& retired,
                  const node::ShardMap& map);
  Status Look(NodeId node, Group& group, const store::GraphState& state);
  Status CheckThaw(NodeId node, const Group& group, uint64_t attempt) const;
  Status CheckAwaited(NodeId node, Group& target, const Estate& estate);
  Status CheckInheritance(NodeId node, const Group& target, const Estate& estate,
                          const store::GraphState& state) const;
  Status CheckEstate(NodeId node, const Group& target, const Estate& estate,
                     const store::GraphState& state) const;
  Status CheckVersions(NodeId node, const Group& target, const Estate& estate,
                       const store::GraphState& state) const;
  // Returns true if the node may have lost a state that it had made durable.
  bool IsHarmed(NodeId node) const;

  const Cluster& cluster_;
  const ShardHistory& history_;
  // These describe the system group's state where the newest directory was read.
  LogIndex directory_index_;
  txn::RecordSummary directory_records_;
  LogIndex grown_at_;
  std::optional<placement::Repartition> repartition_;
  // Every group that a directory has named.
  std::map<GroupId, Group> groups_;
  // The targets that await a voter.
  std::set<GroupId> awaiting_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_CUT_CHECKER_H_
