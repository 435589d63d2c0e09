interface MetricSpec {
  readonly help: string
  readonly labels: readonly string[]
}

function table<const T extends Record<`konor_${string}`, MetricSpec>>(metrics: T): T {
  return metrics
}

/** Spans from an fsync on a fast disk to a long-polling request. */
const SECONDS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60] as const
const SIZES = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024] as const

/** The single source of all metrics. The registry and `docs/reference/metrics.md` are generated from it. */
export const COUNTERS = table({
  konor_alert_deliveries_total: {
    help: 'Attempts to deliver an alert to a webhook or receiver, by outcome (delivered or failed).',
    labels: ['outcome'],
  },
  konor_alerts_undelivered_total: {
    help: 'Alert deliveries that were abandoned, by alert kind.',
    labels: ['kind'],
  },
  konor_analytics_buckets_lost_total: {
    help: 'Ten-second buckets of node health that could not be stored.',
    labels: [],
  },
  konor_analytics_damaged_total: {
    help: 'Times that the health history was unreadable and was recreated.',
    labels: [],
  },
  konor_analytics_heartbeats_total: { help: 'Heartbeats received from nodes.', labels: [] },
  konor_analytics_overflown_total: {
    help: 'Heartbeats from nodes beyond the limit for health tracking.',
    labels: [],
  },
  konor_analytics_refused_total: {
    help: 'Heartbeats whose statistics were rejected, by reason.',
    labels: ['reason'],
  },
  konor_audit_refusals_total: {
    help: 'Rejected or denied requests in the audit log, by error code.',
    labels: ['code'],
  },
  konor_engine_inputs_total: {
    help: 'Inputs that central processed, by kind and outcome (done or faulted).',
    labels: ['kind', 'outcome'],
  },
  konor_events_sent_total: { help: 'Public events written to event streams.', labels: [] },
  konor_events_slow_consumers_total: {
    help: 'Event streams closed because the client read too slowly.',
    labels: [],
  },
  konor_gossip_bytes_total: { help: 'Bytes of gossip datagrams, by direction.', labels: ['direction'] },
  konor_gossip_datagrams_total: { help: 'Gossip datagrams, by direction.', labels: ['direction'] },
  konor_gossip_probes_total: {
    help: 'Completed gossip probes from this central, by outcome (reached or failed).',
    labels: ['outcome'],
  },
  konor_gossip_refusals_total: {
    help: 'Gossip packets that were discarded, by reason.',
    labels: ['reason'],
  },
  konor_gossip_refutations_total: {
    help: "Gossip reports of this central's failure that it refuted.",
    labels: [],
  },
  konor_jobs_total: { help: 'Finished jobs, by kind and final state.', labels: ['kind', 'state'] },
  konor_journal_bytes_total: { help: 'Bytes of records appended to the journal.', labels: [] },
  konor_journal_records_total: { help: 'Records appended to the journal.', labels: [] },
  konor_link_desires_total: { help: 'Desired-state messages sent to agents.', labels: [] },
  konor_link_refusals_total: { help: 'Agent links and messages that central rejected.', labels: [] },
  konor_link_reports_total: { help: 'Agent reports that central recorded.', labels: [] },
  konor_log_lines_dropped_total: {
    help: 'Log lines that were dropped because the disk was full or the reader had stalled.',
    labels: [],
  },
  konor_process_cpu_seconds_total: { help: 'Total user and system CPU time.', labels: [] },
  konor_rollout_refusals_total: {
    help: 'Nodes that rejected a change, counted once per rollout.',
    labels: [],
  },
  konor_trace_spans_total: {
    help: 'Trace spans, by outcome (sent or dropped). Spans are dropped if the collector rejects them or stays unreachable.',
    labels: ['outcome'],
  },
  konor_rollouts_total: {
    help: 'Finished rollouts, by policy and outcome.',
    labels: ['policy', 'outcome'],
  },
})

