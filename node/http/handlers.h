// Owns the node's HTTP handlers, so that a row of the path table can name a method of any of them.
#ifndef QUADRAFT_NODE_HTTP_HANDLERS_H_
#define QUADRAFT_NODE_HTTP_HANDLERS_H_

#include <optional>
#include <tuple>
#include <utility>

#include "node/http/accounts_handler.h"
#include "node/http/admin_handler.h"
#include "node/http/compaction_handler.h"
#include "node/http/console_handler.h"
#include "node/http/graph_store_handler.h"
#include "node/http/monitoring_handler.h"
#include "node/http/other_stores_handler.h"
#include "node/http/placement_handler.h"
#include "node/http/query_handler.h"
#include "node/http/query_shapes_handler.h"
#include "node/http/restore_handler.h"
#include "node/http/sparql_handler.h"
#include "node/http/update_handler.h"

namespace quadraft::node {

class Handlers {
 public:
  template <typename Handler>
  Handler& Add(typename Handler::Parts parts) {
    return std::get<std::optional<Handler>>(handlers_).emplace(std::move(parts));
  }
  // The handler must have been added.
  template <typename Handler>
  Handler& Get() {
    return *std::get<std::optional<Handler>>(handlers_);
  }

 private:
  std::tuple<
      std::optional<QueryHandler>, std::optional<UpdateHandler>, std::optional<SparqlHandler>,
      std::optional<GraphStoreHandler>, std::optional<OtherStoresHandler>,
      std::optional<AccountsHandler>, std::optional<AdminHandler>, std::optional<MonitoringHandler>,
      std::optional<ConsoleHandler>, std::optional<RestoreHandler>, std::optional<PlacementHandler>,
      std::optional<CompactionHandler>, std::optional<QueryShapesHandler>>
      handlers_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_HANDLERS_H_
