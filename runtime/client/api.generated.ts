// Generated from docs/reference/openapi.json by `npm run generate`. Change the routes, not this file.

import type { CallOptions, Route, VersionedWriteOptions, WriteOptions } from './route.ts'

export interface Actor {
  /** KIND/NAME */
  readonly address: string
  readonly kind: string
  /** as people read it: `rolling.paused` */
  readonly state: string
  /** the chart and version it was born with */
  readonly machine: string
  readonly ended: boolean
  readonly changedSeq: number
  readonly timers: number
}

export interface ActorDetail {
  /** KIND/NAME */
  readonly address: string
  readonly kind: string
  /** as people read it: `rolling.paused` */
  readonly state: string
  /** the chart and version it was born with */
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
  }>
  /** TIMELINE-SEQ */
  readonly index: string
  /** any JSON value */
  readonly chart: unknown
}

export interface ApiKey {
  /** its name: the audit has it as `key/ID` */
  readonly id: string
  readonly state: "active" | "revoked" | "expired"
  readonly readOnly: boolean
  readonly teams: ReadonlyArray<string>
  readonly by: string
  /** whose it is */
  readonly person?: string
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
  /** the commit that the repository has */
  readonly wanted: string | null
  /** the commit that runs */
  readonly applied: string | null
  /** why it is not as the repository says; otherwise empty */
  readonly reason: string
  readonly services: ReadonlyArray<{
    readonly name: string
    readonly health: string
  }>
  /** ISO 8601, UTC */
  readonly heardAt: string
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
  /** from where somebody asked */
  readonly ip?: string
  /** why they asked */
  readonly message?: string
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
  /** what new deployments get, since the newest went back */
  readonly fallback?: number
}

export interface Central {
  readonly name: string
  readonly role: "leading" | "following" | "looking"
  readonly epoch: number
  /** where REST is */
  readonly url: string
  readonly behind: number
  /** ISO 8601, UTC */
  readonly since: string
  /** why it would not take the lead now */
  readonly unable?: string
}

export interface Check {
  readonly name: string
  /** what must be well, written as in the `checks` of a policy */
  readonly all: ReadonlyArray<{
    /** what processes report by this name */
    readonly metric: string
    readonly max?: number
    readonly min?: number
    readonly worseThanControl?: string
  } | {
    /** a query; its highest value counts */
    readonly prometheus: string
    readonly max?: number
    readonly min?: number
    readonly worseThanControl?: string
  } | {
    /** a statistic of the agents, as `loopLagMs` */
    readonly heartbeat: string
    readonly max?: number
    readonly min?: number
    readonly worseThanControl?: string
  } | {
    /** a name that `konor up --check-url NAME=URL` gives, such as smoke */
    readonly url: string
    readonly max?: number
    readonly min?: number
  } | {
    /** a name that `konor up --check-program NAME=PATH` gives, such as smoke */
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
    /** that brought it as it is */
    readonly commit?: string
  }
  /** the Namespace that owns it */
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
    /** one more than the last that it needs */
    readonly step: number
    readonly for: ReadonlyArray<string>
    /** why it is ready, and yet not as declared */
    readonly held?: string
    /** it refers to one that the reader may not see */
    readonly needsOthers?: boolean
  }>
  readonly edges: ReadonlyArray<{
    /** the one that needs */
    readonly from: string
    readonly to: string
    readonly outputs: ReadonlyArray<string>
  }>
  /** deployments without an edge, which are left out */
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
  /** of the offer: the one that is declared */
  readonly version: number
  /** the newest version of the offer */
  readonly latest: number
  readonly with: { readonly [key: string]: unknown }
  readonly for: ReadonlyArray<string>
  readonly share: ReadonlyArray<string>
  readonly state: "ready" | "changing" | "paused" | "failed" | "unknown" | "drifted" | "deleting" | "committed" | "conflict"
  readonly actions: ReadonlyArray<"promote" | "abort" | "retry" | "undo">
  readonly engine: "terraform" | "script" | "helm" | "kubernetes" | "crossplane" | "pulumi" | "ansible"
  /** the node that runs its engine */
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
  /** the version with which it was last seen ready */
  readonly running?: number
  /** why it is not with the newest version */
  readonly behind?: {
    readonly is: "stranded" | "at-gate" | "going-back" | "went-back" | "left-out" | "upgrading" | "waiting" | "upgraded" | "pinned" | "never" | "current"
    readonly reason: string
  }
  readonly upgrade?: "first" | "never"
  /** its document names `version` */
  readonly pinned?: boolean
  /** it is only shared with the caller: all but path, offer, engine, state and outputs is left empty */
  readonly shared?: {
    /** the names of its sensitive outputs */
    readonly sealed: ReadonlyArray<string>
  }
  readonly prefix?: string
  /** what has to happen next, and why */
  readonly waitsFor?: string
  /** what is declared was aborted, and what ran before still does */
  readonly held?: string
  readonly overridden?: ReadonlyArray<{
    readonly group: string
    /** a later ConfigSet with these keys */
    readonly by: string
    readonly keys: ReadonlyArray<string>
  }>
  /** SHA-256 */
  readonly planDigest?: string
  readonly notes?: ReadonlyArray<{
    readonly kind: "warning" | "import" | "move" | "forget" | "hook"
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
    /** left out before the first push */
    readonly commit?: string
    readonly argocd?: {
      /** NAMESPACE/NAME */
      readonly application: string
      readonly sync: string
      readonly health: string
      /** ISO 8601, UTC */
      readonly seenAt: string
      /** the commit that `sync` speaks of */
      readonly revision?: string
      /** why it is not through */
      readonly message?: string
    }
    /** without Argo CD: a sentence that says how little is known */
    readonly unwatched?: string
  }
  /** the job that rolls its newest outputs out */
  readonly rollout?: string
  /** when its engine last said that all is as ordered */
  readonly seenAt?: string
  /** when a look last said how it stands, as ordered or not */
  readonly lookedAt?: string
  /** when the next look for drift is due; left out where none is planned */
  readonly nextLookAt?: string
  /** looks for drift fail: since when, and why */
  readonly unlooked?: string
}

export interface Deployments {
  readonly items: ReadonlyArray<Deployment>
  /** cursor of the next page */
  readonly next: string | null
  /** of all pages, by every filter but `state` */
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
  /** of those that are counted as ready or committed */
  readonly held: number
}

export interface Diff {
  readonly changed: boolean
  readonly groups: ReadonlyArray<{
    readonly group: string
    readonly changes: ReadonlyArray<EntryDiff>
  }>
  readonly sets: ReadonlyArray<{
    readonly path: string
    readonly changes: ReadonlyArray<EntryDiff>
  }>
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
    /** as the engine shows it */
    readonly text: string
    /** SHA-256 */
    readonly digest?: string
    readonly notes?: ReadonlyArray<{
      readonly kind: "warning" | "import" | "move" | "forget" | "hook"
      readonly text: string
      readonly address?: string
      readonly needsApproval?: boolean
    }>
    readonly denied?: ReadonlyArray<string>
  } | {
    readonly path: string
    /** why there is no plan to show */
    readonly unplanned: string
  }>
  /** nodes that come to a group, or lose it, because its selector changes */
  readonly nodes?: ReadonlyArray<{
    readonly group: string
    readonly joining: ReadonlyArray<string>
    readonly leaving: ReadonlyArray<string>
  }>
  readonly hidden?: ReadonlyArray<string>
  readonly warnings?: ReadonlyArray<string>
}

