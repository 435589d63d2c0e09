// Generated from docs/reference/openapi.json by `npm run generate`. Change the routes, not this file.

import type { CallOptions, Route, VersionedWriteOptions, WriteOptions } from './route.ts'

export interface Actor {
  /** KIND/NAME */
  readonly address: string
  readonly kind: string
  /** the state in dotted form, such as `rolling.paused` */
  readonly state: string
  /** the statechart and version that the actor was created with */
  readonly machine: string
  readonly ended: boolean
  readonly changedSeq: number
  readonly timers: number
}

export interface ActorDetail {
  /** KIND/NAME */
  readonly address: string
  readonly kind: string
  /** the state in dotted form, such as `rolling.paused` */
  readonly state: string
  /** the statechart and version that the actor was created with */
  readonly machine: string
  readonly ended: boolean
  readonly changedSeq: number
  /** any JSON value */
  readonly value: unknown
  /** any JSON value */
  readonly context: unknown
  readonly timers: ReadonlyArray<{
    readonly id: string
    readonly dueMs: number
    readonly event: string
    /** ISO 8601, UTC */
    readonly dueAt?: string
  }>
  /** TIMELINE-SEQ */
  readonly index: string
  /** any JSON value */
  readonly chart: unknown
  /** what an open job, a group or a rollout waits for */
  readonly waitsFor?: string
}

export interface ApiKey {
  /** the key name, shown as `key/ID` in the audit log */
  readonly id: string
  readonly state: "active" | "revoked" | "expired"
  readonly readOnly: boolean
  readonly teams: ReadonlyArray<string>
  readonly by: string
  /** the user who owns the key */
  readonly person?: string
  /** whether the key has every right of the root key. With `readOnly`, it may read everything */
  readonly operator?: boolean
  /** true for a key from before the upgrade to 0.10, which may access paths outside Namespaces */
  readonly exempt?: boolean
  /** ISO 8601, UTC */
  readonly createdAt?: string
  /** ISO 8601, UTC */
  readonly expiresAt?: string
}

export interface App {
  readonly node: string
  readonly liveness: "alive" | "suspect" | "offline" | "left"
  readonly name: string
  readonly state: "healthy" | "deploying" | "failed" | "drifted" | "blocked" | "pinned"
  /** the commit in the repository */
  readonly wanted: string | null
  /** the running commit */
  readonly applied: string | null
  /** why the application differs from the repository, or empty */
  readonly reason: string
  readonly services: ReadonlyArray<{
    readonly name: string
    readonly health: string
  }>
  /** ISO 8601, UTC */
  readonly lastSeenAt: string
  /** true if no earlier healthy release exists */
  readonly noRollback?: boolean
}

export interface Audit {
  /** TIMELINE-SEQ.K */
  readonly id: string
  readonly epoch: number
  /** ISO 8601, UTC */
  readonly at: string
  readonly actor: string
  readonly action: string
  readonly resource: string
  readonly outcome: "accepted" | "refused"
  readonly detail: { readonly [key: string]: unknown }
  readonly code?: string
  readonly traceId?: string
  /** the caller's IP address */
  readonly ip?: string
  /** the change message */
  readonly message?: string
  readonly request?: {
    readonly title: string
    readonly resources: ReadonlyArray<string>
  }
  readonly diff?: JobDiff
}

export interface CatalogEntry {
  readonly name: string
  readonly about: string
  readonly for: ReadonlyArray<string>
  readonly form: { readonly [key: string]: unknown }
  readonly engines: ReadonlyArray<"terraform" | "script" | "helm" | "kubernetes" | "crossplane" | "pulumi" | "ansible">
  readonly version: number
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly owner?: string
  /** the version that new deployments use because the latest version was rolled back */
  readonly fallback?: number
}

export interface Cause {
  /** a stable code for the reason. Later versions may add codes */
  readonly code: string
  /** the job that superseded or interrupted the change */
  readonly job?: string
  /** `requests` if the counted requests caused a `check-failed` */
  readonly check?: string
  readonly nodes?: ReadonlyArray<{
    readonly node: string
    /** why the node rejected the revision */
    readonly code: string
  }>
  readonly processes?: ReadonlyArray<{
    readonly node: string
    readonly process: string
  }>
  readonly lost?: ReadonlyArray<string>
}

export interface Central {
  readonly name: string
  readonly role: "leading" | "following" | "looking"
  readonly epoch: number
  /** the URL of the REST API */
  readonly url: string
  readonly behind: number
  /** ISO 8601, UTC */
  readonly since: string
  /** why this central cannot become the leader now */
  readonly unable?: string
  readonly unreached?: ReadonlyArray<string>
}

export interface Check {
  readonly name: string
  /** the health checks that must all pass, in the same format as the `checks` of a policy */
  readonly all: ReadonlyArray<{
    /** the name of a metric that processes report */
    readonly metric: string
    readonly max?: number
    readonly min?: number
    readonly worseThanControl?: string
  } | {
    /** a PromQL query. The check uses its highest value */
    readonly prometheus: string
    readonly max?: number
    readonly min?: number
    readonly worseThanControl?: string
  } | {
    /** an agent statistic, such as `loopLagMs` */
    readonly heartbeat: string
    readonly max?: number
    readonly min?: number
    readonly worseThanControl?: string
  } | {
    /** a name defined by `konor up --check-url NAME=URL`, such as smoke */
    readonly url: string
    readonly max?: number
    readonly min?: number
  } | {
    /** a name defined by `konor up --check-program NAME=PATH`, such as smoke */
    readonly program: string
    readonly max?: number
    readonly min?: number
  }>
  readonly kind: string
  readonly labels: { readonly [key: string]: string }
  readonly version: number
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly by: string
  readonly source?: {
    readonly name: string
    readonly file: string
    /** the commit that last changed the resource */
    readonly commit?: string
  }
  /** the Namespace that owns the resource */
  readonly namespace?: string
}

export interface ConfigSet {
  readonly path: string
  readonly version: number
  readonly keys: number
}

export interface Dependencies {
  readonly nodes: ReadonlyArray<{
    readonly path: string
    readonly uses: string
    readonly state: "ready" | "changing" | "paused" | "failed" | "unknown" | "drifted" | "deleting" | "committed" | "conflict"
    /** the position in dependency order: one more than its highest dependency */
    readonly step: number
    readonly for: ReadonlyArray<string>
    /** why a ready deployment differs from its manifest */
    readonly held?: string
    /** true if it depends on a deployment that the caller cannot view */
    readonly needsOthers?: boolean
  }>
  readonly edges: ReadonlyArray<{
    /** the dependent deployment */
    readonly from: string
    readonly to: string
    readonly outputs: ReadonlyArray<string>
  }>
  /** the number of deployments that are omitted because they have no edges */
  readonly unconnected: number
  readonly touches?: {
    readonly deployments: ReadonlyArray<string>
    readonly groups: ReadonlyArray<string>
    readonly hasOthers: boolean
  }
}

export interface Deployment {
  readonly path: string
  readonly labels: { readonly [key: string]: string }
  readonly uses: string
  /** the desired version of the offer */
  readonly version: number
  /** the latest version of the offer */
  readonly latest: number
  readonly with: { readonly [key: string]: unknown }
  readonly for: ReadonlyArray<string>
  readonly share: ReadonlyArray<string>
  readonly state: "ready" | "changing" | "paused" | "failed" | "unknown" | "drifted" | "deleting" | "committed" | "conflict"
  readonly actions: ReadonlyArray<"promote" | "abort" | "retry" | "undo">
  readonly engine: "terraform" | "script" | "helm" | "kubernetes" | "crossplane" | "pulumi" | "ansible"
  /** the runner node that runs the engine */
  readonly on: string | null
  readonly outputs: { readonly [key: string]: unknown }
  readonly plan: {
    readonly add: number
    readonly change: number
    readonly replace: number
    readonly destroy: number
  }
  readonly needs: ReadonlyArray<string>
  readonly usedBy: ReadonlyArray<string>
  readonly job: string
  readonly by: string
  /** ISO 8601, UTC */
  readonly updatedAt: string
  /** the offer version with which the deployment was last ready */
  readonly running?: number
  /** why the deployment is not on the latest version */
  readonly behind?: {
    readonly is: "stranded" | "at-gate" | "going-back" | "went-back" | "left-out" | "upgrading" | "waiting" | "upgraded" | "pinned" | "never" | "current"
    readonly reason: string
  }
  readonly upgrade?: "first" | "never"
  /** true if the manifest sets `version` */
  readonly pinned?: boolean
  /** set if the deployment is only shared with the caller. All fields except path, offer, engine, state and outputs are then empty */
  readonly shared?: {
    /** the names of the sensitive outputs */
    readonly sealed: ReadonlyArray<string>
  }
  readonly prefix?: string
  /** the settings that are in effect. Omitted if the requested ones are, or none yet */
  readonly runningSettings?: {
    readonly with: { readonly [key: string]: unknown }
    readonly for: ReadonlyArray<string>
    readonly share: ReadonlyArray<string>
    readonly prefix?: string
    readonly upgrade?: "first" | "never"
  }
  readonly layeredBy?: ReadonlyArray<string>
  /** true if other deployments prevent its deletion */
  readonly inUse?: boolean
  /** what the deployment is waiting for, and why */
  readonly waitsFor?: string
  readonly cause?: Cause
  /** set if the latest change was aborted, or if a group lacks the latest outputs */
  readonly held?: string
  /** set if `held` is about outputs: the visible groups that lack them */
  readonly heldIn?: ReadonlyArray<string>
  readonly overridden?: ReadonlyArray<{
    readonly group: string
    /** a later ConfigSet in the group that overrides these keys */
    readonly by: string
    readonly keys: ReadonlyArray<string>
  }>
  /** SHA-256 */
  readonly planDigest?: string
  readonly notes?: ReadonlyArray<{
    readonly kind: "warning" | "import" | "move" | "forget" | "hook" | "outputs"
    readonly text: string
    readonly address?: string
    readonly needsApproval?: boolean
  }>
  readonly diagnostics?: ReadonlyArray<{
    readonly summary: string
    readonly detail?: string
    readonly address?: string
    readonly file?: string
    readonly line?: number
    readonly isConflict?: boolean
    /** true if the Git host of a delivery was unavailable */
    readonly isOutage?: boolean
  }>
  readonly unknown?: ReadonlyArray<{
    readonly address: string
    readonly action: "add" | "change" | "replace" | "destroy"
    readonly why?: string
  }>
  readonly delivery?: {
    readonly source: string
    readonly url: string
    readonly branch: string
    readonly folder: string
    /** omitted until a commit is on `branch` */
    readonly commit?: string
    /** the branch whose merge into `branch` the deployment waits for */
    readonly unmergedBranch?: string
    readonly argocd?: {
      /** NAMESPACE/NAME */
      readonly application: string
      readonly sync: string
      readonly health: string
      /** ISO 8601, UTC */
      readonly seenAt: string
      /** the commit that `sync` refers to */
      readonly revision?: string
      /** why the sync is not complete */
      readonly message?: string
    }
    /** set when Argo CD is not used, to explain that the cluster state is not monitored */
    readonly unwatched?: string
  }
  /** the job whose log has the current failure. Omitted once that job has expired */
  readonly failedJob?: string
  /** the job that rolls out the latest outputs */
  readonly rollout?: string
  /** when the engine last reported that the resources match the desired state */
  readonly seenAt?: string
  /** when the last drift check finished */
  readonly driftCheckedAt?: string
  /** when the next drift check is due. Omitted if none is scheduled */
  readonly nextDriftCheckAt?: string
  /** since when drift checks have failed, and why */
  readonly driftCheckError?: string
}

export interface Deployments {
  readonly items: ReadonlyArray<Deployment>
  /** the cursor for the next page */
  readonly next: string | null
  /** counts across all pages, with every filter except `state` applied */
  readonly counts: {
    readonly ready: number
    readonly changing: number
    readonly paused: number
    readonly failed: number
    readonly unknown: number
    readonly drifted: number
    readonly deleting: number
    readonly committed: number
    readonly conflict: number
  }
  /** how many of the ready or committed deployments are held */
  readonly held: number
}

export interface Diff {
  readonly changed: boolean
  readonly groups: ReadonlyArray<{
    readonly group: string
    readonly changes: ReadonlyArray<EntryDiff>
    /** the token labels of the nodes that get these changes instead, such as `region=eu` */
    readonly variant?: string
    readonly overriddenBy?: ReadonlyArray<string>
  }>
  readonly sets: ReadonlyArray<{
    readonly path: string
    readonly changes: ReadonlyArray<EntryDiff>
    readonly kept?: ReadonlyArray<string>
    readonly skipped?: ReadonlyArray<string>
    /** with `kept`, whether every group has committed the other keys */
    readonly restCommitted?: boolean
  }>
  readonly pruned?: ReadonlyArray<string>
  readonly documents?: ReadonlyArray<{
    readonly address: string
    readonly changes: ReadonlyArray<EntryDiff>
  }>
  readonly deployments?: ReadonlyArray<{
    readonly path: string
    readonly counts: {
      readonly add: number
      readonly change: number
      readonly replace: number
      readonly destroy: number
    }
    readonly changes: ReadonlyArray<{
      readonly address: string
      readonly action: "add" | "change" | "replace" | "destroy"
      readonly why?: string
    }>
    /** the plan as the engine prints it */
    readonly text: string
    /** SHA-256 */
    readonly digest?: string
    readonly notes?: ReadonlyArray<{
      readonly kind: "warning" | "import" | "move" | "forget" | "hook" | "outputs"
      readonly text: string
      readonly address?: string
      readonly needsApproval?: boolean
    }>
    readonly denied?: ReadonlyArray<string>
  } | {
    readonly path: string
    /** why no plan is available */
    readonly unplanned: string
  }>
  /** the nodes that join or leave a group because its selector changes */
  readonly nodes?: ReadonlyArray<{
    readonly group: string
    readonly joining: ReadonlyArray<string>
    readonly leaving: ReadonlyArray<string>
  }>
  /** in a plan, the waves that each policy would form from the current nodes */
  readonly waves?: ReadonlyArray<{
    readonly group: string
    readonly waves: ReadonlyArray<string>
  }>
  readonly hidden?: ReadonlyArray<string>
  readonly mergedFrom?: ReadonlyArray<string>
  /** the `fail` findings of the groups that change, once for each code */
  readonly protection?: ReadonlyArray<{
    /** a stable name, such as `requests-ignored` */
    readonly code: string
    /** `fail` means that a change that breaks every request or every process would commit, or that no change can commit */
    readonly level: "fail" | "warn" | "note"
    readonly text: string
    /** a command, a flag of `konor run`, or a line of YAML for the Group's `spec` unless its comment names another place */
    readonly fix: string
    readonly groups: ReadonlyArray<string>
    readonly replaces?: ReadonlyArray<string>
  }>
  readonly warnings?: ReadonlyArray<string>
}

export interface Effective {
  readonly group: string
  readonly revision: number | null
  /** SHA-256 */
  readonly digest: string | null
  readonly entries: { readonly [key: string]: unknown }
  readonly from: { readonly [key: string]: string }
  readonly mergedFrom?: ReadonlyArray<string>
}

export interface EnginePlan {
  readonly path: string
  readonly counts: {
    readonly add: number
    readonly change: number
    readonly replace: number
    readonly destroy: number
  }
  readonly changes: ReadonlyArray<{
    readonly address: string
    readonly action: "add" | "change" | "replace" | "destroy"
    readonly why?: string
  }>
  /** the plan as the engine prints it */
  readonly text: string
  /** SHA-256 */
  readonly digest?: string
  readonly notes?: ReadonlyArray<{
    readonly kind: "warning" | "import" | "move" | "forget" | "hook" | "outputs"
    readonly text: string
    readonly address?: string
    readonly needsApproval?: boolean
  }>
  readonly denied?: ReadonlyArray<string>
}

export interface EntryDiff {
  readonly key: string
  readonly op: "added" | "changed" | "removed"
  /** any JSON value */
  readonly before?: unknown
  /** any JSON value */
  readonly after?: unknown
  /** the ConfigSet that provides the effective value after the change */
  readonly from?: string
  readonly usedBy?: ReadonlyArray<string>
  /** in a ConfigSet's history, true if a sealed value was only re-encrypted */
  readonly resealed?: boolean
}

export interface Event {
  /** TIMELINE-SEQ.K */
  readonly id: string
  readonly type: string
  /** ISO 8601, UTC */
  readonly at: string
  readonly address: string
  readonly data: { readonly [key: string]: unknown }
}

export interface Finding {
  /** a stable name, such as `requests-ignored` */
  readonly code: string
  /** `fail` means that a change that breaks every request or every process would commit, or that no change can commit */
  readonly level: "fail" | "warn" | "note"
  readonly text: string
  /** a command, a flag of `konor run`, or a line of YAML for the Group's `spec` unless its comment names another place */
  readonly fix: string
}

export interface Gossip {
  readonly preset: "lan" | "safe" | "fast" | "wan"
  /** central's gossip address, as IP:PORT */
  readonly address: string
  /** central's gossip member ID */
  readonly member: string
  readonly localHealth: number
  readonly detectionBoundMs: number
  readonly keys: {
    readonly generation: number
    readonly phase: "settled" | "installing" | "using" | "removing"
    /** the ID of the primary key */
    readonly primary: string
    readonly ids: ReadonlyArray<string>
    readonly waitingFor: ReadonlyArray<string>
    readonly waitingForCount: number
    readonly owed: boolean
    /** ISO 8601, UTC */
    readonly since?: string
  }
  readonly counts: {
    readonly alive: number
    readonly suspect: number
    readonly dead: number
    readonly left: number
    readonly foreign: number
  }
  readonly members: ReadonlyArray<{
    readonly node: string | null
    readonly member: string
    readonly address: string
    readonly status: "alive" | "suspect" | "dead" | "left"
    readonly roundTripMs?: number
  }>
  readonly membersMore: number
}

export interface Group {
  readonly name: string
  readonly sets: ReadonlyArray<string>
  readonly policy: string
  readonly labels: { readonly [key: string]: string }
  readonly state: "steady" | "rolling" | "paused" | "degraded"
  readonly committed: Revision | null
  readonly held: ReadonlyArray<{
    readonly path: string
    readonly pinned: number | null
    readonly head: number
    /** the job that may still roll out the head version */
    readonly job?: string
    /** present if the running values differ from `pinned`. It lists the later versions that contributed, if any */
    readonly plus?: ReadonlyArray<number>
    /** with `plus`, a job whose change the group does not run */
    readonly missingJob?: string
  }>
  readonly counts: {
    readonly nodes: number
    readonly live: number
    /** the number of nodes that the committed revision was delivered to */
    readonly has: number
    /** the number of nodes where at least one process acknowledged the committed revision */
    readonly applied: number
    /** the number of nodes with a known process that reads the group */
    readonly programs: number
    readonly absent?: number
  }
  /** the Namespace that owns the resource */
  readonly namespace?: string
  /** identifies the declared fields, for use as `ifSpec` */
  readonly specDigest?: string
  /** the rollout, a failure, the first pending changes and a held change; or else the last committed change */
  readonly statuses?: ReadonlyArray<{
    /** rollout, failure, pending, held, committed */
    readonly subject: string
    /** rolling, rolling-back, paused, frozen, awaiting-promotion, awaiting-window, awaiting-nodes, awaiting-upstream, soaking, queued, degraded, failing, held, steady */
    readonly phase: string
    /** what the caller can do now. `undo` undoes `job`, and the others control the rollout of the group */
    readonly actions: ReadonlyArray<string>
    readonly job?: string
    /** what a pending change is waiting for, or why a change is held or rolls back */
    readonly reason?: string
    readonly cause?: Cause
    /** how a held change ended: rolled-back, aborted or failed */
    readonly outcome?: string
    /** the revision of the change that is held or rolls back */
    readonly revision?: number
    /** the end of the soak, or the next deadline of the rollout */
    readonly until?: string
    /** true if the change continues only after an action in this group */
    readonly needsPerson?: boolean
    /** true if the held values include a deployment's outputs */
    readonly holdsOutputs?: boolean
  }>
  readonly lagging?: NamedNodes
  readonly broken?: NamedNodes
  readonly merge?: "replace" | "deep"
  readonly overrides?: ReadonlyArray<{
    readonly where: { readonly [key: string]: string }
    readonly set: string
  }>
  /** how long a node can be offline before rollouts stop waiting for it */
  readonly absentAfter?: string
  readonly processes?: ReadonlyArray<string>
  readonly acceptRisks?: ReadonlyArray<string>
  /** the findings of `konor doctor`, the most severe first. Lists omit them */
  readonly protection?: ReadonlyArray<Finding>
  /** what a rollout can observe of each service; at most 64. Lists omit it */
  readonly evidence?: ReadonlyArray<{
    readonly process: string
    /** how the service loads a change, on its weakest node */
    readonly loads: "never" | "unverified" | "unknown" | "verified" | "restart" | "sdk"
    /** the mean of the last hour, summed over the online nodes */
    readonly requestsPerMinute: number
    /** the most routes with a success that one node had in that hour */
    readonly routes: number
  }>
  /** with `watchRequests`, which processes count requests; at most 64 rows, problems first */
  readonly requests?: ReadonlyArray<{
    readonly process: string
    /** failing, unsupported, uncounted, unknown, idle, canary, counted */
    readonly state: string
    /** the number of online nodes on which the process has this state */
    readonly nodes: number
  }>
  readonly after?: {
    readonly groups: ReadonlyArray<string>
    readonly soak?: string
    readonly untested?: "warn" | "pause"
  }
  /** the change that is waiting for the groups in `after` */
  readonly waiting?: {
    readonly job: string
    /** a sentence that describes what the change is waiting for */
    readonly reason: string
    /** when the soak ends, omitted while it does not run */
    readonly until?: string
    /** true if the wait is paused, because no upstream process runs the change */
    readonly needsPerson?: boolean
    /** the job whose values the change needs first. Such a wait cannot be skipped */
    readonly blockedBy?: string
  }
  readonly selector?: {
    readonly labels: { readonly [key: string]: string }
    /** the Namespace whose nodes are selected, omitted for nodes that belong to no Namespace */
    readonly namespace?: string
  }
  readonly reason?: string
  readonly cause?: Cause
  readonly candidate?: Revision
  readonly previous?: Revision
  readonly rollout?: Rollout
  /** the latest change of the group, if it was rolled back or failed */
  readonly rolledBack?: {
    readonly job: string
    /** rolled-back, aborted or failed */
    readonly outcome: string
    readonly revision?: number
    readonly reason?: string
    readonly cause?: Cause
  }
  /** Use `rolledBack`. */
  readonly wentBack?: {
    readonly job: string
    /** rolled-back, aborted or failed */
    readonly outcome: string
    readonly revision?: number
    readonly reason?: string
    readonly cause?: Cause
  }
  /** set while the group is degraded, or most nodes crash repeatedly, stay unhealthy or fail requests */
  readonly failure?: {
    /** the problem, the suspected job with its age, and how to undo it */
    readonly summary: string
    /** the last job that changed the values before the failure */
    readonly job?: string
    readonly revision?: number
    /** ISO 8601, UTC */
    readonly committedAt?: string
    readonly otherJobs?: ReadonlyArray<string>
    /** up to three jobs that reached other groups in the ten minutes before the failure */
    readonly nearbyJobs?: ReadonlyArray<{
      readonly job: string
      /** another group that the job reached */
      readonly group: string
      /** ISO 8601, UTC */
      readonly reachedAt: string
      /** its age in the summary */
      readonly ageMs: number
    }>
    /** the command that undoes the job; omitted if the job is an undo or cannot be undone */
    readonly undo?: string
  }
  /** a sentence that describes since when a freeze has blocked this group's rollouts */
  readonly frozen?: string
}

export interface GroupNode {
  readonly node: string
  readonly liveness: "alive" | "suspect" | "offline" | "left"
  readonly staged: number | null
  readonly active: number | null
  /** SHA-256 */
  readonly digest: string | null
  readonly activation: number
  readonly stale: boolean
  readonly processes: ReadonlyArray<{
    readonly process: string
    /** empty for an expected process that is not running */
    readonly instance: string
    readonly revision: number | null
    readonly state: "running" | "gone" | "refused" | "stale"
    /** ISO 8601, UTC */
    readonly since: string
    /** why the process rejected the revision or is unhealthy, or its last output before it exited */
    readonly message?: string
    readonly cause?: Cause
    /** true until the process has run the candidate for the full bake time */
    readonly baking?: boolean
    /** how many times the process restarted on the candidate */
    readonly restarts?: number
    /** true while the process fails its health probe, or reports that it is unhealthy */
    readonly unhealthy?: boolean
    /** managed files that were changed or deleted outside konor run */
    readonly drifted?: ReadonlyArray<string>
    /** keys whose values the process will use only after a restart */
    readonly restartRequired?: ReadonlyArray<string>
  }>
  readonly programs: "running" | "missing" | "none"
  /** ISO 8601, UTC */
  readonly since: string
  /** how the node joined the group */
  readonly via?: "token" | "labels"
  /** true if the node is absent. Rollouts do not wait for it until it returns */
  readonly absent?: boolean
  /** true if the node is drained. It stays on its current revision, and rollouts skip it */
  readonly draining?: boolean
  /** false until the rollout reaches the node */
  readonly offered?: boolean
  /** the node was broken before the offer, so the rollout does not wait for it */
  readonly excused?: boolean
  /** true for a control node, which stays on its current revision for comparison with the canary nodes */
  readonly control?: boolean
  readonly progress?: {
    readonly revision: number
    readonly phase: string
    readonly reason?: string
    readonly cause?: Cause
  }
  readonly fallback?: {
    readonly from: number
    readonly reason: string
  }
}

