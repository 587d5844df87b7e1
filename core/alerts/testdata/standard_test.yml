# For `promtool test rules` and promtool_test.cc: what makes each alert of `quadraft gen alerts` fire, and what does not yet.
rule_files: [alerts.yml]
evaluation_interval: 30s

tests:
  - name: no leader anywhere, then one
    interval: 30s
    input_series:
      - {series: 'quadraft_raft_has_leader{job="quadraft",instance="a"}', values: '0x10 1x20'}
      - {series: 'quadraft_raft_has_leader{job="quadraft",instance="b"}', values: '0x40'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="QuadraftNoLeader",alertstate="firing"})', eval_time: 30s, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="QuadraftNoLeader",alertstate="firing"})', eval_time: 2m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="QuadraftNoLeader",alertstate="firing"})', eval_time: 6m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="QuadraftNodeWithoutLeader",alertstate="firing"})', eval_time: 6m, exp_samples: []}
    alert_rule_test:
      - eval_time: 12m
        alertname: QuadraftNodeWithoutLeader
        exp_alerts:
          - exp_labels: {severity: warning, job: quadraft, instance: b}
            exp_annotations:
              summary: b knows no leader, although other nodes do
              description: This node cannot reach the others, or they cannot reach it. Check the network and the firewall between them. The node's log says why connections fail.
              runbook_url: https://example.org/metrics.md#no-leader

  - name: every node has a replica of a lost shard
    interval: 30s
    input_series:
      - {series: 'quadraft_raft_has_leader{job="quadraft",instance="a"}', values: '0x10'}
      - {series: 'quadraft_cluster_shards_without_majority{job="quadraft",instance="a"}', values: '1x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="QuadraftNoLeader",alertstate="firing"})', eval_time: 2m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="QuadraftShardWithoutMajority",alertstate="firing"})', eval_time: 2m, exp_samples: [{value: 1}]}

  - name: one node of three
    interval: 1m
    input_series:
      - {series: 'up{job="quadraft",instance="a"}', values: '1x20'}
      - {series: 'up{job="quadraft",instance="b"}', values: '1x5 0x15'}
      - {series: 'up{job="other",instance="c"}', values: '0x20'}
      - {series: 'quadraft_build_info{job="quadraft",instance="a",version="1",commit="x",mode="release"}', values: '1x400'}
      - {series: 'quadraft_build_info{job="quadraft",instance="b",version="1",commit="x",mode="release"}', values: '1x5 _x395'}
      - {series: 'quadraft_build_info{job="quadraft",instance="c",version="2",commit="y",mode="release"}', values: '1x400'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 6m, exp_samples: []}
      - {expr: 'count by (instance) (ALERTS{alertname="QuadraftNodeDown",alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{instance="b"}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="QuadraftVersionsDiffer",alertstate="firing"})', eval_time: 3h, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="QuadraftVersionsDiffer",alertstate="firing"})', eval_time: 5h, exp_samples: [{value: 1}]}

  - name: disk, memory and descriptors
    interval: 1m
    input_series:
      - {series: 'quadraft_disk_free_bytes{job="quadraft",instance="a"}', values: '50x10 9x30'}
      - {series: 'quadraft_disk_total_bytes{job="quadraft",instance="a"}', values: '100x40'}
      - {series: 'quadraft_disk_read_only{job="quadraft",instance="a"}', values: '0x20 1x20'}
      - {series: 'process_resident_memory_bytes{job="quadraft",instance="a"}', values: '95x40'}
      - {series: 'quadraft_memory_limit_bytes{job="quadraft",instance="a"}', values: '100x40'}
      - {series: 'process_resident_memory_bytes{job="quadraft",instance="b"}', values: '80x40'}
      - {series: 'quadraft_memory_limit_bytes{job="quadraft",instance="b"}', values: '100x40'}
      - {series: 'process_open_fds{job="quadraft",instance="a"}', values: '900x40'}
      - {series: 'process_max_fds{job="quadraft",instance="a"}', values: '1000x40'}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="QuadraftMemoryNearlyUsed",instance="a"}', value: 1}
          - {labels: '{alertname="QuadraftDescriptorsNearlyUsed",instance="a"}', value: 1}
      - expr: 'count by (alertname, severity) (ALERTS{alertname=~"QuadraftDisk.*",alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuadraftDiskNearlyFull",severity="warning"}', value: 1}
          - {labels: '{alertname="QuadraftDiskReadOnly",severity="critical"}', value: 1}
    alert_rule_test:
      - eval_time: 30m
        alertname: QuadraftDiskNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, job: quadraft, instance: a}
            exp_annotations:
              summary: The disk of a has 9% left
              description: Delete data or files that are not needed, or give the node a larger disk. When the disk is full, inserts are refused with status 507.
              runbook_url: https://example.org/operations.md#memory-and-disk

  - name: slow syncs, a late loop and queries that wait
    interval: 30s
    input_series:
      - {series: 'quadraft_log_sync_duration_seconds_bucket{job="quadraft",instance="a",le="0.1"}', values: '0x60'}
      - {series: 'quadraft_log_sync_duration_seconds_bucket{job="quadraft",instance="a",le="0.25"}', values: '0+10x60'}
      - {series: 'quadraft_log_sync_duration_seconds_bucket{job="quadraft",instance="a",le="+Inf"}', values: '0+10x60'}
      - {series: 'quadraft_log_sync_duration_seconds_bucket{job="quadraft",instance="b",le="0.1"}', values: '0+10x60'}
      - {series: 'quadraft_log_sync_duration_seconds_bucket{job="quadraft",instance="b",le="+Inf"}', values: '0+10x60'}
      - {series: 'quadraft_loop_delay_seconds_bucket{job="quadraft",instance="a",le="0.1"}', values: '0x60'}
      - {series: 'quadraft_loop_delay_seconds_bucket{job="quadraft",instance="a",le="0.25"}', values: '0+10x60'}
      - {series: 'quadraft_loop_delay_seconds_bucket{job="quadraft",instance="a",le="+Inf"}', values: '0+10x60'}
      - {series: 'quadraft_query_wait_duration_seconds_bucket{job="quadraft",instance="a",le="5"}', values: '0x60'}
      - {series: 'quadraft_query_wait_duration_seconds_bucket{job="quadraft",instance="a",le="30"}', values: '0+1x60'}
      - {series: 'quadraft_query_wait_duration_seconds_bucket{job="quadraft",instance="a",le="+Inf"}', values: '0+1x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 5m, exp_samples: []}
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="QuadraftSlowDisk",instance="a"}', value: 1}
          - {labels: '{alertname="QuadraftLoopDelayed",instance="a"}', value: 1}
          - {labels: '{alertname="QuadraftQueriesWait",instance="a"}', value: 1}

  - name: certificates
    interval: 4m
    input_series: # 21 days and two hours; three days and two hours.
      - {series: 'quadraft_certificate_ends_timestamp_seconds{job="quadraft",instance="a",certificate="clients"}', values: '1821600x60'}
      - {series: 'quadraft_certificate_ends_timestamp_seconds{job="quadraft",instance="b",certificate="clients"}', values: '266400x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 50m, exp_samples: []}
      - expr: 'count by (severity, instance) (ALERTS{alertstate="firing"})'
        eval_time: 200m
        exp_samples:
          - {labels: '{severity="warning",instance="a"}', value: 1}
          - {labels: '{severity="warning",instance="b"}', value: 1}
          - {labels: '{severity="critical",instance="b"}', value: 1}

  - name: Raft and the store
    interval: 1m
    input_series:
      - {series: 'quadraft_raft_peer_lag_entries{job="quadraft",instance="a",peer="2"}', values: '20000x60'}
      - {series: 'quadraft_raft_peer_lag_entries{job="quadraft",instance="a",peer="3"}', values: '20000 0 20000x58'} # It had caught up for a moment.
      - {series: 'quadraft_raft_leader_changes_total{job="quadraft",instance="a"}', values: '0+1x60'}
      - {series: 'quadraft_groups{job="quadraft",instance="a"}', values: '1x60'}
      - {series: 'quadraft_raft_leader_changes_total{job="quadraft",instance="b"}', values: '0x10 1x50'}
      - {series: 'quadraft_groups{job="quadraft",instance="b"}', values: '1x60'}
      - {series: 'quadraft_store_merge_backlog_rows{job="quadraft",instance="a"}', values: '1000+1000x120'}
      - {series: 'quadraft_store_merge_backlog_rows{job="quadraft",instance="b"}', values: '0 5000 9000 0 5000 9000 0x114'}
      - {series: 'quadraft_update_outcomes_total{job="quadraft",instance="a",outcome="unknown"}', values: '0x40 2x20'}
      - {series: 'quadraft_update_outcomes_total{job="quadraft",instance="a",outcome="done"}', values: '0+9x60'}
    promql_expr_test:
      - expr: 'count by (alertname, instance, peer) (ALERTS{alertstate="firing",alertname="QuadraftFollowerBehind"})'
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="QuadraftFollowerBehind",peer="2"}', value: 1}
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 42m
        exp_samples:
          - {labels: '{alertname="QuadraftFollowerBehind"}', value: 2}
          - {labels: '{alertname="QuadraftManyLeaderChanges",instance="a"}', value: 1}
          - {labels: '{alertname="QuadraftMergeBacklog",instance="a"}', value: 1}
          - {labels: '{alertname="QuadraftUnknownOutcomes",instance="a"}', value: 1}

  - name: backups, digests, settings, logins and the alerts themselves
    interval: 4m
    input_series: # The last backup was 25 hours before the beginning.
      - {series: 'quadraft_backup_last_timestamp_seconds{job="quadraft",instance="a"}', values: '-90000x30'}
      - {series: 'quadraft_backup_last_timestamp_seconds{job="quadraft",instance="b"}', values: '-900000x30'} # It is behind.
      - {series: 'quadraft_digests_differ{job="quadraft",instance="a"}', values: '0x15 1x15'}
      - {series: 'quadraft_settings_differ{job="quadraft",instance="a"}', values: '0x8 1x22'}
      - {series: 'quadraft_logins_refused_total{job="quadraft",instance="a"}', values: '0+1x15 100+40x15'}
      - {series: 'quadraft_alert_rules_failing{job="quadraft",instance="a"}', values: '0x15 1x15'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 55m, exp_samples: []}
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 100m
        exp_samples:
          - {labels: '{alertname="QuadraftBackupOverdue"}', value: 1}
          - {labels: '{alertname="QuadraftDigestsDiffer"}', value: 1}
          - {labels: '{alertname="QuadraftSettingsDiffer"}', value: 1}
          - {labels: '{alertname="QuadraftLoginsRefused"}', value: 1}
          - {labels: '{alertname="QuadraftRulesFail"}', value: 1}

  - name: denials, a new admin, an altered audit log, a stalled rotation and an overdue graph
    interval: 4m
    input_series: # A few denials are normal. The admin is added in the 60th minute.
      - {series: 'quadraft_requests_denied_total{job="quadraft",instance="a"}', values: '0+5x15 100+40x20'}
      - {series: 'quadraft_admin_added_timestamp_seconds{job="quadraft",instance="a"}', values: '0x14 3600x21'}
      - {series: 'quadraft_audit_chain_broken{job="quadraft",instance="a"}', values: '0x15 1x20'}
      - {series: 'quadraft_key_rotation_stalled{job="quadraft",instance="a"}', values: '0x15 1x20'}
      - {series: 'quadraft_graphs_overdue{job="quadraft",instance="a"}', values: '0x15 1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 55m, exp_samples: []}
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 100m
        exp_samples:
          - {labels: '{alertname="QuadraftRequestsDenied"}', value: 1}
          - {labels: '{alertname="QuadraftAdminAdded"}', value: 1}
          - {labels: '{alertname="QuadraftAuditChainBroken"}', value: 1}
          - {labels: '{alertname="QuadraftKeyRotationStalled"}', value: 1}
          - {labels: '{alertname="QuadraftGraphExpiryOverdue"}', value: 1}
      - {expr: 'ALERTS{alertname="QuadraftAdminAdded"}', eval_time: 125m, exp_samples: []}

  - name: a token that two nodes know is about to expire
    interval: 4m
    input_series:
      - {series: 'quadraft_tokens_expiring{job="quadraft",instance="a"}', values: '0x5 1x20'}
      - {series: 'quadraft_tokens_expiring{job="quadraft",instance="b"}', values: '0x5 1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 60m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="QuadraftTokensExpireSoon",alertstate="firing"})', eval_time: 100m, exp_samples: [{value: 1}]}

  - name: a master key that fails once, and then for good
    interval: 1m
    input_series:
      - {series: 'quadraft_master_key_failing{job="quadraft",instance="a"}', values: '1x5 0x10 1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 5m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="QuadraftMasterKeyFails",alertstate="firing"})', eval_time: 30m, exp_samples: [{value: 1}]}

  - name: learners in a grown, a small, a tolerant and an elastic cluster
    interval: 4m
    input_series:
      - {series: 'quadraft_raft_voters{job="grown",instance="a"}', values: '1x10'}
      - {series: 'quadraft_raft_learners{job="grown",instance="a"}', values: '2x10'}
      - {series: 'quadraft_raft_voters{job="small",instance="a"}', values: '1x10'}
      - {series: 'quadraft_raft_learners{job="small",instance="a"}', values: '1x10'}
      - {series: 'quadraft_raft_voters{job="tolerant",instance="a"}', values: '3x10'}
      - {series: 'quadraft_raft_learners{job="tolerant",instance="a"}', values: '1x10'}
      - {series: 'quadraft_raft_voters{job="elastic",instance="a"}', values: '1x10'}
      - {series: 'quadraft_raft_learners{job="elastic",instance="a"}', values: '2x10'}
      - {series: 'quadraft_cluster_nodes{job="elastic",instance="a"}', values: '3x10'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="QuadraftTooFewVoters",alertstate="firing"})', eval_time: 35m, exp_samples: [{labels: '{job="grown"}', value: 1}]}

  - name: a receiver that fails once, and one that always does
    interval: 1m
    input_series:
      - {series: 'quadraft_alert_messages_total{job="quadraft",instance="a",receiver="chat",outcome="failed"}', values: '0 1x30'}
      - {series: 'quadraft_alert_messages_total{job="quadraft",instance="a",receiver="mail",outcome="failed"}', values: '0+1x30'}
    promql_expr_test:
      - {expr: 'count by (receiver) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [{labels: '{receiver="mail"}', value: 1}]}

  - name: an elastic cluster whose node gives its shards away, while moves wait for each other
    interval: 1m
    input_series:
      - {series: 'quadraft_raft_leader_changes_total{job="quadraft",instance="a"}', values: '13x20 25x40'}
      - {series: 'quadraft_groups{job="quadraft",instance="a"}', values: '13x20 1x40'}
      - {series: 'quadraft_cluster_moves_waiting{job="quadraft",instance="a"}', values: '5x60'}
      - {series: 'quadraft_cluster_moves_running{job="quadraft",instance="a"}', values: '2x60'}
      - {series: 'quadraft_cluster_shards_under_replicated{job="quadraft",instance="a"}', values: '0x20 4x8 0x30'}
      - {series: 'quadraft_cluster_nodes_wanted{job="quadraft",instance="a"}', values: '3x60'}
      - {series: 'quadraft_cluster_nodes{job="quadraft",instance="a"}', values: '4x20 3x40'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 29m, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 55m, exp_samples: []}

  - name: a bucket that stays hot, and one that is hot for a moment
    interval: 1m
    input_series:
      - {series: 'quadraft_cluster_hot_bucket_requests{job="quadraft",instance="a",bucket="77"}', values: '900x60'}
      - {series: 'quadraft_cluster_hot_bucket_requests{job="quadraft",instance="b",bucket="77"}', values: '900x60'}
      - {series: 'quadraft_cluster_hot_bucket_requests{job="quadraft",instance="a",bucket="5"}', values: '900x2'}
    promql_expr_test:
      - expr: 'count by (alertname, bucket) (ALERTS{alertstate="firing"})'
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="QuadraftHotBucket",bucket="77"}', value: 1}

  - name: a shard that waits for a snapshot, and one that elects a leader
    interval: 1m
    input_series:
      - {series: 'quadraft_cluster_shards_stalled{job="quadraft",instance="a"}', values: '0 1 0 0 1x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 3m, exp_samples: []}
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="QuadraftShardsStalled",severity="critical"}', value: 1}

  - name: a restore that was interrupted
    interval: 1m
    input_series:
      - {series: 'quadraft_cluster_restoring{job="quadraft",instance="a"}', values: '1x20 0x10'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="QuadraftClosedByRestore"}', value: 1}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 25m, exp_samples: []}

  - name: an elastic cluster that has lost nodes
    interval: 1m
    input_series:
      - {series: 'quadraft_cluster_shards_without_majority{job="quadraft",instance="a"}', values: '1x60'}
      - {series: 'quadraft_cluster_shards_under_replicated{job="quadraft",instance="a"}', values: '7x60'}
      - {series: 'quadraft_cluster_moves_waiting{job="quadraft",instance="a"}', values: '7x60'}
      - {series: 'quadraft_cluster_moves_running{job="quadraft",instance="a"}', values: '0x60'}
      - {series: 'quadraft_cluster_nodes_wanted{job="quadraft",instance="a"}', values: '5x60'}
      - {series: 'quadraft_cluster_nodes{job="quadraft",instance="a"}', values: '4x60'}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="QuadraftShardWithoutMajority",severity="critical"}', value: 1}
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="QuadraftShardWithoutMajority"}', value: 1}
          - {labels: '{alertname="QuadraftShardsUnderReplicated"}', value: 1}
          - {labels: '{alertname="QuadraftMovesWait"}', value: 1}
          - {labels: '{alertname="QuadraftTooFewNodes"}', value: 1}

  - name: a feed that is not acknowledged, and stuck sagas
    interval: 1m
    input_series:
      - {series: 'quadraft_feed_hold_used_ratio{job="quadraft",instance="a"}', values: '0+0.05x20'}
      - {series: 'quadraft_sagas_stuck{job="quadraft",instance="a"}', values: '0x4 2x15'}
      - {series: 'quadraft_jobs_stalled{job="quadraft",instance="a"}', values: '0x4 1x15'}
      - {series: 'quadraft_ledgers_stalled{job="quadraft",instance="a"}', values: '0x4 1x15'}
      - {series: 'quadraft_merge_graphs_stopped{job="quadraft",instance="a"}', values: '0x4 1x15'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 4m, exp_samples: []}
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="QuadraftFeedBehind"}', value: 1}
          - {labels: '{alertname="QuadraftJobStalled"}', value: 1}
          - {labels: '{alertname="QuadraftLedgerStalled"}', value: 1}
          - {labels: '{alertname="QuadraftMergeStopped"}', value: 1}
          - {labels: '{alertname="QuadraftSagaStuck"}', value: 1}
