import type { NodeView } from '../../../core/contract/views.ts'

const STABLE_LIFECYCLES = new Set<NodeView['lifecycle']>(['operating', 'draining', 'left'])

/** Whether a node's state is likely to change soon: it is joining, receiving a revision or suspect. */
export function isInTransition({ lifecycle, liveness, groups }: NodeView): boolean {
  if (liveness === 'offline' || liveness === 'left') return false
  const isBehind = groups.some(({ staged, active, stale }) => stale || staged !== active)
  return !STABLE_LIFECYCLES.has(lifecycle) || liveness === 'suspect' || isBehind
}
