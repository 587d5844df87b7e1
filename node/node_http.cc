// The part of Node that wires its HTTP handlers and its monitoring.
#include <memory>

#include "node/api/call.h"
#include "node/backup/cluster_restore.h"
#include "node/base/detours.h"
#include "node/cluster/members.h"
#include "node/http/api_parts.h"
#include "node/http/feed_handler.h"
#include "node/http/graph_store_handler.h"
#include "node/http/handlers.h"
#include "node/http/prefixes.h"
#include "node/http/query_relay.h"
#include "node/http/routes.h"
#include "node/http/sparql_handler.h"
#include "node/http/transaction_handler.h"
#include "node/http/void_summaries.h"
#include "node/merge/merges.h"
#include "node/monitor/cluster_view.h"
#include "node/monitor/monitoring.h"
#include "node/node.h"
#include "node/query/cluster_shapes.h"
#include "node/restore/record_versions.h"
#include "node/update/dot_writes.h"

namespace quadraft::node {

void Node::MakeWatchers() {
  const WatchedParts parts{.env = env_,
                           .tasks = tasks_,
                           .id = options_.id,
                           .lifecycle = lifecycle_,
                           .metrics = metrics_,
                           .storage = *storage_,
                           .replicas = *replicas_,
                           .rpc = *rpc_,
                           .server = *http_,
                           .shards = *shards_,
                           .metadata = *metadata_,
                           .comparison = *comparison_,
                           .disk_guard = *disk_guard_,
                           .access = *access_,
                           .draining = *draining_,
                           .backups = *backups_,
                           .scrub = *scrub_,
                           .queries = *queries_,
                           .resources = resources_,
                           .snapshots = *snapshots_,
                           .mutations = *mutations_,
                           .placement = *placement_,
                           .jobs = *jobs_,
                           .peer_address = options_.peer_address,
                           .log_segment_bytes = options_.log.segment_bytes,
                           .machine = options_.machine,
                           .process_memory_bytes = options_.process_memory_bytes,
                           .certificate_ends = options_.certificate_ends,
                           .compaction = compaction_.get(),
                           .detours = detour_env_ == nullptr ? nullptr : &detour_env_->network(),
                           .services = &services_.hooks()};
  cluster_view_ = std::make_unique<ClusterView>(parts);
  placement_->ForwardNodeReports([this] { return cluster_view_->Report().SerializeAsString(); });
  monitoring_ = std::make_unique<Monitoring>(
      parts, MonitoringOptions{.cluster_name = options_.cluster_name,
                               .remembers_metrics = options_.remembers_metrics,
                               .alerts = options_.alerts,
                               .traces = options_.traces});
}

void Node::MakeRoutes() {
  Shard& system = shards_->system();
  witness_logins_ =
      std::make_unique<WitnessLogins>(env_, system, *access_, *logins_, *rpc_, tasks_);
  authorizer_ = std::make_unique<Authorizer>(Authorizer::Parts{.env = env_,
                                                               .replicas = *replicas_,
                                                               .system = system,
                                                               .access = *access_,
                                                               .logins = *logins_,
                                                               .browser_login = *browser_login_,
                                                               .witness_logins = *witness_logins_,
                                                               .witness = storage_->is_witness()});
  prefixes_ = std::make_unique<StoredPrefixes>(system, *metadata_, *access_, resources_);
  const auto& further = options_.further_features;
  const ApiTable& api =
      further.empty() ? ProductApi() : services_.Add<ApiTable>(ApiPartsWith(further));
  const Dispatcher& dispatcher = services_.Add<Dispatcher>(
      Dispatcher{env_, tasks_, services_, api, system, *access_, options_.leader_timeout});
  InstallFeatures();
  cluster_view_->stop_check().Consult(services_.Get<Keys>());
  AddOperatorHandlers();
  AddDataHandlers();
  http_->OnBrokenBody(std::bind_front(&TransactionHandler::NoteBrokenBody,
                                      &services_.Add<TransactionHandler>(*context_)));
  if (!storage_->is_witness()) {
    services_.Add<RecordVersions>(
        RecordVersions::Parts{shards_->system(), *metadata_, *oracle_, *backups_});
    ConfigureStates();
  }
  routes_ = std::make_unique<Routes>(Routes::Parts{
      .env = env_,
      .tasks = tasks_,
      .settings = *live_settings_,
      .metrics = metrics_,
      .authorizer = *authorizer_,
      .dispatcher = dispatcher,
      .tracer = tracer_.get(),
      .audit = audit_.get(),
      .lacks_audit = audit_ == nullptr && options_.audit.of != AuditTrailOptions::Of::kNothing,
      .shards = shards_.get(),
      .disk_guard = disk_guard_.get(),
      .query_relay = &services_.Get<QueryRelay>()});
}

void Node::AddDataHandlers() {
  const Front& front = services_.Get<Front>();
  const SystemGraph system_graph(
      {.env = env_,
       .shards = *shards_,
       .replicas = *replicas_,
       .resources = resources_,
       .cluster_page = [this](PrincipalPtr by) { return cluster_view_->JsonFor(std::move(by)); },
       .shards_page = [&front] { return AllShardsJson(front); },
       .nodes_page = [this] { return placement_->NodesJson(); },
       .has_mergeable_graphs = [this] { return mutations_->evaluation().dots().HasGraphs(); },
       .conflict_triples =
           [this](PrincipalPtr by, MonotonicTime deadline) {
             return services_.Get<merging::Merges>().ConflictTriples(std::move(by), deadline);
           }});
  QueryRelay& relay = services_.Add<QueryRelay>(front, *remote_shards_, options_.relays_queries);
  services_.Add<QueryHandler>(front, system_graph, &relay);
  services_.Add<UpdateHandler>(front);
  services_.Add<SparqlHandler>(front);
  services_.Add<GraphStoreHandler>(front);
  services_.Add<VoidSummaries>(front);
  ConnectFeeds(*context_);
}

void Node::AddOperatorHandlers() {
  services_.Add<Front>(Front{*context_,
                             lifecycle_,
                             metrics_,
                             *authorizer_,
                             *remote_,
                             *accounts_,
                             *roles_,
                             *browser_login_,
                             *members_,
                             *upgrade_,
                             *draining_,
                             *backups_,
                             *placement_,
                             *comparison_,
                             *monitoring_,
                             *cluster_view_,
                             *prefixes_,
                             options_.console,
                             options_.remembers_metrics,
                             options_.reload,
                             options_.recent_log,
                             options_.machine});
  services_.Add<ClusterShapes>(options_.id, *rpc_, queries_->shapes());
  services_.Add<ClusterRestore>({env_, tasks_, *rpc_, *shards_, *snapshots_, *metadata_,
                                 *live_settings_, ranges_.get(), changes_.get()});
}

}  // namespace quadraft::node
