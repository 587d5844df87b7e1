// The SPARQL 1.1 Protocol: decodes a request, and passes it on as a query or an update.
#ifndef QUADRAFT_NODE_HTTP_SPARQL_HANDLER_H_
#define QUADRAFT_NODE_HTTP_SPARQL_HANDLER_H_

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"
#include "node/http/query_handler.h"
#include "node/http/update_handler.h"
#include "node/query/remote.h"

namespace quadraft::node {

class SparqlHandler {
 public:
  struct Parts {
    TaskScope& tasks;
    LiveSettings& settings;
    Access& access;
    Remote& remote;
    const http::HttpServer& server;
    QueryHandler& queries;
    UpdateHandler& updates;
  };
  explicit SparqlHandler(Parts parts) : parts_(parts) {}

  void Sparql(http::Request request, http::ResponseWriter writer);
  // As Sparql, for a request that came by another store's path.
  void SparqlAs(http::Request request, sparql::Dialect dialect, http::ResponseWriter writer);

 private:
  void Describe(const http::Request& request, const sparql::Dialect& dialect,
                http::ResponseWriter writer);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_SPARQL_HANDLER_H_