export const GAUGES = table({
  konor_anomalies: { help: 'Active anomalies, by kind.', labels: ['kind'] },
  konor_backup_age_seconds: {
    help: 'Time since the start of the last `konor backup` of the data directory. Absent if no backup is known.',
    labels: ['of'],
  },
  konor_backup_known: { help: '1 if this central has a record of a backup, otherwise 0.', labels: [] },
  konor_build_info: { help: 'Always 1. The label contains the version.', labels: ['version'] },
  konor_certificate_age_seconds: {
    help: 'Time since a TLS certificate became valid. `of` is `rest`, `nats-client`, `nats-server` or `nats-ca`.',
    labels: ['of'],
  },
  konor_certificate_remaining_seconds: {
    help: 'Time until the first certificate of that kind expires. Negative after expiry. Absent without TLS.',
    labels: ['of'],
  },
  konor_heap_used_bytes: {
    help: 'Size of the JavaScript heap after the last full garbage collection.',
    labels: [],
  },
  konor_heap_limit_bytes: { help: 'Heap size at which central aborts.', labels: [] },
  konor_disk_free_bytes: { help: 'Free space on the disk of the data directory.', labels: ['of'] },
  konor_disk_size_bytes: { help: 'Total size of the disk of the data directory.', labels: ['of'] },
  konor_deployments: { help: 'Deployments, by state, including `drifted`.', labels: ['state'] },
  konor_deployments_drift_check_failing: { help: 'Deployments whose last drift check failed.', labels: [] },
  konor_namespace_deployments: {
    help: 'Deployments, by their nearest Namespace and their state, for up to 200 Namespaces in path order.',
    labels: ['namespace', 'state'],
  },
  konor_namespace_quota_limit: {
    help: "A Namespace's quota for `deployments` or for one offer, for up to 1,000 quotas in path order.",
    labels: ['namespace', 'of'],
  },
  konor_namespace_quota_used: {
    help: 'The use of that quota, including the Namespaces below.',
    labels: ['namespace', 'of'],
  },
  konor_event_loop_lag_seconds: {
    help: '99th percentile of the event loop delay since the previous scrape.',
    labels: [],
  },
  konor_event_streams: { help: 'Open event streams.', labels: [] },
  konor_gossip_disputed_nodes: {
    help: 'Nodes that gossip reports as dead although their links are active.',
    labels: [],
  },
  konor_gossip_key_generation: { help: 'Generation of the newest gossip key.', labels: [] },
  konor_gossip_local_health: {
    help: 'Local health score of this central in gossip. 0 is healthy.',
    labels: [],
  },
  konor_gossip_loop_lag_max_seconds: {
    help: 'Longest delay of a gossip tick since startup.',
    labels: [],
  },
  konor_gossip_members: {
    help: 'Gossip members other than this central, by status. A foreign member matches no node.',
    labels: ['status'],
  },
  konor_gossip_rotation: {
    help: '1 for the current phase of the gossip key rotation.',
    labels: ['phase'],
  },
  konor_groups: { help: 'Groups, by state.', labels: ['state'] },
  konor_journal_epoch: { help: 'Epoch of the current leader, as seen by this central.', labels: [] },
  konor_journal_sequence: { help: 'Sequence number of the last applied journal record.', labels: [] },
  konor_journal_writable: {
    help: '0 while this central cannot write to the journal, for example on a full or hung disk.',
    labels: [],
  },
  konor_leader: { help: '1 if this central is the leader.', labels: [] },
  konor_links: { help: 'Open, authenticated agent links.', labels: [] },
  konor_log_quorum: {
    help: "1 if a majority of the journal's NATS servers is reachable. 0 if not, or if they have no leader.",
    labels: ['of'],
  },
  konor_log_servers: {
    help: 'NATS servers that store the journal, by state (`there` has current replicas of both streams, `away` is unreachable or behind). Absent while they have no leader.',
    labels: ['state'],
  },
  konor_log_storage_bytes: {
    help: 'Bytes stored on NATS. `server` is this journal on each server. `account` is the whole account, if it has a limit.',
    labels: ['of'],
  },
  konor_log_storage_max_bytes: {
    help: 'Storage limits of the NATS account and of --nats-max-file-store. Absent if no limit is known.',
    labels: ['of'],
  },
  konor_frozen: { help: '1 while `konor freeze` pauses all rollouts.', labels: [] },
  konor_locks_held: { help: 'Resource locks held by jobs.', labels: [] },
  konor_nodes: {
    help: 'Nodes, by liveness. An absent node is offline, and no group waits for it.',
    labels: ['liveness'],
  },
  konor_outbox_effects: { help: 'Pending side effects that have no recorded result yet.', labels: [] },
  konor_process_resident_memory_bytes: { help: 'Resident memory size.', labels: [] },
  konor_process_start_time_seconds: {
    help: 'Start time of the process, in seconds since the Unix epoch.',
    labels: [],
  },
})

export const HISTOGRAMS = table({
  konor_engine_batch_inputs: { help: 'Inputs batched into one journal record.', labels: [], buckets: SIZES },
  konor_http_request_duration_seconds: {
    help: 'Duration of HTTP requests, by method, route and status. Excludes event streams.',
    labels: ['method', 'route', 'status'],
    buckets: SECONDS,
  },
  konor_journal_append_duration_seconds: {
    help: 'Time until a journal append is durable.',
    labels: [],
    buckets: SECONDS,
  },
  konor_time_to_applied_seconds: {
    help: "Time per node from the start of a rollout until central records that the node's processes applied it. Includes the wait for the node's wave.",
    labels: [],
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 900, 3600, 21600],
  },
  konor_rollout_duration_seconds: {
    help: 'Duration of rollouts, by policy.',
    labels: ['policy'],
    buckets: [0.1, 0.5, 1, 5, 10, 30, 60, 300, 900, 3600, 21600, 86400],
  },
})

export type CounterName = keyof typeof COUNTERS
export type GaugeName = keyof typeof GAUGES
export type HistogramName = keyof typeof HISTOGRAMS
