import type { CborValue } from '../vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../vocabulary/canonical/digest.ts'
import type { Delivery } from '../vocabulary/delivery.ts'
import type {
  ChangeCounts,
  Diagnostic,
  EngineName,
  EngineOptions,
  OrderFlags,
  PlanNote,
  ResourceChange,
} from '../vocabulary/engine-plan.ts'

/** The `spec` of a Deployment. */
export interface DeploymentSpec {
  readonly uses: string
  readonly version?: number
  readonly with?: Readonly<Record<string, CborValue>>
  readonly for?: readonly string[]
  readonly share?: readonly string[]
  readonly prefix?: string
  readonly upgrade?: 'first' | 'never'
}

/** One `{ $output: "PATH#NAME" }` among the values of an order. */
export interface Need {
  readonly path: string
  readonly output: string
  /** Where it stands among the values. */
  readonly at: readonly (string | number)[]
  /** The team of `share` that allowed it; left out where the author needed none. */
  readonly via?: string
}

/** What an order gets when the outputs that it needs are there. */
export interface Resolution extends Pick<Order, 'values' | 'inputs'> {
  readonly given: Digest
  readonly sealed: readonly SealedOutput[]
}

/** A sensitive output of another deployment, as its ConfigSet held it. */
export interface SealedOutput extends Pick<Need, 'path' | 'output'> {
  readonly text: string
}

/** A sealed blob, and the value key that sealed it. */
export interface SealedCopy {
  readonly digest: Digest
  readonly keyId: string
}

/** What somebody wants of a deployment, with all that was looked up when it was accepted. */
export interface Order {
  /** The jobs that wait for it: the same order again joins the first. */
  readonly jobs: readonly string[]
  readonly by: string
  /** `repair` puts drift right, which `change` only reports. `push` only replaces the engine state. */
  readonly to: 'change' | 'repair' | 'destroy' | 'push'
  /** Since fold version 13, as are `state` and `push`. */
  readonly flags?: OrderFlags
  /** The engine state to push, or the one that a first order starts from. */
  readonly state?: SealedCopy
  /** Of `destroy`: no engine is asked, and what was made may live on. Since fold version 11. */
  readonly isForgetting?: true
  readonly spec: DeploymentSpec
  readonly labels: Readonly<Record<string, string>>
  /** `digest` names the blob with that version's form and files. */
  readonly offer: { readonly version: number; readonly digest: Digest }
  readonly engine: EngineName
  readonly module: string
  /** Kept here, since two choices of an offer may differ in nothing else. */
  readonly options?: EngineOptions
  /** The group whose agents may run it; null: any. */
  readonly runners: string | null
  /** `spec.with`, and the defaults of the form. Once `given` is set, only references to sealed outputs are left. */
  readonly values: Readonly<Record<string, CborValue>>
  /** Over what the engine gets: offer, module and values. */
  readonly inputs: Digest
  /** Over what was ordered and the document. It stays when references are resolved. */
  readonly digest: Digest
  /** Left out where it refers to nothing. */
  readonly needs?: readonly Need[]
  /** Over the outputs that its references were resolved with. */
  readonly given?: Digest
  /** Of an order that nobody typed: the digest over the changed outputs that it was placed for. */
  readonly follows?: Digest
  /** An upgrade chose its version. The turn of the deployment is told how it ends. */
  readonly isUpgrade?: true
  /** Of an order that an upgrade placed: who asked for that. `by` stays the author of the document. */
  readonly askedBy?: string
}

/** The runner that a task was given to. */
export interface Assignment {
  readonly node: string
  readonly groups: readonly string[]
  /** The task's offer version and the record that declared it. The offer itself keeps only its newest versions. */
  readonly offer?: { readonly digest: Digest; readonly seq: number }
}

/** What a runner is to do. */
export interface StackTask {
  readonly id: string
  readonly do: 'plan' | 'apply'
  /** The runner may have heard of it. Until then nothing can have happened. */
  readonly isAssigned: boolean
  /** Who aborted it while it may be under way. */
  readonly abortedBy: string | null
  /** Its runner has been away for longer than the lease. */
  readonly isLost: boolean
}

export interface StackPlan {
  readonly task: string
  /** Names the blob with all changes and the engine's own text. */
  readonly digest: Digest
  readonly counts: ChangeCounts
  /** The first few, losses first. */
  readonly changes: readonly ResourceChange[]
  /** The first few. Those that need approval come first. */
  readonly notes?: readonly PlanNote[]
  /** The value key that sealed the unmasked addresses in its blob. */
  readonly keyId?: string
  /** Outputs in use that the apply may remove. */
  readonly withdraws?: readonly string[]
  /** Approvals that its namespace asked for when it was made, and who gave one. */
  readonly needed: number
  readonly approvals: readonly string[]
}

export interface Trouble {
  /** `stopped`: an apply was aborted half way. */
  readonly is: 'failed' | 'stopped' | 'drifted' | 'conflict'
  readonly reason: string
  readonly diagnostics: readonly Diagnostic[]
}

