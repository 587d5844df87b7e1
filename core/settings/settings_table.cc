// Every setting of a node. A new one needs a row here and a field in
// tools/cli/server/start_options.cc; docs/settings.md shows the table, and a test prints what it
// should have.
#include "core/settings/setting.h"

namespace quadraft {
namespace {

using enum SettingType;

constexpr uint64_t kMegabytesMax = uint64_t{1} << 30;

constexpr Setting kPlaces[] = {
    {.name = "node",
     .type = kNumber,
     .standard = "0",
     .min = 1,
     .max = ~uint64_t{0},
     .says = "This node's number, from 1."},
    {.name = "peers",
     .says = "Where the nodes talk to each other: 1=HOST:PORT,2=HOST:PORT,... The founders name "
             "each other; what the cluster knows later counts more."},
    {.name = "listen",
     .says = "HOST:PORT at which the other nodes reach this one (default: as peers says). With "
             "advertise it is only what is listened at."},
    {.name = "advertise",
     .says = "HOST:PORT that the others are told, where it is another than what this node listens "
             "at. A name stays one: whoever connects looks it up anew."},
    {.name = "bind",
     .says =
         "HOST:PORT to listen at for the other nodes, where listen says how they reach this one."},
    {.name = "pin-peers",
     .type = kSwitch,
     .standard = "false",
     .says =
         "Reach nodes as peers says, whatever the cluster says (proxies, translated addresses)."},
    {.name = "http", .says = "HOST:PORT for SPARQL, Graph Store, health and metrics."},
    {.name = "data", .says = "Folder of this node's data."},
    {.name = "discover",
     .type = kList,
     .says = "Where to look for the other nodes: dns:NAME:PORT (all its addresses), srv:NAME (SRV "
             "records), exec:PROGRAM (prints HOST:PORT a line); see discovery.md."},
    {.name = "cluster-name",
     .standard = "quadraft",
     .says = "Nodes of a cluster with another name are refused; the same on all nodes."},
};

constexpr Setting kTls[] = {
    {.name = "tls-cert",
     .says =
         "PEM file: this node's certificate; http speaks https then (`quadraft cert` makes one)."},
    {.name = "tls-key", .says = "PEM file: its key."},
    {.name = "tls-client-ca",
     .says = "PEM file: only clients with a certificate that this authority signed are answered."},
    {.name = "tls-client-cert",
     .standard = "required",
     .choices = "required, optional",
     .says = "With tls-client-ca; optional: clients without a certificate are answered, too, and "
             "log in otherwise."},
    {.name = "tls-crl",
     .says = "PEM file: revocation lists of tls-client-ca; clients whose certificate is in one are "
             "refused (`quadraft cert revoke` makes one)."},
    {.name = "peer-ca",
     .says = "PEM file: the nodes talk by TLS, and believe only certificates that this authority "
             "signed; the same on all nodes."},
    {.name = "peer-cert",
     .says = "PEM file: the certificate that this node shows to the other nodes, for servers and "
             "clients (default: tls-cert)."},
    {.name = "peer-key", .says = "PEM file: its key."},
    {.name = "peer-crl",
     .says =
         "PEM file: revocation lists of peer-ca; nodes whose certificate is in one are refused; "
         "the same on all nodes."},
    {.name = "peer-strict",
     .type = kSwitch,
     .standard = "false",
     .says = "With peer-ca: a certificate speaks only for the node whose number (node:3) or host "
             "it names; one that names numbers always does."},
    {.name = "peer-plain-too",
     .type = kSwitch,
     .standard = "false",
     .says = "With peer-ca, while a cluster goes over to TLS: nodes that do not speak it yet are "
             "talked to, too."},
    {.name = "tls-ca",
     .says = "PEM file: the authorities that SERVICE and LOAD believe at https addresses (default: "
             "the system's)."},
};

constexpr Setting kResources[] = {
    {.name = "cache-mb",
     .type = kNumber,
     .standard = "256",
     .unit = "MB",
     .max = kMegabytesMax,
     .says =
         "The cache of stored and decoded blocks; at most a quarter of the memory. If it is not "
         "set, the cache grows from the default to a sixteenth of the memory, up to 512 MB. 0 "
         "turns the cache off."},
    {.name = "background-workers",
     .type = kNumber,
     .standard = "0",
     .max = 64,
     .says = "Jobs of the store, such as merges of runs, that may run at a time (0: half of the "
             "cores of this machine or its control group, between 1 and 8)."},
    {.name = "query-threads",
     .type = kNumber,
     .standard = "0",
     .max = 256,
     .says = "Threads that one query may use at a time (0: as many as this machine or its control "
             "group has cores). All queries share the threads beyond their first."},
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
     .says = "Memory that all queries together may take (0: made from what this machine has or its "
             "control group allows)."},
    {.name = "query-spill-mb",
     .type = kNumber,
     .standard = "4096",
     .unit = "MB",
     .max = kMegabytesMax,
     .of_cluster = true,
     .while_running = true,
     .says = "Disk that one query may take for what its memory does not hold; 0: none."},
    {.name = "query-pushdown",
     .type = kSwitch,
     .standard = "true",
     .of_cluster = true,
     .while_running = true,
     .says = "Shards on other nodes evaluate parts of a query. Otherwise they only send quads."},
    {.name = "fragment-cache-mb",
     .type = kNumber,
     .standard = "32",
     .unit = "MB",
     .max = kMegabytesMax,
     .of_cluster = true,
     .while_running = true,
     .says = "Memory in which a node keeps what shards have answered to its queries; 0: none."},
    {.name = "spill-mb",
     .type = kNumber,
     .standard = "16384",
     .unit = "MB",
     .max = kMegabytesMax,
     .says = "Disk that all queries together may take."},
    {.name = "retention",
     .type = kNumber,
     .standard = "10000",
     .unit = "updates",
     .min = 100,
     .max = 1'000'000'000,
     .of_cluster = true,
     .while_running = true,
     .says = "For how many updates deleted quads are kept on disk: a backup of changes is possible "
             "as long as the last one is not further back."},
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
     .says = "Everything on the disk is read once in so long, to find what the disk has damaged "
             "while others still have it; 0: never."},
    {.name = "scrub-mb",
     .type = kNumber,
     .standard = "4",
     .unit = "MB a second",
     .min = 1,
     .max = 4096,
     .says = "How fast that goes."},
    {.name = "query-timeout",
     .type = kNumber,
     .standard = "60",
     .unit = "s",
     .max = 1'000'000'000,
     .of_cluster = true,
     .while_running = true,
     .says = "Time for a query, unless the request says otherwise, and for finding out what an "
             "update is to do."},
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
     .says = "Queries and updates that take so long or longer are kept for an hour, the slowest "
             "hundred: `quadraft queries --slow`."},
};