export interface Health {
  readonly ready: boolean
  readonly role: "leading" | "following" | "looking"
  readonly checks: ReadonlyArray<{
    readonly name: string
    readonly ok: boolean
    readonly detail: string
  }>
  readonly cluster: string
  readonly timeline: number
  readonly epoch: number
  readonly version: string
}

export interface History {
  readonly path: string
  readonly version: number
  /** SHA-256 */
  readonly digest: string
  readonly keys: number
  readonly sizeBytes: number
  readonly deleted: boolean
  /** ISO 8601, UTC */
  readonly at: string
  readonly by: string
  readonly job: string
  readonly changes?: ReadonlyArray<EntryDiff>
  readonly changed?: number
  /** with `changes`, the groups that committed the version without effect, and the layers that hid it */
  readonly overridden?: ReadonlyArray<{
    readonly group: string
    readonly by: ReadonlyArray<string>
  }>
  /** the groups that `overridden` does not cover, because of a size limit */
  readonly unchecked?: ReadonlyArray<string>
  readonly request?: PublishedRequest
  /** the ConfigSet version that the changes were promoted from */
  readonly promotedFrom?: {
    readonly path: string
    readonly version: number
  }
  /** the change message, available while the job is retained */
  readonly message?: string
  readonly outcome?: {
    readonly state: string
    readonly groups: ReadonlyArray<unknown>
    readonly reason?: string
    /** whether a later version undid this one */
    readonly undone?: boolean
  }
}

export interface Job {
  readonly id: string
  readonly kind: string
  readonly state: "accepted" | "queued" | "running" | "paused" | "succeeded" | "failed" | "cancelled"
  readonly plan: {
    /** SHA-256 */
    readonly digest: string | null
    readonly steps: ReadonlyArray<{
      readonly id: string
      readonly kind: string
      /** an actor address */
      readonly target: string
      readonly state: "pending" | "running" | "paused" | "succeeded" | "failed" | "cancelled"
      readonly attempts: number
      /** ISO 8601, UTC */
      readonly nextAt?: string
      readonly error?: {
        readonly code: string
        readonly message: string
      }
      /** the groups that must run the change before this step starts, and for how long */
      readonly after?: {
        readonly groups: ReadonlyArray<string>
        readonly soakMs: number
      }
    }>
  }
  readonly groups: ReadonlyArray<{
    readonly group: string
    readonly revision: number | null
    readonly outcome: "pending" | "committed" | "rolled-back" | "aborted" | "unchanged" | "failed"
    /** where the change is, for up to 50 pending groups of a job. Responses to writes omit it */
    readonly progress?: {
      /** rolling, rolling-back, paused, frozen, awaiting-promotion, awaiting-window, awaiting-nodes, awaiting-upstream, soaking, queued, degraded, failing, held, steady */
      readonly phase: string
      readonly wave?: {
        readonly index: number
        readonly of: number
      }
      /** the position in the `steps` of the group's rollout, starting at 1 */
      readonly step?: number
      /** how many nodes of the group serve the revision. Omitted until the rollout starts */
      readonly nodes?: {
        readonly total: number
        readonly delivered: number
      }
      /** a sentence that describes what the change is waiting for */
      readonly waitsFor?: string
      /** true if `waitsFor` names nodes or processes. That is normal at the start of a wave */
      readonly waitsForNodes?: boolean
      /** true if the change continues only after a manual action */
      readonly needsPerson?: boolean
      /** ISO 8601, UTC */
      readonly soakEndsAt?: string
      /** when the remaining soaks and bakes can be over. Omitted during a freeze, a closed window, a rollback or a wait for a user, and for an urgent job */
      readonly earliestEndAt?: string
    }
    /** what the rollout shows about the change, for up to 50 groups of a job. Responses to writes omit it */
    readonly evidence?: {
      /** `harmed` includes a suspicion that may clear. `untested` is neither safe nor harmed */
      readonly result: "harmed" | "tested" | "untested"
      /** why: failed-requests, worse-requests, warning, rejections, failed-check, failure-after-commit, passed-requests, passed-checks, pending, unclear, few-requests, unloaded, unwatched, skipped, stopped, unrecorded */
      readonly basis: string
      readonly nodes: {
        /** the nodes that were offered the change */
        readonly reached: number
        readonly total: number
      }
      /** the sampled requests of the newest wave that has any, or its last six samples if it is harmed. Omitted if the caller may not read reasons */
      readonly requests?: {
        /** on the nodes that the wave added */
        readonly changed: {
          readonly total: number
          readonly failed: number
        }
        /** on the nodes without the change */
        readonly unchanged: {
          readonly total: number
          readonly failed: number
        }
        /** where the requests fail most clearly. The counts include every process and route */
        readonly worst?: {
          readonly process: string
          readonly route?: string
        }
      }
    }
    /** the revision that was rolled back. `revision` is then its replacement */
    readonly undone?: number
    /** changed keys that a process of this group will use only after a restart */
    readonly restartRequired?: ReadonlyArray<string>
    /** which nodes have the values of an undo, a rollback or an urgent change now. Omitted in lists, and once a later change replaces a value */
    readonly delivery?: {
      /** the sum of `withValues`, `lacking`, `awaitingStart` and `offline` */
      readonly nodes: number
      /** the online nodes whose agent and processes all have the values */
      readonly withValues: number
      readonly lacking?: NamedNodes
      readonly awaitingStart?: NamedNodes
      readonly offline?: NamedNodes
      readonly broken?: NamedNodes
      readonly drained?: NamedNodes
    }
    /** the routes that worked before this change, and kept failing or refusing with it */
    readonly brokenRoutes?: ReadonlyArray<{
      readonly process: string
      /** a template, a name that the program gave, or a method with the hash of a path */
      readonly route: string
      /** its answers in the day before the change */
      readonly before: {
        readonly total: number
        readonly failed: number
        readonly refused?: number
      }
      /** its answers with the change, until central found it broken */
      readonly since: {
        readonly total: number
        readonly failed: number
        readonly refused?: number
      }
      /** it has succeeded, or the change was undone, accepted or is over a day old */
      readonly ended: boolean
    }>
    /** changed keys that no process of an upstream group could run, or that wait for a restart there */
    readonly untested?: ReadonlyArray<string>
    readonly reason?: string
    readonly cause?: Cause
  }>
  /** ISO 8601, UTC */
  readonly createdAt: string
  /** the caller: `key/ID` or `system` */
  readonly by: string
  /** TIMELINE-SEQ */
  readonly index: string
  readonly reason?: string
  readonly cause?: Cause
  readonly deployments?: ReadonlyArray<{
    readonly path: string
    readonly outcome: "pending" | "succeeded" | "failed" | "cancelled"
    readonly reason?: string
    readonly cause?: Cause
    /** the job that rolls out the deployment's outputs */
    readonly rollout?: string
  }>
  /** true if the job continues only after a resume, a promote or a thaw */
  readonly needsPerson?: boolean
  readonly blockedBy?: {
    /** the job at the front of the queue */
    readonly job: string
    /** the group whose lock that job holds */
    readonly group: string
    /** the command that ends the wait */
    readonly command?: string
  }
  /** the actions that the caller's roles do not allow. Only `GET /jobs/{id}` returns it */
  readonly denied?: ReadonlyArray<string>
  /** What the job changed, in one line of at most 200 characters. It contains no values and names only resources that the caller may see. Responses to writes omit it. The wording may change. */
  readonly summary?: string
  /** the ID of the job that replaced this one */
  readonly supersededBy?: string
  /** true if the failed requests of this job are intended */
  readonly ignoreRequests?: boolean
  /** true if the job passes order, soak, windows and waves */
  readonly urgent?: boolean
  /** true if the job rolls out a deployment's outputs, which cannot be undone */
  readonly deliversOutputs?: boolean
  /** the ID of the job that this one undoes */
  readonly undoes?: string
  /** the ID of the job that undoes this one */
  readonly undoneBy?: string
  /** the rejected values that the manifests still have, and that the job left out */
  readonly skipped?: ReadonlyArray<{
    readonly path: string
    readonly keys: ReadonlyArray<string>
  }>
  /** what the state does not show: a replaced value, excused nodes, or the `delivery` of each group */
  readonly note?: string
  /** when the remaining soaks and bakes can be over. Omitted during a freeze, a closed window, a rollback or a wait for a user, and for an urgent job */
  readonly earliestEndAt?: string
  /** ISO 8601, UTC */
  readonly finishedAt?: string
  /** the change message */
  readonly message?: string
  readonly request?: PublishedRequest
  readonly diff?: JobDiff
  /** W3C trace id */
  readonly traceId?: string
  readonly warnings?: ReadonlyArray<string>
}

export interface JobDiff {
  readonly sets: ReadonlyArray<{
    readonly path: string
    /** absent if the versions are no longer retained */
    readonly changes?: ReadonlyArray<EntryDiff>
    /** the number of changed keys that are not listed */
    readonly moreKeys?: number
    /** with `changes`, the groups that committed the version without effect, and the layers that hid it */
    readonly overridden?: ReadonlyArray<{
      readonly group: string
      readonly by: ReadonlyArray<string>
    }>
    /** the groups that `overridden` does not cover, because of a size limit */
    readonly unchecked?: ReadonlyArray<string>
  }>
  /** the number of changed ConfigSets that are not listed */
  readonly moreSets: number
  /** the effective changes in the groups that the job rolled back, or whose layers it changed */
  readonly groups?: ReadonlyArray<{
    readonly group: string
    readonly changes: ReadonlyArray<EntryDiff>
    /** the number of changed keys that are not listed */
    readonly moreKeys: number
    readonly variant?: string
  }>
  /** true if a limit left out ConfigSets or groups. Request fewer jobs, or filter by group or path */
  readonly incomplete?: boolean
}

export interface JobLog {
  readonly job: string
  readonly isEnded: boolean
  readonly parts: ReadonlyArray<{
    readonly id: string
    readonly path: string
    readonly step: "plan" | "apply"
    readonly on: string
    readonly lines: ReadonlyArray<string>
  }>
}

export interface Key {
  readonly path: string
  readonly key: string
  /** any JSON value */
  readonly value: unknown
  readonly version: number
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly by: string
  readonly running?: ReadonlyArray<{
    readonly version: number
    readonly groups: ReadonlyArray<string>
    /** any JSON value */
    readonly value?: unknown
  }>
  /** a warning that explains why this value should be changed */
  readonly warning?: string
}

export interface NamedNodes {
  readonly total: number
  /** the first 10 nodes */
  readonly items: ReadonlyArray<{
    readonly node: string
    readonly faults?: ReadonlyArray<{
      /** missing, failing, crashing, hung, unhealthy, unwritable */
      readonly cause: string
      /** omitted for a fault of the agent */
      readonly process?: string
      /** set if a crashing process is up, but not yet for long enough */
      readonly running?: boolean
    }>
  }>
}

export interface Namespace {
  readonly path: string
  readonly kind: string
  readonly labels: { readonly [key: string]: string }
  readonly version: number
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly by: string
  /** the contact for access requests and questions */
  readonly owner?: string
  readonly inherit?: boolean
  readonly roles?: {
    readonly viewer?: ReadonlyArray<string>
    readonly editor?: ReadonlyArray<string>
    readonly publisher?: ReadonlyArray<string>
    readonly admin?: ReadonlyArray<string>
  }
  readonly schema?: string | { readonly [key: string]: string }
  readonly rules?: ReadonlyArray<string>
  readonly approvals?: number
  readonly rollback?: "instant" | "approval"
  /** the maximum number of deployments in the Namespace: `deployments` for the total, or an offer name for that offer */
  readonly quota?: { readonly [key: string]: number }
  readonly notify?: ReadonlyArray<{
    /** an https URL, or an http URL on central's own host */
    readonly url: string
    readonly as?: "json" | "slack" | "teams"
    /** the default is every event except `stale` */
    readonly events?: ReadonlyArray<"submitted" | "approved" | "rejected" | "published" | "stale">
  }>
  readonly source?: {
    readonly name: string
    readonly file: string
    /** the commit that last changed the resource */
    readonly commit?: string
  }
}

export interface Node {
  readonly name: string
  readonly id: string
  readonly lifecycle: "joining" | "syncing" | "operating" | "reacting" | "draining" | "left"
  readonly liveness: "alive" | "suspect" | "offline" | "left"
  /** ISO 8601, UTC */
  readonly since: string
  readonly labels: { readonly [key: string]: string }
  readonly platform: { readonly [key: string]: string }
  readonly groups: ReadonlyArray<{
    readonly group: string
    readonly staged: number | null
    readonly active: number | null
    /** SHA-256 */
    readonly digest: string | null
    readonly stale: boolean
    /** how the node joined the group */
    readonly via?: "token" | "labels"
    /** the node's status in this group, as in the node map */
    readonly status?: "refused" | "harmed" | "gone" | "offline" | "unhealthy" | "stale" | "suspect" | "offered" | "stored" | "has it" | "applied" | "alive" | "not offered yet" | "draining" | "absent" | "left"
  }>
  readonly processes: ReadonlyArray<{
    readonly group: string
    readonly process: string
    /** empty for an expected process that is not running */
    readonly instance: string
    readonly revision: number | null
    readonly state: "running" | "gone" | "refused" | "stale"
    /** ISO 8601, UTC */
    readonly since: string
    /** why the process rejected the revision or is unhealthy, or its last output before it exited */
    readonly message?: string
    readonly cause?: Cause
    /** true until the process has run the candidate for the full bake time */
    readonly baking?: boolean
    /** how many times the process restarted on the candidate */
    readonly restarts?: number
    /** true while the process fails its health probe, or reports that it is unhealthy */
    readonly unhealthy?: boolean
    /** managed files that were changed or deleted outside konor run */
    readonly drifted?: ReadonlyArray<string>
    /** keys whose values the process will use only after a restart */
    readonly restartRequired?: ReadonlyArray<string>
  }>
  /** why a live node has no working link to central. `stalling` links open and then stop delivering, which suggests an MTU black hole */
  readonly linkFault?: "lost" | "stalling"
  /** true if central removes the node after it stops */
  readonly ephemeral?: boolean
  /** the token labels among `labels`. Group selectors match only these */
  readonly bound?: {
    readonly labels: { readonly [key: string]: string }
    /** the Namespace whose nodes are selected, omitted for nodes that belong to no Namespace */
    readonly namespace?: string
  }
  /** the agent's `--name`, if it differs from the name that the node joined with */
  readonly refusedName?: string
  /** the agent version */
  readonly version?: string
  /** how the agent version compares to central's, omitted if equal. Two builds of one release are `differs` */
  readonly versionSkew?: "behind" | "ahead" | "differs"
}

export interface Offer {
  readonly name: string
  /** the engine options, in order. A deployment uses the first one that matches */
  readonly engines: ReadonlyArray<{
    /** the labels that the deployment or its Namespaces must have for this engine to be selected */
    readonly where?: { readonly [key: string]: string }
    /** the group whose agents may run the engine */
    readonly runners?: string
    /** a directory relative to this manifest, or an absolute path on the runner */
    readonly terraform?: string
    /** a directory relative to this manifest, or an absolute path on the runner */
    readonly script?: string
    /** a directory relative to this manifest, or an absolute path on the runner */
    readonly helm?: string
    /** a directory relative to this manifest, or an absolute path on the runner */
    readonly kubernetes?: string
    /** a directory relative to this manifest, or an absolute path on the runner */
    readonly crossplane?: string
    /** a directory relative to this manifest, or an absolute path on the runner */
    readonly pulumi?: string
    /** a directory relative to this manifest, or an absolute path on the runner */
    readonly ansible?: string
    /** fixed input values for the engine that are not part of the form */
    readonly values?: { readonly [key: string]: unknown }
    /** additional directories or files to package with the module */
    readonly include?: ReadonlyArray<string>
    /** the binary to run (default: tofu if it is installed) */
    readonly binary?: "tofu" | "terraform"
    /** a Kubernetes namespace, such as shop-staging */
    readonly namespace?: string
    readonly outputs?: { readonly [key: string]: string }
    readonly ready?: ReadonlyArray<string>
    /** a timeout for one apply, such as 10m */
    readonly timeout?: string
    readonly deliver?: {
      /** the name of the Source for the target Git repository */
      readonly git: string
      /** a directory such as staging/{name}, where no component starts with a dot */
      readonly path: string
      /** a branch such as konor/{name}, which the runner pushes for a merge into the source's branch */
      readonly branch?: string
      /** a template for the commit message, such as "chore({name}): {action} {path}" */
      readonly message?: string
      /** whether to create and monitor an Argo CD Application */
      readonly argocd?: boolean | {
        /** the namespace of the Argo CD Application, such as argocd */
        readonly namespace?: string
        /** an Argo CD project, such as default */
        readonly project?: string
        /** an Argo CD cluster name or https:// URL */
        readonly destination?: string
      }
    }
  }>
  readonly kind: string
  readonly labels: { readonly [key: string]: string }
  readonly version: number
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly by: string
  /** a description of the offer, including where to get help */
  readonly about?: string
  /** the team that may change the offer */
  readonly owner?: string
  /** the teams that see the offer in their catalog (default: everyone) */
  readonly for?: ReadonlyArray<string>
  /** a JSON Schema 2020-12 for the input values of a deployment */
  readonly form?: { readonly [key: string]: unknown }
  /** the outputs whose old value stops working at the apply. If one changes, the outputs of that apply are an urgent change */
  readonly urgentOutputs?: ReadonlyArray<string>
  /** the interval between drift checks, such as 6h, or never (default: 1d) */
  readonly driftCheckInterval?: string
  readonly upgrade?: {
    /** the gradual Policy that rolls out each new version to the deployments */
    readonly policy: string
  }
  /** file contents by path, used instead of the files next to this manifest */
  readonly files?: { readonly [key: string]: string }
  /** file modes by path */
  readonly modes?: { readonly [key: string]: string }
  readonly source?: {
    readonly name: string
    readonly file: string
    /** the commit that last changed the resource */
    readonly commit?: string
  }
  /** the Namespace that owns the resource */
  readonly namespace?: string
}

export interface Path {
  readonly path: string
  readonly version: number
  readonly labels: { readonly [key: string]: string }
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly by: string
  readonly items: ReadonlyArray<{
    readonly key: string
    /** any JSON value */
    readonly value: unknown
  }>
  /** the cursor for the next page */
  readonly next: string | null
  readonly running?: ReadonlyArray<{
    readonly version: number
    readonly groups: ReadonlyArray<string>
    /** present if the running values differ from `version`. It lists the later versions that contributed, if any */
    readonly plus?: ReadonlyArray<number>
  }>
  /** the versions that an edit can be based on, newest first */
  readonly startsFrom?: ReadonlyArray<{
    readonly version: number
    readonly groups: ReadonlyArray<string>
    /** present if the running values differ from `version`. It lists the later versions that contributed, if any */
    readonly plus?: ReadonlyArray<number>
  }>
  readonly rules?: {
    readonly approvals: number
    /** the path of the schema that validates this ConfigSet */
    readonly schema?: string
  }
  /** the first 1,000 keys that differ from the last manifest */
  readonly edited?: ReadonlyArray<{
    readonly key: string
    readonly op: "added" | "changed" | "removed"
  }>
  /** true if no manifest is recorded for the ConfigSet */
  readonly unrecorded?: boolean
  /** warnings by key, for values that should be changed */
  readonly warnings?: { readonly [key: string]: string }
}

export interface PathUsage {
  readonly group: string
  /** null if the committed revision lacks the ConfigSet, or its `key` */
  readonly version: number | null
  /** the number of nodes that the ConfigSet applies to */
  readonly nodes: number
  readonly processes: ReadonlyArray<{
    readonly name: string
    readonly nodes: number
  }>
  /** the token labels that an override requires, such as `region=eu` */
  readonly where?: string
  /** the keys that later layers replace. Omitted if the caller may not read the group's values */
  readonly overridden?: ReadonlyArray<{
    readonly by: string
    readonly keys: ReadonlyArray<string>
    readonly count: number
    /** the token labels that an override requires, such as `region=eu` */
    readonly where?: string
  }>
}

export interface Plan {
  /** SHA-256 */
  readonly digest: string
  /** any JSON value */
  readonly plan: unknown
}

export interface Policy {
  readonly name: string
  readonly uses: string
  readonly with: { readonly [key: string]: unknown }
  /** SHA-256 */
  readonly digest: string
  /** any JSON value */
  readonly machine: unknown
  readonly builtIn: boolean
  /** the reason for using the policy although it failed its check */
  readonly unverified?: string
  /** what the policy check did not cover */
  readonly bounded?: string
  readonly source?: {
    readonly name: string
    readonly file: string
    /** the commit that last changed the resource */
    readonly commit?: string
  }
  /** the Namespace that owns the resource */
  readonly namespace?: string
  /** identifies the declared fields, for use as `ifSpec` */
  readonly specDigest?: string
  /** what the policy does in a healthy rollout, for display, such as `1 node` and `bake 5m` */
  readonly steps?: ReadonlyArray<string>
  /** a description of a built-in policy */
  readonly summary?: string
  /** the JSON Schema of `with`, for a built-in policy */
  readonly options?: { readonly [key: string]: unknown }
}

export interface PolicyVerdict {
  readonly verdict: "proved" | "refuted" | "bounded"
  readonly promises: ReadonlyArray<{
    readonly name: string
    readonly verdict: "proved" | "refuted" | "bounded"
    /** a description of the guarantee */
    readonly means?: string
    readonly counterExample?: ReadonlyArray<string>
    /** the state after each step of the trace that changes something */
    readonly scenes?: ReadonlyArray<{
      readonly states: ReadonlyArray<string>
      readonly nodes: ReadonlyArray<{
        readonly node: string
        readonly is: "waiting" | "offered" | "staged" | "applied" | "rejected" | "offline"
      }>
    }>
  }>
  readonly policies: ReadonlyArray<{
    readonly policy: string
    readonly verdict: "proved" | "refuted" | "bounded"
    readonly promises: ReadonlyArray<{
      readonly name: string
      readonly verdict: "proved" | "refuted" | "bounded"
      /** a description of the guarantee */
      readonly means?: string
      readonly counterExample?: ReadonlyArray<string>
      /** the state after each step of the trace that changes something */
      readonly scenes?: ReadonlyArray<{
        readonly states: ReadonlyArray<string>
        readonly nodes: ReadonlyArray<{
          readonly node: string
          readonly is: "waiting" | "offered" | "staged" | "applied" | "rejected" | "offline"
        }>
      }>
    }>
    readonly moments: number
    /** what the policy check did not cover */
    readonly bounded?: string
    readonly warnings?: ReadonlyArray<{
      /** a likely mistake in the policy */
      readonly message: string
      readonly story?: ReadonlyArray<string>
      /** the state after each step of the trace that changes something */
      readonly scenes?: ReadonlyArray<{
        readonly states: ReadonlyArray<string>
        readonly nodes: ReadonlyArray<{
          readonly node: string
          readonly is: "waiting" | "offered" | "staged" | "applied" | "rejected" | "offline"
        }>
      }>
    }>
    /** the waves of a sample group, if the policy selects nodes by label or in steps */
    readonly example?: {
      readonly nodes: ReadonlyArray<string>
      readonly waves: ReadonlyArray<string>
    }
    readonly scenarios?: ReadonlyArray<{
      readonly name: string
      readonly passed: boolean
      readonly story: ReadonlyArray<string>
      /** the state after each step of the trace that changes something */
      readonly scenes: ReadonlyArray<{
        readonly states: ReadonlyArray<string>
        readonly nodes: ReadonlyArray<{
          readonly node: string
          readonly is: "waiting" | "offered" | "staged" | "applied" | "rejected" | "offline"
        }>
      }>
      readonly problem?: string
    }>
  }>
}

export interface Preview {
  readonly dryRun: boolean
  readonly diff: Diff
}

export interface Problem {
  /** the page that documents the code */
  readonly type: string
  readonly title: string
  readonly status: number
  readonly detail: string
  readonly instance: string
  /** KONOR_AREA_WHAT */
  readonly code: string
  readonly retryable: boolean
  /** W3C trace id */
  readonly traceId: string
  readonly errors: ReadonlyArray<{
    readonly message: string
    /** JSON pointer */
    readonly pointer?: string
    readonly file?: string
    readonly line?: number
  }>
  /** the next step, if it differs from the advice on the code's page */
  readonly help?: string
  readonly details?: { readonly [key: string]: unknown }
  readonly diff?: Diff
}

export interface PublishedRequest {
  readonly id: string
  readonly title: string
  readonly authors: ReadonlyArray<string>
  readonly approvers: ReadonlyArray<string>
}

export interface Quota {
  readonly path: string
  readonly limits: ReadonlyArray<{
    /** `deployments` for the total, or the name of an offer */
    readonly of: string
    readonly max: number
    readonly used: number
  }>
}

export interface Rehearsal {
  readonly id: string
  readonly state: "running" | "done" | "cancelled" | "failed"
  readonly by: string
  /** ISO 8601, UTC */
  readonly createdAt: string
  readonly wanted: number
  readonly runs: number
  readonly ends: { readonly [key: string]: number }
  readonly notes: ReadonlyArray<string>
  /** ISO 8601, UTC */
  readonly finishedAt?: string
  /** any JSON value */
  readonly report?: unknown
  readonly error?: {
    readonly code: string
    readonly message: string
  }
}

