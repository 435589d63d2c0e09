import type { NodeView } from '../../../core/contract/views.ts'

const LASTING = new Set<NodeView['lifecycle']>(['operating', 'draining', 'left'])

/** Whether a node is likely another one soon: it joins, gets something, or nobody knows yet whether it lives. */
export function isOnItsWay({ lifecycle, liveness, groups }: NodeView): boolean {
  if (liveness === 'offline' || liveness === 'left') return false
  const isBehind = groups.some(({ staged, active, stale }) => stale || staged !== active)
  return !LASTING.has(lifecycle) || liveness === 'suspect' || isBehind
}
