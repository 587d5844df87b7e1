// One real node on this machine: production's Env, a folder of its own, HTTP over loopback; and the endpoints that the W3C's tests
// of SERVICE name, each a graph of that node, served by an HTTP server beside it. In the elastic variant of a test
// (node/testing/test_shards.h) that node holds no shard, and a second node holds them all.
//
//   QR_ASSIGN_OR_RETURN(auto node, LiveNode::Start());
//   QR_ASSIGN_OR_RETURN(http::Response response, node->Call({.method = "GET", .path = "/sparql"}));
#ifndef QUADRAFT_SPARQL_W3C_LIVE_NODE_H_
#define QUADRAFT_SPARQL_W3C_LIVE_NODE_H_

#include <memory>
#include <string>
#include <vector>

#include "core/base/status.h"
#include "core/http/message.h"
#include "core/rdf/term.h"

namespace quadraft::sparql::w3c {

class LiveNode {
 public:
  static StatusOr<std::unique_ptr<LiveNode>> Start();
  virtual ~LiveNode() = default;  // Removes the folder.

  // Sends and waits for the whole answer. Any HTTP status is OK.
  StatusOr<http::Response> Call(http::Request request);
  // All at once, each over a connection of its own.
  virtual std::vector<StatusOr<http::Response>> CallAll(std::vector<http::Request> requests) = 0;
  virtual std::string address() const = 0;  // "127.0.0.1:41234"

  Status Clear();                                    // All graphs.
  Status Add(const std::vector<rdf::Quad>& quads);
  // The graph whose triples the endpoint of that name has. NotFound: the node may not ask such an endpoint.
  static StatusOr<rdf::Term> GraphOfEndpoint(const std::string& endpoint);
};

}  // namespace quadraft::sparql::w3c

#endif  // QUADRAFT_SPARQL_W3C_LIVE_NODE_H_
