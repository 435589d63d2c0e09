/*
 * The routes of one process name. Each has a day of cleared answers, and the answers since, by revision:
 *
 *     revision 4: 30 successes, then a failure     before 30, since [4: 1 failed]
 *     revision 4: a success                        before 32, since []
 *     revision 5: three failures and a success     before 32, since [5: 3 of 4 failed], so the route is a suspect
 *     revision 5: two more successes               before 38, since []
 *
 * Refusals clear nothing, so a form that redirects has most of its history in `since`.
 * One node has too few requests for a verdict. Central pools them (`judge-routes.ts`). All times are monotonic.
 */
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import {
  type RequestCount,
  type RouteCount,
  type RouteName,
  successesOf,
  sumOfRequests,
} from '../../actors/domain/request-counts.ts'
import type { RouteReport } from '../../actors/domain/request-reports.ts'
import type { Revision } from '../../actors/domain/revision.ts'
import {
  hasBegunToRefuse,
  maskedSegment,
  methodOf,
  mostlyFails,
  PATH_SEGMENTS_MAX,
  provenRevision,
  ROUTE_ANSWERS_MIN,
  ROUTE_DAY_MS,
  STRAY_SUCCESSES_MAX,
} from '../../actors/domain/route-counts.ts'
import { ROUTE_REVISIONS_MAX, ROUTES_MAX } from '../../actors/domain/request-counts.ts'

const PERIOD_MS = ROUTE_DAY_MS / 6
const HASH_LENGTH = 8
/** Maximum number of further routes that have had only refusals, such as redirects. */
const REFUSED_ROUTES_MAX = 128

interface Answers extends RequestCount {
  readonly revision: Revision
  readonly firstMs: number
  readonly lastMs: number
  /** The failures that usual answers have not made up for, and the last usual answer that left none. */
  readonly ongoing: number
  readonly workedMs: number | undefined
}

interface Success {
  readonly revision: Revision
  readonly atMs: number
}

interface Route {
  /** What central may know. */
  readonly name: string
  readonly path: string | undefined
  /** The method and the segments that a path of this template would have. */
  readonly pattern: readonly string[] | undefined
  cleared?: Success | undefined
  beforeMs?: number
  before: readonly { readonly period: number; readonly count: RequestCount }[]
  since: readonly Answers[]
  /** The state before the revision of `cleared` was cleared, which a rollback restores. */
  previous?: Pick<Route, 'cleared' | 'since'>
  answers: number
  /** The refusals minus the successes. If that is positive, a refusal is the route's usual answer. */
  refusalLead: number
  usedMs: number
  isBroken: boolean
}

type Report = Omit<RouteReport, 'process'>

export class RouteHistory {
  readonly #routes = new Map<string, Route>()
  /** A scanner causes any number of refusals, so they have their own table. */
  readonly #refused = new Map<string, Route>()
  /** A crawler must not make each of its requests search a full table. */
  #fullAtMs = -Infinity

  add(count: RouteCount, revision: Revision, nowMs: number): void {
    const key = `${count.route ?? ''}\n${count.path ?? ''}`
    const route = this.#routes.get(key) ?? this.#templateFor(count) ?? this.#open(key, count, nowMs)
    if (route === undefined) return
    route.answers += count.total
    route.usedMs = nowMs
    route.refusalLead += (count.refused ?? 0) - successesOf(count)
    const clearedOn = route.cleared?.revision ?? 0
    // An instance may still run an older revision. Its answers are no evidence for a newer one.
    if (revision < clearedOn) return addBefore(route, count, nowMs)
    const own = addSince(route, count, revision, nowMs)
    const needed = revision === clearedOn && own.ongoing === 0 ? 1 : STRAY_SUCCESSES_MAX + 1
    if (successesOf(own) < needed) return
    if (revision > clearedOn) route.previous = { cleared: route.cleared, since: route.since }
    for (const one of route.since) if (one.revision <= revision) retire(route, one)
    route.cleared = { revision, atMs: nowMs }
    route.isBroken &&= route.since.length > 0
  }

  /** Returns the asked routes, and those that mostly fail or newly refuse on a revision not known to work. */
  reports(isAsked: (name: string) => boolean, nowMs: number): readonly Report[] {
    return this.#all()
      .filter(
        route => isAsked(route.name) || (isSuspect(route, nowMs) && nowMs - route.usedMs < ROUTE_DAY_MS),
      )
      .map(route => reportOf(route, nowMs))
  }

  /** Discards the answers of a candidate that was rolled back. */
  rollBack(revision: Revision): void {
    for (const route of this.#all()) {
      if (route.cleared?.revision === revision) Object.assign(route, route.previous)
      route.since = route.since.filter(one => one.revision !== revision)
    }
  }

  /** Records central's verdict. Returns the route's path if it has one, and the verdict is new. */
  markBroken(name: string): string | undefined {
    const route = this.#all().find(one => one.name === name)
    if (route === undefined || route.isBroken) return undefined
    route.isBroken = true
    return route.path
  }

