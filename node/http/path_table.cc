// The HTTP paths that belong to no other part of the API (api_parts.h).
// A new path is a row here and a method of a handler.
// The row also describes the path for /openapi.json and docs/http.md. The names in With(), Takes()
// and Returns() refer to the shared pieces in openapi_pieces.cc.
#include <utility>

#include "node/api/arguments.h"
#include "node/base/errors.h"
#include "node/http/api_parts.h"
#include "node/http/dataset_handler.h"
#include "node/http/handlers.h"
#include "node/http/openapi_operations.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

void StoreOrPatch(ServiceSet& services, http::Request request, http::ResponseWriter writer) {
  if (request.method != "PATCH")
    return services.Get<GraphStoreHandler>().Store(std::move(request), std::move(writer));
  if (!request.body.empty() || !http::Find(request.headers, "content-type").empty())
    return PatchStore(services, std::move(request), std::move(writer));
  // Released programs answer this request with 405, whose Allow tells a client the path's methods.
  const Status bare =
      sparql::MethodNotAllowed("PATCH without a body", AllowOf(*FindPath(request.path).path));
  RespondError(writer, sparql::WithAdvice(bare, "Send a patch of the type application/rdf-patch."),
               http::Find(request.headers, "accept"));
}

using auth::kAdmin, auth::kOpen, auth::kOperate, auth::kReadData, auth::kReadOrWrite, auth::kSee,
    auth::kWriteData;

namespace api = openapi;

constexpr FurtherRight kManagesGraph = {kAdmin, "admin or the grant to manage that graph"};

