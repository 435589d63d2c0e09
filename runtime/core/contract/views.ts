import type { NodeLabels } from '../../../actors/vocabulary/node-labels.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { ProcessPresence } from '../../../actors/vocabulary/counts.ts'
import type { Pins, Revision } from '../../../actors/vocabulary/revision.ts'
import type { DeploymentOutcome } from './deployment-views.ts'
import type { JobBlocker } from './job-blocker.ts'
import type { ProcessView } from './process-view.ts'
import type { VersionSkew } from './version-skew.ts'

/** The views that REST returns and the CLI prints. Times are ISO 8601 UTC. */

export type JobState = 'accepted' | 'queued' | 'running' | 'paused' | 'succeeded' | 'failed' | 'cancelled'

export interface StepView {
  readonly id: string
  readonly kind: string
  readonly target: string
  readonly state: 'pending' | 'running' | 'paused' | 'succeeded' | 'failed' | 'cancelled'
  readonly attempts: number
  readonly nextAt?: string
  readonly error?: { readonly code: string; readonly message: string }
}

export interface GroupOutcome {
  readonly group: string
  readonly revision: Revision | null
  /** The rolled-back revision, if `revision` is the one that replaced it. */
  readonly undone?: Revision
  readonly outcome: 'pending' | 'committed' | 'rolled-back' | 'aborted' | 'unchanged' | 'failed'
  readonly reason?: string
}

export interface JobView {
  readonly id: string
  readonly kind: string
  readonly summary?: string
  readonly state: JobState
  readonly reason?: string
  /** The job continues only after a resume, a promote or a thaw. */
  readonly needsPerson?: true
  readonly blockedBy?: JobBlocker
  readonly supersededBy?: string
  readonly plan: { readonly digest: Digest | null; readonly steps: readonly StepView[] }
  readonly groups: readonly GroupOutcome[]
  /** Omitted if the job has no deployments. */
  readonly deployments?: readonly DeploymentOutcome[]
  readonly createdAt: string
  readonly finishedAt?: string
  readonly by: string
  /** The caller's change message. */
  readonly message?: string
  readonly traceId?: string
  /** `TIMELINE-SEQ` of the record that accepted it. */
  readonly index: string
  /** Warnings about probable mistakes. Returned only in the response to the write. */
  readonly warnings?: readonly string[]
}

/** Groups that run a version of a path other than the head. */
export interface RunningView {
  readonly version: number
  readonly groups: readonly string[]
}

export interface KeyView {
  readonly path: string
  readonly key: string
  readonly value: CborValue
  readonly version: number
  readonly updatedAt: string
  readonly by: string
  /** Omitted if every group runs this value. `value` is omitted if that version lacks the key. */
  readonly running?: readonly (RunningView & { readonly value?: CborValue })[]
  /** Why the value should be changed. */
  readonly warning?: string
}

export interface PathView {
  readonly path: string
  readonly version: number
  readonly labels: Readonly<Record<string, string>>
  readonly entries: Readonly<Record<string, CborValue>>
  readonly updatedAt: string
  readonly by: string
  /** Omitted if every group runs this version. */
  readonly running?: readonly RunningView[]
  /**
   * With `running`, the versions that groups run or are about to run, newest first. An edit starts from one of them.
   */
  readonly startsFrom?: readonly RunningView[]
  /** For a head in a Namespace, the required approvals and the path of its schema. */
  readonly rules?: { readonly approvals: number; readonly schema?: string }
  /** Maps keys to the reason why their values should be changed. Omitted if empty. */
  readonly warnings?: Readonly<Record<string, string>>
}

export interface EntryDiff {
  readonly key: string
  readonly op: 'added' | 'changed' | 'removed'
  readonly before?: CborValue
  readonly after?: CborValue
  /** The path whose value is effective after the change. */
  readonly from?: string
  /** For a sealed value in a path's history, true if only the ciphertext changed. */
  readonly resealed?: boolean
}

export interface HistoryView {
  readonly path: string
  readonly version: number
  readonly digest: Digest
  readonly keys: number
  readonly sizeBytes: number
  readonly deleted: boolean
  readonly at: string
  readonly by: string
  readonly job: string
  /** With `changes`, the first few of the `changed` keys. Absent if the previous version is no longer retained. */
  readonly changes?: readonly EntryDiff[]
  readonly changed?: number
  /** With `changes`, the change message while its job is retained. */
  readonly message?: string
  /** With `changes`, the job's outcome while it is retained. */
  readonly outcome?: Pick<JobView, 'state' | 'reason' | 'groups'>
}

