// Owns the node's HTTP handlers, so that a row of the path table can name a method of any of them.
#ifndef QUADRAFT_NODE_HTTP_HANDLERS_H_
#define QUADRAFT_NODE_HTTP_HANDLERS_H_

#include <memory>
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

// Only the files that add or call these include their headers.
class ComplianceHandler;
class DatasetHandler;
class FeedHandler;
class HistoryHandler;
class IndexHandler;
class KeysHandler;
class LedgerHandler;
class MergeHandler;
class OperationsHandler;
class PrivacyHandler;
class SagaHandler;
class TransactionHandler;
class ValidationHandler;

class Handlers {
 public:
  template <typename Handler>
  Handler& Add(typename Handler::Parts parts) {
    auto& handler = std::get<std::shared_ptr<Handler>>(handlers_);
    handler = std::make_shared<Handler>(std::move(parts));
    return *handler;
  }
  // The handler must have been added.
  template <typename Handler>
  Handler& Get() {
    return *std::get<std::shared_ptr<Handler>>(handlers_);
  }

 private:
  // A shared pointer can be destroyed where its type is incomplete.
  template <typename... Handler>
  using Pointers = std::tuple<std::shared_ptr<Handler>...>;

  Pointers<QueryHandler, UpdateHandler, SparqlHandler, GraphStoreHandler, OtherStoresHandler,
           AccountsHandler, AdminHandler, MonitoringHandler, ConsoleHandler, RestoreHandler,
           PlacementHandler, CompactionHandler, QueryShapesHandler, HistoryHandler, LedgerHandler,
           TransactionHandler, FeedHandler, SagaHandler, KeysHandler, PrivacyHandler,
           ComplianceHandler, OperationsHandler, IndexHandler, MergeHandler, ValidationHandler,
           DatasetHandler>
      handlers_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_HANDLERS_H_
