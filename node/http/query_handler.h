// Parses queries and starts them, whichever protocol they came by, and lists or cancels running
// ones.
#ifndef QUADRAFT_NODE_HTTP_QUERY_HANDLER_H_
#define QUADRAFT_NODE_HTTP_QUERY_HANDLER_H_

#include <functional>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"
#include "node/api/pieces.h"
#include "node/auth/access.h"
#include "node/cluster/live_settings.h"
#include "node/http/system_graph.h"
#include "node/query/queries.h"
#include "sparql/parser/lookup_cache.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

class QueryHandler {
 public:
  struct Parts {
    Env& env;
    TaskScope& tasks;
    LiveSettings& settings;
    Access& access;
    Queries& queries;
    // Whether the audit log wants the graphs that a query names.
    bool audited = false;
    SystemGraph system_graph;
  };
  explicit QueryHandler(Parts parts) : parts_(std::move(parts)) {}

  // Parses the request's text, in which relative IRIs are resolved against `base`, and answers it.
  void Query(sparql::ProtocolRequest request, std::string base, bool head_only,
             http::ResponseWriter writer);
  // Answers a query that is parsed already. The answer begins with `preamble`.
  void Answer(sparql::Query query, sparql::ProtocolRequest request, bool head_only,
              http::ResponseWriter writer, std::string preamble = {},
              std::shared_ptr<QueryReading> reading = nullptr);
  // Returns a request with the deadline and the freshness that `options` or the node's settings
  // give.
  QueryRequest NewQuery(sparql::ResultFormat format, const sparql::RequestOptions& options) const;

  // `serve` answers the queries that accept text/event-stream. Their requests have no format.
  using LiveQueries = std::function<void(sparql::Query, QueryRequest, http::ResponseWriter)>;
  void ServeLiveQueriesWith(LiveQueries serve) { live_ = std::move(serve); }

  LiveSettings& settings() { return parts_.settings; }
  Queries& queries() { return parts_.queries; }

 private:
  Task<void> LongQuery(sparql::ProtocolRequest request, bool head_only, http::ResponseWriter writer,
                       std::shared_ptr<QueryReading> reading);
  Task<void> ServeAboutCluster(sparql::Query query, QueryRequest request,
                               http::ResponseWriter writer);

  const Parts parts_;
  LiveQueries live_;
  sparql::LookupCache lookups_;
};

HttpAnswer ListRunningQueries(const Call& call);
HttpAnswer ListSlowQueries(const Call& call);
HttpAnswer CancelQuery(const Call& call);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_QUERY_HANDLER_H_
