import { relative } from 'node:path'
import type {
  ChangeAction,
  Diagnostic,
  PlanNote,
  ResourceChange,
} from '../../../actors/vocabulary/engine-plan.ts'
import { type EnginePlan, lastWords, type LogLine } from '../engine.ts'
import { type PlannedTask, type Said, saidIn } from './callback.ts'

const UNCHECKED = 'check mode cannot predict its effect'
const NO_SAVED_PLAN =
  'Ansible has no saved plans. The apply runs the playbook again and may change more than check mode found.'

/** What a check is about. */
export interface Checked {
  /** What a task that changes something does, unless it is marked as a loss. */
  readonly action: Exclude<ChangeAction, 'replace'>
  /** Just this playbook with these values was the last to be applied. */
  readonly isAsApplied: boolean
  /** The fingerprints of the risks that the last apply had. They need no second approval. */
  readonly approved: readonly string[]
}

export interface CheckedPlan extends Required<Pick<EnginePlan, 'changes' | 'text' | 'notes' | 'isEmpty'>> {
  /** The fingerprints of the risks in this plan. */
  readonly risks: readonly string[]
}

/**
 * An unchecked task alone is no reason to apply an order again, or every playbook with a command would always have
 * drifted. It counts as a change in a new order. An unchecked loss counts whenever the playbook will run.
 */
export function planIn(lines: readonly string[], { action, isAsApplied, approved }: Checked): CheckedPlan {
  const all = allSaid(lines)
  const isEmpty = isAsApplied && !all.some(({ is }) => is === 'changed')
  const changes: ResourceChange[] = []
  const text: string[] = []
  const tasks: PlannedTask[] = []
  for (const said of all) {
    if (said.is === 'words' && said.text.trim() !== '')
      text.push(said.text.trimEnd().replaceAll(/^/gm, '    '))
    if (said.is !== 'changed' && said.is !== 'unchecked') continue
    tasks.push(said)
    const why = [said.why, said.is === 'unchecked' && UNCHECKED].filter(Boolean).join('; ')
    const change = { address: said.address, action: said.loss ?? action, ...(why && { why }) }
    const counts = said.is === 'changed' || !isAsApplied || (said.loss !== null && !isEmpty)
    if (counts) changes.push(change)
    text.push(`${counts ? change.action : 'not checked:'} ${said.address}${why && ` (${why})`}`)
  }
  // A destroy waits for approval as a whole.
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

/** Ansible wraps a warning over several lines. The source lines that it quotes after one may hold a secret. */
export function warningsIn(module: string, stderr: string): readonly PlanNote[] {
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
  const said = saidIn(line)
  if (said === undefined) return line.trim() === '' ? undefined : { text: line, isFree: true }
  if (said.is === 'words') return { text: said.text.trim().replaceAll(/\s*\n\s*/g, ' | '), isFree: true }
  if (said.is === 'ended' || said.is === 'begun' || said.is === 'skipped' || said.address === undefined)
    return undefined
  return { text: `${said.is} ${said.address}`, isFree: false }
}

/** The last failure comes first: earlier ones may have been rescued. */
export function diagnosticsIn(module: string, lines: readonly string[], code: number): readonly Diagnostic[] {
  const failures = allSaid(lines).flatMap((said): Diagnostic[] => {
    if (said.is !== 'failed') return []
    const [, file, line] = /^(.+):(\d+)$/.exec(said.at ?? '') ?? []
    return [
      {
        ...lastWords(said.summary, said.detail ?? ''),
        ...(said.address && { address: said.address }),
        ...(file && { file: relative(module, file), line: Number(line) }),
      },
    ]
  })
  if (failures.length > 0) return failures.toReversed()
  const words = lines
    .filter(line => saidIn(line) === undefined)
    .map(line => line.replaceAll(`${module}/`, ''))
  // After the error Ansible quotes the playbook and gives advice, at length.
  const error = /^(?:ERROR!|\[ERROR\]:) ([^]*?)(?:, but may\s+be elsewhere|(?![^]))/m.exec(
    words.join('\n'),
  )?.[1]
  return [
    error
      ? { summary: error.trim() }
      : lastWords(`ansible-playbook exited with code ${code}`, words.join('\n')),
  ]
}

/** The tasks that were begun on a host, and have no result. */
export function openTasks(
  lines: readonly string[],
  changes: readonly ResourceChange[],
): readonly ResourceChange[] {
  const open = new Map<string, string>()
  for (const said of allSaid(lines))
    if (said.is === 'begun') open.set(said.id, said.address)
    else if ('id' in said && said.id !== undefined) open.delete(said.id)
  return [...open.values()].map(address => ({
    address,
    action: changes.find(change => change.address === address)?.action ?? 'change',
  }))
}

export function allSaid(lines: readonly string[]): readonly Said[] {
  return lines.flatMap(line => saidIn(line) ?? [])
}
