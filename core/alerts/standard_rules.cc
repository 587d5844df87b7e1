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
    // A node also reports no leader for a lost shard of its own. Only a leader counts such shards.
    {"QuadraftNoLeader",
     "max by (job) (quadraft_raft_has_leader) == 0 unless on (job) "
     "max by (job) (quadraft_cluster_shards_without_majority) > 0",
     "1m", "critical", "No node knows a leader, so updates and linearizable queries fail",
     "Electing a leader takes a majority of voters that can reach each other. Start the nodes that "
     "are down, and check the logs of the others for connection errors.",
     "metrics.md#no-leader"},
    {"QuadraftNodeWithoutLeader",
     "quadraft_raft_has_leader == 0 and on (job) max by (job) (quadraft_raft_has_leader) == 1",
     "5m", "warning", "NODE knows no leader, although other nodes do",
     "This node cannot reach the others, or they cannot reach it. Check the network and the "
     "firewall between them. The node's log says why connections fail.",
     "metrics.md#no-leader"},
    {"QuadraftNodeDown", "up{job=\"quadraft\"} == 0", "3m", "warning", "NODE does not answer",
     "Check the node's log for why it stopped, and start it again. Do not stop another node until "
     "it is back. If its disk is lost, replace the node with quadraft member replace.",
     "operations.md#members"},
    // Without the leader among its labels, so that it stays the same alert under the next one.
    {"QuadraftFollowerBehind", "max by (job, peer) (quadraft_raft_peer_lag_entries) > 10000", "15m",
     "warning", "Node {{ $labels.peer }} is {{ $value | humanize }} entries behind its leader",
     "The node is down, or its disk, processor or network is too slow for the writes. If another "
     "node fails, writes may have to wait until this one has caught up.",
     "metrics.md#a-follower-is-behind"},
    {"QuadraftDiskNearlyFull", "quadraft_disk_free_bytes / quadraft_disk_total_bytes < 0.15", "15m",
     "warning", "The disk of NODE has {{ $value | humanizePercentage }} left",
     "Delete data or files that are not needed, or give the node a larger disk. When the disk is "
     "full, inserts are refused with status 507.",
     "operations.md#memory-and-disk"},
    {"QuadraftDiskReadOnly", "quadraft_disk_read_only == 1", "1m", "critical",
     "Inserts are refused because the disk of NODE is full",
     "Delete data, which is still possible, remove other files, or enlarge the disk. Inserts "
     "resume without a restart once there is space.",
     "operations.md#memory-and-disk"},
    {"QuadraftSlowDisk",
     "histogram_quantile(0.99, sum by (job, instance, le) "
     "(rate(quadraft_log_sync_duration_seconds_bucket[5m]))) > 0.1",
     "10m", "warning", "NODE takes {{ $value | humanizeDuration }} to sync its log",
     "Each commit waits until a majority has synced its log. Check what else uses the disk, and "
     "keep the log on a local SSD.",
     "metrics.md#commits-are-slow"},
    {"QuadraftLoopDelayed",
     "histogram_quantile(0.99, sum by (job, instance, le) "
     "(rate(quadraft_loop_delay_seconds_bucket[5m]))) > 0.1",
     "10m", "warning", "The event loop of NODE is delayed by {{ $value | humanizeDuration }}",
     "The node's processor is overloaded, or its machine is swapping. At a delay of half a second, "
     "other nodes may consider it dead. Give it more processors, or move the leadership with "
     "quadraft member transfer.",
     "metrics.md#commits-are-slow"},
    {"QuadraftMemoryNearlyUsed",
     "process_resident_memory_bytes / on (job, instance) quadraft_memory_limit_bytes > 0.9", "10m",
     "warning", "NODE uses {{ $value | humanizePercentage }} of its memory limit",
     "The system kills the process when it reaches the limit. Lower queries-memory-mb or cache-mb, "
     "or give the node more memory. Run quadraft queries to see the running queries.",
     "operations.md#memory-and-disk"},
    {"QuadraftDescriptorsNearlyUsed", "process_open_fds / process_max_fds > 0.8", "10m", "warning",
     "NODE uses {{ $value | humanizePercentage }} of its file descriptors",
     "The node will soon close idle client connections. Raise LimitNOFILE (ulimit -n), or find the "
     "clients that hold so many connections.",
     "operations.md#clients-and-proxies-in-front"},
    {"QuadraftCertificateEndsSoon",
     "quadraft_certificate_ends_timestamp_seconds - time() < 21 * 86400", "1h", "warning",
     "The certificate {{ $labels.certificate }} of NODE expires in {{ $value | humanizeDuration }}",
     "Replace the certificate's file. The node loads the new one within half a minute, without a "
     "restart.",
     "operations.md#tls"},
    {"QuadraftCertificateEndsNow",
     "quadraft_certificate_ends_timestamp_seconds - time() < 3 * 86400", "10m", "critical",
     "The certificate {{ $labels.certificate }} of NODE expires in {{ $value | humanizeDuration }}",
     "Once the certificate has expired, clients and other nodes reject this node. Replace its file "
     "now. The node loads the new one within half a minute, without a restart.",
     "operations.md#tls"},
    // The changes of groups that have left the node since then count too.
    {"QuadraftManyLeaderChanges",
     "increase(quadraft_raft_leader_changes_total[15m]) / max_over_time(quadraft_groups[15m]) > 3",
     "5m", "warning", "NODE saw {{ $value | humanize }} leader changes in 15 minutes",
     "Writes pause at each change. The leader's event loop or disk is slow, or the network loses "
     "messages. Check quadraft_loop_delay_seconds and quadraft_raft_peer_round_trip_seconds.",
     "metrics.md#no-leader"},
    {"QuadraftMergeBacklog",
     "min_over_time(quadraft_store_merge_backlog_rows[30m]) > 0 and "
     "deriv(quadraft_store_merge_backlog_rows[30m]) > 0",
     "15m", "warning", "The store of NODE does not keep up with the writes",
     "Queries get slower, and eventually writes have to wait. Load more slowly, or give the node a "
     "faster disk and more processors.",
     "metrics.md#the-store-does-not-keep-up"},
    {"QuadraftUnknownOutcomes",
     "increase(quadraft_update_outcomes_total{outcome=\"unknown\"}[10m]) > 0", "1m", "warning",
     "NODE could not tell whether {{ $value | humanize }} updates were applied",
     "Their leader failed or did not answer in time. A client that retries such an update may "
     "apply it twice, unless it uses a session.",
     "metrics.md#outcomes-are-unknown"},
    {"QuadraftVersionsDiffer",
     "count by (job) (count by (job, version, commit) (quadraft_build_info)) > 1", "4h", "warning",
     "The nodes run {{ $value }} different versions",
     "Upgrade the remaining nodes and finalize the upgrade, or roll all nodes back.",
     "operations.md#stopping-and-upgrading-nodes"},
    {"QuadraftQueriesWait",
     "histogram_quantile(0.9, sum by (job, instance, le) "
     "(rate(quadraft_query_wait_duration_seconds_bucket[5m]))) > 5",
     "10m", "warning", "Long queries wait {{ $value | humanizeDuration }} for their turn at NODE",
     "Use quadraft queries to list or cancel the running queries. Spread queries over all nodes, "
     "because each node runs only as many at once as its processors and memory allow.",
     "operations.md#memory-and-disk"},
    {"QuadraftBackupOverdue",
     "time() - max by (job) (quadraft_backup_last_timestamp_seconds) > 26 * 3600", "10m", "warning",
     "The last backup is {{ $value | humanizeDuration }} old",
     "Check that quadraft backup schedule is still running, and read its output. To take a backup "
     "now, run quadraft backup create.",
     "alerts.md#a-backup-is-overdue"},
    {"QuadraftDigestsDiffer", "max by (job) (quadraft_digests_differ) > 0", "1m", "critical",
     "Nodes hold different quads at the same index of the log",
     "These nodes may answer the same query differently. Run quadraft alerts list to see which "
     "nodes differ. Drain the node that is in the minority, keep its folder, and replace it.",
     "alerts.md#digests-differ"},
    {"QuadraftSettingsDiffer", "max by (job) (quadraft_settings_differ) > 0", "30m", "warning",
     "Settings that must be equal differ between nodes",
     "Answers and alerts may depend on which node is asked or is the leader. The field "
     "different_settings in /status names the nodes and the settings.",
     "alerts.md#settings-differ"},
    {"QuadraftShardWithoutMajority", "max by (job) (quadraft_cluster_shards_without_majority) > 0",
     "1m", "critical", "{{ $value }} of the shards have lost the majority of their replicas",
     "Updates and queries that need these shards fail, and the shards cannot be rebuilt elsewhere. "
     "Run quadraft node list to see which nodes do not answer. Start them again, or use quadraft "
     "shard recover if they are lost.",
     "scaling-out.md#dead-nodes"},
    {"QuadraftShardsStalled", "max by (job) (quadraft_cluster_shards_stalled) > 0", "1m",
     "critical",
     "{{ $value }} of the shards have no leader, or too few replicas that have caught up",
     "Updates and queries that need these shards wait or fail. Run quadraft status to list the "
     "shards, and see /tasks for the snapshots that they wait for. Do not stop any node, and check "
     "the disks and the network.",
     "operations.md#the-verdict"},
    {"QuadraftClosedByRestore", "max by (job) (quadraft_cluster_restoring) == 1", "10m", "warning",
     "A restore has closed the cluster, which serves no data",
     "If quadraft backup restore --into is no longer running, run it again. The cluster stays "
     "closed until that command has succeeded.",
     "operations.md#the-verdict"},
    {"QuadraftShardsUnderReplicated", "max by (job) (quadraft_cluster_shards_under_replicated) > 0",
     "15m", "warning", "{{ $value }} of the shards have too few live replicas",
     "Another failure may make these shards unavailable. Run quadraft balance status to see the "
     "progress of their repair, or why it waits. Restart the nodes that do not answer, or add "
     "nodes.",
     "scaling-out.md#dead-nodes"},
    // Moves also wait for each other, which is no fault while they make progress.
    {"QuadraftMovesWait",
     "max by (job) (quadraft_cluster_moves_waiting) > 0 and "
     "max by (job) (quadraft_cluster_moves_running) == 0",
     "30m", "warning", "{{ $value }} moves of replicas cannot begin",
     "Run quadraft balance status to see why each move waits. Usually no node has room, a node "
     "does not answer, or the balancer is paused.",
     "scaling-out.md#the-balancer"},
    {"QuadraftTooFewNodes",
     "max by (job) (quadraft_cluster_nodes_wanted) > max by (job) (quadraft_cluster_nodes)", "30m",
     "warning", "The cluster needs {{ $value }} nodes, and has fewer",
     "Its data or its load has outgrown its nodes, and `quadraft forecast` says which. Add nodes, "
     "or give them larger disks or more processors.",
     "scaling-out.md#autoscaling"},
    {"QuadraftHotBucket", "max by (job, bucket) (quadraft_cluster_hot_bucket_requests) > 0", "10m",
     "warning", "Bucket {{ $labels.bucket }} gets {{ $value | humanize }} requests a second",
     "A bucket cannot be split, so more nodes do not help. Usually one subject gets most of the "
     "requests. Spread them over more subjects, or combine them into fewer requests.",
     "alerts.md#a-bucket-is-hot"},
    {"QuadraftLoginsRefused", "increase(quadraft_logins_refused_total[10m]) > 30", "1m", "warning",
     "NODE refused {{ $value | printf \"%.0f\" }} logins in 10 minutes",
     "A client uses an outdated password or token, or an attacker is guessing passwords. The audit "
     "log has the user names and the addresses.",
     "alerts.md#logins-are-refused"},
    {"QuadraftRequestsDenied", "increase(quadraft_requests_denied_total[10m]) > 30", "1m",
     "warning", "NODE denied {{ $value | printf \"%.0f\" }} requests in 10 minutes",
     "A client has lost a right or states no purpose, or a user is probing for data. Run quadraft "
     "audit show --outcome 403 on that node to see the users and their requests.",
     "alerts.md#requests-are-denied"},
    {"QuadraftAdminAdded",
     "time() - (max by (job) (quadraft_admin_added_timestamp_seconds) > 0) < 3600", "1m", "warning",
     "An account became an admin {{ $value | humanizeDuration }} ago",
     "Run quadraft user list, group list and token list, and check that each admin is expected. "
     "The audit log says who made the change.",
     "alerts.md#an-admin-was-added"},
    {"QuadraftAuditChainBroken", "quadraft_audit_chain_broken == 1", "1m", "critical",
     "The audit log of NODE was altered or damaged",
     "Keep a copy of the node's folder. Run quadraft audit verify there to find the first bad "
     "record, and compare the log with its copies.",
     "alerts.md#an-audit-chain-is-broken"},
    {"QuadraftTokensExpireSoon", "max by (job) (quadraft_tokens_expiring) > 0", "1h", "warning",
     "{{ $value }} tokens expire within seven days",
     "Find them with quadraft token list. Give their programs new tokens, and remove the old ones.",
     "alerts.md#logins-are-refused"},
    {"QuadraftKeyRotationStalled", "quadraft_key_rotation_stalled == 1", "5m", "warning",
     "The rotation of keys on NODE makes no progress",
     "Files are still plain or under an old key, so that key cannot be destroyed. Run quadraft "
     "keys status, and check the node's disk and its key provider.",
     "alerts.md#a-key-rotation-has-stalled"},
    {"QuadraftMasterKeyFails", "quadraft_master_key_failing == 1", "10m", "critical",
     "NODE could not start again, because its master key fails",
     "Do not stop the node. Run quadraft keys status for the provider's error, which is often an "
     "expired token.",
     "alerts.md#a-master-key-fails"},
    {"QuadraftTooFewVoters",
     "max by (job) (quadraft_raft_voters) < 3 and max by (job) (quadraft_raft_voters + "
     "quadraft_raft_learners) >= 3 unless max by (job) (quadraft_cluster_nodes)",
     "30m", "warning", "The cluster has three or more members, but tolerates no voter's failure",
     "Learners do not vote. Find them with quadraft member list, and run quadraft member promote.",
     "alerts.md#too-few-members-vote"},
    {"QuadraftGraphExpiryOverdue", "quadraft_graphs_overdue > 0", "10m", "warning",
     "{{ $value }} expired graphs have not been dropped or erased",
     "The log of NODE says why. Usually an unfinished saga names the graph, or a trigger has "
     "stopped. See quadraft saga list --state unfinished, and trigger list.",
     "alerts.md#an-expired-graph-is-overdue"},
    {"QuadraftAlertsNotDelivered",
     "sum by (job, receiver) (increase(quadraft_alert_messages_total{outcome=\"failed\"}[5m])) > 0",
     "15m", "warning", "Alerts do not reach {{ $labels.receiver }}",
     "Run quadraft alerts list to see the last error, and quadraft alerts test to send a test "
     "message.",
     "alerts.md#receivers"},
    {"QuadraftFeedBehind", "max by (job) (quadraft_feed_hold_used_ratio) > 0.5", "1m", "warning",
     "A named feed has used {{ $value | humanizePercentage }} of its hold",
     "Its consumer has stopped acknowledging changes, and must start again once feed-hold has "
     "passed. Run quadraft feed list to find the feed, and restart its consumer or drop it.",
     "feeds.md"},
    {"QuadraftSagaStuck", "sum by (job) (quadraft_sagas_stuck) > 0", "1m", "warning",
     "{{ $value }} sagas cannot undo one of their steps",
     "Run quadraft saga list --state stuck to find them. Repair the service or the data, and then "
     "run quadraft saga retry, or give the undo up with quadraft saga skip.",
     "sagas.md"},
    {"QuadraftLedgerStalled", "max by (job) (quadraft_ledgers_stalled) > 0", "1m", "warning",
     "{{ $value }} ledgers cannot log new changes",
     "A ledger gets a gap once those changes have left the history. Run quadraft status to see "
     "why it is stalled. Usually a disk is full, or a shard has no leader.",
     "ledger.md"},
    {"QuadraftMergeStopped", "max by (job) (quadraft_merge_graphs_stopped) > 0", "1m", "warning",
     "This site has stopped merging {{ $value }} graphs",
     "Its writes to those graphs reach no other site. Run quadraft merge status to see why, and "
     "then quadraft merge rejoin.",
     "merging.md"},
    {"QuadraftJobStalled", "sum by (job) (quadraft_jobs_stalled) > 0", "5m", "warning",
     "{{ $value }} background jobs keep failing",
     "Their work, such as the expiry of graphs, is not done. Run quadraft tasks to see each job's "
     "error. Usually a disk is full, or a shard has no leader.",
     "operate/monitoring.md#events-and-tasks"},
    {"QuadraftRulesFail", "max by (job) (quadraft_alert_rules_failing) > 0", "5m", "warning",
     "{{ $value }} of the alerting rules cannot be evaluated",
     "The problems that these rules watch for go unnoticed. Run quadraft alerts list to see which "
     "rules fail, and why.",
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