// clang-format off
constexpr Path kPaths[] = {
    Path("/sparql", kReadData, kReadOrWrite, "Runs queries and updates by the SPARQL Protocol.",
         {api::kQueryByGet, api::kQueryOrUpdate})
        .In(DatasetScope::kOne).Conditional().StreamedBy<&SparqlHandler::Sparql>(),
    Path("/query", kReadData, kReadOrWrite, "Serves the SPARQL Protocol exactly as `/sparql` does.",
         {api::kQueryByGet, api::kQueryOrUpdate})
        .In(DatasetScope::kOne).Conditional().StreamedBy<&SparqlHandler::Sparql>(),
    Path("/update", kReadData, kReadOrWrite,
         "Serves the SPARQL Protocol exactly as `/sparql` does.",
         {api::kQueryByGet, api::kQueryOrUpdate})
        .In(DatasetScope::kOne).Conditional().StreamedBy<&SparqlHandler::Sparql>(),
    Path("/store", kReadData, kWriteData, "Reads and writes graphs by the Graph Store Protocol.",
         {api::kReadGraph.With("@target"), api::kReplaceGraph.With("@target"),
          api::kAddToGraph.With("@target").Takes("RdfOrFilesOrWriteSet"),
          OnPatch("Applies an RDF Patch to the dataset as one update.")
              .With("timeout dry-run @write").Takes("RdfPatch").Returns("UpdateResult @written")
              .See("history.md"), api::kDeleteGraph.With("@target")})
        .In(DatasetScope::kOne).Conditional().StreamedBy(StoreOrPatch),
    Path("/store/...", kReadData, kWriteData,
         "Reads and writes the graph whose name is the URL of the request.",
         {api::kReadGraph, api::kReplaceGraph, api::kAddToGraph, api::kDeleteGraph})
        .In(DatasetScope::kOne).Conditional().StreamedBy<&GraphStoreHandler::Store>(),
    Path("/sessions", kWriteData, "Opens a session, in which each update is applied exactly once.",
         {OnPost(OpenUpdateSession).Under(kUndecoded).Returns("SessionOpened @commit")
              .See("sessions.md").Audited(kAuditShowsNoQuads)})
        .In(DatasetScope::kOne),
    Path("/sessions/ID", kWriteData, "Closes a session.",
         {OnDelete(CloseUpdateSession).Under(kUndecoded).Returns("Done 400 410 @commit")
              .See("sessions.md").Audited(kAuditShowsNoQuads)})
        .In(DatasetScope::kOne),
    Path("/queries", kOperate, "Lists the queries that are running on this node.",
         {OnGet(ListRunningQueries).Under(kUndecoded).Returns("RunningQueries")}),
    Path("/queries/slow", kOperate,
         "Lists this node's slowest queries and updates of the last hour.",
         {OnGet(ListSlowQueries).Under(kUndecoded).Returns("SlowQueries").See("operations.md")}),
    Path("/queries/shapes", kOperate,
         "Lists the costliest query shapes of the cluster, or resets their counts.",
         {OnGet("Lists the costliest query shapes of the whole cluster.").With("sort limit.shapes")
              .Returns("QueryShapes 400").See("query-shapes.md"),
          OnDelete("Resets the counts of query shapes on all nodes.").Returns("ShapesReset 400")})
        .StreamedBy<&QueryShapesHandler::ShapesPage>(),
    Path("/queries/ID", kOperate, "Cancels a query that is running on this node.",
         {OnDelete(CancelQuery).Under(kUndecoded).Returns("Done 404")})
        .In(DatasetScope::kIgnored),
    Path("/livez", kOpen, "Answers 200 as long as the node's event loop runs.",
         {OnGet().Returns("Text")}).StreamedBy<&MonitoringHandler::Live>(),
    Path("/readyz", kOpen, "Reports whether clients should be sent to this node.",
         {OnGet().Returns("Ready NotReady").See("operations.md")})
        .StreamedBy<&MonitoringHandler::Ready>(),
    Path("/stopz", kOpen, "Reports whether a node can stop without costing any group its majority.",
         {OnGet().With("node.stop").Returns("CanStop CannotStop 400").See("operations.md")})
        .StreamedBy<&MonitoringHandler::CanStop>(),
    Path("/shards", kSee, "Lists the shards, or finds the shard that holds a subject.",
         {OnGet().With("subject").Returns("Shards 400").See("shards.md")})
        .StreamedBy<&AdminHandler::ShardsPage>(),
    Path("/partitioner", kSee, "Returns the rules by which quads get their buckets.",
         {OnGet().Returns("Partitioner").See("partitioning.md")})
        .StreamedBy<&AdminHandler::PartitionerPage>(),
    Path("/status", kSee, "Returns this node's view of its own state.", {OnGet().Returns("Status")})
        .StreamedBy<&MonitoringHandler::StatusJson>(),
    Path("/version", kSee, "Returns the release number of this node's program.",
         {OnGet().Returns("Text")}).StreamedBy<&MonitoringHandler::Version>(),
    Path("/cluster", kSee, "Returns the state of every node, even without a quorum.",
         {OnGet().Returns("Cluster").See("operations.md")})
        .StreamedBy<&MonitoringHandler::ClusterPage>(),
    Path("/tasks", kSee, "Lists the long tasks of all nodes, such as backups and snapshots.",
         {OnGet().Returns("Tasks")}).StreamedBy<&MonitoringHandler::ClusterPage>(),
    Path("/metrics", kSee, "Returns this node's metrics in the text format of Prometheus.",
         {OnGet().Returns("Text").See("metrics.md")}).StreamedBy<&MonitoringHandler::MetricsText>(),
    Path("/metrics/history", kSee, "Returns samples of this node's metrics from the last day.",
         {OnGet().With("seconds names").Returns("History 400 404")})
        .StreamedBy<&MonitoringHandler::MetricsHistoryPage>(),
    Path("/log", kOperate, "Returns the last megabyte of this node's log.",
         {OnGet().Returns("Text 404")}).StreamedBy<&MonitoringHandler::LogPage>(),
    Path("/alerts", kOperate, "Lists the alerts, silences, receivers and alerting rules.",
         {OnGet().Returns("Alerts 404").See("alerts.md")})
        .StreamedBy<&MonitoringHandler::AlertsPage>(),
    Path("/alerts/silences", kOperate, "Silences the matching alerts for a given time.",
         {OnPost().Takes("NewSilence").Returns("Silence 400 404 @commit")})
        .StreamedBy<&MonitoringHandler::AlertsPage>(),
    Path("/alerts/silences/ID", kOperate, "Ends a silence.",
         {OnDelete().Returns("Silence 404 @commit")}).StreamedBy<&MonitoringHandler::AlertsPage>(),
    Path("/alerts/test/NAME", kOperate, "Sends a test alert to a receiver.",
         {OnPost().Returns("Delivery 404 502")}).StreamedBy<&MonitoringHandler::AlertsPage>(),
    Path("/members", kSee, kOperate, "Lists and changes the members of the cluster.",
         {OnGet("Lists the members of the cluster.").Returns("Members"),
          OnPost("Changes the members or transfers leadership; in a classic cluster only the "
                 "leader accepts it.").With("@membership").Returns("Members 400 404 @commit")
              .See("operations.md")}).StreamedBy<&AdminHandler::MembersPage>(),
    Path("/cluster/grow", kAdmin, "Makes the cluster elastic, which cannot be undone.",
         {OnPost().With("replicas dry-run.grow").Returns("Grown 400 @commit")})
        .StreamedBy<&PlacementHandler::Command>(),
    Path("/nodes", kSee, "Lists the nodes of an elastic cluster with what they hold.",
         {OnGet().Returns("Nodes 400 412")}).StreamedBy<&PlacementHandler::Command>(),
    Path("/nodes/ID/decommission", kOperate,
         "Empties a node of an elastic cluster, or stops doing so.",
         {OnPost("Begins to empty a node, which then leaves the cluster.")
              .With("dry-run.node with.node").Returns("Decommission 400 404 @commit"),
          OnDelete("Keeps a node that was being decommissioned.")
              .Returns("Decommission 400 404 @commit")}).StreamedBy<&PlacementHandler::Command>(),
    Path("/shards/ID/move", kOperate, "Begins to move a replica of a shard to another node.",
         {OnPost().With("from.node to dry-run.change").Returns("MoveBegun 400 404 @commit")})
        .StreamedBy<&PlacementHandler::Command>(),
    Path("/shards/ID/split", kOperate, "Begins to split a shard in two.",
         {OnPost().With("at dry-run.change").Returns("CutBegun 400 404 @commit")})
        .StreamedBy<&PlacementHandler::Command>(),
    Path("/shards/ID/merge", kOperate, "Begins to merge a shard with a neighbour.",
         {OnPost().With("with dry-run.change").Returns("CutBegun 400 404 @commit")})
        .StreamedBy<&PlacementHandler::Command>(),
    Path("/shards/ID/recover", kAdmin,
         "Brings back a shard that has lost the majority of its replicas.",
         {OnGet("Describes the shard's last recovery, and names the torn transactions.")
              .Returns("Recovery 400 404 412").See("recovery.md"),
          OnPost("Continues the shard from its best surviving replica. Updates may be lost.")
              .With("dry-run.recover empty").Returns("Recovery 400 404 @commit")
              .See("recovery.md")}).StreamedBy<&PlacementHandler::Command>(),
    Path("/partitioner/change", kSee, kOperate,
         "Changes the partitioner of an elastic cluster while it serves.",
         {OnGet("Describes the change that is under way, and the last one that has ended.")
              .Returns("Repartition 400 412").See("partitioning.md"),
          OnPost("Begins to copy the data into new shards that follow the plan.")
              .With("shards.new dry-run.change").Takes("Plan").Returns("Repartition 400 @commit")
              .See("partitioning.md"),
          OnDelete("Cancels the change, unless the new shards have taken over.")
              .Returns("Repartition 400 404 @commit").See("partitioning.md")})
        .StreamedBy<&PlacementHandler::Command>(),
    Path("/balance", kSee,
         "Shows the moves, splits and merges of an elastic cluster, and what waits and why.",
         {OnGet().Returns("Balance 400 412")}).StreamedBy<&PlacementHandler::Command>(),
    Path("/balance/pause", kOperate,
         "Stops the cluster from beginning moves, splits and merges by itself.",
         {OnPost().With("kind").Returns("Balance 400 @commit")})
        .StreamedBy<&PlacementHandler::Command>(),
    Path("/balance/resume", kOperate, "Lets the cluster begin moves, splits and merges again.",
         {OnPost().With("kind").Returns("Balance 400 @commit")})
        .StreamedBy<&PlacementHandler::Command>(),
    Path("/balance/moves/ID", kOperate,
         "Cancels a move, a split or a merge, unless it has taken effect already.",
         {OnDelete().Returns("Balance 400 404 @commit")}).StreamedBy<&PlacementHandler::Command>(),
    Path("/settings", kOperate, "Lists every setting with its value and the origin of that value.",
         {OnGet().Returns("Settings").See("settings.md")})
        .StreamedBy<&AdminHandler::SettingsPage>(),
    Path("/settings/reload", kOperate, "Reads this node's settings file and certificates again.",
         {OnPost().Returns("Reloaded 400 404 412")}).StreamedBy<&AdminHandler::ReloadSettings>(),
    Path("/settings/NAME", kAdmin, "Sets or removes the cluster-wide value of a setting.",
         {OnPut("Sets the value of a setting for the whole cluster.").With("dry-run.change")
              .Takes("SettingValue").Returns("SettingChanged 400 404 @commit"),
          OnDelete("Removes the cluster-wide value of a setting.").With("dry-run.change")
              .Returns("SettingChanged 400 404 @commit")})
        .StreamedBy<&AdminHandler::SettingsPage>(),
    Path("/upgrade", kSee, kOperate, "Shows and finalizes an upgrade of the cluster.",
         {OnGet("Reports which formats the cluster writes and each member supports.")
              .Returns("Upgrade"),
          OnPost("Finalizes an upgrade, so that the cluster writes the newest formats.")
              .With("dry-run.change").Returns("Finalized 400 @commit").See("operations.md")})
        .StreamedBy<&AdminHandler::UpgradePage>(),
    Path("/drain", kSee, kOperate, "Takes this node out of service, or puts it back.",
         {OnGet("Reports whether this node is being drained.").Returns("Drain"),
          OnPost("Drains this node: it hands over leadership and reports that it is not ready.")
              .Returns("Drain"),
          OnDelete("Puts this node back into service.").Returns("Drain")})
        .StreamedBy<&AdminHandler::DrainPage>(),
    Path("/compact", kAdmin,
         "Returns the space of deleted data on every node, or erases that data.",
         {OnGet("Reports the state of the last compaction.").Returns("Compaction")
              .See("erasure.md"),
          OnPost("Begins a compaction of all nodes, in place of one that is running.")
              .With("erase force.compact blocked-timeout").Returns("Compaction 400")
              .See("erasure.md")})
        .In(DatasetScope::kIgnored, DatasetScope::kAll)
        .StreamedBy<&CompactionHandler::CompactPage>(),
    Path("/backup", kAdmin, "Streams a backup of the cluster, as `quadraft backup` reads it.",
         {OnGet().With("base cluster").Returns("Backup 400 412 501 504").See("backups.md")})
        .In(DatasetScope::kAll).StreamedBy<&AdminHandler::BackupPage>(),
    Path("/backup/log", kAdmin,
         "Streams the committed log as it grows, if the cluster has one shard.",
         {OnGet().With("from").Returns("Backup 400 412 501").See("backups.md")})
        .In(DatasetScope::kAll).StreamedBy<&AdminHandler::BackupPage>(),
    Path("/backup/ranges", kAdmin,
         "Streams a full or incremental backup of a cluster that is elastic or has several shards.",
         {OnGet().With("cluster since until bucket").Returns("Backup 400 412 501 504")
              .See("backups.md")}).In(DatasetScope::kAll).StreamedBy<&AdminHandler::BackupPage>(),
    Path("/backup/times", kAdmin,
         "Streams the times of such a cluster's timestamps, for a restore to a point in time.",
         {OnGet().Returns("Backup 400 501").See("backups.md")})
        .In(DatasetScope::kAll).StreamedBy<&AdminHandler::BackupPage>(),
    Path("/backup/done", kAdmin, "Records that a backup has just been stored.",
         {OnPost().Returns("BackupNoted @commit")})
        .In(DatasetScope::kAll).StreamedBy<&AdminHandler::BackupDone>(),
    Path("/restore", kAdmin,
         "Fills an empty elastic cluster from a backup, as `quadraft backup restore --into` does.",
         {OnPost("Takes one step of a restore; the cluster serves no data from the first to the "
                 "last.").With("step index quads digest").Takes("RestoreData")
              .Returns("RestoreBegun Done 400 413 @commit").See("backups.md"),
          OnDelete("Cancels an unfinished restore and leaves its quads in place.")
              .Returns("Done 404 @commit")})
        .In(DatasetScope::kAll).StreamedBy<&RestoreHandler::RestorePage>(),
    Path("/audit/heads", kOperate, "Returns the newest signed head of each node's audit log.",
         {OnGet().Returns("AuditHeads").See("audit.md")})
        .StreamedBy<&AccountsHandler::AuditHeads>(),
    Path("/ds", kReadData, kReadOrWrite,
         "Serves queries, updates and graphs at one URL, as a Fuseki dataset does.",
         {api::kFusekiGet, api::kReplaceGraph.With("@target"), api::kFusekiPost,
          api::kDeleteGraph.With("@target")})
        .In(DatasetScope::kOne).Conditional().StreamedBy<&OtherStoresHandler::Fuseki>(),
    Path("/ds/sparql", kReadData, kReadOrWrite,
         "Serves the SPARQL Protocol at Fuseki's default query URL.",
         {api::kQueryByGet.With("output"), api::kQueryOrUpdate.With("output")})
        .In(DatasetScope::kOne).Conditional().StreamedBy<&OtherStoresHandler::Fuseki>(),
    Path("/ds/query", kReadData, kReadOrWrite,
         "Serves the SPARQL Protocol at Fuseki's other query URL.",
         {api::kQueryByGet.With("output"), api::kQueryOrUpdate.With("output")})
        .In(DatasetScope::kOne).Conditional().StreamedBy<&OtherStoresHandler::Fuseki>(),
    Path("/ds/update", kReadOrWrite, "Serves the SPARQL Protocol at Fuseki's update URL.",
         {api::kQueryOrUpdate})
        .In(DatasetScope::kOne).Conditional().StreamedBy<&OtherStoresHandler::Fuseki>(),
    Path("/ds/data", kReadData, kWriteData, "Serves the Graph Store Protocol at Fuseki's URL.",
         {api::kReadGraph.With("@target output"), api::kReplaceGraph.With("@target"),
          api::kAddToGraph.With("@target"), api::kDeleteGraph.With("@target")})
        .In(DatasetScope::kOne).Conditional().StreamedBy<&OtherStoresHandler::Fuseki>(),
    Path("/ds/get", kReadData, "Reads graphs at Fuseki's read-only URL.",
         {api::kReadGraph.With("@target output")})
        .In(DatasetScope::kOne).Conditional().StreamedBy<&OtherStoresHandler::Fuseki>(),
    Path("/protocol", kSee, "Returns the version of the RDF4J protocol that the node speaks.",
         {OnGet().Returns("Text")}).StreamedBy<&OtherStoresHandler::Rdf4jProtocol>(),
    Path("/repositories", kSee,
         "Lists the datasets that the caller may read, as RDF4J repositories.",
         {OnGet().Returns("Table 406")})
        .AlsoNeeds({kReadData, "read in some dataset"})
        .StreamedBy<&DatasetHandler::Rdf4jRepositories>(),
    Path("/repositories/ID", kReadData, kReadOrWrite,
         "Runs queries and updates for RDF4J and GraphDB clients, and creates or drops a dataset.",
         {api::kRdf4jQuery,
          OnPut("Creates a dataset from an RDF4J configuration.").Takes("DatasetConfiguration")
              .Returns("Done 400 422 @commit").See("datasets.md"), api::kRdf4jQueryOrUpdate,
          OnDelete("Drops a dataset.").Returns("Done 400 404 @commit").See("datasets.md")})
        .In(DatasetScope::kOne).Conditional().CreatesDatasets()
        .StreamedBy<&DatasetHandler::Rdf4jRepository>(),
    Path("/repositories/ID/statements", kReadData, kReadOrWrite,
         "Reads and writes statements for RDF4J and GraphDB clients.",
         {api::kReadStatements, api::kReplaceStatements, api::kAddStatements,
          api::kDeleteStatements})
        .In(DatasetScope::kOne).Conditional().AlsoNeeds({kWriteData, "write", "DELETE"})
        .StreamedBy<&OtherStoresHandler::Rdf4jStatements>(),
    Path("/repositories/ID/size", kReadData,
         "Counts the statements of the repository or of some of its graphs.",
         {OnGet().With("context").Returns("Text 400 404")})
        .In(DatasetScope::kOne).StreamedBy<&OtherStoresHandler::Rdf4jSize>(),
    Path("/repositories/ID/contexts", kReadData, "Lists the named graphs of the repository.",
         {OnGet().Returns("Table 404 406")})
        .In(DatasetScope::kOne).StreamedBy<&OtherStoresHandler::Rdf4jList>(),
    Path("/repositories/ID/namespaces", kReadData, kWriteData,
         "Lists or removes all stored prefixes.",
         {OnGet("Lists the stored prefixes with their namespaces.").Returns("Table 404 406")
              .Audited(kAuditShowsNoQuads),
          OnDelete("Removes all stored prefixes.").Returns("Done 400 404 @commit")
              .Audited(kAuditShowsNoQuads)})
        .In(DatasetScope::kOne).StreamedBy<&OtherStoresHandler::Rdf4jNamespaces>(),
    Path("/repositories/ID/namespaces/", kReadData, kWriteData,
         "Reads and writes the namespace of the empty prefix.",
         {OnGet("Returns the namespace of the empty prefix.").Returns("Text 400 404")
              .Audited(kAuditShowsNoQuads),
          OnPut("Stores the namespace of the empty prefix.").Takes("Namespace")
              .Returns("Done 400 404 422 @commit").Audited(kAuditShowsNoQuads),
          OnDelete("Removes the empty prefix.").Returns("Done 400 404 @commit")
              .Audited(kAuditShowsNoQuads)})
        .In(DatasetScope::kOne).StreamedBy<&OtherStoresHandler::Rdf4jNamespaces>(),
    Path("/repositories/ID/namespaces/PREFIX", kReadData, kWriteData,
         "Reads and writes the namespace of one prefix.",
         {OnGet("Returns the namespace of a prefix.").Returns("Text 400 404")
              .Audited(kAuditShowsNoQuads),
          OnPut("Stores the namespace of a prefix.").Takes("Namespace")
              .Returns("Done 400 404 422 @commit").Audited(kAuditShowsNoQuads),
          OnDelete("Removes a prefix.").Returns("Done 400 404 @commit")
              .Audited(kAuditShowsNoQuads)})
        .In(DatasetScope::kOne).StreamedBy<&OtherStoresHandler::Rdf4jNamespaces>(),
    Path("/repositories/ID/rdf-graphs/service", kReadData, kWriteData,
         "Serves the Graph Store Protocol at RDF4J's URL.",
         {api::kReadGraph.With("@target"), api::kReplaceGraph.With("@target"),
          api::kAddToGraph.With("@target"), api::kDeleteGraph.With("@target")})
        .In(DatasetScope::kOne).Conditional().StreamedBy<&OtherStoresHandler::Rdf4jGraphs>(),
    Path("/whoami", kSee, "Shows the caller's identity and changes the caller's password.",
         {OnGet("Returns the caller's name, roles and rights.").Returns("Identity")
              .See("security.md"),
          OnPut("Changes the caller's password.").Takes("NewPassword")
              .Returns("Done 400 404 @commit")})
        .In(DatasetScope::kOne).StreamedBy<&AccountsHandler::AccountsPage>(),
    Path("/whoami/code", kSee, "Turns the caller's one-time codes on or off.",
         {OnPost("Returns a new secret for one-time codes, or turns them on with that secret.")
              .Takes("CodeSetup").Returns("CodeSecret Done 400 @commit").See("security.md"),
          OnDelete("Turns the caller's one-time codes off.").With("code")
              .Returns("Done 400 @commit")})
        .In(DatasetScope::kIgnored).StreamedBy<&AccountsHandler::AccountsPage>(),
    Path("/login", kOpen, "Logs a browser in.",
         {OnGet("Sends a browser to the identity provider to log in.").With("return_to")
              .Returns("SeeOther 400 404 429 503").See("logins.md"),
          OnPost("Logs a browser in with a password and sets its session cookie.")
              .Takes("Credentials").Returns("Done 400 LoginRefused 403 429 503")})
        .In(DatasetScope::kIgnored).StreamedBy<&AccountsHandler::LoginPage>(),
    Path("/login/done", kOpen,
         "Completes a login when the identity provider sends the browser back.",
         {OnGet().With("@callback").Returns("SeeOther 400 403 404 429 503")})
        .StreamedBy<&AccountsHandler::LoginPage>(),
    Path("/login/provider", kOpen, "Describes the identity provider, for `quadraft login`.",
         {OnGet().Returns("Provider 404 429 503")}).StreamedBy<&AccountsHandler::LoginPage>(),
    Path("/logout", kOpen, "Ends the browser's session.", {OnPost().Returns("Done 403 429 503")})
        .In(DatasetScope::kIgnored).StreamedBy<&AccountsHandler::LoginPage>(),
    Path("/roles", kSee, "Lists the roles with the limits on their queries.",
         {OnGet().Returns("Roles")}).StreamedBy<&AccountsHandler::RolesPage>(),
    Path("/roles/NAME", kAdmin, "Sets or removes the query limits of a role.",
         {OnPut("Sets the given query limits of a role and keeps the others.").Takes("Limits")
              .Returns("Limits 400 404 @commit"),
          OnDelete("Removes all query limits of a role.").Returns("Limits 404 @commit")})
        .StreamedBy<&AccountsHandler::RolesPage>(),
    Path("/users", kAdmin, "Lists the users.", {OnGet().Returns("Accounts").See("security.md")})
        .StreamedBy<&AccountsHandler::AccountsPage>(),
    Path("/users/NAME", kAdmin, "Creates, changes or removes a user.",
         {OnPut("Creates or changes a user.").Takes("UserChange")
              .Returns("Account AccountCreated 400 @commit"),
          OnDelete("Removes a user.").Returns("Done 400 404 @commit")})
        .StreamedBy<&AccountsHandler::AccountsPage>(),
    Path("/users/NAME/check", kAdmin,
         "Reports which rights a query or an update needs, and whether a user has them.",
         {OnGet().With("text").Returns("Needs 400 404")})
        .In(DatasetScope::kOne).StreamedBy<&AccountsHandler::RightsPage>(),
    Path("/users/NAME/grants", kSee, "Changes a user's rights on graphs.",
         {api::kGiveGrant, api::kRevokeGrant})
        .AlsoNeeds(kManagesGraph).StreamedBy<&AccountsHandler::AccountsPage>(),
    Path("/groups", kAdmin, "Lists the groups.", {OnGet().Returns("Accounts").See("security.md")})
        .StreamedBy<&AccountsHandler::AccountsPage>(),
    Path("/groups/NAME", kAdmin, "Creates, changes or removes a group.",
         {OnPut("Creates or changes a group.").Takes("GroupChange")
              .Returns("Account AccountCreated 400 @commit"),
          OnDelete("Removes a group.").Returns("Done 400 404 @commit")})
        .StreamedBy<&AccountsHandler::AccountsPage>(),
    Path("/groups/NAME/grants", kSee, "Changes a group's rights on graphs.",
         {api::kGiveGrant, api::kRevokeGrant})
        .AlsoNeeds(kManagesGraph).StreamedBy<&AccountsHandler::AccountsPage>(),
    Path("/tokens", kAdmin, "Lists the access tokens, without their secrets.",
         {OnGet().Returns("Accounts").See("security.md")})
        .StreamedBy<&AccountsHandler::AccountsPage>(),
    Path("/tokens/NAME", kAdmin, "Creates or revokes an access token.",
         {OnPut("Creates an access token; only this response shows its secret.").Takes("NewToken")
              .Returns("AccountCreated 400 404 @commit"),
          OnDelete("Revokes an access token.").Returns("Done 400 404 @commit")})
        .StreamedBy<&AccountsHandler::AccountsPage>(),
    Path("/tokens/NAME/grants", kSee, "Changes a token's rights on graphs.",
         {api::kGiveGrant, api::kRevokeGrant})
        .AlsoNeeds(kManagesGraph).StreamedBy<&AccountsHandler::AccountsPage>(),
    Path("/console", kOpen, "Redirects to `/console/`.", {OnGet(ShowConsole).Returns("Moved 404")}),
    Path("/console/", kOpen, "Returns the start page of the web console.",
         {OnGet(ShowConsole).Returns("Page 404").See("console.md")}),
    Path("/console/...", kOpen, "Returns a script, style sheet or other file of the web console.",
         {OnGet(ShowConsole).Returns("File 404")}),
    Path("/openapi.json", kSee,
         "Returns the description of this HTTP API as an OpenAPI 3.1 document.",
         {OnGet(ShowOpenApi).Returns("OpenApi")}),
    Path("/", kOpen, "Returns a greeting, or redirects a browser to the console.",
         {OnGet(Greet).Returns("Text SeeOther")}),
};
// clang-format on

}  // namespace

ApiPart CorePaths() { return {.paths = kPaths, .rules = &kIgnoresUnknown}; }

}  // namespace quadraft::node