export interface Request {
  readonly id: string
  readonly title: string
  readonly state: "draft" | "pending-review" | "approved" | "published" | "rejected" | "withdrawn" | "stale"
  /** `key/ID` */
  readonly author: string
  readonly authors: ReadonlyArray<string>
  readonly changes: ReadonlyArray<{
    readonly path: string
    readonly set: { readonly [key: string]: unknown }
    readonly remove: ReadonlyArray<string>
    /** the base version for the change, if groups run different versions */
    readonly from?: number
    /** new or existing keys to seal. They remain sealed in later changes */
    readonly seal?: ReadonlyArray<string>
    /** sealed keys in `set` to store as plaintext */
    readonly unseal?: ReadonlyArray<string>
  }>
  readonly plan: {
    /** SHA-256 */
    readonly digest: string | null
  }
  readonly approvals: ReadonlyArray<{
    readonly by: string
    /** ISO 8601, UTC */
    readonly at: string
    /** SHA-256 */
    readonly digest: string
  }>
  readonly needed: number
  readonly base: { readonly [key: string]: number }
  readonly problems: ReadonlyArray<{
    readonly message: string
    readonly pointer?: string
  }>
  /** ISO 8601, UTC */
  readonly createdAt: string
  /** ISO 8601, UTC */
  readonly changedAt: string
  readonly affects?: ReadonlyArray<string>
  /** identifies what a reviewer sees. Send it with an approval */
  readonly review?: string
  /** the manifests. List responses omit manifests over 1 MiB */
  readonly documents?: string
  /** whether the manifests keep edits */
  readonly keepEdits?: boolean
  /** whether the manifests leave rejected values out */
  readonly skipRejected?: boolean
  /** the job whose undone or stopped values the manifests deliver again */
  readonly redeliver?: string
  readonly allowJump?: ReadonlyArray<string>
  /** whether a selector may remove nodes on which processes run */
  readonly force?: boolean
  /** for a promotion, where its values ran. Editing the request removes it */
  readonly evidence?: {
    readonly from: {
      readonly path: string
      readonly version: number
    }
    /** when central collected the evidence */
    readonly at: string
    /** the keys that have the same evidence, and the groups in which their values were in effect */
    readonly items: ReadonlyArray<{
      readonly keys: ReadonlyArray<string>
      readonly groups: ReadonlyArray<{
        readonly group: string
        /** the group has had these values committed since this time, or longer */
        readonly since: string
        /** running processes that acknowledged a revision with these values */
        readonly processes: number
        /** the nodes of those processes */
        readonly nodes: number
      }>
    }>
  }
  /** the last 20 decisions, oldest first, including those before an edit */
  readonly decisions?: ReadonlyArray<{
    readonly outcome: "approved" | "rejected" | "withdrawn" | "published"
    readonly by: string
    /** ISO 8601, UTC */
    readonly at: string
    readonly reason?: string
  }>
  readonly reason?: string
  readonly job?: string
  /** the `request/ID` or `job/ID` of the later apply that withdrew it */
  readonly successor?: string
  /** the message of the apply that created it. Such a request omits `documents` */
  readonly message?: string
  /** the job that undid the publication */
  readonly undoneBy?: string
  readonly warnings?: ReadonlyArray<string>
  /** the actions that the caller may not perform, each with the reason */
  readonly unless?: { readonly [key: string]: string }
}

export interface Reset {
  /** the position where the stream continues, as TIMELINE-SEQ.K */
  readonly id: string
  readonly groups: ReadonlyArray<Group>
  readonly nodes: ReadonlyArray<Node>
}

export interface Revision {
  readonly revision: number
  /** SHA-256 */
  readonly digest: string
  /** ISO 8601, UTC */
  readonly at: string
  readonly pins: { readonly [key: string]: {
    readonly version: number
    /** SHA-256 */
    readonly digest: string
    /** later versions whose changes the group received ahead of others */
    readonly plus?: ReadonlyArray<number>
  } }
  readonly outcome?: string
  readonly kind?: string
  /** the earlier revision whose content this revision restores */
  readonly restores?: number
  readonly job?: string
  readonly by?: string
  /** why the revision was rolled back */
  readonly reason?: string
  readonly cause?: Cause
}

export interface Rollout {
  readonly revision: number
  readonly state: string
  readonly policy: string
  /** whose acknowledgements the rollout uses: `agents` only if no process reads the group on any node */
  readonly by: "programs" | "agents"
  readonly phase: string
  readonly job: string
  readonly counts: { readonly [key: string]: number }
  /** ISO 8601, UTC */
  readonly startedAt: string
  readonly reason?: string
  readonly cause?: Cause
  readonly waitCause?: Cause
  /** a sentence that describes what the rollout is waiting for, omitted if it is not waiting */
  readonly waitsFor?: string
  /** a sentence that compares the failure rates with and without the change in this wave */
  readonly requestFinding?: string
  /** why the policy is not verified: its check reached a limit, or it is marked as unverified */
  readonly unproved?: string
  /** true if the rollout continues only after a resume, a promote or a thaw */
  readonly needsPerson?: boolean
  readonly evidence?: {
    /** `harmed` includes a suspicion that may clear. `untested` is neither safe nor harmed */
    readonly result: "harmed" | "tested" | "untested"
    /** why: failed-requests, worse-requests, warning, rejections, failed-check, failure-after-commit, passed-requests, passed-checks, pending, unclear, few-requests, unloaded, unwatched, skipped, stopped, unrecorded */
    readonly basis: string
    readonly nodes: {
      /** the nodes that were offered the change */
      readonly reached: number
      readonly total: number
    }
    /** the sampled requests of the newest wave that has any, or its last six samples if it is harmed. Omitted if the caller may not read reasons */
    readonly requests?: {
      /** on the nodes that the wave added */
      readonly changed: {
        readonly total: number
        readonly failed: number
      }
      /** on the nodes without the change */
      readonly unchanged: {
        readonly total: number
        readonly failed: number
      }
      /** where the requests fail most clearly. The counts include every process and route */
      readonly worst?: {
        readonly process: string
        readonly route?: string
      }
    }
  }
  /** the expected number of nodes with the change after each wave that adds any, for up to 20 waves */
  readonly waveSizes?: ReadonlyArray<number>
  readonly wave?: {
    readonly index: number
    readonly of: number
    /** a node count, a percentage or a label selector */
    readonly target: string
    readonly nodes: number
    readonly has: number
    readonly applied: number
    readonly failed: number
    /** the targets of up to 20 later waves, if they depend on the nodes */
    readonly later?: ReadonlyArray<string>
  }
  /** what the policy does in a healthy rollout, for display, such as `1 node` and `bake 5m` */
  readonly steps?: ReadonlyArray<string>
  /** the current position in `steps`, starting at 1 */
  readonly step?: number
  /** when the rollout automatically continues or times out */
  readonly until?: string
  /** same as `until` */
  readonly deadlineAt?: string
}

export interface Rule {
  readonly path: string
  /** a CEL expression over deployment, offer, plan and by. The rule allows the deployment if the result is true */
  readonly expression: string
  /** the message that users see when the rule denies a deployment */
  readonly message: string
  readonly kind: string
  readonly labels: { readonly [key: string]: string }
  readonly version: number
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly by: string
  /** test cases that the rule must pass */
  readonly examples?: ReadonlyArray<{
    readonly name: string
    readonly expect: "allow" | "deny"
    readonly deployment?: {
      readonly path?: string
      readonly uses?: string
      readonly with?: { readonly [key: string]: unknown }
      readonly labels?: { readonly [key: string]: string }
      readonly for?: ReadonlyArray<string>
      readonly share?: ReadonlyArray<string>
      readonly prefix?: string
    }
    readonly offer?: {
      readonly name?: string
      readonly version?: number
      readonly engine?: string
      readonly owner?: string
      readonly labels?: { readonly [key: string]: string }
    }
    readonly plan?: {
      readonly changes?: ReadonlyArray<{
        readonly address: string
        readonly action: "add" | "change" | "replace" | "destroy"
        readonly why?: string
      }>
      readonly notes?: ReadonlyArray<{
        readonly kind: "warning" | "import" | "move" | "forget" | "hook" | "outputs"
        readonly text?: string
        readonly address?: string
      }>
      readonly deletion?: boolean
    }
    readonly by?: {
      readonly name?: string
      readonly teams?: ReadonlyArray<string>
    }
  }>
  readonly source?: {
    readonly name: string
    readonly file: string
    /** the commit that last changed the resource */
    readonly commit?: string
  }
}

export interface Schema {
  readonly path: string
  /** a JSON Schema 2020-12 for the entries of a ConfigSet */
  readonly schema: { readonly [key: string]: unknown }
  readonly kind: string
  readonly labels: { readonly [key: string]: string }
  readonly version: number
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly by: string
  readonly source?: {
    readonly name: string
    readonly file: string
    /** the commit that last changed the resource */
    readonly commit?: string
  }
}

export interface Source {
  readonly kind: string
  readonly name: string
  readonly labels: { readonly [key: string]: string }
  readonly version: number
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly by: string
  /** a Git repository URL, or the absolute path of a directory on central */
  readonly url: string
  readonly status: {
    readonly state: "unknown" | "synced" | "partial" | "unreadable" | "target"
    readonly documents: ReadonlyArray<{
      readonly address: string
      readonly file: string
      readonly commit?: string
    }>
    readonly problems: ReadonlyArray<{
      readonly file: string
      readonly line: number
      readonly message: string
    }>
    readonly kept: ReadonlyArray<{
      /** a resource that was removed from the source but not deleted */
      readonly address: string
      readonly reason: string
    }>
    /** the last commit that central read, omitted for a plain directory */
    readonly commit?: string
    /** when a poll last found a change */
    readonly changedAt?: string
    /** when this central last polled the source */
    readonly polledAt?: string
    /** why the last poll failed */
    readonly failure?: string
  }
  /** a branch name (default: main) */
  readonly branch?: string
  /** the directory within the source to read from and deliver to (default: the root) */
  readonly path?: string
  /** the absolute path of a file on central that contains the HTTPS access token */
  readonly tokenFile?: string
  /** the user name for the token, if the Git host requires one */
  readonly user?: string
  /** the absolute path of a file on central that contains the webhook secret */
  readonly webhookSecretFile?: string
  /** a polling interval (default: 1m) */
  readonly interval?: string
  /** true if the source is only a target for GitOps delivery. Central does not read manifests from it */
  readonly target?: boolean
  /** the Namespace that owns the resource */
  readonly namespace?: string
}

export interface Submission {
  readonly job: string
  readonly state: "committed" | "pending" | "stopped"
  readonly waitsFor: ReadonlyArray<string>
  readonly stopped: ReadonlyArray<{
    readonly cause: "rejected" | "undone" | "aborted" | "cancelled" | "failed"
    readonly keys: ReadonlyArray<string>
    readonly groups: ReadonlyArray<string>
    /** an explanation with the way to continue. The wording may change */
    readonly text: string
    /** absent for a change of layers, a job's own failure, and a path that the caller may not read */
    readonly path?: string
    /** the job that introduced the values */
    readonly job?: string
    /** that job's message */
    readonly message?: string
    /** the command that delivers the values. DIR stands for the directory of the manifests */
    readonly command?: string
  }>
  /** once the state is `committed`, the groups in which online nodes lack the committed revision */
  readonly lagging: ReadonlyArray<{
    readonly group: string
    readonly text: string
  }>
  /** the committed edits that replace submitted values */
  readonly kept: ReadonlyArray<{
    readonly path: string
    readonly keys: ReadonlyArray<string>
    readonly text: string
  }>
}

export interface Sync {
  readonly changes: ReadonlyArray<{
    readonly address: string
    readonly change: "added" | "changed" | "adopted" | "removed"
  }>
  readonly source: Source
}

export interface Team {
  readonly name: string
  readonly kind: string
  readonly labels: { readonly [key: string]: string }
  readonly version: number
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly by: string
  /** the names of the API keys in the team */
  readonly members?: ReadonlyArray<string>
  readonly claims?: ReadonlyArray<{ readonly [key: string]: string | number | boolean }>
  readonly source?: {
    readonly name: string
    readonly file: string
    /** the commit that last changed the resource */
    readonly commit?: string
  }
  readonly status?: {
    readonly roles: ReadonlyArray<{
      /** a Namespace that the caller can view */
      readonly path: string
      readonly role: "viewer" | "editor" | "publisher" | "admin"
    }>
  }
}

export interface Token {
  readonly id: string
  readonly state: "active" | "exhausted" | "revoked" | "expired" | "invalid"
  readonly uses: number
  readonly used: number
  /** ISO 8601, UTC */
  readonly expiresAt: string
  /** ISO 8601, UTC */
  readonly createdAt: string
  readonly by: string
  /** the group that the token joins */
  readonly group?: string
  /** why the token is invalid: its group was deleted, or its creator lost the permission to create it */
  readonly reason?: string
  readonly binds?: {
    readonly labels: { readonly [key: string]: string }
    /** the Namespace whose nodes are selected, omitted for nodes that belong to no Namespace */
    readonly namespace?: string
  }
  readonly nodes?: ReadonlyArray<string>
  /** true if central removes the token's nodes after they stop, which frees their uses */
  readonly ephemeral?: boolean
}

export interface Upgrade {
  readonly offer: string
  readonly state: "none" | "pending" | "rolling" | "paused" | "finishing" | "succeeded" | "committed" | "incomplete" | "returning" | "undone" | "stranded"
  /** the target version of the upgrade */
  readonly version: number
  /** the latest version of the offer */
  readonly latest: number
  /** the sequence number of this upgrade within the offer */
  readonly number: number
  /** the most recently started wave, counted from 1 */
  readonly wave: number
  readonly waves: ReadonlyArray<{
    readonly reach: string
    readonly ordered: number
    readonly upgraded: number
    readonly failed: number
    /** the planned number of deployments in this wave, visible only to the offer's owner */
    readonly planned?: number
  }>
  /** what the upgrade is waiting for, or why it ended */
  readonly reason: string
  readonly needsPerson: boolean
  /** deployment counts: the offer's owner sees all deployments, and other callers see those that they can view */
  readonly counts: {
    readonly stranded: number
    readonly "at-gate": number
    readonly "going-back": number
    readonly "went-back": number
    readonly "left-out": number
    readonly upgrading: number
    readonly waiting: number
    readonly upgraded: number
    readonly pinned: number
    readonly never: number
    readonly current: number
  }
  /** a sample of the outdated deployments that the caller can view */
  readonly deployments: ReadonlyArray<{
    readonly path: string
    readonly is: "stranded" | "at-gate" | "going-back" | "went-back" | "left-out" | "upgrading" | "waiting" | "upgraded" | "pinned" | "never" | "current"
    readonly reason: string
    readonly wave?: number
  }>
  readonly actions: ReadonlyArray<"start" | "pause" | "resume" | "promote" | "abort" | "retry" | "undo">
  readonly policy?: string
  /** when the current bake ends */
  readonly until?: string
  readonly by?: string
  /** ISO 8601, UTC */
  readonly startedAt?: string
}

export interface Validation {
  readonly valid: boolean
  readonly violations: ReadonlyArray<{
    readonly check: "order" | "form" | "reference" | "cycle" | "rights" | "quota" | "rule"
    readonly message: string
    /** the path of the deployment, or of the Namespace for a quota problem */
    readonly path?: string
    /** the JSON pointer into the deployment's manifest */
    readonly pointer?: string
  }>
  /** the paths in creation order, empty if the deployments are invalid */
  readonly order: ReadonlyArray<string>
  readonly layeredBy?: ReadonlyArray<string>
}

export interface Alert {
  /** KIND/SUBJECT */
  readonly id: string
  readonly kind: string
  /** an actor address */
  readonly subject: string
  readonly severity: "warning" | "critical"
  readonly state: "raised" | "cleared"
  readonly summary: string
  readonly evidence: { readonly [key: string]: unknown }
  /** ISO 8601, UTC */
  readonly raisedAt: string
  readonly deliveries: {
    readonly waiting: number
    readonly delivered: number
    readonly undelivered: number
  }
  /** ISO 8601, UTC */
  readonly clearedAt?: string
  readonly reason?: string
}

export interface NodeHealth {
  readonly name: string
  /** a node is `healthy` only if recent measurements confirm it */
  readonly state: "healthy" | "degraded" | "unknown"
  readonly reasons: ReadonlyArray<string>
  readonly liveness: "alive" | "suspect" | "offline" | "left"
  /** the agent version */
  readonly version: string
  readonly platform: {
    readonly kind: "cloud" | "on-premises" | "unknown"
    readonly provider: string
    readonly container: string
  }
  readonly history: {
    readonly resolution: "10s" | "1m" | "1h"
    /** ISO 8601, UTC */
    readonly from: string
    /** ISO 8601, UTC */
    readonly to: string
    readonly buckets: ReadonlyArray<{
      /** ISO 8601, UTC */
      readonly at: string
      readonly heard: number
      readonly suspicions: number
      readonly probes: number
      readonly probesLost: number
      readonly roundTripMs?: {
        readonly mean: number
        readonly max: number
        readonly min?: number
      }
      readonly centralRoundTripMs?: {
        readonly mean: number
        readonly max: number
        readonly min?: number
      }
      readonly loss?: {
        readonly mean: number
        readonly max: number
        readonly min?: number
      }
      readonly loopLagMs?: {
        readonly mean: number
        readonly max: number
        readonly min?: number
      }
      readonly load1?: {
        readonly mean: number
        readonly max: number
        readonly min?: number
      }
      readonly cpuShare?: number
      readonly rssBytes?: number
      readonly memoryFreeBytes?: number
    }>
  }
  readonly alerts: ReadonlyArray<Alert>
  /** ISO 8601, UTC */
  readonly lastSeenAt?: string
  /** ISO 8601, UTC */
  readonly lastSeenByGossipAt?: string
  /** ISO 8601, UTC */
  readonly lastSeenByLinkAt?: string
  /** the median round-trip time to peers, measured by the node */
  readonly roundTripMs?: number
  readonly centralRoundTripMs?: number
  readonly loss?: number
  readonly loopLagP99Ms?: number
  readonly loopLagMaxMs?: number
  readonly load1?: number
  readonly cpuShare?: number
  readonly rssBytes?: number
  readonly memoryFreeBytes?: number
  readonly memoryTotalBytes?: number
  readonly uptimeMs?: number
  readonly processes?: number
}

export interface PlatformShare {
  readonly kind: string
  readonly provider: string
  readonly virtualization: string
  readonly container: string
  readonly nodes: number
  readonly live: number
}

export interface VersionShare {
  readonly version: string
  readonly nodes: number
  readonly live: number
}

export interface Vitals {
  readonly name: string
  /** a node is `healthy` only if recent measurements confirm it */
  readonly state: "healthy" | "degraded" | "unknown"
  readonly reasons: ReadonlyArray<string>
  readonly liveness: "alive" | "suspect" | "offline" | "left"
  /** the agent version */
  readonly version: string
  readonly platform: {
    readonly kind: "cloud" | "on-premises" | "unknown"
    readonly provider: string
    readonly container: string
  }
  /** ISO 8601, UTC */
  readonly lastSeenAt?: string
  /** ISO 8601, UTC */
  readonly lastSeenByGossipAt?: string
  /** ISO 8601, UTC */
  readonly lastSeenByLinkAt?: string
  /** the median round-trip time to peers, measured by the node */
  readonly roundTripMs?: number
  readonly centralRoundTripMs?: number
  readonly loss?: number
  readonly loopLagP99Ms?: number
  readonly loopLagMaxMs?: number
  readonly load1?: number
  readonly cpuShare?: number
  readonly rssBytes?: number
  readonly memoryFreeBytes?: number
  readonly memoryTotalBytes?: number
  readonly uptimeMs?: number
  readonly processes?: number
}

/** One manifest document, as defined in docs/reference/manifest.schema.json */
export interface Manifest {
  readonly apiVersion: "konorkestra/v1"
  readonly kind: string
  readonly metadata: { readonly [key: string]: unknown }
  readonly spec: { readonly [key: string]: unknown }
}

export interface GetHealthAnswer {
  readonly status: "live"
  readonly version: string
}

export interface GetNeedsAnswer {
  readonly items: ReadonlyArray<{
    readonly kind: "critical-alert" | "group-failing" | "group-degraded" | "rollout-refused" | "rollout-harmed" | "deployment-unknown" | "deployment-failed" | "deployment-conflict" | "frozen" | "rollout-waits" | "deployment-waits" | "upgrade-waits" | "request-to-review" | "request-to-publish" | "went-back" | "group-drifted" | "deployment-drifted" | "source-behind" | "alert" | "group-held" | "deployment-held"
    readonly count: number
    readonly cases: ReadonlyArray<{
      /** a name, path or ID, or the subject of an alert */
      readonly name: string
      readonly reason: string
      /** what the rollout is waiting for, if nodes rejected it */
      readonly waits?: string
      readonly nodes?: ReadonlyArray<string>
      readonly verbs?: ReadonlyArray<"promote" | "resume" | "retry" | "abort" | "keep">
      /** what the caller can do now. `undo` undoes `job`, and the others control the rollout of the group */
      readonly actions?: ReadonlyArray<string>
      readonly revision?: number
      readonly committed?: number
      readonly held?: ReadonlyArray<{
        readonly path: string
        readonly pinned: number | null
        readonly head: number
        /** the job that may still roll out the head version */
        readonly job?: string
        /** present if the running values differ from `pinned`. It lists the later versions that contributed, if any */
        readonly plus?: ReadonlyArray<number>
        /** with `plus`, a job whose change the group does not run */
        readonly missingJob?: string
      }>
      /** the other groups that do not run this rejected job. `groups` has the first few */
      readonly alsoHeld?: {
        readonly count: number
        readonly groups: ReadonlyArray<string>
      }
      readonly job?: string
      readonly by?: string
      readonly message?: string
      readonly request?: PublishedRequest
      /** ISO 8601, UTC */
      readonly at?: string
    }>
    /** true if the item combines all remaining cases of its kind, regardless of cause */
    readonly isRemainder?: boolean
  }>
  readonly unseen: ReadonlyArray<string>
}

export interface GetOverviewAnswer {
  readonly groups: {
    readonly all: number
    readonly steady: number
    readonly moving: number
    readonly items: ReadonlyArray<Group>
    readonly atRisk?: {
      /** the number of groups with a `fail` finding */
      readonly count: number
      readonly names: ReadonlyArray<string>
    }
  }
  readonly deployments: {
    readonly counts: { readonly [key: string]: number }
    readonly held: number
    readonly items: ReadonlyArray<Deployment>
  }
  readonly nodes: {
    readonly counts: { readonly [key: string]: number }
    readonly away: ReadonlyArray<{
      readonly name: string
      readonly liveness: "alive" | "suspect" | "offline" | "left"
      /** ISO 8601, UTC */
      readonly since: string
    }>
  }
  readonly jobs?: {
    /** the number of jobs that are rolling out or waiting for a rollout */
    readonly moving: number
    /** the first few, each with its status in its most relevant group */
    readonly items: ReadonlyArray<{
      readonly id: string
      readonly group: Group
      readonly status: {
        /** rollout, failure, pending, held, committed */
        readonly subject: string
        /** rolling, rolling-back, paused, frozen, awaiting-promotion, awaiting-window, awaiting-nodes, awaiting-upstream, soaking, queued, degraded, failing, held, steady */
        readonly phase: string
        /** what the caller can do now. `undo` undoes `job`, and the others control the rollout of the group */
        readonly actions: ReadonlyArray<string>
        readonly job?: string
        /** what a pending change is waiting for, or why a change is held or rolls back */
        readonly reason?: string
        readonly cause?: Cause
        /** how a held change ended: rolled-back, aborted or failed */
        readonly outcome?: string
        /** the revision of the change that is held or rolls back */
        readonly revision?: number
        /** the end of the soak, or the next deadline of the rollout */
        readonly until?: string
        /** true if the change continues only after an action in this group */
        readonly needsPerson?: boolean
        /** true if the held values include a deployment's outputs */
        readonly holdsOutputs?: boolean
      }
    }>
  }
}

export interface GetDoctorAnswer {
  readonly groups: ReadonlyArray<{
    readonly name: string
    readonly protection: ReadonlyArray<Finding>
    /** what a rollout can observe of each service; at most 64 */
    readonly evidence?: ReadonlyArray<{
      readonly process: string
      /** how the service loads a change, on its weakest node */
      readonly loads: "never" | "unverified" | "unknown" | "verified" | "restart" | "sdk"
      /** the mean of the last hour, summed over the online nodes */
      readonly requestsPerMinute: number
      /** the most routes with a success that one node had in that hour */
      readonly routes: number
    }>
  }>
  readonly central: ReadonlyArray<Finding>
  readonly skipped: ReadonlyArray<string>
}

export interface GetSearchAnswer {
  readonly items: ReadonlyArray<{
    readonly kind: "group" | "node" | "configset" | "key" | "deployment" | "offer" | "policy" | "source" | "team" | "person" | "request" | "job"
    readonly name: string
    /** the ConfigSet that contains the key */
    readonly path?: string
    readonly state?: string
    readonly detail?: string
  }>
  readonly counts: { readonly [key: string]: number }
  readonly unseen: ReadonlyArray<string>
}

