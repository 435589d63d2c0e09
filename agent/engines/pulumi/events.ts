import type {
  ChangeAction,
  Diagnostic,
  PlanNote,
  ResourceChange,
} from '../../../actors/domain/engine-plan.ts'
import { type EnginePlan, tryParseJson, tailDiagnostic, type LogLine } from '../engine.ts'

// The types below are the subset of Pulumi's engine events that this file reads. Pulumi masks secrets in events.

interface Step {
  readonly op: string
  readonly urn: string
  readonly old?: StepState | null
  readonly new?: StepState | null
  /** The fields that force a replacement. */
  readonly keys?: readonly string[]
  readonly diffs?: readonly string[]
}

interface StepState {
  readonly urn?: string
  readonly custom?: boolean
  readonly retainOnDelete?: boolean
  readonly outputs?: Readonly<Record<string, unknown>> | null
  readonly inputs?: Readonly<Record<string, unknown>>
}

interface EngineEvent {
  readonly resourcePreEvent?: { readonly metadata: Step }
  readonly resOutputsEvent?: { readonly metadata: Step }
  readonly resOpFailedEvent?: { readonly metadata: Step }
  readonly diagnosticEvent?: { readonly urn?: string; readonly message: string; readonly severity: string }
  readonly cancelEvent?: object
}

/** The key and value with which Pulumi marks an object as a secret. */
export const SECRET_MARK = ['4dabf18193072939515e22adb298388d', '1b47061264138c4ac30d75fd1eb44270'] as const
/** Pulumi's placeholder for a value that is unknown until the apply. */
const UNKNOWN = '04da6b54-80e4-46f7-96ec-b56ff0331ba9'
const VALUE_LENGTH_MAX = 200

/** Null for a step that changes no real resource, or that is part of a `replace`. */
const ACTIONS: Readonly<Record<string, ChangeAction | null>> = {
  create: 'add',
  import: null,
  update: 'change',
  replace: 'replace',
  delete: 'destroy',
  'delete-replaced': 'destroy',
  'create-replacement': null,
  'import-replacement': null,
  'read-replacement': null,
  'discard-replaced': null,
  'remove-pending-replace': null,
  discard: null,
  read: null,
  refresh: null,
  same: null,
}

/** Converts `urn:pulumi:STACK::PROJECT::PARENT$TYPE::NAME` to an address such as `aws:rds/instance:Instance::main`. */
export function addressOf(urn: string): string {
  const [, , types = '', ...name] = urn.split('::')
  return [types.split('$').at(-1), ...name].join('::')
}

/** The stack, components and providers exist only in the state. */
export function isRealResource(urn: string, isCustom: boolean | undefined): boolean {
  return isCustom === true && !addressOf(urn).startsWith('pulumi:providers:')
}

export interface Preview extends Pick<EnginePlan, 'changes' | 'text' | 'outputNames'> {
  readonly notes: readonly PlanNote[]
}

export function parsePlan(lines: readonly string[]): Preview {
  const events = parseEvents(lines)
  const steps = events.flatMap(event => event.resourcePreEvent?.metadata ?? [])
  const replaced = new Set(steps.filter(({ op }) => op === 'replace').map(({ urn }) => urn))
  const planned = steps
    .filter(({ op, urn }) => op !== 'delete-replaced' || !replaced.has(urn))
    .flatMap(step => {
      const change = changeOf(step)
      return change === undefined ? [] : [{ step, change }]
    })
  const text = planned.flatMap(({ step, change: { action, address, why } }) => [
    `${action} ${address}${why ? ` (${why})` : ''}`,
    ...fieldsOf(step, action),
  ])
  const outputs = events
    .flatMap(event => event.resOutputsEvent?.metadata ?? [])
    .findLast(({ op, urn }) => op !== 'refresh' && isStack(urn))?.new?.outputs
  const notes = [...steps.flatMap(step => noteOf(step) ?? []), ...events.flatMap(one => warningOf(one) ?? [])]
  return {
    changes: planned.map(({ change }) => change),
    text: text.join('\n'),
    notes: [...new Map(notes.map(note => [note.text, note])).values()],
    ...(outputs && { outputNames: Object.keys(outputs) }),
  }
}

function isStack(urn: string): boolean {
  return addressOf(urn).startsWith('pulumi:pulumi:Stack::')
}

function isForgotten({ op, old }: Step): boolean {
  return op === 'delete' && old?.retainOnDelete === true
}

function noteOf(step: Step): PlanNote | undefined {
  const { op, urn, old, new: wanted } = step
  if (!isRealResource(urn, (wanted ?? old)?.custom)) return undefined
  const address = addressOf(urn)
  if (op === 'import' || op === 'import-replacement')
    return { kind: 'import', address, text: `${address} already exists and is imported into the state.` }
  if (isForgotten(step))
    return { kind: 'forget', address, text: `${address} is removed from the state but not deleted.` }
  const before = old?.urn && addressOf(old.urn)
  return before && before !== address
    ? { kind: 'move', address, text: `${before} is renamed to ${address} in the state.` }
    : undefined
}

