# Prometheus alerting rules for Konorkestra. Add this file to `rule_files`.
# If one Prometheus scrapes several clusters, add a selector for one cluster to each expression.
groups:
  - name: konorkestra
    rules:
      - alert: KonorNobodyLeads
        # A follower reports 0. A stopped central reports no series.
        expr: (max(konor_leader) or vector(0)) == 0
        for: 1m
        annotations:
          summary: The cluster has no leader. Rollouts are stopped, and processes keep their current values.
      - alert: KonorJournalRefusesWrites
        expr: konor_journal_writable == 0
        for: 1m
        annotations:
          summary: '{{ $labels.instance }} cannot write to the journal. Check its disk and the NATS servers.'
      - alert: KonorCentralLost
        expr: max(konor_anomalies{kind="lost-central"}) > 0
        annotations:
          summary: A central stopped unexpectedly or cannot reach NATS. `konor get alerts` names it.
      - alert: KonorCentralDown
        # Also covers a graceful stop. After a scale-down, remove the scrape target.
        expr: up == 0 and on (job, instance) max_over_time(konor_leader[1d])
        for: 5m
        annotations:
          summary: 'The central {{ $labels.instance }} does not respond.'
      - alert: KonorLogReplicaLost
        # The minimum ignores a replica that briefly lags in the view of one central.
        expr: min(konor_log_servers{state="away"}) > 0
        for: 5m
        annotations:
          summary: A NATS server has no current replica of the journal. `/health/ready` names it.
      - alert: KonorLogStorageLow
        # Applies only to a NATS journal with a known storage limit.
        expr: max(konor_log_storage_bytes / konor_log_storage_max_bytes) > 0.75
        annotations:
          summary: NATS storage is more than 75% full. `/health/ready` shows the usage.
      - alert: KonorGroupDegraded
        expr: sum(konor_groups{state="degraded"}) > 0
        annotations:
          summary: Nodes rejected the committed revision of their group. `konor get groups` lists the degraded groups.
      - alert: KonorNodesOffline
        # Resolves automatically when the offline nodes become absent.
        expr: sum(konor_nodes{liveness="offline"}) > 0
        for: 5m
        annotations:
          summary: '{{ $value }} nodes are offline. `konor get nodes` lists them.'
      - alert: KonorBackupOld
        expr: konor_backup_age_seconds > 8 * 86400
        annotations:
          summary: 'The last backup of {{ $labels.instance }} is {{ $value | humanizeDuration }} old.'
      - alert: KonorBackupNotKnown
        # Remove this rule for a high availability cluster or external disk backups. Central does not track those backups.
        expr: konor_backup_known == 0
        for: 1h
        annotations:
          summary: '{{ $labels.instance }} has no record of a backup. Run `konor backup FILE`.'
      - alert: KonorCertificateExpires
        # Fires within both the last 14 days and the last fifth of the certificate's lifetime.
        expr: konor_certificate_remaining_seconds < 14 * 86400 and konor_certificate_remaining_seconds < konor_certificate_age_seconds / 4
        annotations:
          summary: 'The `{{ $labels.of }}` certificate of {{ $labels.instance }} expires soon or has expired.'
      - alert: KonorDiskLow
        expr: konor_disk_free_bytes < 2 * 2^30 and konor_disk_free_bytes < konor_disk_size_bytes / 10
        for: 5m
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanize1024 }}B of free disk space left.'
      - alert: KonorHeapNearlyFull
        expr: konor_heap_used_bytes / konor_heap_limit_bytes > 0.75
        for: 5m
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its heap. Give it more memory.'
  # These rules need agents that run with --metrics.
  - name: konorkestra-agents
    rules:
      - alert: KonorAgentStale
        expr: konor_agent_group_stale_seconds > 600
        annotations:
          summary: '{{ $labels.instance }} may serve stale values for group {{ $labels.group }}. Check the agent log.'
      - alert: KonorAgentDiskLow
        expr: konor_agent_disk_free_bytes < 2^28 and konor_agent_disk_free_bytes < konor_agent_disk_size_bytes / 10
        for: 5m
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanize1024 }}B of free disk space left.'
