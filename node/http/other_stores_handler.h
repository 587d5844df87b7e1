// The paths of Fuseki and RDF4J. Each request is translated (fuseki.h, rdf4j.h) and passed to the
// handler of the standard protocol.
#ifndef QUADRAFT_NODE_HTTP_OTHER_STORES_HANDLER_H_
#define QUADRAFT_NODE_HTTP_OTHER_STORES_HANDLER_H_

#include <optional>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"
#include "node/http/graph_store_handler.h"
#include "node/http/prefixes.h"
#include "node/http/rdf4j.h"
#include "node/http/sparql_handler.h"

namespace quadraft::node {

class OtherStoresHandler {
 public:
  struct Parts {
    Env& env;
    TaskScope& tasks;
    LiveSettings& settings;
    Queries& queries;
    StoredPrefixes& prefixes;
    QueryHandler& query_handler;
    SparqlHandler& sparql_handler;
    GraphStoreHandler& store_handler;
    // How long a request waits for a leader.
    Duration leader_timeout;
  };
  explicit OtherStoresHandler(Parts parts) : parts_(parts) {}

  void Fuseki(http::Request request, http::ResponseWriter writer);
  void Rdf4jProtocol(http::Request request, http::ResponseWriter writer);
  void Rdf4jList(http::Request request, http::ResponseWriter writer);
  void Rdf4jNamespaces(http::Request request, http::ResponseWriter writer);
  void Rdf4jRepository(http::Request request, http::ResponseWriter writer);
  void Rdf4jStatements(http::Request request, http::ResponseWriter writer);
  void Rdf4jGraphs(http::Request request, http::ResponseWriter writer);
  void Rdf4jSize(http::Request request, http::ResponseWriter writer);
  void Rdf4jRefuse(http::Request request, http::ResponseWriter writer);

 private:
  Task<void> ServeNamespaces(std::optional<std::string> prefix, http::Request request,
                             http::ResponseWriter writer);
  void DeleteStatements(const StatementPattern& pattern, http::Request request,
                        http::ResponseWriter writer);
  Task<void> ExportStatements(StatementPattern pattern, http::Request request,
                              http::ResponseWriter writer);
  Task<void> CountQuads(std::vector<rdf::Term> graphs, MonotonicTime deadline,
                        http::Request request, http::ResponseWriter writer);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_OTHER_STORES_HANDLER_H_
