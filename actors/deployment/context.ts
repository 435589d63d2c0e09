import type { CborValue } from '../domain/canonical/cbor-value.ts'
import type { Digest } from '../domain/canonical/digest.ts'
import type { Delivery } from '../domain/delivery.ts'
import type {
  ChangeCounts,
  Diagnostic,
  EngineName,
  EngineOptions,
  OperationFlags,
  PlanNote,
  ResourceChange,
} from '../domain/engine-plan.ts'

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
export interface OutputReference {
  readonly path: string
  readonly output: string
  /** The location of the reference within the values. */
  readonly at: readonly (string | number)[]
  /** The team in `share` that allowed the reference. Absent if the author needed none. */
  readonly via?: string
}

/** The resolved values of an operation, once the outputs that it references exist. */
export interface Resolution extends Pick<DeploymentOperation, 'values' | 'inputs'> {
  readonly given: Digest
  readonly sealed: readonly SealedOutput[]
}

/** A sensitive output of another deployment, as stored in its ConfigSet. */
export interface SealedOutput extends Pick<OutputReference, 'path' | 'output'> {
  readonly text: string
}

/** A sealed blob, and the value key that sealed it. */
export interface SealedCopy {
  readonly digest: Digest
  readonly keyId: string
}

/** The stored request for a deployment operation, with everything that was resolved at acceptance. */
export interface DeploymentOperation {
  /** The jobs that wait for the operation. An identical request joins the existing one. */
  readonly jobs: readonly string[]
  readonly by: string
  /** `repair` corrects drift, which `change` only reports. `push` only replaces the engine state. */
  readonly to: 'change' | 'repair' | 'destroy' | 'push'
  /** Since fold version 13, as are `state` and `push`. */
  readonly flags?: OperationFlags
  /** The engine state to push, or the initial state for a first operation. */
  readonly state?: SealedCopy
  /** For `destroy`: skips the engine, so the resources may continue to exist. Since fold version 11. */
  readonly isForgetting?: true
  readonly spec: DeploymentSpec
  readonly labels: Readonly<Record<string, string>>
  /** `digest` identifies the blob with that version's form and files. */
  readonly offer: { readonly version: number; readonly digest: Digest }
  readonly engine: EngineName
  readonly module: string
  /** Stored here because two engine choices of an offer may differ only in their options. */
  readonly options?: EngineOptions
  /** The group whose agents may run the operation. Null means any runner. */
  readonly runners: string | null
  /** `spec.with` merged with the form's defaults. Once `given` is set, only references to sealed outputs remain. */
  readonly values: Readonly<Record<string, CborValue>>
  /** Digest of the engine's inputs: offer, module and values. */
  readonly inputs: Digest
  /** Digest of the request and the document. Resolving references does not change it. */
  readonly digest: Digest
  /** Absent if the values contain no references. */
  readonly needs?: readonly OutputReference[]
  /** Digest of the outputs that resolved the references. */
  readonly given?: Digest
  /** For an automatic operation, the digest of the changed outputs that triggered it. */
  readonly follows?: Digest
  /** An upgrade chose the version. The deployment's `turn` receives the outcome. */
  readonly isUpgrade?: true
  /** For an upgrade operation, the caller that started the upgrade. `by` remains the document's author. */
  readonly askedBy?: string
  /** The callers behind a retry or an automatic operation. Defaults to `askedBy` or `by`. */
  readonly orderedBy?: readonly string[]
  /** From the offer version, without the prefix. */
  readonly urgentOutputs?: readonly string[]
  /** The reason for `--urgent`, which makes every output urgent. */
  readonly urgentMessage?: string
}

/** The runner that a task was assigned to. */
export interface Assignment {
  readonly node: string
  readonly groups: readonly string[]
  /** The task's offer version and the record that declared it. The offer retains only its newest versions. */
  readonly offer?: { readonly digest: Digest; readonly seq: number }
}

export interface DeploymentTask {
  readonly id: string
  /** `watch` waits for the merge of a pushed branch, and changes nothing. */
  readonly do: 'plan' | 'apply' | 'watch'
  /** The runner may have received the task. Until then, the task has no side effects. */
  readonly isAssigned: boolean
  /** The caller that aborted the task while it may have been running. */
  readonly abortedBy: string | null
  /** The runner has been unreachable for longer than the lease. */
  readonly isLost: boolean
}

