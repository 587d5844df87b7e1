// The Graph Store Protocol's requests as queries and write sets (SPARQL 1.1 Graph Store HTTP Protocol, section 5). Pure.
#ifndef QUADRAFT_NODE_HTTP_GRAPH_STORE_H_
#define QUADRAFT_NODE_HTTP_GRAPH_STORE_H_

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/http/message.h"
#include "core/proto/rpc.pb.h"
#include "core/rdf/read_budget.h"
#include "sparql/algebra/algebra.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

// Our own parameter of /store writes: requests with the same scope share blank node labels, so that one document can be sent
// in several. Letters and digits; empty: the labels of each request are its own.
StatusOr<std::string> BlankScope(const http::Request& request);

// CONSTRUCT of one graph, or of all quads.
StatusOr<sparql::Query> GraphQuery(const sparql::GraphStoreRequest& request);

struct ParsedBody {
  std::string write_set;   // txn::EncodeWriteSet
  uint64_t quads = 0;      // Different ones; counted for PUT only.
  bool empty = false;
  std::string tag;         // Of PUT, as far as it is known here: TagOfQuads.
};
// The documents of the body as inserts into where the request says.
StatusOr<ParsedBody> ParseBody(const sparql::GraphStoreRequest& request, const std::string& blank_prefix,
                               std::string_view body, const rdf::ReadLimits& limits = {});

// The update that empties what the request names.
std::string ClearText(const sparql::GraphStoreRequest& request);

// How a write that was done is answered.
struct Success {
  int status = 200;                      // With counts as JSON; 204 without.
  std::optional<uint64_t> put_quads;     // PUT of so many: 201 when all of them are new and none went.
  bool graph_was_missing = false;        // POST to a named graph: 201 when it adds a quad.
  bool missing_when_unchanged = false;   // DELETE of a graph: 404 when it had no quad.
  std::string location;                  // Of a new graph.
  std::string etag;                      // Of what is there now.
  // If this is set, it learns the outcome before the client does, and whether the client may see the counts.
  std::function<void(const StatusOr<proto::MutationResponse>&, bool counted)> on_outcome = nullptr;
  // If this is set, it makes the answer in place of the JSON. It gets the number of changed quads if the client may see that.
  using Page = std::function<http::Response(std::optional<uint64_t> changed)>;
  Page page = nullptr;
  int StatusFor(const proto::MutationResponse& done) const;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_GRAPH_STORE_H_
