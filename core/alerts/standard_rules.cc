#include "core/alerts/standard_rules.h"

#include "core/base/strings.h"

namespace quadraft::alerts {
namespace {

struct StandardRule {
  std::string_view name, expression, lasts, severity, summary, description, runbook;
};

constexpr std::string_view kNode = "{{ $labels.instance }}";

// critical: somebody has to look now. warning: during the day. NODE stands for the node's instance
// label.
constexpr StandardRule kAlerts[] = {
    {"QuadraftNoLeader", "max by (job) (quadraft_raft_has_leader) == 0", "1m", "critical",
     "No node knows a leader: nothing is written, and linearizable queries fail",
     "A leader needs a majority of the voters that reach each other. See which nodes run and what "
     "their logs say of the others; start those that are down.",
     "metrics.md#no-leader"},
    {"QuadraftNodeWithoutLeader",
     "quadraft_raft_has_leader == 0 and on (job) max by (job) (quadraft_raft_has_leader) == 1",
     "5m", "warning", "NODE knows no leader, though others do",
     "It does not reach the others, or they do not reach it. Look at the network and the "
     "firewall between them; its log says why connections fail.",
     "metrics.md#no-leader"},
    {"QuadraftNodeDown", "up{job=\"quadraft\"} == 0", "3m", "warning", "NODE does not answer",
     "Start it again; its log says why it ended. Stop no other node until it is back. If its disk "
     "is lost, replace it: quadraft member replace.",
     "operations.md#members"},
    // Without the leader among its labels, so that it stays the same alert under the next one.
    {"QuadraftFollowerBehind", "max by (job, peer) (quadraft_raft_peer_lag_entries) > 10000", "15m",
     "warning", "Node {{ $labels.peer }} is {{ $value | humanize }} entries behind its leader",
     "It is down, or its disk, processor or network is too slow for the writes. While it is "
     "behind it does not help a majority if another node fails.",
     "metrics.md#a-follower-is-behind"},
    {"QuadraftDiskNearlyFull", "quadraft_disk_free_bytes / quadraft_disk_total_bytes < 0.15", "15m",
     "warning", "The disk of NODE has {{ $value | humanizePercentage }} left",
     "Delete what is not needed, or give it a larger disk. When it is full, inserts are refused "
     "with 507.",
     "operations.md#memory-and-disk"},
    {"QuadraftDiskReadOnly", "quadraft_disk_read_only == 1", "1m", "critical",
     "Inserts are refused: the disk of NODE is full",
     "Delete data (deletions go on), remove other files, or grow the disk. Inserts go on by "
     "themselves once there is space, without a restart.",
     "operations.md#memory-and-disk"},
    {"QuadraftSlowDisk",
     "histogram_quantile(0.99, sum by (job, instance, le) "
     "(rate(quadraft_log_sync_duration_seconds_bucket[5m]))) > 0.1",
     "10m", "warning", "Syncs of the log of NODE take {{ $value | humanizeDuration }}",
     "Each commit waits for a majority's syncs. See what else uses the disk; the log wants a "
     "local SSD.",
     "metrics.md#commits-are-slow"},
    {"QuadraftLoopDelayed",
     "histogram_quantile(0.99, sum by (job, instance, le) "
     "(rate(quadraft_loop_delay_seconds_bucket[5m]))) > 0.1",
     "10m", "warning", "The loop of NODE is late by {{ $value | humanizeDuration }}",
     "Its processor is overloaded, or the machine swaps. From half a second on the others may "
     "take it for dead. Give it processors, or lead elsewhere: quadraft member transfer.",
     "metrics.md#commits-are-slow"},
    {"QuadraftMemoryNearlyUsed",
     "process_resident_memory_bytes / on (job, instance) quadraft_memory_limit_bytes > 0.9", "10m",
     "warning", "NODE has taken {{ $value | humanizePercentage }} of the memory that there is",
     "At the limit the system ends the process. Lower queries-memory-mb or cache-mb, or give it "
     "more memory; quadraft queries shows what runs.",
     "operations.md#memory-and-disk"},
    {"QuadraftDescriptorsNearlyUsed", "process_open_fds / process_max_fds > 0.8", "10m", "warning",
     "NODE has {{ $value | humanizePercentage }} of its descriptors open",
     "Idle clients are closed soon. Raise LimitNOFILE (ulimit -n), or see who holds so many "
     "connections.",
     "operations.md#clients-and-proxies-in-front"},
    {"QuadraftCertificateEndsSoon",
     "quadraft_certificate_ends_timestamp_seconds - time() < 21 * 86400", "1h", "warning",
     "The certificate {{ $labels.certificate }} of NODE ends in {{ $value | humanizeDuration }}",
     "Write a new one in its place: it is taken within half a minute, without a restart.",
     "operations.md#tls"},
    {"QuadraftCertificateEndsNow",
     "quadraft_certificate_ends_timestamp_seconds - time() < 3 * 86400", "10m", "critical",
     "The certificate {{ $labels.certificate }} of NODE ends in {{ $value | humanizeDuration }}",
     "Once it has ended, clients and other nodes refuse this one. Write a new one in its place "
     "now: it is taken within half a minute, without a restart.",
     "operations.md#tls"},
    // The changes of groups that have left the node since then count too.
    {"QuadraftManyLeaderChanges",
     "increase(quadraft_raft_leader_changes_total[15m]) / max_over_time(quadraft_groups[15m]) > 3",
     "5m", "warning", "NODE saw {{ $value | humanize }} changes of the leader in 15 minutes",
     "Writes wait at each one. The leader's loop or disk is late, or the network loses messages: "
     "see quadraft_loop_delay_seconds and quadraft_raft_peer_round_trip_seconds.",
     "metrics.md#no-leader"},
    {"QuadraftMergeBacklog",
     "min_over_time(quadraft_store_merge_backlog_rows[30m]) > 0 and "
     "deriv(quadraft_store_merge_backlog_rows[30m]) > 0",
     "15m", "warning", "The store of NODE does not keep up with the writes",
     "Queries get slower, and in the end writes wait. Load more slowly, or give it a faster disk "
     "and processors.",
     "metrics.md#the-store-does-not-keep-up"},
    {"QuadraftUnknownOutcomes",
     "increase(quadraft_update_outcomes_total{outcome=\"unknown\"}[10m]) > 0", "1m", "warning",
     "NODE could not say of {{ $value | humanize }} updates whether they were done",
     "Their leader failed, or did not answer in time. Clients that send them again may do them "
     "twice, unless they do so in a session.",
     "metrics.md#outcomes-are-unknown"},
    {"QuadraftVersionsDiffer",
     "count by (job) (count by (job, version, commit) (quadraft_build_info)) > 1", "4h", "warning",
     "The nodes run {{ $value }} different programs",
     "Bring the upgrade to its end on all nodes, then finalize it; or go back on all.",
     "operations.md#stopping-and-upgrading-nodes"},
    {"QuadraftQueriesWait",
     "histogram_quantile(0.9, sum by (job, instance, le) "
     "(rate(quadraft_query_wait_duration_seconds_bucket[5m]))) > 5",
     "10m", "warning", "Long queries wait {{ $value | humanizeDuration }} for their turn at NODE",
     "quadraft queries shows what runs, and cancels it. Send queries to all nodes; each has its "
     "own turns, as many as processors and memory allow.",
     "operations.md#memory-and-disk"},
    {"QuadraftBackupOverdue",
     "time() - max by (job) (quadraft_backup_last_timestamp_seconds) > 26 * 3600", "10m", "warning",
     "The last backup is {{ $value | humanizeDuration }} old",
     "See whether quadraft backup schedule still runs and what it says, or take one now: quadraft "
     "backup create.",
     "alerts.md#a-backup-is-overdue"},
    {"QuadraftDigestsDiffer", "max by (job) (quadraft_digests_differ) > 0", "1m", "critical",
     "Nodes hold different quads at the same index of the log",
     "The same query may have different answers on them. quadraft alerts list says which nodes "
     "differ; drain the one in the minority, keep its folder, and replace it.",
     "alerts.md#digests-differ"},
    {"QuadraftSettingsDiffer", "max by (job) (quadraft_settings_differ) > 0", "30m", "warning",
     "Nodes have different settings where they must be equal",
     "Answers and alerts may depend on which node is asked or leads. different_settings in /status "
     "names the nodes and the settings.",
     "alerts.md#settings-differ"},
    {"QuadraftShardWithoutMajority", "max by (job) (quadraft_cluster_shards_without_majority) > 0",
     "1m", "critical", "{{ $value }} of the shards have lost the majority of their replicas",
     "Updates and queries that need them fail, and they cannot be rebuilt elsewhere. quadraft node "
     "list shows which nodes are silent; start them again, or use quadraft shard recover if they "
     "are lost.",
     "scaling-out.md#dead-nodes"},
    {"QuadraftShardsStalled", "max by (job) (quadraft_cluster_shards_stalled) > 0", "1m",
     "critical",
     "{{ $value }} of the shards have no leader, or too few replicas that have caught up",
     "Updates and queries that need them wait or fail. quadraft status names them, and /tasks "
     "shows "
     "the snapshots that they wait for. Stop no node, and check the disks and the network.",
     "operations.md#the-verdict"},
    {"QuadraftClosedByRestore", "max by (job) (quadraft_cluster_restoring) == 1", "10m", "warning",
     "A restore has closed the cluster, which serves no data",
     "If quadraft backup restore --into is no longer running, run it again. The cluster stays "
     "closed until that command has succeeded.",
     "operations.md#the-verdict"},
    {"QuadraftShardsUnderReplicated", "max by (job) (quadraft_cluster_shards_under_replicated) > 0",
     "15m", "warning", "{{ $value }} of the shards have too few live replicas",
     "Another failure may stop them. quadraft balance status shows how far their rebuilding is, or "
     "why it waits. Start the silent nodes again, or add nodes.",
     "scaling-out.md#dead-nodes"},
    // Moves also wait for each other, which is no fault while they make progress.
    {"QuadraftMovesWait",
     "max by (job) (quadraft_cluster_moves_waiting) > 0 and "
     "max by (job) (quadraft_cluster_moves_running) == 0",
     "30m", "warning", "{{ $value }} moves of replicas cannot begin",
     "quadraft balance status says why each one waits. Mostly no node has room, a node is silent, "
     "or the balancer was paused.",
     "scaling-out.md#the-balancer"},
    {"QuadraftTooFewNodes",
     "max by (job) (quadraft_cluster_nodes_wanted) > max by (job) (quadraft_cluster_nodes)", "30m",
     "warning", "The cluster needs {{ $value }} nodes, and has fewer",
     "Its nodes cannot hold all replicas with room to spare. Add nodes, give them larger disks, or "
     "delete data.",
     "scaling-out.md#autoscaling"},
    {"QuadraftHotBucket", "max by (job, bucket) (quadraft_cluster_hot_bucket_requests) > 0", "10m",
     "warning", "Bucket {{ $labels.bucket }} gets {{ $value | humanize }} requests a second",
     "A bucket cannot be split, so more nodes do not relieve it. Mostly one subject is hot. Spread "
     "its requests over more subjects, or combine them into fewer.",
     "alerts.md#a-bucket-is-hot"},
    {"QuadraftLoginsRefused", "increase(quadraft_logins_refused_total[10m]) > 30", "1m", "warning",
     "NODE refused {{ $value | printf \"%.0f\" }} logins in 10 minutes",
     "A program has an old password or token, or somebody is guessing. The audit log says who, and "
     "from where.",
     "alerts.md#logins-are-refused"},
    {"QuadraftAlertsNotDelivered",
     "sum by (job, receiver) (increase(quadraft_alert_messages_total{outcome=\"failed\"}[5m])) > 0",
     "15m", "warning", "Alerts do not reach {{ $labels.receiver }}",
     "quadraft alerts list has the last error, and quadraft alerts test tries again.",
     "alerts.md#receivers"},
    {"QuadraftRulesFail", "max by (job) (quadraft_alert_rules_failing) > 0", "5m", "warning",
     "{{ $value }} of the alerting rules cannot be evaluated",
     "What they watch goes unnoticed. quadraft alerts list says which they are, and why.",
     "alerts.md#rules"},
};

// Within single quotes of YAML.
std::string Quoted(std::string_view text) {
  std::string out = "'";
  for (size_t at = 0; at < text.size(); ++at) {
    if (text.substr(at).starts_with("NODE")) {
      out += kNode;
      at += 3;
    } else {
      out.append(text[at] == '\'' ? 2 : 1, text[at]);
    }
  }
  return out + "'";
}

}  // namespace

std::string StandardRules(std::string_view docs) {
  std::string out =
      "# For --alert-rules of the nodes, or rule_files of prometheus.yml. The job of the nodes is\n"
      "# called quadraft, as `quadraft gen prometheus` has it.\n"
      "# critical: look now; warning: during the day.\n"
      "groups:\n  - name: quadraft\n    rules:\n";
  for (const StandardRule& alert : kAlerts) {
    StrAppend(&out, "      - alert: ", alert.name, "\n        expr: ", Quoted(alert.expression),
              "\n        for: ", alert.lasts, "\n        labels: {severity: ", alert.severity,
              "}\n        annotations:\n          summary: ", Quoted(alert.summary),
              "\n          description: ", Quoted(alert.description),
              "\n          runbook_url: ", Quoted(StrCat(docs, "/", alert.runbook)), "\n");
  }
  return out;
}

}  // namespace quadraft::alerts
