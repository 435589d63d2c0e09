import {
  addToBucket,
  bucketOf,
  countFrom,
  type Durations,
  sumOfDurations,
} from '../../actors/domain/durations.ts'
import {
  type CountedRequests,
  NO_REQUESTS,
  type RequestCount,
  requestCountOf,
  REQUESTS_PER_SLOT_MAX,
  type RouteName,
  sumOfRequests,
} from '../../actors/domain/request-counts.ts'
import { ROUTES_MAX } from '../../actors/domain/request-counts.ts'
import { COUNTED_REVISIONS_MAX } from '../../actors/domain/request-counts.ts'

/** Why an answer may lack requests. Empty if it has them all. */
export type CountGap = Omit<CountedRequests, 'counts'>

/** `manual` is a call of `countRequest`, and `grpc` a call that the SDK observed. */
type Origin = 'http' | 'grpc' | 'manual'

interface CountedRoute {
  readonly name: RouteName
  count: RequestCount
}

type Counts = Record<Origin, RequestCount> & {
  readonly routes: Map<string, CountedRoute>
  readonly durations: Record<Origin, number[]>
}

/** A crawler's paths must leave room for templates, and its refusals for the paths of real routes. */
const ROOM = { template: ROUTES_MAX, path: 192, refusedPath: 64 }

/** Finds a process's requests, and adds them to its counter. */
export interface RequestSource {
  /** Called before each answer. */
  collect?(): Promise<CountGap>
  stop(): void
}

/** Called each time the agent turns counting on. */
export type OpenRequestSource = (counter: RequestCounter) => RequestSource | undefined

/** Counts requests per revision, from the agent's first `count` event until `stop`. */
export class RequestCounter {
  /** Returns the revision that the process runs. */
  readonly revision: () => number
  /** Set once the agent has asked for routes. An older one never does. */
  countsRoutes = false
  /** The same for durations. */
  countsDurations = false
  readonly #counts = new Map<number, Counts>()
  readonly #source: RequestSource | undefined
  /** The counts of the latest answers. Each answer with requests halves the earlier ones. */
  #recent = { revision: 0, total: 0, failed: 0 }
  #isStopped = false

  constructor(revision: () => number, open: OpenRequestSource) {
    this.revision = revision
    this.#source = open(this)
  }

  add(count: RequestCount, revision = this.revision(), origin: Origin = 'http'): void {
    const counts = this.#countsOf(revision)
    counts[origin] = sumOfRequests([counts[origin], count])
  }

  /** Times successes that `add` has counted. Ignores an invalid duration. */
  addDuration(
    durationMs: number,
    successes: number,
    revision = this.revision(),
    origin: Origin = 'http',
  ): void {
    if (Number.isFinite(durationMs) && durationMs >= 0)
      this.addToBucket(bucketOf(durationMs), successes, revision, origin)
  }

  /** The same for successes whose bucket is known. */
  addToBucket(bucket: number, successes: number, revision = this.revision(), origin: Origin = 'http'): void {
    if (this.countsDurations && successes > 0)
      addToBucket(this.#countsOf(revision).durations[origin], bucket, successes)
  }

  /** Counts requests under their route. That does not add them to the process's total. */
  addRoute({ route, path }: RouteName, count: RequestCount, revision = this.revision()): void {
    if (!this.countsRoutes) return
    const { routes } = this.#countsOf(revision)
    const key = `${route ?? ''}\n${path ?? ''}`
    const known = routes.get(key)
    const room =
      path === undefined ? ROOM.template : count.total === count.refused ? ROOM.refusedPath : ROOM.path
    const sum = sumOfRequests([known?.count ?? NO_REQUESTS, count])
    if (known !== undefined) known.count = sum
    else if (routes.size < room)
      routes.set(key, { name: { ...(route && { route }), ...(path && { path }) }, count: sum })
  }

  #countsOf(revision: number): Counts {
    let counts = this.#counts.get(revision)
    if (counts === undefined) {
      const durations = { http: [], grpc: [], manual: [] }
      counts = { http: NO_REQUESTS, grpc: NO_REQUESTS, manual: NO_REQUESTS, routes: new Map(), durations }
      this.#counts.set(revision, counts)
      if (this.#counts.size > COUNTED_REVISIONS_MAX) this.#counts.delete(Math.min(...this.#counts.keys()))
    }
    return counts
  }

  /** Sends the counts since the last answer. */
  async answer(send: (answer: CountedRequests) => void): Promise<void> {
    const gap = this.#source?.collect && (await this.#source.collect())
    if (this.#isStopped) return
    const counts = [...this.#counts].map(([revision, { routes, durations, ...origins }]) => ({
      revision,
      ...merge(origins),
      ...mergeDurations(durations),
      ...(routes.size > 0 && {
        routes: [...routes.values()].map(({ name, count }) => ({ ...name, ...count })),
      }),
    }))
    for (const count of counts) if (count.revision > 0 && count.total > 0) this.#remember(count)
    send({ counts, ...gap })
    this.#counts.clear()
  }

  #remember({ revision, total, failed }: RequestCount & { readonly revision: number }): void {
    const earlier = this.#recent.revision === revision ? this.#recent : NO_REQUESTS
    this.#recent = { revision, total: total + earlier.total / 2, failed: failed + earlier.failed / 2 }
  }

  /** Whether most of the latest requests with a revision failed. One failure is not enough. */
  failsMostOf(revision: number): boolean {
    const { total, failed } = this.#recent
    return this.#recent.revision === revision && failed > Math.max(1, total / 2)
  }

  stop(): void {
    this.#isStopped = true
    this.#source?.stop()
  }
}

/**
 * A program may call `countRequest` for its gRPC calls, or for other work. The larger of the two counts neither
 * doubles a call nor hides the errors of either.
 */
function merge({ http, grpc, manual }: Record<Origin, RequestCount>): RequestCount {
  const merged = (read: (count: RequestCount) => number): number =>
    Math.min(read(http) + Math.max(read(grpc), read(manual)), REQUESTS_PER_SLOT_MAX)
  const total = merged(one => one.total)
  const failed = merged(one => one.failed)
  return requestCountOf(total, failed, merged(one => one.failed + (one.refused ?? 0)) - failed)
}

/** Like `merge`, this must not double a call that the program also timed. */
function mergeDurations({ http, grpc, manual }: Record<Origin, Durations>): { durations?: Durations } {
  const sum = sumOfDurations([http, countFrom(manual) > countFrom(grpc) ? manual : grpc])
  return sum.length === 0 ? {} : { durations: sum.map(count => Math.min(count, REQUESTS_PER_SLOT_MAX)) }
}
