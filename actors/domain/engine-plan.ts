import type { CborValue } from './canonical/cbor-value.ts'
import type { DeliveryOptions } from './delivery.ts'
import { DIAGNOSTIC_LENGTH_MAX } from './message-bounds.ts'
import * as wire from './wire.ts'

/** The provisioning tools, by the names that offers and `konor agent --engine` use. */
export const ENGINES = [
  'terraform',
  'script',
  'helm',
  'kubernetes',
  'crossplane',
  'pulumi',
  'ansible',
] as const
export type EngineName = (typeof ENGINES)[number]

/** The engines that work on a Kubernetes cluster. */
export const CLUSTER_ENGINES: readonly EngineName[] = ['helm', 'kubernetes', 'crossplane']

/** An offer's options for its engine. See docs/guides/platform/kubernetes-engines.md. */
export type EngineOptions = {
  readonly namespace?: string
  readonly outputs?: Readonly<Record<string, string>>
  readonly ready?: readonly string[]
  readonly timeout?: string
  readonly deliver?: DeliveryOptions
  /** Fixed values. Central merges them over the values of the form. */
  readonly values?: Readonly<Record<string, CborValue>>
  readonly binary?: (typeof TERRAFORM_BINARIES)[number]
}

/** In order of preference. */
export const TERRAFORM_BINARIES = ['tofu', 'terraform'] as const

/** The executables in a `script` engine module. */
export const SCRIPT_PROGRAMS = ['plan', 'apply', 'destroy', 'outputs'] as const

export const CHANGE_ACTIONS = ['add', 'change', 'replace', 'destroy'] as const
export type ChangeAction = (typeof CHANGE_ACTIONS)[number]

const diagnosticString = wire.text(DIAGNOSTIC_LENGTH_MAX)

/** What an engine's plan does to one resource. */
export const resourceChangeShape = wire.struct({
  /** The engine's resource address, such as `aws_db_instance.main`. */
  address: diagnosticString,
  action: wire.oneOf(...CHANGE_ACTIONS),
  /** Why the resource is replaced or destroyed, if the engine reports it. */
  why: wire.optional(diagnosticString),
})
export type ResourceChange = wire.Of<typeof resourceChangeShape>

export const NOTE_KINDS = ['warning', 'import', 'move', 'forget', 'hook', 'outputs'] as const

/** A fact about a plan that a reviewer needs and that the counts do not show. */
export const planNoteShape = wire.struct({
  /**
   * `forget` removes the resource from the state without destroying it. `hook` runs during the apply. `outputs` names
   * the groups and the pace of the outputs.
   */
  kind: wire.mapped(wire.known(...NOTE_KINDS), kind => kind ?? 'warning'),
  /** One self-contained sentence. */
  text: diagnosticString,
  address: wire.optional(diagnosticString),
  /** The plan waits for approval, like a destructive plan. */
  needsApproval: wire.flag,
})
export type PlanNote = wire.Of<typeof planNoteShape>

/** Flags of `konor deploy` that apply to one operation. The Deployment document does not store them. */
export interface OperationFlags {
  /** Addresses of resources to destroy and create again. */
  readonly replace?: readonly string[]
  /** Take over fields that another Kubernetes field manager owns. */
  readonly forceConflicts?: true
  /** The name of an existing Helm release. The engine state retains it for later operations. */
  readonly adopt?: string
}

export const changeCountsShape = wire.struct({
  add: wire.count,
  change: wire.count,
  replace: wire.count,
  destroy: wire.count,
})
export type ChangeCounts = wire.Of<typeof changeCountsShape>

/** An error as the engine reported it. */
export const diagnosticShape = wire.struct({
  summary: diagnosticString,
  detail: wire.optional(diagnosticString),
  address: wire.optional(diagnosticString),
  file: wire.optional(diagnosticString),
  line: wire.optional(wire.count),
  /** Another writer changed the files that a delivery would write. A user must resolve the conflict. */
  isConflict: wire.flag,
  /** A delivery could not reach its Git host. The same step may succeed later. */
  isOutage: wire.flag,
})
export type Diagnostic = wire.Of<typeof diagnosticShape>

/** Returns whether the change destroys an existing resource. */
export function isDestructive({ action }: ResourceChange): boolean {
  return action === 'replace' || action === 'destroy'
}

export function countChanges(changes: readonly ResourceChange[]): ChangeCounts {
  const count = (action: ChangeAction): number => changes.filter(one => one.action === action).length
  return { add: count('add'), change: count('change'), replace: count('replace'), destroy: count('destroy') }
}

/**
 * Formats changes as `replace db.main (size cannot be changed in place), destroy db.old and 3 more`. `total` includes
 * changes that are not listed.
 */
export function changesText(changes: readonly ResourceChange[], total = changes.length): string {
  const named = changes
    .slice(0, 5)
    .map(({ action, address, why }) => `${action} ${address}${why ? ` (${why})` : ''}`)
  return total > named.length ? `${named.join(', ')} and ${total - named.length} more` : named.join(', ')
}

export function noteText({ kind, text, needsApproval }: PlanNote): string {
  return `${kind}${needsApproval ? ' (needs approval)' : ''}: ${text}`
}

/** Formats a diagnostic on one line: `main.tf:12: db.main: SUMMARY: DETAIL`. */
export function diagnosticText({ file, line, address, summary, detail }: Diagnostic): string {
  const place = file === undefined || line === undefined ? file : `${file}:${line}`
  return [place, address, summary, detail].filter(Boolean).join(': ').replaceAll(/\s+/g, ' ').trim()
}

/** Returns true if a note describes a change, instead of only commenting on the plan. */
export function isChangeNote({ kind }: Pick<PlanNote, 'kind'>): boolean {
  return kind !== 'warning' && kind !== 'hook' && kind !== 'outputs'
}
