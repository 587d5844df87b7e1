// The parts of a node that this room works with. All of them outlive it.
#ifndef QUADRAFT_NODE_INDEXES_PARTS_H_
#define QUADRAFT_NODE_INDEXES_PARTS_H_

#include <functional>
#include <memory>

#include "core/search/definition.h"
#include "node/cluster/cluster_metadata.h"
#include "node/query/query_resources.h"
#include "node/shard/storage.h"
#include "node/txn/read_snapshots.h"

namespace quadraft::node {

struct IndexParts {
  Env& env;
  NodeId self;
  TaskScope& tasks;
  RpcEndpoint& rpc;
  replica::ReplicaHost& replicas;
  Storage& storage;
  Shard& system;
  ReadSnapshots& snapshots;
  ClusterMetadata& metadata;
  const QueryResources& resources;
  // How long a request waits for a leader.
  Duration leader_timeout;
  // Gives the node's queries a new catalog, which is null if there is no index.
  std::function<void(std::shared_ptr<const search::IndexCatalog>)> publish;

  MonotonicTime Now() const { return env.clock().Now(); }
  const txn::RecordTable& records() const { return system.state().records(); }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INDEXES_PARTS_H_