export interface ManifestSources {
  readonly sources: ReadonlyArray<{
    readonly file: string
    readonly text: string
    /** base64 file contents, by offer name and path relative to the manifest */
    readonly offers?: { readonly [key: string]: { readonly [key: string]: string } }
    /** file modes, by offer name and path relative to the manifest */
    readonly modes?: { readonly [key: string]: { readonly [key: string]: string } }
  }>
}

export interface PostApplyAnswer {
  readonly dryRun: boolean
  readonly plan: Plan
  readonly diff: Diff
}

export interface GetFleetDiffAnswer {
  readonly changed: boolean
  readonly groups: ReadonlyArray<{
    readonly group: string
    readonly policy: string
    /** the revision that the group's nodes run */
    readonly running: number
    readonly changes?: ReadonlyArray<EntryDiff>
    /** after a takeover, the unfinished job that makes these changes */
    readonly job?: string
  }>
  readonly look?: {
    /** the number of nodes that reported their revisions */
    readonly told: number
    readonly unheard: ReadonlyArray<string>
    readonly tooOld: ReadonlyArray<string>
    readonly unknownNodes: ReadonlyArray<string>
    readonly unknownGroups: ReadonlyArray<string>
  }
}

export interface PostRehearsalsBody {
  readonly manifests: ReadonlyArray<{
    readonly file: string
    readonly text: string
  }>
  readonly seeds?: number
  readonly seed?: number
  readonly faults?: "none" | "light" | "heavy" | "swarm"
  readonly strikes?: ReadonlyArray<{
    readonly kind: "agent-restart" | "process-crash" | "node-lost" | "partition" | "central-crash" | "crash-loop" | "restart-loop" | "unhealthy"
    readonly atMs: number
    readonly forMs: number
    readonly node?: string
  }>
  readonly rejectShare?: number
  readonly slowP99Ms?: number
  readonly limits?: {
    readonly maxRollback?: number
    readonly maxPaused?: number
    readonly maxFailed?: number
    readonly maxBlast?: number
    readonly maxRejected?: number
    readonly maxTime?: {
      readonly quantile: number
      readonly ms: number
    }
  }
}

export interface RehearsalPage {
  readonly items: ReadonlyArray<Rehearsal>
  /** always null, because the list has one page */
  readonly next: null
}

