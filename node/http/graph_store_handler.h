// The SPARQL 1.1 Graph Store HTTP Protocol.
#ifndef QUADRAFT_NODE_HTTP_GRAPH_STORE_HANDLER_H_
#define QUADRAFT_NODE_HTTP_GRAPH_STORE_HANDLER_H_

#include <optional>
#include <string>

#include "node/http/handlers.h"
#include "node/http/query_handler.h"
#include "node/http/update_handler.h"

namespace quadraft::node {

class GraphStoreHandler {
 public:
  explicit GraphStoreHandler(const Front& node) : node_(node) {}

  void Store(http::Request request, http::ResponseWriter writer);
  // As Store, for a request that came by another store's path. If `page` is set, it makes the
  // answer to a write.
  void StoreAs(http::Request request, const sparql::GraphStoreRules& rules,
               http::ResponseWriter writer, Success::Page page = nullptr);

 private:
  // `common` has the headers of every response, to which this adds the ETag.
  Task<void> StoreRead(sparql::GraphStoreRequest request, http::Headers common,
                       http::ResponseWriter writer);
  Task<Status> CheckMayReplace(rdf::Term graph, PrincipalPtr by, MonotonicTime deadline);
  Task<void> StoreWrite(sparql::GraphStoreRequest request, std::string blank_scope,
                        std::string body, std::optional<proto::SessionRequest> session,
                        http::ResponseWriter writer, Success::Page page);

  const Front& node_;
  QueryHandler& queries_ = node_.services.Get<QueryHandler>();
  UpdateHandler& updates_ = node_.services.Get<UpdateHandler>();
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_GRAPH_STORE_HANDLER_H_