export interface HeldView {
  readonly path: string
  readonly pinned: number | null
  readonly head: number
  /** The job that may still roll out the head. Omitted if a user must change or retry it. */
  readonly job?: string
}

export interface RevisionView {
  readonly revision: Revision
  readonly digest: Digest
  readonly at: string
  readonly pins: Pins
  readonly outcome?: string
  readonly kind?: string
  /** The revision whose content it restores. */
  readonly restores?: Revision
  readonly job?: string
  readonly by?: string
  /** Why it was rolled back. */
  readonly reason?: string
}

/** A change that a group does not run, with its outcome and reason if known. */
export interface RolledBackView {
  readonly job: string
  readonly outcome: GroupOutcome['outcome']
  readonly revision?: Revision
  readonly reason?: string
}

export interface GroupView {
  readonly name: string
  readonly sets: readonly string[]
  readonly policy: string
  readonly labels: Readonly<Record<string, string>>
  readonly state: 'steady' | 'rolling' | 'paused' | 'degraded'
  readonly reason?: string
  readonly committed: RevisionView | null
  readonly candidate?: RevisionView
  readonly previous?: RevisionView
  readonly held: readonly HeldView[]
  /** The group's newest change, if it was rolled back or failed. */
  readonly wentBack?: RolledBackView
  readonly rollout?: RolloutView
  /** A sentence that describes since when a freeze has blocked this group's rollouts. */
  readonly frozen?: string
  readonly counts: {
    /** All nodes of the group, including absent ones. */
    readonly nodes: number
    readonly live: number
    /** Nodes whose agent serves the committed revision. */
    readonly has: number
    /** Nodes where at least one process acknowledged it. */
    readonly applied: number
    /** Nodes with a known process that reads the group. */
    readonly programs: number
    /** Absent nodes, which are excluded from the other counts until they reconnect. Omitted if 0. */
    readonly absent?: number
  }
  /** How long a node may be offline before it is absent. */
  readonly absentAfter?: string
  /** The owning Namespace, from `metadata.namespace`. */
  readonly namespace?: string
  /** `spec.nodes` and `spec.nodesOf`. */
  readonly selector?: NodeLabels
  /** The processes that each node should run. */
  readonly processes?: readonly string[]
}

/** The nodes that a gradual rollout has reached so far. */
export interface WaveView {
  readonly index: number
  readonly of: number
  /** `10%`, `3 nodes` or `zone=eu-1`. */
  readonly target: string
  readonly nodes: number
  /** Nodes whose agent serves the revision. */
  readonly has: number
  /** Nodes where at least one process acknowledged it. Equals `has` if agents decide. */
  readonly applied: number
  readonly failed: number
}

export interface RolloutView {
  readonly revision: Revision
  readonly state: string
  readonly policy: string
  /** Whose acknowledgements count. `agents` only if no process reads the group on any node. */
  readonly by: 'programs' | 'agents'
  readonly phase: string
  readonly job: string
  readonly counts: Readonly<Record<string, number>>
  readonly reason?: string
  readonly wave?: WaveView
  /** A sentence for display. */
  readonly waitsFor?: string
  /** The rollout continues only after a resume, a promote or a thaw. */
  readonly needsPerson?: true
  /** Why its policy is not verified. */
  readonly unproved?: string
  readonly startedAt: string
  /** When it automatically continues or times out. */
  readonly until?: string
  /** The same as `until`. */
  readonly deadlineAt?: string
}

export type Liveness = 'alive' | 'suspect' | 'offline' | 'left'

export interface GroupNodeView {
  readonly node: string
  /** How the node joined the group. A node that joined by token stays regardless of the selector. */
  readonly via?: 'token' | 'labels'
  readonly liveness: Liveness
  readonly staged: Revision | null
  readonly active: Revision | null
  readonly digest: Digest | null
  readonly activation: number
  readonly stale: boolean
  readonly absent?: boolean
  /** A drained node is not counted and stays on its current revision. */
  readonly draining?: boolean
  /** False while a rollout in progress has not reached this node. */
  readonly offered?: boolean
  /** A control node, which stays on its current revision for comparison with the canary nodes. */
  readonly control?: boolean
  readonly progress?: { readonly revision: Revision; readonly phase: string; readonly reason?: string }
  readonly fallback?: { readonly from: Revision; readonly reason: string }
  readonly processes: readonly ProcessView[]
  /** Whether the processes that read the group run on the node. Older agents count them without naming them. */
  readonly programs: ProcessPresence
  readonly since: string
}