export interface JobPage {
  readonly items: ReadonlyArray<Job>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PostJobsIdCancelBody {
  readonly mode?: "stop-after-current" | "abort-and-observe"
}

export interface ConfigSetPage {
  readonly items: ReadonlyArray<ConfigSet>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PatchConfigPathListBody {
  readonly set?: { readonly [key: string]: unknown }
  readonly remove?: ReadonlyArray<string>
  /** new or existing keys to seal. They remain sealed in later changes */
  readonly seal?: ReadonlyArray<string>
  /** sealed keys in `set` to store as plaintext */
  readonly unseal?: ReadonlyArray<string>
  /** keys in `set` to seal if they are new, unless kube-sync delivers the ConfigSet */
  readonly sealNew?: ReadonlyArray<string>
}

export interface PutConfigPathKeyBody {
  /** any JSON value */
  readonly value: unknown
  /** whether to seal the value (default: unchanged, or as the schema requires) */
  readonly seal?: boolean
}

export interface PostImportBody {
  readonly changes: ReadonlyArray<{
    /** A ConfigSet path: one or more names, each preceded by `/`, for example `/teams/payments`. */
    readonly path: string
    readonly set: { readonly [key: string]: unknown }
    readonly seal?: ReadonlyArray<string>
    /** keys in `set` to seal if they are new, unless kube-sync delivers the ConfigSet */
    readonly sealNew?: ReadonlyArray<string>
  }>
}

export interface HistoryPage {
  readonly items: ReadonlyArray<History>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface GetGroupsNameValuesAnswer {
  readonly group: string
  readonly revision: number | null
  readonly committed: number | null
  readonly items: ReadonlyArray<{
    readonly key: string
    /** any JSON value */
    readonly value: unknown
    /** the last ConfigSet that sets the key */
    readonly from: string
    /** the values of earlier layers, nearest first */
    readonly hides: ReadonlyArray<{
      readonly path: string
      /** any JSON value */
      readonly value: unknown
      /** the token labels that an override requires, such as `region=eu` */
      readonly where?: string
    }>
    readonly since: {
      readonly revision: number
      readonly job: string
      /** when the revision was committed, or else started */
      readonly at: string
      /** true if earlier revisions were not compared */
      readonly orEarlier?: boolean
    }
    /** the token labels that an override requires, such as `region=eu` */
    readonly where?: string
    /** true if the value keeps parts of the maps in `hides` */
    readonly merged?: boolean
  }>
  /** without `node`, the overrides that `items` does not include */
  readonly overrides: ReadonlyArray<{
    readonly path: string
    /** the token labels that an override requires, such as `region=eu` */
    readonly where: string
    readonly keys: ReadonlyArray<string>
  }>
}

export interface PathUsagePage {
  readonly items: ReadonlyArray<PathUsage>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface GetFlagsAnswer {
  readonly items: ReadonlyArray<{
    readonly key: string
    readonly paths: ReadonlyArray<string>
    readonly groups: ReadonlyArray<{
      readonly group: string
      /** the ConfigSet that provides the flag */
      readonly from: string
      /** `partial` depends on the user. `other` serves no boolean, for example because it is disabled */
      readonly status: "on" | "partial" | "off" | "other"
      /** the token labels of the nodes that have this status instead */
      readonly variant?: string
      /** a description such as `on 10%, off 90%` */
      readonly detail?: string
      /** true if this status is still rolling out */
      readonly candidate?: boolean
      /** present while some of the group's nodes lack its committed revision, and may serve another status */
      readonly nodes?: {
        readonly delivered: number
        readonly total: number
      }
    }>
  }>
  /** true if the search reached a limit. Narrow it with `below` */
  readonly incomplete?: boolean
  /** the groups that are left out, because the caller may not read all of their layers */
  readonly hidden?: ReadonlyArray<string>
}

export interface GetComparisonAnswer {
  readonly sides: ReadonlyArray<string>
  readonly differs: boolean
  readonly items: ReadonlyArray<{
    readonly key: string
    readonly differs: boolean
    /** one item per side, or null if the side lacks the key */
    readonly values: ReadonlyArray<{
      /** any JSON value */
      readonly value: unknown
      /** the ConfigSet that provides the value */
      readonly from: string
      /** the index of the first side that has the same value */
      readonly match: number
    } | null>
  }>
  readonly warnings?: ReadonlyArray<string>
}

export interface PostPromotionsPreviewBody {
  /** A ConfigSet path: one or more names, each preceded by `/`, for example `/teams/payments`. */
  readonly from: string
  /** A ConfigSet path: one or more names, each preceded by `/`, for example `/teams/payments`. */
  readonly to: string
  readonly keys?: ReadonlyArray<string>
  /** promote every key of `from`. Keys that only `to` has stay as they are */
  readonly all?: boolean
  /** promote the keys that this job set or removed in `from` */
  readonly job?: string
  /** the version of `to` to change, if its groups run different versions */
  readonly base?: number
  /** the digest of a preview. The promotion fails if its values differ */
  readonly digest?: string
}

export interface PostPromotionsPreviewAnswer {
  readonly to: string
  readonly changes: ReadonlyArray<EntryDiff>
  /** the number of selected keys that the target already has */
  readonly unchanged: number
  /** true if the promotion creates a change request instead of a job */
  readonly needsRequest: boolean
  readonly evidence: {
    readonly from: {
      readonly path: string
      readonly version: number
    }
    /** when central collected the evidence */
    readonly at: string
    /** the keys that have the same evidence, and the groups in which their values were in effect */
    readonly items: ReadonlyArray<{
      readonly keys: ReadonlyArray<string>
      readonly groups: ReadonlyArray<{
        readonly group: string
        /** the group has had these values committed since this time, or longer */
        readonly since: string
        /** running processes that acknowledged a revision with these values */
        readonly processes: number
        /** the nodes of those processes */
        readonly nodes: number
      }>
    }>
  }
  /** SHA-256 */
  readonly digest: string
  /** the `fail` findings of the groups that change, once for each code */
  readonly protection?: ReadonlyArray<{
    /** a stable name, such as `requests-ignored` */
    readonly code: string
    /** `fail` means that a change that breaks every request or every process would commit, or that no change can commit */
    readonly level: "fail" | "warn" | "note"
    readonly text: string
    /** a command, a flag of `konor run`, or a line of YAML for the Group's `spec` unless its comment names another place */
    readonly fix: string
    readonly groups: ReadonlyArray<string>
    readonly replaces?: ReadonlyArray<string>
  }>
  readonly warnings?: ReadonlyArray<string>
}

export interface PostPromotionsBody {
  /** A ConfigSet path: one or more names, each preceded by `/`, for example `/teams/payments`. */
  readonly from: string
  /** A ConfigSet path: one or more names, each preceded by `/`, for example `/teams/payments`. */
  readonly to: string
  readonly keys?: ReadonlyArray<string>
  /** promote every key of `from`. Keys that only `to` has stay as they are */
  readonly all?: boolean
  /** promote the keys that this job set or removed in `from` */
  readonly job?: string
  /** the version of `to` to change, if its groups run different versions */
  readonly base?: number
  /** the digest of a preview. The promotion fails if its values differ */
  readonly digest?: string
}

export interface GroupPage {
  readonly items: ReadonlyArray<Group>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PolicyPage {
  readonly items: ReadonlyArray<Policy>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface NamespacePage {
  readonly items: ReadonlyArray<Namespace>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface SchemaPage {
  readonly items: ReadonlyArray<Schema>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface TeamPage {
  readonly items: ReadonlyArray<Team>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface CheckPage {
  readonly items: ReadonlyArray<Check>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface RulePage {
  readonly items: ReadonlyArray<Rule>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface OfferPage {
  readonly items: ReadonlyArray<Offer>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface RevisionPage {
  readonly items: ReadonlyArray<Revision>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface GroupNodePage {
  readonly items: ReadonlyArray<GroupNode>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PostGroupsNameRolloutPromoteBody {
  /** the wave to promote. The response is 409 if the rollout is at another wave */
  readonly wave?: number
}

export interface PostGroupsNameRolloutSkipWaitBody {
  /** roll out the held paths, whatever the upstream groups run */
  readonly retry?: boolean
}

export interface GetGroupsNameUndoAnswer {
  readonly to: number | null
  readonly warnings?: ReadonlyArray<string>
}

export interface PostGroupsNameRollbackBody {
  readonly to?: number
}

export interface GetGroupsNameRevisionsRevisionTimelineAnswer {
  readonly group: string
  readonly revision: number
  readonly waves: ReadonlyArray<{
    readonly target: string
    /** the number of nodes that this wave adds */
    readonly nodes: number
    readonly counts: ReadonlyArray<{
      /** ISO 8601, UTC */
      readonly at: string
      readonly nodes: { readonly [key: string]: number }
    }>
    /** the timeline of each node in a small wave, or of a sample in a large wave, problem nodes first */
    readonly ways: ReadonlyArray<{
      readonly node: string
      readonly steps: ReadonlyArray<{
        /** ISO 8601, UTC */
        readonly at: string
        /** `has it` means delivered: the agent serves the revision. `applied` means that a process acknowledged it */
        readonly is: "refused" | "harmed" | "gone" | "offline" | "unhealthy" | "stale" | "suspect" | "offered" | "stored" | "has it" | "applied" | "alive" | "not offered yet" | "draining" | "absent" | "left"
        readonly reason?: string
      }>
    }>
    readonly troubled: number
    /** omitted until the wave starts */
    readonly offeredAt?: string
  }>
  readonly phases: ReadonlyArray<{
    /** ISO 8601, UTC */
    readonly at: string
    readonly seq: number
    readonly state: string
    readonly waitsFor?: "person" | "bake"
    /** ISO 8601, UTC */
    readonly until?: string
  }>
  readonly checks: ReadonlyArray<{
    /** ISO 8601, UTC */
    readonly at: string
    readonly seq: number
    readonly verdict: string
    readonly findings: ReadonlyArray<string>
    /** true if the verdict is `passed` only because there was no health check, or too few requests to judge */
    readonly isUnjudged?: boolean
  }>
  readonly decisions: ReadonlyArray<{
    /** ISO 8601, UTC */
    readonly at: string
    readonly seq: number
    readonly action: string
    /** a caller, or `policy/NAME` */
    readonly by?: string
    readonly detail?: string
  }>
  /** why the timeline is missing or incomplete */
  readonly unknown?: string
  /** describes refusals that did not stop the change. Omitted if the caller may not read reasons */
  readonly refusals?: string
  /** describes slow answers that did not stop the change. Omitted like `refusals` */
  readonly slowness?: string
  /** describes stopped work that did not stop the change. Omitted like `refusals` */
  readonly stoppedWork?: string
  /** samples of the counted requests, oldest first. Omitted if the caller may not read reasons */
  readonly requests?: ReadonlyArray<{
    /** ISO 8601, UTC */
    readonly at: string
    readonly seq: number
    readonly wave: number
    /** the requests of the nodes that the wave added */
    readonly changed: {
      readonly total: number
      readonly failed: number
      readonly refused?: number
    }
    /** the requests of the nodes without the change */
    readonly unchanged: {
      readonly total: number
      readonly failed: number
      readonly refused?: number
    }
    /** the median duration of the successes on each side, if its processes report durations */
    readonly medianMs?: {
      readonly changed?: number
      readonly unchanged?: number
    }
  }>
  /** true if central is still reading the journal. Repeat the request for the rest */
  readonly isPartial?: boolean
  /** ISO 8601, UTC */
  readonly upTo?: string
  /** ISO 8601, UTC */
  readonly endedAt?: string
  readonly isUndone?: boolean
  /** true if the change harmed the nodes that applied it. Omitted for a past position */
  readonly isHarmed?: boolean
  readonly leftOut?: number
  readonly way?: {
    readonly node: string
    readonly steps: ReadonlyArray<{
      /** ISO 8601, UTC */
      readonly at: string
      /** `has it` means delivered: the agent serves the revision. `applied` means that a process acknowledged it */
      readonly is: "refused" | "harmed" | "gone" | "offline" | "unhealthy" | "stale" | "suspect" | "offered" | "stored" | "has it" | "applied" | "alive" | "not offered yet" | "draining" | "absent" | "left"
      readonly reason?: string
    }>
  }
}

export interface GetNodeMapAnswer {
  readonly by: string
  readonly choices: ReadonlyArray<string>
  readonly counts: { readonly [key: string]: number }
  readonly parts: ReadonlyArray<{
    readonly title: string
    readonly statuses: ReadonlyArray<{
      /** `has it` means delivered: the agent serves the revision. `applied` means that a process acknowledged it */
      readonly is: "refused" | "harmed" | "gone" | "offline" | "unhealthy" | "stale" | "suspect" | "offered" | "stored" | "has it" | "applied" | "alive" | "not offered yet" | "draining" | "absent" | "left"
      readonly nodes: ReadonlyArray<string>
    }>
    readonly harmed?: ReadonlyArray<string>
  }>
  readonly revision?: number
  readonly leftOut?: number
}

export interface PostGroupsNameTokensBody {
  /** token labels for each node that joins with this token. Group selectors match these labels */
  readonly labels?: { readonly [key: string]: string }
  /** the Namespace that owns the nodes (default: none) */
  readonly namespace?: string
  readonly uses?: number
  /** creates ephemeral nodes, which central removes after they stop. `uses` then limits concurrent nodes */
  readonly ephemeral?: boolean
  readonly expires?: string
}

export interface PostGroupsNameTokensAnswer {
  readonly id: string
  readonly token: string
  readonly uses: number
  /** ISO 8601, UTC */
  readonly expiresAt: string
  /** the address of central that is embedded in the token */
  readonly address?: string
  /** true if the expiry of the caller's API key limits the token */
  readonly expiresWithKey?: boolean
}

export interface PostTokensBody {
  /** Lower-case letters, digits, `-`, `.` and `_`. Starts and ends with a letter or digit. */
  readonly group?: string
  /** token labels for each node that joins with this token. Group selectors match these labels */
  readonly labels?: { readonly [key: string]: string }
  /** the Namespace that owns the nodes (default: none) */
  readonly namespace?: string
  readonly uses?: number
  /** creates ephemeral nodes, which central removes after they stop. `uses` then limits concurrent nodes */
  readonly ephemeral?: boolean
  readonly expires?: string
}

export interface PostTokensAnswer {
  readonly id: string
  readonly token: string
  readonly uses: number
  /** ISO 8601, UTC */
  readonly expiresAt: string
  /** the address of central that is embedded in the token */
  readonly address?: string
  /** true if the expiry of the caller's API key limits the token */
  readonly expiresWithKey?: boolean
}

export interface TokenPage {
  readonly items: ReadonlyArray<Token>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PostKeysBody {
  readonly name: string
  readonly readOnly?: boolean
  /** whether the key has every right of the root key. With `readOnly`, it may read everything */
  readonly operator?: boolean
  readonly teams?: ReadonlyArray<string>
  /** the user who owns the key. All keys and tokens of a user count as the same identity */
  readonly person?: string
  readonly expires?: string
}

export interface PostKeysAnswer {
  readonly id: string
  readonly key: string
  readonly readOnly: boolean
  readonly teams: ReadonlyArray<string>
  /** the user who owns the key. All keys and tokens of a user count as the same identity */
  readonly person?: string
  /** ISO 8601, UTC */
  readonly expiresAt?: string
  /** whether the key has every right of the root key. With `readOnly`, it may read everything */
  readonly operator?: boolean
  /** the roles of the new key */
  readonly roles?: ReadonlyArray<{
    readonly path: string
    readonly role: string
  }>
}

export interface ApiKeyPage {
  readonly items: ReadonlyArray<ApiKey>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PostKeysRotationAnswer {
  readonly id: string
  readonly key: string
  readonly readOnly: boolean
  readonly teams: ReadonlyArray<string>
  /** the user who owns the key. All keys and tokens of a user count as the same identity */
  readonly person?: string
  /** ISO 8601, UTC */
  readonly expiresAt?: string
  /** whether the key has every right of the root key. With `readOnly`, it may read everything */
  readonly operator?: boolean
  /** the roles of the new key */
  readonly roles?: ReadonlyArray<{
    readonly path: string
    readonly role: string
  }>
}

export interface PostRequestsBody {
  readonly title?: string
  readonly changes?: ReadonlyArray<{
    /** A ConfigSet path: one or more names, each preceded by `/`, for example `/teams/payments`. */
    readonly path: string
    readonly set?: { readonly [key: string]: unknown }
    readonly remove?: ReadonlyArray<string>
    /** the base version for the change, if groups run different versions */
    readonly from?: number
    /** fail unless the ConfigSet is still at this version */
    readonly ifVersion?: number
    /** new or existing keys to seal. They remain sealed in later changes */
    readonly seal?: ReadonlyArray<string>
    /** sealed keys in `set` to store as plaintext */
    readonly unseal?: ReadonlyArray<string>
    /** keys in `set` to seal if they are new, unless kube-sync delivers the ConfigSet */
    readonly sealNew?: ReadonlyArray<string>
  }>
  readonly documents?: string | ReadonlyArray<{ readonly [key: string]: unknown }>
  /** also submit it. Invalid content is then refused, and leaves no draft */
  readonly submit?: boolean
  /** for one Group or Policy: fail with 412 unless it still has this `specDigest` */
  readonly ifSpec?: string
  /** lets an admin's break-glass draft exceed the limit of open requests */
  readonly emergency?: boolean
}

export interface RequestPage {
  readonly items: ReadonlyArray<Request>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PutRequestsIdBody {
  readonly title?: string
  readonly changes?: ReadonlyArray<{
    /** A ConfigSet path: one or more names, each preceded by `/`, for example `/teams/payments`. */
    readonly path: string
    readonly set?: { readonly [key: string]: unknown }
    readonly remove?: ReadonlyArray<string>
    /** the base version for the change, if groups run different versions */
    readonly from?: number
    /** fail unless the ConfigSet is still at this version */
    readonly ifVersion?: number
    /** new or existing keys to seal. They remain sealed in later changes */
    readonly seal?: ReadonlyArray<string>
    /** sealed keys in `set` to store as plaintext */
    readonly unseal?: ReadonlyArray<string>
    /** keys in `set` to seal if they are new, unless kube-sync delivers the ConfigSet */
    readonly sealNew?: ReadonlyArray<string>
  }>
  readonly documents?: string | ReadonlyArray<{ readonly [key: string]: unknown }>
  /** also submit it. Invalid content is then refused, and leaves no draft */
  readonly submit?: boolean
  /** fail unless the request still has this `review` */
  readonly review?: string
}

export interface GetRequestsIdProgressAnswer {
  readonly id: string
  readonly state: "draft" | "pending-review" | "approved" | "published" | "rejected" | "withdrawn" | "stale"
  readonly reason?: string
  readonly job?: string
  /** the `request/ID` or `job/ID` of the later apply that withdrew it */
  readonly successor?: string
}

export interface PostRequestsIdSubmitBody {
  readonly reason?: string
  /** fail unless the request still has this `review` */
  readonly review?: string
  /** the digest of the reviewed plan */
  readonly digest?: string
}

export interface PostRequestsIdApproveBody {
  readonly reason?: string
  /** fail unless the request still has this `review` */
  readonly review?: string
  /** the digest of the reviewed plan */
  readonly digest?: string
}

export interface PostRequestsIdRejectBody {
  readonly reason?: string
  /** fail unless the request still has this `review` */
  readonly review?: string
  /** the digest of the reviewed plan */
  readonly digest?: string
}

export interface PostRequestsIdWithdrawBody {
  readonly reason?: string
  /** fail unless the request still has this `review` */
  readonly review?: string
  /** the digest of the reviewed plan */
  readonly digest?: string
}

export interface PostRequestsIdPublishBody {
  readonly reason?: string
  /** fail unless the request still has this `review` */
  readonly review?: string
  /** an admin's reason for skipping approvals */
  readonly breakGlass?: string
}

export interface PostRequestsPreviewBody {
  readonly changes?: ReadonlyArray<{
    /** A ConfigSet path: one or more names, each preceded by `/`, for example `/teams/payments`. */
    readonly path: string
    readonly set?: { readonly [key: string]: unknown }
    readonly remove?: ReadonlyArray<string>
    /** the base version for the change, if groups run different versions */
    readonly from?: number
    /** fail unless the ConfigSet is still at this version */
    readonly ifVersion?: number
    /** new or existing keys to seal. They remain sealed in later changes */
    readonly seal?: ReadonlyArray<string>
    /** sealed keys in `set` to store as plaintext */
    readonly unseal?: ReadonlyArray<string>
    /** keys in `set` to seal if they are new, unless kube-sync delivers the ConfigSet */
    readonly sealNew?: ReadonlyArray<string>
  }>
  readonly documents?: string | ReadonlyArray<{ readonly [key: string]: unknown }>
}

export interface GetWhoamiAnswer {
  readonly name: string
  readonly kind: string
  readonly teams: ReadonlyArray<string>
  readonly roles: ReadonlyArray<{
    readonly path: string
    readonly role: string
  }>
  /** the caller's role at paths outside any Namespace, or none */
  readonly elsewhere: string
  /** why the caller may not change the resource in `about` */
  readonly unless?: string
  /** true unless the caller is exempt from strict access, in an upgraded cluster */
  readonly strictAccess?: boolean
  /** a warning about the caller's permissions */
  readonly warning?: string
}

export interface GetSealAnswer {
  readonly keys: ReadonlyArray<{
    readonly id: string
    /** ISO 8601, UTC */
    readonly createdAt: string
    /** true if central seals new values with this key */
    readonly isNewest: boolean
    /** the number of values in use that are sealed with this key */
    readonly values: number
  }>
  /** the number of values in use that no available key can decrypt */
  readonly lost: number
  /** the number of ConfigSets and Namespaces that a renewal would re-encrypt */
  readonly behind: number
}

export interface PostSealKeysAnswer {
  readonly id: string
  /** ISO 8601, UTC */
  readonly createdAt: string
  /** true if central seals new values with this key */
  readonly isNewest: boolean
  /** the number of values in use that are sealed with this key */
  readonly values: number
}

export interface PostSealRenewalAnswer {
  readonly job: Job | null
  readonly skipped: ReadonlyArray<{
    readonly path: string
    readonly reason: string
  }>
  /** the number of ConfigSets and Namespaces that remain for the next renewal */
  readonly left: number
  /** open change requests with values under an older key, which a renewal skips. Returned only if no job was started */
  readonly requests?: ReadonlyArray<string>
}

export interface PostSealValuesBody {
  /** A ConfigSet path: one or more names, each preceded by `/`, for example `/teams/payments`. */
  readonly path: string
  readonly entries: { readonly [key: string]: unknown }
}

export interface PostSealValuesAnswer {
  readonly entries: { readonly [key: string]: unknown }
}

export interface PostSessionBody {
  readonly apiKey?: string
  /** the code from the link that `konor ui` prints */
  readonly code?: string
  /** the query string of the identity provider's redirect */
  readonly returned?: string
}

export interface PostSessionAnswer {
  /** the name of the API key or user */
  readonly name: string
  readonly role: "admin" | "viewer"
  /** the value to send in `X-Konor-CSRF` with every write in this session */
  readonly csrf: string
  readonly environment?: {
    readonly label: string
    /** a CSS color */
    readonly colour?: string
  }
  /** a warning about the caller's permissions or about this central */
  readonly warning?: string
}

export interface GetSessionAnswer {
  /** the name of the API key or user */
  readonly name: string
  readonly role: "admin" | "viewer"
  /** the value to send in `X-Konor-CSRF` with every write in this session */
  readonly csrf: string
  readonly environment?: {
    readonly label: string
    /** a CSS color */
    readonly colour?: string
  }
  /** a warning about the caller's permissions or about this central */
  readonly warning?: string
}

export interface GetSignInAnswer {
  readonly provider?: {
    /** the host name of the provider */
    readonly name: string
    readonly terminal?: {
      readonly issuer: string
      /** the ID of the public OIDC client that `konor login` uses */
      readonly clientId: string
      readonly scopes: ReadonlyArray<string>
      /** the secret of that client, if the provider requires one. It is not confidential */
      readonly clientSecret?: string
    }
  }
}

export interface PostSignInBody {
  /** the URL of the /sign-in page, as seen by the browser */
  readonly returnTo: string
}

export interface PostSignInAnswer {
  readonly url: string
}

export interface PostSessionCodesAnswer {
  readonly code: string
  /** ISO 8601, UTC */
  readonly expiresAt: string
}

export interface PostSessionTicketsAnswer {
  /** a single-use ticket, valid for 3 minutes on any central of the cluster */
  readonly ticket: string
  readonly centrals: ReadonlyArray<Central>
}

export interface PostSessionContinueBody {
  readonly ticket: string
}

export interface PostSessionContinueAnswer {
  /** the name of the API key or user */
  readonly name: string
  readonly role: "admin" | "viewer"
  /** the value to send in `X-Konor-CSRF` with every write in this session */
  readonly csrf: string
  /** the address that the browser used for the central that issued the ticket */
  readonly from: string
  readonly environment?: {
    readonly label: string
    /** a CSS color */
    readonly colour?: string
  }
  /** a warning about the caller's permissions or about this central */
  readonly warning?: string
}

export interface NodePage {
  readonly items: ReadonlyArray<Node>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PostNodesNameForgetBody {
  /** the name of the process */
  readonly process: string
  /** required if the process is missing from several groups */
  readonly group?: string
}

export interface AppPage {
  readonly items: ReadonlyArray<App>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PostAppsNodeNameRollbackBody {
  /** the commit to roll back to (default: the previous release) */
  readonly to?: string
}

export interface CatalogEntryPage {
  readonly items: ReadonlyArray<CatalogEntry>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PostCatalogNameRolloutStartBody {
  /** the expected upgrade number. Central rejects the request if the current number differs */
  readonly number?: number
  /** the expected wave. Central rejects the request if the current wave differs */
  readonly wave?: number
  /** default: the policy of the offer, or of the previous upgrade */
  readonly policy?: string
}

export interface PostCatalogNameRolloutPauseBody {
  /** the expected upgrade number. Central rejects the request if the current number differs */
  readonly number?: number
  /** the expected wave. Central rejects the request if the current wave differs */
  readonly wave?: number
}

export interface PostCatalogNameRolloutResumeBody {
  /** the expected upgrade number. Central rejects the request if the current number differs */
  readonly number?: number
  /** the expected wave. Central rejects the request if the current wave differs */
  readonly wave?: number
}

export interface PostCatalogNameRolloutPromoteBody {
  /** the expected upgrade number. Central rejects the request if the current number differs */
  readonly number?: number
  /** the expected wave. Central rejects the request if the current wave differs */
  readonly wave?: number
}

export interface PostCatalogNameRolloutAbortBody {
  /** the expected upgrade number. Central rejects the request if the current number differs */
  readonly number?: number
  /** the expected wave. Central rejects the request if the current wave differs */
  readonly wave?: number
}

export interface PostCatalogNameRolloutRetryBody {
  /** the expected upgrade number. Central rejects the request if the current number differs */
  readonly number?: number
  /** the expected wave. Central rejects the request if the current wave differs */
  readonly wave?: number
  /** default: the policy of the offer, or of the previous upgrade */
  readonly policy?: string
}

export interface PostCatalogNameRollbackBody {
  /** the expected upgrade number. Central rejects the request if the current number differs */
  readonly number?: number
  /** the expected wave. Central rejects the request if the current wave differs */
  readonly wave?: number
}

export interface QuotaPage {
  readonly items: ReadonlyArray<Quota>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PostDeployBody {
  /** the deployment path */
  readonly path: string
  /** the name of an offer in the catalog */
  readonly uses: string
  /** the offer version to pin */
  readonly version?: number
  /** the input values. Reference another deployment's output with { "$output": "PATH#NAME" } */
  readonly with?: { readonly [key: string]: unknown }
  readonly for?: ReadonlyArray<string>
  readonly share?: ReadonlyArray<string>
  /** a prefix for every output name */
  readonly prefix?: string
  readonly upgrade?: "first" | "never"
  readonly labels?: { readonly [key: string]: string }
  readonly replace?: ReadonlyArray<string>
  /** take over fields that another Kubernetes field manager owns */
  readonly forceConflicts?: boolean
  /** the name of an existing Helm release */
  readonly adopt?: string
  /** the base64-encoded state file, at most 24 MiB */
  readonly state?: string
  /** deliver the outputs as an urgent change. Requires a change message */
  readonly urgent?: boolean
}

export interface PostDeployPreviewBody {
  /** the deployment path */
  readonly path: string
  /** the name of an offer in the catalog */
  readonly uses: string
  /** the offer version to pin */
  readonly version?: number
  /** the input values. Reference another deployment's output with { "$output": "PATH#NAME" } */
  readonly with?: { readonly [key: string]: unknown }
  readonly for?: ReadonlyArray<string>
  readonly share?: ReadonlyArray<string>
  /** a prefix for every output name */
  readonly prefix?: string
  readonly upgrade?: "first" | "never"
  readonly labels?: { readonly [key: string]: string }
  readonly replace?: ReadonlyArray<string>
  /** take over fields that another Kubernetes field manager owns */
  readonly forceConflicts?: boolean
  /** the name of an existing Helm release */
  readonly adopt?: string
  /** the base64-encoded state file, at most 24 MiB */
  readonly state?: string
  /** deliver the outputs as an urgent change. Requires a change message */
  readonly urgent?: boolean
}

export interface PostDeployPreviewAnswer {
  readonly dryRun: boolean
  readonly plan: Plan
  readonly diff: Diff
}

export interface GetEngineStatesPathAnswer {
  readonly path: string
  /** the base64-encoded state file, at most 24 MiB */
  readonly state: string
}

export interface PostDeploymentsPathStatePushBody {
  /** the base64-encoded state file, at most 24 MiB */
  readonly state: string
}

export interface PostValidateDependenciesBody {
  readonly deployments: ReadonlyArray<{
    /** the deployment path */
    readonly path: string
    /** the name of an offer in the catalog */
    readonly uses: string
    /** the offer version to pin */
    readonly version?: number
    /** the input values. Reference another deployment's output with { "$output": "PATH#NAME" } */
    readonly with?: { readonly [key: string]: unknown }
    readonly for?: ReadonlyArray<string>
    readonly share?: ReadonlyArray<string>
    /** a prefix for every output name */
    readonly prefix?: string
    readonly upgrade?: "first" | "never"
    readonly labels?: { readonly [key: string]: string }
  }>
}

export interface PostTeamsNameValidateBody {
  readonly deployments: ReadonlyArray<{
    /** the deployment path */
    readonly path: string
    /** the name of an offer in the catalog */
    readonly uses: string
    /** the offer version to pin */
    readonly version?: number
    /** the input values. Reference another deployment's output with { "$output": "PATH#NAME" } */
    readonly with?: { readonly [key: string]: unknown }
    readonly for?: ReadonlyArray<string>
    readonly share?: ReadonlyArray<string>
    /** a prefix for every output name */
    readonly prefix?: string
    readonly upgrade?: "first" | "never"
    readonly labels?: { readonly [key: string]: string }
  }>
}

export interface PostDeploymentsPathRolloutPromoteBody {
  /** the digest of the reviewed plan, or a prefix of it */
  readonly plan?: string
}

export interface PostDeploymentsPathRolloutAbortBody { readonly [key: string]: unknown }

export interface PostDeploymentsPathRolloutRetryBody { readonly [key: string]: unknown }

export interface PostDeploymentsPathRollbackBody { readonly [key: string]: unknown }

export interface SourcePage {
  readonly items: ReadonlyArray<Source>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PostHooksGitAnswer {
  readonly outcome: "woken" | "other-branch"
}

export interface GetGitopsStatusAnswer {
  readonly sources: ReadonlyArray<Source>
  readonly items: ReadonlyArray<Deployment>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PostGitopsSyncBody {
  /** the source to poll now, as with `sources/{name}/sync` */
  readonly source?: string
  /** the path of a deployment to deliver and sync again, as with `rollout/retry` */
  readonly deployment?: string
}

export interface GetGitopsHistoryAnswer {
  readonly items: ReadonlyArray<{
    /** ISO 8601, UTC */
    readonly at: string
    readonly deployment: string
    readonly source: string
    readonly branch: string
    readonly folder: string
    readonly commit: string
    readonly job: string
    /** the caller who requested the change */
    readonly by: string
  }>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface VitalsPage {
  readonly items: ReadonlyArray<Vitals>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface VersionSharePage {
  readonly items: ReadonlyArray<VersionShare>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PlatformSharePage {
  readonly items: ReadonlyArray<PlatformShare>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface AlertPage {
  readonly items: ReadonlyArray<Alert>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface PostAlertsTestAnswer {
  readonly items: ReadonlyArray<{
    /** the receiver's name, the ID and host of a webhook, or receivers for an invalid receivers file */
    readonly receiver: string
    readonly type: "slack" | "teams" | "pagerduty" | "mail" | "webhook" | "file"
    readonly taken: boolean
    /** the receiver's response, or the reason for the failure */
    readonly answer: string
  }>
}

export interface GetCentralsAnswer {
  readonly items: ReadonlyArray<Central>
}

export interface PostCentralsHandOverBody {
  /** the name of the new leader (default: any other central) */
  readonly to?: string
}

export interface PostCentralsHandOverAnswer {
  /** the previous leader */
  readonly from: string
  readonly leader: string
  readonly epoch: number
}

export interface PostCentralsAnnounceBody {
  readonly addresses: ReadonlyArray<string>
}

export interface PostCentralsAnnounceAnswer {
  readonly addresses: ReadonlyArray<string>
  /** the number of connected nodes, which receive the announcement within seconds */
  readonly linked: number
  readonly unlinked: ReadonlyArray<string>
}

export interface GetFreezeAnswer {
  readonly frozen: boolean
}

export interface PostFreezeAnswer {
  readonly frozen: boolean
}

export interface PostThawAnswer {
  readonly frozen: boolean
  /** after a takeover, the running values that now change */
  readonly reverts?: ReadonlyArray<{
    readonly group: string
    readonly policy: string
    /** the revision that the group's nodes run */
    readonly running: number
    readonly changes?: ReadonlyArray<EntryDiff>
    /** after a takeover, the unfinished job that makes these changes */
    readonly job?: string
  }>
}

export interface ActorPage {
  readonly items: ReadonlyArray<Actor>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface EventPage {
  readonly items: ReadonlyArray<Event>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface GetMomentAnswer {
  readonly seq: number
  /** ISO 8601, UTC */
  readonly at: string
  /** the time of the next record */
  readonly until?: string
}

export interface GetRecordsAnswer {
  readonly items: ReadonlyArray<{
    readonly seq: number
    /** ISO 8601, UTC */
    readonly at: string
    readonly events: ReadonlyArray<{
      readonly type: string
      readonly address: string
    }>
    /** the number of additional events in the record */
    readonly more?: number
    /** the caller, such as `key/ana` */
    readonly by?: string
    /** the action, as recorded in the audit log */
    readonly action?: string
    /** the first input of a record without an action, such as `report from node/n7` */
    readonly cause?: string
  }>
  readonly first: number
  readonly last: number
}

export interface GetRecordsSeqAnswer {
  readonly seq: number
  /** ISO 8601, UTC */
  readonly at: string
  readonly events: ReadonlyArray<{
    readonly type: string
    readonly address: string
  }>
  readonly inputs: ReadonlyArray<{
    readonly route: string
    readonly by: string
  }>
  readonly messages: ReadonlyArray<{
    readonly from: string
    readonly to: string
    readonly event: string
  }>
  readonly more?: number
  readonly by?: string
  readonly action?: string
  readonly moreMessages?: number
  readonly cause?: string
  readonly actor?: {
    readonly steps: ReadonlyArray<{
      /** the input, such as `report from node/n7` */
      readonly cause: string
      readonly received: ReadonlyArray<string>
      readonly from: string | null
      readonly to: string | null
      readonly fields: ReadonlyArray<string>
      readonly sent: ReadonlyArray<string>
      readonly events: ReadonlyArray<string>
    }>
    /** the number of earlier steps that are not listed */
    readonly moreSteps: number
    /** the previous record that changed the actor */
    readonly previousSeq: number | null
  }
}

export interface AuditPage {
  readonly items: ReadonlyArray<Audit>
  /** the cursor for the next page */
  readonly next: string | null
}

export interface GetAdminStatusAnswer {
  readonly status: "healthy" | "degraded"
  readonly cluster: string
  readonly leader: Central | null
  /** the leader epoch */
  readonly raftTerm: number
  /** the sequence number of the last record that this central applied */
  readonly raftIndex: number
  readonly nodes: ReadonlyArray<Central>
  readonly frozen: boolean
  readonly checks: ReadonlyArray<{
    readonly name: string
    readonly ok: boolean
    readonly detail: string
  }>
}

export interface PostAdminRollbackBody {
  /** the path of the ConfigSet */
  readonly namespace: string
  /** the version to restore (default: the previous one) */
  readonly version?: number
}

export interface GetAdminAuditNamespaceAnswer {
  readonly items: ReadonlyArray<{
    readonly id: string
    /** ISO 8601, UTC */
    readonly timestamp: string
    readonly raftTerm: number
    readonly raftIndex: number
    readonly action: string
    readonly outcome: "accepted" | "refused"
    readonly actor: {
      readonly type: string
      readonly id: string
      readonly ip?: string
    }
    readonly resource: {
      readonly namespace: string
      readonly key?: string
    }
    readonly change?: {
      readonly previousVersion: number
      readonly newVersion: number
      /** any JSON value */
      readonly previousValue?: unknown
      /** any JSON value */
      readonly newValue?: unknown
    }
    readonly workflow?: {
      readonly requestId: string
      readonly state: string
    }
  }>
  readonly next: string | null
}

export interface GetHealthParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface GetHealthReadyParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface GetMetricsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface GetOpenapiJsonParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface GetNeedsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetOverviewParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetDoctorParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** a comma-separated list of the only groups to check */
  readonly groups?: string | undefined
}

export interface GetSearchParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** search terms. A result must contain all of them */
  readonly search?: string | undefined
  /** the maximum number of results per kind */
  readonly limit?: number | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface PostApplyParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly dryRun?: boolean | undefined
  /** SHA-256 */
  readonly plan?: string | undefined
  /** for one Group or Policy: fail with 412 unless it still has this `specDigest` */
  readonly ifSpec?: string | undefined
  readonly onFailure?: "keep" | "rollback-all" | undefined
  /** abort the current rollout instead of waiting for it, even if it changes other keys */
  readonly supersede?: boolean | undefined
  /** also delete the ConfigSets at or below this path that the manifests do not declare */
  readonly prune?: string | undefined
  /** prune even if more than half of these ConfigSets are deleted */
  readonly forcePrune?: boolean | undefined
  /** keep each edited key that its manifest has not changed since the last apply. The default is true, except with `ifSpec` or `If-Match` */
  readonly keepEdits?: boolean | undefined
  /** with `keepEdits`, do not offer a rejected value again. The default is that of `keepEdits` */
  readonly skipRejected?: boolean | undefined
  /** with `keepEdits`, also deliver the undone or stopped values of this job */
  readonly redeliver?: string | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  /** accept a selector that removes nodes on which processes run, and an urgent change that reaches no group or looks misspelled */
  readonly force?: boolean | undefined
  /** skip group order, soak times, windows and waves. Requires `Konor-Message`, and the rights to promote and to skip the wait in each group */
  readonly urgent?: boolean | undefined
  /** the failed requests are intended: keep the waves, and neither judge nor flag requests. Requires the right to promote in each group */
  readonly ignoreRequests?: boolean | undefined
  /** if the manifests need approval, respond with 201 and a submitted change request. Replaces the caller's earlier such requests */
  readonly request?: boolean | undefined
  readonly body: Manifest | ReadonlyArray<Manifest> | string | ManifestSources
}

export interface GetFleetDiffParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface PostPoliciesCheckParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: Manifest | ReadonlyArray<Manifest> | string | ManifestSources
}

export interface PostPlanParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** also delete the ConfigSets at or below this path that the manifests do not declare */
  readonly prune?: string | undefined
  /** prune even if more than half of these ConfigSets are deleted */
  readonly forcePrune?: boolean | undefined
  /** keep each edited key that its manifest has not changed since the last apply. The default is true, except with `ifSpec` or `If-Match` */
  readonly keepEdits?: boolean | undefined
  /** with `keepEdits`, do not offer a rejected value again. The default is that of `keepEdits` */
  readonly skipRejected?: boolean | undefined
  /** with `keepEdits`, also deliver the undone or stopped values of this job */
  readonly redeliver?: string | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  /** accept a selector that removes nodes on which processes run, and an urgent change that reaches no group or looks misspelled */
  readonly force?: boolean | undefined
  readonly body: Manifest | ReadonlyArray<Manifest> | string | ManifestSources
}

export interface PostDiffParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** also delete the ConfigSets at or below this path that the manifests do not declare */
  readonly prune?: string | undefined
  /** prune even if more than half of these ConfigSets are deleted */
  readonly forcePrune?: boolean | undefined
  /** keep each edited key that its manifest has not changed since the last apply. The default is true, except with `ifSpec` or `If-Match` */
  readonly keepEdits?: boolean | undefined
  /** with `keepEdits`, do not offer a rejected value again. The default is that of `keepEdits` */
  readonly skipRejected?: boolean | undefined
  /** with `keepEdits`, also deliver the undone or stopped values of this job */
  readonly redeliver?: string | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  /** accept a selector that removes nodes on which processes run, and an urgent change that reaches no group or looks misspelled */
  readonly force?: boolean | undefined
  readonly body: Manifest | ReadonlyArray<Manifest> | string | ManifestSources
}

export interface PostRehearsalsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostRehearsalsBody
}

export interface GetRehearsalsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface GetRehearsalsIdParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface DeleteRehearsalsIdParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface GetRehearsalsIdEventsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface GetJobsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  readonly state?: "accepted" | "queued" | "running" | "paused" | "succeeded" | "failed" | "cancelled" | undefined
  readonly group?: string | undefined
  /** only jobs that changed a ConfigSet or deployment at or below this path */
  readonly path?: string | undefined
  /** only jobs that were open at or after this time: a duration such as 1h, or a timestamp such as 2026-01-31T12:00:00Z */
  readonly since?: string | undefined
  /** include the old and new values. A page then has at most 100 items */
  readonly diff?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetJobsIdParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** include the old and new values. A page then has at most 100 items */
  readonly diff?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** the ID, or at least its last 6 characters */
  readonly id: string
}

export interface GetJobsIdPlanParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** the ID, or at least its last 6 characters */
  readonly id: string
}

export interface GetJobsIdSubmissionParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** the ID, or at least its last 6 characters */
  readonly id: string
}

export interface PostJobsIdUndoParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** change nothing, and return the effective change in each group */
  readonly dryRun?: boolean | undefined
  /** the ID, or at least its last 6 characters */
  readonly id: string
}

export interface PostJobsIdCancelParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** the ID, or at least its last 6 characters */
  readonly id: string
  readonly body?: PostJobsIdCancelBody
}

export interface PostJobsIdRetryParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** the ID, or at least its last 6 characters */
  readonly id: string
}

export interface GetConfigParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetConfigListParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetConfigPathListParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** an earlier version of the ConfigSet */
  readonly version?: number | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** decrypt sealed values. Requires the publisher role and is recorded in the audit log */
  readonly reveal?: boolean | undefined
  readonly recursive?: boolean | undefined
  /** the ConfigSet path. Slashes do not need to be encoded */
  readonly path: string
}

export interface PatchConfigPathListParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** abort the current rollout instead of waiting for it, even if it changes other keys */
  readonly supersede?: boolean | undefined
  /** the base version for the change, if groups run different versions */
  readonly from?: number | undefined
  /** skip group order, soak times, windows and waves. Requires `Konor-Message`, and the rights to promote and to skip the wait in each group */
  readonly urgent?: boolean | undefined
  /** the failed requests are intended: keep the waves, and neither judge nor flag requests. Requires the right to promote in each group */
  readonly ignoreRequests?: boolean | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  /** accept a selector that removes nodes on which processes run, and an urgent change that reaches no group or looks misspelled */
  readonly force?: boolean | undefined
  /** change nothing, and return the effective change in each group */
  readonly dryRun?: boolean | undefined
  /** the ConfigSet path. Slashes do not need to be encoded */
  readonly path: string
  readonly body: PatchConfigPathListBody
}

export interface DeleteConfigPathListParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources */
  readonly force?: boolean | undefined
  /** skip group order, soak times, windows and waves. Requires `Konor-Message`, and the rights to promote and to skip the wait in each group */
  readonly urgent?: boolean | undefined
  /** the ConfigSet path. Slashes do not need to be encoded */
  readonly path: string
}

export interface GetConfigPathKeyParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** an earlier version of the ConfigSet */
  readonly version?: number | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** decrypt sealed values. Requires the publisher role and is recorded in the audit log */
  readonly reveal?: boolean | undefined
  /** the ConfigSet path. Slashes do not need to be encoded */
  readonly path: string
  readonly key: string
}

export interface PutConfigPathKeyParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** abort the current rollout instead of waiting for it, even if it changes other keys */
  readonly supersede?: boolean | undefined
  /** the base version for the change, if groups run different versions */
  readonly from?: number | undefined
  /** skip group order, soak times, windows and waves. Requires `Konor-Message`, and the rights to promote and to skip the wait in each group */
  readonly urgent?: boolean | undefined
  /** the failed requests are intended: keep the waves, and neither judge nor flag requests. Requires the right to promote in each group */
  readonly ignoreRequests?: boolean | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  /** accept a selector that removes nodes on which processes run, and an urgent change that reaches no group or looks misspelled */
  readonly force?: boolean | undefined
  /** the ConfigSet path. Slashes do not need to be encoded */
  readonly path: string
  readonly key: string
  readonly body: PutConfigPathKeyBody
}

export interface DeleteConfigPathKeyParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** abort the current rollout instead of waiting for it, even if it changes other keys */
  readonly supersede?: boolean | undefined
  /** the base version for the change, if groups run different versions */
  readonly from?: number | undefined
  /** skip group order, soak times, windows and waves. Requires `Konor-Message`, and the rights to promote and to skip the wait in each group */
  readonly urgent?: boolean | undefined
  /** the failed requests are intended: keep the waves, and neither judge nor flag requests. Requires the right to promote in each group */
  readonly ignoreRequests?: boolean | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  /** accept a selector that removes nodes on which processes run, and an urgent change that reaches no group or looks misspelled */
  readonly force?: boolean | undefined
  /** the ConfigSet path. Slashes do not need to be encoded */
  readonly path: string
  readonly key: string
}

export interface PostImportParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  readonly body: PostImportBody
}

export interface GetHistoryPathParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** include the changed keys and the job outcome of each version */
  readonly changes?: boolean | undefined
  /** return only the versions that changed this key, each with its change */
  readonly key?: string | undefined
  /** the ConfigSet path. Slashes do not need to be encoded */
  readonly path: string
}

export interface GetGroupsNameValuesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** use the revision and the overrides that this node runs */
  readonly node?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface GetUsagePathParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** consider only this key */
  readonly key?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** the ConfigSet path. Slashes do not need to be encoded */
  readonly path: string
}

export interface GetFlagsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** list only the flags of the ConfigSets at or below this path */
  readonly below?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetComparisonParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** up to 12 paths or `group/NAME`, separated by commas */
  readonly sides: string
  /** return only the keys that differ */
  readonly differing?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface PostPromotionsPreviewParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  readonly body: PostPromotionsPreviewBody
}

export interface PostPromotionsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  readonly body: PostPromotionsBody
}

export interface GetGroupsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetGroupsNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteGroupsNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetPoliciesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetPoliciesNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeletePoliciesNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetNamespacesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetNamespacesNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteNamespacesNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetSchemasParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetSchemasNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteSchemasNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetTeamsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetTeamsNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteTeamsNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetChecksParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetChecksNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteChecksNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetRulesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetRulesNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteRulesNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetOffersParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetOffersNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteOffersNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetGroupsNameRevisionsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface GetGroupsNameDiffParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly from: number
  readonly to: number
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface GetGroupsNameNodesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return only nodes that have a problem or are still updating */
  readonly awaited?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface GetGroupsNameEffectiveParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly revision?: number | undefined
  /** include the overrides that apply to this node of the group */
  readonly node?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface PostGroupsNameRolloutPauseParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostGroupsNameRolloutResumeParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostGroupsNameRolloutPromoteParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostGroupsNameRolloutPromoteBody
}

export interface PostGroupsNameRolloutAbortParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostGroupsNameRolloutRetryParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** the failed requests are intended: keep the waves, and neither judge nor flag requests. Requires the right to promote in each group */
  readonly ignoreRequests?: boolean | undefined
  readonly name: string
}

export interface PostGroupsNameRolloutSkipWaitParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostGroupsNameRolloutSkipWaitBody
}

export interface PostGroupsNameRolloutKeepParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface GetGroupsNameUndoParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** the revision to restore instead of the default */
  readonly to?: number | undefined
  readonly name: string
}

export interface PostGroupsNameRollbackParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostGroupsNameRollbackBody
}

export interface GetGroupsNameRevisionsRevisionTimelineParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** a node whose timeline is returned in `way` */
  readonly node?: string | undefined
  /** include only records up to this journal sequence number */
  readonly at?: number | undefined
  readonly name: string
  readonly revision: number
}

export interface GetNodeMapParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** filter by group */
  readonly group?: string | undefined
  /** a label name, or one of `group`, `version`, `revision` and `nothing` */
  readonly by?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface PostGroupsNameTokensParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostGroupsNameTokensBody
}