export interface Effective {
  readonly group: string
  readonly revision: number | null
  /** SHA-256 */
  readonly digest: string | null
  readonly entries: { readonly [key: string]: unknown }
  readonly from: { readonly [key: string]: string }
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
  /** as the engine shows it */
  readonly text: string
  /** SHA-256 */
  readonly digest?: string
  readonly notes?: ReadonlyArray<{
    readonly kind: "warning" | "import" | "move" | "forget" | "hook"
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
  /** the path whose value is effective after the change */
  readonly from?: string
  /** in the history of a path, of a sealed value: whether it stayed, and only its seal is new */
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

export interface Gossip {
  readonly preset: "lan" | "safe" | "fast" | "wan"
  /** IP:PORT of central */
  readonly address: string
  /** the id of central as a member */
  readonly member: string
  readonly localHealth: number
  readonly detectionBoundMs: number
  readonly keys: {
    readonly generation: number
    readonly phase: "settled" | "installing" | "using" | "removing"
    /** the id of a key */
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
    /** the job that may still bring the head */
    readonly job?: string
  }>
  readonly counts: {
    readonly nodes: number
    readonly live: number
    /** nodes whose agent serves what is committed */
    readonly has: number
    /** nodes where at least one program said that it applied it */
    readonly applied: number
    /** nodes where a program is known that reads the group */
    readonly programs: number
    readonly absent?: number
  }
  /** the Namespace that owns it */
  readonly namespace?: string
  /** how long a node may be offline before the group does without it */
  readonly absentAfter?: string
  readonly processes?: ReadonlyArray<string>
  readonly selector?: {
    readonly labels: { readonly [key: string]: string }
    /** whose machines; left out for those of the cluster itself */
    readonly namespace?: string
  }
  readonly reason?: string
  readonly candidate?: Revision
  readonly previous?: Revision
  readonly rollout?: Rollout
  /** the newest change for the group, when it did not stay */
  readonly wentBack?: {
    readonly job: string
    /** rolled-back, aborted or failed */
    readonly outcome: string
    readonly revision?: number
    readonly reason?: string
  }
  /** since when a freeze holds up what rolls out or waits here, as a sentence */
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
    /** empty for a program that is expected and does not run */
    readonly instance: string
    readonly revision: number | null
    readonly state: "running" | "gone" | "refused" | "stale"
    /** ISO 8601, UTC */
    readonly since: string
    /** why it refused, or what it wrote before it ended */
    readonly said?: string
    /** true while it has not yet run the candidate for a whole bake */
    readonly baking?: boolean
    /** how often it restarted on the candidate */
    readonly restarts?: number
  }>
  readonly programs: "running" | "missing" | "none"
  /** ISO 8601, UTC */
  readonly since: string
  /** how the node came to the group */
  readonly via?: "token" | "labels"
  /** gone, and not counted until it returns */
  readonly absent?: boolean
  /** counted no more; it goes on with what it has */
  readonly draining?: boolean
  /** false while a rollout has not reached it */
  readonly offered?: boolean
  /** keeps what it has, so that others are compared with it */
  readonly control?: boolean
  readonly progress?: {
    readonly revision: number
    readonly phase: string
    readonly reason?: string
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
  /** why it was asked for, while its job is known */
  readonly message?: string
  readonly outcome?: {
    readonly state: string
    readonly groups: ReadonlyArray<unknown>
    readonly reason?: string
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
    }>
  }
  readonly groups: ReadonlyArray<{
    readonly group: string
    readonly revision: number | null
    readonly outcome: "pending" | "committed" | "rolled-back" | "aborted" | "unchanged" | "failed"
    /** the revision that went back, where `revision` is the one that came in its place */
    readonly undone?: number
    readonly reason?: string
  }>
  /** ISO 8601, UTC */
  readonly createdAt: string
  /** who asked: `key/ID` or `system` */
  readonly by: string
  /** TIMELINE-SEQ */
  readonly index: string
  readonly reason?: string
  readonly deployments?: ReadonlyArray<{
    readonly path: string
    readonly outcome: "pending" | "succeeded" | "failed" | "cancelled"
    readonly reason?: string
    /** the job that rolls its outputs out */
    readonly rollout?: string
  }>
  /** it goes on only when somebody resumes or promotes it, or thaws the cluster */
  readonly needsPerson?: boolean
  readonly blockedBy?: {
    /** the job at the front of the queue */
    readonly job: string
    /** the group whose lock that job holds */
    readonly group: string
    /** the command that ends the wait */
    readonly command?: string
  }
  /** a job */
  readonly supersededBy?: string
  /** ISO 8601, UTC */
  readonly finishedAt?: string
  /** why it was asked for */
  readonly message?: string
  /** W3C trace id */
  readonly traceId?: string
  readonly warnings?: ReadonlyArray<string>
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
  /** why somebody should change it */
  readonly warning?: string
}

export interface Namespace {
  readonly path: string
  readonly kind: string
  readonly labels: { readonly [key: string]: string }
  readonly version: number
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly by: string
  /** whom to ask */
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
  /** how many may be below it: `deployments` of all offers, or of one by its name */
  readonly quota?: { readonly [key: string]: number }
  readonly notify?: ReadonlyArray<{
    /** https, or http on the machine of central */
    readonly url: string
    readonly as?: "json" | "slack" | "teams"
    readonly events?: ReadonlyArray<"submitted" | "approved" | "rejected" | "published">
  }>
  readonly source?: {
    readonly name: string
    readonly file: string
    /** that brought it as it is */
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
    /** how the node came to the group */
    readonly via?: "token" | "labels"
  }>
  readonly processes: ReadonlyArray<{
    readonly group: string
    readonly process: string
    /** empty for a program that is expected and does not run */
    readonly instance: string
    readonly revision: number | null
    readonly state: "running" | "gone" | "refused" | "stale"
    /** ISO 8601, UTC */
    readonly since: string
    /** why it refused, or what it wrote before it ended */
    readonly said?: string
    /** true while it has not yet run the candidate for a whole bake */
    readonly baking?: boolean
    /** how often it restarted on the candidate */
    readonly restarts?: number
  }>
  /** it is forgotten when it ends */
  readonly ephemeral?: boolean
  /** those of `labels` that tokens bound: groups select by them */
  readonly bound?: {
    readonly labels: { readonly [key: string]: string }
    /** whose machines; left out for those of the cluster itself */
    readonly namespace?: string
  }
  /** the `--name` of its agent, where that is another than the node joined with */
  readonly refusedName?: string
  /** of its agent */
  readonly version?: string
  /** to the version of this central, if it is another; builds of one release only differ */
  readonly versionSkew?: "behind" | "ahead" | "differs"
}

export interface Offer {
  readonly name: string
  /** the first that fits */
  readonly engines: ReadonlyArray<{
    /** labels that the deployment or its namespaces must have */
    readonly where?: { readonly [key: string]: string }
    /** the group whose agents may run it */
    readonly runners?: string
    /** a folder beside this file, or an absolute one on the runner */
    readonly terraform?: string
    /** a folder beside this file, or an absolute one on the runner */
    readonly script?: string
    /** a folder beside this file, or an absolute one on the runner */
    readonly helm?: string
    /** a folder beside this file, or an absolute one on the runner */
    readonly kubernetes?: string
    /** a folder beside this file, or an absolute one on the runner */
    readonly crossplane?: string
    /** a folder beside this file, or an absolute one on the runner */
    readonly pulumi?: string
    /** a folder beside this file, or an absolute one on the runner */
    readonly ansible?: string
    /** fixed values for the engine; they are not in the form */
    readonly values?: { readonly [key: string]: unknown }
    /** more folders or files to pack with the module */
    readonly include?: ReadonlyArray<string>
    /** default: tofu if it is installed */
    readonly binary?: "tofu" | "terraform"
    /** a namespace of Kubernetes, such as shop-staging */
    readonly namespace?: string
    readonly outputs?: { readonly [key: string]: string }
    readonly ready?: ReadonlyArray<string>
    /** a time that an apply may wait, such as 10m */
    readonly timeout?: string
    readonly deliver?: {
      /** a Source that is a Git repository */
      readonly git: string
      /** a folder such as staging/{name}, with no part that begins with a dot */
      readonly path: string
      /** whether an Application of Argo CD is made and followed */
      readonly argocd?: boolean | {
        /** a namespace for the Application, such as argocd */
        readonly namespace?: string
        /** a project of Argo CD, such as default */
        readonly project?: string
        /** a cluster of Argo CD, by its name or as https://… */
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
  /** what it is, and where questions go */
  readonly about?: string
  /** the team that may change it */
  readonly owner?: string
  /** teams whose catalog has it; default: everyone */
  readonly for?: ReadonlyArray<string>
  /** a JSON Schema 2020-12 of what people may choose */
  readonly form?: { readonly [key: string]: unknown }
  /** how often its deployments are looked at for drift, such as 6h, or never; default: 1d */
  readonly lookEvery?: string
  readonly upgrade?: {
    /** a gradual Policy by which each new version reaches the deployments */
    readonly policy: string
  }
  /** files by their paths, in place of those beside this file */
  readonly files?: { readonly [key: string]: string }
  /** the modes of files, by their paths */
  readonly modes?: { readonly [key: string]: string }
  readonly source?: {
    readonly name: string
    readonly file: string
    /** that brought it as it is */
    readonly commit?: string
  }
  /** the Namespace that owns it */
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
  /** cursor of the next page */
  readonly next: string | null
  readonly running?: ReadonlyArray<{
    readonly version: number
    readonly groups: ReadonlyArray<string>
  }>
  /** what an edit can start from, the newest first */
  readonly startsFrom?: ReadonlyArray<{
    readonly version: number
    readonly groups: ReadonlyArray<string>
  }>
  readonly rules?: {
    readonly approvals: number
    /** the path of the schema that it has to fit */
    readonly schema?: string
  }
  /** keys with why somebody should change their values */
  readonly warnings?: { readonly [key: string]: string }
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
  /** why it may be used although it was refuted */
  readonly unverified?: string
  /** what its verification did not look at */
  readonly bounded?: string
  readonly source?: {
    readonly name: string
    readonly file: string
    /** that brought it as it is */
    readonly commit?: string
  }
  /** the Namespace that owns it */
  readonly namespace?: string
  /** what a built-in one does */
  readonly summary?: string
  /** of a built-in one: the JSON Schema of `with` */
  readonly options?: { readonly [key: string]: unknown }
}

export interface PolicyVerdict {
  readonly verdict: "proved" | "refuted" | "bounded"
  readonly promises: ReadonlyArray<{
    readonly name: string
    readonly verdict: "proved" | "refuted" | "bounded"
    /** what is promised */
    readonly means?: string
    readonly counterExample?: ReadonlyArray<string>
    /** how things stand after each line of the story in which something happens */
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
      /** what is promised */
      readonly means?: string
      readonly counterExample?: ReadonlyArray<string>
      /** how things stand after each line of the story in which something happens */
      readonly scenes?: ReadonlyArray<{
        readonly states: ReadonlyArray<string>
        readonly nodes: ReadonlyArray<{
          readonly node: string
          readonly is: "waiting" | "offered" | "staged" | "applied" | "rejected" | "offline"
        }>
      }>
    }>
    readonly moments: number
    /** what its verification did not look at */
    readonly bounded?: string
    readonly warnings?: ReadonlyArray<{
      /** what is likely not meant */
      readonly message: string
      readonly story?: ReadonlyArray<string>
      /** how things stand after each line of the story in which something happens */
      readonly scenes?: ReadonlyArray<{
        readonly states: ReadonlyArray<string>
        readonly nodes: ReadonlyArray<{
          readonly node: string
          readonly is: "waiting" | "offered" | "staged" | "applied" | "rejected" | "offline"
        }>
      }>
    }>
    readonly scenarios?: ReadonlyArray<{
      readonly name: string
      readonly passed: boolean
      readonly story: ReadonlyArray<string>
      /** how things stand after each line of the story in which something happens */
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
  readonly details?: { readonly [key: string]: unknown }
}

export interface Quota {
  readonly path: string
  readonly limits: ReadonlyArray<{
    /** `deployments`, or an offer */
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
    /** the version that the change starts from, where groups run different ones */
    readonly from?: number
    /** keys to seal, set here or there already; they stay sealed */
    readonly seal?: ReadonlyArray<string>
    /** keys of `set` to have in plain, though they were sealed */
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
  /** manifests; a list leaves out those over 1 MiB */
  readonly documents?: string
  readonly reason?: string
  readonly job?: string
  readonly warnings?: ReadonlyArray<string>
  /** steps that you may not take, each with the reason */
  readonly unless?: { readonly [key: string]: string }
}

export interface Reset {
  /** TIMELINE-SEQ.K: where the events go on */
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
  } }
  readonly outcome?: string
  readonly kind?: string
  /** the revision whose content it put back */
  readonly restores?: number
  readonly job?: string
  readonly by?: string
  /** why it went back */
  readonly reason?: string
}

export interface Rollout {
  readonly revision: number
  readonly state: string
  readonly policy: string
  /** whose word decides: that of agents only where no program reads the group on any node */
  readonly by: "programs" | "agents"
  readonly phase: string
  readonly job: string
  readonly counts: { readonly [key: string]: number }
  /** ISO 8601, UTC */
  readonly startedAt: string
  readonly reason?: string
  /** what it waits for, as a sentence; left out where nothing is missing */
  readonly waitsFor?: string
  /** why its policy is not proved: it is bounded, or used as unverified */
  readonly unproved?: string
  /** it goes on only when somebody resumes or promotes it, or thaws the cluster */
  readonly needsPerson?: boolean
  readonly wave?: {
    readonly index: number
    readonly of: number
    /** a number of nodes, a share, or labels */
    readonly target: string
    readonly nodes: number
    readonly has: number
    readonly applied: number
    readonly failed: number
  }
  /** when it goes on, or gives up, by itself */
  readonly until?: string
  /** the same as `until` */
  readonly deadlineAt?: string
}

export interface Rule {
  readonly path: string
  /** CEL over deployment, offer, plan and by; true allows */
  readonly expression: string
  /** what a person hears whose order it denies */
  readonly message: string
  readonly kind: string
  readonly labels: { readonly [key: string]: string }
  readonly version: number
  /** ISO 8601, UTC */
  readonly updatedAt: string
  readonly by: string
  /** each has to come true */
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
        readonly kind: "warning" | "import" | "move" | "forget" | "hook"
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
    /** that brought it as it is */
    readonly commit?: string
  }
}

export interface Schema {
  readonly path: string
  /** a JSON Schema 2020-12 of the entries */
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
    /** that brought it as it is */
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
  /** a Git repository, or the absolute path of a folder on central */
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
      /** gone from the source, and not removed */
      readonly address: string
      readonly reason: string
    }>
    /** the one that was read last; a plain folder has none */
    readonly commit?: string
    /** when a look last found something new */
    readonly changedAt?: string
    /** when this central last looked */
    readonly lookedAt?: string
    /** why the last look failed */
    readonly failure?: string
  }
  /** a branch; default: main */
  readonly branch?: string
  /** the folder in it that is read, and delivered to; default: all of it */
  readonly path?: string
  /** an absolute path on central of a file with the token for https */
  readonly tokenFile?: string
  /** the account of the token, for hosts that ask for one */
  readonly user?: string
  /** an absolute path on central of a file with the secret of its webhooks */
  readonly webhookSecretFile?: string
  /** a time between two looks; default: 1m */
  readonly interval?: string
  /** it is only delivered to: central does not read it */
  readonly target?: boolean
  /** the Namespace that owns it */
  readonly namespace?: string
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
  /** names of API keys */
  readonly members?: ReadonlyArray<string>
  readonly claims?: ReadonlyArray<{ readonly [key: string]: string | number | boolean }>
  readonly source?: {
    readonly name: string
    readonly file: string
    /** that brought it as it is */
    readonly commit?: string
  }
  readonly status?: {
    readonly roles: ReadonlyArray<{
      /** a namespace that the caller may see */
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
  /** that it adds */
  readonly group?: string
  /** why it is invalid: its group was deleted, or its creator lost the right to create it */
  readonly reason?: string
  readonly binds?: {
    readonly labels: { readonly [key: string]: string }
    /** whose machines; left out for those of the cluster itself */
    readonly namespace?: string
  }
  readonly nodes?: ReadonlyArray<string>
  /** its nodes are forgotten when they end, and give their use back */
  readonly ephemeral?: boolean
}

export interface Upgrade {
  readonly offer: string
  readonly state: "none" | "pending" | "rolling" | "paused" | "finishing" | "succeeded" | "committed" | "incomplete" | "returning" | "undone" | "stranded"
  /** the one that it brings */
  readonly version: number
  /** the newest version of the offer */
  readonly latest: number
  /** counts the upgrades of this offer */
  readonly number: number
  /** the one that has begun last, from 1 */
  readonly wave: number
  readonly waves: ReadonlyArray<{
    readonly reach: string
    readonly ordered: number
    readonly upgraded: number
    readonly failed: number
    /** how many it was to add; told to the offer's owner */
    readonly planned?: number
  }>
  /** what it waits for, or how it ended */
  readonly reason: string
  readonly needsPerson: boolean
  /** of all deployments for the offer's owner; for others, of those that they may see */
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
  /** the first few of those behind that the caller may see */
  readonly deployments: ReadonlyArray<{
    readonly path: string
    readonly is: "stranded" | "at-gate" | "going-back" | "went-back" | "left-out" | "upgrading" | "waiting" | "upgraded" | "pinned" | "never" | "current"
    readonly reason: string
    readonly wave?: number
  }>
  readonly actions: ReadonlyArray<"start" | "pause" | "resume" | "promote" | "abort" | "retry" | "undo">
  readonly policy?: string
  /** when its bake ends */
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
    /** of the deployment; of a quota, its namespace */
    readonly path?: string
    /** where it stands in the document of the deployment */
    readonly pointer?: string
  }>
  /** the paths in the order of making; empty where they are not valid */
  readonly order: ReadonlyArray<string>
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
  /** healthy needs proof */
  readonly state: "healthy" | "degraded" | "unknown"
  readonly reasons: ReadonlyArray<string>
  readonly liveness: "alive" | "suspect" | "offline" | "left"
  /** of the agent */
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
  readonly heardAt?: string
  /** ISO 8601, UTC */
  readonly heardByGossipAt?: string
  /** ISO 8601, UTC */
  readonly heardByLinkAt?: string
  /** median to its peers, as the node measured it */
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
  /** healthy needs proof */
  readonly state: "healthy" | "degraded" | "unknown"
  readonly reasons: ReadonlyArray<string>
  readonly liveness: "alive" | "suspect" | "offline" | "left"
  /** of the agent */
  readonly version: string
  readonly platform: {
    readonly kind: "cloud" | "on-premises" | "unknown"
    readonly provider: string
    readonly container: string
  }
  /** ISO 8601, UTC */
  readonly heardAt?: string
  /** ISO 8601, UTC */
  readonly heardByGossipAt?: string
  /** ISO 8601, UTC */
  readonly heardByLinkAt?: string
  /** median to its peers, as the node measured it */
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

/** One document, as docs/reference/manifest.schema.json has it */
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
    readonly kind: "critical-alert" | "group-degraded" | "rollout-refused" | "deployment-unknown" | "deployment-failed" | "deployment-conflict" | "frozen" | "rollout-waits" | "deployment-waits" | "upgrade-waits" | "request-to-review" | "request-to-publish" | "went-back" | "group-drifted" | "deployment-drifted" | "source-behind" | "alert" | "group-held" | "deployment-held"
    readonly count: number
    readonly cases: ReadonlyArray<{
      /** a name, a path, an id; of an alert its subject */
      readonly name: string
      readonly reason: string
      /** of a rollout that nodes refuse: what it waits for */
      readonly waits?: string
      readonly nodes?: ReadonlyArray<string>
      readonly verbs?: ReadonlyArray<"promote" | "resume" | "retry" | "abort" | "keep">
      readonly revision?: number
      readonly committed?: number
      readonly held?: ReadonlyArray<{
        readonly path: string
        readonly pinned: number | null
        readonly head: number
        /** the job that may still bring the head */
        readonly job?: string
      }>
      readonly job?: string
      readonly by?: string
      readonly message?: string
      /** ISO 8601, UTC */
      readonly at?: string
    }>
    /** all further cases of its kind, whatever their causes */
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
}

export interface GetSearchAnswer {
  readonly items: ReadonlyArray<{
    readonly kind: "group" | "node" | "configset" | "key" | "deployment" | "offer" | "policy" | "person" | "request" | "job"
    readonly name: string
    /** of a key: its ConfigSet */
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
    /** offer → path beside the manifest → base64 */
    readonly offers?: { readonly [key: string]: { readonly [key: string]: string } }
    /** offer → path beside the manifest → mode */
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
    /** the revision that its nodes have */
    readonly running: number
    readonly changes?: ReadonlyArray<EntryDiff>
  }>
  readonly look?: {
    /** nodes that have told what they run */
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
    readonly kind: "agent-restart" | "process-crash" | "node-lost" | "partition" | "central-crash" | "crash-loop" | "restart-loop"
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
  /** there is one page */
  readonly next: null
}

export interface JobPage {
  readonly items: ReadonlyArray<Job>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PostJobsIdCancelBody {
  readonly mode?: "stop-after-current" | "abort-and-observe"
}

export interface ConfigSetPage {
  readonly items: ReadonlyArray<ConfigSet>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PatchConfigPathListBody {
  readonly set?: { readonly [key: string]: unknown }
  readonly remove?: ReadonlyArray<string>
  /** keys to seal, set here or there already; they stay sealed */
  readonly seal?: ReadonlyArray<string>
  /** keys of `set` to have in plain, though they were sealed */
  readonly unseal?: ReadonlyArray<string>
}

export interface PutConfigPathKeyBody {
  /** any JSON value */
  readonly value: unknown
  /** whether to seal it; otherwise as it was, or as its schema says */
  readonly seal?: boolean
}

export interface HistoryPage {
  readonly items: ReadonlyArray<History>
  /** cursor of the next page */
  readonly next: string | null
}

export interface GroupPage {
  readonly items: ReadonlyArray<Group>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PolicyPage {
  readonly items: ReadonlyArray<Policy>
  /** cursor of the next page */
  readonly next: string | null
}

export interface NamespacePage {
  readonly items: ReadonlyArray<Namespace>
  /** cursor of the next page */
  readonly next: string | null
}

export interface SchemaPage {
  readonly items: ReadonlyArray<Schema>
  /** cursor of the next page */
  readonly next: string | null
}

export interface TeamPage {
  readonly items: ReadonlyArray<Team>
  /** cursor of the next page */
  readonly next: string | null
}

export interface CheckPage {
  readonly items: ReadonlyArray<Check>
  /** cursor of the next page */
  readonly next: string | null
}

export interface RulePage {
  readonly items: ReadonlyArray<Rule>
  /** cursor of the next page */
  readonly next: string | null
}

export interface OfferPage {
  readonly items: ReadonlyArray<Offer>
  /** cursor of the next page */
  readonly next: string | null
}

export interface RevisionPage {
  readonly items: ReadonlyArray<Revision>
  /** cursor of the next page */
  readonly next: string | null
}

export interface GroupNodePage {
  readonly items: ReadonlyArray<GroupNode>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PostGroupsNameRolloutPromoteBody {
  /** the wave to promote: 409 if the rollout is at another wave */
  readonly wave?: number
}

export interface GetGroupsNameUndoAnswer {
  readonly to: number | null
}

export interface PostGroupsNameRollbackBody {
  readonly to?: number
}

export interface GetGroupsNameRevisionsRevisionCourseAnswer {
  readonly group: string
  readonly revision: number
  readonly waves: ReadonlyArray<{
    readonly target: string
    /** nodes that no earlier wave had reached */
    readonly nodes: number
    readonly counts: ReadonlyArray<{
      /** ISO 8601, UTC */
      readonly at: string
      readonly nodes: { readonly [key: string]: number }
    }>
    /** all nodes of a small wave; of a large one the first in trouble */
    readonly ways: ReadonlyArray<{
      readonly node: string
      readonly steps: ReadonlyArray<{
        /** ISO 8601, UTC */
        readonly at: string
        /** `has it`: the agent serves the revision; `applied`: a program said so */
        readonly is: "refused" | "gone" | "offline" | "stale" | "suspect" | "offered" | "stored" | "has it" | "applied" | "alive" | "not offered yet" | "draining" | "absent" | "left"
        readonly reason?: string
      }>
    }>
    readonly troubled: number
    /** left out while the wave is only planned */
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
  }>
  readonly decisions: ReadonlyArray<{
    /** ISO 8601, UTC */
    readonly at: string
    readonly seq: number
    readonly action: string
    /** a principal, or `policy/NAME` */
    readonly by?: string
    readonly detail?: string
  }>
  /** why nothing, or nothing further, is known */
  readonly unknown?: string
  /** the journal is not read to the end yet: ask again */
  readonly isPartial?: boolean
  /** ISO 8601, UTC */
  readonly upTo?: string
  /** ISO 8601, UTC */
  readonly endedAt?: string
  readonly isUndone?: boolean
  readonly leftOut?: number
  readonly way?: {
    readonly node: string
    readonly steps: ReadonlyArray<{
      /** ISO 8601, UTC */
      readonly at: string
      /** `has it`: the agent serves the revision; `applied`: a program said so */
      readonly is: "refused" | "gone" | "offline" | "stale" | "suspect" | "offered" | "stored" | "has it" | "applied" | "alive" | "not offered yet" | "draining" | "absent" | "left"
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
    readonly standings: ReadonlyArray<{
      /** `has it`: the agent serves the revision; `applied`: a program said so */
      readonly is: "refused" | "gone" | "offline" | "stale" | "suspect" | "offered" | "stored" | "has it" | "applied" | "alive" | "not offered yet" | "draining" | "absent" | "left"
      readonly nodes: ReadonlyArray<string>
    }>
  }>
  readonly revision?: number
  readonly leftOut?: number
}

export interface PostGroupsNameTokensBody {
  /** bound to each node that joins with it: groups select by them */
  readonly labels?: { readonly [key: string]: string }
  /** whose machines those are; of the cluster itself unless given */
  readonly namespace?: string
  readonly uses?: number
  /** its nodes are forgotten when they end; `uses` counts those at a time */
  readonly ephemeral?: boolean
  readonly expires?: string
}

export interface PostGroupsNameTokensAnswer {
  readonly id: string
  readonly token: string
  readonly uses: number
  /** ISO 8601, UTC */
  readonly expiresAt: string
  /** where agents look for central, as the token has it */
  readonly address?: string
}

export interface PostTokensBody {
  /** Lower-case letters, digits, `-`, `.`, `_`; begins and ends with a letter or digit. */
  readonly group?: string
  /** bound to each node that joins with it: groups select by them */
  readonly labels?: { readonly [key: string]: string }
  /** whose machines those are; of the cluster itself unless given */
  readonly namespace?: string
  readonly uses?: number
  /** its nodes are forgotten when they end; `uses` counts those at a time */
  readonly ephemeral?: boolean
  readonly expires?: string
}

export interface PostTokensAnswer {
  readonly id: string
  readonly token: string
  readonly uses: number
  /** ISO 8601, UTC */
  readonly expiresAt: string
  /** where agents look for central, as the token has it */
  readonly address?: string
}

export interface TokenPage {
  readonly items: ReadonlyArray<Token>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PostKeysBody {
  readonly name: string
  readonly readOnly?: boolean
  readonly teams?: ReadonlyArray<string>
  /** whose it is: the same person as their other keys and their tokens */
  readonly person?: string
  readonly expires?: string
}

export interface PostKeysAnswer {
  readonly id: string
  readonly key: string
  readonly readOnly: boolean
  readonly teams: ReadonlyArray<string>
  /** whose it is: the same person as their other keys and their tokens */
  readonly person?: string
  /** ISO 8601, UTC */
  readonly expiresAt?: string
}

export interface ApiKeyPage {
  readonly items: ReadonlyArray<ApiKey>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PostKeysRotationAnswer {
  readonly id: string
  readonly key: string
  readonly readOnly: boolean
  readonly teams: ReadonlyArray<string>
  /** whose it is: the same person as their other keys and their tokens */
  readonly person?: string
  /** ISO 8601, UTC */
  readonly expiresAt?: string
}

export interface PostRequestsBody {
  readonly title?: string
  readonly changes?: ReadonlyArray<{
    /** A ConfigSet path: `/` and names separated by `/`, for example `/teams/payments`. */
    readonly path: string
    readonly set?: { readonly [key: string]: unknown }
    readonly remove?: ReadonlyArray<string>
    /** the version that the change starts from, where groups run different ones */
    readonly from?: number
    /** keys to seal, set here or there already; they stay sealed */
    readonly seal?: ReadonlyArray<string>
    /** keys of `set` to have in plain, though they were sealed */
    readonly unseal?: ReadonlyArray<string>
  }>
  readonly documents?: string | ReadonlyArray<{ readonly [key: string]: unknown }>
  readonly submit?: boolean
}

export interface RequestPage {
  readonly items: ReadonlyArray<Request>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PutRequestsIdBody {
  readonly title?: string
  readonly changes?: ReadonlyArray<{
    /** A ConfigSet path: `/` and names separated by `/`, for example `/teams/payments`. */
    readonly path: string
    readonly set?: { readonly [key: string]: unknown }
    readonly remove?: ReadonlyArray<string>
    /** the version that the change starts from, where groups run different ones */
    readonly from?: number
    /** keys to seal, set here or there already; they stay sealed */
    readonly seal?: ReadonlyArray<string>
    /** keys of `set` to have in plain, though they were sealed */
    readonly unseal?: ReadonlyArray<string>
  }>
  readonly documents?: string | ReadonlyArray<{ readonly [key: string]: unknown }>
  readonly submit?: boolean
}

export interface PostRequestsIdSubmitBody {
  readonly reason?: string
  /** of the plan that was looked at */
  readonly digest?: string
}

export interface PostRequestsIdApproveBody {
  readonly reason?: string
  /** of the plan that was looked at */
  readonly digest?: string
}

export interface PostRequestsIdRejectBody {
  readonly reason?: string
  /** of the plan that was looked at */
  readonly digest?: string
}

export interface PostRequestsIdWithdrawBody {
  readonly reason?: string
  /** of the plan that was looked at */
  readonly digest?: string
}

export interface PostRequestsIdPublishBody {
  readonly reason?: string
  /** why an admin does not wait for approvals */
  readonly breakGlass?: string
}

export interface GetWhoamiAnswer {
  readonly name: string
  readonly kind: string
  readonly teams: ReadonlyArray<string>
  readonly roles: ReadonlyArray<{
    readonly path: string
    readonly role: string
  }>
  /** the role that a key like theirs has at paths in no Namespace, or none */
  readonly elsewhere: string
  /** why they may not change what `about` names */
  readonly unless?: string
  /** paths in no Namespace are for operators only */
  readonly strictAccess?: boolean
  /** what they should know of their rights */
  readonly warning?: string
}

export interface GetSealAnswer {
  readonly keys: ReadonlyArray<{
    readonly id: string
    /** ISO 8601, UTC */
    readonly createdAt: string
    /** new values are sealed with it */
    readonly isNewest: boolean
    /** values in use that it sealed */
    readonly values: number
  }>
  /** values in use that no key here opens */
  readonly lost: number
  /** ConfigSets and Namespaces that a renewal would seal anew */
  readonly behind: number
}

export interface PostSealKeysAnswer {
  readonly id: string
  /** ISO 8601, UTC */
  readonly createdAt: string
  /** new values are sealed with it */
  readonly isNewest: boolean
  /** values in use that it sealed */
  readonly values: number
}

export interface PostSealRenewalAnswer {
  readonly job: Job | null
  readonly skipped: ReadonlyArray<{
    readonly path: string
    readonly reason: string
  }>
  /** ConfigSets and Namespaces that wait for the next renewal */
  readonly left: number
  /** without a job: open requests with values under an older key, which no renewal changes */
  readonly requests?: ReadonlyArray<string>
}

export interface PostSessionBody {
  readonly apiKey?: string
  /** of the link that `konor ui` prints */
  readonly code?: string
  /** the query that the identity provider sent the browser back with */
  readonly returned?: string
}

export interface PostSessionAnswer {
  /** of the API key, or of the person */
  readonly name: string
  readonly role: "admin" | "viewer"
  /** what `X-Konor-CSRF` says in each write of this session */
  readonly csrf: string
  readonly environment?: {
    readonly label: string
    /** a colour as CSS has it */
    readonly colour?: string
  }
  /** what they should know of their rights, or of this central */
  readonly warning?: string
}

export interface GetSessionAnswer {
  /** of the API key, or of the person */
  readonly name: string
  readonly role: "admin" | "viewer"
  /** what `X-Konor-CSRF` says in each write of this session */
  readonly csrf: string
  readonly environment?: {
    readonly label: string
    /** a colour as CSS has it */
    readonly colour?: string
  }
  /** what they should know of their rights, or of this central */
  readonly warning?: string
}

export interface GetSignInAnswer {
  readonly provider?: {
    /** its host */
    readonly name: string
    readonly terminal?: {
      readonly issuer: string
      /** of the public client that `konor login` signs in as */
      readonly clientId: string
      readonly scopes: ReadonlyArray<string>
      /** of that client, where the provider requires one; it is not confidential */
      readonly clientSecret?: string
    }
  }
}

export interface PostSignInBody {
  /** the page /sign-in, as the browser reaches it */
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
  /** good once, for three minutes, at any central of the cluster */
  readonly ticket: string
  readonly centrals: ReadonlyArray<Central>
}

export interface PostSessionContinueBody {
  readonly ticket: string
}

export interface PostSessionContinueAnswer {
  /** of the API key, or of the person */
  readonly name: string
  readonly role: "admin" | "viewer"
  /** what `X-Konor-CSRF` says in each write of this session */
  readonly csrf: string
  /** how the browser called the central that gave the ticket */
  readonly from: string
  readonly environment?: {
    readonly label: string
    /** a colour as CSS has it */
    readonly colour?: string
  }
  /** what they should know of their rights, or of this central */
  readonly warning?: string
}

export interface NodePage {
  readonly items: ReadonlyArray<Node>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PostNodesNameForgetBody {
  /** the name of the process */
  readonly process: string
  /** required when the process is absent from several groups */
  readonly group?: string
}

export interface AppPage {
  readonly items: ReadonlyArray<App>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PostAppsNodeNameRollbackBody {
  /** a commit; the release before unless said */
  readonly to?: string
}

export interface CatalogEntryPage {
  readonly items: ReadonlyArray<CatalogEntry>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PostCatalogNameRolloutStartBody {
  /** of the upgrade that was looked at: refused when it is another by now */
  readonly number?: number
  /** the wave that was looked at: refused when it is another by now */
  readonly wave?: number
  /** default: that of the offer, or of the upgrade before */
  readonly policy?: string
}

export interface PostCatalogNameRolloutPauseBody {
  /** of the upgrade that was looked at: refused when it is another by now */
  readonly number?: number
  /** the wave that was looked at: refused when it is another by now */
  readonly wave?: number
}

export interface PostCatalogNameRolloutResumeBody {
  /** of the upgrade that was looked at: refused when it is another by now */
  readonly number?: number
  /** the wave that was looked at: refused when it is another by now */
  readonly wave?: number
}

export interface PostCatalogNameRolloutPromoteBody {
  /** of the upgrade that was looked at: refused when it is another by now */
  readonly number?: number
  /** the wave that was looked at: refused when it is another by now */
  readonly wave?: number
}

export interface PostCatalogNameRolloutAbortBody {
  /** of the upgrade that was looked at: refused when it is another by now */
  readonly number?: number
  /** the wave that was looked at: refused when it is another by now */
  readonly wave?: number
}

export interface PostCatalogNameRolloutRetryBody {
  /** of the upgrade that was looked at: refused when it is another by now */
  readonly number?: number
  /** the wave that was looked at: refused when it is another by now */
  readonly wave?: number
  /** default: that of the offer, or of the upgrade before */
  readonly policy?: string
}

export interface PostCatalogNameRollbackBody {
  /** of the upgrade that was looked at: refused when it is another by now */
  readonly number?: number
  /** the wave that was looked at: refused when it is another by now */
  readonly wave?: number
}

export interface QuotaPage {
  readonly items: ReadonlyArray<Quota>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PostDeployBody {
  /** of the deployment */
  readonly path: string
  /** an offer of the catalog */
  readonly uses: string
  /** pins this version of the offer */
  readonly version?: number
  /** what is chosen; a value may be { "$output": "PATH#NAME" } */
  readonly with?: { readonly [key: string]: unknown }
  readonly for?: ReadonlyArray<string>
  readonly share?: ReadonlyArray<string>
  /** stands before the name of each output */
  readonly prefix?: string
  readonly upgrade?: "first" | "never"
  readonly labels?: { readonly [key: string]: string }
  readonly replace?: ReadonlyArray<string>
  /** take over fields that another Kubernetes field manager owns */
  readonly forceConflicts?: boolean
  /** the name of an existing Helm release */
  readonly adopt?: string
  /** the state file in base64; at most 24 MiB */
  readonly state?: string
}

export interface PostDeployPreviewBody {
  /** of the deployment */
  readonly path: string
  /** an offer of the catalog */
  readonly uses: string
  /** pins this version of the offer */
  readonly version?: number
  /** what is chosen; a value may be { "$output": "PATH#NAME" } */
  readonly with?: { readonly [key: string]: unknown }
  readonly for?: ReadonlyArray<string>
  readonly share?: ReadonlyArray<string>
  /** stands before the name of each output */
  readonly prefix?: string
  readonly upgrade?: "first" | "never"
  readonly labels?: { readonly [key: string]: string }
  readonly replace?: ReadonlyArray<string>
  /** take over fields that another Kubernetes field manager owns */
  readonly forceConflicts?: boolean
  /** the name of an existing Helm release */
  readonly adopt?: string
  /** the state file in base64; at most 24 MiB */
  readonly state?: string
}

export interface PostDeployPreviewAnswer {
  readonly dryRun: boolean
  readonly plan: Plan
  readonly diff: Diff
}

export interface GetEngineStatesPathAnswer {
  readonly path: string
  /** the state file in base64; at most 24 MiB */
  readonly state: string
}

export interface PostDeploymentsPathStatePushBody {
  /** the state file in base64; at most 24 MiB */
  readonly state: string
}

export interface PostValidateDependenciesBody {
  readonly deployments: ReadonlyArray<{
    /** of the deployment */
    readonly path: string
    /** an offer of the catalog */
    readonly uses: string
    /** pins this version of the offer */
    readonly version?: number
    /** what is chosen; a value may be { "$output": "PATH#NAME" } */
    readonly with?: { readonly [key: string]: unknown }
    readonly for?: ReadonlyArray<string>
    readonly share?: ReadonlyArray<string>
    /** stands before the name of each output */
    readonly prefix?: string
    readonly upgrade?: "first" | "never"
    readonly labels?: { readonly [key: string]: string }
  }>
}

export interface PostTeamsNameValidateBody {
  readonly deployments: ReadonlyArray<{
    /** of the deployment */
    readonly path: string
    /** an offer of the catalog */
    readonly uses: string
    /** pins this version of the offer */
    readonly version?: number
    /** what is chosen; a value may be { "$output": "PATH#NAME" } */
    readonly with?: { readonly [key: string]: unknown }
    readonly for?: ReadonlyArray<string>
    readonly share?: ReadonlyArray<string>
    /** stands before the name of each output */
    readonly prefix?: string
    readonly upgrade?: "first" | "never"
    readonly labels?: { readonly [key: string]: string }
  }>
}

export interface PostDeploymentsPathRolloutPromoteBody {
  /** the digest of the plan that was looked at, or its beginning */
  readonly plan?: string
}

export interface PostDeploymentsPathRolloutAbortBody { readonly [key: string]: unknown }

export interface PostDeploymentsPathRolloutRetryBody { readonly [key: string]: unknown }

export interface PostDeploymentsPathRollbackBody { readonly [key: string]: unknown }

export interface SourcePage {
  readonly items: ReadonlyArray<Source>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PostHooksGitAnswer {
  readonly outcome: "woken" | "other-branch"
}

export interface GetGitopsStatusAnswer {
  readonly sources: ReadonlyArray<Source>
  readonly items: ReadonlyArray<Deployment>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PostGitopsSyncBody {
  /** is read now, as by `sources/{name}/sync` */
  readonly source?: string
  /** a path: it is delivered and synced anew, as by `rollout/retry` */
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
    /** who ordered it */
    readonly by: string
  }>
  /** cursor of the next page */
  readonly next: string | null
}

export interface VitalsPage {
  readonly items: ReadonlyArray<Vitals>
  /** cursor of the next page */
  readonly next: string | null
}

export interface VersionSharePage {
  readonly items: ReadonlyArray<VersionShare>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PlatformSharePage {
  readonly items: ReadonlyArray<PlatformShare>
  /** cursor of the next page */
  readonly next: string | null
}

export interface AlertPage {
  readonly items: ReadonlyArray<Alert>
  /** cursor of the next page */
  readonly next: string | null
}

export interface PostAlertsTestAnswer {
  readonly items: ReadonlyArray<{
    /** its name; of a webhook its id and host */
    readonly receiver: string
    readonly type: "slack" | "teams" | "pagerduty" | "mail" | "webhook"
    readonly taken: boolean
    /** what it answered, or why it did not */
    readonly answer: string
  }>
}

export interface GetCentralsAnswer {
  readonly items: ReadonlyArray<Central>
}

export interface PostCentralsHandOverBody {
  /** the name of a central; any other one, unless given */
  readonly to?: string
}

export interface PostCentralsHandOverAnswer {
  /** the central that led */
  readonly from: string
  readonly leader: string
  readonly epoch: number
}

export interface PostCentralsAnnounceBody {
  readonly addresses: ReadonlyArray<string>
}

export interface PostCentralsAnnounceAnswer {
  readonly addresses: ReadonlyArray<string>
  /** nodes that are told within seconds */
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
}

export interface ActorPage {
  readonly items: ReadonlyArray<Actor>
  /** cursor of the next page */
  readonly next: string | null
}

export interface EventPage {
  readonly items: ReadonlyArray<Event>
  /** cursor of the next page */
  readonly next: string | null
}

export interface GetMomentAnswer {
  readonly seq: number
  /** ISO 8601, UTC */
  readonly at: string
  /** of the next record */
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
    /** further events of the record */
    readonly more?: number
    /** who did it, as `key/ana` */
    readonly by?: string
    /** what was done, as the audit has it */
    readonly action?: string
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
}

export interface AuditPage {
  readonly items: ReadonlyArray<Audit>
  /** cursor of the next page */
  readonly next: string | null
}

export interface GetAdminStatusAnswer {
  readonly status: "healthy" | "degraded"
  readonly cluster: string
  readonly leader: Central | null
  /** the epoch */
  readonly raftTerm: number
  /** the newest record that this central has folded */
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
  /** the one before, unless given */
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
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface GetHealthReadyParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface GetMetricsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface GetOpenapiJsonParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface GetNeedsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetOverviewParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetSearchParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** words, all of which stand in what is found */
  readonly search?: string | undefined
  /** of each kind */
  readonly limit?: number | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface PostApplyParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly dryRun?: boolean | undefined
  /** SHA-256 */
  readonly plan?: string | undefined
  readonly onFailure?: "keep" | "rollback-all" | undefined
  /** take back what is being rolled out, instead of waiting */
  readonly supersede?: boolean | undefined
  readonly body: Manifest | ReadonlyArray<Manifest> | string | ManifestSources
}

export interface GetFleetDiffParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface PostPoliciesCheckParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: Manifest | ReadonlyArray<Manifest> | string | ManifestSources
}

export interface PostPlanParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: Manifest | ReadonlyArray<Manifest> | string | ManifestSources
}

export interface PostDiffParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: Manifest | ReadonlyArray<Manifest> | string | ManifestSources
}

export interface PostRehearsalsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostRehearsalsBody
}

export interface GetRehearsalsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface GetRehearsalsIdParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface DeleteRehearsalsIdParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface GetRehearsalsIdEventsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface GetJobsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  readonly state?: "accepted" | "queued" | "running" | "paused" | "succeeded" | "failed" | "cancelled" | undefined
  readonly group?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetJobsIdParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly id: string
}

export interface GetJobsIdPlanParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly id: string
}

export interface PostJobsIdCancelParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
  readonly body?: PostJobsIdCancelBody
}

export interface PostJobsIdRetryParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface GetConfigParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetConfigListParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetConfigPathListParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** an older version of the path */
  readonly version?: number | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  /** the values behind sealed ones, for publishers; the audit tells of it */
  readonly reveal?: boolean | undefined
  readonly recursive?: boolean | undefined
  /** the ConfigSet path; its slashes need no encoding */
  readonly path: string
}

export interface PatchConfigPathListParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** take back what is being rolled out, instead of waiting */
  readonly supersede?: boolean | undefined
  /** the version that the change starts from, where groups run different ones */
  readonly from?: number | undefined
  /** the ConfigSet path; its slashes need no encoding */
  readonly path: string
  readonly body: PatchConfigPathListBody
}

export interface DeleteConfigPathListParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there */
  readonly force?: boolean | undefined
  /** the ConfigSet path; its slashes need no encoding */
  readonly path: string
}

export interface GetConfigPathKeyParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** an older version of the path */
  readonly version?: number | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  /** the values behind sealed ones, for publishers; the audit tells of it */
  readonly reveal?: boolean | undefined
  /** the ConfigSet path; its slashes need no encoding */
  readonly path: string
  readonly key: string
}

export interface PutConfigPathKeyParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** take back what is being rolled out, instead of waiting */
  readonly supersede?: boolean | undefined
  /** the version that the change starts from, where groups run different ones */
  readonly from?: number | undefined
  /** the ConfigSet path; its slashes need no encoding */
  readonly path: string
  readonly key: string
  readonly body: PutConfigPathKeyBody
}

export interface DeleteConfigPathKeyParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** take back what is being rolled out, instead of waiting */
  readonly supersede?: boolean | undefined
  /** the version that the change starts from, where groups run different ones */
  readonly from?: number | undefined
  /** the ConfigSet path; its slashes need no encoding */
  readonly path: string
  readonly key: string
}

export interface GetHistoryPathParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  /** also what each changed, key by key, and what became of its job */
  readonly changes?: boolean | undefined
  /** only the versions that changed this key, each with that change */
  readonly key?: string | undefined
  /** the ConfigSet path; its slashes need no encoding */
  readonly path: string
}

export interface GetGroupsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetGroupsNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteGroupsNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetPoliciesParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetPoliciesNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeletePoliciesNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetNamespacesParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetNamespacesNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteNamespacesNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetSchemasParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetSchemasNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteSchemasNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetTeamsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetTeamsNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteTeamsNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetChecksParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetChecksNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteChecksNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetRulesParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetRulesNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteRulesNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetOffersParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetOffersNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteOffersNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface GetGroupsNameRevisionsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface GetGroupsNameDiffParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly from: number
  readonly to: number
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface GetGroupsNameNodesParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** only nodes in trouble or on their way */
  readonly awaited?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface GetGroupsNameEffectiveParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly revision?: number | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface PostGroupsNameRolloutPauseParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostGroupsNameRolloutResumeParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostGroupsNameRolloutPromoteParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostGroupsNameRolloutPromoteBody
}

export interface PostGroupsNameRolloutAbortParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostGroupsNameRolloutRetryParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostGroupsNameRolloutKeepParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface GetGroupsNameUndoParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostGroupsNameRollbackParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostGroupsNameRollbackBody
}

export interface GetGroupsNameRevisionsRevisionCourseParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** a node whose way is told as `way` */
  readonly node?: string | undefined
  /** only what was told up to the record of this sequence */
  readonly at?: number | undefined
  readonly name: string
  readonly revision: number
}

