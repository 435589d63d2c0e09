import { faultOf } from '../domain/process-health.ts'
import { mergeOutcomes, type OutcomeCode, type ProcessOutcome } from '../domain/process-outcome.ts'
import type { GroupReport } from '../domain/report.ts'

/** A process name. The text of a process always follows `: `. */
const NAME = '((?:(?!: ).)+?)'

type Patterns = readonly (readonly [RegExp, OutcomeCode])[]

/** One reason can list several of these. */
const TIMEOUTS: Patterns = [
  [new RegExp(`^${NAME} did not (?:acknowledge|answer) in time`), 'unacknowledged'],
  [new RegExp(`^${NAME} did not become healthy in time: `), 'unhealthy'],
  [new RegExp(`^${NAME} disconnected and did not `), 'disconnected'],
]

const FALLBACKS: Patterns = [
  [new RegExp(`^crash-loop: ${NAME} crashed [^:]+, together with its host or agent$`), 'host-crash'],
  [new RegExp(`^crash-loop: ${NAME}(?:: | crashed )`), 'crash-loop'],
  [new RegExp(`^unhealthy: ${NAME} (?:hung|did not recover) `), 'unhealthy'],
  [new RegExp(`^unacknowledged: ${NAME} started `), 'unacknowledged'],
]

/** Returns undefined unless the node rejects its revision. */
export function outcomesOf(report: GroupReport): readonly ProcessOutcome[] | undefined {
  if (report.progress?.phase !== 'rejected') return undefined
  return mergeOutcomes(report.outcomes ?? translateOlderReport(report))
}

/** Stored reports up to release 0.7.0 have only a reason. The fold depends on this translation. Never change it. */
function translateOlderReport({ active, progress, programs = [] }: GroupReport): readonly ProcessOutcome[] {
  const reason = progress?.reason ?? ''
  const match = (patterns: Patterns, text: string): readonly ProcessOutcome[] =>
    patterns.flatMap(([pattern, code]) => {
      const process = pattern.exec(text)?.[1]
      return process === undefined ? [] : { process, code }
    })
  const [first = '', ...parts] = reason.split('; ')
  const timeouts = match(TIMEOUTS, first)
  const further = timeouts.length === 0 ? [] : parts.flatMap(part => match(TIMEOUTS, part))
  const listed = programs.flatMap((one): ProcessOutcome | readonly ProcessOutcome[] => {
    const { process, state, revision } = one
    // The reason of a process that did not return quotes its last output.
    if (reason.startsWith(`${process}: `))
      return { process, code: faultOf(one) === 'missing' ? 'disconnected' : 'rejected' }
    const timeout = further.filter(other => other.process === process)
    if (timeout.length > 0 || active !== progress?.revision) return timeout
    // A process that never ran may have failed before this revision.
    if (state === 'refused') return revision === null ? [] : { process, code: 'rejected' }
    return state === 'running' && revision === active ? { process, code: 'accepted' } : []
  })
  return [...match(FALLBACKS, reason), ...timeouts, ...listed]
}
