// The HTTP paths that belong to no other part of the API (api_parts.h).
// A new path is a row here and a method of a handler.
// The row also describes the path for /openapi.json and docs/http.md. The names in With(), Takes()
// and Returns() refer to the shared pieces in openapi_pieces.cc.
#include <utility>

#include "node/base/errors.h"
#include "node/http/dataset_handler.h"
#include "node/http/openapi_operations.h"
#include "node/http/path_rows.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

void StoreOrPatch(Handlers& handlers, http::Request request, http::ResponseWriter writer) {
  if (request.method != "PATCH")
    return handlers.Get<GraphStoreHandler>().Store(std::move(request), std::move(writer));
  if (!request.body.empty() || !http::Find(request.headers, "content-type").empty())
    return PatchStore(handlers, std::move(request), std::move(writer));
  // Released programs answer this request with 405, whose Allow tells a client the path's methods.
  const Status bare =
      sparql::MethodNotAllowed("PATCH without a body", AllowOf(*FindPath(request.path).path));
  RespondError(writer, sparql::WithAdvice(bare, "Send a patch of the type application/rdf-patch."),
               http::Find(request.headers, "accept"));
}

using auth::kAdmin, auth::kOpen, auth::kOperate, auth::kReadData, auth::kReadOrWrite, auth::kSee,
    auth::kWriteData;

namespace api = openapi;
using openapi::OnDelete, openapi::OnGet, openapi::OnPost, openapi::OnPut;

constexpr FurtherRight kManagesGraph = {kAdmin, "admin or the grant to manage that graph"};