  /** A request that a middleware fails or refuses has no template yet. It counts for the closest one that fits. */
  #templateFor(count: RouteCount): Route | undefined {
    const { route: template, path } = count
    if (template !== undefined || path === undefined || successesOf(count) > 0) return undefined
    const own = segmentsOf(path)
    const literals = ({ pattern = [] }: Route): number => pattern.filter(one => one !== '*').length
    return this.#all()
      .filter(
        ({ pattern }) =>
          pattern?.length === own.length && pattern.every((one, at) => one === '*' || one === own[at]),
      )
      .sort((a, b) => literals(b) - literals(a))[0]
  }

  #all(): readonly Route[] {
    return [...this.#routes.values(), ...this.#refused.values()]
  }

  /** A route moves to the main table with an answer that is no refusal, if it finds room there. */
  #open(key: string, count: RouteCount, nowMs: number): Route | undefined {
    const known = this.#refused.get(key)
    const isRefused = count.total === (count.refused ?? 0)
    if (isRefused && known !== undefined) return known
    const hasRoom = isRefused
      ? this.#refused.size < REFUSED_ROUTES_MAX || this.#evictRefusedFor(count, nowMs)
      : this.#routes.size < ROUTES_MAX || this.#evictFor(count, nowMs)
    if (!hasRoom) return known
    const route = known ?? {
      name: nameOf(count),
      path: count.path,
      pattern: patternOf(count),
      before: [],
      since: [],
      answers: 0,
      refusalLead: 0,
      usedMs: nowMs,
      isBroken: false,
    }
    const table = isRefused ? this.#refused : this.#routes
    this.#refused.delete(key)
    table.set(key, route)
    return route
  }

  /** Evicts the least recently used route of the lowest rank. Ten answers protect a route from its own kind. */
  #evictRefusedFor(name: RouteName, nowMs: number): boolean {
    let [victim, least, usedMs] = ['', rankOf(name.path) + 1, Infinity]
    for (const [key, route] of this.#refused) {
      const isIdle = nowMs - route.usedMs > 2 * ROUTE_DAY_MS
      const rank = isIdle ? -1 : rankOf(route.path) + (route.answers < ROUTE_ANSWERS_MIN ? 0 : 3)
      if (rank < least || (rank === least && route.usedMs < usedMs))
        [victim, least, usedMs] = [key, rank, route.usedMs]
    }
    return this.#refused.delete(victim)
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

/** A template outranks the path of a form, which outranks the paths that scanners mostly read. */
function rankOf(path: string | undefined): number {
  if (path === undefined) return 4
  return path.startsWith('GET ') || path.startsWith('HEAD ') ? 0 : 2
}

function isSuspect(route: Route, nowMs: number): boolean {
  const { since, cleared } = route
  const fails = since.some(
    one => mostlyFails(one) && one.revision > Math.max(cleared?.revision ?? 0, provenRevision(since)),
  )
  return fails || (since.some(one => one.refused) && hasBegunToRefuse(reportOf(route, nowMs)))
}

/** Returns the item that has the count. If every listed revision mostly fails, the newest one takes it. */
function addSince(route: Route, count: RequestCount, revision: Revision, nowMs: number): Answers {
  const usual = route.refusalLead > 0 ? count.total - count.failed : successesOf(count)
  let known = route.since.find(one => one.revision === revision)
  if (known === undefined && route.since.length === ROUTE_REVISIONS_MAX) {
    const proven = provenRevision(route.since)
    const spare = route.since.find(one => one.revision <= proven || !mostlyFails(one))
    // A fix needs an item of its own.
    const retired = spare ?? (usual > 0 ? route.since.at(-1) : undefined)
    if (retired === undefined) known = route.since.at(-1)
    else retire(route, retired)
  }
  const carried = Math.min(known?.ongoing ?? 0, usual > 0 ? STRAY_SUCCESSES_MAX + 1 : Infinity)
  const ongoing = Math.max(0, carried + count.failed - usual)
  const sum = sumOfRequests(known ? [known, count] : [count])
  // Otherwise, a form's alert would last until its redirects outnumber all failures of the outage.
  const hasRecovered = route.isBroken && usual > 0 && ongoing === 0 && mostlyFails(sum)
  const next = {
    revision: known?.revision ?? revision,
    firstMs: known?.firstMs ?? nowMs,
    lastMs: nowMs,
    ongoing,
    workedMs: usual > 0 && ongoing === 0 ? nowMs : known?.workedMs,
    ...(hasRecovered ? withoutFailures(sum) : sum),
  }
  route.since = known ? route.since.map(one => (one === known ? next : one)) : [...route.since, next]
  return next
}

/** A known outage must not leave the route unprotected, because a retry may bring the same value again. */
function retire(route: Route, answers: Answers): void {
  route.since = route.since.filter(one => one !== answers)
  addBefore(route, route.isBroken ? withoutFailures(answers) : answers, answers.lastMs)
}

function withoutFailures(count: RequestCount): RequestCount {
  return { ...count, total: count.total - count.failed, failed: 0 }
}

function addBefore(route: Route, count: RequestCount, atMs: number): void {
  route.beforeMs = Math.max(atMs, route.beforeMs ?? atMs)
  const period = Math.floor(route.beforeMs / PERIOD_MS)
  const own = route.before.filter(one => one.period === period).map(one => one.count)
  const kept = route.before.filter(
    one => one.period < period && (period - one.period) * PERIOD_MS <= ROUTE_DAY_MS,
  )
  route.before = [...kept, { period, count: sumOfRequests([...own, count]) }]
}

function reportOf({ name, cleared, before, beforeMs, since }: Route, nowMs: number): Report {
  const ageOf = (atMs: number): number => Math.floor(nowMs - atMs)
  return {
    route: name,
    ...(cleared && { cleared: { revision: cleared.revision, ageMs: ageOf(cleared.atMs) } }),
    before: sumOfRequests(before.map(({ count }) => count)),
    ...(beforeMs !== undefined && { beforeAgeMs: ageOf(beforeMs) }),
    since: since.map(one => ({
      revision: one.revision,
      ...sumOfRequests([one]),
      firstAgeMs: ageOf(one.firstMs),
      lastAgeMs: ageOf(one.lastMs),
      ...(one.workedMs !== undefined && { worked: { ageMs: ageOf(one.workedMs), failedSince: one.ongoing } }),
    })),
  }
}
