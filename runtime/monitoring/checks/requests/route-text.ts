// Describes a broken route. The reason of a rollback and the alert use the same words.

import { successesOf } from '../../../../actors/domain/request-counts.ts'
import type { BrokenRoute } from '../../../../actors/domain/route-counts.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'

/** Returns a sentence such as `POST /checkout has failed 14 times, without a success, since job X`. */
export function brokenRouteText(
  { route, since }: Pick<BrokenRoute, 'route' | 'since'>,
  change: string,
): string {
  const count = successesOf(since)
  const successes =
    count === 0 ? 'without a success' : `with only ${count} ${count === 1 ? 'success' : 'successes'}`
  return `${visibleText(route)} has failed ${since.failed} times, ${successes}, since ${change}`
}

/** Names the process and its earlier counts. Only a node knows the path behind a hash. */
export function routeHistoryText({ process, route, before }: Omit<BrokenRoute, 'state'>): string {
  const hint = / #[0-9a-f]{8}$/.test(route) ? ". The log of the process's agents has its path" : ''
  return `Before that, ${visibleText(process)} failed ${before.failed} of ${before.total} of these requests${hint}`
}
