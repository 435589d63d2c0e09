import { contextOf, isDone, isIn } from '../../runtime/core/kernel/actor-record.ts'
import type { StateView } from '../../runtime/core/kernel/kernel-state.ts'
import { asViolations, type Violation } from './evidence.ts'

/** Guarantee 21: each group and job has the fields that the comment of its context lists for its state. */
export function impossibleStates(view: StateView): Violation[] {
  const groups = view.list('group').flatMap(record => {
    const { name, holder, candidate, reason, waiting, nodes, offline, running = {} } = contextOf(record)
    const counts = Object.values(running)
    const isResting = isIn(record, 'steady') || isIn(record, 'degraded')
    return isDone(record)
      ? []
      : broken(`group ${name}`, {
          'has a holder or a candidate only while it rolls':
            isIn(record, 'rolling') || (holder ?? candidate) === null,
          'has no reason while it is steady or restoring':
            reason === null || isIn(record, 'rolling') || isIn(record, 'degraded'),
          'has no waiting rollback at rest': !isResting || waiting.length === 0,
          'counts no more running nodes than live ones':
            counts.every(count => count > 0) &&
            counts.reduce((sum, count) => sum + count, 0) <= nodes - offline,
        })
  })
  const jobs = view.list('job').flatMap(record => {
    const { id, held, locks, outcomes, finishedAtMs } = contextOf(record)
    return broken(`job ${id}`, {
      'holds no more locks than it needs': held <= locks.length,
      'lists each group once': new Set(outcomes.map(({ group }) => group)).size === outcomes.length,
      'has an end time if and only if it has ended': isDone(record) === (finishedAtMs !== null),
    })
  })
  return asViolations(21, [...groups, ...jobs])
}

function broken(subject: string, rules: Readonly<Record<string, boolean>>): string[] {
  return Object.entries(rules).flatMap(([rule, holds]) => (holds ? [] : [`expected that ${subject} ${rule}`]))
}
