import type { NodeLabels } from '../../../actors/vocabulary/node-labels.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { ProgramsThere } from '../../../actors/vocabulary/counts.ts'
import type { Pins, Revision } from '../../../actors/vocabulary/revision.ts'
import type { DeploymentOutcome } from './deployment-views.ts'
import type { JobBlocker } from './job-blocker.ts'
import type { ProcessView } from './process-view.ts'
import type { VersionSkew } from './version-skew.ts'

/** The shapes that readers get: REST answers them, the CLI prints them. Times are ISO 8601 UTC. */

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
  /** The revision that went back, where `revision` is the one that came in its place. */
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
  /** It goes on only when somebody resumes or promotes it, or thaws the cluster. */
  readonly needsPerson?: true
  readonly blockedBy?: JobBlocker
  readonly supersededBy?: string
  readonly plan: { readonly digest: Digest | null; readonly steps: readonly StepView[] }
  readonly groups: readonly GroupOutcome[]
  /** Left out where it orders none. */
  readonly deployments?: readonly DeploymentOutcome[]
  readonly createdAt: string
  readonly finishedAt?: string
  readonly by: string
  /** Why it was asked for. */
  readonly message?: string
  readonly traceId?: string
  /** `TIMELINE-SEQ` of the record that accepted it. */
  readonly index: string
  /** What was accepted, and is likely a mistake: in the answer to the write, and nowhere else. */
  readonly warnings?: readonly string[]
}

/** Groups that run another version of a path than the declared one. */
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
  /** Left out where every group runs this value. `value` is left out where the key is not there. */
  readonly running?: readonly (RunningView & { readonly value?: CborValue })[]
  /** Why somebody should change it. */
  readonly warning?: string
}

export interface PathView {
  readonly path: string
  readonly version: number
  readonly labels: Readonly<Record<string, string>>
  readonly entries: Readonly<Record<string, CborValue>>
  readonly updatedAt: string
  readonly by: string
  /** Left out where every group runs this version. */
  readonly running?: readonly RunningView[]
  /** With `running`: the versions that groups run or are about to, the newest first. An edit starts from one. */
  readonly startsFrom?: readonly RunningView[]
  /** Of the head, in a namespace: the approvals that a change needs, and the path of the schema that it must fit. */
  readonly rules?: { readonly approvals: number; readonly schema?: string }
  /** Key → why somebody should change its value; left out where there is nothing to say. */
  readonly warnings?: Readonly<Record<string, string>>
}

export interface EntryDiff {
  readonly key: string
  readonly op: 'added' | 'changed' | 'removed'
  readonly before?: CborValue
  readonly after?: CborValue
  /** The path whose value is effective after the change. */
  readonly from?: string
  /** In the history of a path, of a value that is sealed now: whether it stayed, and only its seal is new. */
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
  /** With `changes`: what it changed, the first keys of `changed`; absent where the version before is gone. */
  readonly changes?: readonly EntryDiff[]
  readonly changed?: number
  /** With `changes`: why it was asked for, while its job is still known. */
  readonly message?: string
  /** With `changes`: what became of the job, while that is still known. */
  readonly outcome?: Pick<JobView, 'state' | 'reason' | 'groups'>
}

export interface HeldView {
  readonly path: string
  readonly pinned: number | null
  readonly head: number
  /** The job that may still bring the head; left out where somebody has to change or retry it. */
  readonly job?: string
}

export interface RevisionView {
  readonly revision: Revision
  readonly digest: Digest
  readonly at: string
  readonly pins: Pins
  readonly outcome?: string
  readonly kind?: string
  /** The revision whose content it put back. */
  readonly restores?: Revision
  readonly job?: string
  readonly by?: string
  /** Why it did not stay. */
  readonly reason?: string
}

/** A change that a group does not run: what became of it, and why, as far as that is known. */
export interface WentBackView {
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
  /** The newest change for the group, when it did not stay; left out otherwise. */
  readonly wentBack?: WentBackView
  readonly rollout?: RolloutView
  /** Since when a freeze holds up what rolls out or waits here, as a sentence. */
  readonly frozen?: string
  readonly counts: {
    /** All that belong to the group, absent ones too. */
    readonly nodes: number
    readonly live: number
    /** Nodes whose agent serves what is committed. */
    readonly has: number
    /** Nodes where at least one program said that it applied it. */
    readonly applied: number
    /** Nodes where a program is known that reads the group. */
    readonly programs: number
    /** Of the nodes those that are gone and counted nowhere until they return; left out for none. */
    readonly absent?: number
  }
  /** How long a node may be offline before it is absent. */
  readonly absentAfter?: string
  /** `metadata.namespace`: the Namespace that owns it. */
  readonly namespace?: string
  /** `spec.nodes` and `spec.nodesOf`. */
  readonly selector?: NodeLabels
  /** Programs that each node should run. */
  readonly processes?: readonly string[]
}

/** The nodes that a rollout has reached so far, where it does not go to all at once. */
export interface WaveView {
  readonly index: number
  readonly of: number
  /** `10%`, `3 nodes` or `zone=eu-1`. */
  readonly target: string
  readonly nodes: number
  /** Nodes whose agent serves it. */
  readonly has: number
  /** Nodes where at least one program said that it applied it; where agents decide, as many as `has`. */
  readonly applied: number
  readonly failed: number
}

