/*
 * The routes of one process name. Each has the day up to its last success, and the answers since:
 *
 *     revision 4: 30 successes, then a failure     before 30, since [4: 1 failed]
 *     revision 4: a success                        before 32, since []
 *     revision 5: three failures                   before 32, since [5: 3 failed], so the route is a suspect
 *
 * One node has too few requests for a verdict. Central pools them (`judge-routes.ts`). All times are monotonic.
 */
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import {
  type RequestCount,
  type RouteCount,
  type RouteName,
  type RouteReport,
  successesOf,
  sumOfRequests,
} from '../../actors/domain/request-counts.ts'
import type { Revision } from '../../actors/domain/revision.ts'
import {
  maskedSegment,
  methodOf,
  PATH_SEGMENTS_MAX,
  ROUTE_DAY_MS,
  ROUTE_REVISIONS_MAX,
  ROUTES_MAX,
} from '../../actors/domain/route-counts.ts'

const PERIOD_MS = ROUTE_DAY_MS / 6
const HASH_LENGTH = 8

interface Answers {
  readonly revision: Revision
  readonly count: RequestCount
  readonly firstMs: number
  readonly lastMs: number
}

interface Route {
  /** What central may know. */
  readonly name: string
  readonly path: string | undefined
  /** The method and the segments that a path of this template would have. */
  readonly pattern: readonly string[] | undefined
  lastSuccess?: { readonly revision: Revision; readonly atMs: number } | undefined
  before: readonly { readonly period: number; readonly count: RequestCount }[]
  since: readonly Answers[]
  /** The state before the first success on the revision of `lastSuccess`, which a rollback restores. */
  previous?: Pick<Route, 'lastSuccess' | 'since'>
  answers: number
  usedMs: number
  isBroken: boolean
}

type Report = Omit<RouteReport, 'process'>

export class RouteHistory {
  readonly #routes = new Map<string, Route>()
  /** A crawler must not make each of its requests search a full table. */
  #fullAtMs = -Infinity

  add(count: RouteCount, revision: Revision, nowMs: number): void {
    const key = `${count.route ?? ''}\n${count.path ?? ''}`
    const route = this.#routes.get(key) ?? this.#templateFor(count) ?? this.#open(key, count, nowMs)
    if (route === undefined) return
    route.answers += count.total
    route.usedMs = nowMs
    const isLate = revision < (route.lastSuccess?.revision ?? 0)
    if (!isLate && successesOf(count) === 0) {
      route.since = withAnswers(route.since, { revision, count, firstMs: nowMs, lastMs: nowMs })
      return
    }
    if (revision > (route.lastSuccess?.revision ?? 0))
      route.previous = { lastSuccess: route.lastSuccess, since: route.since }
    // An instance may still run an older revision. Its answers are no evidence for a newer one.
    const earlier = route.since.filter(one => !isLate && one.revision <= revision)
    route.since = route.since.filter(one => !earlier.includes(one))
    // A known outage must not leave the route unprotected, because a retry may bring the same value again.
    const counts = [count, ...(route.isBroken ? [] : earlier.map(one => one.count))]
    route.before = withCounts(route.before, counts, Math.floor(nowMs / PERIOD_MS))
    if (isLate) return
    route.lastSuccess = { revision, atMs: nowMs }
    route.isBroken &&= route.since.length > 0
  }

