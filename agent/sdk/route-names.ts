// Names the route of a request. `docs/reference/socket-protocol.md` has the rules for every SDK.

import type { RouteName } from '../../actors/domain/request-counts.ts'
import { maskedSegment, methodOf, PATH_SEGMENTS_MAX } from '../../actors/domain/route-counts.ts'
import { ROUTE_LENGTH_MAX } from '../../actors/domain/request-counts.ts'

const GRPC_METHOD = /^\/[\w.]+\/\w+$/
/** The end of `*`, `/api/*rest`, `/{*rest}`, `/:rest*`, `/:rest+` or `/:rest(.*)`. */
const CATCH_ALL = /(?:\*\w*|:\w+\+|\((?:\.?\*|\.\+)\))[}?/]*$/

export function givenRoute(name: string): RouteName {
  return { route: name.slice(0, ROUTE_LENGTH_MAX).toWellFormed() }
}

export function templateRoute(method: string | undefined, template: string): RouteName {
  return givenRoute(`${methodOf(method)} ${template}`)
}

/** Returns `POST /carts/*` for `/carts/17?page=2`. */
export function pathRoute(method: string | undefined, url: string): RouteName {
  let path = ''
  for (const segment of segmentsOf(url, PATH_SEGMENTS_MAX)) path += `/${maskedSegment(segment)}`
  return { path: `${methodOf(method)} ${path || '/'}` }
}

/** A catch-all hides the routes below it, so the path names them. */
export function matchedRoute(method: string | undefined, url: string, template: string): RouteName {
  return CATCH_ALL.test(template) ? pathRoute(method, url) : templateRoute(method, template)
}

/**
 * A router's template omits the prefix at which it is mounted, and that prefix has the request's own IDs.
 * A template with optional parts has no known length, so its prefix stays unknown.
 */
export function mountedRoute(method: string | undefined, url: string, template: string): RouteName {
  const prefix = /[*+?({]/.test(template)
    ? []
    : segmentsOf(url).slice(0, -segmentsOf(template).length || undefined)
  return prefix.length === 0
    ? matchedRoute(method, url, template)
    : { ...templateRoute(method, `...${template}`), ...pathRoute(method, prefix.join('/')) }
}

export function grpcRoute(path: string): RouteName {
  return GRPC_METHOD.test(path) ? givenRoute(path) : pathRoute('POST', path)
}

/** Runs for each request, so it avoids `split`, which takes several times as long. */
function segmentsOf(url: string, countMax = Infinity): readonly string[] {
  const query = url.indexOf('?')
  const length = query < 0 ? url.length : query
  const segments = []
  for (let start = 0; start < length && segments.length < countMax;) {
    const slash = url.indexOf('/', start)
    const end = slash < 0 ? length : Math.min(slash, length)
    if (end > start) segments.push(url.slice(start, end))
    start = end + 1
  }
  return segments
}
