// Parses queries and starts them, whichever protocol they came by, and lists or cancels running
// ones.
#ifndef QUADRAFT_NODE_HTTP_QUERY_HANDLER_H_
#define QUADRAFT_NODE_HTTP_QUERY_HANDLER_H_

#include <functional>
#include <optional>
#include <string>

#include "node/auth/access.h"
#include "node/cluster/live_settings.h"
#include "node/http/handlers.h"
#include "node/http/system_graph.h"
#include "node/query/queries.h"
#include "sparql/parser/lookup_cache.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

class QueryHandler {
 public:
  QueryHandler(const Front& node, SystemGraph system_graph, class QueryRelay* relay = nullptr)
      : node_(node), system_graph_(std::move(system_graph)), relay_(relay) {}

  // Parses the request's text, in which relative IRIs are resolved against `base`, and answers it.
  void Query(sparql::ProtocolRequest&& request, std::string base, bool head_only,
             http::ResponseWriter writer);
  // Answers a query that is parsed already. The answer begins with `preamble`.
  void Answer(sparql::Query&& query, sparql::ProtocolRequest&& request, bool head_only,
              http::ResponseWriter writer, std::string preamble = {},
              std::shared_ptr<QueryReading> reading = nullptr);
  // Returns a request with the deadline and the freshness that `options` or the node's settings
  // give.
  QueryRequest NewQuery(sparql::ResultFormat format, const sparql::RequestOptions& options) const;

  // `serve` answers the queries that accept text/event-stream. Their requests have no format.
  using LiveQueries = std::function<void(sparql::Query, QueryRequest, http::ResponseWriter)>;
  void ServeLiveQueriesWith(LiveQueries serve) { live_ = std::move(serve); }

 private:
  // Answers a query that must wait before it is understood: a long text, for which `parsed` is
  // nullopt, or one that has undeclared prefixes.
  Task<void> AwaitedQuery(std::optional<StatusOr<sparql::Query>> parsed,
                          sparql::ProtocolRequest request, bool head_only,
                          http::ResponseWriter writer, std::shared_ptr<QueryReading> reading);
  Task<void> ServeAboutCluster(sparql::Query query, QueryRequest request,
                               http::ResponseWriter writer);

  const Front& node_;
  const SystemGraph system_graph_;
  QueryRelay* const relay_;
  LiveQueries live_;
  sparql::LookupCache lookups_;
};

HttpAnswer ListRunningQueries(const Call& call);
HttpAnswer ListSlowQueries(const Call& call);
HttpAnswer CancelQuery(const Call& call);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_QUERY_HANDLER_H_
