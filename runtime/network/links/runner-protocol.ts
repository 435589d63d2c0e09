import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { deliveryShape } from '../../../actors/domain/delivery.ts'
import {
  changeCountsShape,
  diagnosticShape,
  type EngineName,
  type EngineOptions,
  ENGINES,
  type OperationFlags,
  planNoteShape,
  resourceChangeShape,
  TERRAFORM_BINARIES,
} from '../../../actors/domain/engine-plan.ts'
import { RUNNER_TEXT_LENGTH_MAX } from '../../../actors/domain/message-bounds.ts'
import type { ValueKey } from '../../lib/sealing/value-key.ts'
import { decodeMessage, unknownMessage } from './decode-message.ts'
import * as wire from '../../../actors/domain/wire.ts'

// The protocol between central and a runner, carried in long messages.
//
// Both directions are level-triggered. On each new link, the runner lists its engines, central resends the open tasks,
// and the runner responds with the status of each. A task runs once, however often it is sent.

/** Maximum changes listed in a plan, destructive ones first. The counts include all changes. */
export const PLAN_CHANGES_MAX = 1_000
export const PLAN_NOTES_MAX = 1_000
export const OUTPUT_NAMES_MAX = 10_000
export const PLAN_TEXT_LENGTH_MAX = 512 * 1024
export const DIAGNOSTICS_MAX = 10
export const LOG_LINES_MAX = 2_000
export const LOG_LINE_LENGTH_MAX = 500
export const OUTPUTS_BYTES_MAX = 1024 * 1024
/** Maximum length of an engine's state, compressed and encrypted. */
export const STATE_LENGTH_MAX = 8 * 1024 * 1024
/** Maximum length of the files that runs wrote next to a module, compressed and encrypted. */
export const KEPT_LENGTH_MAX = 3 * 1024 * 1024
/** How many folders above its manifest an offer's files may be. */
export const OFFER_PARENT_DEPTH_MAX = 8
/**
 * Timeout for a plan and for reading outputs. An apply has none, because interrupting it leaves half-created
 * resources.
 */
export const PLAN_TIMEOUT_MS = 30 * 60_000
/** Engines or features of one runner. */
const NAMES_MAX = 64
const runnerText = wire.text(RUNNER_TEXT_LENGTH_MAX)

/**
 * `flags` means that the runner supports `Task.flags` and `Task.kept`. `deliver-templates` stands for `deliver.branch`,
 * `deliver.message` and `watch` tasks. The others are programs installed on the runner.
 */
export const RUNNER_FEATURES = ['flags', 'deliver-templates', ...TERRAFORM_BINARIES] as const
export type RunnerFeature = (typeof RUNNER_FEATURES)[number]

export interface Task {
  readonly id: string
  readonly path: string
  /** The job that first created the deployment. A deployment that is recreated after deletion gets a new value. */
  readonly born: string
  /**
   * Increases when the deployment moves to another runner. A runner's local state is valid only under the same lease.
   */
  readonly lease: number
  /** `preview` plans on a copy and has no side effects. `watch` waits for the merge of a pushed branch. */
  readonly do: 'plan' | 'apply' | 'preview' | 'watch'
  /** Marks a `preview` as a drift check, which yields to other tasks. */
  readonly isLook?: true
  /** For `apply` and `watch`, the task that created the plan. */
  readonly planTask: string | null
  readonly isDestroy: boolean
  /** No deployment of the offer has been applied. Its module may have been run manually so far. */
  readonly isOfferUnused?: true
  readonly engine: EngineName
  /** The module's folder within `files`, or an absolute path on the runner. */
  readonly module: string
  /** Identifies the offer version. Centrals before fold version 13 send neither this nor `modes` and `kept`. */
  readonly offerDigest?: string
  readonly options?: EngineOptions
  readonly flags?: OperationFlags
  /** Accompanies `options.deliver`. Omitted if that source is no longer a target. */
  readonly target?: Target
  readonly files: Readonly<Record<string, Uint8Array>>
  readonly modes?: Readonly<Record<string, string>>
  readonly values: Readonly<Record<string, CborValue>>
  /** The values that are sealed outputs of other deployments. Centrals before fold version 9 send none. */
  readonly secrets?: readonly CborValue[]
  /** Prepended to each output name. */
  readonly prefix: string
  /** Central's encrypted copy of the engine's state. */
  readonly state: string | null
  /** Central's encrypted copy of the files that earlier runs wrote next to the module. */
  readonly kept?: string
  /** Keys that decrypt those copies. The last one encrypts. */
  readonly stateKeys: readonly ValueKey[]
  /** Encrypts sensitive outputs as entries of the ConfigSet at `path`. */
  readonly outputKey: ValueKey
}

