// The routes that central has found broken since one of the group's changes.

import type { BrokenRoute } from '../domain/route-counts.ts'
import type { GroupContext } from './context.ts'

/** Maximum number of broken routes that a group retains. Ended ones make room. */
export const BROKEN_ROUTES_MAX = 16

export function openRoutes({
  brokenRoutes = [],
}: Pick<GroupContext, 'brokenRoutes'>): readonly BrokenRoute[] {
  return brokenRoutes.filter(({ state }) => state !== 'ended')
}

/** Returns a route that keeps the group's time from counting toward a soak. */
export function blockingRoute({ brokenRoutes }: Pick<GroupContext, 'brokenRoutes'>): BrokenRoute | undefined {
  return brokenRoutes?.find(({ state }) => state === 'blocking')
}
