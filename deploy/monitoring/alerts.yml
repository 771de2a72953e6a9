# Alerts for one cluster, whose nodes are scraped as job "trivet". alerts-test.yml tests them.
# Each runbook is a path in the repository and in the distribution archive.
groups:
  # What the console and 'trivet cluster status' report. Only the leader's view counts, so that a partitioned node
  # raises no critical alert. TrivetNoLeader covers the time without a leader.
  - name: trivet-verdict
    rules:
      - alert: TrivetVerdictCritical
        expr: max by (job, finding) (trivet_verdict_finding and on (job, instance) trivet_is_leader == 1) == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster's verdict is critical: {{ $labels.finding }}. See 'trivet cluster status'."
          runbook: docs/how-to/troubleshooting.md#the-verdict-is-not-ok

      - alert: TrivetVerdictWarning
        expr: max by (job, finding) (trivet_verdict_finding and on (job, instance) trivet_is_leader == 1) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The cluster's verdict has a warning: {{ $labels.finding }}. See 'trivet cluster status'."
          runbook: docs/how-to/troubleshooting.md#the-verdict-is-not-ok

  - name: trivet-cluster
    rules:
      - alert: TrivetNodeDown
        expr: up{job="trivet"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down. Another failure may stop the cluster."
          runbook: docs/how-to/troubleshooting.md#a-node-is-down

      - alert: TrivetNodeUnreachable
        expr: |
          trivet_member_up == 0
          and on (job, instance) trivet_is_leader == 1
          and on (job, member) label_replace(trivet_node_info, "member", "$1", "node", "(.+)")
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.member }} is running, but the leader cannot reach it."
          runbook: docs/how-to/troubleshooting.md#a-node-is-down

      - alert: TrivetNoLeader
        expr: |
          max by (job) (trivet_is_leader) == 0
          or max by (job) (up{job="trivet"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The cluster has no leader. Requests fail and mounts wait."
          runbook: docs/how-to/troubleshooting.md#there-is-no-leader

      - alert: TrivetFrequentElections
        expr: max by (job) (increase(trivet_leader_changes_total[15m])) > 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader changed more than four times in 15 minutes."
          runbook: docs/how-to/troubleshooting.md#the-leader-changes-often

      - alert: TrivetFollowerLagging
        expr: |
          trivet_member_lag_entries > 1000
          and trivet_member_up == 1
          and on (job, instance) trivet_is_leader == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.member }} is {{ $value }} entries behind the leader."
          runbook: docs/how-to/troubleshooting.md#a-follower-lags

      - alert: TrivetSlowDisk
        expr: histogram_quantile(0.99, rate(trivet_raft_fsync_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One in a hundred fsyncs on {{ $labels.instance }} takes over 250 ms."
          runbook: docs/how-to/troubleshooting.md#requests-are-slow

      - alert: TrivetMemoryPressure
        expr: rate(jvm_gc_seconds_total[5m]) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} spends over a quarter of its time collecting garbage."
          runbook: docs/how-to/troubleshooting.md#requests-are-slow

      - alert: TrivetRequestsFailing
        expr: |
          sum by (job, api) (rate(trivet_request_errors_total[5m]))
          / sum by (job, api) (rate(trivet_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of {{ $labels.api }} requests fail."
          runbook: docs/how-to/troubleshooting.md#requests-fail

      - alert: TrivetCertificateExpiring
        expr: trivet_certificate_expiry_time_seconds - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.port }} certificate of {{ $labels.instance }} expires within 14 days."
          runbook: docs/how-to/troubleshooting.md#a-certificate-expires

      - alert: TrivetAuditEntriesDropped
        expr: increase(trivet_audit_dropped_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} dropped audit entries."
          runbook: docs/how-to/troubleshooting.md#audit-entries-are-dropped

  - name: trivet-space
    rules:
      - alert: TrivetDiskLow
        expr: |
          trivet_disk_available_bytes / trivet_disk_size_bytes < 0.1
          and trivet_disk_available_bytes >= 64 * 1024 ^ 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Less than a tenth of the disk of {{ $labels.instance }} is available."
          runbook: docs/how-to/troubleshooting.md#a-disk-is-filling-up

      - alert: TrivetDiskFillingUp
        expr: trivet_disk_time_to_full_seconds > 0 < 6 * 3600
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full in {{ $value | humanizeDuration }}."
          runbook: docs/how-to/troubleshooting.md#a-disk-is-filling-up

      - alert: TrivetDiskFull
        expr: trivet_disk_available_bytes < 64 * 1024 ^ 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has no room for volumes and blobs."
          runbook: docs/how-to/troubleshooting.md#a-disk-is-filling-up

      - alert: TrivetKeyWritesRejected
        expr: max by (job) (trivet_alarms{alarm="NOSPACE"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "The NOSPACE alarm is active, so writes of keys are rejected."
          runbook: docs/how-to/troubleshooting.md#a-disk-is-filling-up

      - alert: TrivetQuotaNearlyUsed
        expr: max by (job, kind) (trivet_quota_max_used_ratio) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A {{ $labels.kind }} uses {{ $value | humanizePercentage }} of its quota."
          runbook: docs/how-to/troubleshooting.md#a-quota-is-nearly-used

  - name: trivet-data
    rules:
      - alert: TrivetCopiesMissing
        expr: trivet_missing_extents > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks {{ $value }} extents."
          runbook: docs/how-to/troubleshooting.md#copies-are-missing

      - alert: TrivetMovesStalled
        expr: max by (job) (trivet_layout_remaining_moves > 0 and changes(trivet_layout_remaining_moves[10m]) == 0 and on (job, instance) trivet_is_leader == 1)
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} moves are left, and none has finished for two hours."
          runbook: docs/how-to/troubleshooting.md#data-does-not-move

      - alert: TrivetCopiesDamaged
        expr: trivet_damaged_extents > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has extents that failed their checksum."
          runbook: docs/how-to/troubleshooting.md#data-is-damaged

      - alert: TrivetDataLost
        expr: max by (job) (trivet_scrub_lost_extents + trivet_scrub_problems) > 0
        labels: {severity: critical}
        annotations:
          summary: "The last scrub found lost data or inconsistent metadata."
          runbook: docs/how-to/troubleshooting.md#data-is-damaged

      - alert: TrivetStateDiverged
        expr: |
          max by (job) (trivet_alarms{alarm="CORRUPT"}) > 0
          or max by (job) (increase(trivet_state_differences_total[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: "The states of the nodes differ, or the CORRUPT alarm is active."
          runbook: docs/how-to/troubleshooting.md#the-nodes-disagree

      # Each node's own view, because the duty that exports the verdict can stall too.
      - alert: TrivetDutyOverdue
        expr: trivet_duty_overdue == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The duty {{ $labels.duty }} on {{ $labels.instance }} has stalled or keeps failing. See 'trivet cluster status --duties'."
          runbook: docs/how-to/troubleshooting.md#background-work-is-overdue

      - alert: TrivetJournalBlocked
        expr: max by (job) (trivet_verdict_finding{finding="journal_blocked"} and on (job, instance) trivet_is_leader == 1) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A journal cannot be closed, which blocks its volume, moves, backups and membership changes. See 'trivet doctor'."
          runbook: docs/how-to/troubleshooting.md#a-journal-is-blocked

      # The second condition covers a node that closed the journal before its first scrape.
      - alert: TrivetJournalIncomplete
        expr: |
          increase(trivet_journal_incomplete_total[1h]) > 0
          or trivet_journal_incomplete_total > 0 and process_uptime_seconds < 3600
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} closed a journal whose last fsyncs may be lost."
          runbook: docs/how-to/troubleshooting.md#a-journal-is-blocked

      - alert: TrivetBackupFailed
        expr: max by (job) (trivet_backup_failed) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last backup failed."
          runbook: docs/how-to/troubleshooting.md#backups-fail-or-are-old

      # A date in the future comes from a wrong clock, and would hide the backup's age.
      - alert: TrivetBackupTooOld
        expr: |
          time() - max by (job) (trivet_backup_success_time_seconds) > 26 * 3600
          or time() - max by (job) (trivet_backup_success_time_seconds) < -600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last successful backup is over 26 hours old, or dated in the future."
          runbook: docs/how-to/troubleshooting.md#backups-fail-or-are-old

  - name: trivet-mounts
    rules:
      - alert: TrivetMountWaiting
        expr: trivet_mount_connected == 0 and trivet_mount_fenced == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Volume {{ $labels.volume }} on {{ $labels.instance }} is waiting for the cluster."
          runbook: docs/how-to/troubleshooting.md#a-mount-hangs-or-fails

      - alert: TrivetMountFenced
        expr: trivet_mount_fenced == 1
        labels: {severity: critical}
        annotations:
          summary: "Volume {{ $labels.volume }} on {{ $labels.instance }} is fenced, and fails every call."
          runbook: docs/how-to/troubleshooting.md#a-mount-hangs-or-fails
