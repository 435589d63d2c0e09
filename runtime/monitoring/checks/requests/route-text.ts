// Describes a broken route. The reason of a rollback and the alert use the same words.

import { successesOf } from '../../../../actors/domain/request-counts.ts'
import { type BrokenRoute, isRefusedRoute } from '../../../../actors/domain/route-counts.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'

/** Returns a sentence such as `POST /checkout has failed 14 times, without a success, since job X`. */
export function brokenRouteText(
  { route, since }: Pick<BrokenRoute, 'route' | 'since'>,
  change: string,
): string {
  const count = successesOf(since)
  const successes =
    count === 0 ? 'without a success' : `with only ${count} ${count === 1 ? 'success' : 'successes'}`
  const failures = since.failed === 0 ? '' : ` and failed ${since.failed}`
  const harm = isRefusedRoute({ since })
    ? `refused ${since.refused} requests (status 3xx or 4xx)${failures}`
    : `failed ${since.failed} times`
  return `${visibleText(route)} has ${harm}, ${successes}, since ${change}`
}

/** Names the process and its earlier counts. Only a node knows the path behind a hash. */
export function routeHistoryText({ process, route, before, since }: Omit<BrokenRoute, 'state'>): string {
  const hint = / #[0-9a-f]{8}$/.test(route) ? ". The log of the process's agents has its path" : ''
  const harm = isRefusedRoute({ since }) ? `refused ${before.refused ?? 0}` : `failed ${before.failed}`
  return `Before that, ${visibleText(process)} ${harm} of ${before.total} of these requests${hint}`
}