export interface GetNodeMapParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** only the nodes of this group */
  readonly group?: string | undefined
  /** a label, or `group`, `version`, `revision`, `nothing` */
  readonly by?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface PostGroupsNameTokensParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostGroupsNameTokensBody
}

export interface PostTokensParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostTokensBody
}

export interface GetTokensParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
}

export interface DeleteTokensIdParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface PostKeysParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostKeysBody
}

export interface GetKeysParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
}

export interface PostKeysRotationParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface DeleteKeysIdParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface PostKeysIdAllowParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface PostRequestsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostRequestsBody
}

export interface GetRequestsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  /** only in this state */
  readonly state?: string | undefined
}

export interface GetRequestsIdParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly id: string
}

export interface PutRequestsIdParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
  readonly body: PutRequestsIdBody
}

export interface GetRequestsIdDiffParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface PostRequestsIdSubmitParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
  readonly body?: PostRequestsIdSubmitBody
}

export interface PostRequestsIdApproveParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
  readonly body?: PostRequestsIdApproveBody
}

export interface PostRequestsIdRejectParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
  readonly body?: PostRequestsIdRejectBody
}

export interface PostRequestsIdWithdrawParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
  readonly body?: PostRequestsIdWithdrawBody
}

