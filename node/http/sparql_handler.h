// The SPARQL 1.1 Protocol: decodes a request, and passes it on as a query or an update.
#ifndef QUADRAFT_NODE_HTTP_SPARQL_HANDLER_H_
#define QUADRAFT_NODE_HTTP_SPARQL_HANDLER_H_

#include "node/http/handlers.h"
#include "node/http/query_handler.h"
#include "node/http/update_handler.h"
#include "node/query/remote.h"

namespace quadraft::node {

class SparqlHandler {
 public:
  explicit SparqlHandler(const Front& node) : node_(node) {}

  void Sparql(http::Request&& request, http::ResponseWriter writer);
  // As Sparql, for a request that came by another store's path.
  void SparqlAs(http::Request&& request, sparql::Dialect&& dialect, http::ResponseWriter writer);

 private:
  Task<void> Describe(http::Request request, sparql::Dialect dialect, http::ResponseWriter writer);

  const Front& node_;
  const http::HttpServer& server_ = node_.services.Get<http::HttpServer>();
  QueryHandler& queries_ = node_.services.Get<QueryHandler>();
  UpdateHandler& updates_ = node_.services.Get<UpdateHandler>();
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_SPARQL_HANDLER_H_