/** The branch that a task delivers to. */
export interface Target {
  readonly url: string
  readonly branch: string
  /** The repository folder that contains all deliveries. */
  readonly path: string
  /** The job of the operation. */
  readonly job: string
  /** A user requested a retry, so the plan may propose to overwrite changes by others. */
  readonly isRepair: boolean
  /** An upgrade or a changed output triggered the operation, not a user. */
  readonly isAutomatic?: true
  /** The job's `--message`, if the offer has `deliver.message`. */
  readonly message?: string
}

const planResultShape = wire.struct({
  is: wire.oneOf('planned'),
  counts: changeCountsShape,
  changes: wire.list(PLAN_CHANGES_MAX, resourceChangeShape),
  /** The engine's human-readable plan. */
  text: wire.text(PLAN_TEXT_LENGTH_MAX),
  notes: wire.optional(wire.list(PLAN_NOTES_MAX, planNoteShape)),
  /** Without the prefix. Omitted if the engine cannot determine them before the apply. */
  outputNames: wire.optional(wire.list(OUTPUT_NAMES_MAX, runnerText)),
  /** Those of `outputNames` that keep their value. Omitted if the engine cannot determine that. */
  stableOutputs: wire.optional(wire.list(OUTPUT_NAMES_MAX, runnerText)),
  /** `changes` and `notes` before redaction, as encrypted JSON, for rules. Omitted if nothing was redacted. */
  unmasked: wire.optional(wire.text(STATE_LENGTH_MAX)),
})
export type PlanResult = wire.Of<typeof planResultShape>

const taskResultShape = wire.union('is', [
  planResultShape,
  // The plan was applied, even if empty. `outputs` is a CBOR map whose sensitive values are sealed.
  wire.struct({ is: wire.oneOf('done'), outputs: wire.bytes(OUTPUTS_BYTES_MAX) }),
  // The apply has pushed `deliver.branch`. The runner keeps the plan, to apply it again after the merge.
  wire.struct({ is: wire.oneOf('proposed') }),
  wire.struct({ is: wire.oneOf('merged') }),
  wire.struct({ is: wire.oneOf('failed'), diagnostics: wire.list(DIAGNOSTICS_MAX, diagnosticShape) }),
  // The apply was interrupted. The changes in `unknown` may or may not have happened. The state reflects all others.
  wire.struct({ is: wire.oneOf('cut-off'), unknown: wire.list(PLAN_CHANGES_MAX, resourceChangeShape) }),
])
export type TaskResult = wire.Of<typeof taskResultShape>

export function failedByOutage(result: TaskResult): boolean {
  return result.is === 'failed' && result.diagnostics.some(({ isOutage }) => isOutage)
}

const progressShape = wire.struct({
  t: wire.oneOf('progress'),
  task: runnerText,
  path: runnerText,
  /** The task's log so far, with secrets redacted. */
  log: wire.list(LOG_LINES_MAX, wire.text(LOG_LINE_LENGTH_MAX)),
  /** The engine's encrypted state, if central may not have it yet. */
  state: wire.optional(wire.text(STATE_LENGTH_MAX)),
  /** The runner's state is too large to copy. */
  isStateTooLarge: wire.optional(wire.boolean),
  /** The encrypted files that runs wrote next to the module. Empty if there are none. */
  kept: wire.optional(wire.text(KEPT_LENGTH_MAX)),
  delivery: wire.optional(deliveryShape),
  result: wire.optional(taskResultShape),
})
export type Progress = wire.Of<typeof progressShape>

export type ToRunner =
  | { readonly t: 'task'; readonly task: Task }
  | { readonly t: 'stop'; readonly task: string }

const enginesShape = wire.struct({
  t: wire.oneOf('engines'),
  engines: wire.list(NAMES_MAX, wire.known(...ENGINES)),
  /** Always true. A central of 0.9.0 reads it. */
  delivers: wire.optional(wire.boolean),
  features: wire.optional(wire.list(NAMES_MAX, wire.known(...RUNNER_FEATURES))),
})

const fromRunnerShape = wire.union('t', [enginesShape, progressShape], unknownMessage)
export type FromRunner = NonNullable<wire.Of<typeof fromRunnerShape>>

export function encodeRunnerMessage(message: ToRunner | FromRunner): Uint8Array {
  return encodeCanonical(message as unknown as CborValue)
}

/** Does not validate the message, because a runner already trusts central to run anything. */
export function decodeToRunner(bytes: Uint8Array): ToRunner {
  return decodeCbor(bytes) as unknown as ToRunner
}

/** Returns undefined for a message from a later version. Throws `KONOR_LINK_MALFORMED`. */
export function decodeFromRunner(bytes: Uint8Array): FromRunner | undefined {
  return decodeMessage(bytes, fromRunnerShape)
}