export interface PostRequestsIdPublishParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
  readonly body?: PostRequestsIdPublishBody
}

export interface GetWhoamiParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** an address: `group/NAME`, `node/NAME`, `key/NAME` or `configset/PATH` */
  readonly about?: string | undefined
}

export interface GetSealParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface PostSealKeysParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface DeleteSealKeysIdParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface PostSealRenewalParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface PostSessionParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostSessionBody
}

export interface GetSessionParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface DeleteSessionParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface GetSignInParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface PostSignInParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostSignInBody
}

export interface PostSessionCodesParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface PostSessionTicketsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface PostSessionContinueParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostSessionContinueBody
}

export interface GetNodesParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetNodesNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface DeleteNodesNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostNodesNameDrainParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostNodesNameUndrainParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface PostNodesNameForgetParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body: PostNodesNameForgetBody
}

export interface GetAppsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
}

export interface GetAppsNodeNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly node: string
  readonly name: string
}

export interface PostAppsNodeNameRollbackParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly node: string
  readonly name: string
  readonly body?: PostAppsNodeNameRollbackBody
}

export interface PostAppsNodeNameUnpinParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly node: string
  readonly name: string
}

export interface PostAppsNodeNameRetryParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly node: string
  readonly name: string
}

