import type { PolicyOptions } from '../../../../actors/domain/policy-options.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import type { RouteKey, RouteReport } from '../../../../actors/domain/request-reports.ts'
import {
  type BrokenRoute,
  type ChangeAt,
  hasBegunToRefuse,
  isRefusedRoute,
  mostlyFails,
  routeId,
  workingAnswers,
} from '../../../../actors/domain/route-counts.ts'
import type { AskedRoute } from '../../../../actors/domain/request-reports.ts'
import { ASKED_ROUTES_MAX } from '../../../../actors/domain/request-counts.ts'
import { BROKEN_ROUTES_MAX, openRoutes } from '../../../../actors/group/broken-routes.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { judgeRefusedRoute, refusesWithoutChange, withRefusalsFailed } from './judge-refused-routes.ts'
import type { NodeAnswer } from './judge-requests.ts'
import { judgeRoute, type RouteVerdict, workingRevision } from './judge-routes.ts'
import { RouteMemory } from './route-memory.ts'

/** The result of a group's last poll. */
interface LastPoll {
  readonly atMs: number
  /** The next poll asks about these, and reports the broken ones to the nodes. */
  readonly suspects: readonly AskedRoute[]
  /** Some suspects or verdicts are new, so the next poll is due soon. */
  readonly isIncomplete: boolean
  /** The broken routes that the journal may not have yet. */
  readonly broken: readonly RouteVerdict[]
  /** The routes that this poll itself found broken. */
  readonly found: readonly RouteVerdict[]
  /** The newest revisions on which each asked route works, and on which it does so without its refusals. */
  readonly successes: ReadonlyMap<string, { readonly worksOn: Revision; readonly succeedsOn: Revision }>
  /** The routes whose refusals would break them, if the next poll agrees. */
  readonly refusing: readonly RouteVerdict[]
  /** The suspects that have also refused without the change, as under a scanner. A later success hides that. */
  readonly shared: ReadonlySet<string>
}

/**
 * Remembers what the polls of each group have found about its routes. A poll judges the routes that the previous one
 * found suspect. Each answer is complete, so a restart of central costs one more poll.
 */
export class RouteFindings {
  readonly memory = new RouteMemory()
  readonly #polls = new Map<string, LastPoll>()

  lastPoll(group: string): Pick<LastPoll, 'atMs' | 'isIncomplete'> | undefined {
    return this.#polls.get(group)
  }

  toAsk(group: GroupContext): readonly AskedRoute[] {
    const known = openRoutes(group).map(asBroken)
    return uniqueRoutes([...known, ...(this.#polls.get(group.name)?.suspects ?? [])]).slice(
      0,
      ASKED_ROUTES_MAX,
    )
  }

  /** Returns the asked routes that are broken, or may soon be. */
  observe(
    group: string,
    poll: {
      readonly asked: readonly AskedRoute[]
      readonly answers: readonly NodeAnswer[]
      readonly atMs: number
    },
    changeAt: ChangeAt,
  ): readonly RouteVerdict[] {
    const asked = new Set(poll.asked.map(routeId))
    const routes = [...Map.groupBy(poll.answers.flatMap(routesIn), routeId)].map(([id, live]) => {
      const remembered = this.memory.recall(group, id, live, changeAt, poll.atMs)
      const reports = remembered ? [...live, remembered] : live
      const worksOn = workingRevision(reports, changeAt)
      const succeedsOn = workingRevision(reports.map(withRefusalsFailed), changeAt)
      return { id, live, remembered, rank: rankOf(reports), worksOn, succeedsOn }
    })
    const complete = routes.filter(({ id }) => asked.has(id))
    const last = this.#polls.get(group)
    const shared = new Set(
      complete
        .filter(
          ({ id, live, succeedsOn }) =>
            last?.shared.has(id) === true || refusesWithoutChange(live, succeedsOn),
        )
        .map(({ id }) => id),
    )
    const judged = complete.flatMap(
      ({ id, live, remembered }) =>
        verdictOn(live, remembered, changeAt) ??
        (shared.has(id) ? undefined : judgeRefusedRoute(live, changeAt)) ??
        [],
    )
    const verdicts = judged.map(one => (isConfirmed(one, last) ? one : { ...one, isPending: true }))
    for (const { id, live } of complete) this.memory.update(group, id, live, changeAt, poll.atMs)
    const failing = routes
      .filter(({ live, worksOn }) =>
        live.some(({ since }) => since.some(one => mostlyFails(one) && one.revision > worksOn)),
      )
      .sort((a, b) => b.rank - a.rank)
      .flatMap(({ live }) => live.slice(0, 1))
    const succeedsOn = new Map(routes.map(one => [one.id, one.succeedsOn]))
    const suspects = uniqueRoutes([...failing, ...refusedSuspects(poll.answers, succeedsOn, changeAt)]).slice(
      0,
      ASKED_ROUTES_MAX - BROKEN_ROUTES_MAX,
    )
    const found = verdicts.filter(one => !one.isPending)
    const reported = new Set(poll.asked.filter(({ isBroken }) => isBroken).map(routeId))
    this.#polls.set(group, {
      atMs: poll.atMs,
      suspects: [...found.map(asBroken), ...suspects.map(keyOf)],
      isIncomplete:
        suspects.some(one => !asked.has(routeId(one))) || found.some(one => !reported.has(routeId(one))),
      broken: uniqueRoutes([...found, ...(last?.broken ?? [])]).slice(0, BROKEN_ROUTES_MAX),
      found,
      successes: new Map(complete.map(({ id, worksOn, succeedsOn }) => [id, { worksOn, succeedsOn }])),
      shared,
      refusing: judged.filter(isRefusedRoute),
    })
    return verdicts
  }

