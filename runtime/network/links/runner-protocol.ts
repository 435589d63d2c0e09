import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import type { ArgoStatus, Delivery } from '../../../actors/domain/delivery.ts'
import {
  CHANGE_ACTIONS,
  type ChangeCounts,
  type Diagnostic,
  type EngineName,
  type EngineOptions,
  ENGINES,
  NOTE_KINDS,
  type OperationFlags,
  type PlanNote,
  type ResourceChange,
  TERRAFORM_BINARIES,
} from '../../../actors/domain/engine-plan.ts'
import type { ValueKey } from '../../lib/sealing/value-key.ts'
import { MessageFields } from './message-fields.ts'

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
export const DIAGNOSTIC_LENGTH_MAX = 2_000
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
const TEXT_LENGTH_MAX = 2_048
/** The maximum time that a `Date` can represent. */
const TIME_MS_MAX = 8.64e15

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
  /** Marks a `preview` as a drift check, which yields to other tasks. Older runners treat it as a normal preview. */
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

export interface PlanResult {
  readonly is: 'planned'
  readonly counts: ChangeCounts
  readonly changes: readonly ResourceChange[]
  /** The engine's human-readable plan. */
  readonly text: string
  readonly notes?: readonly PlanNote[]
  /** Without the prefix. Omitted if the engine cannot determine them before the apply. */
  readonly outputNames?: readonly string[]
  /** Those of `outputNames` that keep their value. Omitted if the engine cannot determine that. */
  readonly stableOutputs?: readonly string[]
  /** `changes` and `notes` before redaction, as encrypted JSON, for rules. Omitted if nothing was redacted. */
  readonly unmasked?: string
}

export type TaskResult =
  | PlanResult
  /** The plan was applied, even if empty. `outputs` is a CBOR map whose sensitive values are sealed. */
  | { readonly is: 'done'; readonly outputs: Uint8Array }
  /** The apply has pushed `deliver.branch`. The runner keeps the plan, to apply it again after the merge. */
  | { readonly is: 'proposed' }
  | { readonly is: 'merged' }
  | { readonly is: 'failed'; readonly diagnostics: readonly Diagnostic[] }
  /**
   * The apply was interrupted. The changes in `unknown` may or may not have happened. The state reflects all others.
   */
  | { readonly is: 'cut-off'; readonly unknown: readonly ResourceChange[] }

export function failedByOutage(result: TaskResult): boolean {
  return result.is === 'failed' && result.diagnostics.some(({ isOutage }) => isOutage)
}

export interface Progress {
  readonly t: 'progress'
  readonly task: string
  readonly path: string
  /** The task's log so far, with secrets redacted. */
  readonly log: readonly string[]
  /** The engine's encrypted state, if central may not have it yet. */
  readonly state?: string
  /** The runner's state is too large to copy. */
  readonly isStateTooLarge?: boolean
  /** The encrypted files that runs wrote next to the module. Empty if there are none. */
  readonly kept?: string
  readonly delivery?: Delivery
  readonly result?: TaskResult
}

export type ToRunner =
  | { readonly t: 'task'; readonly task: Task }
  | { readonly t: 'stop'; readonly task: string }
export type FromRunner =
  /** A runner without `delivers` predates `deliver`, and would apply such an operation directly. */
  | {
      readonly t: 'engines'
      readonly engines: readonly EngineName[]
      readonly delivers?: boolean
      readonly features?: readonly RunnerFeature[]
    }
  | Progress

export function encodeRunnerMessage(message: ToRunner | FromRunner): Uint8Array {
  return encodeCanonical(message as unknown as CborValue)
}

/** Does not validate the message, because a runner already trusts central to run anything. */
export function decodeToRunner(bytes: Uint8Array): ToRunner {
  return decodeCbor(bytes) as unknown as ToRunner
}

/** Returns undefined for a message from a later version. Throws `KONOR_LINK_MALFORMED`. */
export function decodeFromRunner(bytes: Uint8Array): FromRunner | undefined {
  const fields = new MessageFields(decodeCbor(bytes), '')
  const t = fields.text('t', TEXT_LENGTH_MAX)
  if (t === 'engines') {
    const named = fields.list('engines', 64, item => item)
    const features = fields.has('features') ? fields.list('features', 64, item => item) : []
    return {
      t,
      engines: ENGINES.filter(name => named.includes(name)),
      ...(fields.has('delivers') && { delivers: fields.boolean('delivers') }),
      ...(features.length > 0 && { features: RUNNER_FEATURES.filter(name => features.includes(name)) }),
    }
  }
  if (t !== 'progress') return undefined
  return {
    t,
    task: fields.text('task', TEXT_LENGTH_MAX),
    path: fields.text('path', TEXT_LENGTH_MAX),
    log: fields.textList('log', LOG_LINES_MAX, 'line', LOG_LINE_LENGTH_MAX),
    ...(fields.has('state') && { state: fields.text('state', STATE_LENGTH_MAX) }),
    ...(fields.has('isStateTooLarge') && { isStateTooLarge: fields.boolean('isStateTooLarge') }),
    ...(fields.has('kept') && { kept: fields.text('kept', KEPT_LENGTH_MAX) }),
    ...(fields.has('delivery') && { delivery: fields.map('delivery', decodeDelivery) }),
    ...(fields.has('result') && { result: fields.map('result', decodeResult) }),
  }
}