constexpr Setting kLeading[] = {
    {.name = "founders", .says = "Which of the peers found the cluster: 1,2,3 (default: all)."},
    {.name = "shards",
     .type = kNumber,
     .standard = "0",
     .max = 1024,
     .says =
         "Into how many parts a new cluster's data is cut, each with a leader of its own; the "
         "same on all founders, while a node that joins learns it from the cluster "
         "(0: as the data says, and one of a new cluster). An elastic cluster changes it later."},
    {.name = "priority",
     .type = kNumber,
     .standard = "100",
     .max = 1000,
     .says = "How much this node is to lead; 0: only when nobody else can."},
    {.name = "lease-reads",
     .type = kSwitch,
     .standard = "false",
     .says = "As the leader, answer linearizable reads without asking the others: right only while "
             "no node's monotonic clock is off by more than clock-drift-ppm, and no hypervisor "
             "stops a machine without its clock's noticing."},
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
     .says = "Not a founder: the node waits until `quadraft member add` names it."},
    {.name = "witness",
     .type = kSwitch,
     .standard = "false",
     .says = "With join and an empty folder: it keeps the log and no data, votes, and answers no "
             "queries."},
    {.name = "founding-witness",
     .type = kNumber,
     .standard = "0",
     .max = ~uint64_t{0},
     .says = "Which of the founders is a witness, as with witness; the same on all (0: none)."},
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
     .max = 86400,
     .of_cluster = true,
     .while_running = true,
     .says = "How long the replicas of an elastic cluster keep old versions for queries and "
             "backups."},
};

constexpr Setting kOtherServers[] = {
    {.name = "service-allow",
     .type = kList,
     .of_cluster = true,
     .while_running = true,
     .says = "SPARQL endpoints that SERVICE may ask, by their IRIs. IRI=http://HOST:PORT/PATH: "
             "asked there instead. The same on all nodes."},
    {.name = "load-allow",
     .type = kList,
     .of_cluster = true,
     .while_running = true,
     .says = "Documents that LOAD may fetch, or with a '/' at the end all below; else like "
             "service-allow."},
    {.name = "remote-logins",
     .says = "File with what SERVICE and LOAD show to other servers, a line for each: URL basic "
             "NAME:PASSWORD, or URL bearer TOKEN; a URL that ends in '/' counts for all below."},
    {.name = "load-folder",
     .says = "Folder whose files LOAD <file:///...> may read, on whichever node leads."},
    {.name = "cors-origin",
     .standard = "none",
     .of_cluster = true,
     .while_running = true,
     .says = "Origins whose pages may read answers in a browser, comma-separated; *: all; none."},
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
     .says = "What is worth a line of the log."},
    {.name = "log-format",
     .standard = "text",
     .choices = "text, json",
     .while_running = true,
     .says = "Lines for people, or a JSON object each."},
    {.name = "log-file",
     .while_running = true,
     .says = "File that the log goes to, instead of standard error. When it is moved away, a new "
             "one is begun."},
    {.name = "stop-delay",
     .type = kNumber,
     .standard = "0",
     .unit = "s",
     .max = 3600,
     .while_running = true,
     .says = "How long a node that was told to stop says that it is not ready and goes on serving, "
             "so that balancers send clients elsewhere."},
    {.name = "stop-grace",
     .type = kNumber,
     .standard = "60",
     .unit = "s",
     .min = 1,
     .max = 86'400,
     .while_running = true,
     .says = "How long after that requests under way may take to end."},
};

