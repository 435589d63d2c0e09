// A generator that keeps writing fatal values would cost one canary per write. The group therefore remembers the first
// waves of its last rollouts until one of their nodes proves to be alive.

import { includesSorted } from '../domain/lower-bound.ts'
import { isFirstJoin, retiredName } from '../domain/places.ts'
import type { On } from '../domain/statechart.ts'
import type { GroupContext, GroupEvent } from './context.ts'

/** The number of rollouts in a row that may lose their first wave before the next one waits. */
export const LOST_WAVES_MAX = 2

/** A node counts for the first rollout that lost it. A later one may have selected it before central knew. */
export function recordLostWave(
  context: GroupContext,
  { revision, exposed }: On<GroupEvent, 'ROLLOUT_UNDONE'>,
): Partial<GroupContext> {
  if (exposed?.length === 0) return clearedLostWaves(context)
  const { lostWaves = [] } = context
  const nodes = exposed?.filter(node => !lostWaves.some(wave => includesSorted(wave.nodes, node))) ?? []
  return nodes.length === 0 ? {} : { lostWaves: [...lostWaves, { revision, nodes }].slice(-LOST_WAVES_MAX) }
}

export function clearedLostWaves({ lostWaves }: GroupContext): Partial<GroupContext> {
  return lostWaves === undefined ? {} : { lostWaves: undefined }
}

/** Forgets a wave, and those before it, when one of its nodes returns or reports a later revision. */
export function trackSurvivors(
  { lostWaves }: GroupContext,
  { node, before, after, at }: On<GroupEvent, 'SUB_CHANGED'>,
): Partial<GroupContext> {
  if (lostWaves === undefined || after === null || after.offline) return {}
  if (isFirstJoin(before, after)) {
    const retire = (name: string): string => (name === node ? retiredName(node, at.seq) : name)
    return { lostWaves: lostWaves.map(wave => ({ ...wave, nodes: wave.nodes.map(retire).sort() })) }
  }
  const hasReturned = before === null || before.offline
  const index = lostWaves.findIndex(
    ({ nodes, revision }) =>
      includesSorted(nodes, node) && (hasReturned || (after.progress?.revision ?? 0) > revision),
  )
  return { lostWaves: index === lostWaves.length - 1 ? undefined : lostWaves.slice(index + 1) }
}
