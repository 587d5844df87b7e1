// The servers of a simulated cluster: real node::Node objects, each on its own process, with a
// supervisor that starts a dead one again.
//
//   Cluster cluster(&world, {.nodes = 5});
//   cluster.StartAll();
//   cluster.node(NodeId{1})->replicas()...            // Null while it is down.
//
// A node that stops itself (on_fatal, or a Start that fails) is restarted a second later. Its
// reason must be the disk's: Unavailable or ResourceExhausted; DataLoss only when its disk was
// harmed (Process::broken), and then it stays down, or when a read of this life lied
// (SimDisk::lied): started again it reads again, and must find everything. Any other is a
// violation. A node whose harm nobody could notice is not started again (vouched.h).
#ifndef QUADRAFT_SIM_CLUSTER_CLUSTER_H_
#define QUADRAFT_SIM_CLUSTER_CLUSTER_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/node.h"
#include "sim/cluster/server_set.h"
#include "sim/world/world.h"

namespace quadraft::sim {

struct ElasticOptions {
  // The number of copies of each shard. Zero means a classic cluster.
  uint32_t replicas = 0;
  // The cluster is founded as a classic one, and is elastic only once an operator has grown it.
  bool grows = false;
  // The nodes are dealt out to so many zones in turn. With zero they name none.
  uint64_t zones = 0;
  // The last founder has the weight 0.
  bool weightless = false;
  Duration report_interval = milliseconds(100);
  // These two are the settings `dead-after` and `history`.
  uint64_t dead_after_s = 300, history_s = 300;
  // These three are the settings `shard-quads`, `shard-load` and `merge-after`. All keep their
  // defaults if the first is zero.
  uint64_t shard_quads = 0, shard_load = 0, merge_after_s = 3600;
  // The founders of an elastic cluster take the ExamplePartitioner of this kind.
  size_t partitioner = 0;

  bool founds() const { return replicas > 0 && !grows; }
};

struct LayoutOptions {
  // Bit i is set if node i + 1 begins with a bucketed store, as an older program has left it.
  uint64_t bucketed = 0;
  // Such a node converts its store when it is restarted. Otherwise it stays bucketed.
  bool converts = true;
  // The terms or rows that one step of a conversion handles.
  size_t items_per_step = 64;
  // The power fails during some conversions.
  bool interrupted = false;
};

struct ClusterOptions {
  int nodes = 3;
  uint32_t shards = 1;  // Only the founders are told; a node that joins has no such flag.
  LogIndex first_index;  // The logs of the shards begin after this index.
  bool one_leader = false;  // The first founder has a high priority, and all others have none.
  uint64_t segment_bytes = 256u << 10;
  replica::Options replica;
  store::KvOptions kv = store::KvOptions::Small();
  store::GraphState::Options state;
  node::SessionOptions sessions;
  node::TransactionOptions transactions;
  size_t query_memory_bytes_max = node::NodeOptions().query_memory_bytes_max;    // Of one query,
  size_t queries_memory_bytes_max = node::NodeOptions().queries_memory_bytes_max;  // and of all of a node;
  uint64_t query_spill_bytes_max = node::NodeOptions().query_spill_bytes_max;      // on its disk, of one.
  std::string first_admin_token;  // Not empty: everybody has to log in (node/auth/logins.h).
  ElasticOptions elastic;
  int spares = kSpareServers;
  LayoutOptions layouts;
  // Whether the nodes route round broken links. By default half of the seeds do, so that the others
  // still show Raft and the transactions a partial partition that lasts.
  std::optional<bool> detours;
  // Whether the nodes have a master key and encrypt their folders (cluster_keys.h).
  bool sealed = false;
};

class Cluster {
 public:
  Cluster(World* world, ClusterOptions options);

  void StartAll();
  // What that node starts with, from its next start on; `nodes` stays.
  void Configure(NodeId node, ClusterOptions options) { configured_[node] = std::move(options); }
  // `adjust` has the last word on the options of every node that starts from now on.
  void AdjustNodes(std::function<void(node::NodeOptions*)> adjust) { adjust_ = std::move(adjust); }
  // Nothing when the node runs or is about to.
  void Restart(NodeId node, Duration delay);
  // From now on the cluster is the classic one with `shards` shards in the folder of `founder`, and up to
  // `joiners` spare servers should be its members, too. No server may run.
  void Refound(NodeId founder, int joiners, uint32_t shards);
  Partitioner::FingerprintOf term_fingerprint() const { return options_.state.dictionary.fingerprint; }
  // Ends the colliding fingerprints of ClusterOptions::state, for folders written without them.
  void UsePlainFingerprints() { options_.state.dictionary.fingerprint = store::Dictionary::Options().fingerprint; }

  // Those that should be members now; the founders at first.
  const std::vector<NodeId>& ids() const { return servers_.current(); }
  ServerSet& servers() { return servers_; }
  const ServerSet& servers() const { return servers_; }
  bool IsServer(NodeId node) const { return servers_.Has(node); }
  std::string address(NodeId node) const;
  node::Node* node(NodeId node) const;
  Process& process(NodeId node) const { return world_->process(node); }
  // The number with which the cluster was founded. Cuts change that of an elastic one.
  uint32_t shards() const { return options_.shards; }
  // Returns true if the cluster is elastic, or is to be grown.
  bool elastic() const { return options_.elastic.replicas > 0; }
  const ElasticOptions& elastic_options() const { return options_.elastic; }
  placement::Locality LocalityOf(NodeId node) const;
  bool AllRunning() const;             // All but the broken ones.
  std::vector<NodeId> Intact() const;  // Those whose disks were not harmed.
  // The leader of the highest term among running nodes; zero when there is none.
  NodeId Leader(GroupId group = node::kSystemGroup) const;
  // The replica of `group` on `node`. Null if the node is down, waits for admission, has lost its
  // disk or has no such group.
  const raft::Raft* RaftOf(NodeId node, GroupId group) const;
  // The state of that replica. It is also null for the meta group.
  const store::GraphState* StateOf(NodeId node, GroupId group) const;
  bool LeadsAll(NodeId node) const;
  // Whether `nodes` run, have applied all of the same logs, and hold no locks.
  bool Settled(const std::vector<NodeId>& nodes) const;
  // Returns OK if `nodes` of an elastic cluster run and have the same directory, no move or cut is
  // under way, and each has exactly the replicas that the directory names. Otherwise it says what is amiss.
  Status CheckPlaced(const std::vector<NodeId>& nodes) const;
  // Returns OK unless one of `nodes` knows of a cut that is under way, has a frozen or closed
  // shard, or keeps anything of a source.
  Status CheckCutsEnded(const std::vector<NodeId>& nodes) const;

  // Not OK: a node stopped for a reason that no injected fault explains.
  const Status& violation() const { return violation_; }
  uint64_t self_stops() const { return self_stops_; }

  bool sealed() const { return options_.sealed; }
  // Only a sealed cluster has keys.
  class ClusterKeys& keys() { return *keys_; }

 private:
  class NodeProgram;
  void MaybeInterruptConversion(NodeId id);
  void OnStopped(NodeId node, const Status& why, bool starting);
  bool ReplicasAgree(const std::vector<NodeId>& nodes) const;

  World* world_;
  ClusterOptions options_;
  std::map<NodeId, ClusterOptions> configured_;
  ServerSet servers_;
  bool refounded_ = false;
  Status violation_;
  uint64_t self_stops_ = 0;
  std::function<void(node::NodeOptions*)> adjust_;
  std::shared_ptr<class ClusterKeys> keys_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CLUSTER_CLUSTER_H_
