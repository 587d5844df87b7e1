// The table of all counters and histograms. Each row becomes a field of Metrics (metrics.h) and a
// series of /metrics (metrics.cc). Values that a part of the node already has are in
// node/monitor/gauges.cc instead.
//
//   QR_COUNTER(field, name, labels, help)
//   QR_HISTOGRAM(field, name, help)
//
// Counters of one name stand together, and only the first of them has a help text.
QR_COUNTER(logins_refused_total, "quadraft_logins_refused_total", "",
           "Requests whose password, token or ticket was refused.")
QR_COUNTER(queries_total, "quadraft_queries_total", "", "Queries answered or refused.")
QR_COUNTER(query_errors_total, "quadraft_query_errors_total", "", "Queries that ended in an error.")
QR_COUNTER(gather_rounds_total, "quadraft_gather_rounds_total", "",
           "Times that a query or update stopped to fetch quads from other nodes.")
QR_COUNTER(gathered_bytes_total, "quadraft_gathered_bytes_total", "",
           "Bytes of quads, rows and counts that this node and its joins have fetched.")
QR_COUNTER(gathered_quads_total, "quadraft_gathered_quads_total", "",
           "Quads that this node has fetched from other nodes.")
QR_COUNTER(gather_sent_bytes_total, "quadraft_gather_sent_bytes_total", "",
           "Bytes of patterns, fragments and join keys that this node has sent to other nodes.")
QR_COUNTER(fragment_rows_total, "quadraft_fragment_rows_total", "",
           "Rows that fragments on other nodes have sent to this node or for its joins.")
QR_COUNTER(fragment_units_total, "quadraft_fragment_units_total", "",
           "Runs of a fragment on one shard that have ended for the queries of this node.")
QR_COUNTER(fragment_restarts_total, "quadraft_fragment_restarts_total", "",
           "Times that a fragment restarted on a shard, because its replica was lost.")
QR_COUNTER(distributed_joins_total, "quadraft_distributed_joins_total", "",
           "Queries of this node whose joins have run on the nodes that hold the shards.")
QR_COUNTER(distributed_join_failures_total, "quadraft_distributed_join_failures_total", "",
           "Attempts of distributed joins that a failed node or a limit has ended.")
QR_COUNTER(updates_total, "quadraft_updates_total", "",
           "Updates and Graph Store writes received from clients.")
QR_COUNTER(update_errors_total, "quadraft_update_errors_total", "",
           "Updates that ended in an error or an unknown outcome.")
QR_COUNTER(update_conflicts_total, "quadraft_update_conflicts_total", "",
           "Evaluations of updates that were repeated because of a conflicting write.")
QR_COUNTER(queries_relayed_total, "quadraft_queries_relayed_total", "",
           "Queries passed to a node with all shards.")
QR_COUNTER(query_relay_failures_total, "quadraft_query_relay_failures_total", "",
           "Relayed queries that this node then ran itself.")
QR_COUNTER(updates_forwarded_total, "quadraft_updates_forwarded_total", "",
           "Updates forwarded to the leader.")
QR_COUNTER(update_batches_total, "quadraft_update_batches_total", "",
           "Batches in which this node has sent several updates as one commit.")
QR_COUNTER(updates_batched_total, "quadraft_updates_batched_total", "",
           "Updates that were part of such a batch.")
QR_COUNTER(commit_validations_total, "quadraft_update_validations_total", "",
           "Validations of updates and batches against the stored shapes, including repeated ones.")
QR_COUNTER(commit_refusals_total, "quadraft_update_violations_total", "",
           "Updates that this node has refused because they would violate the stored shapes.")
QR_COUNTER(dry_runs_total, "quadraft_update_dry_runs_total", "",
           "Updates that clients asked to have evaluated without a commit.")
QR_COUNTER(quads_inserted_total, "quadraft_quads_inserted_total", "",
           "Quads that updates of this node's clients added.")
QR_COUNTER(quads_deleted_total, "quadraft_quads_deleted_total", "",
           "Quads that updates of this node's clients removed.")

QR_COUNTER(outcomes_done, "quadraft_update_outcomes_total", R"({outcome="done"})",
           "Updates by the outcome that their answer reported (docs/sessions.md).")
QR_COUNTER(outcomes_repeated, "quadraft_update_outcomes_total", R"({outcome="repeated"})", "")
QR_COUNTER(outcomes_none, "quadraft_update_outcomes_total", R"({outcome="none"})", "")
QR_COUNTER(outcomes_unknown, "quadraft_update_outcomes_total", R"({outcome="unknown"})", "")

QR_COUNTER(reads_linearizable, "quadraft_reads_total", R"({kind="linearizable"})",
           "Queries by the consistency that they asked for.")
QR_COUNTER(reads_bounded, "quadraft_reads_total", R"({kind="bounded"})", "")
QR_COUNTER(reads_local, "quadraft_reads_total", R"({kind="local"})", "")

QR_COUNTER(failed_not_leader, "quadraft_raft_proposals_failed_total", R"({reason="not_leader"})",
           "Proposals of updates that were not applied, by reason.")
QR_COUNTER(failed_overload, "quadraft_raft_proposals_failed_total", R"({reason="overload"})", "")
QR_COUNTER(failed_too_large, "quadraft_raft_proposals_failed_total", R"({reason="too_large"})", "")
QR_COUNTER(failed_unknown, "quadraft_raft_proposals_failed_total", R"({reason="unknown"})", "")
QR_COUNTER(failed_other, "quadraft_raft_proposals_failed_total", R"({reason="other"})", "")

QR_HISTOGRAM(query_seconds, "quadraft_query_duration_seconds",
             "Time from a query's request until its last byte is handed to the connection.")
QR_HISTOGRAM(query_wait_seconds, "quadraft_query_wait_duration_seconds",
             "Time in the admission queue, for the queries that had to wait.")
QR_HISTOGRAM(update_seconds, "quadraft_update_duration_seconds", "Time to answer an update.")
QR_HISTOGRAM(commit_seconds, "quadraft_raft_commit_duration_seconds",
             "Time from this leader's proposal of an update until it has applied the update.")
QR_HISTOGRAM(sync_seconds, "quadraft_log_sync_duration_seconds", "Time of each sync of the log.")
QR_HISTOGRAM(loop_delay_seconds, "quadraft_loop_delay_seconds",
             "Delay of Raft's timers, caused by a busy event loop or a busy processor.")
