// The functions that the rows of path_table.cc name, grouped by their source files. Queries,
// updates and graphs stream their answers, and have handler classes instead.
#ifndef QUADRAFT_NODE_HTTP_HANDLERS_H_
#define QUADRAFT_NODE_HTTP_HANDLERS_H_

#include <functional>
#include <string>

#include "core/proto/placement.pb.h"
#include "node/api/call.h"
#include "node/base/lifecycle.h"
#include "node/base/machine_stats.h"
#include "node/feature/context.h"
#include "node/http/console.h"
#include "node/http/readiness.h"

namespace quadraft::node {

// The parts of a node that these functions and classes use beyond those of a feature.
struct Front : FeatureContext {
  const Lifecycle& lifecycle;
  Metrics& metrics;
  class Authorizer& authorizer;
  class Remote& remote;
  class Accounts& accounts;
  class RoleLimits& roles;
  class BrowserLogin& browser_login;
  class Members& members;
  class Upgrade& upgrade;
  Draining& drain;
  class Backups& backups;
  class PlacementController& placement;
  class SettingsComparison& comparison;
  class Monitoring& monitoring;
  class ClusterView& cluster_view;
  class StoredPrefixes& prefixes;
  // These come from NodeOptions, and each function may be null.
  std::span<const ConsoleFile> console;
  bool remembers_metrics;
  std::function<StatusOr<std::string>()> reload;
  std::function<std::string()> recent_log;
  std::function<MachineStats()> machine;

  MonotonicTime started = Now();
  StartupProgress startup = {};
  // The OpenAPI document is generated for the first request.
  std::string openapi = {};
};

using OperationType = HttpAnswer(const Call& call);
using HandlerType = void(ServiceSet& services, http::Request request, http::ResponseWriter writer);

// accounts_handler.cc
OperationType ServeLogin, ServeAccounts, ServeRoles, CheckRightsOfText, ShowAuditHeads;

// admin_handler.cc
OperationType ListMembers, ChangeMembers, ListShards, ShowPartitioner, ListSettings, PutSetting,
    RemoveSetting, ReloadSettings, ReportUpgrade, FinalizeUpgrade, StreamBackup, NoteBackup,
    ShowDrain, BeginDrain, EndDrain;
// Returns the body of GET /shards.
Task<std::string> AllShardsJson(const Front& node);

// compaction_handler.cc
OperationType ReportCompaction, BeginCompaction;

// console_handler.cc
OperationType Greet, ShowConsole, ShowOpenApi;

// dataset_handler.cc
OperationType ListRdf4jRepositories, CreateRdf4jRepository, DropRdf4jRepository;

// monitoring_handler.cc
OperationType ShowLiveness, ShowVersion, ShowReadiness, CheckCanStop, ShowStatus, ShowCluster,
    ListTasks, ShowMetrics, ShowMetricsHistory, ShowLog, ServeAlerts;
// Returns the response of /readyz.
http::Response ReadyResponseOf(Front& node);

// other_stores_handler.cc
HandlerType ServeFuseki, ServeRdf4jSparql, WriteRdf4jStatements, ServeRdf4jGraphs;
OperationType ShowRdf4jProtocol, ListContexts, ReadNamespaces, ChangeNamespaces, ExportStatements,
    DeleteStatements, CountStatements;
// Returns what all reads at RDF4J's paths take from their request. The caller adds the text.
sparql::ProtocolRequest Rdf4jRead(const http::Request& request);
// Lists are answers to queries, so that they come in whatever form a client asks for.
http::Response StreamRdf4jList(const Call& call, sparql::ProtocolRequest query);

// patch_handler.cc
OperationType PatchGraphs;

// placement_handler.cc
HttpAnswer RunPlacementCommand(const Call& call, proto::PlacementCommand::Kind kind);

// query_shapes_handler.cc
OperationType SurveyQueryShapes;
HttpAnswer OnQueryingMember(const Call& call, OperationFunction function);

// restore_handler.cc
OperationType TakeRestoreStep, CancelRestore;

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_HANDLERS_H_