function decodeResult(fields: MessageFields): TaskResult {
  const is = fields.oneOf('is', ['planned', 'done', 'proposed', 'merged', 'failed', 'cut-off'])
  switch (is) {
    case 'planned':
      return {
        is,
        counts: fields.map('counts', counts => ({
          add: counts.integer('add'),
          change: counts.integer('change'),
          replace: counts.integer('replace'),
          destroy: counts.integer('destroy'),
        })),
        changes: fields.maps('changes', PLAN_CHANGES_MAX, decodeChange),
        text: fields.text('text', PLAN_TEXT_LENGTH_MAX),
        ...(fields.has('notes') && { notes: fields.maps('notes', PLAN_NOTES_MAX, decodeNote) }),
        ...(fields.has('outputNames') && {
          outputNames: fields.textList('outputNames', OUTPUT_NAMES_MAX, 'name', TEXT_LENGTH_MAX),
        }),
        ...(fields.has('stableOutputs') && {
          stableOutputs: fields.textList('stableOutputs', OUTPUT_NAMES_MAX, 'name', TEXT_LENGTH_MAX),
        }),
        ...(fields.has('unmasked') && { unmasked: fields.text('unmasked', STATE_LENGTH_MAX) }),
      }
    case 'done':
      return { is, outputs: fields.bytes('outputs', OUTPUTS_BYTES_MAX) }
    case 'proposed':
    case 'merged':
      return { is }
    case 'failed':
      return { is, diagnostics: fields.maps('diagnostics', DIAGNOSTICS_MAX, decodeDiagnostic) }
    case 'cut-off':
      return { is, unknown: fields.maps('unknown', PLAN_CHANGES_MAX, decodeChange) }
  }
}

function decodeChange(fields: MessageFields): ResourceChange {
  return {
    address: fields.text('address', DIAGNOSTIC_LENGTH_MAX),
    action: fields.oneOf('action', CHANGE_ACTIONS),
    ...textsOf(fields, ['why']),
  }
}

function decodeNote(fields: MessageFields): PlanNote {
  const kind = fields.text('kind', TEXT_LENGTH_MAX)
  return {
    kind: NOTE_KINDS.find(known => known === kind) ?? 'warning',
    text: fields.text('text', DIAGNOSTIC_LENGTH_MAX),
    ...textsOf(fields, ['address']),
    ...(fields.has('needsApproval') && fields.boolean('needsApproval') && { needsApproval: true as const }),
  }
}

function decodeDiagnostic(fields: MessageFields): Diagnostic {
  return {
    summary: fields.text('summary', DIAGNOSTIC_LENGTH_MAX),
    ...textsOf(fields, ['detail', 'address', 'file']),
    ...(fields.has('line') && { line: fields.integer('line') }),
    ...(fields.has('isConflict') && fields.boolean('isConflict') && { isConflict: true as const }),
    ...(fields.has('isOutage') && fields.boolean('isOutage') && { isOutage: true as const }),
  }
}

function decodeDelivery(fields: MessageFields): Delivery {
  const text = (name: string): string => fields.text(name, TEXT_LENGTH_MAX)
  return {
    source: text('source'),
    url: text('url'),
    branch: text('branch'),
    folder: text('folder'),
    ...textsOf(fields, ['commit']),
    ...(fields.has('argocd') && { argocd: fields.map('argocd', decodeArgo) }),
    ...(fields.has('proposal') && {
      proposal: fields.map('proposal', proposal => ({
        branch: proposal.text('branch', TEXT_LENGTH_MAX),
        ...textsOf(proposal, ['problem']),
      })),
    }),
  }
}

function decodeArgo(fields: MessageFields): ArgoStatus {
  const text = (name: string): string => fields.text(name, DIAGNOSTIC_LENGTH_MAX)
  return {
    application: text('application'),
    sync: text('sync'),
    health: text('health'),
    ...textsOf(fields, ['revision', 'message']),
    seenAtMs: fields.integer('seenAtMs', 0, TIME_MS_MAX),
  }
}

function textsOf<Name extends string>(fields: MessageFields, names: readonly Name[]) {
  const present = names.filter(name => fields.has(name))
  return Object.fromEntries(present.map(name => [name, fields.text(name, DIAGNOSTIC_LENGTH_MAX)])) as Partial<
    Record<Name, string>
  >
}