function warningOf({ diagnosticEvent: diagnostic }: EngineEvent): PlanNote | undefined {
  if (diagnostic?.severity !== 'warning') return undefined
  const message = diagnostic.message
    .replaceAll(/\s+/g, ' ')
    .replace(/^warning: /i, '')
    .trim()
  const address = diagnostic.urn && !isStack(diagnostic.urn) && addressOf(diagnostic.urn)
  return { kind: 'warning', text: address ? `${address}: ${message}` : message, ...(address && { address }) }
}

function changeOf(step: Step): ResourceChange | undefined {
  // An unknown operation from a newer Pulumi version counts as a destroy, so a user has to review it.
  const { [step.op]: action = 'destroy' } = ACTIONS
  if (action === null || isForgotten(step) || !isRealResource(step.urn, (step.new ?? step.old)?.custom))
    return undefined
  const why =
    action === 'replace' && step.keys?.length && `${step.keys.join(', ')} cannot be changed in place`
  return { address: addressOf(step.urn), action, ...(why && { why }) }
}

function fieldsOf({ old, new: wanted, diffs }: Step, action: ChangeAction): readonly string[] {
  if (action === 'destroy') return []
  const names = (action === 'add' ? Object.keys(wanted?.inputs ?? {}) : (diffs ?? [])).filter(
    name => !name.startsWith('__'),
  )
  return names.map(name => {
    const before = action === 'add' ? '' : `${formatValue(old?.inputs?.[name])} -> `
    return `    ${name}: ${before}${formatValue(wanted?.inputs?.[name])}`
  })
}

/** Omits a long value instead of truncating it, because a truncated secret would escape redaction. */
function formatValue(value: unknown): string {
  const text = JSON.stringify(value ?? null, (_, inner: unknown) =>
    inner === UNKNOWN
      ? '(known after apply)'
      : Object(inner)[SECRET_MARK[0]] === SECRET_MARK[1]
        ? '(sensitive)'
        : inner,
  )
  return text.length > VALUE_LENGTH_MAX ? `(${text.length} characters)` : text
}

export function logLineOf(line: string): LogLine | undefined {
  const event = parseEvent(line)
  if (event === undefined) return line.trim() === '' ? undefined : { text: line, isFree: true }
  const {
    resourcePreEvent: started,
    resOutputsEvent: done,
    resOpFailedEvent: failed,
    diagnosticEvent: diagnostic,
  } = event
  // Errors are reported with the result.
  if (diagnostic !== undefined)
    return ['debug', 'error'].includes(diagnostic.severity) || diagnostic.message.trim() === ''
      ? undefined
      : { text: diagnostic.message.trim().replaceAll(/\s*\n\s*/g, ' | '), isFree: true }
  const step = (started ?? done ?? failed)?.metadata
  if (step === undefined || ['same', 'refresh', 'replace'].includes(step.op)) return undefined
  if (!isRealResource(step.urn, (step.new ?? step.old)?.custom)) return undefined
  return {
    text: `${addressOf(step.urn)}: ${step.op} ${started ? 'started' : done ? 'finished' : 'failed'}`,
    isFree: false,
  }
}

/** Whether Pulumi finished its steps or never started one. The exit code does not distinguish a crash from an error. */
export function hasEndedSteps(lines: readonly string[]): boolean {
  const events = parseEvents(lines)
  return events.some(event => event.cancelEvent) || !events.some(event => event.resourcePreEvent)
}

export function parseDiagnostics(
  lines: readonly string[],
  command: string,
  code: number,
): readonly Diagnostic[] {
  const errors = parseEvents(lines).flatMap(({ diagnosticEvent: diagnostic }): Diagnostic[] => {
    if (diagnostic?.severity !== 'error') return []
    const [summary = '', ...rest] = diagnostic.message
      .trim()
      .replace(/^error: /i, '')
      .split('\n')
    const address = diagnostic.urn && !isStack(diagnostic.urn) && addressOf(diagnostic.urn)
    const detail = rest.join('\n').trim()
    return [{ summary, ...(detail && { detail }), ...(address && { address }) }]
  })
  const specific = errors.filter(({ summary }) => !/^(update|preview|destroy) failed$/.test(summary))
  if (specific.length > 0) return specific
  const messages = lines.flatMap(line => {
    const read = logLineOf(line)
    return read?.isFree === true ? [read.text] : []
  })
  return [tailDiagnostic(`pulumi ${command} exited with code ${code}`, messages.join('\n'))]
}

function parseEvents(lines: readonly string[]): readonly EngineEvent[] {
  return lines.flatMap(line => parseEvent(line) ?? [])
}

function parseEvent(line: string): EngineEvent | undefined {
  // An event that a kill has truncated must not be treated as plain text.
  return line.startsWith('{"sequence"') ? ((tryParseJson(line) as EngineEvent | undefined) ?? {}) : undefined
}
