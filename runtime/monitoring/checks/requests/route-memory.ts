/*
 * Central's copy of the routes' history, which outlasts a deploy and an agent's restart. Each route has one report,
 * pooled over the nodes of a poll. Polls overlap, so their counts replace each other, and are never added.
 */
import { sumOfRequests } from '../../../../actors/domain/request-counts.ts'
import type { RouteAnswers, RouteReport } from '../../../../actors/domain/request-reports.ts'
import {
  type ChangeAt,
  historySize,
  mostlyFails,
  provenRevision,
  ROUTE_ANSWERS_MIN,
  ROUTE_DAY_MS,
  routeId,
  workingAnswers,
} from '../../../../actors/domain/route-counts.ts'
import { ROUTES_MAX } from '../../../../actors/domain/request-counts.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { beforeAgeOf, byRevision, clearedOf } from './pool-routes.ts'

/** Maximum number of routes over all groups. Each group with routes has an equal share. */
export const REMEMBERED_ROUTES_MAX = 65_536
const REMEMBERED_REVISIONS_MAX = 3
const COLLECT_EVERY_MS = 600_000
/** An answer takes up to 3 s, so two polls may give the same request different times. */
const JITTER_MS = 3_000

type Group = Pick<GroupContext, 'name' | 'lastRevision' | 'candidate'>

interface Remembered {
  /** Its `before` also has the answers of `since` that show the route to work. */
  readonly report: RouteReport
  /** The time from which the report's ages count. */
  readonly atMs: number
}

export class RouteMemory {
  readonly #groups = new Map<string, Map<string, Remembered>>()
  readonly #collected = new Map<string, { readonly stage: string; readonly atMs: number }>()

