import { relative } from 'node:path'
import type {
  ChangeAction,
  Diagnostic,
  PlanNote,
  ResourceChange,
} from '../../../actors/domain/engine-plan.ts'
import { type EnginePlan, tailDiagnostic, type LogLine } from '../engine.ts'
import { type PlannedTask, type CallbackEvent, parseCallbackEvent } from './callback.ts'

const UNCHECKED = 'check mode cannot predict its effect'
const NO_SAVED_PLAN =
  'Ansible has no saved plans. The apply runs the playbook again and may change more than check mode found.'

/** The context of a check run. */
export interface CheckRunContext {
  /** The action of a changed task that is not marked as destructive. */
  readonly action: Exclude<ChangeAction, 'replace'>
  /** Whether the last apply used exactly this playbook and these values. */
  readonly isAsApplied: boolean
  /** Fingerprints of the risks in the last apply. They need no second approval. */
  readonly approved: readonly string[]
}

export interface CheckedPlan extends Required<Pick<EnginePlan, 'changes' | 'text' | 'notes' | 'isEmpty'>> {
  /** The fingerprints of the risks in this plan. */
  readonly risks: readonly string[]
}

/**
 * Builds a plan from check mode output. An unchecked task does not count as drift, or every playbook with a command
 * would always drift. It counts as a change only if the module or values changed. An unchecked destructive task counts
 * whenever the playbook will run.
 */
export function parsePlan(
  lines: readonly string[],
  { action, isAsApplied, approved }: CheckRunContext,
): CheckedPlan {
  const all = parseCallbackEvents(lines)
  const isEmpty = isAsApplied && !all.some(({ is }) => is === 'changed')
  const changes: ResourceChange[] = []
  const text: string[] = []
  const tasks: PlannedTask[] = []
  for (const event of all) {
    if (event.is === 'words' && event.text.trim() !== '')
      text.push(event.text.trimEnd().replaceAll(/^/gm, '    '))
    if (event.is !== 'changed' && event.is !== 'unchecked') continue
    tasks.push(event)
    const why = [event.why, event.is === 'unchecked' && UNCHECKED].filter(Boolean).join('; ')
    const change = { address: event.address, action: event.loss ?? action, ...(why && { why }) }
    const counts = event.is === 'changed' || !isAsApplied || (event.loss !== null && !isEmpty)
    if (counts) changes.push(change)
    text.push(`${counts ? change.action : 'not checked:'} ${event.address}${why && ` (${why})`}`)
  }
  // A destroy needs approval as a whole.
  const needsApproval = ({ risk }: PlannedTask): boolean =>
    !isEmpty && action !== 'destroy' && !!risk && !approved.includes(risk.fingerprint ?? '')
  return {
    changes,
    isEmpty,
    text: [...text, ...(isEmpty ? [] : [NO_SAVED_PLAN])].join('\n'),
    notes: tasks.flatMap(task => noteOf(task, needsApproval(task)) ?? []),
    risks: [...new Set(tasks.flatMap(({ risk }) => risk?.fingerprint ?? []))],
  }
}

function noteOf({ address, risk, error }: PlannedTask, needsApproval: boolean): PlanNote | undefined {
  if (!needsApproval && !error) return undefined
  const text = error
    ? `The task "${address}" could not be checked, and may depend on an earlier task: ${oneLine(error)}`
    : `The task "${address}" may destroy something: ${risk?.reason}.`
  return { kind: 'warning', text, address, ...(needsApproval && { needsApproval }) }
}

/** Joins warnings that Ansible wraps over several lines. Omits the quoted source lines, which may hold a secret. */
export function parseWarnings(module: string, stderr: string): readonly PlanNote[] {
  const found = stderr.matchAll(/^\[(?:DEPRECATION )?WARNING\]: ?(.*(?:\n(?!\[[A-Z ]+\]:|Origin: ).+)*)/gm)
  const texts = [...found].map(([, text = '']) =>
    oneLine(text.replaceAll(`${module}/`, '')).replace(/ ?Deprecation warnings can be disabled .*/, ''),
  )
  return [...new Set(texts)].filter(Boolean).map(text => ({ kind: 'warning', text }))
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, ' ').trim()
}

export function logLineOf(line: string): LogLine | undefined {
  const event = parseCallbackEvent(line)
  if (event === undefined) return line.trim() === '' ? undefined : { text: line, isFree: true }
  if (event.is === 'words') return { text: event.text.trim().replaceAll(/\s*\n\s*/g, ' | '), isFree: true }
  if (event.is === 'ended' || event.is === 'begun' || event.is === 'skipped' || event.address === undefined)
    return undefined
  return { text: `${event.is} ${event.address}`, isFree: false }
}

/** Returns the last failure first, because earlier ones may have been rescued. */
export function parseDiagnostics(
  module: string,
  lines: readonly string[],
  code: number,
): readonly Diagnostic[] {
  const failures = parseCallbackEvents(lines).flatMap((event): Diagnostic[] => {
    if (event.is !== 'failed') return []
    const [, file, line] = /^(.+):(\d+)$/.exec(event.at ?? '') ?? []
    return [
      {
        ...tailDiagnostic(event.summary, event.detail ?? ''),
        ...(event.address && { address: event.address }),
        ...(file && { file: relative(module, file), line: Number(line) }),
      },
    ]
  })
  if (failures.length > 0) return failures.toReversed()
  const plainLines = lines
    .filter(line => parseCallbackEvent(line) === undefined)
    .map(line => line.replaceAll(`${module}/`, ''))
  // Skip the playbook excerpt and advice that Ansible prints after the error.
  const error = /^(?:ERROR!|\[ERROR\]:) ([^]*?)(?:, but may\s+be elsewhere|(?![^]))/m.exec(
    plainLines.join('\n'),
  )?.[1]
  return [
    error
      ? { summary: error.trim() }
      : tailDiagnostic(`ansible-playbook exited with code ${code}`, plainLines.join('\n')),
  ]
}

/** Returns the tasks that started on a host and have no result. */
export function openTasks(
  lines: readonly string[],
  changes: readonly ResourceChange[],
): readonly ResourceChange[] {
  const open = new Map<string, string>()
  for (const event of parseCallbackEvents(lines))
    if (event.is === 'begun') open.set(event.id, event.address)
    else if ('id' in event && event.id !== undefined) open.delete(event.id)
  return [...open.values()].map(address => ({
    address,
    action: changes.find(change => change.address === address)?.action ?? 'change',
  }))
}

export function parseCallbackEvents(lines: readonly string[]): readonly CallbackEvent[] {
  return lines.flatMap(line => parseCallbackEvent(line) ?? [])
}
