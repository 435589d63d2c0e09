import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCbor } from '../../../actors/vocabulary/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/vocabulary/canonical/encode-canonical.ts'
import type { ArgoSeen, Delivery } from '../../../actors/vocabulary/delivery.ts'
import {
  CHANGE_ACTIONS,
  type ChangeCounts,
  type Diagnostic,
  type EngineName,
  type EngineOptions,
  ENGINES,
  NOTE_KINDS,
  type OrderFlags,
  type PlanNote,
  type ResourceChange,
  TERRAFORM_BINARIES,
} from '../../../actors/vocabulary/engine-plan.ts'
import type { ValueKey } from '../../lib/sealing/value-key.ts'
import { MessageFields } from './message-fields.ts'

// What central and a runner, an agent with engines, say to each other. It travels as long messages.
//
// Both ways are level-triggered. On each new link the runner names its engines, central repeats the open tasks, and
// the runner answers each with where it stands. A task is done once, however often it is said.

/** Changes that a plan names, the losses first; the counts cover all. */
export const PLAN_CHANGES_MAX = 1_000
export const PLAN_NOTES_MAX = 1_000
export const OUTPUT_NAMES_MAX = 10_000
export const PLAN_TEXT_LENGTH_MAX = 512 * 1024
export const DIAGNOSTICS_MAX = 10
export const DIAGNOSTIC_LENGTH_MAX = 2_000
export const LOG_LINES_MAX = 2_000
export const LOG_LINE_LENGTH_MAX = 500
export const OUTPUTS_BYTES_MAX = 1024 * 1024
/** An engine's state, compressed and sealed. */
export const STATE_LENGTH_MAX = 8 * 1024 * 1024
/** The files that runs have written beside a module, compressed and sealed. */
export const KEPT_LENGTH_MAX = 3 * 1024 * 1024
/** How many folders above its manifest the files of an offer may lie. */
export const OFFER_CLIMBS_MAX = 8
/** For a plan, and for reading outputs. An apply has no limit: one that is cut off leaves half a database. */
export const PLAN_TIMEOUT_MS = 30 * 60_000
const TEXT_LENGTH_MAX = 2_048
/** The last time that a `Date` holds. */
const TIME_MS_MAX = 8.64e15

/** `flags`: the runner obeys `Task.flags` and `Task.kept`. The others are programs that the runner has installed. */
export const RUNNER_FEATURES = ['flags', ...TERRAFORM_BINARIES] as const
export type RunnerFeature = (typeof RUNNER_FEATURES)[number]

export interface Task {
  readonly id: string
  readonly path: string
  /** The job that first ordered it: a deployment that is ordered again after its deletion is another one. */
  readonly born: string
  /** Rises when the deployment moves to another runner. A runner's own state counts only under the same lease. */
  readonly lease: number
  /** `preview` plans on a copy, and leaves nothing. */
  readonly do: 'plan' | 'apply' | 'preview'
  /** Of a `preview` that nobody waits for: it takes no turn from other tasks. Older runners treat it as any preview. */
  readonly isLook?: true
  /** Of `apply`: the task that made the plan. */
  readonly planTask: string | null
  readonly isDestroy: boolean
  /** No deployment of the offer has been applied. Its module may have been run by hand until now. */
  readonly isOfferUnused?: true
  readonly engine: EngineName
  /** The folder of the module among `files`, or an absolute one on the runner. */
  readonly module: string
  /** Identifies the offer version. Centrals before fold version 13 send neither this nor `modes` and `kept`. */
  readonly offerDigest?: string
  readonly options?: EngineOptions
  readonly flags?: OrderFlags
  /** With `options.deliver`; left out where that source is no target any more. */
  readonly target?: Target
  readonly files: Readonly<Record<string, Uint8Array>>
  readonly modes?: Readonly<Record<string, string>>
  readonly values: Readonly<Record<string, CborValue>>
  /** Those of the values that are sealed outputs of other deployments. Centrals before fold version 9 send none. */
  readonly secrets?: readonly CborValue[]
  /** Stands before the name of each output. */
  readonly prefix: string
  /** Central's copy of the engine's state, sealed. */
  readonly state: string | null
  /** Central's copy of the files that earlier runs wrote beside the module, sealed. */
  readonly kept?: string
  /** They open those copies; the last one seals. */
  readonly stateKeys: readonly ValueKey[]
  /** Seals sensitive outputs, as entries of the ConfigSet at `path`. */
  readonly outputKey: ValueKey
}

/** The branch that a task delivers to. */
export interface Target {
  readonly url: string
  readonly branch: string
  /** The folder of the repository below which all deliveries lie. */
  readonly path: string
  /** The job of the order. */
  readonly job: string
  /** A person has asked for a retry: the plan may offer to overwrite what others have changed. */
  readonly isRepair: boolean
  /** An upgrade or a changed output has placed the order, not a person. */
  readonly isAutomatic?: true
}

export interface PlanResult {
  readonly is: 'planned'
  readonly counts: ChangeCounts
  readonly changes: readonly ResourceChange[]
  /** As the engine shows it to people. */
  readonly text: string
  readonly notes?: readonly PlanNote[]
  /** Without the prefix. Left out if the engine cannot tell before the apply. */
  readonly outputNames?: readonly string[]
  /** `changes` and `notes` before masking, as sealed JSON, for rules. Left out if masking changed nothing. */
  readonly unmasked?: string
}