  /** Returns the list that the group should have, newest first. */
  recordsOf(
    group: GroupContext,
    changeAt: ChangeAt,
    policies: readonly PolicyOptions[],
  ): readonly BrokenRoute[] {
    const { brokenRoutes = [] } = group
    const poll = this.#polls.get(group.name)
    const added = (poll?.broken ?? []).filter(found => !brokenRoutes.some(one => isSame(one, found)))
    if (poll !== undefined) this.#polls.set(group.name, { ...poll, broken: added })
    const withState = (route: Omit<BrokenRoute, 'state'>): BrokenRoute => {
      const { worksOn = 0, succeedsOn = 0 } = poll?.successes.get(routeId(route)) ?? {}
      const success = isRefusedRoute(route) ? succeedsOn : worksOn
      // A fix counts only once it has committed.
      const isCommitted = group.revisions.some(one => one.revision === success && one.outcome === 'committed')
      const hasSucceeded = success === route.revision || (success > route.revision && isCommitted)
      const hasEnded = hasSucceeded || changeAt(route.revision)?.isExempt !== false
      const { revision, job, succeededOn, before, since } = route
      // Nodes that were only silent may return with their history.
      const [isAfterDeploy, isUncompared] = (['isAfterDeploy', 'isUncompared'] as const).map(
        doubt => route[doubt] && !poll?.found.some(one => isSame(one, route) && !one[doubt]),
      )
      const isBlocking = policies.some(one =>
        stopsChange({ since, ...(isUncompared && { isUncompared }) }, one),
      )
      return {
        ...keyOf(route),
        revision,
        job,
        succeededOn,
        before,
        since,
        ...(isAfterDeploy && { isAfterDeploy }),
        ...(isUncompared && { isUncompared }),
        state: hasEnded ? 'ended' : isBlocking && !isAfterDeploy ? 'blocking' : 'open',
      }
    }
    // A route that is already listed keeps its place, so that a wide outage is journaled once.
    const open = openRoutes(group).map(withState)
    const all = [
      ...added.slice(0, BROKEN_ROUTES_MAX - open.length).map(withState),
      ...open,
      // A burst of refusals must not end the alert for good.
      ...brokenRoutes
        .filter(({ state }) => state === 'ended')
        .map(route => {
          const again = poll?.found.find(one => isSame(one, route))
          return again ? withState(again) : route
        }),
    ]
    return all.slice(0, BROKEN_ROUTES_MAX)
  }

  /** Forgets the groups that are no longer watched. */
  retain(groups: ReadonlySet<string>): void {
    for (const name of this.#polls.keys()) if (!groups.has(name)) this.#polls.delete(name)
  }
}

/** Whether a policy rolls a change back, or stalls its soak, for this route. */
export function stopsChange(
  route: Pick<BrokenRoute, 'since' | 'isUncompared'>,
  { onBrokenRoute, onRefusals }: Pick<PolicyOptions, 'onBrokenRoute' | 'onRefusals'>,
): boolean {
  return (
    onBrokenRoute === 'rollback' &&
    (!isRefusedRoute(route) || (onRefusals === 'rollback' && !route.isUncompared))
  )
}

/** One success hides a node's earlier refusals until its next one, so a verdict on refusals needs two polls. */
function isConfirmed(verdict: RouteVerdict, last: LastPoll | undefined): boolean {
  const agrees = (one: RouteVerdict): boolean =>
    isSame(one, verdict) && one.isUncompared === verdict.isUncompared
  return !isRefusedRoute(verdict) || last?.refusing.some(agrees) === true
}

/** Returns the busiest first. An agent of 0.9.0 suspects no refusals, but its history shows them. */
function refusedSuspects(
  answers: readonly NodeAnswer[],
  succeedsOn: ReadonlyMap<string, Revision>,
  changeAt: ChangeAt,
): readonly RouteReport[] {
  const mayCount = (route: RouteReport): boolean => {
    const from = Math.max(succeedsOn.get(routeId(route)) ?? 0, route.cleared?.revision ?? 0)
    return route.since.some(one => one.revision > from && changeAt(one.revision)?.isExempt === false)
  }
  return answers
    .flatMap(one => (typeof one === 'string' ? [] : [...routesIn(one), ...(one.history ?? [])]))
    .filter(one => hasBegunToRefuse(one) && mayCount(one))
    .sort((a, b) => b.before.total - a.before.total)
}

function routesIn(answer: NodeAnswer): readonly RouteReport[] {
  return typeof answer === 'string' ? [] : (answer.routes ?? [])
}

function keyOf({ process, route }: RouteKey): RouteKey {
  return { process, route }
}

function asBroken(route: RouteKey): AskedRoute {
  return { ...keyOf(route), isBroken: true }
}

function uniqueRoutes<Route extends RouteKey>(routes: readonly Route[]): readonly Route[] {
  return [...Map.groupBy(routes, routeId).values()].flatMap(([first]) => first ?? [])
}

function isSame(a: Omit<BrokenRoute, 'state'>, b: Omit<BrokenRoute, 'state'>): boolean {
  return routeId(a) === routeId(b) && a.revision === b.revision
}

function verdictOn(
  live: readonly RouteReport[],
  remembered: RouteReport | undefined,
  changeAt: ChangeAt,
): RouteVerdict | undefined {
  const verdict = judgeRoute(live, changeAt, remembered)
  if (verdict === undefined || judgeRoute(live, changeAt) !== undefined) return verdict
  return { ...verdict, isAfterDeploy: true }
}

/** A route that has never worked must not displace one that has. */
function rankOf(reports: readonly RouteReport[]): number {
  return reports.reduce((sum, one) => sum + workingAnswers(one).total, 0)
}