  get routesPerGroup(): number {
    return Math.min(ROUTES_MAX, Math.floor(REMEMBERED_ROUTES_MAX / this.#groups.size))
  }

  hasRoutes(group: string): boolean {
    return this.#groups.has(group)
  }

  /** A collection is due when a rollout starts or ends, and every ten minutes. */
  isDue(group: Group, nowMs: number): boolean {
    const last = this.#collected.get(group.name)
    return last?.stage !== stageOf(group) || nowMs - last.atMs >= COLLECT_EVERY_MS
  }

  /** Takes the histories of a few nodes. Drops the routes that are too old to matter, and then the quietest. */
  collect(group: Group, reports: readonly RouteReport[], changeAt: ChangeAt, nowMs: number): void {
    this.#collected.set(group.name, { stage: stageOf(group), atMs: nowMs })
    const routes = this.#groups.get(group.name) ?? new Map<string, Remembered>()
    for (const [id, own] of Map.groupBy(reports, routeId)) remember(routes, id, own, changeAt, nowMs)
    for (const [id, { report, atMs }] of routes)
      if (beforeAgeOf(report) + nowMs - atMs > 2 * ROUTE_DAY_MS) routes.delete(id)
    if (routes.size > 0 || this.hasRoutes(group.name)) this.#groups.set(group.name, routes)
    for (const one of this.#groups.values()) trim(one, this.routesPerGroup)
  }

  /** Takes the reports of all polled nodes about a suspect, so that its failures outlast a deploy too. */
  update(
    group: string,
    id: string,
    reports: readonly RouteReport[],
    changeAt: ChangeAt,
    nowMs: number,
  ): void {
    const routes = this.#groups.get(group)
    if (routes?.has(id)) remember(routes, id, reports, changeAt, nowMs)
  }

  /** Returns a route's history, and those of its answers that cannot be in the `live` reports. */
  recall(
    group: string,
    id: string,
    live: readonly RouteReport[],
    changeAt: ChangeAt,
    nowMs: number,
  ): RouteReport | undefined {
    const known = this.#groups.get(group)?.get(id)
    if (known === undefined) return undefined
    const report = reportAt(known, changeAt, nowMs)
    const answers = live.flatMap(({ since }) => since)
    return { ...report, since: report.since.filter(one => !answers.some(other => overlaps(one, other))) }
  }

  /** Forgets all other groups. */
  retain(groups: ReadonlySet<string>): void {
    for (const map of [this.#groups, this.#collected])
      for (const name of map.keys()) if (!groups.has(name)) map.delete(name)
  }
}

function stageOf({ lastRevision, candidate }: Group): string {
  return `${lastRevision} ${candidate === null}`
}

function trim(routes: Map<string, Remembered>, countMax: number): void {
  if (routes.size <= countMax) return
  const ranked = [...routes].sort(([, a], [, b]) => b.report.before.total - a.report.before.total)
  for (const [id] of ranked.slice(countMax)) routes.delete(id)
}

function overlaps(old: RouteAnswers, fresh: RouteAnswers): boolean {
  return old.revision === fresh.revision && fresh.firstAgeMs + JITTER_MS >= old.lastAgeMs
}

function hasRecovered(old: RouteAnswers, fresh: RouteAnswers): boolean {
  return mostlyFails(old) && provenRevision([fresh]) > 0
}

function remember(
  routes: Map<string, Remembered>,
  id: string,
  reports: readonly RouteReport[],
  changeAt: ChangeAt,
  nowMs: number,
): void {
  const [known, [first]] = [routes.get(id), reports]
  if (first === undefined) return
  const old = known && reportAt(known, changeAt, nowMs)
  const answers = byRevision(reports.flatMap(({ since }) => since))
  const fresh = historyOf(reports, answers)
  const isOldBetter = old && historySize(fresh.before) < Math.min(historySize(old.before), ROUTE_ANSWERS_MIN)
  const cleared = clearedOf(old ? [old, ...reports] : reports)
  const isOpen = (one: RouteAnswers): boolean =>
    cleared === undefined || one.revision > cleared.revision || one.lastAgeMs <= cleared.ageMs
  const report = {
    process: first.process,
    route: first.route,
    before: isOldBetter ? old.before : fresh.before,
    beforeAgeMs: isOldBetter ? beforeAgeOf(old) : fresh.ageMs,
    since: answersToKeep((old?.since ?? []).filter(isOpen), answers.filter(isOpen)),
    ...(cleared && { cleared }),
  }
  routes.set(id, { report, atMs: nowMs })
}

/** Returns the last day in which the route worked, and when it ended. */
function historyOf(
  reports: readonly RouteReport[],
  answers: readonly RouteAnswers[],
): Pick<RouteReport, 'before'> & { readonly ageMs: number } {
  const ageMs = Math.min(
    ...reports.map(beforeAgeOf),
    ...answers.filter(one => !mostlyFails(one)).map(one => one.lastAgeMs),
  )
  const before = sumOfRequests(
    reports.filter(one => beforeAgeOf(one) <= ageMs + ROUTE_DAY_MS).map(one => one.before),
  )
  return {
    before: workingAnswers({ before, since: answers.filter(one => one.lastAgeMs <= ageMs + ROUTE_DAY_MS) }),
    ageMs,
  }
}

/** Keeps the newest revisions, and the one on which the failures began. */
function answersToKeep(
  old: readonly RouteAnswers[],
  fresh: readonly RouteAnswers[],
): readonly RouteAnswers[] {
  // The first answers of new pods add to those of the replaced ones, until they are evidence enough.
  const replaces = (one: RouteAnswers, next: RouteAnswers): boolean =>
    one.revision === next.revision &&
    (hasRecovered(one, next) ||
      (next.total >= one.total && (overlaps(one, next) || next.total >= ROUTE_ANSWERS_MIN)))
  const kept = old.filter(one => !fresh.some(next => replaces(one, next)))
  const all = byRevision([
    ...kept,
    ...fresh.filter(next => !kept.some(one => one.revision === next.revision)),
  ])
  const proven = provenRevision(all)
  const open = all.filter(one => one.revision >= proven)
  const onset = open.find(mostlyFails)
  return open.filter((one, index) => one === onset || index > open.length - REMEMBERED_REVISIONS_MAX)
}

/** Advances the ages, and omits what a candidate showed that was rolled back. */
function reportAt({ report, atMs }: Remembered, changeAt: ChangeAt, nowMs: number): RouteReport {
  const { process, route, before, cleared, since } = report
  const passedMs = nowMs - atMs
  return {
    process,
    route,
    before,
    beforeAgeMs: beforeAgeOf(report) + passedMs,
    ...(cleared && {
      cleared: {
        revision: changeAt(cleared.revision) ? cleared.revision : 0,
        ageMs: cleared.ageMs + passedMs,
      },
    }),
    since: since
      .filter(one => changeAt(one.revision))
      .map(one => ({
        ...one,
        firstAgeMs: one.firstAgeMs + passedMs,
        lastAgeMs: one.lastAgeMs + passedMs,
        ...(one.worked && { worked: { ...one.worked, ageMs: one.worked.ageMs + passedMs } }),
      })),
  }
}