export interface GetCatalogParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** words of name and description */
  readonly search?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetCatalogNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface GetCatalogNameRolloutParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface PostCatalogNameRolloutStartParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutStartBody
}

export interface PostCatalogNameRolloutPauseParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutPauseBody
}

export interface PostCatalogNameRolloutResumeParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutResumeBody
}

export interface PostCatalogNameRolloutPromoteParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutPromoteBody
}

export interface PostCatalogNameRolloutAbortParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutAbortBody
}

export interface PostCatalogNameRolloutRetryParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRolloutRetryBody
}

export interface PostCatalogNameRollbackParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body?: PostCatalogNameRollbackBody
}

export interface GetDependenciesParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** only what this one needs, and what a change of it would touch */
  readonly path?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetDependenciesGraphParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** only what this one needs, and what a change of it would touch */
  readonly path?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetQuotasParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetTeamsNameQuotasParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  readonly name: string
}

export interface GetQuotasPathParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  /** with its slashes */
  readonly path: string
}

export interface PostDeployParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostDeployBody
}

export interface PostDeployPreviewParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostDeployPreviewBody
}

export interface GetEngineStatesPathParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** with its slashes */
  readonly path: string
}

export interface PostDeploymentsPathStatePushParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** with its slashes */
  readonly path: string
  readonly body: PostDeploymentsPathStatePushBody
}

export interface PostValidateDependenciesParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostValidateDependenciesBody
}

export interface PostTeamsNameValidateParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
  readonly body: PostTeamsNameValidateBody
}

export interface GetDeploymentsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** any of these, with commas between: ready, changing, paused, failed, unknown, drifted, deleting, committed, conflict */
  readonly state?: string | undefined
  /** an offer */
  readonly uses?: string | undefined
  /** at this path, or below it */
  readonly below?: string | undefined
  /** words of path, offer, state, groups and labels */
  readonly search?: string | undefined
  /** whether the offer has a newer version */
  readonly behind?: boolean | undefined
  /** those that others share with the caller's teams, in place of the caller's own */
  readonly shared?: boolean | undefined
  /** `trouble`: what stands still, then what is under way, then what is ready; one that changes its state between two pages may be missed */
  readonly sort?: "path" | "trouble" | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
}

export interface GetDeploymentsPathParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  /** with its slashes */
  readonly path: string
}

export interface DeleteDeploymentsPathParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there */
  readonly force?: boolean | undefined
  /** for publishers: end it without its engine; what it made may live on */
  readonly forget?: boolean | undefined
  /** with its slashes */
  readonly path: string
}

export interface GetEnginePlansPathParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  /** with its slashes */
  readonly path: string
}

export interface PostDeploymentsPathRolloutPromoteParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** with its slashes */
  readonly path: string
  readonly body?: PostDeploymentsPathRolloutPromoteBody
}

export interface PostDeploymentsPathRolloutAbortParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** with its slashes */
  readonly path: string
  readonly body?: PostDeploymentsPathRolloutAbortBody
}

export interface PostDeploymentsPathRolloutRetryParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** with its slashes */
  readonly path: string
  readonly body?: PostDeploymentsPathRolloutRetryBody
}

export interface PostDeploymentsPathRollbackParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** with its slashes */
  readonly path: string
  readonly body?: PostDeploymentsPathRollbackBody
}

export interface GetJobsIdLogParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly id: string
}

export interface GetSourcesParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
}

export interface GetSourcesNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly name: string
}

export interface DeleteSourcesNameParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also what is in use: a ConfigSet in a group, a group with nodes, a Namespace that alone holds there */
  readonly force?: boolean | undefined
  readonly name: string
}

export interface PostSourcesNameSyncParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** also remove when most of the source is gone at once */
  readonly prune?: boolean | undefined
  readonly name: string
}

export interface PostHooksGitParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface GetGitopsStatusParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
}

export interface PostGitopsSyncParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostGitopsSyncBody
}

export interface GetGitopsHistoryParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** a path */
  readonly deployment?: string | undefined
}

export interface GetNodesNameHealthParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** ISO 8601; default: the newest sixty stretches */
  readonly from?: string | undefined
  /** ISO 8601; default: the newest sixty stretches */
  readonly to?: string | undefined
  readonly resolution?: "10s" | "1m" | "1h" | undefined
  readonly name: string
}

export interface GetAnalyticsNodesParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** by name, or the worst first; what is measured moves between two pages */
  readonly sort?: "name" | "round-trip" | "loss" | "lag" | "load" | "memory" | "heard" | undefined
}

export interface GetAnalyticsVersionsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
}

export interface GetAnalyticsPlatformsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
}

export interface GetAlertsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  readonly state?: "raised" | "cleared" | undefined
  /** such as flapping */
  readonly kind?: string | undefined
}

export interface GetAnalyticsAnomaliesParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  readonly state?: "raised" | "cleared" | undefined
  /** such as flapping */
  readonly kind?: string | undefined
}

export interface PostAlertsTestParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface GetCentralsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface PostCentralsHandOverParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostCentralsHandOverBody
}

export interface PostCentralsAnnounceParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostCentralsAnnounceBody
}

export interface GetFreezeParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface PostFreezeParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface PostThawParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface GetGossipParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface PostGossipRotationParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface GetActorsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  /** only of this kind, as `job` */
  readonly kind?: string | undefined
  /** only in this state, as the list shows it */
  readonly state?: string | undefined
}

export interface GetActorsAddressParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** as central knew it after the record of this sequence: a replay */
  readonly at?: number | undefined
  /** an actor address, as `job/01J…`; its slashes need no encoding */
  readonly address: string
}

export interface GetActorsAddressEventsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** only what was told up to the record of this sequence */
  readonly at?: number | undefined
  /** an actor address, as `job/01J…`; its slashes need no encoding */
  readonly address: string
}