export interface PostTokensParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostTokensBody
}

export interface GetTokensParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
}

export interface DeleteTokensIdParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface PostKeysParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostKeysBody
}

export interface GetKeysParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
}

export interface PostKeysRotationParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface DeleteKeysIdParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** pass the key's join tokens to the caller, instead of ending them */
  readonly keepTokens?: boolean | undefined
  readonly id: string
}

export interface PostKeysIdAllowParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface PostRequestsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** keep each edited key that its manifest has not changed since the last apply. The default is true, except with `ifSpec` or `If-Match` */
  readonly keepEdits?: boolean | undefined
  /** with `keepEdits`, do not offer a rejected value again. The default is that of `keepEdits` */
  readonly skipRejected?: boolean | undefined
  /** with `keepEdits`, also deliver the undone or stopped values of this job */
  readonly redeliver?: string | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  /** accept a selector that removes nodes on which processes run, and an urgent change that reaches no group or looks misspelled */
  readonly force?: boolean | undefined
  readonly body: PostRequestsBody
}

export interface GetRequestsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** filter by state */
  readonly state?: string | undefined
}

export interface GetRequestsIdParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly id: string
}

export interface PutRequestsIdParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** keep each edited key that its manifest has not changed since the last apply. The default is true, except with `ifSpec` or `If-Match` */
  readonly keepEdits?: boolean | undefined
  /** with `keepEdits`, do not offer a rejected value again. The default is that of `keepEdits` */
  readonly skipRejected?: boolean | undefined
  /** with `keepEdits`, also deliver the undone or stopped values of this job */
  readonly redeliver?: string | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  /** accept a selector that removes nodes on which processes run, and an urgent change that reaches no group or looks misspelled */
  readonly force?: boolean | undefined
  readonly id: string
  readonly body: PutRequestsIdBody
}

export interface GetRequestsIdProgressParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface GetRequestsIdDiffParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** fail unless the request still has this `review` */
  readonly review?: string | undefined
  readonly id: string
}

export interface PostRequestsIdSubmitParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
  readonly body?: PostRequestsIdSubmitBody
}

export interface PostRequestsIdApproveParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
  readonly body?: PostRequestsIdApproveBody
}

export interface PostRequestsIdRejectParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
  readonly body?: PostRequestsIdRejectBody
}

export interface PostRequestsIdWithdrawParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
  readonly body?: PostRequestsIdWithdrawBody
}

export interface PostRequestsIdPublishParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** skip group order, soak times, windows and waves. Requires `Konor-Message`, and the rights to promote and to skip the wait in each group */
  readonly urgent?: boolean | undefined
  /** accept a selector that removes nodes on which processes run, and an urgent change that reaches no group or looks misspelled */
  readonly force?: boolean | undefined
  readonly id: string
  readonly body?: PostRequestsIdPublishBody
}

export interface PostRequestsPreviewParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** keep each edited key that its manifest has not changed since the last apply. The default is true, except with `ifSpec` or `If-Match` */
  readonly keepEdits?: boolean | undefined
  /** with `keepEdits`, do not offer a rejected value again. The default is that of `keepEdits` */
  readonly skipRejected?: boolean | undefined
  /** with `keepEdits`, also deliver the undone or stopped values of this job */
  readonly redeliver?: string | undefined
  /** accept that this key becomes empty, stops parsing, or exceeds `x-confman-max-change` (repeatable) */
  readonly allowJump?: ReadonlyArray<string> | undefined
  /** accept a selector that removes nodes on which processes run, and an urgent change that reaches no group or looks misspelled */
  readonly force?: boolean | undefined
  readonly body: PostRequestsPreviewBody
}

export interface GetWhoamiParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** an address: `group/NAME`, `node/NAME`, `key/NAME`, `configset/PATH`, `deployment/PATH`, or `plan/PATH` for the approval of a plan */
  readonly about?: string | undefined
}

export interface GetSealParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface PostSealKeysParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface DeleteSealKeysIdParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface PostSealRenewalParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface PostSealValuesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostSealValuesBody
}

export interface PostSessionParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostSessionBody
}

export interface GetSessionParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface DeleteSessionParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface GetSignInParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface PostSignInParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostSignInBody
}

export interface PostSessionCodesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface PostSessionTicketsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface PostSessionContinueParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostSessionContinueBody
}

export interface GetNodesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetNodesNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteNodesNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostNodesNameDrainParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostNodesNameUndrainParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostNodesNameForgetParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body: PostNodesNameForgetBody
}

export interface DeleteGroupsNameLostNodesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface GetAppsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
}

export interface GetAppsNodeNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly node: string
  readonly name: string
}

export interface PostAppsNodeNameRollbackParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly node: string
  readonly name: string
  readonly body?: PostAppsNodeNameRollbackBody
}

export interface PostAppsNodeNameUnpinParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly node: string
  readonly name: string
}

export interface PostAppsNodeNameRetryParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly node: string
  readonly name: string
}

export interface GetCatalogParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** search terms to match in the name and description */
  readonly search?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetCatalogNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface GetCatalogNameRolloutParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface PostCatalogNameRolloutStartParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutStartBody
}

export interface PostCatalogNameRolloutPauseParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutPauseBody
}

export interface PostCatalogNameRolloutResumeParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutResumeBody
}

export interface PostCatalogNameRolloutPromoteParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutPromoteBody
}

export interface PostCatalogNameRolloutAbortParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutAbortBody
}

export interface PostCatalogNameRolloutRetryParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutRetryBody
}

export interface PostCatalogNameRollbackParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRollbackBody
}

export interface GetDependenciesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return only the dependencies and dependents of this deployment */
  readonly path?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetDependenciesGraphParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return only the dependencies and dependents of this deployment */
  readonly path?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetQuotasParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetTeamsNameQuotasParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  readonly name: string
}

export interface GetQuotasPathParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** the Namespace path, including its slashes */
  readonly path: string
}

export interface PostDeployParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostDeployBody
}

export interface PostDeployPreviewParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostDeployPreviewBody
}

export interface GetEngineStatesPathParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** the deployment path, including its slashes */
  readonly path: string
}

export interface PostDeploymentsPathStatePushParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** the deployment path, including its slashes */
  readonly path: string
  readonly body: PostDeploymentsPathStatePushBody
}

export interface PostValidateDependenciesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostValidateDependenciesBody
}

export interface PostTeamsNameValidateParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body: PostTeamsNameValidateBody
}

export interface GetDeploymentsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** filter by a comma-separated list of states: ready, changing, paused, failed, unknown, drifted, deleting, committed, conflict */
  readonly state?: string | undefined
  /** filter by offer */
  readonly uses?: string | undefined
  /** filter by path, including the paths below it */
  readonly below?: string | undefined
  /** search terms to match in the path, offer, state, groups and labels */
  readonly search?: string | undefined
  /** filter by whether the offer has a newer version */
  readonly behind?: boolean | undefined
  /** list the deployments that are shared with the caller's teams instead of the caller's own */
  readonly shared?: boolean | undefined
  /** `trouble` sorts blocked deployments first, then those in progress, then ready ones. A deployment that changes state between pages can be missed */
  readonly sort?: "path" | "trouble" | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
}

export interface GetDeploymentsPathParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** the deployment path, including its slashes */
  readonly path: string
}

export interface DeleteDeploymentsPathParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources */
  readonly force?: boolean | undefined
  /** remove the deployment without running its engine, so its resources may still exist. Requires the publisher role */
  readonly forget?: boolean | undefined
  /** the deployment path, including its slashes */
  readonly path: string
}

export interface GetEnginePlansPathParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** the deployment path, including its slashes */
  readonly path: string
}

export interface PostDeploymentsPathRolloutPromoteParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** the deployment path, including its slashes */
  readonly path: string
  readonly body?: PostDeploymentsPathRolloutPromoteBody
}

export interface PostDeploymentsPathRolloutAbortParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** the deployment path, including its slashes */
  readonly path: string
  readonly body?: PostDeploymentsPathRolloutAbortBody
}

export interface PostDeploymentsPathRolloutRetryParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** the deployment path, including its slashes */
  readonly path: string
  readonly body?: PostDeploymentsPathRolloutRetryBody
}

export interface PostDeploymentsPathRollbackParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** the deployment path, including its slashes */
  readonly path: string
  readonly body?: PostDeploymentsPathRollbackBody
}

export interface GetJobsIdLogParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface GetSourcesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
}

export interface GetSourcesNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface DeleteSourcesNameParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** delete even a ConfigSet that a group uses, a group that has nodes, or a Namespace that still protects resources */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface PostSourcesNameSyncParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** prune resources even if most of the source was removed at once */
  readonly prune?: boolean | undefined
  readonly name: string
}

export interface PostHooksGitParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface GetGitopsStatusParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
}

export interface PostGitopsSyncParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostGitopsSyncBody
}

export interface GetGitopsHistoryParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** filter by deployment path */
  readonly deployment?: string | undefined
}

export interface GetNodesNameHealthParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** ISO 8601 (default range: the latest 60 time buckets) */
  readonly from?: string | undefined
  /** ISO 8601 (default range: the latest 60 time buckets) */
  readonly to?: string | undefined
  readonly resolution?: "10s" | "1m" | "1h" | undefined
  readonly name: string
}

export interface GetAnalyticsNodesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** sort by name, or least healthy first. The health order can change between pages */
  readonly sort?: "name" | "round-trip" | "loss" | "lag" | "load" | "memory" | "heard" | undefined
}

export interface GetAnalyticsVersionsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
}

export interface GetAnalyticsPlatformsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
}

export interface GetAlertsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  readonly state?: "raised" | "cleared" | undefined
  /** an alert kind, such as flapping */
  readonly kind?: string | undefined
}

export interface GetAnalyticsAnomaliesParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  readonly state?: "raised" | "cleared" | undefined
  /** an alert kind, such as flapping */
  readonly kind?: string | undefined
}

export interface PostAlertsTestParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface GetCentralsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface PostCentralsHandOverParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostCentralsHandOverBody
}

export interface PostCentralsAnnounceParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly body: PostCentralsAnnounceBody
}

export interface GetFreezeParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface PostFreezeParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface PostThawParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface GetGossipParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface PostGossipRotationParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface GetActorsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** filter by kind, such as `job` */
  readonly kind?: string | undefined
  /** filter by state, as shown in the list */
  readonly state?: string | undefined
}

export interface GetActorsAddressParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** return the state as of this journal sequence number, by replaying the journal */
  readonly at?: number | undefined
  /** an actor address, such as `job/01J…`. Slashes do not need to be encoded */
  readonly address: string
}

export interface GetActorsAddressEventsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** include only records up to this journal sequence number */
  readonly at?: number | undefined
  /** an actor address, such as `job/01J…`. Slashes do not need to be encoded */
  readonly address: string
}

export interface GetEventsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly since?: string | undefined
  /** filter by group */
  readonly group?: string | undefined
  /** if false, every event has the type `message`, so a browser needs only one listener */
  readonly typed?: boolean | undefined
}

export interface GetMomentParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** ISO 8601 with a time zone (default: now) */
  readonly time?: string | undefined
}

export interface GetRecordsParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** a sequence number (default: the latest record) */
  readonly around?: number | undefined
  readonly limit?: number | undefined
}

export interface GetRecordsSeqParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** an actor address. Adds the steps that this actor took in the record */
  readonly actor?: string | undefined
  readonly seq: number
}

export interface GetAuditParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** include only records up to this journal sequence number */
  readonly at?: number | undefined
  /** filter by caller, such as `ana` or `key/ana` */
  readonly actor?: string | undefined
  /** filter by resource, as a name, a path or the start of an actor address. A group also matches the changes that rolled out to it */
  readonly resource?: string | undefined
  readonly action?: string | undefined
  /** ISO 8601, UTC */
  readonly from?: string | undefined
  /** ISO 8601, UTC */
  readonly to?: string | undefined
  /** include the old and new values. A page then has at most 100 items */
  readonly diff?: boolean | undefined
}

export interface GetAdminStatusParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
}

export interface PostAdminRollbackParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** change nothing, and return the effective change in each group */
  readonly dryRun?: boolean | undefined
  readonly body: PostAdminRollbackBody
}

export interface GetAdminAuditNamespaceParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** the `next` value of the previous page */
  readonly cursor?: string | undefined
  /** a path. Slashes do not need to be encoded */
  readonly namespace: string
}

export interface GetDocsReferenceErrorsPageParameters {
  /** wait until this central has applied the journal up to this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** perform a linearizable read */
  readonly fresh?: boolean | undefined
  /** an error code in lower case, with dashes */
  readonly page: string
}

