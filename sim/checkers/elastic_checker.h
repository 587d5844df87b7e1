// The checkers of a cluster whose groups and replicas come and go.
#ifndef QUADRAFT_SIM_CHECKERS_ELASTIC_CHECKER_H_
#define QUADRAFT_SIM_CHECKERS_ELASTIC_CHECKER_H_

#include <map>
#include <memory>
#include <set>
#include <utility>

#include "sim/checkers/checker.h"
#include "sim/checkers/history.h"
#include "sim/checkers/raft_checker.h"
#include "sim/cluster/cluster.h"

namespace quadraft::sim {

// Runs a RaftChecker for every group that any node has had, and tells it when a replica is deleted.
class AllGroupsChecker : public Checker {
 public:
  AllGroupsChecker(World* world, const Cluster* cluster) : world_(world), cluster_(*cluster) {}
  std::string_view name() const override { return "raft"; }
  Status AfterEvent(const EventRecord& event) override;

 private:
  // A replica as it was last seen.
  struct Life {
    LogIndex rejoin_floor;
    uint64_t incarnation = 0;
  };

  World* const world_;
  const Cluster& cluster_;
  std::map<GroupId, std::unique_ptr<RaftChecker>> checkers_;
  std::map<NodeId, std::map<GroupId, Life>> lives_;
};

// Checks "full copies", "one owner" and "session homes" (invariants.cc). At the end the shards
// together must hold exactly the quads of `committed`.
class ElasticChecker : public Checker {
 public:
  // `committed` may be null. Then the quads are compared with nothing.
  ElasticChecker(const Cluster* cluster, const History* committed)
      : cluster_(*cluster), committed_(committed) {}
  std::string_view name() const override { return "elastic"; }
  Status AfterEvent(const EventRecord& event) override;
  Status AtEnd() override;

 private:
  struct Shard {
    // The newest configuration that a replica knew to be committed.
    LogIndex committed_index;
    raft::Configuration committed;
    // The last change of members that was checked.
    std::pair<RaftTerm, LogIndex> checked;
    // The index of the entry that added each member, if that was seen.
    std::map<NodeId, LogIndex> added_at;
    // The incarnation in which each node was last seen with a replica.
    std::map<NodeId, uint64_t> held_in;
  };

  Status Look(NodeId node, const node::Shards::Part& part);
  Status CheckChange(const node::Shards::Part& part, const raft::Raft& leader, Shard& shard) const;
  bool MayHaveData(NodeId node, GroupId group, LogIndex added_at) const;
  // Returns the shards of the running node whose replica of `group` has applied most, and the
  // position of that replica. The shards are null if there is no such node.
  std::pair<const node::Shards*, size_t> BestHolder(GroupId group) const;

  const Cluster& cluster_;
  const History* const committed_;
  std::map<GroupId, Shard> shards_;
  // The sources and targets of all cuts and changes of the partitioner so far.
  std::set<GroupId> of_cuts_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_ELASTIC_CHECKER_H_