export interface RolloutView {
  readonly revision: Revision
  readonly state: string
  readonly policy: string
  /** Whose word decides: that of programs, or of agents where no program reads the group on any node. */
  readonly by: 'programs' | 'agents'
  readonly phase: string
  readonly job: string
  readonly counts: Readonly<Record<string, number>>
  readonly reason?: string
  readonly wave?: WaveView
  /** A sentence for people. */
  readonly waitsFor?: string
  /** It goes on only when somebody resumes or promotes it, or thaws the cluster. */
  readonly needsPerson?: true
  /** Why its policy is not proved. */
  readonly unproved?: string
  readonly startedAt: string
  /** When it goes on, or gives up, by itself. */
  readonly until?: string
  /** The same as `until`. */
  readonly deadlineAt?: string
}

export type Liveness = 'alive' | 'suspect' | 'offline' | 'left'

export interface GroupNodeView {
  readonly node: string
  /** How it came to the group. With a token of the group it stays, whatever the selector says. */
  readonly via?: 'token' | 'labels'
  readonly liveness: Liveness
  readonly staged: Revision | null
  readonly active: Revision | null
  readonly digest: Digest | null
  readonly activation: number
  readonly stale: boolean
  readonly absent?: boolean
  /** Counted no more; it goes on with what it has. */
  readonly draining?: boolean
  /** False while something is rolled out and has not reached this node. */
  readonly offered?: boolean
  /** Keeps what it has, so that others are compared with it. */
  readonly control?: boolean
  readonly progress?: { readonly revision: Revision; readonly phase: string; readonly reason?: string }
  readonly fallback?: { readonly from: Revision; readonly reason: string }
  readonly processes: readonly ProcessView[]
  /** Whether the programs that read the group there run; agents of before name none, and still count them. */
  readonly programs: ProgramsThere
  readonly since: string
}

export interface NodeView {
  readonly name: string
  readonly id: string
  readonly lifecycle: 'joining' | 'syncing' | 'operating' | 'reacting' | 'draining' | 'left'
  readonly liveness: Liveness
  readonly since: string
  readonly labels: Readonly<Record<string, string>>
  /** Those of `labels` that tokens bound, and that groups select by; the others its agent claims. */
  readonly bound?: NodeLabels
  readonly platform: Readonly<Record<string, string>>
  /** It is forgotten when it ends. */
  readonly ephemeral?: true
  /** The `--name` that its agent runs with, where that is another: a node keeps the name that it joined with. */
  readonly refusedName?: string
  /** Of its agent, when it last said hello; left out before the first. */
  readonly version?: string
  /** How that stands to the version of the central that answers; left out for the same, and in a past state. */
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
  /** Its nodes are forgotten when they end, and `used` counts those that are there. */
  readonly ephemeral?: true
  /** The nodes that joined with it last and are still there, the newest first; left out for none. */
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
  /** Of a built-in one: what it does, in a sentence, and the JSON Schema of `with`. */
  readonly summary?: string
  readonly options?: Readonly<Record<string, CborValue>>
  /** Why it may be used although it was refuted. */
  readonly unverified?: string
  /** Why it is not proved, though nothing refuted it. */
  readonly bounded?: string
  readonly source?: FromSource
  /** `metadata.namespace`: the Namespace that owns it. */
  readonly namespace?: string
}

/** Where a document comes from: `source` in the view of a document or policy that a source owns. */
export interface FromSource {
  readonly name: string
  readonly file: string
  /** The commit that brought it as it is now; a plain folder has none. */
  readonly commit?: string
}

/** A plain document: the fields of its `spec`, and what central knows of it. */
export interface DocumentView {
  readonly name?: string
  /** Instead of a name, where its kind lies at paths. */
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
  /** Key → the path whose value won. */
  readonly from: Readonly<Record<string, string>>
}

export interface AuditView {
  /** `TIMELINE-SEQ.K`. */
  readonly id: string
  /** Of the central that wrote it. */
  readonly epoch: number
  readonly at: string
  readonly actor: string
  readonly action: string
  readonly resource: string
  readonly outcome: 'accepted' | 'refused'
  readonly code?: string
  readonly detail: Readonly<Record<string, CborValue>>
  readonly traceId?: string
  /** From where somebody asked. */
  readonly ip?: string
  /** Why they asked. */
  readonly message?: string
}

/** One public event. `id` is `TIMELINE-SEQ.K`: K counts the events of one record. */
export interface EventView {
  readonly id: string
  readonly type: string
  readonly at: string
  readonly address: string
  readonly data: Readonly<Record<string, CborValue>>
}

/** Which page of a list. */
export interface PageRequest {
  readonly limit: number
  readonly cursor?: string
}

/** A page of what the journal tells, newest first. */
export interface HistoryRequest extends PageRequest {
  /** The newest record that it may tell of, for the first page. Left out: the newest one there is. */
  readonly atSeq?: number
}

export interface Page<Item> {
  readonly items: readonly Item[]
  readonly next: string | null
}
