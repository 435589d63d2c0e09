import type {
  ChangeAction,
  Diagnostic,
  PlanNote,
  ResourceChange,
} from '../../../actors/vocabulary/engine-plan.ts'
import { type EnginePlan, jsonIn, lastWords, type LogLine } from '../engine.ts'

// The forms below are Pulumi's engine events, as far as they are read here. It masks the secrets in them.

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

/** The key by which Pulumi marks a secret among values, and what stands there. */
export const SECRET_MARK = ['4dabf18193072939515e22adb298388d', '1b47061264138c4ac30d75fd1eb44270'] as const
/** What stands for a value that only the apply will know. */
const UNKNOWN = '04da6b54-80e4-46f7-96ec-b56ff0331ba9'
const VALUE_LENGTH_MAX = 200

/** Null for a step that changes nothing in the world, or that is a part of a `replace`. */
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

/** `aws:rds/instance:Instance::main`, of `urn:pulumi:STACK::PROJECT::PARENT$TYPE::NAME`. */
export function addressOf(urn: string): string {
  const [, , types = '', ...name] = urn.split('::')
  return [types.split('$').at(-1), ...name].join('::')
}

/** The stack, components and providers exist in the state alone. */
export function isInWorld(urn: string, isCustom: boolean | undefined): boolean {
  return isCustom === true && !addressOf(urn).startsWith('pulumi:providers:')
}

export interface Previewed extends Pick<EnginePlan, 'changes' | 'text' | 'outputNames'> {
  readonly notes: readonly PlanNote[]
}

export function planIn(lines: readonly string[]): Previewed {
  const events = eventsIn(lines)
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
  if (!isInWorld(urn, (wanted ?? old)?.custom)) return undefined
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

function warningOf({ diagnosticEvent: said }: EngineEvent): PlanNote | undefined {
  if (said?.severity !== 'warning') return undefined
  const message = said.message
    .replaceAll(/\s+/g, ' ')
    .replace(/^warning: /i, '')
    .trim()
  const address = said.urn && !isStack(said.urn) && addressOf(said.urn)
  return { kind: 'warning', text: address ? `${address}: ${message}` : message, ...(address && { address }) }
}

function changeOf(step: Step): ResourceChange | undefined {
  // A step of a later version counts as a loss: a person looks at it then.
  const { [step.op]: action = 'destroy' } = ACTIONS
  if (action === null || isForgotten(step) || !isInWorld(step.urn, (step.new ?? step.old)?.custom))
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
    const before = action === 'add' ? '' : `${shown(old?.inputs?.[name])} -> `
    return `    ${name}: ${before}${shown(wanted?.inputs?.[name])}`
  })
}

/** A long value is left out whole: a secret that was cut in two would not be covered. */
function shown(value: unknown): string {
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
  const event = eventIn(line)
  if (event === undefined) return line.trim() === '' ? undefined : { text: line, isFree: true }
  const {
    resourcePreEvent: begun,
    resOutputsEvent: done,
    resOpFailedEvent: failed,
    diagnosticEvent: said,
  } = event
  // Errors come with the result.
  if (said !== undefined)
    return ['debug', 'error'].includes(said.severity) || said.message.trim() === ''
      ? undefined
      : { text: said.message.trim().replaceAll(/\s*\n\s*/g, ' | '), isFree: true }
  const step = (begun ?? done ?? failed)?.metadata
  if (step === undefined || ['same', 'refresh', 'replace'].includes(step.op)) return undefined
  if (!isInWorld(step.urn, (step.new ?? step.old)?.custom)) return undefined
  return {
    text: `${addressOf(step.urn)}: ${step.op} ${begun ? 'started' : done ? 'finished' : 'failed'}`,
    isFree: false,
  }
}

/** Whether Pulumi came to the end of its steps, or never began one. A crash has the exit code of an error. */
export function hasEndedSteps(lines: readonly string[]): boolean {
  const events = eventsIn(lines)
  return events.some(event => event.cancelEvent) || !events.some(event => event.resourcePreEvent)
}

export function diagnosticsIn(lines: readonly string[], verb: string, code: number): readonly Diagnostic[] {
  const errors = eventsIn(lines).flatMap(({ diagnosticEvent: said }): Diagnostic[] => {
    if (said?.severity !== 'error') return []
    const [summary = '', ...rest] = said.message
      .trim()
      .replace(/^error: /i, '')
      .split('\n')
    const address = said.urn && !isStack(said.urn) && addressOf(said.urn)
    const detail = rest.join('\n').trim()
    return [{ summary, ...(detail && { detail }), ...(address && { address }) }]
  })
  const telling = errors.filter(({ summary }) => !/^(update|preview|destroy) failed$/.test(summary))
  if (telling.length > 0) return telling
  const words = lines.flatMap(line => {
    const read = logLineOf(line)
    return read?.isFree === true ? [read.text] : []
  })
  return [lastWords(`pulumi ${verb} exited with code ${code}`, words.join('\n'))]
}

function eventsIn(lines: readonly string[]): readonly EngineEvent[] {
  return lines.flatMap(line => eventIn(line) ?? [])
}

function eventIn(line: string): EngineEvent | undefined {
  // The line that a kill has cut short is no text for people either.
  return line.startsWith('{"sequence"') ? ((jsonIn(line) as EngineEvent | undefined) ?? {}) : undefined
}
