import type { On } from '../vocabulary/statechart.ts'
import { type GroupContext, type GroupEvent, recountNodes, recountProcessNodes } from './context.ts'
import { trackSilence } from './returning-nodes.ts'
import { recountRunning, withRunTime } from './run-time.ts'

/** Applies the change of one node to every count of the group. */
export function countNodes(
  context: GroupContext,
  event: On<GroupEvent, 'SUB_CHANGED'>,
): Partial<GroupContext> {
  const { before, after, at } = event
  const counts = {
    ...recountNodes(context, before, after),
    ...recountProcessNodes(context, before, after),
    ...recountRunning(context, before, after),
    ...trackSilence(context, event),
  }
  return counts.running === undefined ? counts : withRunTime(context, counts, at)
}