export interface Operations {
  /** `GET /health`: Check liveness */
  getHealth(parameters?: GetHealthParameters, options?: CallOptions): Promise<GetHealthAnswer>
  /** `GET /health/ready`: Check readiness, with the result of each check */
  getHealthReady(parameters?: GetHealthReadyParameters, options?: CallOptions): Promise<Health>
  /** `GET /metrics`: Get metrics in the Prometheus text format */
  getMetrics(parameters?: GetMetricsParameters, options?: CallOptions): Promise<string>
  /** `GET /api/v1/openapi.json`: Get this OpenAPI document */
  getOpenapiJson(parameters?: GetOpenapiJsonParameters, options?: CallOptions): Promise<{ readonly [key: string]: unknown }>
  /** `GET /api/v1/needs`: List the problems that need attention, most severe first, with one item per cause */
  getNeeds(parameters?: GetNeedsParameters, options?: CallOptions): Promise<GetNeedsAnswer>
  /** `GET /api/v1/overview`: List the jobs, rollouts and deployments in progress, with counts for the rest */
  getOverview(parameters?: GetOverviewParameters, options?: CallOptions): Promise<GetOverviewAnswer>
  /** `GET /api/v1/doctor`: Check whether each group would stop a bad change, and whether central is set up for production */
  getDoctor(parameters?: GetDoctorParameters, options?: CallOptions): Promise<GetDoctorAnswer>
  /** `GET /api/v1/search`: Search names, keys, values, users and jobs. Values that are sealed or look like secrets are excluded */
  getSearch(parameters?: GetSearchParameters, options?: CallOptions): Promise<GetSearchAnswer>
  /** `POST /api/v1/apply`: Apply manifests atomically. With `dryRun`, only report the result */
  postApply(parameters: PostApplyParameters & { readonly request: boolean }, options?: WriteOptions): Promise<Job | PostApplyAnswer | Request>
  /** `POST /api/v1/apply`: Apply manifests atomically. With `dryRun`, only report the result */
  postApply(parameters: PostApplyParameters & { readonly dryRun?: false | undefined }, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/apply`: Apply manifests atomically. With `dryRun`, only report the result */
  postApply(parameters: PostApplyParameters, options?: WriteOptions): Promise<Job | PostApplyAnswer>
  /** `GET /api/v1/fleet/diff`: Preview a takeover: compare the revisions on the nodes with restored or copied data */
  getFleetDiff(parameters?: GetFleetDiffParameters, options?: CallOptions): Promise<GetFleetDiffAnswer>
  /** `POST /api/v1/policies/check`: Check policies, and return the shortest counterexample for a violated guarantee */
  postPoliciesCheck(parameters: PostPoliciesCheckParameters, options?: WriteOptions): Promise<PolicyVerdict>
  /** `POST /api/v1/plan`: Compile manifests into a plan, and return it with its digest */
  postPlan(parameters: PostPlanParameters, options?: WriteOptions): Promise<Plan>
  /** `POST /api/v1/diff`: Show what manifests would change. If no change request can hold them, the error has the `diff` */
  postDiff(parameters: PostDiffParameters, options?: WriteOptions): Promise<Diff>
  /** `POST /api/v1/rehearsals`: Rehearse manifests on a simulated copy of this cluster, without changing anything */
  postRehearsals(parameters: PostRehearsalsParameters, options?: WriteOptions): Promise<Rehearsal>
  /** `GET /api/v1/rehearsals`: List the caller's recent rehearsals on this central, newest first */
  getRehearsals(parameters?: GetRehearsalsParameters, options?: CallOptions): Promise<RehearsalPage>
  /** `GET /api/v1/rehearsals/{id}`: Get a rehearsal, with its report if it has finished */
  getRehearsalsId(parameters: GetRehearsalsIdParameters, options?: CallOptions): Promise<Rehearsal>
  /** `DELETE /api/v1/rehearsals/{id}`: Cancel a rehearsal. The report covers the completed seeds */
  deleteRehearsalsId(parameters: DeleteRehearsalsIdParameters, options?: WriteOptions): Promise<Rehearsal>
  /** `GET /api/v1/jobs`: List jobs, newest first */
  getJobs(parameters?: GetJobsParameters, options?: CallOptions): Promise<JobPage>
  /** `GET /api/v1/jobs/{id}`: Get a job */
  getJobsId(parameters: GetJobsIdParameters, options?: CallOptions): Promise<Job>
  /** `GET /api/v1/jobs/{id}/plan`: Get the plan of a job */
  getJobsIdPlan(parameters: GetJobsIdPlanParameters, options?: CallOptions): Promise<Plan>
  /** `GET /api/v1/jobs/{id}/submission`: Check whether every group has committed the values that a job submitted, including repeated ones */
  getJobsIdSubmission(parameters: GetJobsIdSubmissionParameters, options?: CallOptions): Promise<Submission>
  /** `POST /api/v1/jobs/{id}/undo`: Undo the values of a job at once, in its ConfigSets and on every node. Fails with 409 if a later job changed one of its keys */
  postJobsIdUndo(parameters: PostJobsIdUndoParameters & { readonly dryRun?: false | undefined }, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/jobs/{id}/undo`: Undo the values of a job at once, in its ConfigSets and on every node. Fails with 409 if a later job changed one of its keys */
  postJobsIdUndo(parameters: PostJobsIdUndoParameters, options?: WriteOptions): Promise<Job | Preview>
  /** `POST /api/v1/jobs/{id}/cancel`: Cancel a queued job. The mode abort-and-observe also aborts a running job and rolls back its uncommitted changes */
  postJobsIdCancel(parameters: PostJobsIdCancelParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/jobs/{id}/retry`: Deliver the stopped values of a job again, with their order and soak */
  postJobsIdRetry(parameters: PostJobsIdRetryParameters, options?: WriteOptions): Promise<Job>
  /** `GET /api/v1/config`: List ConfigSets */
  getConfig(parameters?: GetConfigParameters, options?: CallOptions): Promise<ConfigSetPage>
  /** `GET /api/v1/config/`: List ConfigSets */
  getConfigList(parameters?: GetConfigListParameters, options?: CallOptions): Promise<ConfigSetPage>
  /** `GET /api/v1/config/{path}/`: Get the head version of a ConfigSet. With `recursive`, list the ConfigSets at and below the path */
  getConfigPathList(parameters: GetConfigPathListParameters, options?: CallOptions): Promise<Path | ConfigSetPage>
  /** `PATCH /api/v1/config/{path}/`: Set and remove several keys of a ConfigSet in one job. `If-Match` takes the ConfigSet version */
  patchConfigPathList(parameters: PatchConfigPathListParameters & { readonly dryRun?: false | undefined }, options?: VersionedWriteOptions): Promise<Job>
  /** `PATCH /api/v1/config/{path}/`: Set and remove several keys of a ConfigSet in one job. `If-Match` takes the ConfigSet version */
  patchConfigPathList(parameters: PatchConfigPathListParameters, options?: VersionedWriteOptions): Promise<Job | Preview>
  /** `DELETE /api/v1/config/{path}/`: Delete a ConfigSet that no group uses */
  deleteConfigPathList(parameters: DeleteConfigPathListParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/config/{path}/{key}`: Get one key from the head version, or from `version` */
  getConfigPathKey(parameters: GetConfigPathKeyParameters, options?: CallOptions): Promise<Key>
  /** `PUT /api/v1/config/{path}/{key}`: Set one key */
  putConfigPathKey(parameters: PutConfigPathKeyParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `DELETE /api/v1/config/{path}/{key}`: Remove one key */
  deleteConfigPathKey(parameters: DeleteConfigPathKeyParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `POST /api/v1/import`: Set keys in several ConfigSets in one job. Their other keys remain unchanged */
  postImport(parameters: PostImportParameters, options?: WriteOptions): Promise<Job>
  /** `GET /api/v1/history/{path}`: List the versions of a ConfigSet, newest first */
  getHistoryPath(parameters: GetHistoryPathParameters, options?: CallOptions): Promise<HistoryPage>
  /** `GET /api/v1/groups/{name}/values`: Explain the values that a group or one of its nodes runs: their layers, what they hide, and their age */
  getGroupsNameValues(parameters: GetGroupsNameValuesParameters, options?: CallOptions): Promise<GetGroupsNameValuesAnswer>
  /** `GET /api/v1/usage/{path}`: List the groups that use a ConfigSet, with their processes and the keys that they override */
  getUsagePath(parameters: GetUsagePathParameters, options?: CallOptions): Promise<PathUsagePage>
  /** `GET /api/v1/flags`: List feature flags with their status in each group. Sealed flags are excluded */
  getFlags(parameters?: GetFlagsParameters, options?: CallOptions): Promise<GetFlagsAnswer>
  /** `GET /api/v1/comparison`: Compare the head versions of ConfigSets or the committed values of groups, key by key */
  getComparison(parameters: GetComparisonParameters, options?: CallOptions): Promise<GetComparisonAnswer>
  /** `POST /api/v1/promotions/preview`: Show what a promotion would change, and where its values ran */
  postPromotionsPreview(parameters: PostPromotionsPreviewParameters, options?: WriteOptions): Promise<PostPromotionsPreviewAnswer>
  /** `POST /api/v1/promotions`: Copy committed values to another ConfigSet. Creates a job, or submits a change request (201) if approvals are required */
  postPromotions(parameters: PostPromotionsParameters, options?: WriteOptions): Promise<Job | Request>
  /** `GET /api/v1/groups`: List groups */
  getGroups(parameters?: GetGroupsParameters, options?: CallOptions): Promise<GroupPage>
  /** `GET /api/v1/groups/{name}`: Get a group with its committed revision, rollout, held paths and findings */
  getGroupsName(parameters: GetGroupsNameParameters, options?: CallOptions): Promise<Group>
  /** `DELETE /api/v1/groups/{name}`: Delete a group */
  deleteGroupsName(parameters: DeleteGroupsNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/policies`: List built-in and custom policies */
  getPolicies(parameters?: GetPoliciesParameters, options?: CallOptions): Promise<PolicyPage>
  /** `GET /api/v1/policies/{name}`: Get a policy with its statechart */
  getPoliciesName(parameters: GetPoliciesNameParameters, options?: CallOptions): Promise<Policy>
  /** `DELETE /api/v1/policies/{name}`: Delete a custom policy */
  deletePoliciesName(parameters: DeletePoliciesNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/namespaces`: List namespaces */
  getNamespaces(parameters?: GetNamespacesParameters, options?: CallOptions): Promise<NamespacePage>
  /** `GET /api/v1/namespaces/{name}`: Get one Namespace */
  getNamespacesName(parameters: GetNamespacesNameParameters, options?: CallOptions): Promise<Namespace>
  /** `DELETE /api/v1/namespaces/{name}`: Delete one Namespace */
  deleteNamespacesName(parameters: DeleteNamespacesNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/schemas`: List schemas */
  getSchemas(parameters?: GetSchemasParameters, options?: CallOptions): Promise<SchemaPage>
  /** `GET /api/v1/schemas/{name}`: Get one Schema */
  getSchemasName(parameters: GetSchemasNameParameters, options?: CallOptions): Promise<Schema>
  /** `DELETE /api/v1/schemas/{name}`: Delete one Schema */
  deleteSchemasName(parameters: DeleteSchemasNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/teams`: List teams */
  getTeams(parameters?: GetTeamsParameters, options?: CallOptions): Promise<TeamPage>
  /** `GET /api/v1/teams/{name}`: Get one Team */
  getTeamsName(parameters: GetTeamsNameParameters, options?: CallOptions): Promise<Team>
  /** `DELETE /api/v1/teams/{name}`: Delete one Team */
  deleteTeamsName(parameters: DeleteTeamsNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/checks`: List checks */
  getChecks(parameters?: GetChecksParameters, options?: CallOptions): Promise<CheckPage>
  /** `GET /api/v1/checks/{name}`: Get one Check */
  getChecksName(parameters: GetChecksNameParameters, options?: CallOptions): Promise<Check>
  /** `DELETE /api/v1/checks/{name}`: Delete one Check */
  deleteChecksName(parameters: DeleteChecksNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/rules`: List rules */
  getRules(parameters?: GetRulesParameters, options?: CallOptions): Promise<RulePage>
  /** `GET /api/v1/rules/{name}`: Get one Rule */
  getRulesName(parameters: GetRulesNameParameters, options?: CallOptions): Promise<Rule>
  /** `DELETE /api/v1/rules/{name}`: Delete one Rule */
  deleteRulesName(parameters: DeleteRulesNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/offers`: List offers */
  getOffers(parameters?: GetOffersParameters, options?: CallOptions): Promise<OfferPage>
  /** `GET /api/v1/offers/{name}`: Get one Offer */
  getOffersName(parameters: GetOffersNameParameters, options?: CallOptions): Promise<Offer>
  /** `DELETE /api/v1/offers/{name}`: Delete one Offer */
  deleteOffersName(parameters: DeleteOffersNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/groups/{name}/revisions`: List the revisions of a group, newest first */
  getGroupsNameRevisions(parameters: GetGroupsNameRevisionsParameters, options?: CallOptions): Promise<RevisionPage>
  /** `GET /api/v1/groups/{name}/diff`: Compare two revisions */
  getGroupsNameDiff(parameters: GetGroupsNameDiffParameters, options?: CallOptions): Promise<Diff>
  /** `GET /api/v1/groups/{name}/nodes`: List the nodes of a group with their rollout progress */
  getGroupsNameNodes(parameters: GetGroupsNameNodesParameters, options?: CallOptions): Promise<GroupNodePage>
  /** `GET /api/v1/groups/{name}/effective`: Get the merged configuration of the committed revision or of `revision`, with the origin of each value */
  getGroupsNameEffective(parameters: GetGroupsNameEffectiveParameters, options?: CallOptions): Promise<Effective>
  /** `POST /api/v1/groups/{name}/rollout/pause`: Pause the rollout, so that no more nodes receive the candidate */
  postGroupsNameRolloutPause(parameters: PostGroupsNameRolloutPauseParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/groups/{name}/rollout/resume`: Resume a paused rollout */
  postGroupsNameRolloutResume(parameters: PostGroupsNameRolloutResumeParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/groups/{name}/rollout/promote`: Promote a rollout that is waiting for manual promotion */
  postGroupsNameRolloutPromote(parameters: PostGroupsNameRolloutPromoteParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/groups/{name}/rollout/abort`: Abort the rollout and return the nodes to the committed revision */
  postGroupsNameRolloutAbort(parameters: PostGroupsNameRolloutAbortParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/groups/{name}/rollout/retry`: Retry a rejected, quarantined or held change */
  postGroupsNameRolloutRetry(parameters: PostGroupsNameRolloutRetryParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/groups/{name}/rollout/skip-wait`: Start a change that is waiting for the groups in `after` */
  postGroupsNameRolloutSkipWait(parameters: PostGroupsNameRolloutSkipWaitParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/groups/{name}/rollout/keep`: Accept a rollback: make the running version the head of each held path */
  postGroupsNameRolloutKeep(parameters: PostGroupsNameRolloutKeepParameters, options?: WriteOptions): Promise<Job>
  /** `GET /api/v1/groups/{name}/undo`: Get the revision that a rollback would restore, and its warnings */
  getGroupsNameUndo(parameters: GetGroupsNameUndoParameters, options?: CallOptions): Promise<GetGroupsNameUndoAnswer>
  /** `POST /api/v1/groups/{name}/rollback`: Roll back: create a revision that restores revision `to`, or the previous revision */
  postGroupsNameRollback(parameters: PostGroupsNameRollbackParameters, options?: WriteOptions): Promise<Job>
  /** `GET /api/v1/groups/{name}/revisions/{revision}/timeline`: Get the rollout timeline of a revision: waves, nodes, checks and decisions */
  getGroupsNameRevisionsRevisionTimeline(parameters: GetGroupsNameRevisionsRevisionTimelineParameters, options?: CallOptions): Promise<GetGroupsNameRevisionsRevisionTimelineAnswer>
  /** `GET /api/v1/node-map`: List all node names, grouped by a label and by rollout status */
  getNodeMap(parameters?: GetNodeMapParameters, options?: CallOptions): Promise<GetNodeMapAnswer>
  /** `POST /api/v1/groups/{name}/tokens`: Create a join token for a group. The secret is returned only once */
  postGroupsNameTokens(parameters: PostGroupsNameTokensParameters, options?: WriteOptions): Promise<PostGroupsNameTokensAnswer>
  /** `POST /api/v1/tokens`: Create a join token for labels, a group, or both. The secret is returned only once */
  postTokens(parameters: PostTokensParameters, options?: WriteOptions): Promise<PostTokensAnswer>
  /** `GET /api/v1/tokens`: List join tokens */
  getTokens(parameters?: GetTokensParameters, options?: CallOptions): Promise<TokenPage>
  /** `DELETE /api/v1/tokens/{id}`: Revoke a join token */
  deleteTokensId(parameters: DeleteTokensIdParameters, options?: WriteOptions): Promise<void>
  /** `POST /api/v1/keys`: Create an API key. The secret is returned only once */
  postKeys(parameters: PostKeysParameters, options?: WriteOptions): Promise<PostKeysAnswer>
  /** `GET /api/v1/keys`: List API keys, without their secrets */
  getKeys(parameters?: GetKeysParameters, options?: CallOptions): Promise<ApiKeyPage>
  /** `POST /api/v1/keys/rotation`: Rotate the root key. Call this with the current root key. The response contains the new one */
  postKeysRotation(parameters?: PostKeysRotationParameters, options?: WriteOptions): Promise<PostKeysRotationAnswer>
  /** `DELETE /api/v1/keys/{id}`: Revoke an API key. With `person/NAME`, lock out a user's sessions, tokens and keys */
  deleteKeysId(parameters: DeleteKeysIdParameters, options?: WriteOptions): Promise<void>
  /** `POST /api/v1/keys/{id}/allow`: Restore access for `person/NAME`. The user must sign in again */
  postKeysIdAllow(parameters: PostKeysIdAllowParameters, options?: WriteOptions): Promise<void>
  /** `POST /api/v1/requests`: Create a change request. With `submit`, also submit it for review */
  postRequests(parameters: PostRequestsParameters, options?: WriteOptions): Promise<Request>
  /** `GET /api/v1/requests`: List your own change requests and those for resources that you may edit or publish, newest first */
  getRequests(parameters?: GetRequestsParameters, options?: CallOptions): Promise<RequestPage>
  /** `GET /api/v1/requests/{id}`: Get a change request */
  getRequestsId(parameters: GetRequestsIdParameters, options?: CallOptions): Promise<Request>
  /** `PUT /api/v1/requests/{id}`: Replace the content of a change request. This clears its approvals */
  putRequestsId(parameters: PutRequestsIdParameters, options?: WriteOptions): Promise<Request>
  /** `GET /api/v1/requests/{id}/progress`: Get the state of a change request, and its job or successor. Readers of all its paths may call this */
  getRequestsIdProgress(parameters: GetRequestsIdProgressParameters, options?: CallOptions): Promise<GetRequestsIdProgressAnswer>
  /** `GET /api/v1/requests/{id}/diff`: Show what publishing the change request would change now */
  getRequestsIdDiff(parameters: GetRequestsIdDiffParameters, options?: CallOptions): Promise<Diff>
  /** `POST /api/v1/requests/{id}/submit`: Submit a change request for review. Central recompiles a stale request */
  postRequestsIdSubmit(parameters: PostRequestsIdSubmitParameters, options?: WriteOptions): Promise<Request>
  /** `POST /api/v1/requests/{id}/approve`: Approve the plan of a change request. Authors cannot approve it */
  postRequestsIdApprove(parameters: PostRequestsIdApproveParameters, options?: WriteOptions): Promise<Request>
  /** `POST /api/v1/requests/{id}/reject`: Reject a change request, with a reason */
  postRequestsIdReject(parameters: PostRequestsIdRejectParameters, options?: WriteOptions): Promise<Request>
  /** `POST /api/v1/requests/{id}/withdraw`: Withdraw a change request */
  postRequestsIdWithdraw(parameters: PostRequestsIdWithdrawParameters, options?: WriteOptions): Promise<Request>
  /** `POST /api/v1/requests/{id}/publish`: Publish an approved change request as a job */
  postRequestsIdPublish(parameters: PostRequestsIdPublishParameters, options?: WriteOptions): Promise<Request>
  /** `POST /api/v1/requests/preview`: Show what a change request with this content would change, without creating it */
  postRequestsPreview(parameters: PostRequestsPreviewParameters, options?: WriteOptions): Promise<Preview>
  /** `GET /api/v1/whoami`: Get the caller's identity and permissions */
  getWhoami(parameters?: GetWhoamiParameters, options?: CallOptions): Promise<GetWhoamiAnswer>
  /** `GET /api/v1/seal`: List the keys for sealed values */
  getSeal(parameters?: GetSealParameters, options?: CallOptions): Promise<GetSealAnswer>
  /** `POST /api/v1/seal/keys`: Create a key, and use it to seal new values */
  postSealKeys(parameters?: PostSealKeysParameters, options?: WriteOptions): Promise<PostSealKeysAnswer>
  /** `DELETE /api/v1/seal/keys/{id}`: Delete a key that no value in use needs. Historical values that it sealed become unreadable */
  deleteSealKeysId(parameters: DeleteSealKeysIdParameters, options?: WriteOptions): Promise<void>
  /** `POST /api/v1/seal/renewal`: Re-encrypt sealed values with the newest key, and seal the values that their schemas require */
  postSealRenewal(parameters?: PostSealRenewalParameters, options?: WriteOptions): Promise<PostSealRenewalAnswer>
  /** `POST /api/v1/seal/values`: Encrypt values for the manifest of a ConfigSet, without storing them */
  postSealValues(parameters: PostSealValuesParameters, options?: WriteOptions): Promise<PostSealValuesAnswer>
  /** `POST /api/v1/session`: Sign in a browser and set a session cookie */
  postSession(parameters: PostSessionParameters, options?: WriteOptions): Promise<PostSessionAnswer>
  /** `GET /api/v1/session`: Get the current session */
  getSession(parameters?: GetSessionParameters, options?: CallOptions): Promise<GetSessionAnswer>
  /** `DELETE /api/v1/session`: Sign out */
  deleteSession(parameters?: DeleteSessionParameters, options?: WriteOptions): Promise<void>
  /** `GET /api/v1/sign-in`: Get the SSO identity provider, if one is configured */
  getSignIn(parameters?: GetSignInParameters, options?: CallOptions): Promise<GetSignInAnswer>
  /** `POST /api/v1/sign-in`: Start an SSO sign-in and return the provider's URL. Send the redirect's query to POST /api/v1/session */
  postSignIn(parameters: PostSignInParameters, options?: WriteOptions): Promise<PostSignInAnswer>
  /** `POST /api/v1/session/codes`: Create a single-use browser sign-in code for the caller, valid for 10 minutes */
  postSessionCodes(parameters?: PostSessionCodesParameters, options?: WriteOptions): Promise<PostSessionCodesAnswer>
  /** `POST /api/v1/session/tickets`: Create a failover ticket that continues this session on another central, and list those centrals */
  postSessionTickets(parameters?: PostSessionTicketsParameters, options?: WriteOptions): Promise<PostSessionTicketsAnswer>
  /** `POST /api/v1/session/continue`: Redeem a failover ticket and set the same session cookie on this central */
  postSessionContinue(parameters: PostSessionContinueParameters, options?: WriteOptions): Promise<PostSessionContinueAnswer>
  /** `GET /api/v1/nodes`: List nodes */
  getNodes(parameters?: GetNodesParameters, options?: CallOptions): Promise<NodePage>
  /** `GET /api/v1/nodes/{name}`: Get a node */
  getNodesName(parameters: GetNodesNameParameters, options?: CallOptions): Promise<Node>
  /** `DELETE /api/v1/nodes/{name}`: Remove a node and its subscriptions */
  deleteNodesName(parameters: DeleteNodesNameParameters, options?: WriteOptions): Promise<void>
  /** `POST /api/v1/nodes/{name}/drain`: Drain a node. It stays on its current revisions, and rollouts skip it */
  postNodesNameDrain(parameters: PostNodesNameDrainParameters, options?: WriteOptions): Promise<Node>
  /** `POST /api/v1/nodes/{name}/undrain`: End a drain. The node receives the committed revisions and takes part in rollouts again */
  postNodesNameUndrain(parameters: PostNodesNameUndrainParameters, options?: WriteOptions): Promise<Node>
  /** `POST /api/v1/nodes/{name}/forget`: Stop waiting for a missing process until it runs on this node again */
  postNodesNameForget(parameters: PostNodesNameForgetParameters, options?: WriteOptions): Promise<Node>
  /** `DELETE /api/v1/groups/{name}/lost-nodes`: End the alerts about the pods and containers of a group that will not be replaced */
  deleteGroupsNameLostNodes(parameters: DeleteGroupsNameLostNodesParameters, options?: WriteOptions): Promise<void>
  /** `GET /api/v1/apps`: List the Git-deployed applications on all servers */
  getApps(parameters?: GetAppsParameters, options?: CallOptions): Promise<AppPage>
  /** `GET /api/v1/apps/{node}/{name}`: Get an application on a server */
  getAppsNodeName(parameters: GetAppsNodeNameParameters, options?: CallOptions): Promise<App>
  /** `POST /api/v1/apps/{node}/{name}/rollback`: Roll an application back to a healthy release and pin it */
  postAppsNodeNameRollback(parameters: PostAppsNodeNameRollbackParameters, options?: WriteOptions): Promise<App>
  /** `POST /api/v1/apps/{node}/{name}/unpin`: Unpin an application so that it follows the repository again */
  postAppsNodeNameUnpin(parameters: PostAppsNodeNameUnpinParameters, options?: WriteOptions): Promise<App>
  /** `POST /api/v1/apps/{node}/{name}/retry`: Retry a release that did not become healthy */
  postAppsNodeNameRetry(parameters: PostAppsNodeNameRetryParameters, options?: WriteOptions): Promise<App>
  /** `GET /api/v1/catalog`: List the offers that the caller's teams may deploy */
  getCatalog(parameters?: GetCatalogParameters, options?: CallOptions): Promise<CatalogEntryPage>
  /** `GET /api/v1/catalog/{name}`: Get an offer with its form */
  getCatalogName(parameters: GetCatalogNameParameters, options?: CallOptions): Promise<CatalogEntry>
  /** `GET /api/v1/catalog/{name}/rollout`: Get the upgrade of an offer, with its waves and outdated deployments */
  getCatalogNameRollout(parameters: GetCatalogNameRolloutParameters, options?: CallOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/start`: Upgrade an offer's deployments to its latest version, in waves */
  postCatalogNameRolloutStart(parameters: PostCatalogNameRolloutStartParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/pause`: Pause the upgrade. Operations that have started continue */
  postCatalogNameRolloutPause(parameters: PostCatalogNameRolloutPauseParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/resume`: Resume a paused upgrade */
  postCatalogNameRolloutResume(parameters: PostCatalogNameRolloutResumeParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/promote`: Start the next wave, or continue without the blocked deployments. This does not approve any plan */
  postCatalogNameRolloutPromote(parameters: PostCatalogNameRolloutPromoteParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/abort`: Abort the upgrade and roll back the upgraded deployments. The usual plan approvals apply */
  postCatalogNameRolloutAbort(parameters: PostCatalogNameRolloutAbortParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/retry`: Retry the upgrade for the deployments that are still outdated */
  postCatalogNameRolloutRetry(parameters: PostCatalogNameRolloutRetryParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollback`: Roll back every deployment that was upgraded to this version. The usual plan approvals apply */
  postCatalogNameRollback(parameters: PostCatalogNameRollbackParameters, options?: WriteOptions): Promise<Upgrade>
  /** `GET /api/v1/dependencies`: Get the dependency graph of deployments, in creation order */
  getDependencies(parameters?: GetDependenciesParameters, options?: CallOptions): Promise<Dependencies>
  /** `GET /api/v1/dependencies/graph`: Get the dependency graph of deployments, in creation order */
  getDependenciesGraph(parameters?: GetDependenciesGraphParameters, options?: CallOptions): Promise<Dependencies>
  /** `GET /api/v1/quotas`: List the Namespaces that have a quota, with their usage */
  getQuotas(parameters?: GetQuotasParameters, options?: CallOptions): Promise<QuotaPage>
  /** `GET /api/v1/teams/{name}/quotas`: List the quotas of the Namespaces where a team may deploy, and of their parents */
  getTeamsNameQuotas(parameters: GetTeamsNameQuotasParameters, options?: CallOptions): Promise<QuotaPage>
  /** `GET /api/v1/quotas/{path}`: Get the quota of a Namespace */
  getQuotasPath(parameters: GetQuotasPathParameters, options?: CallOptions): Promise<Quota>
  /** `POST /api/v1/deploy`: Create or update a deployment */
  postDeploy(parameters: PostDeployParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/deploy/preview`: Preview the plan for a deployment without changing anything */
  postDeployPreview(parameters: PostDeployPreviewParameters, options?: WriteOptions): Promise<PostDeployPreviewAnswer>
  /** `GET /api/v1/engine-states/{path}`: Get a deployment's engine state. Requires the publisher role and is recorded in the audit log */
  getEngineStatesPath(parameters: GetEngineStatesPathParameters, options?: CallOptions): Promise<GetEngineStatesPathAnswer>
  /** `POST /api/v1/deployments/{path}/state/push`: Replace a deployment's engine state. Requires the publisher role, and approval rules apply */
  postDeploymentsPathStatePush(parameters: PostDeploymentsPathStatePushParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/validate-dependencies`: Validate deployments without changing anything */
  postValidateDependencies(parameters: PostValidateDependenciesParameters, options?: WriteOptions): Promise<Validation>
  /** `POST /api/v1/teams/{name}/validate`: Validate deployments as a member of this team, without changing anything */
  postTeamsNameValidate(parameters: PostTeamsNameValidateParameters, options?: WriteOptions): Promise<Validation>
  /** `GET /api/v1/deployments`: List deployments, with counts by state */
  getDeployments(parameters?: GetDeploymentsParameters, options?: CallOptions): Promise<Deployments>
  /** `GET /api/v1/deployments/{path}`: Get a deployment */
  getDeploymentsPath(parameters: GetDeploymentsPathParameters, options?: CallOptions): Promise<Deployment>
  /** `DELETE /api/v1/deployments/{path}`: Delete a deployment and destroy its resources. A publisher must approve the plan. The deployment is removed after the engine finishes */
  deleteDeploymentsPath(parameters: DeleteDeploymentsPathParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/engine-plans/{path}`: Get the latest engine plan of a deployment */
  getEnginePlansPath(parameters: GetEnginePlansPathParameters, options?: CallOptions): Promise<EnginePlan>
  /** `POST /api/v1/deployments/{path}/rollout/promote`: Approve the pending plan. In the state `unknown`, create a new plan */
  postDeploymentsPathRolloutPromote(parameters: PostDeploymentsPathRolloutPromoteParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/deployments/{path}/rollout/abort`: Abort the current operation, and stop a running apply */
  postDeploymentsPathRolloutAbort(parameters: PostDeploymentsPathRolloutAbortParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/deployments/{path}/rollout/retry`: Plan the deployment again and repair drift */
  postDeploymentsPathRolloutRetry(parameters: PostDeploymentsPathRolloutRetryParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/deployments/{path}/rollback`: Roll back to the previous configuration. The usual plan approvals apply */
  postDeploymentsPathRollback(parameters: PostDeploymentsPathRollbackParameters, options?: WriteOptions): Promise<Job>
  /** `GET /api/v1/jobs/{id}/log`: Get the engine logs of a job, with secrets redacted. As SSE, streams from the first line until the `end` event */
  getJobsIdLog(parameters: GetJobsIdLogParameters, options?: CallOptions): Promise<JobLog>
  /** `GET /api/v1/sources`: List sources with their sync status. Includes only sources whose resources the caller can all view */
  getSources(parameters?: GetSourcesParameters, options?: CallOptions): Promise<SourcePage>
  /** `GET /api/v1/sources/{name}`: Get a source */
  getSourcesName(parameters: GetSourcesNameParameters, options?: CallOptions): Promise<Source>
  /** `DELETE /api/v1/sources/{name}`: Delete a source. Its resources remain and can be edited manually */
  deleteSourcesName(parameters: DeleteSourcesNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `POST /api/v1/sources/{name}/sync`: Sync a source now and wait for the result. `source.status.state` shows whether the sync was complete */
  postSourcesNameSync(parameters: PostSourcesNameSyncParameters, options?: WriteOptions): Promise<Sync>
  /** `POST /api/v1/hooks/git`: Receive a GitHub, GitLab, Gitea or Forgejo webhook, and sync the sources whose `webhookSecretFile` matches its signature */
  postHooksGit(parameters?: PostHooksGitParameters, options?: WriteOptions): Promise<PostHooksGitAnswer>
  /** `GET /api/v1/gitops/status`: List all sources, and the deployments that are delivered to Git with their last Argo CD status */
  getGitopsStatus(parameters?: GetGitopsStatusParameters, options?: CallOptions): Promise<GetGitopsStatusAnswer>
  /** `POST /api/v1/gitops/sync`: Poll a source now, or start a job that reconciles a deployment in Git and Argo CD */
  postGitopsSync(parameters: PostGitopsSyncParameters, options?: WriteOptions): Promise<Sync | Job>
  /** `GET /api/v1/gitops/history`: List deployment commits from the audit log, newest first. Includes deleted deployments */
  getGitopsHistory(parameters?: GetGitopsHistoryParameters, options?: CallOptions): Promise<GetGitopsHistoryAnswer>
  /** `GET /api/v1/nodes/{name}/health`: Get the current and past health of a node */
  getNodesNameHealth(parameters: GetNodesNameHealthParameters, options?: CallOptions): Promise<NodeHealth>
  /** `GET /api/v1/analytics/nodes`: List the current health of all nodes */
  getAnalyticsNodes(parameters?: GetAnalyticsNodesParameters, options?: CallOptions): Promise<VitalsPage>
  /** `GET /api/v1/analytics/versions`: Count nodes by agent version */
  getAnalyticsVersions(parameters?: GetAnalyticsVersionsParameters, options?: CallOptions): Promise<VersionSharePage>
  /** `GET /api/v1/analytics/platforms`: Count nodes by environment: cloud or on-premises */
  getAnalyticsPlatforms(parameters?: GetAnalyticsPlatformsParameters, options?: CallOptions): Promise<PlatformSharePage>
  /** `GET /api/v1/alerts`: List alerts, newest first */
  getAlerts(parameters?: GetAlertsParameters, options?: CallOptions): Promise<AlertPage>
  /** `GET /api/v1/analytics/anomalies`: List detected anomalies, newest first */
  getAnalyticsAnomalies(parameters?: GetAnalyticsAnomaliesParameters, options?: CallOptions): Promise<AlertPage>
  /** `POST /api/v1/alerts/test`: Send a test notification to each alert receiver and return the results */
  postAlertsTest(parameters?: PostAlertsTestParameters, options?: WriteOptions): Promise<PostAlertsTestAnswer>
  /** `GET /api/v1/centrals`: List the centrals with their roles and replication lag */
  getCentrals(parameters?: GetCentralsParameters, options?: CallOptions): Promise<GetCentralsAnswer>
  /** `POST /api/v1/centrals/hand-over`: Hand leadership over to another central, and wait until it is the leader */
  postCentralsHandOver(parameters: PostCentralsHandOverParameters, options?: WriteOptions): Promise<PostCentralsHandOverAnswer>
  /** `POST /api/v1/centrals/announce`: Announce central's future addresses to agents. An empty list withdraws the announcement */
  postCentralsAnnounce(parameters: PostCentralsAnnounceParameters, options?: WriteOptions): Promise<PostCentralsAnnounceAnswer>
  /** `GET /api/v1/freeze`: Get the freeze status of the cluster */
  getFreeze(parameters?: GetFreezeParameters, options?: CallOptions): Promise<GetFreezeAnswer>
  /** `POST /api/v1/freeze`: Freeze the cluster: pause all new rollouts */
  postFreeze(parameters?: PostFreezeParameters, options?: WriteOptions): Promise<PostFreezeAnswer>
  /** `POST /api/v1/thaw`: Thaw the cluster */
  postThaw(parameters?: PostThawParameters, options?: WriteOptions): Promise<PostThawAnswer>
  /** `GET /api/v1/gossip`: Get the gossip members and the key rotation status */
  getGossip(parameters?: GetGossipParameters, options?: CallOptions): Promise<Gossip>
  /** `POST /api/v1/gossip/rotation`: Rotate the gossip key without disconnecting members */
  postGossipRotation(parameters?: PostGossipRotationParameters, options?: WriteOptions): Promise<Gossip>
  /** `GET /api/v1/actors`: List actors, sorted by address */
  getActors(parameters?: GetActorsParameters, options?: CallOptions): Promise<ActorPage>
  /** `GET /api/v1/actors/{address}`: Get an actor with its state and statechart, now or at a past record */
  getActorsAddress(parameters: GetActorsAddressParameters, options?: CallOptions): Promise<ActorDetail>
  /** `GET /api/v1/actors/{address}/events`: List the journal history of an actor, newest first. A short page can still have a next page */
  getActorsAddressEvents(parameters: GetActorsAddressEventsParameters, options?: CallOptions): Promise<EventPage>
  /** `GET /api/v1/moment`: Find the latest record at a point in time. Pass it as `?at=` to read the state at that time */
  getMoment(parameters?: GetMomentParameters, options?: CallOptions): Promise<GetMomentAnswer>
  /** `GET /api/v1/records`: List the journal records around a sequence number, oldest first. Each is a valid value for `?at=` */
  getRecords(parameters?: GetRecordsParameters, options?: CallOptions): Promise<GetRecordsAnswer>
  /** `GET /api/v1/records/{seq}`: Get a journal record with the messages between its actors */
  getRecordsSeq(parameters: GetRecordsSeqParameters, options?: CallOptions): Promise<GetRecordsSeqAnswer>
  /** `GET /api/v1/audit`: List audit log entries, newest first */
  getAudit(parameters?: GetAuditParameters, options?: CallOptions): Promise<AuditPage>
  /** `GET /api/v1/admin/status`: Get the cluster health and the current leader */
  getAdminStatus(parameters?: GetAdminStatusParameters, options?: CallOptions): Promise<GetAdminStatusAnswer>
  /** `POST /api/v1/admin/rollback`: Restore an earlier version of a ConfigSet as a new version, and roll it out */
  postAdminRollback(parameters: PostAdminRollbackParameters & { readonly dryRun?: false | undefined }, options?: VersionedWriteOptions): Promise<Job>
  /** `POST /api/v1/admin/rollback`: Restore an earlier version of a ConfigSet as a new version, and roll it out */
  postAdminRollback(parameters: PostAdminRollbackParameters, options?: VersionedWriteOptions): Promise<Job | Preview>
  /** `GET /api/v1/admin/audit/{namespace}`: List changes at and below a path, with their authors and old and new values, newest first */
  getAdminAuditNamespace(parameters: GetAdminAuditNamespaceParameters, options?: CallOptions): Promise<GetAdminAuditNamespaceAnswer>
  /** `GET /docs/reference/errors/{page}`: Get the documentation of an error code */
  getDocsReferenceErrorsPage(parameters: GetDocsReferenceErrorsPageParameters, options?: CallOptions): Promise<string>
}

export interface Lists {
  getJobs: { parameters: GetJobsParameters; item: JobPage['items'][number] }
  getConfig: { parameters: GetConfigParameters; item: ConfigSetPage['items'][number] }
  getConfigList: { parameters: GetConfigListParameters; item: ConfigSetPage['items'][number] }
  getConfigPathList: { parameters: GetConfigPathListParameters; item: Path['items'][number] | ConfigSetPage['items'][number] }
  getHistoryPath: { parameters: GetHistoryPathParameters; item: HistoryPage['items'][number] }
  getUsagePath: { parameters: GetUsagePathParameters; item: PathUsagePage['items'][number] }
  getGroups: { parameters: GetGroupsParameters; item: GroupPage['items'][number] }
  getPolicies: { parameters: GetPoliciesParameters; item: PolicyPage['items'][number] }
  getNamespaces: { parameters: GetNamespacesParameters; item: NamespacePage['items'][number] }
  getSchemas: { parameters: GetSchemasParameters; item: SchemaPage['items'][number] }
  getTeams: { parameters: GetTeamsParameters; item: TeamPage['items'][number] }
  getChecks: { parameters: GetChecksParameters; item: CheckPage['items'][number] }
  getRules: { parameters: GetRulesParameters; item: RulePage['items'][number] }
  getOffers: { parameters: GetOffersParameters; item: OfferPage['items'][number] }
  getGroupsNameRevisions: { parameters: GetGroupsNameRevisionsParameters; item: RevisionPage['items'][number] }
  getGroupsNameNodes: { parameters: GetGroupsNameNodesParameters; item: GroupNodePage['items'][number] }
  getTokens: { parameters: GetTokensParameters; item: TokenPage['items'][number] }
  getKeys: { parameters: GetKeysParameters; item: ApiKeyPage['items'][number] }
  getRequests: { parameters: GetRequestsParameters; item: RequestPage['items'][number] }
  getNodes: { parameters: GetNodesParameters; item: NodePage['items'][number] }
  getApps: { parameters: GetAppsParameters; item: AppPage['items'][number] }
  getCatalog: { parameters: GetCatalogParameters; item: CatalogEntryPage['items'][number] }
  getQuotas: { parameters: GetQuotasParameters; item: QuotaPage['items'][number] }
  getTeamsNameQuotas: { parameters: GetTeamsNameQuotasParameters; item: QuotaPage['items'][number] }
  getDeployments: { parameters: GetDeploymentsParameters; item: Deployments['items'][number] }
  getSources: { parameters: GetSourcesParameters; item: SourcePage['items'][number] }
  getGitopsStatus: { parameters: GetGitopsStatusParameters; item: GetGitopsStatusAnswer['items'][number] }
  getGitopsHistory: { parameters: GetGitopsHistoryParameters; item: GetGitopsHistoryAnswer['items'][number] }
  getAnalyticsNodes: { parameters: GetAnalyticsNodesParameters; item: VitalsPage['items'][number] }
  getAnalyticsVersions: { parameters: GetAnalyticsVersionsParameters; item: VersionSharePage['items'][number] }
  getAnalyticsPlatforms: { parameters: GetAnalyticsPlatformsParameters; item: PlatformSharePage['items'][number] }
  getAlerts: { parameters: GetAlertsParameters; item: AlertPage['items'][number] }
  getAnalyticsAnomalies: { parameters: GetAnalyticsAnomaliesParameters; item: AlertPage['items'][number] }
  getActors: { parameters: GetActorsParameters; item: ActorPage['items'][number] }
  getActorsAddressEvents: { parameters: GetActorsAddressEventsParameters; item: EventPage['items'][number] }
  getAudit: { parameters: GetAuditParameters; item: AuditPage['items'][number] }
  getAdminAuditNamespace: { parameters: GetAdminAuditNamespaceParameters; item: GetAdminAuditNamespaceAnswer['items'][number] }
}

export interface Streams {
  getRehearsalsIdEvents: GetRehearsalsIdEventsParameters
  getJobsIdLog: GetJobsIdLogParameters
  getEvents: GetEventsParameters
}

export const ROUTES: Readonly<Record<keyof Operations | keyof Streams, Route>> = {
  getHealth: {"method":"GET","path":"/health"},
  getHealthReady: {"method":"GET","path":"/health/ready","alsoAnswers":[503]},
  getMetrics: {"method":"GET","path":"/metrics","takesIndex":true,"answers":"text"},
  getOpenapiJson: {"method":"GET","path":"/api/v1/openapi.json","takesIndex":true},
  getNeeds: {"method":"GET","path":"/api/v1/needs","takesIndex":true},
  getOverview: {"method":"GET","path":"/api/v1/overview","takesIndex":true},
  getDoctor: {"method":"GET","path":"/api/v1/doctor","takesIndex":true},
  getSearch: {"method":"GET","path":"/api/v1/search","takesIndex":true},
  postApply: {"method":"POST","path":"/api/v1/apply","takesManifests":true},
  getFleetDiff: {"method":"GET","path":"/api/v1/fleet/diff","takesIndex":true},
  postPoliciesCheck: {"method":"POST","path":"/api/v1/policies/check","takesManifests":true},
  postPlan: {"method":"POST","path":"/api/v1/plan","takesManifests":true},
  postDiff: {"method":"POST","path":"/api/v1/diff","takesManifests":true},
  postRehearsals: {"method":"POST","path":"/api/v1/rehearsals","happensAgain":true},
  getRehearsals: {"method":"GET","path":"/api/v1/rehearsals","takesIndex":true},
  getRehearsalsId: {"method":"GET","path":"/api/v1/rehearsals/{id}","takesIndex":true},
  deleteRehearsalsId: {"method":"DELETE","path":"/api/v1/rehearsals/{id}"},
  getRehearsalsIdEvents: {"method":"GET","path":"/api/v1/rehearsals/{id}/events","takesIndex":true,"answers":"stream"},
  getJobs: {"method":"GET","path":"/api/v1/jobs","takesIndex":true},
  getJobsId: {"method":"GET","path":"/api/v1/jobs/{id}","takesIndex":true},
  getJobsIdPlan: {"method":"GET","path":"/api/v1/jobs/{id}/plan","takesIndex":true},
  getJobsIdSubmission: {"method":"GET","path":"/api/v1/jobs/{id}/submission","takesIndex":true},
  postJobsIdUndo: {"method":"POST","path":"/api/v1/jobs/{id}/undo"},
  postJobsIdCancel: {"method":"POST","path":"/api/v1/jobs/{id}/cancel"},
  postJobsIdRetry: {"method":"POST","path":"/api/v1/jobs/{id}/retry"},
  getConfig: {"method":"GET","path":"/api/v1/config","takesIndex":true},
  getConfigList: {"method":"GET","path":"/api/v1/config/","takesIndex":true},
  getConfigPathList: {"method":"GET","path":"/api/v1/config/{path}/","takesIndex":true},
  patchConfigPathList: {"method":"PATCH","path":"/api/v1/config/{path}/"},
  deleteConfigPathList: {"method":"DELETE","path":"/api/v1/config/{path}/"},
  getConfigPathKey: {"method":"GET","path":"/api/v1/config/{path}/{key}","takesIndex":true},
  putConfigPathKey: {"method":"PUT","path":"/api/v1/config/{path}/{key}"},
  deleteConfigPathKey: {"method":"DELETE","path":"/api/v1/config/{path}/{key}"},
  postImport: {"method":"POST","path":"/api/v1/import"},
  getHistoryPath: {"method":"GET","path":"/api/v1/history/{path}","takesIndex":true},
  getGroupsNameValues: {"method":"GET","path":"/api/v1/groups/{name}/values","takesIndex":true},
  getUsagePath: {"method":"GET","path":"/api/v1/usage/{path}","takesIndex":true},
  getFlags: {"method":"GET","path":"/api/v1/flags","takesIndex":true},
  getComparison: {"method":"GET","path":"/api/v1/comparison","takesIndex":true},
  postPromotionsPreview: {"method":"POST","path":"/api/v1/promotions/preview"},
  postPromotions: {"method":"POST","path":"/api/v1/promotions"},
  getGroups: {"method":"GET","path":"/api/v1/groups","takesIndex":true},
  getGroupsName: {"method":"GET","path":"/api/v1/groups/{name}","takesIndex":true},
  deleteGroupsName: {"method":"DELETE","path":"/api/v1/groups/{name}"},
  getPolicies: {"method":"GET","path":"/api/v1/policies","takesIndex":true},
  getPoliciesName: {"method":"GET","path":"/api/v1/policies/{name}","takesIndex":true},
  deletePoliciesName: {"method":"DELETE","path":"/api/v1/policies/{name}"},
  getNamespaces: {"method":"GET","path":"/api/v1/namespaces","takesIndex":true},
  getNamespacesName: {"method":"GET","path":"/api/v1/namespaces/{name}","takesIndex":true},
  deleteNamespacesName: {"method":"DELETE","path":"/api/v1/namespaces/{name}"},
  getSchemas: {"method":"GET","path":"/api/v1/schemas","takesIndex":true},
  getSchemasName: {"method":"GET","path":"/api/v1/schemas/{name}","takesIndex":true},
  deleteSchemasName: {"method":"DELETE","path":"/api/v1/schemas/{name}"},
  getTeams: {"method":"GET","path":"/api/v1/teams","takesIndex":true},
  getTeamsName: {"method":"GET","path":"/api/v1/teams/{name}","takesIndex":true},
  deleteTeamsName: {"method":"DELETE","path":"/api/v1/teams/{name}"},
  getChecks: {"method":"GET","path":"/api/v1/checks","takesIndex":true},
  getChecksName: {"method":"GET","path":"/api/v1/checks/{name}","takesIndex":true},
  deleteChecksName: {"method":"DELETE","path":"/api/v1/checks/{name}"},
  getRules: {"method":"GET","path":"/api/v1/rules","takesIndex":true},
  getRulesName: {"method":"GET","path":"/api/v1/rules/{name}","takesIndex":true},
  deleteRulesName: {"method":"DELETE","path":"/api/v1/rules/{name}"},
  getOffers: {"method":"GET","path":"/api/v1/offers","takesIndex":true},
  getOffersName: {"method":"GET","path":"/api/v1/offers/{name}","takesIndex":true},
  deleteOffersName: {"method":"DELETE","path":"/api/v1/offers/{name}"},
  getGroupsNameRevisions: {"method":"GET","path":"/api/v1/groups/{name}/revisions","takesIndex":true},
  getGroupsNameDiff: {"method":"GET","path":"/api/v1/groups/{name}/diff","takesIndex":true},
  getGroupsNameNodes: {"method":"GET","path":"/api/v1/groups/{name}/nodes","takesIndex":true},
  getGroupsNameEffective: {"method":"GET","path":"/api/v1/groups/{name}/effective","takesIndex":true},
  postGroupsNameRolloutPause: {"method":"POST","path":"/api/v1/groups/{name}/rollout/pause"},
  postGroupsNameRolloutResume: {"method":"POST","path":"/api/v1/groups/{name}/rollout/resume"},
  postGroupsNameRolloutPromote: {"method":"POST","path":"/api/v1/groups/{name}/rollout/promote"},
  postGroupsNameRolloutAbort: {"method":"POST","path":"/api/v1/groups/{name}/rollout/abort"},
  postGroupsNameRolloutRetry: {"method":"POST","path":"/api/v1/groups/{name}/rollout/retry"},
  postGroupsNameRolloutSkipWait: {"method":"POST","path":"/api/v1/groups/{name}/rollout/skip-wait"},
  postGroupsNameRolloutKeep: {"method":"POST","path":"/api/v1/groups/{name}/rollout/keep"},
  getGroupsNameUndo: {"method":"GET","path":"/api/v1/groups/{name}/undo","takesIndex":true},
  postGroupsNameRollback: {"method":"POST","path":"/api/v1/groups/{name}/rollback"},
  getGroupsNameRevisionsRevisionTimeline: {"method":"GET","path":"/api/v1/groups/{name}/revisions/{revision}/timeline","takesIndex":true},
  getNodeMap: {"method":"GET","path":"/api/v1/node-map","takesIndex":true},
  postGroupsNameTokens: {"method":"POST","path":"/api/v1/groups/{name}/tokens"},
  postTokens: {"method":"POST","path":"/api/v1/tokens"},
  getTokens: {"method":"GET","path":"/api/v1/tokens","takesIndex":true},
  deleteTokensId: {"method":"DELETE","path":"/api/v1/tokens/{id}"},
  postKeys: {"method":"POST","path":"/api/v1/keys"},
  getKeys: {"method":"GET","path":"/api/v1/keys","takesIndex":true},
  postKeysRotation: {"method":"POST","path":"/api/v1/keys/rotation"},
  deleteKeysId: {"method":"DELETE","path":"/api/v1/keys/{id}"},
  postKeysIdAllow: {"method":"POST","path":"/api/v1/keys/{id}/allow"},
  postRequests: {"method":"POST","path":"/api/v1/requests"},
  getRequests: {"method":"GET","path":"/api/v1/requests","takesIndex":true},
  getRequestsId: {"method":"GET","path":"/api/v1/requests/{id}","takesIndex":true},
  putRequestsId: {"method":"PUT","path":"/api/v1/requests/{id}"},
  getRequestsIdProgress: {"method":"GET","path":"/api/v1/requests/{id}/progress","takesIndex":true},
  getRequestsIdDiff: {"method":"GET","path":"/api/v1/requests/{id}/diff","takesIndex":true},
  postRequestsIdSubmit: {"method":"POST","path":"/api/v1/requests/{id}/submit"},
  postRequestsIdApprove: {"method":"POST","path":"/api/v1/requests/{id}/approve"},
  postRequestsIdReject: {"method":"POST","path":"/api/v1/requests/{id}/reject"},
  postRequestsIdWithdraw: {"method":"POST","path":"/api/v1/requests/{id}/withdraw"},
  postRequestsIdPublish: {"method":"POST","path":"/api/v1/requests/{id}/publish"},
  postRequestsPreview: {"method":"POST","path":"/api/v1/requests/preview"},
  getWhoami: {"method":"GET","path":"/api/v1/whoami","takesIndex":true},
  getSeal: {"method":"GET","path":"/api/v1/seal","takesIndex":true},
  postSealKeys: {"method":"POST","path":"/api/v1/seal/keys","happensAgain":true},
  deleteSealKeysId: {"method":"DELETE","path":"/api/v1/seal/keys/{id}"},
  postSealRenewal: {"method":"POST","path":"/api/v1/seal/renewal"},
  postSealValues: {"method":"POST","path":"/api/v1/seal/values"},
  postSession: {"method":"POST","path":"/api/v1/session","happensAgain":true},
  getSession: {"method":"GET","path":"/api/v1/session","takesIndex":true},
  deleteSession: {"method":"DELETE","path":"/api/v1/session"},
  getSignIn: {"method":"GET","path":"/api/v1/sign-in"},
  postSignIn: {"method":"POST","path":"/api/v1/sign-in","happensAgain":true},
  postSessionCodes: {"method":"POST","path":"/api/v1/session/codes"},
  postSessionTickets: {"method":"POST","path":"/api/v1/session/tickets"},
  postSessionContinue: {"method":"POST","path":"/api/v1/session/continue","happensAgain":true},
  getNodes: {"method":"GET","path":"/api/v1/nodes","takesIndex":true},
  getNodesName: {"method":"GET","path":"/api/v1/nodes/{name}","takesIndex":true},
  deleteNodesName: {"method":"DELETE","path":"/api/v1/nodes/{name}"},
  postNodesNameDrain: {"method":"POST","path":"/api/v1/nodes/{name}/drain"},
  postNodesNameUndrain: {"method":"POST","path":"/api/v1/nodes/{name}/undrain"},
  postNodesNameForget: {"method":"POST","path":"/api/v1/nodes/{name}/forget"},
  deleteGroupsNameLostNodes: {"method":"DELETE","path":"/api/v1/groups/{name}/lost-nodes"},
  getApps: {"method":"GET","path":"/api/v1/apps","takesIndex":true},
  getAppsNodeName: {"method":"GET","path":"/api/v1/apps/{node}/{name}","takesIndex":true},
  postAppsNodeNameRollback: {"method":"POST","path":"/api/v1/apps/{node}/{name}/rollback"},
  postAppsNodeNameUnpin: {"method":"POST","path":"/api/v1/apps/{node}/{name}/unpin"},
  postAppsNodeNameRetry: {"method":"POST","path":"/api/v1/apps/{node}/{name}/retry"},
  getCatalog: {"method":"GET","path":"/api/v1/catalog","takesIndex":true},
  getCatalogName: {"method":"GET","path":"/api/v1/catalog/{name}","takesIndex":true},
  getCatalogNameRollout: {"method":"GET","path":"/api/v1/catalog/{name}/rollout","takesIndex":true},
  postCatalogNameRolloutStart: {"method":"POST","path":"/api/v1/catalog/{name}/rollout/start"},
  postCatalogNameRolloutPause: {"method":"POST","path":"/api/v1/catalog/{name}/rollout/pause"},
  postCatalogNameRolloutResume: {"method":"POST","path":"/api/v1/catalog/{name}/rollout/resume"},
  postCatalogNameRolloutPromote: {"method":"POST","path":"/api/v1/catalog/{name}/rollout/promote"},
  postCatalogNameRolloutAbort: {"method":"POST","path":"/api/v1/catalog/{name}/rollout/abort"},
  postCatalogNameRolloutRetry: {"method":"POST","path":"/api/v1/catalog/{name}/rollout/retry"},
  postCatalogNameRollback: {"method":"POST","path":"/api/v1/catalog/{name}/rollback"},
  getDependencies: {"method":"GET","path":"/api/v1/dependencies","takesIndex":true},
  getDependenciesGraph: {"method":"GET","path":"/api/v1/dependencies/graph","takesIndex":true},
  getQuotas: {"method":"GET","path":"/api/v1/quotas","takesIndex":true},
  getTeamsNameQuotas: {"method":"GET","path":"/api/v1/teams/{name}/quotas","takesIndex":true},
  getQuotasPath: {"method":"GET","path":"/api/v1/quotas/{path}","takesIndex":true},
  postDeploy: {"method":"POST","path":"/api/v1/deploy"},
  postDeployPreview: {"method":"POST","path":"/api/v1/deploy/preview"},
  getEngineStatesPath: {"method":"GET","path":"/api/v1/engine-states/{path}","takesIndex":true},
  postDeploymentsPathStatePush: {"method":"POST","path":"/api/v1/deployments/{path}/state/push"},
  postValidateDependencies: {"method":"POST","path":"/api/v1/validate-dependencies"},
  postTeamsNameValidate: {"method":"POST","path":"/api/v1/teams/{name}/validate"},
  getDeployments: {"method":"GET","path":"/api/v1/deployments","takesIndex":true},
  getDeploymentsPath: {"method":"GET","path":"/api/v1/deployments/{path}","takesIndex":true},
  deleteDeploymentsPath: {"method":"DELETE","path":"/api/v1/deployments/{path}"},
  getEnginePlansPath: {"method":"GET","path":"/api/v1/engine-plans/{path}","takesIndex":true},
  postDeploymentsPathRolloutPromote: {"method":"POST","path":"/api/v1/deployments/{path}/rollout/promote"},
  postDeploymentsPathRolloutAbort: {"method":"POST","path":"/api/v1/deployments/{path}/rollout/abort"},
  postDeploymentsPathRolloutRetry: {"method":"POST","path":"/api/v1/deployments/{path}/rollout/retry"},
  postDeploymentsPathRollback: {"method":"POST","path":"/api/v1/deployments/{path}/rollback"},
  getJobsIdLog: {"method":"GET","path":"/api/v1/jobs/{id}/log","takesIndex":true},
  getSources: {"method":"GET","path":"/api/v1/sources","takesIndex":true},
  getSourcesName: {"method":"GET","path":"/api/v1/sources/{name}","takesIndex":true},
  deleteSourcesName: {"method":"DELETE","path":"/api/v1/sources/{name}"},
  postSourcesNameSync: {"method":"POST","path":"/api/v1/sources/{name}/sync"},
  postHooksGit: {"method":"POST","path":"/api/v1/hooks/git","happensAgain":true},
  getGitopsStatus: {"method":"GET","path":"/api/v1/gitops/status","takesIndex":true},
  postGitopsSync: {"method":"POST","path":"/api/v1/gitops/sync"},
  getGitopsHistory: {"method":"GET","path":"/api/v1/gitops/history","takesIndex":true},
  getNodesNameHealth: {"method":"GET","path":"/api/v1/nodes/{name}/health","takesIndex":true},
  getAnalyticsNodes: {"method":"GET","path":"/api/v1/analytics/nodes","takesIndex":true},
  getAnalyticsVersions: {"method":"GET","path":"/api/v1/analytics/versions","takesIndex":true},
  getAnalyticsPlatforms: {"method":"GET","path":"/api/v1/analytics/platforms","takesIndex":true},
  getAlerts: {"method":"GET","path":"/api/v1/alerts","takesIndex":true},
  getAnalyticsAnomalies: {"method":"GET","path":"/api/v1/analytics/anomalies","takesIndex":true},
  postAlertsTest: {"method":"POST","path":"/api/v1/alerts/test","happensAgain":true},
  getCentrals: {"method":"GET","path":"/api/v1/centrals","takesIndex":true},
  postCentralsHandOver: {"method":"POST","path":"/api/v1/centrals/hand-over"},
  postCentralsAnnounce: {"method":"POST","path":"/api/v1/centrals/announce"},
  getFreeze: {"method":"GET","path":"/api/v1/freeze","takesIndex":true},
  postFreeze: {"method":"POST","path":"/api/v1/freeze"},
  postThaw: {"method":"POST","path":"/api/v1/thaw"},
  getGossip: {"method":"GET","path":"/api/v1/gossip","takesIndex":true},
  postGossipRotation: {"method":"POST","path":"/api/v1/gossip/rotation","happensAgain":true},
  getActors: {"method":"GET","path":"/api/v1/actors","takesIndex":true},
  getActorsAddress: {"method":"GET","path":"/api/v1/actors/{address}","takesIndex":true},
  getActorsAddressEvents: {"method":"GET","path":"/api/v1/actors/{address}/events","takesIndex":true},
  getEvents: {"method":"GET","path":"/api/v1/events","takesIndex":true,"answers":"stream"},
  getMoment: {"method":"GET","path":"/api/v1/moment","takesIndex":true},
  getRecords: {"method":"GET","path":"/api/v1/records","takesIndex":true},
  getRecordsSeq: {"method":"GET","path":"/api/v1/records/{seq}","takesIndex":true},
  getAudit: {"method":"GET","path":"/api/v1/audit","takesIndex":true},
  getAdminStatus: {"method":"GET","path":"/api/v1/admin/status","takesIndex":true},
  postAdminRollback: {"method":"POST","path":"/api/v1/admin/rollback"},
  getAdminAuditNamespace: {"method":"GET","path":"/api/v1/admin/audit/{namespace}","takesIndex":true},
  getDocsReferenceErrorsPage: {"method":"GET","path":"/docs/reference/errors/{page}","answers":"text"},
}
