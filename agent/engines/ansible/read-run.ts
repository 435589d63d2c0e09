import { relative } from 'node:path'
import type { ChangeAction, Diagnostic, ResourceChange } from '../../../actors/vocabulary/engine-plan.ts'
import { type EnginePlan, lastWords, type LogLine } from '../engine.ts'
import { type Said, saidIn } from './callback.ts'

const UNCHECKED = 'check mode cannot tell what it does'
const NO_SAVED_PLAN =
  'Ansible saves no plan: the apply runs the playbook anew, and may do more than its check found.'

/** What a check is about. */
export interface Checked {
  /** What a task that changes something does, unless it is marked as a loss. */
  readonly action: Exclude<ChangeAction, 'replace'>
  /** Just this playbook with these values was the last to be applied. */
  readonly isAsApplied: boolean
}

/**
 * A task that check mode leaves out counts as a change of a new order. Of an order that is applied it is only named,
 * or each playbook with a command would always have drifted; a loss always counts, since the gate must see it.
 */
export function planIn(
  lines: readonly string[],
  { action, isAsApplied }: Checked,
): Pick<EnginePlan, 'changes' | 'text'> {
  const changes: ResourceChange[] = []
  const text: string[] = []
  for (const said of allSaid(lines)) {
    if (said.is === 'words' && said.text.trim() !== '')
      text.push(said.text.trimEnd().replaceAll(/^/gm, '    '))
    if (said.is !== 'changed' && said.is !== 'unchecked') continue
    const why = [said.why, said.is === 'unchecked' && UNCHECKED].filter(Boolean).join('; ')
    const change = { address: said.address, action: said.loss ?? action, ...(why && { why }) }
    const counts = said.is === 'changed' || said.loss !== null || !isAsApplied
    if (counts) changes.push(change)
    text.push(`${counts ? change.action : 'not checked:'} ${said.address}${why && ` (${why})`}`)
  }
  return {
    changes,
    text: [...text, ...(changes.length > 0 || !isAsApplied ? [NO_SAVED_PLAN] : [])].join('\n'),
  }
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
      : lastWords(`ansible-playbook ended with code ${code}`, words.join('\n')),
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
