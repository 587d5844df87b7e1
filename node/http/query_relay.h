// Passes a whole query to a node that holds all shards, if this node does not, and each page of an
// answer to the node that serves its other pages (docs/adr/0065-relayed-queries.md).
//
//   relay.Offer(request, writer);                  // Before a handler takes the request apart.
//   if (relay.Takes(query, run, writer)) tasks.Spawn(relay.Serve(query, run, writer));
//
// The request travels as those of a transaction do (node/interactive/relay_sender.h). This node has
// authenticated it and keeps its audit record. The other node applies the user's rights and limits.
#ifndef QUADRAFT_NODE_HTTP_QUERY_RELAY_H_
#define QUADRAFT_NODE_HTTP_QUERY_RELAY_H_

#include <cstddef>
#include <vector>

#include "node/http/handlers.h"
#include "node/interactive/relay_sender.h"
#include "node/query/queries.h"
#include "node/query/query_resources.h"
#include "node/txn/remote_shards.h"

namespace quadraft::node {

class QueryRelay {
 public:
  // Offer copies the request before it is known to be a query, so a longer one stays here.
  static constexpr size_t kBodyBytesMax = 64u << 10;

  // Without `enabled`, only the simulator relays a query now and then.
  QueryRelay(const Front& node, RemoteShards& remote_shards, bool enabled)
      : node_(node),
        remote_shards_(remote_shards),
        sender_(node.env, node.rpc, *node.resources.signer),
        enabled_(enabled) {}

  // Keeps a copy of a request that may be a query with `writer`, if another node may have to run
  // it.
  void Offer(const http::Request& request, http::ResponseWriter& writer) const;
  bool Takes(const sparql::Query& query, const QueryRequest& run,
             http::ResponseWriter& writer) const;
  // This node runs the query itself if the other fails before its answer has begun.
  Task<void> Serve(sparql::Query query, QueryRequest run, http::ResponseWriter writer);

 private:
  // Returns the nodes that hold all shards, or else all nodes.
  std::vector<NodeId> Candidates() const;
  // Returns true if some node holds all shards, and this one does not.
  bool HasOtherHolder() const;

  const Front& node_;
  RemoteShards& remote_shards_;
  RelaySender sender_;
  const bool enabled_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_QUERY_RELAY_H_