/** What a plan may do to the published outputs, and on whose authority. */
export interface PlannedOutputs {
  /** The published keys that the apply may change or remove. */
  readonly changing: readonly string[]
  /** The callers that ordered the plan, and those that it inherits. */
  readonly sponsors: readonly string[]
  /** The outputs may be an urgent change. */
  readonly isUrgent?: true
  readonly urgentMessage?: string
  /** A digest of the referenced outputs, by the path of their deployment. */
  readonly inputs?: Readonly<Record<string, Digest>>
}

/** How many notes a `StoredEnginePlan` has. The plan's blob has all of them. */
export const NOTES_KEPT_MAX = 10

export interface StoredEnginePlan {
  readonly task: string
  /** The blob with all changes and the engine's raw output. */
  readonly digest: Digest
  readonly counts: ChangeCounts
  /** The first few changes, destructive ones first. */
  readonly changes: readonly ResourceChange[]
  /** The first few notes. Notes that need approval come first. */
  readonly notes?: readonly PlanNote[]
  /** The value key that sealed the unmasked addresses in the plan's blob. */
  readonly keyId?: string
  /** Outputs in use that the apply may remove. */
  readonly withdraws?: readonly string[]
  /** Absent for a drift check, and before fold version 29. */
  readonly outputs?: PlannedOutputs
  /** The number of approvals that the Namespace required at plan time, and the approvers so far. */
  readonly needed: number
  readonly approvals: readonly string[]
}

export interface DeploymentProblem {
  /** `stopped` means that an apply was aborted partway. */
  readonly is: 'failed' | 'stopped' | 'drifted' | 'conflict'
  readonly reason: string
  readonly diagnostics: readonly Diagnostic[]
}

/**
 * The state of one deployment and its current operation.
 *
 * Invariants:
 * - `order` is set in `planning`, `paused`, `applying` and `merging`, optional in `unknown`, and null in `idle`.
 * - `next` is set only in `applying`. In other states, a newer operation replaces the older one immediately.
 * - `task` is set only in `planning`, `applying` and `merging`. An `apply` task applies `plan` on its runner.
 * - `doubts` is non-empty if and only if the state is `unknown`. Only a user clears it.
 * - While `touched` is null, no real resources exist and any runner qualifies.
 */
export interface DeploymentContext {
  readonly path: string
  /** The job that created the deployment. */
  readonly born: string
  /** The latest job for the deployment. */
  readonly job: string
  /** The operation that the document declares. Never a `destroy`. */
  readonly declared: DeploymentOperation
  readonly isDeleting: boolean
  /** The current operation. */
  readonly order: DeploymentOperation | null
  readonly next: DeploymentOperation | null
  /** The last operation whose apply was assigned to a runner. Its module and values match the engine state. */
  readonly touched: DeploymentOperation | null
  /** The last successful operation, and the last different one before it. */
  readonly applied: DeploymentOperation | null
  readonly previous: DeploymentOperation | null
  /** Includes the runner's groups. Only a node that shares one of them may receive the engine state next. */
  readonly runner: Assignment | null
  readonly lease: number
  readonly tasks: number
  readonly task: DeploymentTask | null
  readonly plan: StoredEnginePlan | null
  /** Number of interrupted applies of the current operation. */
  readonly cuts: number
  /** Central's copy of the engine's state. */
  readonly state: SealedCopy | null
  /** The node and lease of a newer state that was too large to copy. */
  readonly newerState?: { readonly on: string; readonly lease: number } | null
  /** An operation used `--adopt`. Nothing reads it, but released records must fold to the same state. */
  readonly hasAdopted?: true
  /** Central's copy of the files that runs wrote to the module's directory. */
  readonly kept?: SealedCopy | null
  /** Outputs in use that the last apply did not return, although its plan did not announce their removal. */
  readonly missingOutputs?: readonly string[]
  /** Set from the start of an apply until one succeeds. Its sponsors include the approvers. */
  readonly unfinished?: PlannedOutputs | null
  /** The current problem, or null if the deployment is healthy. */
  readonly trouble: DeploymentProblem | null
  /** Changes that may or may not have been applied. */
  readonly doubts: readonly ResourceChange[]
  readonly outputs: PublishedOutputs
  /**
   * The most recent sealed outputs passed to the engine. Its state may still contain them, and a later plan would
   * print them.
   */
  readonly sealed?: readonly SealedOutput[]
  /** When an engine last confirmed that the resources match the desired state. */
  readonly seenAtMs: number | null
  /** When a drift check last found drift. Since fold version 11, as is `unlooked`. */
  readonly driftSeenAtMs?: number
  /**
   * Since when drift checks have failed, and the latest reason. This does not imply that the resources are unhealthy.
   */
  readonly unlooked?: { readonly sinceMs: number; readonly why: string } | null
  /** Set if the offer has `deliver`. */
  readonly delivery?: Delivery
  /** The plan that a runner took with it while it waited for a merge. Its approvals cover the next plan. */
  readonly lostPlan?: StoredEnginePlan | null
  /** Set while `task` repeats a plan or an apply that could not reach its Git host. */
  readonly outage?: {
    readonly why: string
    readonly failures: number
    readonly sinceMs: number
    readonly failedAtMs: number
  } | null
}