export interface NodeView {
  readonly name: string
  readonly id: string
  readonly lifecycle: 'joining' | 'syncing' | 'operating' | 'reacting' | 'draining' | 'left'
  readonly liveness: Liveness
  readonly since: string
  readonly labels: Readonly<Record<string, string>>
  /** The token labels among `labels`, which group selectors match. The agent reports the others itself. */
  readonly bound?: NodeLabels
  readonly platform: Readonly<Record<string, string>>
  /** Central removes the node after it stops. */
  readonly ephemeral?: true
  /** The agent's `--name`, if it differs. A node retains the name that it joined with. */
  readonly refusedName?: string
  /** The agent's version at its last hello. Omitted before the first. */
  readonly version?: string
  /** How that compares to the responding central's version. Omitted if equal, and in a historical state. */
  readonly versionSkew?: VersionSkew
  readonly groups: readonly {
    readonly group: string
    readonly via?: GroupNodeView['via']
    readonly staged: Revision | null
    readonly active: Revision | null
    readonly digest: Digest | null
    readonly stale: boolean
  }[]
  readonly processes: readonly (ProcessView & { readonly group: string })[]
}

export interface TokenView {
  readonly id: string
  readonly group?: string
  readonly binds?: NodeLabels
  readonly state: 'active' | 'exhausted' | 'revoked' | 'expired' | 'invalid'
  /** Why it is `invalid`. */
  readonly reason?: string
  readonly uses: number
  readonly used: number
  /** Its nodes are removed after they stop, and `used` counts only existing ones. */
  readonly ephemeral?: true
  /** The most recent nodes that joined with it and still exist, newest first. Omitted if empty. */
  readonly nodes?: readonly string[]
  readonly expiresAt: string
  readonly createdAt: string
  readonly by: string
}

export interface PolicyView {
  readonly name: string
  readonly uses: string
  readonly with: Readonly<Record<string, CborValue>>
  readonly digest: Digest
  /** The statechart as data, for drawing. */
  readonly machine: CborValue
  readonly builtIn: boolean
  /** For a built-in policy, a one-sentence description and the JSON Schema of `with`. */
  readonly summary?: string
  readonly options?: Readonly<Record<string, CborValue>>
  /** The reason to use it although the model checker found a counterexample. */
  readonly unverified?: string
  /** Why the check was incomplete, although it found no counterexample. */
  readonly bounded?: string
  readonly source?: FromSource
  /** The owning Namespace, from `metadata.namespace`. */
  readonly namespace?: string
}

/** The `source` field in the view of a document or policy that a source owns. */
export interface FromSource {
  readonly name: string
  readonly file: string
  /** The commit that last changed it. A plain folder has none. */
  readonly commit?: string
}

/** A plain document: the fields of its `spec` plus central's metadata. */
export interface DocumentView {
  readonly name?: string
  /** Replaces `name` for kinds that are identified by path. */
  readonly path?: string
  readonly labels: Readonly<Record<string, string>>
  readonly version: number
  readonly updatedAt: string
  readonly by: string
  readonly [field: string]: CborValue | undefined
}

export interface EffectiveView {
  readonly group: string
  readonly revision: Revision | null
  readonly digest: Digest | null
  readonly entries: Readonly<Record<string, CborValue>>
  /** Maps each key to the path whose value won. */
  readonly from: Readonly<Record<string, string>>
}

export interface AuditView {
  /** `TIMELINE-SEQ.K`. */
  readonly id: string
  /** The epoch of the central that wrote it. */
  readonly epoch: number
  readonly at: string
  readonly actor: string
  readonly action: string
  readonly resource: string
  readonly outcome: 'accepted' | 'refused'
  readonly code?: string
  readonly detail: Readonly<Record<string, CborValue>>
  readonly traceId?: string
  /** The caller's IP address. */
  readonly ip?: string
  /** The caller's change message. */
  readonly message?: string
}

/** One public event. `id` is `TIMELINE-SEQ.K`, where K counts the events of one record. */
export interface EventView {
  readonly id: string
  readonly type: string
  readonly at: string
  readonly address: string
  readonly data: Readonly<Record<string, CborValue>>
}

export interface PageRequest {
  readonly limit: number
  readonly cursor?: string
}

/** A request for a page of journal history, newest first. */
export interface HistoryRequest extends PageRequest {
  /** The newest record to include in the first page. Defaults to the newest record. */
  readonly atSeq?: number
}

export interface Page<Item> {
  readonly items: readonly Item[]
  readonly next: string | null
}