  /** Returns the routes that have failed on a revision on which they have not succeeded, and the asked ones. */
  reports(isAsked: (name: string) => boolean, nowMs: number): readonly Report[] {
    return [...this.#routes.values()]
      .filter(route => isAsked(route.name) || (isSuspect(route) && nowMs - route.usedMs < ROUTE_DAY_MS))
      .map(route => reportOf(route, nowMs))
  }

  /** Discards the answers of a candidate that was rolled back. */
  rollBack(revision: Revision): void {
    for (const route of this.#routes.values()) {
      if (route.lastSuccess?.revision === revision) Object.assign(route, route.previous)
      route.since = route.since.filter(one => one.revision !== revision)
    }
  }

  /** Records central's verdict. Returns the route's path if it has one, and the verdict is new. */
  markBroken(name: string): string | undefined {
    const route = [...this.#routes.values()].find(one => one.name === name)
    if (route === undefined || route.isBroken) return undefined
    route.isBroken = true
    return route.path
  }

  /** A request that fails in a middleware has no template yet. It counts for the closest one that fits its path. */
  #templateFor({ route: template, path, total, failed }: RouteCount): Route | undefined {
    if (template !== undefined || path === undefined || failed < total) return undefined
    const own = segmentsOf(path)
    const literals = ({ pattern = [] }: Route): number => pattern.filter(one => one !== '*').length
    return [...this.#routes.values()]
      .filter(
        ({ pattern }) =>
          pattern?.length === own.length && pattern.every((one, at) => one === '*' || one === own[at]),
      )
      .sort((a, b) => literals(b) - literals(a))[0]
  }

  /** A refusal opens no route, because a scanner causes any number of them. */
  #open(key: string, count: RouteCount, nowMs: number): Route | undefined {
    if (count.total === (count.refused ?? 0)) return undefined
    if (this.#routes.size >= ROUTES_MAX && !this.#evictFor(count, nowMs)) return undefined
    const route = {
      name: nameOf(count),
      path: count.path,
      pattern: patternOf(count),
      before: [],
      since: [],
      isBroken: false,
    }
    this.#routes.set(key, { ...route, answers: 0, usedMs: nowMs })
    return this.#routes.get(key)
  }

  /** Evicts a route that is too old to matter, or a path with one answer. A template may replace any path. */
  #evictFor({ path }: RouteName, nowMs: number): boolean {
    if (path !== undefined && nowMs - this.#fullAtMs < 1_000) return false
    const worthOf = (route: Route): number =>
      nowMs - route.usedMs > 2 * ROUTE_DAY_MS ? 0 : route.path === undefined ? Infinity : route.answers
    let [victim, least] = ['', path === undefined ? Infinity : 2]
    for (const [key, route] of this.#routes)
      if (worthOf(route) < least) [victim, least] = [key, worthOf(route)]
    if (victim === '') this.#fullAtMs = nowMs
    return this.#routes.delete(victim)
  }
}

function nameOf({ route, path }: RouteName): string {
  if (path === undefined) return route ?? ''
  return `${route ?? methodOf(path.split(' ', 1)[0])} #${digestOf(path).slice(-HASH_LENGTH)}`
}

function patternOf({ route, path }: RouteName): readonly string[] | undefined {
  if (route === undefined) return undefined
  const [method = '', ...rest] = segmentsOf(route.replace(' ...', ' '))
  const prefix = segmentsOf(path ?? '').slice(1)
  return [method, ...[...prefix, ...rest].slice(0, PATH_SEGMENTS_MAX).map(maskedSegment)]
}

function segmentsOf(name: string): readonly string[] {
  return name.split(/[ /]+/).filter(one => one !== '')
}

function isSuspect({ since, lastSuccess }: Route): boolean {
  return since.some(({ revision, count }) => count.failed > 0 && revision > (lastSuccess?.revision ?? 0))
}

function withAnswers(since: readonly Answers[], next: Answers): readonly Answers[] {
  const found = since.findIndex(({ revision }) => revision === next.revision)
  const index = found < 0 && since.length === ROUTE_REVISIONS_MAX ? since.length - 1 : found
  const known = since[index]
  if (known === undefined) return [...since, { ...next, count: sumOfRequests([next.count]) }]
  return since.with(index, { ...known, count: sumOfRequests([known.count, next.count]), lastMs: next.lastMs })
}

function withCounts(
  before: Route['before'],
  counts: readonly RequestCount[],
  period: number,
): Route['before'] {
  const own = before.filter(one => one.period === period).map(({ count }) => count)
  const kept = before.filter(one => one.period < period && (period - one.period) * PERIOD_MS <= ROUTE_DAY_MS)
  return [...kept, { period, count: sumOfRequests([...own, ...counts]) }]
}

function reportOf({ name, lastSuccess, before, since }: Route, nowMs: number): Report {
  const ageOf = (atMs: number): number => Math.floor(nowMs - atMs)
  return {
    route: name,
    ...(lastSuccess && { lastSuccess: { revision: lastSuccess.revision, ageMs: ageOf(lastSuccess.atMs) } }),
    before: sumOfRequests(before.map(({ count }) => count)),
    since: since.map(({ revision, count, firstMs, lastMs }) => ({
      revision,
      ...count,
      firstAgeMs: ageOf(firstMs),
      lastAgeMs: ageOf(lastMs),
    })),
  }
}