// The formatter would put each field of a row on a line of its own.
// clang-format off
constexpr Path kPaths[] = {
    {"/sparql", "GET, POST", kReadData, kReadOrWrite, Call<&SparqlHandler::Sparql>,
     "Runs queries and updates by the SPARQL Protocol.", kConditional,
     {api::kQueryByGet, api::kQueryOrUpdate}},
    {"/query", "GET, POST", kReadData, kReadOrWrite, Call<&SparqlHandler::Sparql>,
     "Serves the SPARQL Protocol exactly as `/sparql` does.", kConditional,
     {api::kQueryByGet, api::kQueryOrUpdate}},
    {"/update", "GET, POST", kReadData, kReadOrWrite, Call<&SparqlHandler::Sparql>,
     "Serves the SPARQL Protocol exactly as `/sparql` does.", kConditional,
     {api::kQueryByGet, api::kQueryOrUpdate}},
    {"/store", "GET, PUT, POST, PATCH, DELETE", kReadData, kWriteData, StoreOrPatch,
     "Reads and writes graphs by the Graph Store Protocol.", kConditional,
     {api::kReadGraph.With("@target"), api::kReplaceGraph.With("@target"),
      api::kAddToGraph.With("@target").Takes("RdfOrFilesOrWriteSet"),
      api::OnPatch("Applies an RDF Patch to the dataset as one update.")
          .With("timeout dry-run @write").Takes("RdfPatch").Returns("UpdateResult @written").See("history.md"),
      api::kDeleteGraph.With("@target")}},
    {"/store/...", "GET, PUT, POST, DELETE", kReadData, kWriteData,
     Call<&GraphStoreHandler::Store>,
     "Reads and writes the graph whose name is the URL of the request.", kConditional,
     {api::kReadGraph, api::kReplaceGraph, api::kAddToGraph, api::kDeleteGraph}},
    {"/sessions", "POST", kWriteData, kWriteData, Call<&UpdateHandler::SessionsPage>,
     "Opens a session, in which each update is applied exactly once.", kPlain,
     {OnPost().Returns("SessionOpened @commit").See("sessions.md")}},
    {"/sessions/ID", "DELETE", kWriteData, kWriteData, Call<&UpdateHandler::SessionsPage>,
     "Closes a session.", kPlain, {OnDelete().Returns("Done 400 410 @commit").See("sessions.md")}},
    {"/queries", "GET", kOperate, kOperate, Call<&QueryHandler::QueriesPage>,
     "Lists the queries that are running on this node.", kPlain,
     {OnGet().Returns("RunningQueries")}},
    {"/queries/slow", "GET", kOperate, kOperate, Call<&QueryHandler::QueriesPage>,
     "Lists this node's slowest queries and updates of the last hour.", kPlain,
     {OnGet().Returns("SlowQueries").See("operations.md")}},
    {"/queries/shapes", "GET, DELETE", kOperate, kOperate, Call<&QueryShapesHandler::ShapesPage>,
     "Lists the costliest query shapes of the cluster, or resets their counts.", kPlain,
     {OnGet("Lists the costliest query shapes of the whole cluster.")
          .With("sort limit.shapes").Returns("QueryShapes 400").See("query-shapes.md"),
      OnDelete("Resets the counts of query shapes on all nodes.").Returns("ShapesReset 400")}},
    {"/queries/ID", "DELETE", kOperate, kOperate, Call<&QueryHandler::QueriesPage>,
     "Cancels a query that is running on this node.", kPlain, {OnDelete().Returns("Done 404")}},
    {"/livez", "GET", kOpen, kOpen, Call<&MonitoringHandler::Live>,
     "Answers 200 as long as the node's event loop runs.", kPlain, {OnGet().Returns("Text")}},
    {"/readyz", "GET", kOpen, kOpen, Call<&MonitoringHandler::Ready>,
     "Reports whether clients should be sent to this node.", kPlain,
     {OnGet().Returns("Ready NotReady").See("operations.md")}},
    {"/stopz", "GET", kOpen, kOpen, Call<&MonitoringHandler::CanStop>,
     "Reports whether a node can stop without costing any group its majority.", kPlain,
     {OnGet().With("node.stop").Returns("CanStop CannotStop 400").See("operations.md")}},
    {"/shards", "GET", kSee, kSee, Call<&AdminHandler::ShardsPage>,
     "Lists the shards, or finds the shard that holds a subject.", kPlain,
     {OnGet().With("subject").Returns("Shards 400").See("shards.md")}},
    {"/partitioner", "GET", kSee, kSee, Call<&AdminHandler::PartitionerPage>,
     "Returns the rules by which quads get their buckets.", kPlain,
     {OnGet().Returns("Partitioner").See("partitioning.md")}},
    {"/status", "GET", kSee, kSee, Call<&MonitoringHandler::StatusJson>,
     "Returns this node's view of its own state.", kPlain, {OnGet().Returns("Status")}},
    {"/version", "GET", kSee, kSee, Call<&MonitoringHandler::Version>,
     "Returns the release number of this node's program.", kPlain, {OnGet().Returns("Text")}},
    {"/cluster", "GET", kSee, kSee, Call<&MonitoringHandler::ClusterPage>,
     "Returns the state of every node, even without a quorum.", kPlain,
     {OnGet().Returns("Cluster").See("operations.md")}},
    {"/tasks", "GET", kSee, kSee, Call<&MonitoringHandler::ClusterPage>,
     "Lists the long tasks of all nodes, such as backups and snapshots.", kPlain,
     {OnGet().Returns("Tasks")}},
    {"/metrics", "GET", kSee, kSee, Call<&MonitoringHandler::MetricsText>,
     "Returns this node's metrics in the text format of Prometheus.", kPlain,
     {OnGet().Returns("Text").See("metrics.md")}},
    {"/metrics/history", "GET", kSee, kSee, Call<&MonitoringHandler::MetricsHistoryPage>,
     "Returns samples of this node's metrics from the last day.", kPlain,
     {OnGet().With("seconds names").Returns("History 400 404")}},
    {"/log", "GET", kOperate, kOperate, Call<&MonitoringHandler::LogPage>,
     "Returns the last megabyte of this node's log.", kPlain, {OnGet().Returns("Text 404")}},
    {"/alerts", "GET", kOperate, kOperate, Call<&MonitoringHandler::AlertsPage>,
     "Lists the alerts, silences, receivers and alerting rules.", kPlain,
     {OnGet().Returns("Alerts 404").See("alerts.md")}},
    {"/alerts/silences", "POST", kOperate, kOperate, Call<&MonitoringHandler::AlertsPage>,
     "Silences the matching alerts for a given time.", kPlain,
     {OnPost().Takes("NewSilence").Returns("Silence 400 404 @commit")}},
    {"/alerts/silences/ID", "DELETE", kOperate, kOperate, Call<&MonitoringHandler::AlertsPage>,
     "Ends a silence.", kPlain, {OnDelete().Returns("Silence 404 @commit")}},
    {"/alerts/test/NAME", "POST", kOperate, kOperate, Call<&MonitoringHandler::AlertsPage>,
     "Sends a test alert to a receiver.", kPlain, {OnPost().Returns("Delivery 404 502")}},
    {"/members", "GET, POST", kSee, kOperate, Call<&AdminHandler::MembersPage>,
     "Lists and changes the members of the cluster.", kPlain,
     {OnGet("Lists the members of the cluster.").Returns("Members"),
      OnPost("Changes the members or transfers leadership; in a classic cluster only the leader accepts it.")
          .With("@membership").Returns("Members 400 404 @commit").See("operations.md")}},
    {"/cluster/grow", "POST", kAdmin, kAdmin, Call<&PlacementHandler::Command>,
     "Makes the cluster elastic, which cannot be undone.", kPlain,
     {OnPost().With("replicas dry-run.grow").Returns("Grown 400 @commit")}},
    {"/nodes", "GET", kSee, kSee, Call<&PlacementHandler::Command>,
     "Lists the nodes of an elastic cluster with what they hold.", kPlain,
     {OnGet().Returns("Nodes 400 412")}},
    {"/nodes/ID/decommission", "POST, DELETE", kOperate, kOperate, Call<&PlacementHandler::Command>,
     "Empties a node of an elastic cluster, or stops doing so.", kPlain,
     {OnPost("Begins to empty a node, which then leaves the cluster.")
          .With("dry-run.node with.node").Returns("Decommission 400 404 @commit"),
      OnDelete("Keeps a node that was being decommissioned.")
          .Returns("Decommission 400 404 @commit")}},
    {"/shards/ID/move", "POST", kOperate, kOperate, Call<&PlacementHandler::Command>,
     "Begins to move a replica of a shard to another node.", kPlain,
     {OnPost().With("from.node to dry-run.change").Returns("MoveBegun 400 404 @commit")}},
    {"/shards/ID/split", "POST", kOperate, kOperate, Call<&PlacementHandler::Command>,
     "Begins to split a shard in two.", kPlain,
     {OnPost().With("at dry-run.change").Returns("CutBegun 400 404 @commit")}},
    {"/shards/ID/merge", "POST", kOperate, kOperate, Call<&PlacementHandler::Command>,
     "Begins to merge a shard with a neighbour.", kPlain,
     {OnPost().With("with dry-run.change").Returns("CutBegun 400 404 @commit")}},
    {"/shards/ID/recover", "GET, POST", kAdmin, kAdmin, Call<&PlacementHandler::Command>,
     "Brings back a shard that has lost the majority of its replicas.", kPlain,
     {OnGet("Describes the shard's last recovery, and names the torn transactions.")
          .Returns("Recovery 400 404 412").See("recovery.md"),
      OnPost("Continues the shard from its best surviving replica. Updates may be lost.")
          .With("dry-run.recover empty").Returns("Recovery 400 404 @commit").See("recovery.md")}},
    {"/partitioner/change", "GET, POST, DELETE", kSee, kOperate, Call<&PlacementHandler::Command>,
     "Changes the partitioner of an elastic cluster while it serves.", kPlain,
     {OnGet("Describes the change that is under way, and the last one that has ended.")
          .Returns("Repartition 400 412").See("partitioning.md"),
      OnPost("Begins to copy the data into new shards that follow the plan.")
          .With("shards.new dry-run.change").Takes("Plan").Returns("Repartition 400 @commit")
          .See("partitioning.md"),
      OnDelete("Cancels the change, unless the new shards have taken over.")
          .Returns("Repartition 400 404 @commit").See("partitioning.md")}},
    {"/balance", "GET", kSee, kSee, Call<&PlacementHandler::Command>,
     "Shows the moves, splits and merges of an elastic cluster, and what waits and why.", kPlain,
     {OnGet().Returns("Balance 400 412")}},
    {"/balance/pause", "POST", kOperate, kOperate, Call<&PlacementHandler::Command>,
     "Stops the cluster from beginning moves, splits and merges by itself.", kPlain,
     {OnPost().With("kind").Returns("Balance 400 @commit")}},
    {"/balance/resume", "POST", kOperate, kOperate, Call<&PlacementHandler::Command>,
     "Lets the cluster begin moves, splits and merges again.", kPlain,
     {OnPost().With("kind").Returns("Balance 400 @commit")}},
    {"/balance/moves/ID", "DELETE", kOperate, kOperate, Call<&PlacementHandler::Command>,
     "Cancels a move, a split or a merge, unless it has taken effect already.", kPlain,
     {OnDelete().Returns("Balance 400 404 @commit")}},
    {"/settings", "GET", kOperate, kOperate, Call<&AdminHandler::SettingsPage>,
     "Lists every setting with its value and the origin of that value.", kPlain,
     {OnGet().Returns("Settings").See("settings.md")}},
    {"/settings/reload", "POST", kOperate, kOperate, Call<&AdminHandler::ReloadSettings>,
     "Reads this node's settings file and certificates again.", kPlain,
     {OnPost().Returns("Reloaded 400 404 412")}},
    {"/settings/NAME", "PUT, DELETE", kAdmin, kAdmin, Call<&AdminHandler::SettingsPage>,
     "Sets or removes the cluster-wide value of a setting.", kPlain,
     {OnPut("Sets the value of a setting for the whole cluster.")
          .With("dry-run.change").Takes("SettingValue").Returns("SettingChanged 400 404 @commit"),
      OnDelete("Removes the cluster-wide value of a setting.")
          .With("dry-run.change").Returns("SettingChanged 400 404 @commit")}},
    {"/upgrade", "GET, POST", kSee, kOperate, Call<&AdminHandler::UpgradePage>,
     "Shows and finalizes an upgrade of the cluster.", kPlain,
     {OnGet("Reports which formats the cluster writes and each member supports.")
          .Returns("Upgrade"),
      OnPost("Finalizes an upgrade, so that the cluster writes the newest formats.")
          .With("dry-run.change").Returns("Finalized 400 @commit").See("operations.md")}},
    {"/drain", "GET, POST, DELETE", kSee, kOperate, Call<&AdminHandler::DrainPage>,
     "Takes this node out of service, or puts it back.", kPlain,
     {OnGet("Reports whether this node is being drained.").Returns("Drain"),
      OnPost("Drains this node: it hands over leadership and reports that it is not ready.")
          .Returns("Drain"),
      OnDelete("Puts this node back into service.").Returns("Drain")}},
    {"/compact", "GET, POST", kAdmin, kAdmin, Call<&CompactionHandler::CompactPage>,
     "Returns the space of deleted data on every node, or erases that data.", kPlain,
     {OnGet("Reports the state of the last compaction.").Returns("Compaction").See("erasure.md"),
      OnPost("Begins a compaction of all nodes, in place of one that is running.")
          .With("erase force.compact blocked-timeout").Returns("Compaction 400").See("erasure.md")}},
    {"/backup", "GET", kAdmin, kAdmin, Call<&AdminHandler::BackupPage>,
     "Streams a backup of the cluster, as `quadraft backup` reads it.", kPlain,
     {OnGet().With("base cluster").Returns("Backup 400 412 501 504").See("backups.md")}},
    {"/backup/log", "GET", kAdmin, kAdmin, Call<&AdminHandler::BackupPage>,
     "Streams the committed log as it grows, if the cluster has one shard.", kPlain,
     {OnGet().With("from").Returns("Backup 400 412 501").See("backups.md")}},
    {"/backup/ranges", "GET", kAdmin, kAdmin, Call<&AdminHandler::BackupPage>,
     "Streams a full or incremental backup of a cluster that is elastic or has several shards.", kPlain,
     {OnGet().With("cluster since until bucket").Returns("Backup 400 412 501 504").See("backups.md")}},
    {"/backup/times", "GET", kAdmin, kAdmin, Call<&AdminHandler::BackupPage>,
     "Streams the times of such a cluster's timestamps, for a restore to a point in time.", kPlain,
     {OnGet().Returns("Backup 400 501").See("backups.md")}},
    {"/backup/done", "POST", kAdmin, kAdmin, Call<&AdminHandler::BackupDone>,
     "Records that a backup has just been stored.", kPlain,
     {OnPost().Returns("BackupNoted @commit")}},
    {"/restore", "POST, DELETE", kAdmin, kAdmin, Call<&RestoreHandler::RestorePage>,
     "Fills an empty elastic cluster from a backup, as `quadraft backup restore --into` does.", kPlain,
     {OnPost("Takes one step of a restore; the cluster serves no data from the first to the last.")
          .With("step index quads digest").Takes("RestoreData")
          .Returns("RestoreBegun Done 400 413 @commit").See("backups.md"),
      OnDelete("Cancels an unfinished restore and leaves its quads in place.")
          .Returns("Done 404 @commit")}},
    {"/audit/heads", "GET", kOperate, kOperate, Call<&AccountsHandler::AuditHeads>,
     "Returns the newest signed head of each node's audit log.", kPlain,
     {OnGet().Returns("AuditHeads").See("audit.md")}},
    {"/ds", "GET, PUT, POST, DELETE", kReadData, kReadOrWrite, Call<&OtherStoresHandler::Fuseki>,
     "Serves queries, updates and graphs at one URL, as a Fuseki dataset does.", kConditional,
     {api::kFusekiGet, api::kReplaceGraph.With("@target"), api::kFusekiPost,
      api::kDeleteGraph.With("@target")}},
    {"/ds/sparql", "GET, POST", kReadData, kReadOrWrite, Call<&OtherStoresHandler::Fuseki>,
     "Serves the SPARQL Protocol at Fuseki's default query URL.", kConditional,
     {api::kQueryByGet.With("output"), api::kQueryOrUpdate.With("output")}},
    {"/ds/query", "GET, POST", kReadData, kReadOrWrite, Call<&OtherStoresHandler::Fuseki>,
     "Serves the SPARQL Protocol at Fuseki's other query URL.", kConditional,
     {api::kQueryByGet.With("output"), api::kQueryOrUpdate.With("output")}},
    {"/ds/update", "POST", kReadOrWrite, kReadOrWrite, Call<&OtherStoresHandler::Fuseki>,
     "Serves the SPARQL Protocol at Fuseki's update URL.", kConditional, {api::kQueryOrUpdate}},
    {"/ds/data", "GET, PUT, POST, DELETE", kReadData, kWriteData,
     Call<&OtherStoresHandler::Fuseki>, "Serves the Graph Store Protocol at Fuseki's URL.",
     kConditional,
     {api::kReadGraph.With("@target output"), api::kReplaceGraph.With("@target"),
      api::kAddToGraph.With("@target"), api::kDeleteGraph.With("@target")}},
    {"/ds/get", "GET", kReadData, kReadData, Call<&OtherStoresHandler::Fuseki>,
     "Reads graphs at Fuseki's read-only URL.", kConditional,
     {api::kReadGraph.With("@target output")}},
    {"/protocol", "GET", kSee, kSee, Call<&OtherStoresHandler::Rdf4jProtocol>,
     "Returns the version of the RDF4J protocol that the node speaks.", kPlain,
     {OnGet().Returns("Text")}},
    {"/repositories", "GET", kSee, kSee, Call<&DatasetHandler::Rdf4jRepositories>,
     "Lists the datasets that the caller may read, as RDF4J repositories.", kPlain,
     {OnGet().Returns("Table 406")}, false, {kReadData, "read in some dataset"}},
    {"/repositories/ID", "GET, PUT, POST, DELETE", kReadData, kReadOrWrite,
     Call<&DatasetHandler::Rdf4jRepository>,
     "Runs queries and updates for RDF4J and GraphDB clients, and creates or drops a dataset.",
     kConditional,
     {api::kRdf4jQuery,
      OnPut("Creates a dataset from an RDF4J configuration.")
          .Takes("DatasetConfiguration").Returns("Done 400 422 @commit").See("datasets.md"),
      api::kRdf4jQueryOrUpdate,
      OnDelete("Drops a dataset.").Returns("Done 400 404 @commit").See("datasets.md")},
     /*creates_datasets=*/true},
    {"/repositories/ID/statements", "GET, PUT, POST, DELETE", kReadData, kReadOrWrite,
     Call<&OtherStoresHandler::Rdf4jStatements>,
     "Reads and writes statements for RDF4J and GraphDB clients.", kConditional,
     {api::kReadStatements, api::kReplaceStatements, api::kAddStatements,
      api::kDeleteStatements}, false, {kWriteData, "write", "DELETE"}},
    {"/repositories/ID/size", "GET", kReadData, kReadData, Call<&OtherStoresHandler::Rdf4jSize>,
     "Counts the statements of the repository or of some of its graphs.", kPlain,
     {OnGet().With("context").Returns("Text 400 404")}},
    {"/repositories/ID/contexts", "GET", kReadData, kReadData,
     Call<&OtherStoresHandler::Rdf4jList>, "Lists the named graphs of the repository.", kPlain,
     {OnGet().Returns("Table 404 406")}},
    {"/repositories/ID/namespaces", "GET, DELETE", kReadData, kWriteData,
     Call<&OtherStoresHandler::Rdf4jNamespaces>, "Lists or removes all stored prefixes.", kPlain,
     {OnGet("Lists the stored prefixes with their namespaces.").Returns("Table 404 406"),
      OnDelete("Removes all stored prefixes.").Returns("Done 400 404 @commit")}},
    {"/repositories/ID/namespaces/", "GET, PUT, DELETE", kReadData, kWriteData,
     Call<&OtherStoresHandler::Rdf4jNamespaces>,
     "Reads and writes the namespace of the empty prefix.", kPlain,
     {OnGet("Returns the namespace of the empty prefix.").Returns("Text 400 404"),
      OnPut("Stores the namespace of the empty prefix.")
          .Takes("Namespace").Returns("Done 400 404 422 @commit"),
      OnDelete("Removes the empty prefix.").Returns("Done 400 404 @commit")}},
    {"/repositories/ID/namespaces/PREFIX", "GET, PUT, DELETE", kReadData, kWriteData,
     Call<&OtherStoresHandler::Rdf4jNamespaces>, "Reads and writes the namespace of one prefix.",
     kPlain,
     {OnGet("Returns the namespace of a prefix.").Returns("Text 400 404"),
      OnPut("Stores the namespace of a prefix.")
          .Takes("Namespace").Returns("Done 400 404 422 @commit"),
      OnDelete("Removes a prefix.").Returns("Done 400 404 @commit")}},
    {"/repositories/ID/rdf-graphs/service", "GET, PUT, POST, DELETE", kReadData, kWriteData,
     Call<&OtherStoresHandler::Rdf4jGraphs>, "Serves the Graph Store Protocol at RDF4J's URL.",
     kConditional,
     {api::kReadGraph.With("@target"), api::kReplaceGraph.With("@target"),
      api::kAddToGraph.With("@target"), api::kDeleteGraph.With("@target")}},
    {"/whoami", "GET, PUT", kSee, kSee, Call<&AccountsHandler::AccountsPage>,
     "Shows the caller's identity and changes the caller's password.", kPlain,
     {OnGet("Returns the caller's name, roles and rights.").Returns("Identity").See("security.md"),
      OnPut("Changes the caller's password.")
          .Takes("NewPassword").Returns("Done 400 404 @commit")}},
    {"/whoami/code", "POST, DELETE", kSee, kSee, Call<&AccountsHandler::AccountsPage>,
     "Turns the caller's one-time codes on or off.", kPlain,
     {OnPost("Returns a new secret for one-time codes, or turns them on with that secret.")
          .Takes("CodeSetup").Returns("CodeSecret Done 400 @commit").See("security.md"),
      OnDelete("Turns the caller's one-time codes off.").With("code").Returns("Done 400 @commit")}},
    {"/login", "GET, POST", kOpen, kOpen, Call<&AccountsHandler::LoginPage>, "Logs a browser in.",
     kPlain,
     {OnGet("Sends a browser to the identity provider to log in.")
          .With("return_to").Returns("SeeOther 400 404 429 503").See("logins.md"),
      OnPost("Logs a browser in with a password and sets its session cookie.")
          .Takes("Credentials").Returns("Done 400 LoginRefused 403 429 503")}},
    {"/login/done", "GET", kOpen, kOpen, Call<&AccountsHandler::LoginPage>,
     "Completes a login when the identity provider sends the browser back.", kPlain,
     {OnGet().With("@callback").Returns("SeeOther 400 403 404 429 503")}},
    {"/login/provider", "GET", kOpen, kOpen, Call<&AccountsHandler::LoginPage>,
     "Describes the identity provider, for `quadraft login`.", kPlain,
     {OnGet().Returns("Provider 404 429 503")}},
    {"/logout", "POST", kOpen, kOpen, Call<&AccountsHandler::LoginPage>,
     "Ends the browser's session.", kPlain, {OnPost().Returns("Done 403 429 503")}},
    {"/roles", "GET", kSee, kSee, Call<&AccountsHandler::RolesPage>,
     "Lists the roles with the limits on their queries.", kPlain, {OnGet().Returns("Roles")}},
    {"/roles/NAME", "PUT, DELETE", kAdmin, kAdmin, Call<&AccountsHandler::RolesPage>,
     "Sets or removes the query limits of a role.", kPlain,
     {OnPut("Sets the given query limits of a role and keeps the others.")
          .Takes("Limits").Returns("Limits 400 404 @commit"),
      OnDelete("Removes all query limits of a role.").Returns("Limits 404 @commit")}},
    {"/users", "GET", kAdmin, kAdmin, Call<&AccountsHandler::AccountsPage>, "Lists the users.",
     kPlain, {OnGet().Returns("Accounts").See("security.md")}},
    {"/users/NAME", "PUT, DELETE", kAdmin, kAdmin, Call<&AccountsHandler::AccountsPage>,
     "Creates, changes or removes a user.", kPlain,
     {OnPut("Creates or changes a user.")
          .Takes("UserChange").Returns("Account AccountCreated 400 @commit"),
      OnDelete("Removes a user.").Returns("Done 400 404 @commit")}},
    {"/users/NAME/check", "GET", kAdmin, kAdmin, Call<&AccountsHandler::RightsPage>,
     "Reports which rights a query or an update needs, and whether a user has them.", kPlain,
     {OnGet().With("text").Returns("Needs 400 404")}},
    {"/users/NAME/grants", "POST, DELETE", kSee, kSee, Call<&AccountsHandler::AccountsPage>,
     "Changes a user's rights on graphs.", kPlain, {api::kGiveGrant, api::kRevokeGrant}, false, kManagesGraph},
    {"/groups", "GET", kAdmin, kAdmin, Call<&AccountsHandler::AccountsPage>, "Lists the groups.",
     kPlain, {OnGet().Returns("Accounts").See("security.md")}},
    {"/groups/NAME", "PUT, DELETE", kAdmin, kAdmin, Call<&AccountsHandler::AccountsPage>,
     "Creates, changes or removes a group.", kPlain,
     {OnPut("Creates or changes a group.")
          .Takes("GroupChange").Returns("Account AccountCreated 400 @commit"),
      OnDelete("Removes a group.").Returns("Done 400 404 @commit")}},
    {"/groups/NAME/grants", "POST, DELETE", kSee, kSee, Call<&AccountsHandler::AccountsPage>,
     "Changes a group's rights on graphs.", kPlain, {api::kGiveGrant, api::kRevokeGrant}, false, kManagesGraph},
    {"/tokens", "GET", kAdmin, kAdmin, Call<&AccountsHandler::AccountsPage>,
     "Lists the access tokens, without their secrets.", kPlain,
     {OnGet().Returns("Accounts").See("security.md")}},
    {"/tokens/NAME", "PUT, DELETE", kAdmin, kAdmin, Call<&AccountsHandler::AccountsPage>,
     "Creates or revokes an access token.", kPlain,
     {OnPut("Creates an access token; only this response shows its secret.")
          .Takes("NewToken").Returns("AccountCreated 400 404 @commit"),
      OnDelete("Revokes an access token.").Returns("Done 400 404 @commit")}},
    {"/tokens/NAME/grants", "POST, DELETE", kSee, kSee, Call<&AccountsHandler::AccountsPage>,
     "Changes a token's rights on graphs.", kPlain, {api::kGiveGrant, api::kRevokeGrant}, false, kManagesGraph},
    {"/console", "GET", kOpen, kOpen, Call<&ConsoleHandler::Console>, "Redirects to `/console/`.",
     kPlain, {OnGet().Returns("Moved 404")}},
    {"/console/", "GET", kOpen, kOpen, Call<&ConsoleHandler::Console>,
     "Returns the start page of the web console.", kPlain,
     {OnGet().Returns("Page 404").See("console.md")}},
    {"/console/...", "GET", kOpen, kOpen, Call<&ConsoleHandler::Console>,
     "Returns a script, style sheet or other file of the web console.", kPlain,
     {OnGet().Returns("File 404")}},
    {"/openapi.json", "GET", kSee, kSee, Call<&ConsoleHandler::OpenApi>,
     "Returns the description of this HTTP API as an OpenAPI 3.1 document.", kPlain,
     {OnGet().Returns("OpenApi")}},
    {"/", "GET", kOpen, kOpen, Call<&ConsoleHandler::Greeting>,
     "Returns a greeting, or redirects a browser to the console.", kPlain,
     {OnGet().Returns("Text SeeOther")}},
};
// clang-format on

}  // namespace

ApiPart CorePaths() { return {.paths = kPaths}; }

}  // namespace quadraft::node