/**
 * What exists of one deployment, and what is being done about it.
 *
 * Invariants:
 * - `order` is set in `planning`, `paused` and `applying`, may be in `unknown`, and is null in `idle`.
 * - `next` is set in `applying` alone: anywhere else a newer order takes the place of the older one at once.
 * - `task` is set in `planning` and `applying` alone. An `apply` is that of `plan`, on the runner that made it.
 * - `doubts` is not empty exactly in `unknown`, and only a person empties it.
 * - While `touched` is null nothing exists in the world, and any runner will do.
 */
export interface StackContext {
  readonly path: string
  /** The job that first ordered it. */
  readonly born: string
  /** The newest job that was about it. */
  readonly job: string
  /** What its document says; never an order to destroy. */
  readonly declared: Order
  readonly isDeleting: boolean
  readonly order: Order | null
  readonly next: Order | null
  /** The last order whose apply went to a runner: its module and values fit the state. */
  readonly touched: Order | null
  /** The last order that succeeded, and the last one before it that was another. */
  readonly applied: Order | null
  readonly previous: Order | null
  /** With the groups that it was in: only a node that shares one is trusted with the state after it. */
  readonly runner: Assignment | null
  readonly lease: number
  readonly tasks: number
  readonly task: StackTask | null
  readonly plan: StackPlan | null
  /** Applies of this order that were cut off. */
  readonly cuts: number
  /** Central's copy of the engine's state. */
  readonly state: SealedCopy | null
  /** The node and lease of a newer state, which was too large to copy. */
  readonly newerState?: { readonly on: string; readonly lease: number } | null
  /** An order had `--adopt`. Its state then holds a release name that an older runner would ignore. */
  readonly hasAdopted?: true
  /** Central's copy of the files that runs have written beside the module. */
  readonly kept?: SealedCopy | null
  /** Outputs in use that the last apply did not return, although its plan did not announce that. */
  readonly missingOutputs?: readonly string[]
  readonly trouble: Trouble | null
  /** Changes of which nobody knows whether they happened. */
  readonly doubts: readonly ResourceChange[]
  readonly outputs: GivenOut
  /** The newest that it was ever given. Its state may still hold them, and a later plan would print them. */
  readonly sealed?: readonly SealedOutput[]
  /** When an engine last said that all is as ordered. */
  readonly seenAtMs: number | null
  /** When a look last found drift. Since fold version 11, as is `unlooked`. */
  readonly driftSeenAtMs?: number
  /** Looks have failed since then, the last one for this reason. It says nothing of the thing itself. */
  readonly unlooked?: { readonly sinceMs: number; readonly why: string } | null
  /** Of one whose offer has `deliver`. */
  readonly delivery?: Delivery
}

/** What a deployment gave out last. */
export interface GivenOut {
  /** Entries of the ConfigSet at its path. */
  readonly keys: readonly string[]
  /** A short digest of each, by which deployments that refer to one notice a change. Since fold version 9. */
  readonly marks?: Readonly<Record<string, string>>
  /** Groups to whose ConfigSets that path was added. */
  readonly layered: readonly string[]
  /** The job that rolls them out. */
  readonly job: string | null
}

export type StackEvent =
  | { readonly type: 'ORDER'; readonly order: Order }
  | ({ readonly type: 'ASSIGN' } & Assignment)
  | ({ readonly type: 'RESOLVED' } & Resolution)
  | { readonly type: 'MIRRORED'; readonly state: SealedCopy }
  | { readonly type: 'KEPT'; readonly kept: SealedCopy | null }
  | { readonly type: 'UNMIRRORED' }
  | { readonly type: 'PUSHED' }
  | { readonly type: 'OUTPUTS_MISSING'; readonly keys: readonly string[] }
  | { readonly type: 'DELIVERED'; readonly delivery: Delivery }
  | { readonly type: 'PLANNED'; readonly plan: StackPlan }
  /** `refused`: why its outputs are no version of the ConfigSet. */
  | { readonly type: 'DONE'; readonly outputs: GivenOut; readonly refused: string | null }
  | { readonly type: 'FAILED'; readonly diagnostics: readonly Diagnostic[] }
  | { readonly type: 'CUT_OFF'; readonly unknown: readonly ResourceChange[] }
  | { readonly type: 'LOST' }
  /** A plan of what runs; null where it changes nothing. `for` is left out before fold version 11. */
  | { readonly type: 'LOOKED'; readonly plan: StackPlan | null; readonly for?: 'diff' | 'watch' }
  | { readonly type: 'UNLOOKED'; readonly why: string }
  | { readonly type: 'APPROVE' | 'PROMOTE'; readonly by: string }
  /** With `job`, only the order of that job. `isGentle` lets an apply go on that has begun. */
  | { readonly type: 'ABORT'; readonly by: string; readonly job?: string; readonly isGentle?: boolean }

export function totalOf({ add, change, replace, destroy }: ChangeCounts): number {
  return add + change + replace + destroy
}
