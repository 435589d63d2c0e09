// The codes of findings, in the order in which views list them. `docs/reference/protection.md` is generated from these.

export const FINDING_LEVELS = ['fail', 'warn', 'note'] as const
export type FindingLevel = (typeof FINDING_LEVELS)[number]

/** When a code has each level. */
export type FindingMeanings = Readonly<Partial<Record<FindingLevel, string>>>

export const GROUP_CODES = {
  'no-waves': {
    fail: 'The policy has no waves and no canary, like `eventual` and `strong`. A change commits before a process can crash on it.',
    warn: 'The first wave has all nodes, and no group comes after this one.',
  },
  'short-bake': {
    fail: 'No node with a process bakes for a second, or for two after a shorter canary, so a change can commit before it crashes.',
    warn: 'The bake is shorter than 30 seconds.',
    note: 'It is shorter than the three minutes in which slow answers and stopped work show.',
  },
  'requests-ignored': {
    fail: 'The policy has no bake or sets `watchRequests: false`, or its waves leave all nodes that count requests to the unbaked rest.',
  },
  'large-budget': { warn: '`failureBudget` is above 50%.' },
  'max-nodes': {
    fail: 'The group and those that share its ConfigSets have more nodes than `maxNodes`, so central refuses every change.',
    warn: 'That holds for only some of its ConfigSets.',
  },
  'empty-wave': {
    fail: 'The canary, or a first wave without `skipEmptyWaves`, matches no node, so changes time out.',
    warn: 'Another wave matches no node. The waves of `guarded-strict` are exempt.',
  },
  'no-process': { fail: 'No process runs on an online node.' },
  'missing-process': {
    fail: 'More nodes lack a process of `spec.processes` than the policy tolerates, so changes time out. Waves excuse at most a third.',
    warn: 'The policy tolerates the nodes that lack it. A new node has five minutes to start a service that works elsewhere.',
  },
  unloaded: {
    fail: '`konor run` gives a service no file, and neither restarts it nor has a `--reload`. No SDK with that process name is connected.',
    warn: 'That holds on only some nodes.',
  },
  'unverified-load': {
    warn: 'A service gets a file or a reload, and neither a restart nor `--verify` confirms the load. Accept this if the program watches its files.',
  },
  uncounted: {
    fail: 'In the last day, a service never had the requests that a rollout needs from one wave.',
    warn: 'The same in a group that a protected group waits for, or with a request each minute on one node. Or a service cannot count on some nodes, over a tenth of its logged requests are unreadable, its counts ended with a change or a restart, or its agents do not report them.',
    note: 'A service has been idle for an hour or since a deploy, or has no requests on some nodes.',
  },
  'empty-upstream': {
    fail: 'A group in `after` lacks the nodes or processes that must run a change, so shared changes never pass it.',
    warn: 'A group in `after` has no process and lets changes pass, so its soak is only a timer.',
  },
  'no-admission': {
    warn: 'A binding of `kube-sync` has `follow` and no admission policy, so a deploy bypasses the canary.',
  },
  'unused-binding': {
    fail: 'No workload uses the ConfigMap of a binding of `kube-sync`, for example after Kustomize renamed it.',
  },
  'other-secrets': {
    note: 'A workload of `kube-sync` uses a Secret that no binding has, so its edits reach the pods without a rollout.',
  },
  'refusals-ignored': { warn: '`onRefusals` is not `rollback`.' },
  'routes-ignored': { warn: '`onBrokenRoute` is not `rollback`.' },
  'no-routes': { warn: 'A service counts requests but no routes.' },
  'no-durations': { note: 'A service counts requests without their durations, so `onSlow` cannot judge it.' },
  'undetected-hang': {
    note: 'A service under `konor run` has no `--port`, `--health`, `--scrape` or SDK, so it can hang without an alert.',
  },
  'unclean-exit': {
    warn: 'A service has only ever ended without closing its connection, on at least half of its nodes. Its deploys count as crashes.',
    note: 'That happened on fewer nodes.',
  },
  'unlisted-process': {
    warn: 'The group has no `spec.processes`. Accept this if pods move between hosts that keep their agent.',
    note: 'No service runs on every node.',
  },
  'one-node': { warn: 'The group has one online node with a process, and no group comes after it.' },
  'no-upstream': {
    warn: 'The group has no `after`, and shares a ConfigSet with a group that is named like a staging environment.',
    note: 'It shares one with another group of its Namespace.',
  },
  'expiring-token': {
    warn: 'A join token that future nodes depend on has ended, or is within both its last 30 days and the last fifth of its lifetime.',
    note: 'It expires within 30 days.',
  },
  'old-agent': { warn: 'An online node runs an earlier release than central.' },
  'zero-budget': { note: 'A percentage in `failureBudget` rounds down to no node.' },
} as const satisfies Readonly<Record<string, FindingMeanings>>

export const CENTRAL_CODES = {
  'no-receiver': {
    warn: 'Central has no alert webhook, and no receiver for all or some groups.',
    note: 'An entry in the `groups` of a receiver matches no group.',
  },
  'invalid-receivers': {
    warn: 'The receivers file has become invalid. Central keeps its receivers, but cannot start again.',
  },
  'no-backup': { warn: 'Central knows of no backup, or the last one is older than `--alert-backup-age`.' },
  'no-tls': { warn: 'The API has no certificate, and `--public-url` names no HTTPS proxy.' },
  certificate: { warn: 'A TLS certificate of the API or of NATS expires soon.' },
  'low-disk': { warn: 'The data disk is nearly full.' },
  'expiring-label-token': {
    warn: 'Like `expiring-token`, for tokens that have labels and no group. The finding names the most urgent one.',
    note: 'It expires within 30 days.',
  },
  'open-access': { warn: 'An upgraded cluster still exempts its earlier keys and Teams from strict access.' },
  'root-key': {
    warn: "The root key started most of the last week's newest 20 jobs. Those of the Helm chart's setup do not count.",
  },
  'plain-secret': { warn: 'A value looks like a secret, and is not sealed.' },
  frozen: { warn: 'The cluster is frozen.' },
  'take-over': { warn: 'Central was started with `--take-over`.' },
  'open-nats': { warn: 'Central does not require TLS from NATS, or sends it no credentials.' },
  'weak-cluster': {
    warn: 'An alert reports a lost central, or too little storage or too few replicas on NATS.',
  },
  'single-central': { note: 'The cluster has one central.' },
  'no-schema': { note: 'No Namespace has a Schema.' },
  'no-audit-log': { note: 'Central writes no audit log file.' },
  'no-scrape': { note: "Nothing has read this central's `/metrics` for ten minutes." },
  'no-dns-name': { note: 'Join tokens name central by an IP address.' },
  'no-retention': { note: 'Central keeps its whole history.' },
  'no-label': { note: 'The web UI does not name the environment.' },
} as const satisfies Readonly<Record<string, FindingMeanings>>

/** `acceptRisks` can limit these to one process, as in `uncounted:mailer`. */
export const PROCESS_CODES: readonly string[] = [
  'unloaded',
  'unverified-load',
  'uncounted',
  'no-routes',
  'unclean-exit',
] satisfies GroupCode[]

export type GroupCode = keyof typeof GROUP_CODES
export type CentralCode = keyof typeof CENTRAL_CODES