export interface GetEventsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly since?: string | undefined
  /** only events that concern this group */
  readonly group?: string | undefined
  /** false: every event is a `message`, for browsers, which hear only types that they name */
  readonly typed?: boolean | undefined
}

export interface GetMomentParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** ISO 8601 with a zone; now, unless given */
  readonly time?: string | undefined
}

export interface GetRecordsParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** the newest record, unless given */
  readonly around?: number | undefined
  readonly limit?: number | undefined
}

export interface GetRecordsSeqParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly seq: number
}

export interface GetAuditParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** only what was told up to the record of this sequence */
  readonly at?: number | undefined
  /** who: `key/ID` */
  readonly actor?: string | undefined
  /** an actor address */
  readonly resource?: string | undefined
  readonly action?: string | undefined
  /** ISO 8601, UTC */
  readonly from?: string | undefined
  /** ISO 8601, UTC */
  readonly to?: string | undefined
}

export interface GetAdminStatusParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
}

export interface PostAdminRollbackParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly body: PostAdminRollbackBody
}

export interface GetAdminAuditNamespaceParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  readonly limit?: number | undefined
  /** `next` of the page before */
  readonly cursor?: string | undefined
  /** a path; its slashes need no encoding */
  readonly namespace: string
}

export interface GetDocsReferenceErrorsPageParameters {
  /** wait until this replica has folded this TIMELINE-SEQ */
  readonly index?: string | undefined
  /** read behind a fenced barrier: linearizable */
  readonly fresh?: boolean | undefined
  /** a code in lower case, with dashes */
  readonly page: string
}

