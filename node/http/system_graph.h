// Lets SPARQL queries ask about the cluster (docs/system-graph.md).
//
// The system graph is made for each query that names it, from the JSON of GET /cluster, /nodes,
// /shards and /settings. So it shows the same facts as those pages, to the same users.
#ifndef QUADRAFT_NODE_HTTP_SYSTEM_GRAPH_H_
#define QUADRAFT_NODE_HTTP_SYSTEM_GRAPH_H_

#include <functional>
#include <memory>
#include <string>

#include "core/base/task.h"
#include "node/query/queries.h"
#include "node/shard/shards.h"

namespace quadraft::node {

class SystemGraph {
 public:
  struct Parts {
    Env& env;
    const Shards& shards;
    const replica::ReplicaHost& replicas;
    const QueryResources& resources;
    // These return the bodies of GET /cluster and GET /shards.
    std::function<Task<std::string>(PrincipalPtr)> cluster_page;
    std::function<Task<std::string>()> shards_page;
    // This returns the body of GET /nodes in an elastic cluster.
    std::function<Task<StatusOr<std::string>>()> nodes_page;
    // The graph of conflicts exists only in a cluster with mergeable graphs (docs/merging.md).
    std::function<bool()> has_mergeable_graphs = nullptr;
    std::function<Task<StatusOr<std::vector<rdf::Quad>>>(PrincipalPtr, MonotonicTime)>
        conflict_triples = nullptr;
  };
  explicit SystemGraph(Parts parts) : parts_(std::move(parts)) {}

  // Returns true if the query names the system graph or that of conflicts, or calls a function of
  // the cluster.
  static bool Concerns(const sparql::Query& query);

  // Gives such a query and its request what they need of the cluster.
  Task<Status> Prepare(std::shared_ptr<sparql::Query> query, QueryRequest* request) const;

 private:
  std::shared_ptr<const sparql::PlaceOfSubject> Places() const;
  Task<Status> AnswerConflicts(std::shared_ptr<sparql::Query> query, QueryRequest* request) const;

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_SYSTEM_GRAPH_H_
