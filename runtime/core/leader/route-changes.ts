// Decides which change a broken route counts against.

import type { Revision } from '../../../actors/domain/revision.ts'
import { type ChangeAt, ROUTE_DAY_MS, type RouteChange } from '../../../actors/domain/route-counts.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { isSoakingIn } from './stalled-waits.ts'
import { lastChange, revertedBy } from './suspected-change.ts'
import { mitigationOfRevision } from './mitigation.ts'

export function routeChanges(view: StateView, group: GroupContext, wallMs: number): ChangeAt {
  const known = new Map<Revision, RouteChange | undefined>()
  return at => (known.has(at) ? known : known.set(at, changeAt(view, group, at, wallMs))).get(at)
}

/** Whether a change may still count. A group's first values have no earlier requests. */
export function isWatchedForRoutes(view: StateView, group: GroupContext, wallMs: number): boolean {
  const { committed, candidate, lastRevision } = group
  if (committed === null || lastRevision === 1) return false
  return candidate !== null || wallMs - committed.atMs <= ROUTE_DAY_MS || isSoakingIn(view, group)
}

function changeAt(
  view: StateView,
  group: GroupContext,
  at: Revision,
  wallMs: number,
): RouteChange | undefined {
  const { revisions, committed, failuresAcceptedUpTo = 0 } = group
  const own = revisions.find(({ revision }) => revision === at)
  if (own?.outcome !== 'committed' && own?.outcome !== 'pending') return undefined
  const isCandidate = own.outcome === 'pending' && own.digest !== committed?.digest
  const last = isCandidate ? { revision: at } : lastChange(view, group, at)
  const change = revisions.find(({ revision }) => revision === last?.revision)
  if (change === undefined) return undefined
  const { revision, job, isUrgent, ignoresRequests } = change
  const ageMs = isCandidate ? 0 : wallMs - change.atMs
  const isIntended = isUrgent ?? ignoresRequests ?? revision <= failuresAcceptedUpTo
  const isOld = ageMs > ROUTE_DAY_MS && !isSoakingIn(view, group)
  const undoneBy = revertedBy(view, group, last ?? {})
  const isExempt = isIntended || isOld || mitigationOfRevision(view, change).isUndo || undoneBy !== undefined
  return { revision, job, ageMs, isExempt, revertedBy: undoneBy }
}