export interface Operations {
  /** `GET /health`: Whether the process lives */
  getHealth(parameters?: GetHealthParameters, options?: CallOptions): Promise<GetHealthAnswer>
  /** `GET /health/ready`: Whether this central can serve, with a line for each check */
  getHealthReady(parameters?: GetHealthReadyParameters, options?: CallOptions): Promise<Health>
  /** `GET /metrics`: Metrics in the Prometheus text format */
  getMetrics(parameters?: GetMetricsParameters, options?: CallOptions): Promise<string>
  /** `GET /api/v1/openapi.json`: This document */
  getOpenapiJson(parameters?: GetOpenapiJsonParameters, options?: CallOptions): Promise<{ readonly [key: string]: unknown }>
  /** `GET /api/v1/needs`: What waits for a person or went wrong, the gravest first; one item for each cause */
  getNeeds(parameters?: GetNeedsParameters, options?: CallOptions): Promise<GetNeedsAnswer>
  /** `GET /api/v1/overview`: The rollouts and deployments that go on by themselves, and the rest in numbers */
  getOverview(parameters?: GetOverviewParameters, options?: CallOptions): Promise<GetOverviewAnswer>
  /** `GET /api/v1/search`: Find names, keys, values, people and jobs; values that are sealed or look secret are not searched */
  getSearch(parameters?: GetSearchParameters, options?: CallOptions): Promise<GetSearchAnswer>
  /** `POST /api/v1/apply`: Declare manifests, atomically; with `dryRun` only say what would happen */
  postApply(parameters: PostApplyParameters, options?: WriteOptions): Promise<Job | PostApplyAnswer>
  /** `GET /api/v1/fleet/diff`: What nodes run that restored or copied data lacks: what taking over changes */
  getFleetDiff(parameters?: GetFleetDiffParameters, options?: CallOptions): Promise<GetFleetDiffAnswer>
  /** `POST /api/v1/policies/check`: Play policies through, and tell the shortest story that breaks a promise */
  postPoliciesCheck(parameters: PostPoliciesCheckParameters, options?: WriteOptions): Promise<PolicyVerdict>
  /** `POST /api/v1/plan`: The compiled plan and its digest */
  postPlan(parameters: PostPlanParameters, options?: WriteOptions): Promise<Plan>
  /** `POST /api/v1/diff`: What would change */
  postDiff(parameters: PostDiffParameters, options?: WriteOptions): Promise<Diff>
  /** `POST /api/v1/rehearsals`: Play manifests on a simulated copy of this cluster; nothing changes */
  postRehearsals(parameters: PostRehearsalsParameters, options?: WriteOptions): Promise<Rehearsal>
  /** `GET /api/v1/rehearsals`: The caller's rehearsals that this central remembers, newest first */
  getRehearsals(parameters?: GetRehearsalsParameters, options?: CallOptions): Promise<RehearsalPage>
  /** `GET /api/v1/rehearsals/{id}`: One rehearsal, with its report once it has ended */
  getRehearsalsId(parameters: GetRehearsalsIdParameters, options?: CallOptions): Promise<Rehearsal>
  /** `DELETE /api/v1/rehearsals/{id}`: Cancel a rehearsal; its report is of the seeds that were played */
  deleteRehearsalsId(parameters: DeleteRehearsalsIdParameters, options?: WriteOptions): Promise<Rehearsal>
  /** `GET /api/v1/jobs`: Jobs, newest first */
  getJobs(parameters?: GetJobsParameters, options?: CallOptions): Promise<JobPage>
  /** `GET /api/v1/jobs/{id}`: One job */
  getJobsId(parameters: GetJobsIdParameters, options?: CallOptions): Promise<Job>
  /** `GET /api/v1/jobs/{id}/plan`: The plan that the job runs */
  getJobsIdPlan(parameters: GetJobsIdPlanParameters, options?: CallOptions): Promise<Plan>
  /** `POST /api/v1/jobs/{id}/cancel`: Cancel a job that waits; with abort-and-observe also one that is rolling out, which takes back what has not committed */
  postJobsIdCancel(parameters: PostJobsIdCancelParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/jobs/{id}/retry`: Retry what is paused or failed */
  postJobsIdRetry(parameters: PostJobsIdRetryParameters, options?: WriteOptions): Promise<Job>
  /** `GET /api/v1/config`: All ConfigSets */
  getConfig(parameters?: GetConfigParameters, options?: CallOptions): Promise<ConfigSetPage>
  /** `GET /api/v1/config/`: All ConfigSets */
  getConfigList(parameters?: GetConfigListParameters, options?: CallOptions): Promise<ConfigSetPage>
  /** `GET /api/v1/config/{path}/`: The declared head of a path, or with `recursive` the ConfigSets at and below it */
  getConfigPathList(parameters: GetConfigPathListParameters, options?: CallOptions): Promise<Path | ConfigSetPage>
  /** `PATCH /api/v1/config/{path}/`: Set and remove several keys of a path in one job; `If-Match` is the version of the path */
  patchConfigPathList(parameters: PatchConfigPathListParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `DELETE /api/v1/config/{path}/`: Remove a whole ConfigSet that no group lists */
  deleteConfigPathList(parameters: DeleteConfigPathListParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/config/{path}/{key}`: One key of the declared head, or of `version` */
  getConfigPathKey(parameters: GetConfigPathKeyParameters, options?: CallOptions): Promise<Key>
  /** `PUT /api/v1/config/{path}/{key}`: Set one key */
  putConfigPathKey(parameters: PutConfigPathKeyParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `DELETE /api/v1/config/{path}/{key}`: Remove one key */
  deleteConfigPathKey(parameters: DeleteConfigPathKeyParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/history/{path}`: The versions of a path, newest first */
  getHistoryPath(parameters: GetHistoryPathParameters, options?: CallOptions): Promise<HistoryPage>
  /** `GET /api/v1/groups`: Groups */
  getGroups(parameters?: GetGroupsParameters, options?: CallOptions): Promise<GroupPage>
  /** `GET /api/v1/groups/{name}`: One group: what it committed, what it rolls out, what it holds back */
  getGroupsName(parameters: GetGroupsNameParameters, options?: CallOptions): Promise<Group>
  /** `DELETE /api/v1/groups/{name}`: Delete a group */
  deleteGroupsName(parameters: DeleteGroupsNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/policies`: Policies, built in and declared */
  getPolicies(parameters?: GetPoliciesParameters, options?: CallOptions): Promise<PolicyPage>
  /** `GET /api/v1/policies/{name}`: One policy with its machine */
  getPoliciesName(parameters: GetPoliciesNameParameters, options?: CallOptions): Promise<Policy>
  /** `DELETE /api/v1/policies/{name}`: Delete a declared policy */
  deletePoliciesName(parameters: DeletePoliciesNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/namespaces`: Every Namespace */
  getNamespaces(parameters?: GetNamespacesParameters, options?: CallOptions): Promise<NamespacePage>
  /** `GET /api/v1/namespaces/{name}`: One Namespace */
  getNamespacesName(parameters: GetNamespacesNameParameters, options?: CallOptions): Promise<Namespace>
  /** `DELETE /api/v1/namespaces/{name}`: Delete a Namespace */
  deleteNamespacesName(parameters: DeleteNamespacesNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/schemas`: Every Schema */
  getSchemas(parameters?: GetSchemasParameters, options?: CallOptions): Promise<SchemaPage>
  /** `GET /api/v1/schemas/{name}`: One Schema */
  getSchemasName(parameters: GetSchemasNameParameters, options?: CallOptions): Promise<Schema>
  /** `DELETE /api/v1/schemas/{name}`: Delete a Schema */
  deleteSchemasName(parameters: DeleteSchemasNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/teams`: Every Team */
  getTeams(parameters?: GetTeamsParameters, options?: CallOptions): Promise<TeamPage>
  /** `GET /api/v1/teams/{name}`: One Team */
  getTeamsName(parameters: GetTeamsNameParameters, options?: CallOptions): Promise<Team>
  /** `DELETE /api/v1/teams/{name}`: Delete a Team */
  deleteTeamsName(parameters: DeleteTeamsNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/checks`: Every Check */
  getChecks(parameters?: GetChecksParameters, options?: CallOptions): Promise<CheckPage>
  /** `GET /api/v1/checks/{name}`: One Check */
  getChecksName(parameters: GetChecksNameParameters, options?: CallOptions): Promise<Check>
  /** `DELETE /api/v1/checks/{name}`: Delete a Check */
  deleteChecksName(parameters: DeleteChecksNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/rules`: Every Rule */
  getRules(parameters?: GetRulesParameters, options?: CallOptions): Promise<RulePage>
  /** `GET /api/v1/rules/{name}`: One Rule */
  getRulesName(parameters: GetRulesNameParameters, options?: CallOptions): Promise<Rule>
  /** `DELETE /api/v1/rules/{name}`: Delete a Rule */
  deleteRulesName(parameters: DeleteRulesNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/offers`: Every Offer */
  getOffers(parameters?: GetOffersParameters, options?: CallOptions): Promise<OfferPage>
  /** `GET /api/v1/offers/{name}`: One Offer */
  getOffersName(parameters: GetOffersNameParameters, options?: CallOptions): Promise<Offer>
  /** `DELETE /api/v1/offers/{name}`: Delete a Offer */
  deleteOffersName(parameters: DeleteOffersNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/groups/{name}/revisions`: The revisions of a group, newest first */
  getGroupsNameRevisions(parameters: GetGroupsNameRevisionsParameters, options?: CallOptions): Promise<RevisionPage>
  /** `GET /api/v1/groups/{name}/diff`: What differs between two revisions */
  getGroupsNameDiff(parameters: GetGroupsNameDiffParameters, options?: CallOptions): Promise<Diff>
  /** `GET /api/v1/groups/{name}/nodes`: How far each node of the group is */
  getGroupsNameNodes(parameters: GetGroupsNameNodesParameters, options?: CallOptions): Promise<GroupNodePage>
  /** `GET /api/v1/groups/{name}/effective`: The effective configuration, committed or of `revision`, and where each value comes from */
  getGroupsNameEffective(parameters: GetGroupsNameEffectiveParameters, options?: CallOptions): Promise<Effective>
  /** `POST /api/v1/groups/{name}/rollout/pause`: Pause the rollout: no further node gets the candidate */
  postGroupsNameRolloutPause(parameters: PostGroupsNameRolloutPauseParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/groups/{name}/rollout/resume`: Resume a paused rollout */
  postGroupsNameRolloutResume(parameters: PostGroupsNameRolloutResumeParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/groups/{name}/rollout/promote`: Let the rollout go on where its policy waits for a person */
  postGroupsNameRolloutPromote(parameters: PostGroupsNameRolloutPromoteParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/groups/{name}/rollout/abort`: Abort the rollout: nodes go back to what is committed */
  postGroupsNameRolloutAbort(parameters: PostGroupsNameRolloutAbortParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/groups/{name}/rollout/retry`: Retry what was rejected, quarantined or held back */
  postGroupsNameRolloutRetry(parameters: PostGroupsNameRolloutRetryParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/groups/{name}/rollout/keep`: Keep the running version after a rollback: declare it as the head of each held path */
  postGroupsNameRolloutKeep(parameters: PostGroupsNameRolloutKeepParameters, options?: WriteOptions): Promise<Job>
  /** `GET /api/v1/groups/{name}/undo`: The revision whose content an undo would bring back now: `to` of a rollback */
  getGroupsNameUndo(parameters: GetGroupsNameUndoParameters, options?: CallOptions): Promise<GetGroupsNameUndoAnswer>
  /** `POST /api/v1/groups/{name}/rollback`: Roll back: a new revision that restores the pins of revision `to`, or of the one before */
  postGroupsNameRollback(parameters: PostGroupsNameRollbackParameters, options?: WriteOptions): Promise<Job>
  /** `GET /api/v1/groups/{name}/revisions/{revision}/course`: How the rollout of a revision went: waves, nodes, checks and decisions, with their times */
  getGroupsNameRevisionsRevisionCourse(parameters: GetGroupsNameRevisionsRevisionCourseParameters, options?: CallOptions): Promise<GetGroupsNameRevisionsRevisionCourseAnswer>
  /** `GET /api/v1/node-map`: The names of all nodes by a label, and by where each stands with the revision of its group */
  getNodeMap(parameters?: GetNodeMapParameters, options?: CallOptions): Promise<GetNodeMapAnswer>
  /** `POST /api/v1/groups/{name}/tokens`: Create a subscription token; its secret is in this answer only */
  postGroupsNameTokens(parameters: PostGroupsNameTokensParameters, options?: WriteOptions): Promise<PostGroupsNameTokensAnswer>
  /** `POST /api/v1/tokens`: Create a token that binds labels, adds a group, or both; its secret is in this answer only */
  postTokens(parameters: PostTokensParameters, options?: WriteOptions): Promise<PostTokensAnswer>
  /** `GET /api/v1/tokens`: Tokens */
  getTokens(parameters?: GetTokensParameters, options?: CallOptions): Promise<TokenPage>
  /** `DELETE /api/v1/tokens/{id}`: Revoke a token */
  deleteTokensId(parameters: DeleteTokensIdParameters, options?: WriteOptions): Promise<void>
  /** `POST /api/v1/keys`: Create an API key; it is in this answer only */
  postKeys(parameters: PostKeysParameters, options?: WriteOptions): Promise<PostKeysAnswer>
  /** `GET /api/v1/keys`: API keys, never the keys themselves */
  getKeys(parameters?: GetKeysParameters, options?: CallOptions): Promise<ApiKeyPage>
  /** `POST /api/v1/keys/rotation`: Replace the first key of the cluster, with which this is asked for; the new one is in this answer */
  postKeysRotation(parameters?: PostKeysRotationParameters, options?: WriteOptions): Promise<PostKeysRotationAnswer>
  /** `DELETE /api/v1/keys/{id}`: Revoke an API key, or with `person/NAME` lock somebody out: browsers, tokens and keys */
  deleteKeysId(parameters: DeleteKeysIdParameters, options?: WriteOptions): Promise<void>
  /** `POST /api/v1/keys/{id}/allow`: Let `person/NAME` in again; browsers have to sign in anew */
  postKeysIdAllow(parameters: PostKeysIdAllowParameters, options?: WriteOptions): Promise<void>
  /** `POST /api/v1/requests`: Ask for a change; with `submit` it goes to its reviewers at once */
  postRequests(parameters: PostRequestsParameters, options?: WriteOptions): Promise<Request>
  /** `GET /api/v1/requests`: Requests, the newest first: your own, and those of what you may edit or publish */
  getRequests(parameters?: GetRequestsParameters, options?: CallOptions): Promise<RequestPage>
  /** `GET /api/v1/requests/{id}`: One request */
  getRequestsId(parameters: GetRequestsIdParameters, options?: CallOptions): Promise<Request>
  /** `PUT /api/v1/requests/{id}`: Write it anew: approvals of what it was are taken back */
  putRequestsId(parameters: PutRequestsIdParameters, options?: WriteOptions): Promise<Request>
  /** `GET /api/v1/requests/{id}/diff`: What publishing it now would change */
  getRequestsIdDiff(parameters: GetRequestsIdDiffParameters, options?: CallOptions): Promise<Diff>
  /** `POST /api/v1/requests/{id}/submit`: Ask for reviews; a stale one is compiled anew */
  postRequestsIdSubmit(parameters: PostRequestsIdSubmitParameters, options?: WriteOptions): Promise<Request>
  /** `POST /api/v1/requests/{id}/approve`: Agree to its plan: nobody does who wrote a part of it */
  postRequestsIdApprove(parameters: PostRequestsIdApproveParameters, options?: WriteOptions): Promise<Request>
  /** `POST /api/v1/requests/{id}/reject`: Send it back, with a reason */
  postRequestsIdReject(parameters: PostRequestsIdRejectParameters, options?: WriteOptions): Promise<Request>
  /** `POST /api/v1/requests/{id}/withdraw`: Give it up */
  postRequestsIdWithdraw(parameters: PostRequestsIdWithdrawParameters, options?: WriteOptions): Promise<Request>
  /** `POST /api/v1/requests/{id}/publish`: Publish what is approved: a job like any other */
  postRequestsIdPublish(parameters: PostRequestsIdPublishParameters, options?: WriteOptions): Promise<Request>
  /** `GET /api/v1/whoami`: Who this key speaks for, and what keeps them from something */
  getWhoami(parameters?: GetWhoamiParameters, options?: CallOptions): Promise<GetWhoamiAnswer>
  /** `GET /api/v1/seal`: The keys that seal values */
  getSeal(parameters?: GetSealParameters, options?: CallOptions): Promise<GetSealAnswer>
  /** `POST /api/v1/seal/keys`: A new key, which seals values from then on */
  postSealKeys(parameters?: PostSealKeysParameters, options?: WriteOptions): Promise<PostSealKeysAnswer>
  /** `DELETE /api/v1/seal/keys/{id}`: Take a key away that no value in use needs: what it sealed in the history is lost */
  deleteSealKeysId(parameters: DeleteSealKeysIdParameters, options?: WriteOptions): Promise<void>
  /** `POST /api/v1/seal/renewal`: Seal with the newest key what older ones sealed, and what its schema wants sealed */
  postSealRenewal(parameters?: PostSealRenewalParameters, options?: WriteOptions): Promise<PostSealRenewalAnswer>
  /** `POST /api/v1/session`: Sign a browser in: sets a cookie */
  postSession(parameters: PostSessionParameters, options?: WriteOptions): Promise<PostSessionAnswer>
  /** `GET /api/v1/session`: Who is signed in */
  getSession(parameters?: GetSessionParameters, options?: CallOptions): Promise<GetSessionAnswer>
  /** `DELETE /api/v1/session`: Sign out */
  deleteSession(parameters?: DeleteSessionParameters, options?: WriteOptions): Promise<void>
  /** `GET /api/v1/sign-in`: Where people can sign in besides here */
  getSignIn(parameters?: GetSignInParameters, options?: CallOptions): Promise<GetSignInAnswer>
  /** `POST /api/v1/sign-in`: The address at which a browser signs in; what it comes back with is for POST /api/v1/session */
  postSignIn(parameters: PostSignInParameters, options?: WriteOptions): Promise<PostSignInAnswer>
  /** `POST /api/v1/session/codes`: A code that signs one browser in for who asks, once, within ten minutes */
  postSessionCodes(parameters?: PostSessionCodesParameters, options?: WriteOptions): Promise<PostSessionCodesAnswer>
  /** `POST /api/v1/session/tickets`: What a browser needs to go on elsewhere when this central is gone: a ticket, and where that is */
  postSessionTickets(parameters?: PostSessionTicketsParameters, options?: WriteOptions): Promise<PostSessionTicketsAnswer>
  /** `POST /api/v1/session/continue`: Go on with a session that was begun at another central: sets the same cookie here */
  postSessionContinue(parameters: PostSessionContinueParameters, options?: WriteOptions): Promise<PostSessionContinueAnswer>
  /** `GET /api/v1/nodes`: Nodes */
  getNodes(parameters?: GetNodesParameters, options?: CallOptions): Promise<NodePage>
  /** `GET /api/v1/nodes/{name}`: One node */
  getNodesName(parameters: GetNodesNameParameters, options?: CallOptions): Promise<Node>
  /** `DELETE /api/v1/nodes/{name}`: Remove a node and its subscriptions */
  deleteNodesName(parameters: DeleteNodesNameParameters, options?: WriteOptions): Promise<void>
  /** `POST /api/v1/nodes/{name}/drain`: Drain: the node keeps what it runs and gets no further rollout */
  postNodesNameDrain(parameters: PostNodesNameDrainParameters, options?: WriteOptions): Promise<Node>
  /** `POST /api/v1/nodes/{name}/undrain`: End a drain: the node gets what its groups committed meanwhile, and counts again */
  postNodesNameUndrain(parameters: PostNodesNameUndrainParameters, options?: WriteOptions): Promise<Node>
  /** `POST /api/v1/nodes/{name}/forget`: Stop waiting for an absent process, until it runs on this node again */
  postNodesNameForget(parameters: PostNodesNameForgetParameters, options?: WriteOptions): Promise<Node>
  /** `GET /api/v1/apps`: Applications from Git on all servers */
  getApps(parameters?: GetAppsParameters, options?: CallOptions): Promise<AppPage>
  /** `GET /api/v1/apps/{node}/{name}`: One application on one server */
  getAppsNodeName(parameters: GetAppsNodeNameParameters, options?: CallOptions): Promise<App>
  /** `POST /api/v1/apps/{node}/{name}/rollback`: Go back to a release that was healthy, and stay there */
  postAppsNodeNameRollback(parameters: PostAppsNodeNameRollbackParameters, options?: WriteOptions): Promise<App>
  /** `POST /api/v1/apps/{node}/{name}/unpin`: Follow the repository again */
  postAppsNodeNameUnpin(parameters: PostAppsNodeNameUnpinParameters, options?: WriteOptions): Promise<App>
  /** `POST /api/v1/apps/{node}/{name}/retry`: Try content again that did not become healthy */
  postAppsNodeNameRetry(parameters: PostAppsNodeNameRetryParameters, options?: WriteOptions): Promise<App>
  /** `GET /api/v1/catalog`: The offers that the caller's teams may order */
  getCatalog(parameters?: GetCatalogParameters, options?: CallOptions): Promise<CatalogEntryPage>
  /** `GET /api/v1/catalog/{name}`: One offer, with its form */
  getCatalogName(parameters: GetCatalogNameParameters, options?: CallOptions): Promise<CatalogEntry>
  /** `GET /api/v1/catalog/{name}/rollout`: The upgrade of an offer's deployments: its waves, and who is behind */
  getCatalogNameRollout(parameters: GetCatalogNameRolloutParameters, options?: CallOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/start`: Bring the offer's newest version to its deployments, in waves */
  postCatalogNameRolloutStart(parameters: PostCatalogNameRolloutStartParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/pause`: Place no further order; those that are placed go on */
  postCatalogNameRolloutPause(parameters: PostCatalogNameRolloutPauseParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/resume`: Go on with a paused upgrade */
  postCatalogNameRolloutResume(parameters: PostCatalogNameRolloutResumeParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/promote`: Begin the next wave, or go on without the orders that wait; no plan passes a gate by it */
  postCatalogNameRolloutPromote(parameters: PostCatalogNameRolloutPromoteParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/abort`: Give the upgrade up: what it has moved goes back, each through its gate */
  postCatalogNameRolloutAbort(parameters: PostCatalogNameRolloutAbortParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollout/retry`: Upgrade again those that are still behind */
  postCatalogNameRolloutRetry(parameters: PostCatalogNameRolloutRetryParameters, options?: WriteOptions): Promise<Upgrade>
  /** `POST /api/v1/catalog/{name}/rollback`: Take this version back from all that upgrades brought it to, each through its gate */
  postCatalogNameRollback(parameters: PostCatalogNameRollbackParameters, options?: WriteOptions): Promise<Upgrade>
  /** `GET /api/v1/dependencies`: Which deployment refers to which, in the order of making */
  getDependencies(parameters?: GetDependenciesParameters, options?: CallOptions): Promise<Dependencies>
  /** `GET /api/v1/dependencies/graph`: Which deployment refers to which, in the order of making */
  getDependenciesGraph(parameters?: GetDependenciesGraphParameters, options?: CallOptions): Promise<Dependencies>
  /** `GET /api/v1/quotas`: The namespaces that have a quota, and how much of it is used */
  getQuotas(parameters?: GetQuotasParameters, options?: CallOptions): Promise<QuotaPage>
  /** `GET /api/v1/teams/{name}/quotas`: The quotas of the namespaces where a team may order, and of those above them */
  getTeamsNameQuotas(parameters: GetTeamsNameQuotasParameters, options?: CallOptions): Promise<QuotaPage>
  /** `GET /api/v1/quotas/{path}`: The quota of one namespace */
  getQuotasPath(parameters: GetQuotasPathParameters, options?: CallOptions): Promise<Quota>
  /** `POST /api/v1/deploy`: Order an offer at a path, or change that order */
  postDeploy(parameters: PostDeployParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/deploy/preview`: Show the plan of an order; nothing is changed */
  postDeployPreview(parameters: PostDeployPreviewParameters, options?: WriteOptions): Promise<PostDeployPreviewAnswer>
  /** `GET /api/v1/engine-states/{path}`: Read a deployment's engine state; needs the publisher role, and is audited */
  getEngineStatesPath(parameters: GetEngineStatesPathParameters, options?: CallOptions): Promise<GetEngineStatesPathAnswer>
  /** `POST /api/v1/deployments/{path}/state/push`: Replace a deployment's engine state; needs the publisher role, and approvals apply */
  postDeploymentsPathStatePush(parameters: PostDeploymentsPathStatePushParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/validate-dependencies`: All that would refuse these orders; nothing is changed */
  postValidateDependencies(parameters: PostValidateDependenciesParameters, options?: WriteOptions): Promise<Validation>
  /** `POST /api/v1/teams/{name}/validate`: All that would refuse these orders of a member of this team; nothing is changed */
  postTeamsNameValidate(parameters: PostTeamsNameValidateParameters, options?: WriteOptions): Promise<Validation>
  /** `GET /api/v1/deployments`: Deployments, and how many there are in each state */
  getDeployments(parameters?: GetDeploymentsParameters, options?: CallOptions): Promise<Deployments>
  /** `GET /api/v1/deployments/{path}`: One deployment */
  getDeploymentsPath(parameters: GetDeploymentsPathParameters, options?: CallOptions): Promise<Deployment>
  /** `DELETE /api/v1/deployments/{path}`: Destroy what it made; the plan waits for a publisher, and it stays until its engine says gone */
  deleteDeploymentsPath(parameters: DeleteDeploymentsPathParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `GET /api/v1/engine-plans/{path}`: The newest plan of a deployment's engine */
  getEnginePlansPath(parameters: GetEnginePlansPathParameters, options?: CallOptions): Promise<EnginePlan>
  /** `POST /api/v1/deployments/{path}/rollout/promote`: Let the plan at the gate be applied, or approve it; in `unknown`: plan anew */
  postDeploymentsPathRolloutPromote(parameters: PostDeploymentsPathRolloutPromoteParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/deployments/{path}/rollout/abort`: End what is ordered; an apply that has begun is stopped */
  postDeploymentsPathRolloutAbort(parameters: PostDeploymentsPathRolloutAbortParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/deployments/{path}/rollout/retry`: Plan anew what is declared, and put drift right */
  postDeploymentsPathRolloutRetry(parameters: PostDeploymentsPathRolloutRetryParameters, options?: WriteOptions): Promise<Job>
  /** `POST /api/v1/deployments/{path}/rollback`: Order what ran before; its plan passes the gate */
  postDeploymentsPathRollback(parameters: PostDeploymentsPathRollbackParameters, options?: WriteOptions): Promise<Job>
  /** `GET /api/v1/jobs/{id}/log`: What the engines of a job said, without secrets; as SSE from the first line until the event `end` */
  getJobsIdLog(parameters: GetJobsIdLogParameters, options?: CallOptions): Promise<JobLog>
  /** `GET /api/v1/sources`: Sources, and what was last read from them; for callers who may see all of it */
  getSources(parameters?: GetSourcesParameters, options?: CallOptions): Promise<SourcePage>
  /** `GET /api/v1/sources/{name}`: One source */
  getSourcesName(parameters: GetSourcesNameParameters, options?: CallOptions): Promise<Source>
  /** `DELETE /api/v1/sources/{name}`: Stop following a source; its documents stay, and can be edited by hand */
  deleteSourcesName(parameters: DeleteSourcesNameParameters, options?: VersionedWriteOptions): Promise<Job>
  /** `POST /api/v1/sources/{name}/sync`: Look at a source now, and wait; `source.status.state` says whether all was taken */
  postSourcesNameSync(parameters: PostSourcesNameSyncParameters, options?: WriteOptions): Promise<Sync>
  /** `POST /api/v1/hooks/git`: A webhook of GitHub, GitLab, Gitea or Forgejo: wakes the sources whose `webhookSecretFile` signed it */
  postHooksGit(parameters?: PostHooksGitParameters, options?: WriteOptions): Promise<PostHooksGitAnswer>
  /** `GET /api/v1/gitops/status`: All sources, and a page of the deployments that are delivered to Git, with what Argo CD said last */
  getGitopsStatus(parameters?: GetGitopsStatusParameters, options?: CallOptions): Promise<GetGitopsStatusAnswer>
  /** `POST /api/v1/gitops/sync`: Read one source now, or put one deployment right in Git and Argo CD; the latter is a job */
  postGitopsSync(parameters: PostGitopsSyncParameters, options?: WriteOptions): Promise<Sync | Job>
  /** `GET /api/v1/gitops/history`: The commits of deployments, newest first, also of deleted ones; from the audit */
  getGitopsHistory(parameters?: GetGitopsHistoryParameters, options?: CallOptions): Promise<GetGitopsHistoryAnswer>
  /** `GET /api/v1/nodes/{name}/health`: How a node does, and did */
  getNodesNameHealth(parameters: GetNodesNameHealthParameters, options?: CallOptions): Promise<NodeHealth>
  /** `GET /api/v1/analytics/nodes`: Every node as it is now */
  getAnalyticsNodes(parameters?: GetAnalyticsNodesParameters, options?: CallOptions): Promise<VitalsPage>
  /** `GET /api/v1/analytics/versions`: Versions of agents, with their nodes counted */
  getAnalyticsVersions(parameters?: GetAnalyticsVersionsParameters, options?: CallOptions): Promise<VersionSharePage>
  /** `GET /api/v1/analytics/platforms`: Where nodes stand: cloud or on-premises, with their nodes counted */
  getAnalyticsPlatforms(parameters?: GetAnalyticsPlatformsParameters, options?: CallOptions): Promise<PlatformSharePage>
  /** `GET /api/v1/alerts`: Alerts, the newest first */
  getAlerts(parameters?: GetAlertsParameters, options?: CallOptions): Promise<AlertPage>
  /** `GET /api/v1/analytics/anomalies`: What was found out of the ordinary, the newest first */
  getAnalyticsAnomalies(parameters?: GetAnalyticsAnomaliesParameters, options?: CallOptions): Promise<AlertPage>
  /** `POST /api/v1/alerts/test`: Send a test to each receiver of alerts, and tell what each answered */
  postAlertsTest(parameters?: PostAlertsTestParameters, options?: WriteOptions): Promise<PostAlertsTestAnswer>
  /** `GET /api/v1/centrals`: The centrals of this cluster: who leads, who follows, how far behind */
  getCentrals(parameters?: GetCentralsParameters, options?: CallOptions): Promise<GetCentralsAnswer>
  /** `POST /api/v1/centrals/hand-over`: Give the lead to another central; answered when that one leads */
  postCentralsHandOver(parameters: PostCentralsHandOverParameters, options?: WriteOptions): Promise<PostCentralsHandOverAnswer>
  /** `POST /api/v1/centrals/announce`: Tell agents where central is about to move; no address takes that back */
  postCentralsAnnounce(parameters: PostCentralsAnnounceParameters, options?: WriteOptions): Promise<PostCentralsAnnounceAnswer>
  /** `GET /api/v1/freeze`: Whether the cluster is frozen */
  getFreeze(parameters?: GetFreezeParameters, options?: CallOptions): Promise<GetFreezeAnswer>
  /** `POST /api/v1/freeze`: Freeze: stop all new stages */
  postFreeze(parameters?: PostFreezeParameters, options?: WriteOptions): Promise<PostFreezeAnswer>
  /** `POST /api/v1/thaw`: End a freeze */
  postThaw(parameters?: PostThawParameters, options?: WriteOptions): Promise<PostThawAnswer>
  /** `GET /api/v1/gossip`: Members of gossip as central sees them, and how far its keys are */
  getGossip(parameters?: GetGossipParameters, options?: CallOptions): Promise<Gossip>
  /** `POST /api/v1/gossip/rotation`: Rotate the group key of gossip; no member is dropped */
  postGossipRotation(parameters?: PostGossipRotationParameters, options?: WriteOptions): Promise<Gossip>
  /** `GET /api/v1/actors`: All actors, by address */
  getActors(parameters?: GetActorsParameters, options?: CallOptions): Promise<ActorPage>
  /** `GET /api/v1/actors/{address}`: One actor with its state and its machine, now or after any record */
  getActorsAddress(parameters: GetActorsAddressParameters, options?: CallOptions): Promise<ActorDetail>
  /** `GET /api/v1/actors/{address}/events`: What the journal tells of one actor, newest first; a page may be short and still have a next */
  getActorsAddressEvents(parameters: GetActorsAddressEventsParameters, options?: CallOptions): Promise<EventPage>
  /** `GET /api/v1/moment`: The record that was the newest at a time: `?at=` with it shows what central knew then */
  getMoment(parameters?: GetMomentParameters, options?: CallOptions): Promise<GetMomentAnswer>
  /** `GET /api/v1/records`: The records around a sequence, the oldest first: each is a moment for `?at=` */
  getRecords(parameters?: GetRecordsParameters, options?: CallOptions): Promise<GetRecordsAnswer>
  /** `GET /api/v1/records/{seq}`: One record, with what its actors said to one another */
  getRecordsSeq(parameters: GetRecordsSeqParameters, options?: CallOptions): Promise<GetRecordsSeqAnswer>
  /** `GET /api/v1/audit`: Who did what, newest first */
  getAudit(parameters?: GetAuditParameters, options?: CallOptions): Promise<AuditPage>
  /** `GET /api/v1/admin/status`: Health of the cluster, and who leads it */
  getAdminStatus(parameters?: GetAdminStatusParameters, options?: CallOptions): Promise<GetAdminStatusAnswer>
  /** `POST /api/v1/admin/rollback`: Bring back what a ConfigSet had: a new version, rolled out like any other */
  postAdminRollback(parameters: PostAdminRollbackParameters, options?: WriteOptions): Promise<Job>
  /** `GET /api/v1/admin/audit/{namespace}`: Who changed what at a path and below it, with the values before and after; newest first */
  getAdminAuditNamespace(parameters: GetAdminAuditNamespaceParameters, options?: CallOptions): Promise<GetAdminAuditNamespaceAnswer>
  /** `GET /docs/reference/errors/{page}`: What an error code means and what to do */
  getDocsReferenceErrorsPage(parameters: GetDocsReferenceErrorsPageParameters, options?: CallOptions): Promise<string>
}

export interface Lists {
  getJobs: { parameters: GetJobsParameters; item: JobPage['items'][number] }
  getConfig: { parameters: GetConfigParameters; item: ConfigSetPage['items'][number] }
  getConfigList: { parameters: GetConfigListParameters; item: ConfigSetPage['items'][number] }
  getConfigPathList: { parameters: GetConfigPathListParameters; item: Path['items'][number] | ConfigSetPage['items'][number] }
  getHistoryPath: { parameters: GetHistoryPathParameters; item: HistoryPage['items'][number] }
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
  getHistoryPath: {"method":"GET","path":"/api/v1/history/{path}","takesIndex":true},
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
  postGroupsNameRolloutKeep: {"method":"POST","path":"/api/v1/groups/{name}/rollout/keep"},
  getGroupsNameUndo: {"method":"GET","path":"/api/v1/groups/{name}/undo","takesIndex":true},
  postGroupsNameRollback: {"method":"POST","path":"/api/v1/groups/{name}/rollback"},
  getGroupsNameRevisionsRevisionCourse: {"method":"GET","path":"/api/v1/groups/{name}/revisions/{revision}/course","takesIndex":true},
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
  getRequestsIdDiff: {"method":"GET","path":"/api/v1/requests/{id}/diff","takesIndex":true},
  postRequestsIdSubmit: {"method":"POST","path":"/api/v1/requests/{id}/submit"},
  postRequestsIdApprove: {"method":"POST","path":"/api/v1/requests/{id}/approve"},
  postRequestsIdReject: {"method":"POST","path":"/api/v1/requests/{id}/reject"},
  postRequestsIdWithdraw: {"method":"POST","path":"/api/v1/requests/{id}/withdraw"},
  postRequestsIdPublish: {"method":"POST","path":"/api/v1/requests/{id}/publish"},
  getWhoami: {"method":"GET","path":"/api/v1/whoami","takesIndex":true},
  getSeal: {"method":"GET","path":"/api/v1/seal","takesIndex":true},
  postSealKeys: {"method":"POST","path":"/api/v1/seal/keys","happensAgain":true},
  deleteSealKeysId: {"method":"DELETE","path":"/api/v1/seal/keys/{id}"},
  postSealRenewal: {"method":"POST","path":"/api/v1/seal/renewal"},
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