export type TaskResult =
  | PlanResult
  /** It was applied; an empty plan too. `outputs` is a CBOR map, in which the sensitive ones are sealed. */
  | { readonly is: 'done'; readonly outputs: Uint8Array }
  | { readonly is: 'failed'; readonly diagnostics: readonly Diagnostic[] }
  /** The apply did not come to its end. Of `unknown` nobody knows whether they happened; all else is in the state. */
  | { readonly is: 'cut-off'; readonly unknown: readonly ResourceChange[] }

export interface Progress {
  readonly t: 'progress'
  readonly task: string
  readonly path: string
  /** All lines of the task so far, without secrets. */
  readonly log: readonly string[]
  /** The engine's state, sealed, where central may not have it yet. */
  readonly state?: string
  /** The runner's state is too large to copy. */
  readonly isStateTooLarge?: boolean
  /** The files that runs have written beside the module, sealed. Empty if there are none. */
  readonly kept?: string
  readonly delivery?: Delivery
  readonly result?: TaskResult
}

export type ToRunner =
  | { readonly t: 'task'; readonly task: Task }
  | { readonly t: 'stop'; readonly task: string }
export type FromRunner =
  /** A runner without `delivers` is older than `deliver`, and would apply such an order itself. */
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

/** A runner runs what central tells it to, so it has no reason to doubt the form. */
export function decodeToRunner(bytes: Uint8Array): ToRunner {
  return decodeCbor(bytes) as unknown as ToRunner
}

/** Undefined for a message of a later version. Throws `KONOR_LINK_MALFORMED`. */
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
    log: fields.list('log', LOG_LINES_MAX, (line, at) =>
      new MessageFields({ line }, at).text('line', LOG_LINE_LENGTH_MAX),
    ),
    ...(fields.has('state') && { state: fields.text('state', STATE_LENGTH_MAX) }),
    ...(fields.has('isStateTooLarge') && { isStateTooLarge: fields.boolean('isStateTooLarge') }),
    ...(fields.has('kept') && { kept: fields.text('kept', KEPT_LENGTH_MAX) }),
    ...(fields.has('delivery') && { delivery: fields.map('delivery', decodeDelivery) }),
    ...(fields.has('result') && { result: fields.map('result', decodeResult) }),
  }
}

function decodeResult(fields: MessageFields): TaskResult {
  const is = fields.oneOf('is', ['planned', 'done', 'failed', 'cut-off'])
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
        changes: fields.list('changes', PLAN_CHANGES_MAX, decodeChange),
        text: fields.text('text', PLAN_TEXT_LENGTH_MAX),
        ...(fields.has('notes') && { notes: fields.list('notes', PLAN_NOTES_MAX, decodeNote) }),
        ...(fields.has('outputNames') && {
          outputNames: fields.list('outputNames', OUTPUT_NAMES_MAX, (name, at) =>
            new MessageFields({ name }, at).text('name', TEXT_LENGTH_MAX),
          ),
        }),
        ...(fields.has('unmasked') && { unmasked: fields.text('unmasked', STATE_LENGTH_MAX) }),
      }
    case 'done':
      return { is, outputs: fields.bytes('outputs', OUTPUTS_BYTES_MAX) }
    case 'failed':
      return { is, diagnostics: fields.list('diagnostics', DIAGNOSTICS_MAX, decodeDiagnostic) }
    case 'cut-off':
      return { is, unknown: fields.list('unknown', PLAN_CHANGES_MAX, decodeChange) }
  }
}

function decodeChange(item: CborValue, at: string): ResourceChange {
  const fields = new MessageFields(item, at)
  return {
    address: fields.text('address', DIAGNOSTIC_LENGTH_MAX),
    action: fields.oneOf('action', CHANGE_ACTIONS),
    ...textsOf(fields, ['why']),
  }
}

function decodeNote(item: CborValue, at: string): PlanNote {
  const fields = new MessageFields(item, at)
  const kind = fields.text('kind', TEXT_LENGTH_MAX)
  return {
    kind: NOTE_KINDS.find(known => known === kind) ?? 'warning',
    text: fields.text('text', DIAGNOSTIC_LENGTH_MAX),
    ...textsOf(fields, ['address']),
    ...(fields.has('needsApproval') && fields.boolean('needsApproval') && { needsApproval: true as const }),
  }
}

function decodeDiagnostic(item: CborValue, at: string): Diagnostic {
  const fields = new MessageFields(item, at)
  return {
    summary: fields.text('summary', DIAGNOSTIC_LENGTH_MAX),
    ...textsOf(fields, ['detail', 'address', 'file']),
    ...(fields.has('line') && { line: fields.integer('line') }),
    ...(fields.has('isConflict') && fields.boolean('isConflict') && { isConflict: true as const }),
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
  }
}

function decodeArgo(fields: MessageFields): ArgoSeen {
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
  const there = names.filter(name => fields.has(name))
  return Object.fromEntries(there.map(name => [name, fields.text(name, DIAGNOSTIC_LENGTH_MAX)])) as Partial<
    Record<Name, string>
  >
}
