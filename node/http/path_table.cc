// The HTTP paths that belong to no other part of the API (api_parts.h).
// A new path is a row here and a function in handlers.h.
// The row also describes the path for /openapi.json and docs/http.md. The names in With(), Takes()
// and Returns() refer to the shared pieces in openapi_pieces.cc.

#include "node/http/api_parts.h"
#include "node/http/graph_store_handler.h"
#include "node/http/handlers.h"
#include "node/http/openapi_operations.h"
#include "node/http/sparql_handler.h"

namespace quadraft::node {
namespace {

using auth::kAdmin, auth::kOpen, auth::kOperate, auth::kReadData, auth::kReadOrWrite, auth::kSee,
    auth::kWriteData;

constexpr DatasetScope kOne = DatasetScope::kOne, kAll = DatasetScope::kAll,
                       kIgnored = DatasetScope::kIgnored;
using Command = proto::PlacementCommand;
namespace api = openapi;

template <Command::Kind kKind>
HttpAnswer Place(const Call& call) {
  return RunPlacementCommand(call, kKind);
}

constexpr FurtherRight kManagesGraph = {kAdmin, "admin or the grant to manage that graph"};

constexpr api::Operation Patching(api::Method method) {
  return method(PatchGraphs, "Applies an RDF Patch to the dataset as one update.")
      .With("timeout dry-run @write")
      .Takes("RdfPatch")
      .Returns("UpdateResult @written")
      .See("history.md");
}

// These keep the released texts of refusals.
// clang-format off
constexpr std::string_view
    kOnlyNode = "/stopz takes one parameter, node=NUMBER, or none for this node",
    kOnlySubject = "/shards takes one parameter: subject=IRI",
    kOnlyText = "expected ?text= with a query or an update",
    kSampleSeconds = "seconds={value}: a number from 1 to {most}, as samples are kept for a day",
    kRestoredNumber = "{name}: \"{value}\" is not a number up to 2^56";
constexpr ParameterRules
    kContextsRules = {.unknown = {}},
    kPlacing = {.missing = {}, .strict = true, .loose_numbers = true},
    kStopRules = {
        .unknown = kOnlyNode, .repeated = kOnlyNode, .strict = true, .loose_numbers = true},
    kShardsRules = {.unknown = kOnlySubject, .repeated = kOnlySubject, .strict = true},
    kCheckRules = {.unknown = kOnlyText, .repeated = kOnlyText, .missing = kOnlyText},
    kShapesRules = {
        .unknown = "/queries/shapes takes the parameters sort and limit, not {name}",
        .repeated = {},
        .choice = "sort={value}: give one of calls, errors, time, rows, moved, spilled",
        .strict = true, .loose_numbers = true},
    kResetRules = {
        .unknown = "DELETE /queries/shapes resets all shapes, and takes no parameters",
        .strict = true},
    kSampleRules = {
        .unknown = "/metrics/history takes seconds=NUMBER and names=NAME,NAME; not {name}",
        .repeated = {}, .number = kSampleSeconds, .too_large = kSampleSeconds, .strict = true},
    kCompactRules = {
        .unknown = "/compact takes the parameters erase, force and blocked-timeout",
        .repeated = {}, .flag = "{name} is true or false", .strict = true},
    kRestoreRules = {
        .unknown = "unknown parameter {name}; there are step, index, quads and digest",
        .repeated = {}, .missing = {}, .choice = {}, .number = kRestoredNumber,
        .too_large = kRestoredNumber, .strict = true, .loose_numbers = true};

constexpr Path kPaths[] = {
    Spec("/sparql", kReadData, kReadOrWrite, "Runs queries and updates by the SPARQL Protocol.",
         {api::kQueryByGet, api::kQueryOrUpdate})
        .In(kOne).Conditional().StreamedBy<&SparqlHandler::Sparql>(),
    Spec("/query", kReadData, kReadOrWrite, "Serves the SPARQL Protocol exactly as `/sparql` does.",
         {api::kQueryByGet, api::kQueryOrUpdate})
        .In(kOne).Conditional().StreamedBy<&SparqlHandler::Sparql>(),
    Spec("/update", kReadData, kReadOrWrite,
         "Serves the SPARQL Protocol exactly as `/sparql` does.",
         {api::kQueryByGet, api::kQueryOrUpdate})
        .In(kOne).Conditional().StreamedBy<&SparqlHandler::Sparql>(),
    Spec("/store", kReadData, kWriteData, "Reads and writes graphs by the Graph Store Protocol.",
         {api::kReadGraph.With("@target"), api::kReplaceGraph.With("@target"),
          api::kAddToGraph.With("@target").Takes("RdfOrFilesOrWriteSet"),
          Patching(OnPatch), api::kDeleteGraph.With("@target")})
        .In(kOne).Conditional().StreamedBy<&GraphStoreHandler::Store>(),
    Spec("/store/...", kReadData, kWriteData,
         "Reads and writes the graph whose name is the URL of the request.",
         {api::kReadGraph, api::kReplaceGraph, api::kAddToGraph, api::kDeleteGraph})
        .In(kOne).Conditional().StreamedBy<&GraphStoreHandler::Store>(),
    Spec("/sessions", kWriteData, "Opens a session, in which each update is applied exactly once.",
         {OnPost(OpenUpdateSession).With("enrolled").Under(kIgnoresUnknown)
              .Returns("SessionOpened 400 @commit").See("sessions.md").Audited(kAuditShowsNoQuads)}).In(kOne),
    Spec("/sessions/ID", kWriteData, "Closes a session.",
         {OnDelete(CloseUpdateSession).Returns("Done 400 410 @commit").See("sessions.md")
              .Audited(kAuditShowsNoQuads)}).In(kOne),
    Spec("/queries", kOperate, "Lists the queries that are running on this node.",
         {OnGet(ListRunningQueries).Returns("RunningQueries")}),
    Spec("/queries/slow", kOperate,
         "Lists this node's slowest queries and updates of the last hour.",
         {OnGet(ListSlowQueries).Returns("SlowQueries").See("operations.md")}),
    Spec("/queries/shapes", kOperate,
         "Lists the costliest query shapes of the cluster, or resets their counts.",
         {OnGet(SurveyQueryShapes, "Lists the costliest query shapes of the whole cluster.")
              .With("sort limit.shapes").Returns("QueryShapes 400").See("query-shapes.md")
              .Under(kShapesRules).Within(OnQueryingMember),
          OnDelete(SurveyQueryShapes, "Resets the counts of query shapes on all nodes.")
              .Returns("ShapesReset 400").Under(kResetRules).Within(OnQueryingMember)}),
    Spec("/queries/ID", kOperate, "Cancels a query that is running on this node.",
         {OnDelete(CancelQuery).Returns("Done 404")}).In(kIgnored),
    Spec("/livez", kOpen, "Answers 200 as long as the node's event loop runs.",
         {OnGet(ShowLiveness).Returns("Text")}),
    Spec("/readyz", kOpen, "Reports whether clients should be sent to this node.",
         {OnGet(ShowReadiness).Returns("Ready NotReady").See("operations.md")}),
    Spec("/stopz", kOpen, "Reports whether a node can stop without costing any group its majority.",
         {OnGet(CheckCanStop).With("node.stop").Returns("CanStop CannotStop 400")
              .See("operations.md").Under(kStopRules)}),
    Spec("/shards", kSee, "Lists the shards, or finds the shard that holds a subject.",
         {OnGet(ListShards).With("subject").Returns("Shards 400").See("shards.md")
              .Under(kShardsRules)}),
    Spec("/partitioner", kSee, "Returns the rules by which quads get their buckets.",
         {OnGet(ShowPartitioner).Returns("Partitioner").See("partitioning.md")}),
    Spec("/status", kSee, "Returns this node's view of its own state.",
         {OnGet(ShowStatus).Returns("Status")}),
    Spec("/version", kSee, "Returns the release number of this node's program.",
         {OnGet(ShowVersion).Returns("Text")}),
    Spec("/cluster", kSee, "Returns the state of every node, even without a quorum.",
         {OnGet(ShowCluster).Returns("Cluster").See("operations.md")}),
    Spec("/tasks", kSee, "Lists the long tasks of all nodes, such as backups and snapshots.",
         {OnGet(ListTasks).With("jobs").Under(kIgnoresUnknown).Returns("Tasks 400")}),
    Spec("/metrics", kSee, "Returns this node's metrics in the text format of Prometheus.",
         {OnGet(ShowMetrics).Returns("Text").See("metrics.md")}),
    Spec("/metrics/history", kSee, "Returns samples of this node's metrics from the last day.",
         {OnGet(ShowMetricsHistory).With("seconds names").Returns("History 400 404")
              .Under(kSampleRules)}),
    Spec("/log", kOperate, "Returns the last megabyte of this node's log.",
         {OnGet(ShowLog).Returns("Text 404")}),
    Spec("/alerts", kOperate, "Lists the alerts, silences, receivers and alerting rules.",
         {OnGet(ServeAlerts).Returns("Alerts 404").See("alerts.md")}),
    Spec("/alerts/silences", kOperate, "Silences the matching alerts for a given time.",
         {OnPost(ServeAlerts).Takes("NewSilence").Returns("Silence 400 404 @commit")}),
    Spec("/alerts/silences/ID", kOperate, "Ends a silence.",
         {OnDelete(ServeAlerts).Returns("Silence 404 @commit")}),
    Spec("/alerts/test/NAME", kOperate, "Sends a test alert to a receiver.",
         {OnPost(ServeAlerts).Returns("Delivery 404 502")}),
    Spec("/members", kSee, kOperate, "Lists and changes the members of the cluster.",
         {OnGet(ListMembers, "Lists the members of the cluster.").Returns("Members"),
          OnPost(ChangeMembers, "Changes the members or transfers leadership; in a classic cluster "
                                "only the leader accepts it.").With("@membership")
              .Returns("Members 400 404 @commit").See("operations.md")}),
    Spec("/cluster/grow", kAdmin, "Makes the cluster elastic, which cannot be undone.",
         {OnPost(Place<Command::GROW>).With("replicas dry-run.grow").Returns("Grown 400 @commit")
              .Under(kPlacing)}),
    Spec("/nodes", kSee, "Lists the nodes of an elastic cluster with what they hold.",
         {OnGet(Place<Command::NODES>).Returns("Nodes 400 412").Under(kPlacing)}),
    Spec("/nodes/ID/decommission", kOperate,
         "Empties a node of an elastic cluster, or stops doing so.",
         {OnPost(Place<Command::DECOMMISSION>, "Begins to empty a node, which then leaves the "
                                               "cluster.").With("dry-run.node with.node")
              .Returns("Decommission 400 404 @commit").Under(kPlacing),
          OnDelete(Place<Command::RECOMMISSION>, "Keeps a node that was being decommissioned.")
              .Returns("Decommission 400 404 @commit").Under(kPlacing)}),
    Spec("/shards/ID/move", kOperate, "Begins to move a replica of a shard to another node.",
         {OnPost(Place<Command::MOVE>).With("from.node to dry-run.change")
              .Returns("MoveBegun 400 404 @commit").Under(kPlacing)}),
    Spec("/shards/ID/split", kOperate, "Begins to split a shard in two.",
         {OnPost(Place<Command::SPLIT>).With("at.split dry-run.change")
              .Returns("CutBegun 400 404 @commit").Under(kPlacing)}),
    Spec("/shards/ID/merge", kOperate, "Begins to merge a shard with a neighbour.",
         {OnPost(Place<Command::MERGE>).With("with dry-run.change")
              .Returns("CutBegun 400 404 @commit").Under(kPlacing)}),
    Spec("/shards/ID/recover", kAdmin,
         "Brings back a shard that has lost the majority of its replicas.",
         {OnGet(Place<Command::LAST_RECOVERY>, "Describes the shard's last recovery, and names the "
                                               "torn transactions.").Returns("Recovery 400 404 412")
              .See("recovery.md").Under(kPlacing),
          OnPost(Place<Command::RECOVER>, "Continues the shard from its best surviving replica. "
                                          "Updates may be lost.").With("dry-run.recover empty")
              .Returns("Recovery 400 404 @commit").See("recovery.md").Under(kPlacing)}),
    Spec("/partitioner/change", kSee, kOperate,
         "Changes the partitioner of an elastic cluster while it serves.",
         {OnGet(Place<Command::REPARTITION_STATUS>, "Describes the change that is under way, and "
                                                    "the last one that has ended.")
              .Returns("Repartition 400 412").See("partitioning.md").Under(kPlacing),
          OnPost(Place<Command::REPARTITION>, "Begins to copy the data into new shards that follow "
                                              "the plan.").With("shards.new dry-run.change")
              .Takes("Plan").Returns("Repartition 400 @commit").See("partitioning.md")
              .Under(kPlacing),
          OnDelete(Place<Command::CANCEL_REPARTITION>, "Cancels the change, unless the new shards "
                                                       "have taken over.")
              .Returns("Repartition 400 404 @commit").See("partitioning.md").Under(kPlacing)}),
    Spec("/balance", kSee,
         "Shows the moves, splits and merges of an elastic cluster, and what waits and why.",
         {OnGet(Place<Command::BALANCE>).Returns("Balance 400 412").Under(kPlacing)}),
    Spec("/balance/pause", kOperate,
         "Stops the cluster from beginning moves, splits and merges by itself.",
         {OnPost(Place<Command::PAUSE>).With("kind").Returns("Balance 400 @commit")
              .Under(kPlacing)}),
    Spec("/balance/resume", kOperate, "Lets the cluster begin moves, splits and merges again.",
         {OnPost(Place<Command::RESUME>).With("kind").Returns("Balance 400 @commit")
              .Under(kPlacing)}),
    Spec("/balance/moves/ID", kOperate,
         "Cancels a move, a split or a merge, unless it has taken effect already.",
         {OnDelete(Place<Command::CANCEL>).Returns("Balance 400 404 @commit").Under(kPlacing)}),
    Spec("/settings", kOperate, "Lists every setting with its value and the origin of that value.",
         {OnGet(ListSettings).Returns("Settings").See("settings.md")}),
    Spec("/settings/reload", kOperate, "Reads this node's settings file and certificates again.",
         {OnPost(ReloadSettings).Returns("Reloaded 400 404 412")}),
    Spec("/settings/NAME", kAdmin, "Sets or removes the cluster-wide value of a setting.",
         {OnPut(PutSetting, "Sets the value of a setting for the whole cluster.")
              .With("dry-run.change").Takes("SettingValue")
              .Returns("SettingChanged 400 404 @commit").Under(kIgnoresUnknown),
          OnDelete(RemoveSetting, "Removes the cluster-wide value of a setting.")
              .With("dry-run.change").Returns("SettingChanged 400 404 @commit")
              .Under(kIgnoresUnknown)}),
    Spec("/upgrade", kSee, kOperate, "Shows and finalizes an upgrade of the cluster.",
         {OnGet(ReportUpgrade, "Reports which formats the cluster writes and each member supports.")
              .Returns("Upgrade"),
          OnPost(FinalizeUpgrade, "Finalizes an upgrade, so that the cluster writes the newest "
                                  "formats.").With("dry-run.change")
              .Returns("Finalized 400 @commit").See("operations.md").Under(kIgnoresUnknown)}),
    Spec("/drain", kSee, kOperate, "Takes this node out of service, or puts it back.",
         {OnGet(ShowDrain, "Reports whether this node is being drained.").Returns("Drain"),
          OnPost(BeginDrain, "Drains this node: it hands over leadership and reports that it is "
                             "not ready.").Returns("Drain"),
          OnDelete(EndDrain, "Puts this node back into service.").Returns("Drain")}),
    Spec("/compact", kAdmin,
         "Returns the space of deleted data on every node, or erases that data.",
         {OnGet(ReportCompaction, "Reports the state of the last compaction.").Returns("Compaction")
              .See("erasure.md"),
          OnPost(BeginCompaction, "Begins a compaction of all nodes, in place of one that is "
                                  "running.").With("erase force.compact blocked-timeout")
              .Returns("Compaction 400").See("erasure.md").Under(kCompactRules)})
        .In(kIgnored, kAll),
    Spec("/backup", kAdmin, "Streams a backup of the cluster, as `quadraft backup` reads it.",
         {OnGet(StreamBackup).With("base cluster").Returns("Backup 400 412 501 504")
              .See("backups.md")}).In(kAll),
    Spec("/backup/log", kAdmin,
         "Streams the committed log as it grows, if the cluster has one shard.",
         {OnGet(StreamBackup).With("from").Returns("Backup 400 412 501").See("backups.md")})
        .In(kAll),
    Spec("/backup/ranges", kAdmin,
         "Streams a full or incremental backup of a cluster that is elastic or has several shards.",
         {OnGet(StreamBackup).With("cluster since until bucket")
              .Returns("Backup 400 404 412 501 504").See("backups.md")}).In(kAll),
    Spec("/backup/times", kAdmin,
         "Streams the times of such a cluster's timestamps, for a restore to a point in time.",
         {OnGet(StreamBackup).Returns("Backup 400 501").See("backups.md")}).In(kAll),
    Spec("/backup/done", kAdmin, "Records that a backup has just been stored.",
         {OnPost(NoteBackup).Returns("BackupNoted @commit")}).In(kAll),
    Spec("/restore", kAdmin,
         "Fills an empty elastic cluster from a backup, as `quadraft backup restore --into` does.",
         {OnPost(TakeRestoreStep, "Takes one step of a restore; the cluster serves no data from "
                                  "the first to the last.").With("step index quads digest")
              .Takes("RestoreData").Returns("RestoreBegun Done 400 413 @commit").See("backups.md")
              .Under(kRestoreRules),
          OnDelete(CancelRestore, "Cancels an unfinished restore and leaves its quads in place.")
              .Returns("Done 404 @commit")}).In(kAll),
    Spec("/audit/heads", kOperate, "Returns the newest signed head of each node's audit log.",
         {OnGet(ShowAuditHeads).Returns("AuditHeads").See("audit.md")}),
    Spec("/ds", kReadData, kReadOrWrite,
         "Serves queries, updates and graphs at one URL, as a Fuseki dataset does.",
         {api::kFusekiGet, api::kReplaceGraph.With("@target"), api::kFusekiPost, Patching(OnPatch),
          api::kDeleteGraph.With("@target")})
        .In(kOne).Conditional().AlsoNeeds({kWriteData, "write", "PATCH"}).StreamedBy(ServeFuseki),
    Spec("/ds/sparql", kReadData, kReadOrWrite,
         "Serves the SPARQL Protocol at Fuseki's default query URL.",
         {api::kQueryByGet, api::kQueryOrUpdate})
        .In(kOne).Conditional().StreamedBy(ServeFuseki),
    Spec("/ds/query", kReadData, kReadOrWrite,
         "Serves the SPARQL Protocol at Fuseki's other query URL.",
         {api::kQueryByGet, api::kQueryOrUpdate})
        .In(kOne).Conditional().StreamedBy(ServeFuseki),
    Spec("/ds/update", kReadOrWrite, "Serves the SPARQL Protocol at Fuseki's update URL.",
         {api::kQueryOrUpdate}).In(kOne).Conditional().StreamedBy(ServeFuseki),
    Spec("/ds/data", kReadData, kWriteData, "Serves the Graph Store Protocol at Fuseki's URL.",
         {api::kReadGraph.With("@target output"), api::kReplaceGraph.With("@target"),
          api::kAddToGraph.With("@target"), api::kDeleteGraph.With("@target")})
        .In(kOne).Conditional().StreamedBy(ServeFuseki),
    Spec("/ds/get", kReadData, "Reads graphs at Fuseki's read-only URL.",
         {api::kReadGraph.With("@target output")}).In(kOne).Conditional().StreamedBy(ServeFuseki),
    Spec("/ds/patch", kWriteData, "Applies an RDF Patch at Fuseki's URL.",
         {Patching(OnPost), Patching(OnPatch)}).In(kOne).Conditional(),
    Spec("/protocol", kSee, "Returns the version of the RDF4J protocol that the node speaks.",
         {OnGet(ShowRdf4jProtocol).Returns("Text")}),
    Spec("/repositories", kSee,
         "Lists the datasets that the caller may read, as RDF4J repositories.",
         {OnGet(ListRdf4jRepositories).Returns("Table 406")})
        .AlsoNeeds({kReadData, "read in some dataset"}),
    Spec("/repositories/ID", kReadData, kReadOrWrite,
         "Runs queries and updates for RDF4J and GraphDB clients, and creates or drops a dataset.",
         {api::kRdf4jQuery,
          OnPut(CreateRdf4jRepository, "Creates a dataset from an RDF4J configuration.")
              .Takes("DatasetConfiguration").Returns("Done 400 422 @commit").See("datasets.md"),
          api::kRdf4jQueryOrUpdate,
          OnDelete(DropRdf4jRepository, "Drops a dataset.").Returns("Done 400 404 @commit")
              .See("datasets.md")})
        .In(kOne).Conditional().CreatesDatasets().StreamedBy(ServeRdf4jSparql),
    Spec("/repositories/ID/statements", kReadData, kReadOrWrite,
         "Reads and writes statements for RDF4J and GraphDB clients.",
         {api::kReadStatements.By(ExportStatements), api::kReplaceStatements, api::kAddStatements,
          api::kDeleteStatements.By(DeleteStatements)})
        .In(kOne).Conditional().AlsoNeeds({kWriteData, "write", "DELETE"})
        .StreamedBy(WriteRdf4jStatements),
    Spec("/repositories/ID/size", kReadData,
         "Counts the statements of the repository or of some of its graphs.",
         {OnGet(CountStatements).With("context at").Returns("Text 400 404 410")}).In(kOne),
    Spec("/repositories/ID/contexts", kReadData, "Lists the named graphs of the repository.",
         {OnGet(ListContexts).With("at").Tolerates("after").Returns("Table 400 404 406 410")
              .Under(kContextsRules)}).In(kOne),
    Spec("/repositories/ID/namespaces", kReadData, kWriteData,
         "Lists or removes all stored prefixes.",
         {OnGet(ReadNamespaces, "Lists the stored prefixes with their namespaces.")
              .Returns("Table 404 406").Audited(kAuditShowsNoQuads),
          OnDelete(ChangeNamespaces, "Removes all stored prefixes.").Returns("Done 400 404 @commit")
              .Audited(kAuditShowsNoQuads)}).In(kOne),
    Spec("/repositories/ID/namespaces/", kReadData, kWriteData,
         "Reads and writes the namespace of the empty prefix.",
         {OnGet(ReadNamespaces, "Returns the namespace of the empty prefix.")
              .Returns("Text 400 404").Audited(kAuditShowsNoQuads),
          OnPut(ChangeNamespaces, "Stores the namespace of the empty prefix.").Takes("Namespace")
              .With("if-absent").Under(kIgnoresUnknown)
              .Returns("Done 400 404 422 @commit").Audited(kAuditShowsNoQuads),
          OnDelete(ChangeNamespaces, "Removes the empty prefix.").Returns("Done 400 404 @commit")
              .Audited(kAuditShowsNoQuads)}).In(kOne),
    Spec("/repositories/ID/namespaces/PREFIX", kReadData, kWriteData,
         "Reads and writes the namespace of one prefix.",
         {OnGet(ReadNamespaces, "Returns the namespace of a prefix.").Returns("Text 400 404")
              .Audited(kAuditShowsNoQuads),
          OnPut(ChangeNamespaces, "Stores the namespace of a prefix.").Takes("Namespace")
              .With("if-absent").Under(kIgnoresUnknown)
              .Returns("Done 400 404 422 @commit").Audited(kAuditShowsNoQuads),
          OnDelete(ChangeNamespaces, "Removes a prefix.").Returns("Done 400 404 @commit")
              .Audited(kAuditShowsNoQuads)}).In(kOne),
    Spec("/repositories/ID/rdf-graphs/service", kReadData, kWriteData,
         "Serves the Graph Store Protocol at RDF4J's URL.",
         {api::kReadGraph.With("@target"), api::kReplaceGraph.With("@target"),
          api::kAddToGraph.With("@target"), api::kDeleteGraph.With("@target")})
        .In(kOne).Conditional().StreamedBy(ServeRdf4jGraphs),
    Spec("/whoami", kSee, "Shows the caller's identity and changes the caller's password.",
         {OnGet(ServeAccounts, "Returns the caller's name, roles and rights.").Returns("Identity")
              .See("security.md"),
          OnPut(ServeAccounts, "Changes the caller's password.").Takes("NewPassword")
              .Returns("Done 400 404 @commit")}).In(kOne),
    Spec("/whoami/code", kSee, "Turns the caller's one-time codes on or off.",
         {OnPost(ServeAccounts, "Returns a new secret for one-time codes, or turns them on with "
                                "that secret.").Takes("CodeSetup")
              .Returns("CodeSecret Done 400 @commit").See("security.md"),
          OnDelete(ServeAccounts, "Turns the caller's one-time codes off.").With("code")
              .Returns("Done 400 @commit")}).In(kIgnored),
    Spec("/login", kOpen, "Logs a browser in.",
         {OnGet(ServeLogin, "Sends a browser to the identity provider to log in.").With("return_to")
              .Returns("SeeOther 400 404 429 503").See("logins.md"),
          OnPost(ServeLogin, "Logs a browser in with a password and sets its session cookie.")
              .Takes("Credentials").Returns("Done 400 LoginRefused 403 429 503")}).In(kIgnored),
    Spec("/login/done", kOpen,
         "Completes a login when the identity provider sends the browser back.",
         {OnGet(ServeLogin).With("@callback").Returns("SeeOther 400 403 404 429 503")}),
    Spec("/login/provider", kOpen, "Describes the identity provider, for `quadraft login`.",
         {OnGet(ServeLogin).Returns("Provider 404 429 503")}),
    Spec("/logout", kOpen, "Ends the browser's session.",
         {OnPost(ServeLogin).Returns("Done 403 429 503")}).In(kIgnored),
    Spec("/roles", kSee, "Lists the roles with the limits on their queries.",
         {OnGet(ServeRoles).Returns("Roles")}),
    Spec("/roles/NAME", kAdmin, "Sets or removes the query limits of a role.",
         {OnPut(ServeRoles, "Sets the given query limits of a role and keeps the others.")
              .Takes("Limits").Returns("Limits 400 404 @commit"),
          OnDelete(ServeRoles, "Removes all query limits of a role.")
              .Returns("Limits 404 @commit")}),
    Spec("/users", kAdmin, "Lists the users.",
         {OnGet(ServeAccounts).Returns("Accounts").See("security.md")}),
    Spec("/users/NAME", kAdmin, "Creates, changes or removes a user.",
         {OnPut(ServeAccounts, "Creates or changes a user.").Takes("UserChange")
              .Returns("Account AccountCreated 400 @commit"),
          OnDelete(ServeAccounts, "Removes a user.").Returns("Done 400 404 @commit")}),
    Spec("/users/NAME/check", kAdmin,
         "Reports which rights a query or an update needs, and whether a user has them.",
         {OnGet(CheckRightsOfText).With("text").Returns("Needs 400 404").Under(kCheckRules)})
        .In(kOne),
    Spec("/users/NAME/grants", kSee, "Changes a user's rights on graphs.",
         {api::kGiveGrant.By(ServeAccounts), api::kRevokeGrant.By(ServeAccounts)})
        .AlsoNeeds(kManagesGraph),
    Spec("/groups", kAdmin, "Lists the groups.",
         {OnGet(ServeAccounts).Returns("Accounts").See("security.md")}),
    Spec("/groups/NAME", kAdmin, "Creates, changes or removes a group.",
         {OnPut(ServeAccounts, "Creates or changes a group.").Takes("GroupChange")
              .Returns("Account AccountCreated 400 @commit"),
          OnDelete(ServeAccounts, "Removes a group.").Returns("Done 400 404 @commit")}),
    Spec("/groups/NAME/grants", kSee, "Changes a group's rights on graphs.",
         {api::kGiveGrant.By(ServeAccounts), api::kRevokeGrant.By(ServeAccounts)})
        .AlsoNeeds(kManagesGraph),
    Spec("/tokens", kAdmin, "Lists the access tokens, without their secrets.",
         {OnGet(ServeAccounts).Returns("Accounts").See("security.md")}),
    Spec("/tokens/NAME", kAdmin, "Creates or revokes an access token.",
         {OnPut(ServeAccounts, "Creates an access token; only this response shows its secret.")
              .Takes("NewToken").Returns("AccountCreated 400 404 @commit"),
          OnDelete(ServeAccounts, "Revokes an access token.").Returns("Done 400 404 @commit")}),
    Spec("/tokens/NAME/grants", kSee, "Changes a token's rights on graphs.",
         {api::kGiveGrant.By(ServeAccounts), api::kRevokeGrant.By(ServeAccounts)})
        .AlsoNeeds(kManagesGraph),
    Spec("/console", kOpen, "Redirects to `/console/`.", {OnGet(ShowConsole).Returns("Moved 404")}),
    Spec("/console/", kOpen, "Returns the start page of the web console.",
         {OnGet(ShowConsole).Returns("Page 404").See("console.md")}),
    Spec("/console/...", kOpen, "Returns a script, style sheet or other file of the web console.",
         {OnGet(ShowConsole).Returns("File 404")}),
    Spec("/openapi.json", kSee,
         "Returns the description of this HTTP API as an OpenAPI 3.1 document.",
         {OnGet(ShowOpenApi).Returns("OpenApi")}),
    Spec("/", kOpen, "Returns a greeting, or redirects a browser to the console.",
         {OnGet(Greet).Returns("Text SeeOther")}),
};
// clang-format on

}  // namespace

// An operation without rules of its own ignores its query string, or has a decoder for it.
ApiPart CorePaths() { return {.paths = kPaths, .rules = &kUndecoded}; }

}  // namespace quadraft::node
