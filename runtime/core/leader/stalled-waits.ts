// Describes a wait that lacks evidence. Views and alerts use the same words.

import { idleGroups } from '../../../actors/wait/statechart.ts'
import { type ActorRecord, contextOf, isIn } from '../kernel/actor-record.ts'
import { keysText } from './committed-values.ts'

/** Whether a wait lacks evidence, and only a repair upstream or `skip-wait` lets it continue. */
export function isWaitPaused(record: ActorRecord<'wait'>): boolean {
  return isIn(record, 'untested') || isIn(record, 'stalled', 'paused')
}

/** Names the evidence that a wait lacks. */
export function missingEvidence(record: ActorRecord<'wait'>): string {
  const wait = contextOf(record)
  const { untested = [], hidden = [] } = wait
  if (isIn(record, 'untested')) return `no upstream process can run ${keysText(untested)}`
  const idle = idleGroups(wait)
  return idle.length > 0
    ? `no process in ${idle.join(', ')} is up, healthy and running it`
    : `upstream processes no longer run ${keysText(hidden)}`
}

export function pausedWaitText(record: ActorRecord<'wait'>): string {
  const { group, job } = contextOf(record)
  return `paused because ${missingEvidence(record)}: to continue, run konor rollout skip-wait ${group}, or to stop, run konor job undo ${job}`
}