constexpr Setting kAccess[] = {
    {.name = "auth",
     .standard = "none",
     .choices = "none, required",
     .of_cluster = true,
     .while_running = true,
     .says = "required: whoever asks for more than a node's health has to log in, and needs the "
             "right; see security.md."},
    {.name = "insecure",
     .type = kSwitch,
     .standard = "false",
     .says = "Everybody who reaches this node may do everything, and that is meant: it does not "
             "warn of it."},
};

constexpr Setting kLogins[] = {
    {.name = "jwt-issuer",
     .says = "Identity provider whose tokens log people and programs in, as the iss of its "
             "tokens says."},
    {.name = "jwt-audience",
     .type = kList,
     .says = "What aud of its tokens has to name: one of these."},
    {.name = "jwt-keys", .says = "URL of its keys (JWKS); default: as its OpenID document says."},
    {.name = "jwt-algorithms",
     .type = kList,
     .says = "Signatures that are believed: RS256, ES256, ...; default: all that are safe."},
    {.name = "jwt-name", .standard = "sub", .says = "The claim that names the user."},
    {.name = "jwt-groups", .standard = "groups", .says = "The claim that lists his groups."},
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
     .says = "Directories that know people's passwords, asked in turn: ldaps://HOST, or "
             "ldap://HOST, which begins with StartTLS."},
    {.name = "ldap-ca",
     .says = "PEM file: whose signatures are believed of them (default: the system's "
             "authorities)."},
    {.name = "ldap-plain",
     .type = kSwitch,
     .standard = "false",
     .says = "ldap:// without TLS: passwords go in the clear."},
    {.name = "ldap-user-dn",
     .says = "The entry of a user: uid={user},ou=people,dc=example,dc=org. Else it is searched "
             "for."},
    {.name = "ldap-user-base", .says = "Where to search for it."},
    {.name = "ldap-user-filter", .standard = "(uid={user})", .says = "By which filter."},
    {.name = "ldap-user-attribute",
     .standard = "uid",
     .says = "The attribute with the name by which grants know the user."},
    {.name = "ldap-service-dn", .says = "The account that searches; default: nobody."},
    {.name = "ldap-service-password-file", .says = "File whose first line is its password."},
    {.name = "ldap-group-base", .says = "Where the groups are; default: nobody has any."},
    {.name = "ldap-group-filter",
     .standard = "(member={dn})",
     .says = "Which of them are the user's."},
    {.name = "ldap-group-attribute", .standard = "cn", .says = "The attribute with their names."},
    {.name = "kerberos-keytab",
     .says = "File with the keys of this service: tickets of Kerberos log people in."},
    {.name = "kerberos-service",
     .says = "HTTP/HOST@REALM; default: any that the file has keys for."},
    {.name = "kerberos-realm",
     .type = kList,
     .says = "Realms whose users go by their short names."},
};

constexpr Setting kAudit[] = {
    {.name = "audit",
     .standard = "none",
     .choices = "none, changes, all",
     .says = "What the audit log has a record of: changes of data, rights, members and "
             "settings; or reads as well. See audit.md."},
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
     .says = "For how long its files are kept."},
    {.name = "audit-must",
     .type = kSwitch,
     .standard = "false",
     .says = "Nothing is answered that has no record on the disk yet; when there is no room "
             "for one, it is refused."},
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
    {.name = "audit-webhook", .says = "URL that gets copies by POST, several in a JSON array."},
};

constexpr Setting kWatching[] = {
    {.name = "alert-rules",
     .type = kList,
     .while_running = true,
     .says = "Files of alerting rules in Prometheus' form, instead of the built-in ones; "
             "`standard` among them keeps those. See alerts.md."},
    {.name = "alert-receivers",
     .while_running = true,
     .says = "File that says who is told of alerts. Without it they are only logged and shown."},
    {.name = "trace-endpoint",
     .says =
         "URL that takes traces by OTLP over HTTP; without a path, at /v1/traces. See traces.md."},
    {.name = "trace-headers",
     .says = "File with headers for that URL, such as its key: a line NAME: VALUE for each."},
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
    {"Who may do what", kAccess},
    {"Logging in by others", kLogins},
    {"Audit", kAudit},
    {"Alerts and traces", kWatching},
    {"Resources", kResources},
    {"Founding and leading", kLeading},
    {"Placement in an elastic cluster", kPlacement},
    {"Other servers, and how queries see the data", kOtherServers},
    {"Log and stopping", kLog},
};

}  // namespace

std::span<const SettingGroup> SettingsTable() { return kTable; }

}  // namespace quadraft
