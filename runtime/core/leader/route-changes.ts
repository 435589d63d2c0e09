// Decides which change a broken route counts against, and describes the route. The judge, alerts and views share this.

import type { Revision } from '../../../actors/domain/revision.ts'
import { type BrokenRoute, ROUTE_DAY_MS } from '../../../actors/domain/route-counts.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { isSoakingIn } from './stalled-waits.ts'
import { isReverted, isUndo, lastChange } from './suspected-change.ts'

/** A change of a group's values. */
export interface RouteChange {
  readonly revision: Revision
  readonly job: string
  /** The time since its commit. It is 0 for a candidate. */
  readonly ageMs: number
  /** Its failures are intended, or it was undone, or it is too old. */
  readonly isExempt: boolean
}

/** Returns the last change up to a revision, or undefined if that revision was rolled back or is no longer retained. */
export type ChangeAt = (revision: Revision) => RouteChange | undefined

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
  const isExempt = isIntended || isOld || isUndo(view, change) || isReverted(view, group, last ?? {})
  return { revision, job, ageMs, isExempt }
}

/** Returns a sentence such as `POST /checkout has failed 14 times, without a success, since job X`. */
export function brokenRouteText(
  { route, since }: Pick<BrokenRoute, 'route' | 'since'>,
  change: string,
): string {
  return `${visibleText(route)} has failed ${since.failed} times, without a success, since ${change}`
}

/** Names the process and its earlier counts. Only a node knows the path behind a hash. */
export function routeHistoryText({ process, route, before }: Omit<BrokenRoute, 'state'>): string {
  const hint = / #[0-9a-f]{8}$/.test(route) ? ". The log of the process's agents has its path" : ''
  return `Before that, ${visibleText(process)} failed ${before.failed} of ${before.total} of these requests${hint}`
}
