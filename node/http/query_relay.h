// Passes a whole query to a node that holds all shards, if this node does not
// (docs/adr/0065-relayed-queries.md).
//
//   relay.Offer(request, writer);                  // Before a handler takes the request apart.
//   if (relay.Takes(query, run, writer)) tasks.Spawn(relay.Serve(query, run, writer));
//
// The request travels as those of a transaction do (node/interactive/relay_sender.h). This node has
// authenticated it and keeps its audit record. The other node applies the user's rights and limits.
#ifndef QUADRAFT_NODE_HTTP_QUERY_RELAY_H_
#define QUADRAFT_NODE_HTTP_QUERY_RELAY_H_

#include <cstddef>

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

  // This is the scope of a request that another node has relayed to this one.
  struct Received : http::RequestScope {};

  // Without `enabled`, only the simulator relays a query now and then.
  QueryRelay(const Front& node, RemoteShards& remote_shards, bool enabled)
      : node_(node),
        remote_shards_(remote_shards),
        sender_(node.env, node.rpc, *node.resources.signer),
        enabled_(enabled) {}

  // Keeps a copy of a request that may be a query with `writer`, if another node holds all shards.
  void Offer(const http::Request& request, http::ResponseWriter& writer) const;
  bool Takes(const sparql::Query& query, const QueryRequest& run,
             http::ResponseWriter& writer) const;
  // This node runs the query itself if the other fails before its answer has begun.
  Task<void> Serve(sparql::Query query, QueryRequest run, http::ResponseWriter writer);
  // Adds the sort keys that the first node would add if it ran the query itself, so that pages fit
  // together whichever of the two nodes serves them.
  void BreakTiesIfRelayed(http::ResponseWriter& writer, sparql::Query* query) const;

 private:
  const Front& node_;
  RemoteShards& remote_shards_;
  RelaySender sender_;
  const bool enabled_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_QUERY_RELAY_H_
