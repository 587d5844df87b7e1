// The operator of a simulated elastic cluster. It grows a classic cluster, adds and decommissions
// nodes, and passes on the moves and cuts that faults ask for, all by HTTP from its own process.
//
//   ElasticOperator op(&world, &cluster, {});
//   op.Start();
//   const NodeId node = op.Join();
//   QR_RETURN_IF_ERROR(op.Finish(clock));
//
// It learns the state of the cluster by looking into the nodes, and repeats a request until that
// state is as wanted. It keeps Cluster::ids() up to date, and stops the nodes that have left.
#ifndef QUADRAFT_SIM_EXPLORE_ELASTIC_OPERATOR_H_
#define QUADRAFT_SIM_EXPLORE_ELASTIC_OPERATOR_H_

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/placement/directory.h"
#include "sim/cluster/cluster.h"
#include "sim/explore/operator_process.h"
#include "sim/explore/scenario.h"
#include "sim/faults/placement.h"

namespace quadraft::sim {

class ElasticOperator : public Placement {
 public:
  struct Options {
    // When a classic cluster is to be grown.
    Duration grow_at{0};
    // Join adds no more nodes than this. By default it leaves spare servers for other uses.
    size_t joins_max = 2;
    // Values of `Authorization`. The operator takes the next one whenever a node answers 401.
    std::vector<std::string> authorizations;
    // This is called whenever Cluster::ids() has changed.
    std::function<void()> servers_changed = [] {};
  };

  // Adds a process to `world`. Both outlive this object, which outlives the world's last event.
  ElasticOperator(World* world, Cluster* cluster, Options options);
  ElasticOperator(const ElasticOperator&) = delete;
  ElasticOperator& operator=(const ElasticOperator&) = delete;

  // The operator works from now on, for as long as the cluster is elastic.
  void Start();
  // Has `spare` take the place of `lost`. Returns true once that is done.
  bool Replace(NodeId lost, NodeId spare);
  // Keeps all servers running until the cluster is elastic and no node is joining or leaving.
  Status Finish(RunClock& clock);

  // Returns the newest directory that any node was seen to have applied.
  const placement::Directory& directory();
  // Returns a line for each shard and for each of its replicas.
  std::string Describe();

  size_t CountShards() override { return directory().shards.size(); }
  uint32_t AnyShard(Random& random) override;
  ShardPlace Find(uint32_t shard) override;
  bool HasReplica(NodeId node, uint32_t shard) override;
  uint64_t StepOf(NodeId node) override;
  FrozenStage StageOf(NodeId node) override;
  void Move(uint32_t shard, NodeId from, NodeId to) override;
  void Cancel(uint32_t shard) override;
  void Split(uint32_t shard, std::optional<uint32_t> at) override;
  void Merge(uint32_t shard, uint32_t neighbour) override;
  void Repartition(uint64_t choice, size_t shards) override;
  void CancelRepartition() override;
  bool IsRepartitioning() override { return directory().repartition.has_value(); }
  uint64_t Generation() override { return directory().generation; }
  NodeId Join() override;
  NodeId Decommission(Random& random) override;
  void Recommission(NodeId node) override { leaving_.erase(node); }

 private:
  void Admit(NodeId node);
  void TickLater();
  void Tick();
  void FollowMembers();
  void AskForNextChange();
  bool Done();
  // Counts the servers that can hold replicas and are to stay.
  size_t CountHolders() const;
  NodeId AnyServer();
  // Sends a request to any server, once.
  void Ask(http::Request request);
  const placement::ShardRow& RowOf(uint32_t bucket);
  // Returns the groups that run on some node and that the directory does not name.
  std::set<GroupId> RetiredGroups() const;
  void DescribeReplicas(GroupId group, std::string* out) const;

  World& world_;
  Cluster& cluster_;
  const Options options_;
  Random& random_;
  OperatorProcess sender_;

  // The newest directory and committed members of the system group, and their indexes in its log.
  placement::Directory directory_;
  raft::Configuration members_;
  LogIndex directory_index_, members_index_;

  std::set<NodeId> joining_, leaving_, gone_;
  size_t joins_ = 0;
  // A request of Tick is under way.
  bool asking_ = false;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_ELASTIC_OPERATOR_H_
