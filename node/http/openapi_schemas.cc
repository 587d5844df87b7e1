// The JSON objects in requests and responses. openapi_pieces.h explains the notation.
#include "node/http/api_parts.h"

namespace quadraft::node::openapi {
namespace {

constexpr Schema kSchemas[] = {
    {"Problem", "An error (RFC 9457). `detail` says what is wrong, and `next` what to do about it.",
     "status:integer title:string detail:string next?:string"},

    // Queries and updates.
    {"SparqlForm",
     "A form with either a query or an update. It may also carry the other query parameters of the "
     "operation.",
     "query?:string update?:string"},
    {"SparqlResults", "The result of a SELECT query (`results`) or of an ASK query (`boolean`).",
     "head:ResultHead results?:ResultRows boolean?:boolean"},
    {"ResultHead", "The variables of a SELECT query.", "vars?:string[]"},
    {"ResultRows", "The solutions. Each maps its bound variables to their values.",
     "bindings:Term{}[]"},
    {"Term", "An RDF term. Only a triple term has an object as its `value`.",
     "type:'uri'|'literal'|'bnode'|'triple' value:string|Triple datatype?:string xml:lang?:string "
     "its:dir?:string"},
    {"Triple", "The parts of a triple term.", "subject:Term predicate:Term object:Term"},
    {"Plan",
     "An operator of a query plan. `ms` includes the time of its children, and `own_ms` does not. "
     "The children of a `fragment` are its shards, which alone have `shard`, `node`, `bytes` and "
     "`retries`.",
     "operator:string details:string expected_rows:number rows:integer ms:number own_ms:number "
     "memory_bytes:integer spilled_bytes:integer shard?:integer node?:integer bytes?:integer "
     "retries?:integer expected_seconds?:number replaced_plans?:integer "
     "has_estimate?:boolean children:Plan[]"},
    {"EstimatedPlan",
     "An operator of a plan that was not run. `expected_cost` counts the rows that the operator "
     "and its children are expected to touch.",
     "operator:string details:string expected_rows:number expected_cost:number "
     "expected_seconds?:number children:EstimatedPlan[]"},
    {"UpdateResult",
     "The effect of an update. The counts of quads are absent if the caller may not read the "
     "affected graphs. A dry run has no `log_index` and may have a `warning`.",
     "inserted?:integer deleted?:integer log_index?:integer warning?:string"},
    {"Session",
     "A new session. The cluster keeps the outcomes of at most `window` writes, and ends the "
     "session after `timeout_ms` without use.",
     "session:string window:integer timeout_ms:integer enrolled?:boolean"},
    {"RunningQuery",
     "A query that has been running for `ms` milliseconds. Only a caller who may read all graphs "
     "sees its rows, bytes and `progress`. That is the share of the expected rows that its scans "
     "have read, from 0 to 0.99, and is absent while no rows are expected.",
     "node?:integer id:integer ms:integer rows?:integer memory_bytes?:integer "
     "spilled_bytes?:integer "
     "progress?:number user?:string query:string"},
    {"SlowQuery",
     "A slow query or update. `ended` is in Unix seconds. Only a caller who may read all graphs "
     "sees its rows, bytes and plan.",
     "node?:integer ended:integer ms:integer rows?:integer memory_bytes?:integer "
     "spilled_bytes?:integer "
     "outcome:string query:string plan?:string"},
    {"QueryShapes",
     "The costliest shapes of the `nodes` that answered. `total` counts all their queries, and "
     "`evicted` those whose shapes they no longer keep. If `approximate` is true, an unlisted "
     "shape may cost more than the last listed one.",
     "nodes:integer missing:MissingNode[] approximate:boolean total:ShapeCounts "
     "evicted:ShapeCounts shapes:QueryShape[] predicates?:PredicateCost[]"},
    {"PredicateCost",
     "The sum of the listed shapes that have a predicate. `lookups` counts the calls whose only "
     "constant is its object, and that return all matches. `key_index` says that some dataset has "
     "such an index, or that one "
     "would pay.",
     "predicate:string counts:ShapeCounts lookups:integer key_index?:'exists'|'advised'"},
    {"QueryShape",
     "A query without its variable names and varying constants, with its counts from `nodes` "
     "nodes. The optional members are absent if the node that was asked for them did not send "
     "them.",
     "id:string nodes:integer counts:ShapeCounts shape?:string patterns?:ShapePattern[] "
     "joins?:ShapeJoin[] truncated?:boolean"},
    {"ShapeCounts",
     "The cost of a set of queries. Only a caller who may read all graphs sees its rows and bytes.",
     "calls:integer errors:integer time_us:integer max_time_us:integer rows?:integer "
     "moved_bytes?:integer moved_rows?:integer max_memory_bytes?:integer spilled_bytes?:integer"},
    {"ShapePattern", "A triple pattern, whose parts are written as in the text of its shape.",
     "subject:string predicate:string object:string"},
    {"ShapeJoin",
     "Two patterns that share a variable. `left` and `right` are indexes into `patterns`, from 0.",
     "left:integer left_position:'subject'|'predicate'|'object' right:integer "
     "right_position:'subject'|'predicate'|'object'"},
    {"ShapesReset", "The number of nodes that have reset their counts, and the other members.",
     "nodes:integer missing:MissingNode[]"},
    {"MissingNode", "A member that a result does not include.",
     "node:integer reason:'unreachable'|'unsupported'|'error' detail:string"},

    // The state of the cluster.
    {"Shard",
     "A shard. `buckets` has its first and its last hash bucket, and `bytes` is the size of one "
     "replica. Only its leader reports `lag`, the number of entries that the slowest replica is "
     "behind. `reads` and `writes` count since the nodes started; in a classic cluster they are "
     "this node's. The members after them appear in an elastic cluster, where the numbers are 0 if "
     "no replica has `reported`. `origin` is the id of the split or merge that produced the shard.",
     "shard:integer group:integer buckets:integer[] epoch:integer leader?:integer "
     "members:integer[] quads:integer bytes:integer lag?:integer open_transactions:integer "
     "reads:integer writes:integer voters?:integer[] reported?:boolean reads_per_second?:number "
     "writes_per_second?:number move?:Move cut?:Cut origin?:integer"},
    {"SubjectShard",
     "The shard that holds the quads of a subject. If the partitioner has families, that is the "
     "shard of its rdf:type, and `shards` lists those of all predicates.",
     "subject:string bucket:integer shard:integer leader?:integer shards?:integer[]"},
    {"Partitioner", "The rules by which quads get their buckets.",
     "by:'hash'|'prefix'|'range'|'locality'|'predicate'|'hybrid'|'subjects' segments?:integer "
     "splitters?:string[] prefixes?:integer[]{} families?:PredicateFamily[] redacted?:boolean "
     "groups?:integer table?:string"},
    {"PredicateFamily", "Predicates that share a range of buckets.",
     "buckets:integer predicates?:string[]"},
    {"Status",
     "The state of one node. The Raft members at the top describe the system shard. Only a caller "
     "who may read all graphs sees `quads` and `digest`. They and `sessions` describe the whole "
     "dataset; in an elastic cluster they are absent if some shard does not answer in two seconds. "
     "`left` means that the node has learned of its removal, so its Raft members are outdated.",
     "node:integer role:string witness?:boolean left?:boolean lease:'valid'|'none' "
     "leader?:integer term:integer "
     "commit_index:integer applied_index:integer last_index:integer shards:integer quads?:integer "
     "digest?:string groups:RaftGroup[] version:string commit?:string cluster?:string "
     "different_settings:DifferentSettings[] sessions?:SessionCounts local?:Holdings "
     "history?:HistoryMarks sagas?:SagaStatus ledgers?:LedgerStatus "
     "interactive_transactions:integer tls_groups?:string peer_groups?:string "
     "encryption?:string encryption_state?:string encryption_stalled?:boolean "
     "master_key_failing?:boolean "
     "privacy?:PrivacyStatus merges?:MergesStatus feed_consumers?:integer named_feeds?:integer "
     "datasets?:integer indexes_building?:IndexInProgress[]"},
    {"Holdings", "What a node of an elastic cluster holds itself.",
     "replicas:integer held_quads?:integer held_sessions:integer partitioner_change?:integer"},
    {"RaftGroup", "This node's replica of a Raft group. Only the leader reports `peers`.",
     "group:integer role:string leader?:integer term:integer commit_index:integer "
     "applied_index:integer last_index:integer log_begins_after:integer entries_in_memory:integer "
     "proposals_pending:integer leader_changes:integer sleeping:boolean peers?:Peer[]"},
    {"Peer", "The progress of another replica. `silent_ms` is the time since its last message.",
     "node:integer match:integer lag:integer takes_snapshot:boolean silent_ms:integer"},
    {"DifferentSettings", "The settings that must be equal on all nodes and differ on `node`.",
     "node:integer settings:string[]"},
    {"SessionCounts", "The numbers of open sessions and of the outcomes that they keep.",
     "open:integer outcomes:integer"},
    {"Cluster", "The state of all members, as `node` has collected it.",
     "node:integer leader?:integer quorum:boolean elastic?:boolean health:Health "
     "nodes:ClusterNode[]"},
    {"Health",
     "The verdict on the cluster. A `degraded` cluster serves all its data but lacks replicas, and "
     "an `unavailable` one fails some or all requests. Lost shards have no live majority. Stalled "
     "ones have no leader, or too few voters that have caught up. A cluster of 37 or more nodes "
     "lists at most 256 under-replicated shards.",
     "state:'well'|'degraded'|'unavailable' problems:HealthProblem[] lost_shards:integer[] "
     "stalled_shards:integer[] under_replicated_shards:integer[]"},
    {"HealthProblem", "One thing that is wrong, and what to do next. The worst is listed first.",
     "kind:'no_leader'|'restoring'|'lost_shards'|'stalled_shards'|'under_replicated_shards'|"
     "'system_voter_missing'|'full_disks'|'too_few_voters' what:string next:string"},
    {"ClusterNode",
     "One member. Most fields are absent if it does not answer; `error` says why. In an elastic "
     "cluster it has `held_quads`, those of its own replicas, in place of `quads` and `digest`.",
     "node:integer answers:boolean error?:string votes:boolean witness:boolean address?:string "
     "http?:string role?:string version?:string commit?:string uptime_s?:integer term?:integer "
     "commit_index?:integer applied_index?:integer lag?:integer quads?:integer digest?:string "
     "disk?:Disk memory_bytes?:integer queries_running?:integer draining?:boolean "
     "certificates?:Certificate[] held_quads?:integer"},
    {"Disk", "The disk that holds a node's data.",
     "free_bytes:integer total_bytes:integer read_only:boolean"},
    {"Certificate", "A certificate of a node. It expires at `ends`, in Unix seconds.",
     "name:string ends:integer"},
    {"Tasks", "The long tasks of the cluster. `unknown` lists the nodes that did not report.",
     "tasks:Task[] unknown?:integer[] jobs?:Job[]"},
    {"Job",
     "A background job on one node, with a run for each ledger, shard or the like. `failures` "
     "counts "
     "since the node started, and `failed` is the Unix second of the last. `key` names the run "
     "that "
     "had the `error`. Only an operator who may read all graphs sees these two.",
     "name:string what:string state:'idle'|'active'|'failing'|'stalled' node?:integer "
     "runs?:integer "
     "failures?:integer failed?:integer key?:string error?:string"},
    {"Task",
     "A long task. `done` and `total` count in `unit`, and `started` is in Unix seconds. A change "
     "of the members has an `id`.",
     "kind:string node:integer what:string done?:integer total?:integer unit:string "
     "started?:integer id?:integer cancellable?:boolean"},
    {"DryRun",
     "What a change would do, in sentences. A change that would be refused gets that error "
     "instead.",
     "dry_run:boolean effects:string[] warnings:string[]"},
    {"History", "Samples that are `step_s` seconds apart. The last is from `end`, in Unix seconds.",
     "step_s:integer end:integer series:Series[]"},
    {"Series", "The samples of one time series. A missing sample is null.",
     "name:string type:string labels:string{} values:any[]"},

    // Placement in an elastic cluster.
    {"Grown", "The elastic cluster, with `replicas` copies of each shard.",
     "replicas:integer shards:integer nodes:integer"},
    {"Nodes", "The nodes as `leader` sees them. Each shard should have `replicas` copies.",
     "leader:integer replicas:integer nodes:PlacedNode[]"},
    {"PlacedNode",
     "A node. It votes in `replicas` shards of `bytes` in all, and leads `leaders` of them. "
     "`silent_ms` is the age of its last report; without one, disk and load are absent. "
     "`disk_free_bytes` is what may be written before it refuses updates.",
     "node:integer state:'live'|'draining'|'decommissioning'|'silent'|'dead' "
     "decommissioning:boolean region?:string zone:string rack:string weight:integer "
     "address?:string "
     "system_voter:boolean replicas:integer leaders:integer bytes:integer silent_ms:integer "
     "disk_total_bytes?:integer disk_free_bytes?:integer reads_per_second?:number "
     "writes_per_second?:number"},
    {"Recovery",
     "The recovery of a shard on `node`, from the first of `replicas`. The `barred` nodes are "
     "decommissioned. Updates with a `log_index` below `whole_below` are whole. Some of the "
     "`open_transactions` may wait for the shards in `waits_for`, which have no majority either. "
     "Unless the list is `complete`, later updates may be torn that `torn` does not name.",
     "shard:integer state:'planned'|'starting'|'finishing'|'done' unix_s:integer node:integer "
     "replicas:SurvivingReplica[] barred:integer[] cancelled:string[] whole_below:integer "
     "open_transactions:integer waits_for:integer[] torn:TornTransaction[] complete:boolean"},
    {"SurvivingReplica",
     "A replica of a shard without a majority. Its log ends at index `last` with an entry of "
     "`term`, and `newest` is the `log_index` of its newest update.",
     "node:integer voter:boolean applied:integer committed:integer last:integer term:integer "
     "quads:integer newest:integer"},
    {"TornTransaction",
     "An update that the shards in `present` have, and those in `missing` lack. Without "
     "`log_index`, the other shards have forgotten whether it committed.",
     "transaction:string log_index?:integer present:integer[] missing:integer[] subjects:string[]"},
    {"Decommission",
     "A node that holds `replicas` shards of `bytes` in all. `blockers` says what keeps it from "
     "being emptied. Once it has left the cluster, `GET /nodes` no longer lists it.",
     "node:integer decommissioning:boolean replicas:integer bytes:integer blockers:string[]"},
    {"Repartition", "The present partitioner, and its changes.",
     "by:string shards:integer running?:RunningRepartition last?:EndedRepartition"},
    {"RunningRepartition",
     "A change of the partitioner into `shards` new shards. It has copied the `share` of the data "
     "from 0 to 1, and `waits_for` says why its last step failed. Times are in Unix seconds.",
     "id:integer shards:integer started:integer "
     "stage:'starting'|'copying'|'switching'|'thawing'|'cancelling' share:number "
     "abandoned_attempts:integer waits_for?:string"},
    {"EndedRepartition", "A change of the partitioner that has ended. Times are in Unix seconds.",
     "id:integer started:integer ended:integer outcome:'done'|'cancelled'|'failed' error?:string"},
    {"MoveBegun", "The id under which `GET /balance` lists the move.", "id:integer"},
    {"Balance",
     "The state of the placement. It is `balanced` if nothing runs or waits, and no node is "
     "leaving or newly silent. `nodes_wanted` suffices for the data and the load. "
     "`ended` and `ended_cuts` have the last 100 moves and cuts that the present leader has ended, "
     "oldest first. `oversized_shards` exceed `shard-quads` with a single bucket.",
     "balanced:boolean replicas:integer nodes:integer nodes_wanted:integer dead_nodes:integer "
     "under_replicated_shards:integer shards_without_majority:integer paused:string[] "
     "moves:Move[] waiting:Wait[] ended:Move[] shards:integer cuts:Cut[] ended_cuts:Cut[] "
     "hot_buckets:HotBucket[] oversized_shards:integer[]"},
    {"Move",
     "A move of a replica. Without `from` it adds a copy, and without `to` it drops one. Times are "
     "in Unix seconds. A running move has a `stage`, the shard's `bytes`, the `share` that is "
     "copied from 0 to 1, and in `waits_for` why its last step failed. An ended one has an "
     "`outcome`.",
     "id:integer shard:integer from?:integer to?:integer "
     "kind:'operator'|'copies'|'decommission'|'zone'|'disk'|'size'|'load'|'merge' started:integer "
     "stage?:'starting'|'copying'|'switching'|'finishing'|'cancelling' bytes?:integer "
     "received_bytes?:integer share?:number waits_for?:string outcome?:'done'|'cancelled' "
     "ended?:integer"},
    {"Cut",
     "A split of one shard, whose upper half begins with the bucket `at`, or a merge of two. Times "
     "are in Unix seconds. A running cut has a `stage`, the `share` of a split that is counted "
     "from "
     "0 to 1, and in `waits_for` why its last step failed. An ended one has an `outcome`, and "
     "either the shards that it has turned `into` or, if it has failed, an `error`.",
     "id:integer type:'split'|'merge' shards:integer[] at?:integer "
     "kind:'operator'|'size'|'load'|'merge' started:integer "
     "stage?:'starting'|'moving'|'counting'|'switching'|'thawing'|'cancelling' share?:number "
     "waits_for?:string outcome?:'done'|'cancelled'|'failed' into?:integer[] error?:string "
     "ended?:integer"},
    {"HotBucket", "A bucket with more requests than one node should serve. It cannot be split.",
     "bucket:integer shard:integer requests_per_second:number"},
    {"Wait", "Work that cannot begin now. Without `shard` it concerns the whole cluster.",
     "shard?:integer kind:string why:string"},

    // Alerts.
    {"Alerts", "The state of alerting. `evaluated_at` is in Unix seconds.",
     "evaluated_by?:integer evaluated_at?:integer warnings:string[] alerts:Alert[] "
     "silences:Silence[] receivers:Receiver[] rules:Rule[]"},
    {"Alert",
     "An alert. `since` is in Unix seconds, `told` lists the receivers that were notified, and "
     "`silence` is the id of a silence that matches.",
     "id:string name:string state:string since:integer value:string labels:string{} "
     "annotations:string{} told:string[] silence?:string"},
    {"Silence", "A silence. It lasts until `ends`, in Unix seconds.",
     "id:string match:string ends:integer by:string comment:string"},
    {"NewSilence", "`match` selects the alerts, and `for` is a duration such as `2h`.",
     "match:string for:string comment?:string"},
    {"Receiver", "A receiver of alerts. `error` says why the last delivery failed.",
     "name:string kind:string delivered:integer failed:integer error?:string"},
    {"Rule", "An alerting rule. `without_samples` lists the metrics it needs that have no samples.",
     "name:string expr:string for_s:integer error?:string without_samples?:string[]"},
    {"Delivery", "The node that sent a test alert, and the receiver that accepted it.",
     "node:integer receiver:string"},

    // Administration.
    {"Members",
     "The Raft configuration that `node` knows, from the log entry `index`. `removed` is true if "
     "that node has been removed.",
     "node:integer leader?:integer index:integer committed:boolean joint:boolean removed:boolean "
     "members:Member[]"},
    {"Member", "A member. Only the leader reports `match` and `silent_ms` of other members.",
     "id:integer votes:boolean witness?:boolean address?:string match?:integer silent_ms?:integer"},
    {"Setting", "A setting. `changes` says how it can be changed, and `says` describes it.",
     "name:string value:any origin:string default:any type:string changes:string says:string"},
    {"Reloaded", "The settings that have changed, and those whose new value needs a restart.",
     "changed:string[] need_restart:string[]"},
    {"Upgrade",
     "`formats` is the format version that the cluster writes, and `newest` is the highest that "
     "this program supports.",
     "program:string commit:string formats:integer newest:integer finalized:boolean "
     "members:UpgradeMember[]"},
    {"UpgradeMember",
     "A member and the highest format version that it is known to support. If it answers, `layout` "
     "is `bucketed`, `dense`, or `none` for a witness. With `needs_restart`, its next start "
     "converts its store. `obstacle` says why the store stays bucketed.",
     "node:integer speaks:integer layout?:string needs_restart?:boolean obstacle?:string"},
    {"Drain", "`leads` counts the Raft groups that the node still leads.",
     "draining:boolean leads:integer waits_for?:string"},
    {"Compaction",
     "A compaction of all nodes. `started` is in Unix seconds. If there was none, only `state` is "
     "present. `losses` names the sagas, triggers and batched updates that `force` has harmed.",
     "state:'none'|'running'|'done'|'failed' error?:string id?:integer erase?:boolean "
     "coordinator?:integer started?:integer attempt?:integer step?:string "
     "nodes?:NodeCompaction[] losses?:string[]"},
    {"NodeCompaction",
     "One node's part of a compaction. `done` and `total` describe the step and count in `unit`.",
     "node:integer state:'none'|'running'|'done'|'failed' error?:string step?:string "
     "done?:integer total?:integer unit?:string bytes_before?:integer bytes_after?:integer "
     "terms_forgotten?:integer"},
    {"BackupNoted", "The time of the last backup, in Unix seconds.", "last_backup:integer"},
    {"RestoreBegun",
     "`first_buckets` has the first bucket of each shard. With `verified`, an earlier attempt has "
     "written all quads.",
     "first_buckets:integer[] partitioner:Partitioner verified:boolean"},

    // Logins and accounts.
    {"Identity",
     "The caller. `name` is empty without a login, `proof` is the method of the login, and `code` "
     "says whether one-time codes are on. `csrf` is present in a browser's session, and `session` "
     "is the id of its login. `purposes` lists those for which the caller has grants.",
     "name:string rights:string[] proof?:string groups?:string[] roles?:string grants?:string[] "
     "code?:boolean csrf?:string session?:string purposes?:string[]"},
    {"NewPassword", "A new password. In a browser's session, `old` must be the current one.",
     "password:string old?:string"},
    {"CodeSetup", "A secret from an earlier response, and a current code made from it.",
     "secret?:string code?:string"},
    {"CodeSecret", "A TOTP secret in Base32, and the same as a URI for authenticator apps.",
     "secret:string uri:string"},
    {"Credentials", "A user's name and password, and a one-time code if the user has them on.",
     "user:string password:string code?:string"},
    {"CodeNeeded", "The password is right, but the login also needs a one-time code.",
     "error:string code:boolean"},
    {"Provider", "The OpenID Connect provider of the cluster.",
     "issuer:string client:string scope:string token_endpoint:string "
     "device_authorization_endpoint?:string"},
    {"Role", "A role. `says` describes what it allows.", "name:string says:string limits:Limits"},
    {"Limits",
     "The limits of a role: concurrent queries on each node, and the rows, memory and time of one "
     "query. A limit that is 0 or absent does not apply.",
     "queries?:integer rows?:integer memory_mb?:integer seconds?:integer"},
    {"Account",
     "A user, a group or a token. `password` and `code` say whether a user has a password and "
     "one-time codes. A token may act for a `user` and expire at `ends`, in Unix seconds; its "
     "secret `token` appears only when it is created. An unreadable account has only `name` and "
     "`error`.",
     "name:string role?:string grants?:string[] groups?:string[] password?:boolean code?:boolean "
     "user?:string ends?:integer token?:string error?:string"},
    {"UserChange",
     "Changes to a user; absent members keep their values. `code` can only be false, which turns "
     "one-time codes off.",
     "role?:string password?:string groups?:string[] code?:boolean"},
    {"GroupChange", "The role that the members of a group get.", "role?:string"},
    {"NewToken", "A token with a role. It may act for a `user` and expire after `days`.",
     "role?:string user?:string days?:integer"},
    {"Need",
     "A right that a query or an update needs. `graph` is absent if it may touch any graph, and "
     "`because` names the grant that decides.",
     "right:string graph?:string allowed:string because?:string"},
};

}  // namespace

}  // namespace quadraft::node::openapi

namespace quadraft::node {

ApiPart CoreSchemas() { return {.schemas = openapi::kSchemas}; }

}  // namespace quadraft::node
