// The parameters, request bodies and responses that the rows of path_table.cc name.
#include "node/http/openapi_pieces.h"

#include "node/backup/cluster_restore.h"
#include "node/base/metrics_history.h"
#include "node/http/api_parts.h"
#include "node/query/cluster_shapes.h"

namespace quadraft::node::openapi {
namespace {

constexpr Group kGroups[] = {
    // Parameters.
    {"@freshness", "consistency max-staleness at after"},
    {"@query",
     "default-graph-uri named-graph-uri union-default-graph explain estimate @freshness "
     "entailment infer strict output Accept-Encoding"},
    {"@update", "using-graph-uri using-named-graph-uri dry-run in-batches entailment infer strict"},
    {"@target", "graph default all"},
    {"@conditions", "If-Match If-None-Match"},
    {"@session", "Quadraft-Session Quadraft-Sequence Quadraft-Acknowledged"},
    {"@write", "@conditions @session Quadraft-Transaction Content-Encoding"},
    {"@rdf4j", "timeout.rdf4j baseURI distinct.rdf4j offset.rdf4j limit.rdf4j"},
    {"@pattern", "subj pred obj context timeout.rdf4j"},
    {"@membership", "add witness promote demote remove update.member vacate transfer"},
    {"@callback", "code.provider state iss error"},
    // Responses.
    {"@login", "401 403 429 503"},
    {"@read", "400 404 406 410 412 422 501 502 504"},
    {"@rdf4j-read", "400 404 406 410 412 422 501 502"},
    {"@commit", "409 412 504 507"},
    {"@written", "400 404 410 413 415 422 501 502 @commit"},
    // Media types.
    {"@error", "text/plain application/problem+json=Problem"},
    {"@tables",
     "application/sparql-results+json=SparqlResults application/sparql-results+xml application/xml "
     "text/csv text/tab-separated-values application/x-binary-rdf-results-table"},
    {"@graphs",
     "text/turtle application/n-triples application/n-quads application/trig application/rdf+xml "
     "application/ld+json"},
    {"@results", "@tables @graphs text/plain image/svg+xml text/html"},
    {"@rdf", "@graphs application/x-binary-rdf"},
    {"@sparql",
     "application/sparql-query application/sparql-update "
     "application/x-www-form-urlencoded=SparqlForm"},
};

constexpr Parameter kParameters[] = {
    {"query", "query", "string", "The text of the SPARQL query."},
    {"default-graph-uri", "query", "string[]",
     "The graphs whose merge is the default graph of a query. They replace its FROM clauses."},
    {"named-graph-uri", "query", "string[]",
     "The named graphs of a query. They replace its FROM NAMED clauses."},
    {"union-default-graph", "query", "boolean",
     "Whether the default graph of a query is the merge of all graphs. It overrides the setting of "
     "the same name."},
    {"entailment", "query", "'none'|'rdfs'|'owl2-rl'",
     "The inference under which a query or the WHERE of an update matches. It overrides the "
     "setting of the same name."},
    {"infer", "query", "boolean", "With `false`, patterns match only stored quads."},
    {"strict", "query", "boolean",
     "With `true`, the text must declare its prefixes and keep to the standard's grammar, and "
     "stored shapes follow the letter of SHACL."},
    {"explain", "query", "'text'|'json'|'svg'|'html'",
     "Runs the query and returns its plan, with measured rows and times, instead of its result."},
    {"estimate", "query", "boolean",
     "Returns the plan with its expected rows and cost, without running the query. `explain` "
     "chooses the form, which is `text` by default. A query with SERVICE gets 400."},
    {"consistency", "query", "'linearizable'|'bounded'|'local'",
     "How fresh a read must be. `linearizable`, the default, sees every acknowledged update. "
     "`bounded` needs `max-staleness`. `local` reads what this node has, even without a quorum."},
    {"max-staleness", "query", "integer",
     "How far a read may lag behind, in milliseconds from 1 to 86400000. It implies "
     "`consistency=bounded`."},
    {"timeout", "query", "integer",
     "The time limit of the request, in milliseconds up to 86400000. Without it, or with 0, the "
     "node's defaults apply."},
    {"using-graph-uri", "query", "string[]",
     "The graphs whose merge is the default graph in the WHERE clause of an update, like USING."},
    {"using-named-graph-uri", "query", "string[]",
     "The named graphs in the WHERE clause of an update, like USING NAMED."},
    {"dry-run", "query", "boolean",
     "Evaluates an update and returns how many quads it would change, without changing them."},
    {"in-batches", "query", "string",
     "Runs an update in the background and in batches, which is not atomic. The value names it. "
     "The answer is 202, and its Location shows the progress."},
    {"graph", "query", "string",
     "The IRI of the target graph. A request has at most one of `graph`, `default` and `all`; PUT "
     "and DELETE need one, except that PUT at Fuseki's URLs defaults to `all`."},
    {"default", "query", "'true'", "Makes the default graph the target. It needs no value."},
    {"all", "query", "'true'", "Makes the whole dataset the target. It needs no value."},
    {"blank-scope", "query", "string",
     "A name of 1 to 64 letters and digits. In requests with the same scope, equal blank node "
     "labels mean the same node, so that a client can send a file in several parts."},
    {"output", "query", "string",
     "The format of the result, as a media type or a short name such as `json`, `csv` or `ttl`. "
     "It overrides `Accept` if it fits the result. `format` is another name for it."},
    {"blank-nodes", "query", "'plain'|'bracketed'",
     "The form of blank nodes in a patch. The default `plain` is `_:label`. Apache Jena needs "
     "`bracketed`, which is `<_:label>`."},
    {"timeout.rdf4j", "query", "integer",
     "The time limit of the request, in seconds as in RDF4J. With 0 the node's defaults apply."},
    {"distinct.rdf4j", "query", "boolean", "Whether to remove duplicate rows of a SELECT query."},
    {"offset.rdf4j", "query", "integer", "How many rows of a SELECT query to skip."},
    {"limit.rdf4j", "query", "integer",
     "The most rows of a SELECT query to return; 0 is no limit."},
    {"baseURI", "query", "string", "The base against which relative IRIs are resolved."},
    {"preserveNodeId", "query", "boolean", "Whether to keep the blank node labels of the body."},
    {"subj", "query", "string", "The subject to match, in N-Triples syntax."},
    {"pred", "query", "string", "The predicate to match, in N-Triples syntax."},
    {"obj", "query", "string", "The object to match, in N-Triples syntax."},
    {"if-absent", "query", "boolean",
     "A prefix that has another namespace keeps it, and the answer is 409."},
    {"context", "query", "string[]",
     "A graph as `<IRI>` or `_:label`, or `null` for the default graph. PUT takes at most one."},
    {"sort", "query", "'time'|'calls'|'errors'|'rows'|'moved'|'spilled'",
     "The counter by which shapes are ranked. The default is `time`. The last three need the right "
     "to read every graph."},
    {"limit.shapes", "query", "integer",
     "The most shapes to list, from 1 to 200. The default is 20.", false, 1,
     sparql::ShapeSurveyOptions::kLimitMax, "limit={value}: give a number from 1 to {most}"},
    {"node.stop", "query", "integer", "The node to stop. The default is the node that is asked.",
     false, 1, UINT64_MAX, "node={value}: give the number of a node, from 1"},
    {"subject", "query", "string", "The IRI or the `_:label` of the subject whose shard to find."},
    {"seconds", "query", "integer",
     "How far back the samples go, in seconds from 1 to 86400. The default is 3600.", false, 1,
     kHistoryKept / seconds(1)},
    {"jobs", "query", "'all'|'failing'", "Adds these background jobs, with their last errors."},
    {"names", "query", "string", "The metrics to return, separated by commas. The default is all."},
    {"add", "query", "string[]", "Adds a learner, given as `NODE` or `NODE@HOST:PORT`."},
    {"witness", "query", "string[]", "Adds a witness, given as `NODE` or `NODE@HOST:PORT`."},
    {"promote", "query", "integer[]", "Makes this node a voter."},
    {"demote", "query", "integer[]", "Makes this voter a learner."},
    {"remove", "query", "integer[]", "Removes this node from the cluster."},
    {"update.member", "query", "string[]",
     "Changes the address of a member, given as `NODE@HOST:PORT`."},
    {"vacate", "query", "integer",
     "Lets a node that this request adds take the address of this member, which then has none."},
    {"transfer", "query", "integer",
     "Transfers leadership to this node. It cannot be combined with another parameter."},
    {"replicas", "query", "integer", "How many nodes are to hold each shard.", true, 1},
    {"shards.new", "query", "integer", "The number of new shards. The default is the present one.",
     false, 1},
    {"dry-run.change", "query", "boolean", "Only makes the checks, and says what would happen."},
    {"dry-run.grow", "query", "boolean", "Only checks that the cluster can grow."},
    {"dry-run.node", "query", "boolean", "Only reports what would block the decommission."},
    {"dry-run.recover", "query", "boolean", "Only reports what the recovery would do and lose."},
    {"empty", "query", "boolean", "Brings the shard back without data if no replica has survived."},
    {"from.node", "query", "integer", "The node that gives up its replica.", true, 1},
    {"to", "query", "integer", "The node that gets a replica.", true, 1},
    {"at.split", "query", "integer",
     "The first bucket of the upper half. The default is the middle of the shard's buckets.", false,
     1},
    {"with", "query", "integer", "The shard whose buckets are next to this shard's.", true, 1},
    {"with.node", "query", "integer[]",
     "Another node that leaves at the same time. Either all of them begin to leave, or none.",
     false, 1},
    {"kind", "query", "string[]",
     "A kind of work: `copies`, `decommission`, `zone`, `disk`, `size`, `load` or `merge`. `size` "
     "and `load` include splits. The default is all of them."},
    {"base", "query", "string",
     "The position of an earlier backup, in hexadecimal. The stream then holds only the changes "
     "since that backup."},
    {"cluster", "query", "string", "The id of the cluster that the earlier backup came from."},
    {"since", "query", "integer",
     "The timestamp of an earlier backup. The stream then holds only the changes after it."},
    {"until", "query", "integer", "The timestamp of a stream that broke off, to go on with it."},
    {"bucket", "query", "integer", "The first bucket that the broken stream has not completed."},
    {"erase", "query", "boolean",
     "Also gives up old versions, so that no node's log or state holds deleted data."},
    {"force.compact", "query", "boolean",
     "Erases even if named feeds or sagas still need the data. Such feeds then get 410."},
    {"blocked-timeout", "query", "integer",
     "How many seconds a query, a backup, a transaction or a named feed may hold up the work. The "
     "default is 60.",
     false, 1, 86'400, "blocked-timeout is a number of seconds from 1 to {most}"},
    {"from", "query", "integer", "The index of the first log entry to send. The default is 1."},
    {"step", "query", "'begin'|'quads'|'verify'|'sessions'|'finish'", "The step of the restore.",
     true},
    {"index", "query", "integer", "The log index or timestamp of the backup that is restored.",
     false, 0, ClusterRestore::kIndexMax},
    {"quads", "query", "integer", "The number of quads in that backup.", false, 0,
     ClusterRestore::kIndexMax},
    {"digest", "query", "string", "The digest of those quads, in hexadecimal.", true},
    {"text", "query", "string", "The SPARQL query or update to check.", true},
    {"grant", "query", "string", "The grant to remove, exactly as the account lists it.", true},
    {"code", "query", "string", "A current one-time code.", true},
    {"return_to", "query", "string",
     "The path on this server to which the browser goes after the login. The default is `/`."},
    {"code.provider", "query", "string", "The authorization code from the identity provider."},
    {"state", "query", "string", "The value that `GET /login` gave the identity provider.", true},
    {"iss", "query", "string", "The identity provider's issuer identifier (RFC 9207)."},
    {"error", "query", "string", "The identity provider's error code, if it refused the login."},
    {"enrolled", "query", "boolean",
     "With `true`, an elastic cluster keeps each outcome in the shard that the update writes."},
    {"If-Match", "header", "string",
     "The request proceeds only if the target has one of these ETags, or with `*` if it exists. "
     "The target of a SPARQL update is the whole dataset."},
    {"If-None-Match", "header", "string",
     "The request proceeds only if the target has none of these ETags, or with `*` if it does not "
     "exist. Otherwise a read of a graph gets 304 and a write gets 412."},
    {"Quadraft-Session", "header", "string",
     "The session from `POST /sessions`. The cluster applies a write in a session once, however "
     "often the client sends it."},
    {"Quadraft-Sequence", "header", "integer",
     "The number of this write in its session, from 1. A retry repeats the number."},
    {"Quadraft-Acknowledged", "header", "integer",
     "The client has the responses to all writes up to this number, so the cluster may forget "
     "their outcomes."},
    {"Content-Encoding", "header", "'gzip'|'zstd'", "The compression of the request body."},
    {"Accept-Encoding", "header", "string",
     "The compressions that the client can read. The node compresses the result of a read with "
     "`zstd` or `gzip`, unless it is short."},
};

constexpr Placeholder kPlaceholders[] = {
    {"store", "The rest of the graph's URL. It may contain slashes."},
    Verbatim("sessions", "The session, as `POST /sessions` returned it."),
    Verbatim("queries", "The id of the query, as `GET /queries` lists it."),
    Verbatim("silences", "The id of the silence."),
    Verbatim("test", "The name of an alert receiver."),
    Verbatim("nodes", "The number of the node."),
    Verbatim("shards", "The number of the shard."),
    Verbatim("moves", "The id of the move, split or merge, as `GET /balance` lists it."),
    Verbatim("settings", "The name of a cluster-wide setting."),
    Verbatim("repositories", "The name of the dataset."),
    Verbatim("namespaces", "The prefix, without its colon."),
    Verbatim("roles", "The name of the role."),
    {"users", "The name of the user."},
    {"groups", "The name of the group, percent-encoded."},
    {"tokens", "The name of the token."},
    {"console", "The name of the file."},
};

constexpr RequestBody kRequestBodies[] = {
    {"RdfPatch", "The quads to delete and to add, as RDF Patch.", "application/rdf-patch"},
    {"Sparql", "The body is a query or an update, either directly or as a field of a form.",
     "@sparql"},
    {"Rdf",
     "The body is an RDF document. The Graph Store takes N-Quads and TriG only for the whole "
     "dataset, and Turtle, N-Triples and RDF/XML only for one graph. Fuseki's URLs and RDF4J's "
     "statements take every syntax for every target.",
     "@rdf"},
    {"RdfOrFiles",
     "The body is an RDF document, or a form with several of them. If a client posts triples to "
     "`/store` without a target, they become a new graph.",
     "@rdf multipart/form-data"},
    {"RdfOrFilesOrWriteSet",
     "The body is an RDF document, a form with several of them, or the binary write set that "
     "`quadraft load` sends. If a client posts triples without a target, they become a new graph. "
     "A write set names its graphs itself, and takes no target.",
     "@rdf multipart/form-data application/vnd.quadraft.write-set"},
    {"SparqlOrRdf",
     "The body is a query, an update, an RDF document, a form with documents, or an RDF Patch.",
     "@sparql @rdf multipart/form-data application/rdf-patch"},
    {"UpdateOrRdf", "The body is an update or an RDF document.",
     "application/sparql-update application/x-www-form-urlencoded=SparqlForm @rdf"},
    {"Namespace", "The body is the IRI of the namespace.", "text/plain"},
    {"SettingValue", "The body is the value. A list has one element on each line.", "text/plain"},
    {"Grant",
     "The body is one grant, such as `allow read,insert graph IRI`, `deny read prefix IRI`, "
     "`allow read default` or `allow manage dataset`.",
     "text/plain"},
    {"RestoreData",
     "The body is a write set of one shard for the step `quads`, an import of sessions for "
     "`sessions`, and changes of records for `finish`, each as a log entry encodes it. It is empty "
     "for the other steps.",
     "application/octet-stream"},
    {"Plan", "The body is the plan of the new partitioner.", "application/json=Partitioner"},
    {"NewSilence", "The body describes the silence.", "application/json=NewSilence"},
    {"NewPassword", "The body has the new password.", "application/json=NewPassword"},
    {"CodeSetup", "The body is `{}` to get a secret, or the secret with a code to confirm it.",
     "application/json=CodeSetup"},
    {"Credentials", "The body identifies the user.", "application/json=Credentials"},
    {"Limits", "The body has the limits to change.", "application/json=Limits"},
    {"UserChange", "The body has the properties to change.", "application/json=UserChange"},
    {"GroupChange", "The body has the role of the group.", "application/json=GroupChange"},
    {"NewToken", "The body describes the token.", "application/json=NewToken"},
};

constexpr Response kResponses[] = {
    {"Done", 204, "The request succeeded."},
    {"Text", 200, "The body is the requested text.", "text/plain"},
    {"QueryResult", 200,
     "The body is a table for SELECT and ASK, RDF for CONSTRUCT and DESCRIBE, or the plan if the "
     "request has `explain` or `estimate`. The defaults are SPARQL JSON and Turtle. As "
     "`application/json`, RDF is JSON-LD. Only a graph that is read at `/ds` has an ETag.",
     "@results application/json=SparqlResults|Plan|EstimatedPlan|object[]",
     "ETag Quadraft-Timestamp Quadraft-Mark Quadraft-Warning Content-Encoding"},
    {"QueryOrUpdateResult", 200,
     "A query gets the same body as with GET. An update gets its counts as JSON after it has been "
     "committed.",
     "@results application/json=SparqlResults|Plan|EstimatedPlan|object[]|UpdateResult",
     "Quadraft-Outcome Quadraft-Inserted Quadraft-Timestamp Quadraft-Mark Quadraft-Warning "
     "Content-Encoding"},
    {"UpdateResult", 200, "The update has been committed, unless it was a dry run.",
     "application/json=UpdateResult",
     "Quadraft-Outcome Quadraft-Inserted Quadraft-Timestamp Quadraft-Warning"},
    {"Table", 200, "The body is the list, as the result of a SELECT query.",
     "@tables application/json=SparqlResults", "Quadraft-Timestamp Quadraft-Mark Content-Encoding"},
    {"Graph", 200,
     "The body is the RDF data. The Graph Store sends one graph as Turtle by default, and the "
     "whole dataset as N-Quads, TriG or JSON-LD.",
     "@graphs text/plain application/json=object[]",
     "ETag Quadraft-Timestamp Quadraft-Mark Content-Encoding"},
    {"NotModified", 304, "The target still has an ETag that `If-None-Match` names.", "",
     "ETag Quadraft-Mark"},
    {"GraphCreated", 201, "The write has been committed and has created the graph.", "",
     "Location ETag Quadraft-Outcome Quadraft-Inserted Quadraft-Timestamp Quadraft-Warning"},
    {"GraphChanged", 204, "The write has been committed.", "",
     "ETag Quadraft-Outcome Quadraft-Inserted Quadraft-Timestamp Quadraft-Warning"},
    {"SessionOpened", 201, "The session is open.", "application/json=Session"},
    {"RunningQueries", 200, "The body lists the running queries.",
     "application/json=RunningQuery[]"},
    {"SlowQueries", 200, "The body lists the slow queries and updates.",
     "application/json=SlowQuery[]"},
    {"QueryShapes", 200, "The body lists the shapes, with the costliest first.",
     "application/json=QueryShapes"},
    {"ShapesReset", 200, "The nodes that answered have reset their counts.",
     "application/json=ShapesReset"},
    {"Ready", 200, "The node is ready. The body has one line for each check.", "text/plain"},
    {"NotReady", 503, "The node is not ready. The body says which check failed.", "text/plain"},
    {"CanStop", 200, "Every group keeps a majority of live, caught-up voters without the node.",
     "text/plain"},
    {"CannotStop", 503,
     "The body names the groups that need the node, or says why this node cannot tell.",
     "text/plain"},
    {"Shards", 200, "The body lists all shards, or names the shard of `subject`.",
     "application/json=Shard[]|SubjectShard"},
    {"Partitioner", 200, "The body is the cluster's partitioner.", "application/json=Partitioner"},
    {"Status", 200, "The body is the state of this node.", "application/json=Status"},
    {"Cluster", 200, "The body is the state of all nodes.", "application/json=Cluster"},
    {"Tasks", 200, "The body lists the long tasks.", "application/json=Tasks"},
    {"History", 200, "The body has the samples.", "application/json=History"},
    {"Alerts", 200, "The body is the state of alerting.", "application/json=Alerts"},
    {"Silence", 200, "The body is the silence that began or ended.", "application/json=Silence"},
    {"Delivery", 200, "The receiver has accepted the test alert.", "application/json=Delivery"},
    {"Members", 200, "The body is the current membership.", "application/json=Members"},
    {"Grown", 200, "The cluster is elastic, or in a dry run can become so.",
     "application/json=Grown"},
    {"Nodes", 200, "The body lists the nodes.", "application/json=Nodes"},
    {"Decommission", 200, "The body says what the node still holds.",
     "application/json=Decommission"},
    {"MoveBegun", 200, "The move has been logged, or checked.",
     "application/json=MoveBegun|DryRun"},
    {"CutBegun", 200, "The split or merge has been logged, or checked.",
     "application/json=Cut|DryRun"},
    {"Repartition", 200, "The body describes the change of the partitioner, or its check.",
     "application/json=Repartition|DryRun"},
    {"Recovery", 200, "The body describes the recovery.", "application/json=Recovery"},
    {"Balance", 200, "The body is the state of the placement.", "application/json=Balance"},
    {"Settings", 200, "The body lists the settings in force.", "application/json=Setting[]"},
    {"SettingChanged", 200, "The body lists the settings in force, or is the dry run.",
     "application/json=Setting[]|DryRun"},
    {"Finalized", 200, "The body is the state of the upgrade, or the dry run.",
     "application/json=Upgrade|DryRun"},
    {"Reloaded", 200, "The node has read its settings again.", "application/json=Reloaded"},
    {"Upgrade", 200, "The body is the state of the upgrade.", "application/json=Upgrade"},
    {"Drain", 200, "The body says whether the node is being drained.", "application/json=Drain"},
    {"Compaction", 200, "The body is the state of the compaction.", "application/json=Compaction"},
    {"Backup", 200,
     "The body is a stream of backup records. After an error in a stream that has begun, the node "
     "breaks the connection off, or ends an increment with a record that gives the reason. A "
     "backup of the state is compressed if the client accepts "
     "zstd.",
     "application/vnd.quadraft.backup", "Content-Encoding"},
    {"BackupNoted", 200, "The cluster has recorded the time.", "application/json=BackupNoted"},
    {"RestoreBegun", 200, "The restore has begun.", "application/json=RestoreBegun"},
    {"AuditHeads", 200, "The body has one JSON object on each line.", "application/x-ndjson"},
    {"Identity", 200, "The body describes the caller.", "application/json=Identity"},
    {"CodeSecret", 200, "The body has a new secret, which is not in force yet.",
     "application/json=CodeSecret"},
    {"LoginRefused", 401, "The credentials are wrong, or the user must also send a one-time code.",
     "@error application/json=CodeNeeded"},
    {"Provider", 200, "The body describes the identity provider.", "application/json=Provider"},
    {"Roles", 200, "The body lists the roles.", "application/json=Role[]"},
    {"Limits", 200, "The body has the role's limits after the change.", "application/json=Limits"},
    {"Accounts", 200, "The body lists the accounts.", "application/json=Account[]"},
    {"Account", 200, "The account has been changed.", "application/json=Account"},
    {"AccountCreated", 201, "The account has been created.", "application/json=Account"},
    {"Grants", 200,
     "The body lists the account's grants after the change. A caller who is not an admin sees only "
     "the grant that was added.",
     "application/json=string[]"},
    {"Needs", 200, "The body lists the rights that the text needs.", "application/json=Need[]"},
    {"SeeOther", 303, "The browser should go to another URL.", "", "Location"},
    {"Moved", 308, "The resource has another URL.", "", "Location"},
    {"Page", 200, "The body is a web page.", "text/html"},
    {"File", 200, "The body is the file, compressed if the client accepts gzip.", "*/*",
     "Content-Encoding"},
    {"OpenApi", 200, "The body is the OpenAPI document.", "application/json=object"},

    // The name of an error is its status code.
    {"400", 400, "A parameter, a header or the body is invalid.", "@error"},
    {"401", 401, "The request has no valid credentials.", "@error", "WWW-Authenticate"},
    {"403", 403, "The caller lacks a right, or the node does not allow this access.", "@error"},
    {"404", 404, "The named resource does not exist, or the feature is turned off.", "@error",
     "Quadraft-Outcome Quadraft-Inserted Quadraft-Timestamp"},
    {"406", 406, "The node can send none of the media types in `Accept`.", "@error"},
    {"409", 409,
     "The request conflicts with another one, or what it creates exists already. If the body is a "
     "validation report, the data would violate the stored shapes, and a retry does not help.",
     "@error application/shacl-validation-report+n-quads", "Quadraft-Outcome"},
    {"410", 410,
     "The history no longer has the moment of a read. For a write, the session has ended or no "
     "longer keeps the outcome of this sequence number, and an earlier copy may have been applied.",
     "@error", "Quadraft-Outcome"},
    {"412", 412, "A conditional header does not hold, or the cluster's state forbids the request.",
     "@error", "Quadraft-Outcome"},
    {"413", 413, "The request is too large. Split it into smaller ones.", "@error",
     "Quadraft-Outcome"},
    {"415", 415, "The node does not support the body's media type or compression.", "@error"},
    {"422", 422,
     "The request would fail again: it exceeds a limit by itself, or its sequence number belongs "
     "to another update.",
     "@error", "Quadraft-Outcome"},
    {"429", 429, "A limit on concurrent work or on login attempts is reached. Retry later.",
     "@error", "Retry-After Quadraft-Outcome"},
    {"500", 500, "The node has failed in an unexpected way; its log says more.", "@error"},
    {"501", 501, "This version does not support what the request asks for.", "@error"},
    {"502", 502, "Another server that the request depends on has failed.", "@error"},
    {"503", 503, "The node cannot serve the request now and did nothing. Retry, here or elsewhere.",
     "@error", "Retry-After Quadraft-Outcome"},
    {"504", 504,
     "The time limit has passed. A write may or may not have been applied; in a session, the "
     "client can safely send it again.",
     "@error", "Quadraft-Outcome"},
    {"507", 507, "The disk is nearly full, so the cluster refuses to store more.", "@error",
     "Quadraft-Outcome"},
};

constexpr ResponseHeader kResponseHeaders[] = {
    {"Quadraft-Outcome", "'done'|'repeated'|'pending'|'none'|'unknown'",
     "What became of a write. With `done` it was applied, or with a 4xx status in a session "
     "refused for good. With `repeated` the response is that of an earlier copy in the session. "
     "With `pending` it waits for the commit of its transaction. "
     "With `none` it had no effect, and with `unknown` it may have been applied or may yet be."},
    {"Quadraft-Inserted", "integer",
     "The number of new quads. It is absent if the caller may not read the affected graphs."},
    {"ETag", "string", "The version of the target's content, for conditional requests."},
    {"Content-Encoding", "'gzip'|'zstd'", "The compression of the body, if it has one."},
    {"Location", "string", "The target of a redirect, or the IRI that the node gave a new graph."},
    {"Retry-After", "integer", "The number of seconds to wait before a retry."},
    {"WWW-Authenticate", "string", "An authentication scheme that the node accepts."},
};

}  // namespace

}  // namespace quadraft::node::openapi

namespace quadraft::node {

ApiPart CorePieces() {
  return {.parameters = openapi::kParameters,
          .bodies = openapi::kRequestBodies,
          .responses = openapi::kResponses,
          .headers = openapi::kResponseHeaders,
          .groups = openapi::kGroups,
          .placeholders = openapi::kPlaceholders};
}

}  // namespace quadraft::node
