# promtool test rules alerts-test.yml
# Each check lists every alert that is firing at that time.
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: the leader's verdict counts, and a warning gets time
    interval: 1m
    input_series:
      - {series: 'trivet_is_leader{job="trivet", instance="n1"}', values: 1x40}
      - {series: 'trivet_is_leader{job="trivet", instance="n2"}', values: 0x40}
      - {series: 'trivet_verdict_finding{job="trivet", instance="n1", finding="data_lost"}', values: 2x10 0x30}
      - {series: 'trivet_verdict_finding{job="trivet", instance="n1", finding="backup_missing"}', values: 1x40}
      - {series: 'trivet_verdict_finding{job="trivet", instance="n2", finding="no_quorum"}', values: 2x40}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{finding="data_lost", alertname="TrivetVerdictCritical"}', value: 1}
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{finding="backup_missing", alertname="TrivetVerdictWarning"}', value: 1}

  - name: a dead node is down, and not also unreachable
    interval: 1m
    input_series:
      - {series: 'up{job="trivet", instance="n1"}', values: 1x40}
      - {series: 'up{job="trivet", instance="n2"}', values: 1 1 0x40}
      - {series: 'trivet_is_leader{job="trivet", instance="n1"}', values: 1x40}
      - {series: 'trivet_member_up{job="trivet", instance="n1", member="n2"}', values: 1 1 0x40}
      - {series: 'trivet_member_lag_entries{job="trivet", instance="n1", member="n2"}', values: 5000x40}
      - {series: 'trivet_node_info{job="trivet", instance="n2", node="n2"}', values: 1 1 stale}
      - {series: 'up{job="trivet-driver", instance="d1"}', values: 0x40}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{instance="n2", alertname="TrivetNodeDown"}', value: 1}

  - name: a partitioned node is reported by the leader only
    interval: 1m
    input_series:
      - {series: 'trivet_is_leader{job="trivet", instance="n1"}', values: 1x10}
      - {series: 'trivet_is_leader{job="trivet", instance="n2"}', values: 0x10}
      - {series: 'trivet_member_up{job="trivet", instance="n1", member="n2"}', values: 0x10}
      - {series: 'trivet_member_up{job="trivet", instance="n2", member="n1"}', values: 0x10}
      - {series: 'trivet_node_info{job="trivet", instance="n1", node="n1"}', values: 1x10}
      - {series: 'trivet_node_info{job="trivet", instance="n2", node="n2"}', values: 1x10}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{instance="n1", member="n2", alertname="TrivetNodeUnreachable"}', value: 1}

  - name: an election is no outage, but a lost quorum is
    interval: 1m
    input_series:
      - {series: 'trivet_is_leader{job="trivet", instance="n1"}', values: 1 0 1 1 0x10}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="TrivetNoLeader"}', value: 1}

  - name: there is no leader when all nodes are down
    interval: 1m
    input_series:
      - {series: 'up{job="trivet", instance="n1"}', values: 0x10}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="TrivetNoLeader"}', value: 1}
          - {labels: '{instance="n1", alertname="TrivetNodeDown"}', value: 1}

  - name: elections and lag must persist
    interval: 1m
    input_series:
      - {series: 'trivet_leader_changes_total{job="trivet", instance="n1"}', values: 0+1x30}
      - {series: 'trivet_is_leader{job="trivet", instance="n1"}', values: 1x30}
      - {series: 'trivet_member_up{job="trivet", instance="n1", member="n2"}', values: 1x30}
      - {series: 'trivet_member_lag_entries{job="trivet", instance="n1", member="n2"}', values: 5000x30}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="TrivetFrequentElections"}', value: 1}
          - {labels: '{instance="n1", member="n2", alertname="TrivetFollowerLagging"}', value: 1}

  - name: only the slow node is reported
    interval: 1m
    input_series:
      - {series: 'trivet_raft_fsync_duration_seconds_bucket{job="trivet", instance="n1", le="0.25"}', values: 0+90x30}
      - {series: 'trivet_raft_fsync_duration_seconds_bucket{job="trivet", instance="n1", le="0.5"}', values: 0+100x30}
      - {series: 'trivet_raft_fsync_duration_seconds_bucket{job="trivet", instance="n1", le="+Inf"}', values: 0+100x30}
      - {series: 'trivet_raft_fsync_duration_seconds_bucket{job="trivet", instance="n2", le="0.25"}', values: 0+100x30}
      - {series: 'trivet_raft_fsync_duration_seconds_bucket{job="trivet", instance="n2", le="0.5"}', values: 0+100x30}
      - {series: 'trivet_raft_fsync_duration_seconds_bucket{job="trivet", instance="n2", le="+Inf"}', values: 0+100x30}
      - {series: 'jvm_gc_seconds_total{job="trivet", instance="n1"}', values: 0+30x30}
      - {series: 'jvm_gc_seconds_total{job="trivet", instance="n2"}', values: 0+3x30}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{instance="n1", alertname="TrivetSlowDisk"}', value: 1}
          - {labels: '{instance="n1", alertname="TrivetMemoryPressure"}', value: 1}

  - name: only the failing API is reported
    interval: 1m
    input_series:
      - {series: 'trivet_requests_total{job="trivet", instance="n1", api="kv"}', values: 0+100x20}
      - {series: 'trivet_request_errors_total{job="trivet", instance="n1", api="kv"}', values: 0+1x20}
      - {series: 'trivet_requests_total{job="trivet", instance="n1", api="s3"}', values: 0+100x20}
      - {series: 'trivet_request_errors_total{job="trivet", instance="n1", api="s3"}', values: 0+10x20}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{api="s3", alertname="TrivetRequestsFailing"}', value: 1}

  - name: a certificate is reported two weeks ahead
    interval: 1m
    input_series:
      - {series: 'trivet_certificate_expiry_time_seconds{job="trivet", instance="n1", port="peer"}', values: 1000000x10}
      - {series: 'trivet_certificate_expiry_time_seconds{job="trivet", instance="n1", port="client"}', values: 2000000x10}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="n1", port="peer", alertname="TrivetCertificateExpiring"}', value: 1}

  - name: dropped audit entries are reported for a while
    interval: 1m
    input_series:
      - {series: 'trivet_audit_dropped_total{job="trivet", instance="n1"}', values: 0 0 7x30}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{instance="n1", alertname="TrivetAuditEntriesDropped"}', value: 1}
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: []

  - name: a disk is first low and then full
    interval: 1m
    input_series:
      - {series: 'trivet_disk_size_bytes{job="trivet", instance="n1"}', values: 100000000000x60}
      - {series: 'trivet_disk_available_bytes{job="trivet", instance="n1"}', values: 5000000000x40 0x20}
      - {series: 'trivet_disk_time_to_full_seconds{job="trivet", instance="n1"}', values: 3600x40 0x20}
      - {series: 'trivet_disk_time_to_full_seconds{job="trivet", instance="n2"}', values: 90000x60}
      - {series: 'trivet_alarms{job="trivet", instance="n1", alarm="NOSPACE"}', values: 0x50 1x10}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="n1", alertname="TrivetDiskLow"}', value: 1}
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{instance="n1", alertname="TrivetDiskLow"}', value: 1}
          - {labels: '{instance="n1", alertname="TrivetDiskFillingUp"}', value: 1}
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples:
          - {labels: '{instance="n1", alertname="TrivetDiskFull"}', value: 1}
          - {labels: '{alertname="TrivetKeyWritesRejected"}', value: 1}

  - name: a quota is reported once for the cluster
    interval: 1m
    input_series:
      - {series: 'trivet_quota_max_used_ratio{job="trivet", instance="n1", kind="volume"}', values: 0.95x10}
      - {series: 'trivet_quota_max_used_ratio{job="trivet", instance="n2", kind="volume"}', values: 0.95x10}
      - {series: 'trivet_quota_max_used_ratio{job="trivet", instance="n1", kind="bucket"}', values: 0.5x10}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{kind="volume", alertname="TrivetQuotaNearlyUsed"}', value: 1}

  - name: repair gets time, but damage is reported at once
    interval: 1m
    input_series:
      - {series: 'trivet_missing_extents{job="trivet", instance="n1"}', values: 3x30}
      - {series: 'trivet_damaged_extents{job="trivet", instance="n1"}', values: 1x30}
      - {series: 'trivet_scrub_lost_extents{job="trivet", instance="n1"}', values: 0x10 1x20}
      - {series: 'trivet_scrub_problems{job="trivet", instance="n1"}', values: 0x30}
      - {series: 'trivet_state_differences_total{job="trivet", instance="n1"}', values: 0x10 1x20}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{instance="n1", alertname="TrivetCopiesDamaged"}', value: 1}
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{instance="n1", alertname="TrivetCopiesDamaged"}', value: 1}
          - {labels: '{instance="n1", alertname="TrivetCopiesMissing"}', value: 1}
          - {labels: '{alertname="TrivetDataLost"}', value: 1}
          - {labels: '{alertname="TrivetStateDiverged"}', value: 1}

  - name: a journal is blocked and then closed by force
    interval: 1m
    input_series:
      - {series: 'trivet_is_leader{job="trivet", instance="n1"}', values: 1x80}
      - {series: 'trivet_verdict_finding{job="trivet", instance="n1", finding="journal_blocked"}', values: 2x5 0x75}
      - {series: 'trivet_journal_incomplete_total{job="trivet", instance="n1"}', values: 0x5 1x75}
      - {series: 'trivet_journal_incomplete_total{job="trivet", instance="n2"}', values: _x5 1x75}
      - {series: 'process_uptime_seconds{job="trivet", instance="n2"}', values: _x5 10+60x75}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="TrivetJournalBlocked"}', value: 1}
          - {labels: '{finding="journal_blocked", alertname="TrivetVerdictCritical"}', value: 1}
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="n1", alertname="TrivetJournalIncomplete"}', value: 1}
          - {labels: '{instance="n2", alertname="TrivetJournalIncomplete"}', value: 1}
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 75m
        exp_samples: []

  - name: a duty is overdue and then recovers
    interval: 1m
    input_series:
      - {series: 'trivet_duty_overdue{job="trivet", instance="n1", duty="cleaner"}', values: 0x20}
      - {series: 'trivet_duty_overdue{job="trivet", instance="n2", duty="monitor"}', values: 1x5 0x15}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{duty="monitor", instance="n2", alertname="TrivetDutyOverdue"}', value: 1}
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  - name: moves progress for three hours and then stall
    interval: 1m
    input_series:
      - {series: 'trivet_is_leader{job="trivet", instance="n1"}', values: 1x360}
      - {series: 'trivet_layout_remaining_moves{job="trivet", instance="n1"}', values: 192-1x180 12x180}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 4h
        exp_samples: []
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 6h
        exp_samples:
          - {labels: '{alertname="TrivetMovesStalled"}', value: 1}

  - name: a backup may be a day old
    interval: 1m
    input_series:
      - {series: 'trivet_backup_success_time_seconds{job="trivet", instance="n1"}', values: 0x1620}
      - {series: 'trivet_backup_failed{job="trivet", instance="n1"}', values: 0x1550 1x70}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples: []
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 27h
        exp_samples:
          - {labels: '{alertname="TrivetBackupTooOld"}', value: 1}
          - {labels: '{alertname="TrivetBackupFailed"}', value: 1}

  - name: a backup from the future is reported until the next one
    interval: 1m
    input_series:
      - {series: 'trivet_backup_success_time_seconds{job="trivet", instance="n1"}', values: 2592000x10 660x10}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="TrivetBackupTooOld"}', value: 1}
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []

  - name: a mount waits and is then fenced
    interval: 1m
    input_series:
      - {series: 'trivet_mount_connected{job="trivet-driver", instance="n1", volume="v"}', values: 0x10}
      - {series: 'trivet_mount_fenced{job="trivet-driver", instance="n1", volume="v"}', values: 0x5 1x5}
    promql_expr_test:
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{instance="n1", volume="v", alertname="TrivetMountWaiting"}', value: 1}
      - expr: sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{instance="n1", volume="v", alertname="TrivetMountFenced"}', value: 1}
