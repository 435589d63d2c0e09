# Alerts of Konorkestra, for `rule_files` of Prometheus. With several clusters in one Prometheus, select one in each line.
groups:
  - name: konorkestra
    rules:
      - alert: KonorNobodyLeads
        # A central that follows says 0, and one that is gone says nothing.
        expr: (max(konor_leader) or vector(0)) == 0
        for: 1m
        annotations:
          summary: No central leads. Processes go on with what they have, and nothing is rolled out.
      - alert: KonorJournalRefusesWrites
        expr: konor_journal_writable == 0
        for: 1m
        annotations:
          summary: '{{ $labels.instance }} can write nothing: its disk may be full, or servers of the log away.'
      - alert: KonorLogStorageLow
        # Only with several centrals, and where a limit is known.
        expr: max(konor_log_storage_bytes / konor_log_storage_max_bytes) > 0.75
        annotations:
          summary: The storage of NATS is three quarters full. `/health/ready` has the figures.
      - alert: KonorGroupDegraded
        expr: sum(konor_groups{state="degraded"}) > 0
        annotations:
          summary: Nodes refused what their group had committed. `konor get groups` names the groups.
      - alert: KonorNodesOffline
        # It ends by itself when the groups of a node that does not come back do without it.
        expr: sum(konor_nodes{liveness="offline"}) > 0
        for: 5m
        annotations:
          summary: '{{ $value }} nodes are offline. `konor get nodes` names them.'
      - alert: KonorBackupOld
        expr: konor_backup_age_seconds > 8 * 86400
        annotations:
          summary: 'The last backup of {{ $labels.instance }} is {{ $value | humanizeDuration }} old.'
      - alert: KonorBackupNotKnown
        # Leave it out for several centrals, and where disks are saved by other means: central sees neither.
        expr: konor_backup_known == 0
        for: 1h
        annotations:
          summary: '{{ $labels.instance }} knows of no backup. `konor backup FILE` makes one.'
      - alert: KonorCertificateExpires
        # In its last two weeks, and in the last fifth of its life.
        expr: konor_certificate_remaining_seconds < 14 * 86400 and konor_certificate_remaining_seconds < konor_certificate_age_seconds / 4
        annotations:
          summary: 'The certificate that {{ $labels.instance }} serves expires soon, or has expired.'
      - alert: KonorDiskLow
        expr: konor_disk_free_bytes < 2 * 2^30 and konor_disk_free_bytes < konor_disk_size_bytes / 10
        for: 5m
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanize1024 }}B free for its data.'
  # For agents that are started with --metrics.
  - name: konorkestra-agents
    rules:
      - alert: KonorAgentStale
        expr: konor_agent_group_stale_seconds > 600
        annotations:
          summary: '{{ $labels.instance }} may serve old values of {{ $labels.group }}. Its log says why.'
      - alert: KonorAgentDiskLow
        expr: konor_agent_disk_free_bytes < 2^28 and konor_agent_disk_free_bytes < konor_agent_disk_size_bytes / 10
        for: 5m
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanize1024 }}B free for its data.'