/** Returns whether the operation waits for the merge of its branch. Its task then occupies no runner. */
export function awaitsMerge({ task }: Pick<DeploymentContext, 'task'>): boolean {
  return task?.do === 'watch'
}

/** Returns whether a runner works on the deployment, or is about to. */
export function needsRunner(context: DeploymentContext | undefined): boolean {
  return context !== undefined && context.task !== null && !awaitsMerge(context)
}

/** The outputs that a deployment last published. */
export interface PublishedOutputs {
  /** Entries of the ConfigSet at the deployment's path. */
  readonly keys: readonly string[]
  /** A short digest per output, which dependent deployments use to detect changes. Since fold version 9. */
  readonly marks?: Readonly<Record<string, string>>
  /** Groups whose ConfigSet list was extended with that path. */
  readonly layered: readonly string[]
  /** The job that rolls out the outputs. */
  readonly job: string | null
  /** The sponsors of the last apply that changed an output. */
  readonly sponsors?: readonly string[]
  /** As in the applied plan. */
  readonly inputs?: PlannedOutputs['inputs']
}

export type DeploymentEvent =
  /** Requests an operation. */
  | { readonly type: 'ORDER'; readonly order: DeploymentOperation }
  | ({ readonly type: 'ASSIGN' } & Assignment)
  | ({ readonly type: 'RESOLVED' } & Resolution)
  | { readonly type: 'MIRRORED'; readonly state: SealedCopy }
  | { readonly type: 'KEPT'; readonly kept: SealedCopy | null }
  | { readonly type: 'UNMIRRORED' }
  | { readonly type: 'PUSHED' }
  | { readonly type: 'OUTPUTS_MISSING'; readonly keys: readonly string[] }
  | { readonly type: 'DELIVERED'; readonly delivery: Delivery }
  /** The apply has pushed `deliver.branch`, and needs its merge to continue. */
  | { readonly type: 'PROPOSED' }
  | { readonly type: 'MERGED' }
  | { readonly type: 'PLANNED'; readonly plan: StoredEnginePlan }
  /** `refused` explains why the outputs could not become a ConfigSet version. */
  | { readonly type: 'DONE'; readonly outputs: PublishedOutputs; readonly refused: string | null }
  | { readonly type: 'FAILED'; readonly diagnostics: readonly Diagnostic[] }
  /** The task failed because of an outage of its Git host, and is repeated later. Since fold version 33. */
  | { readonly type: 'POSTPONED'; readonly diagnostics: readonly Diagnostic[] }
  /** An apply was interrupted. `unknown` lists the changes that it may have made. */
  | { readonly type: 'CUT_OFF'; readonly unknown: readonly ResourceChange[] }
  | { readonly type: 'LOST' }
  /** The result of a drift check. `plan` is null if there is no drift. `for` is absent before fold version 11. */
  | { readonly type: 'LOOKED'; readonly plan: StoredEnginePlan | null; readonly for?: 'diff' | 'watch' }
  /** A drift check failed. */
  | { readonly type: 'UNLOOKED'; readonly why: string }
  | { readonly type: 'APPROVE' | 'PROMOTE'; readonly by: string }
  /** `job` limits the abort to that job's operation. `isGentle` lets a running apply finish. */
  | { readonly type: 'ABORT'; readonly by: string; readonly job?: string; readonly isGentle?: boolean }

declare module '../domain/instruction.ts' {
  interface Events {
    readonly stack: DeploymentEvent
  }
  interface Inputs {
    readonly stack: { readonly path: string; readonly order: DeploymentOperation }
  }
}

/** Returns the callers that ordered or approved a plan, including those that it inherits. */
export function sponsorsOf({ outputs, approvals }: StoredEnginePlan): readonly string[] {
  return [...new Set([...(outputs?.sponsors ?? []), ...approvals])]
}

export function totalChanges({ add, change, replace, destroy }: ChangeCounts): number {
  return add + change + replace + destroy
}
