import { REQUEST_PROCESSES_MAX, type RouteCount, successesOf } from '../../actors/domain/request-counts.ts'
import type { RouteKey, RouteReport } from '../../actors/domain/request-reports.ts'
import type { Revision } from '../../actors/domain/revision.ts'
import { mostlyFails, routeId, workingAnswers } from '../../actors/domain/route-counts.ts'
import type { AskedRoute } from '../../actors/domain/request-reports.ts'
import { ASKED_ROUTES_MAX, ROUTES_MAX } from '../../actors/domain/request-counts.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { RouteHistory } from './route-history.ts'

/** Work that began with the old values can end this long after an activation, and count under the new revision. */
const HANDOVER_MS = 10_000
/** A history shares a link message with the counts of a bake. */
const HISTORY_BYTES_MAX = 64 * 1_024

export interface RouteAnswer {
  readonly routes: readonly RouteReport[]
  /** The paths of the routes that central has newly found broken. They stay on the node. */
  readonly revealed: readonly (RouteKey & { readonly path: string })[]
}

/** Keeps the routes of a group's processes in memory, and answers central's questions about them. */
export class RouteWatch {
  readonly #clock: Clock
  /** By process name. The one that counted last is last. */
  readonly #histories = new Map<string, RouteHistory>()
  #active: { readonly revision: Revision | undefined; readonly sinceMs: number } | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Called with the node's active revision, after each step of the group. */
  follow(revision: Revision | undefined): void {
    if (revision === this.#active?.revision) return
    this.#active = { revision, sinceMs: this.#active === undefined ? -Infinity : this.#clock.monotonicMs() }
  }

  add(process: string, revision: Revision, routes: readonly RouteCount[]): void {
    const history = this.#histories.get(process) ?? new RouteHistory()
    this.#histories.delete(process)
    this.#histories.set(process, history)
    const [oldest = ''] = this.#histories.keys()
    if (this.#histories.size > REQUEST_PROCESSES_MAX) this.#histories.delete(oldest)
    const nowMs = this.#clock.monotonicMs()
    const isHandover = revision === this.#active?.revision && nowMs - this.#active.sinceMs < HANDOVER_MS
    for (const one of routes) if (!isHandover || successesOf(one) === 0) history.add(one, revision, nowMs)
  }

  rollBack(revision: Revision): void {
    for (const history of this.#histories.values()) history.rollBack(revision)
  }

  clear(): void {
    this.#histories.clear()
  }

  /** Reports the busiest routes, which central keeps for the time after a deploy. */
  history(countMax: number): readonly RouteReport[] {
    let sizeBytes = 0
    return this.#reports(() => true)
      .slice(0, Math.min(countMax, ROUTES_MAX))
      .filter(one => (sizeBytes += Buffer.byteLength(JSON.stringify(one))) <= HISTORY_BYTES_MAX)
  }

  #reports(isAsked: (key: RouteKey) => boolean): readonly RouteReport[] {
    const nowMs = this.#clock.monotonicMs()
    return [...this.#histories]
      .flatMap(([process, history]) =>
        history.reports(route => isAsked({ process, route }), nowMs).map(one => ({ process, ...one })),
      )
      .map(report => ({ report, rank: workingAnswers(report).total }))
      .sort((a, b) => b.rank - a.rank)
      .map(({ report }) => report)
  }

  /** Reports the asked routes, and then this node's own suspects: the failing ones first, then the busiest. */
  answer(asked: readonly AskedRoute[]): RouteAnswer {
    const ids = new Set(asked.map(routeId))
    const reports = this.#reports(key => ids.has(routeId(key)))
    const fails = ({ since }: RouteReport): number => Number(since.some(mostlyFails))
    const suspects = reports.filter(one => !ids.has(routeId(one))).sort((a, b) => fails(b) - fails(a))
    return {
      routes: [
        ...reports.filter(one => ids.has(routeId(one))).slice(0, ASKED_ROUTES_MAX),
        ...suspects.slice(0, ASKED_ROUTES_MAX),
      ],
      revealed: asked.flatMap(({ process, route, isBroken }) => {
        const path = isBroken && this.#histories.get(process)?.markBroken(route)
        return path ? { process, route, path } : []
      }),
    }
  }
}
