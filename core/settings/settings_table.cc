// Every setting of a node. A new one needs a row here and a field in
// tools/cli/server/start_options.cc; docs/settings.md shows the table, and a test prints what it
// should have.
#include "core/settings/setting.h"

namespace quadraft {
namespace {

using enum SettingType;

constexpr uint64_t kMegabytesMax = uint64_t{1} << 30;

constexpr uint64_t kHistorySecondsMax = uint64_t{90} * 86400;

constexpr Setting kApplications[] = {
    {.name = "transaction-timeout",
     .type = kNumber,
     .standard = "300",
     .unit = "s",
     .min = 1,
     .max = 86400,
     .of_cluster = true,
     .while_running = true,
     .says = "How long a transaction over several requests may stay open; see transactions.md."},
    {.name = "max-transactions",
     .type = kNumber,
     .standard = "4096",
     .min = 1,
     .max = 1'000'000,
     .while_running = true,
     .says = "How many transactions over several requests may be open on this node."},
    {.name = "max-consumers",
     .type = kNumber,
     .standard = "1024",
     .min = 1,
     .max = 1'000'000,
     .while_running = true,
     .says = "How many consumers of the change feed and live queries this node serves at once."},
    {.name = "feed-hold",
     .type = kNumber,
     .standard = "86400",
     .unit = "s",
     .min = 1,
     .max = kHistorySecondsMax,
     .of_cluster = true,
     .while_running = true,
     .says = "How long the replicas keep the changes that a named feed or a trigger has not "
             "acknowledged; see feeds.md."},
    {.name = "saga-allow",
     .type = kList,
     .of_cluster = true,
     .while_running = true,
     .says = "The URLs that the steps of sagas may call. It works like load-allow; see sagas.md."},
};

constexpr Setting kPlaces[] = {
    {.name = "node",
     .type = kNumber,
     .standard = "0",
     .min = 1,
     .max = ~uint64_t{0},
     .says = "This node's number, from 1."},
    {.name = "peers",
     .says = "The addresses for traffic between nodes: 1=HOST:PORT,2=HOST:PORT,... The founders "
             "list each other. Addresses that the cluster records later take precedence."},
    {.name = "listen",
     .says = "The HOST:PORT at which other nodes reach this one (default: its entry in peers). "
             "With advertise, it is only the address to listen on."},
    {.name = "advertise",
     .says = "The HOST:PORT that other nodes use, if it differs from the address that this node "
             "listens on. A host name is resolved at each connection."},
    {.name = "bind",
     .says = "The HOST:PORT to listen on for other nodes, if it differs from listen, the address "
             "that they use."},
    {.name = "pin-peers",
     .type = kSwitch,
     .standard = "false",
     .says = "Use the addresses in peers even if the cluster records others (for proxies and "
             "address translation)."},
    {.name = "http", .says = "HOST:PORT for SPARQL, Graph Store, health and metrics."},
    {.name = "data", .says = "Folder of this node's data."},
    {.name = "discover",
     .type = kList,
     .says = "Where to look for the other nodes: dns:NAME:PORT, srv:NAME, consul:SERVICE, mdns, "
             "ec2:TAG=VALUE:PORT or exec:PROGRAM; see discovery.md."},
    {.name = "consul-address",
     .says =
         "The URL of the Consul agent for discover. Without it, the node uses CONSUL_HTTP_ADDR, "
         "or else the agent on this machine."},
    {.name = "consul-token-file",
     .says = "File with the ACL token for Consul. Without it, the node uses CONSUL_HTTP_TOKEN_FILE "
             "or CONSUL_HTTP_TOKEN."},
    {.name = "ec2-endpoint",
     .says = "The URL of the EC2 API for discover. Without it, the node uses the endpoint of the "
             "AWS configuration, or else that of the AWS region."},
    {.name = "cluster-name",
     .standard = "quadraft",
     .says = "The cluster's name, which must be the same on all nodes. Nodes with another cluster "
             "name are refused."},
};

constexpr Setting kTls[] = {
    {.name = "tls-cert",
     .says = "PEM file with this node's certificate (`quadraft cert` creates one). With it, the "
             "http address serves HTTPS."},
    {.name = "tls-key", .says = "PEM file with the private key of tls-cert."},
    {.name = "tls-client-ca",
     .says = "PEM file of a certificate authority. The node serves only clients with a certificate "
             "that it signed."},
    {.name = "tls-client-cert",
     .standard = "required",
     .choices = "required, optional",
     .says = "Whether tls-client-ca requires a certificate. With optional, clients without one are "
             "also served, and log in another way."},
    {.name = "tls-crl",
     .says = "PEM file with the revocation lists of tls-client-ca (`quadraft cert revoke` creates "
             "one). Clients with a revoked certificate are refused."},
    {.name = "peer-ca",
     .says = "PEM file of a certificate authority, the same on all nodes. With it, the nodes use "
             "TLS between them and trust only certificates that it signed."},
    {.name = "peer-cert",
     .says = "PEM file with the certificate that this node presents to other nodes, as both server "
             "and client (default: tls-cert)."},
    {.name = "peer-key", .says = "PEM file with the private key of peer-cert."},
    {.name = "peer-crl",
     .says = "PEM file with the revocation lists of peer-ca, the same on all nodes. Nodes with a "
             "revoked certificate are refused."},
    {.name = "peer-strict",
     .type = kSwitch,
     .standard = "false",
     .says = "With peer-ca, accept a certificate only from the node whose number (node:3) or host "
             "it names. A certificate that names numbers is always checked this way."},
    {.name = "peer-plain-too",
     .type = kSwitch,
     .standard = "false",
     .says = "With peer-ca, also talk to nodes that do not use TLS yet. Use it while a cluster "
             "migrates to TLS."},
    {.name = "tls-ca",
     .says = "PEM file with the certificate authorities that SERVICE and LOAD trust for HTTPS "
             "(default: the system's)."},
#include "core/settings/connection_settings.inc"
};

constexpr Setting kResources[] = {
    {.name = "cache-mb",
     .type = kNumber,
     .standard = "256",
     .unit = "MB",
     .max = kMegabytesMax,
     .says =
         "The cache of stored and decoded blocks; at most a quarter of the memory. If it is not "
         "set, the cache grows from the default to a quarter of the memory beyond 1 GB. 0 "
         "turns the cache off."},
    {.name = "background-workers",
     .type = kNumber,
     .standard = "0",
     .max = 64,
     .says = "Jobs of the store, such as merges of runs, that may run at a time (0: half of the "
             "cores of this machine or its control group, between 1 and 8)."},
#include "core/settings/disk_settings.inc"
    {.name = "query-threads",
     .type = kNumber,
     .standard = "0",
     .max = 256,
     .says = "Threads that one query may use at a time (0: as many as this machine or its control "
             "group has cores). All queries share the threads beyond their first."},
    {.name = "io-threads",
     .type = kNumber,
     .standard = "0",
     .max = 64,
     .says = "Threads that serve the clients' sockets and TLS under load, the event loop included "
             "(0: the loop alone below 4 cores, and otherwise the loop and half as many threads as "
             "cores, up to 4); see threads.md."},
    {.name = "cpus",
     .says = "The CPUs that the node runs on, as a list such as 0-7,16-23, core:0-7, package:0 or "
             "numa:1 (default: all that it is started with)."},
    {.name = "loop-cpus",
     .says = "The CPUs that the event loop has for itself, as a list like that of cpus. All other "
             "threads keep off them."},
    {.name = "numa-memory",
     .standard = "default",
     .choices = "default, local, interleave",
     .says = "Where memory comes from: as the system decides, preferably from the NUMA nodes of "
             "cpus, or from all of those in turn."},
    {.name = "query-memory-mb",
     .type = kNumber,
     .standard = "1024",
     .unit = "MB",
     .max = kMegabytesMax,
     .of_cluster = true,
     .while_running = true,
     .says = "Memory that one query may take."},
    {.name = "queries-memory-mb",
     .type = kNumber,
     .standard = "0",
     .unit = "MB",
     .max = kMegabytesMax,
     .says = "Memory that all queries together may use (0: derived from the memory of this machine "
             "or the limit of its control group)."},
    {.name = "query-spill-mb",
     .type = kNumber,
     .standard = "4096",
     .unit = "MB",
     .max = kMegabytesMax,
     .of_cluster = true,
     .while_running = true,
     .says =
         "Disk space that one query may use for data that does not fit in its memory; 0: none."},
    {.name = "query-learning",
     .type = kSwitch,
     .standard = "true",
     .while_running = true,
     .says = "The planner corrects its estimates by the rows of earlier queries, and replaces a "
             "plan that turns out far too costly."},
    {.name = "query-pushdown",
     .type = kSwitch,
     .standard = "true",
     .of_cluster = true,
     .while_running = true,
     .says = "Shards on other nodes evaluate parts of a query. Otherwise they only send quads."},
    {.name = "query-relay",
     .type = kSwitch,
     .standard = "true",
     .of_cluster = true,
     .while_running = true,
     .says = "A node that lacks a shard passes whole queries to one that holds all shards."},
    {.name = "query-joins",
     .standard = "auto",
     .choices = "auto, central, owner, hash, broadcast",
     .of_cluster = true,
     .while_running = true,
     .says = "Where joins over remote shards run. With auto, their size decides, and with central "
             "the asking node runs them. The other values force one way to distribute them."},
    {.name = "fragment-cache-mb",
     .type = kNumber,
     .standard = "32",
     .unit = "MB",
     .max = kMegabytesMax,
     .of_cluster = true,
     .while_running = true,
     .says = "Memory in which a node caches the shards' answers to its queries; 0: none."},
    {.name = "spill-mb",
     .type = kNumber,
     .standard = "16384",
     .unit = "MB",
     .max = kMegabytesMax,
     .says = "Disk space that all queries together may use."},
    {.name = "retention",
     .type = kNumber,
     .standard = "10000",
     .unit = "updates",
     .min = 100,
     .max = 1'000'000'000,
     .of_cluster = true,
     .while_running = true,
     .says = "The number of updates for which deleted quads stay on disk. An incremental backup is "
             "possible if the last backup is at most this many updates old."},
    {.name = "convert-storage",
     .type = kSwitch,
     .standard = "true",
     .says = "Convert a store of an older program to the dense layout at the first start after "
             "`quadraft upgrade finalize`. If this is false, the node keeps the old layout."},
    {.name = "scrub-days",
     .type = kNumber,
     .standard = "7",
     .unit = "days",
     .max = 365,
     .says = "How often the node reads all its data, to find disk corruption while other nodes "
             "still have a good copy; 0: never."},
    {.name = "scrub-mb",
     .type = kNumber,
     .standard = "4",
     .unit = "MB a second",
     .min = 1,
     .max = 4096,
     .says = "How fast the scrub reads the disk."},
    {.name = "query-timeout",
     .type = kNumber,
     .standard = "60",
     .unit = "s",
     .max = 1'000'000'000,
     .of_cluster = true,
     .while_running = true,
     .says = "The time limit for a query, unless the request sets its own, and for evaluating an "
             "update."},
    {.name = "max-queries",
     .type = kNumber,
     .standard = "512",
     .min = 1,
     .max = 100'000,
     .while_running = true,
     .says = "The most queries that run or wait on this node; further ones get 429. Up to 512 "
             "more short look-ups are admitted."},
    {.name = "slow-query",
     .type = kNumber,
     .standard = "1000",
     .unit = "ms",
     .max = 1'000'000'000,
     .of_cluster = true,
     .while_running = true,
     .says = "Queries and updates that take at least this long count as slow. The slowest hundred "
             "are kept for an hour; see `quadraft queries --slow`."},
    {.name = "batch-updates",
     .type = kSwitch,
     .standard = "true",
     .of_cluster = true,
     .while_running = true,
     .says = "A busy node commits small concurrent updates together, with one "
             "timestamp. Turn it off if each update needs a commit of its own."},
};

constexpr Setting kLeading[] = {
    {.name = "founders",
     .says = "The peers that are founders of the cluster, such as 1,2,3 (default: all)."},
    {.name = "shards",
     .type = kNumber,
     .standard = "0",
     .max = 1024,
     .says = "The number of shards of a new cluster, each with its own leader. It must be the same "
             "on all founders; a joining node learns it from the cluster (0: the number in the "
             "data folder, or one for a new cluster). An elastic cluster changes it later."},
    {.name = "priority",
     .type = kNumber,
     .standard = "100",
     .max = 1000,
     .says = "This node's priority for leadership. With 0, it leads only if no other node can."},
    {.name = "lease-reads",
     .type = kSwitch,
     .standard = "false",
     .says = "Let the leader answer linearizable reads without contacting other nodes. This is "
             "correct only if no node's monotonic clock drifts by more than clock-drift-ppm, and "
             "no hypervisor pauses a machine together with its clock."},
    {.name = "clock-drift-ppm",
     .type = kNumber,
     .standard = "100000",
     .unit = "ppm",
     .max = 500'000,
     .says = "How much faster or slower than true time a monotonic clock may run (for lease-reads "
             "and max-staleness)."},
    {.name = "join",
     .type = kSwitch,
     .standard = "false",
     .says = "Join an existing cluster instead of founding one. The node waits until `quadraft "
             "member add` names it."},
    {.name = "witness",
     .type = kSwitch,
     .standard = "false",
     .says = "With join and an empty folder, run as a witness, which keeps the log and votes, but "
             "holds no data and answers no queries."},
    {.name = "founding-witness",
     .type = kNumber,
     .standard = "0",
     .max = ~uint64_t{0},
     .says = "The founder that is a witness (0: none). It must be the same on all founders."},
};

constexpr Setting kPlacement[] = {
    {.name = "replicas",
     .type = kNumber,
     .standard = "0",
     .max = 7,
     .of_cluster = true,
     .while_running = true,
     .says = "How many nodes hold each shard; 0: every node holds everything. As a flag it "
             "founds an elastic cluster, and `quadraft config set` changes it in one."},
    {.name = "partitioner",
     .says = "How a cluster that is founded with --replicas places quads: hash (the default), "
             "prefix:SEGMENTS, predicate:FAMILIES, or the file of a plan. See partitioning.md."},
    {.name = "region",
     .says = "The node's region, which is a group of zones that may fail together. The copies of a "
             "shard go to different regions first; see regions.md."},
    {.name = "preferred-regions",
     .type = kList,
     .of_cluster = true,
     .while_running = true,
     .says =
         "The regions whose nodes should lead, with the best one first. Each shard keeps a copy "
         "in the first one."},
    {.name = "zone",
     .says = "The node's failure domain, such as a data center. The copies of a shard go to "
             "different zones."},
    {.name = "rack", .says = "The node's rack. Copies that share a zone go to different racks."},
    {.name = "weight",
     .type = kNumber,
     .standard = "100",
     .max = 10000,
     .says = "The node's share of the data, relative to the other nodes; 0: it holds no shard."},
    {.name = "dead-after",
     .type = kNumber,
     .standard = "300",
     .unit = "s",
     .min = 1,
     .max = 1'000'000'000,
     .of_cluster = true,
     .while_running = true,
     .says = "How long a node may be silent before its replicas are rebuilt on other nodes."},
    {.name = "target-load",
     .type = kNumber,
     .standard = "60",
     .unit = "percent",
     .max = 100,
     .of_cluster = true,
     .while_running = true,
     .says = "An elastic cluster wants enough nodes to keep their processors this busy on average; "
             "0: the number of nodes that it wants follows only the data."},
    {.name = "shard-quads",
     .type = kNumber,
     .standard = "10000000",
     .min = 10,
     .max = 1'000'000'000'000,
     .of_cluster = true,
     .while_running = true,
     .says = "An elastic cluster splits a shard that has more quads than this."},
    {.name = "shard-load",
     .type = kNumber,
     .standard = "500",
     .max = 1'000'000'000,
     .of_cluster = true,
     .while_running = true,
     .says = "An elastic cluster splits a shard that has more requests a second than this, and "
             "more than one node's share; 0: it never splits for load."},
    {.name = "merge-after",
     .type = kNumber,
     .standard = "3600",
     .unit = "s",
     .min = 1,
     .max = 1'000'000'000,
     .of_cluster = true,
     .while_running = true,
     .says = "How long two neighbouring shards must stay small and quiet before they are merged."},
    {.name = "move-mb",
     .type = kNumber,
     .standard = "0",
     .unit = "MB a second",
     .max = kMegabytesMax,
     .of_cluster = true,
     .while_running = true,
     .says = "How fast one node may send moves, snapshots and backups together; 0: no limit."},
    {.name = "history",
     .type = kNumber,
     .standard = "300",
     .unit = "s",
     .max = kHistorySecondsMax,
     .of_cluster = true,
     .while_running = true,
     .says = "How long the replicas keep old versions for reads of the past, diffs, feeds and "
             "backups; see history.md."},
};

constexpr Setting kOtherServers[] = {
    {.name = "service-allow",
     .type = kList,
     .of_cluster = true,
     .while_running = true,
     .says = "The IRIs of the SPARQL endpoints that SERVICE may query. IRI=http://HOST:PORT/PATH "
             "sends the requests to that URL instead. It must be the same on all nodes."},
    {.name = "load-allow",
     .type = kList,
     .of_cluster = true,
     .while_running = true,
     .says = "The documents that LOAD may fetch. An IRI that ends in '/' allows everything below "
             "it. Otherwise it works like service-allow."},
    {.name = "remote-logins",
     .says =
         "File with the credentials that SERVICE, LOAD and sagas send to other servers, one per "
         "line: URL basic NAME:PASSWORD, or URL bearer TOKEN. A URL that ends in '/' "
         "covers everything below it."},
    {.name = "load-folder",
     .says = "Folder whose files LOAD <file:///...> may read, on whichever node leads."},
    {.name = "cors-origin",
     .standard = "none",
     .of_cluster = true,
     .while_running = true,
     .says = "Origins whose pages may read answers in a browser, comma-separated. Use * to allow "
             "all origins, or none to allow no origin."},
    {.name = "always-search",
     .type = kSwitch,
     .standard = "false",
     .of_cluster = true,
     .while_running = true,
     .says = "A predicate such as text:query searches even if stored quads have it. Otherwise it "
             "then matches those quads."},
    {.name = "compact-after-peer-erasures",
     .type = kSwitch,
     .standard = "false",
     .of_cluster = true,
     .while_running = true,
     .says = "An erasure from another site of a mergeable graph starts a compaction here, which "
             "ends the history and the open transactions of all datasets."},
    {.name = "enforce-shapes",
     .type = kSwitch,
     .standard = "true",
     .of_cluster = true,
     .while_running = true,
     .says = "Storing quads in rdf4j:SHACLShapeGraph makes the cluster enforce them as shapes. "
             "Turn it off beforehand if that must stay an ordinary graph."},
    {.name = "entailment",
     .standard = "none",
     .choices = "none, rdfs, owl2-rl",
     .of_cluster = true,
     .while_running = true,
     .says = "The inference under which queries and the WHERE of updates match, unless a request "
             "has the parameter entailment or infer=false."},
    {.name = "union-default-graph",
     .type = kSwitch,
     .standard = "false",
     .of_cluster = true,
     .while_running = true,
     .says = "Queries see the merge of all graphs where they do not say FROM or GRAPH; the same on "
             "all nodes."},
    {.name = "union-in-updates",
     .type = kSwitch,
     .standard = "false",
     .of_cluster = true,
     .while_running = true,
     .says = "With union-default-graph, the WHERE of an update sees the merge of all graphs, too; "
             "the same on all nodes."},
};

constexpr Setting kLog[] = {
    {.name = "log-level",
     .standard = "info",
     .choices = "debug, info, warning, error",
     .while_running = true,
     .says = "The lowest severity that is logged."},
    {.name = "log-format",
     .standard = "text",
     .choices = "text, json",
     .while_running = true,
     .says = "Whether each log line is plain text or a JSON object."},
    {.name = "log-file",
     .while_running = true,
     .says = "File that the log goes to, instead of standard error. When it is moved away, a new "
             "one is created."},
    {.name = "stop-delay",
     .type = kNumber,
     .standard = "0",
     .unit = "s",
     .max = 3600,
     .while_running = true,
     .says = "How long a stopping node keeps serving while it reports that it is not ready, so "
             "that load balancers send clients elsewhere."},
    {.name = "stop-grace",
     .type = kNumber,
     .standard = "60",
     .unit = "s",
     .min = 1,
     .max = 86'400,
     .while_running = true,
     .says = "How long running requests may take to finish after stop-delay."},
};

constexpr Setting kAccess[] = {
    {.name = "auth",
     .standard = "none",
     .choices = "none, required",
     .of_cluster = true,
     .while_running = true,
     .says = "With required, every request except a health check needs a login and the matching "
             "right. See security.md."},
    {.name = "insecure",
     .type = kSwitch,
     .standard = "false",
     .says = "Suppress the warning that every client that reaches this node has full access."},
#include "core/settings/compliance_settings.inc"
#include "core/settings/privacy_settings.inc"
#include "core/settings/sealing_settings.inc"
};

constexpr Setting kLogins[] = {
    {.name = "jwt-issuer",
     .says = "The identity provider whose tokens log users and programs in, as named in their iss "
             "claim."},
    {.name = "jwt-audience",
     .type = kList,
     .says = "The accepted audiences. A token's aud claim must name one of them."},
    {.name = "jwt-keys",
     .says = "The URL of the identity provider's keys (JWKS); default: the URL in its OpenID "
             "document."},
    {.name = "jwt-algorithms",
     .type = kList,
     .says = "The accepted signature algorithms: RS256, ES256, ...; default: all that are safe."},
    {.name = "jwt-name", .standard = "sub", .says = "The claim that names the user."},
    {.name = "jwt-groups", .standard = "groups", .says = "The claim that lists the user's groups."},
    {.name = "oidc-client",
     .says = "The client id under which the identity provider knows this cluster: people log in "
             "there, with a browser or `quadraft login`."},
    {.name = "oidc-client-secret-file",
     .says = "File whose first line is the client's secret; default: it has none."},
    {.name = "oidc-scope",
     .type = kList,
     .says = "Scopes that a login asks for besides openid; default: those of profile, email and "
             "groups that the provider lists."},
    {.name = "ldap-server",
     .type = kList,
     .says = "The LDAP servers that check passwords, tried in turn: ldaps://HOST, or ldap://HOST, "
             "which uses StartTLS."},
    {.name = "ldap-ca",
     .says = "PEM file with the certificate authorities to trust for LDAP servers (default: the "
             "system's)."},
    {.name = "ldap-plain",
     .type = kSwitch,
     .standard = "false",
     .says = "Use ldap:// without TLS, which sends passwords unencrypted."},
    {.name = "ldap-user-dn",
     .says = "The DN of a user's entry, such as uid={user},ou=people,dc=example,dc=org. Without "
             "it, the node searches for the entry."},
    {.name = "ldap-user-base", .says = "The base DN of the search for a user's entry."},
    {.name = "ldap-user-filter",
     .standard = "(uid={user})",
     .says = "The filter that finds a user's entry."},
    {.name = "ldap-user-attribute",
     .standard = "uid",
     .says = "The attribute that holds the user name to which grants refer."},
    {.name = "ldap-service-dn",
     .says = "The account that searches the directory (default: searches are anonymous)."},
    {.name = "ldap-service-password-file",
     .says = "File whose first line is the password of ldap-service-dn."},
    {.name = "ldap-group-base",
     .says = "The base DN of the search for groups (default: users have no groups)."},
    {.name = "ldap-group-filter",
     .standard = "(member={dn})",
     .says = "The filter that finds a user's groups."},
    {.name = "ldap-group-attribute",
     .standard = "cn",
     .says = "The attribute that holds a group's name."},
    {.name = "kerberos-keytab",
     .says =
         "File with the keys of this service. With it, users can log in with Kerberos tickets."},
    {.name = "kerberos-service",
     .says = "The service principal, HTTP/HOST@REALM (default: any principal in the keytab)."},
    {.name = "kerberos-realm",
     .type = kList,
     .says = "Realms whose users go by their short names."},
    {.name = "auth-command",
     .says = "A shell command that judges passwords and tokens which the cluster does not know. It "
             "reads them on its standard input. See logins.md."},
    {.name = "auth-proxy",
     .type = kList,
     .says = "The names in the client certificates of proxies that may name a request's user in a "
             "header. It needs tls-client-ca. See logins.md."},
    {.name = "auth-proxy-user-header",
     .standard = "X-Forwarded-User",
     .says = "The header in which a proxy of auth-proxy names the user."},
    {.name = "auth-proxy-groups-header",
     .says = "The header in which a proxy of auth-proxy lists the user's groups, separated by "
             "commas (default: none is believed)."},
};

constexpr Setting kAudit[] = {
    {.name = "audit",
     .standard = "none",
     .choices = "none, changes, all",
     .says = "What the audit log records: changes of data, rights, members and settings; or reads "
             "as well. See audit.md."},
    {.name = "audit-text",
     .type = kSwitch,
     .standard = "false",
     .says = "Records hold the text of queries and updates, and not only its fingerprint."},
    {.name = "audit-days",
     .type = kNumber,
     .standard = "90",
     .unit = "days",
     .min = 1,
     .max = 3650,
     .says = "How long the files of the audit log are kept."},
    {.name = "audit-must",
     .type = kSwitch,
     .standard = "false",
     .says = "Answer a request only after its audit record is on disk, and refuse the request if "
             "there is no room for the record."},
    {.name = "audit-sign-every",
     .type = kNumber,
     .standard = "60",
     .unit = "seconds",
     .min = 1,
     .max = 3600,
     .says = "How often the node signs its newest record. Changes to later records cannot be "
             "detected."},
    {.name = "audit-syslog",
     .says = "HOST:PORT (TCP) or tls://HOST:PORT that gets a copy of each record (RFC 5424)."},
    {.name = "audit-syslog-bytes",
     .type = kNumber,
     .standard = "8000",
     .unit = "bytes",
     .min = 2048,
     .max = 2097152,
     .says = "The longest message that the syslog server takes. Longer records are shortened in "
             "the copy."},
    {.name = "audit-webhook",
     .says = "The URL that receives copies of the records by POST, batched in a JSON array."},
};

constexpr Setting kWatching[] = {
    {.name = "alert-rules",
     .type = kList,
     .while_running = true,
     .says = "Files of alerting rules in Prometheus format, which replace the built-in rules "
             "unless the list includes `standard`. See alerts.md."},
    {.name = "alert-receivers",
     .while_running = true,
     .says =
         "File that lists the receivers of alerts. Without it, alerts are only logged and shown."},
    {.name = "health-checks",
     .while_running = true,
     .says = "File with ASK queries and rules that must hold for this node to be ready; see "
             "health-checks.md."},
    {.name = "trace-endpoint",
     .says = "The URL that receives traces by OTLP over HTTP. Its path defaults to /v1/traces. See "
             "traces.md."},
    {.name = "trace-headers",
     .says = "File with headers for trace-endpoint, such as an API key, one NAME: VALUE per line."},
    {.name = "trace-ppm",
     .type = kNumber,
     .standard = "10000",
     .unit = "ppm",
     .max = 1'000'000,
     .says = "How many of a million requests without a traceparent header are traced."},
};

constexpr SettingGroup kTable[] = {
    {"Places", kPlaces},
    {"TLS", kTls},
    {"Access control", kAccess},
    {"External logins", kLogins},
    {"Audit", kAudit},
    {"Alerts and traces", kWatching},
    {"Resources", kResources},
    {"Founding and leading", kLeading},
    {"Placement in an elastic cluster", kPlacement},
    {"Other servers, and how queries see the data", kOtherServers},
    {"Transactions, feeds and sagas", kApplications},
    {"Log and stopping", kLog},
};

}  // namespace

std::span<const SettingGroup> SettingsTable() { return kTable; }

}  // namespace quadraft
