// Traffic that every rule about requests can judge: random arrivals and durations, refusals, routes and named work.

import type { RequestCounter } from '../../agent/sdk/request-counter.ts'
import type { Snapshot } from '../../agent/sdk/snapshot.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'

/** The means of one process's traffic in one second. */
export interface Load {
  /** Requests that succeed or fail. */
  readonly perSecond: number
  readonly failureRate: number
  /** Further requests, which get a status such as 401 or 404. */
  readonly refusalsPerSecond: number
  readonly medianMs: number
  /** The named work `mail`. */
  readonly workPerSecond: number
  /** The route `POST /orders` and the named work always fail. */
  readonly isRouteDown: boolean
  /** The route `POST /orders` refuses every request that it does not fail. */
  readonly isRouteRefused?: boolean
}

export interface LoadTarget {
  readonly node: string
  readonly snapshot: Snapshot
  readonly uptimeS: number
  /** Time since the process started, or loaded its revision if that was later. */
  readonly revisionAgeS: number
}

/** Changes the load of the processes that it concerns. */
export type LoadEffect = (load: Load, target: LoadTarget) => Partial<Load> | undefined

/** Even a healthy service refuses some requests, in proportion to its users. */
export const USUAL_REFUSAL_RATE = 0.04
/** Every start has cold caches. */
const COLD_START = { factor: 3, seconds: 30 }
/** The share of requests for the rare route. It is too small to decide a verdict about all requests. */
const ORDERS_SHARE = 0.01
const UNKNOWN_PATHS = 1_000
/** A tenth of the requests take over twice the median. */
const DURATION_SIGMA = 0.55
const DURATION_SAMPLES_MAX = 10

/** Returns by how much a process is slower at this age, if it recovers steadily. */
export function warmUpFactor(ageS: number, { factor, seconds }: typeof COLD_START): number {
  return 1 + (factor - 1) * Math.max(0, 1 - ageS / seconds)
}

/** Counts one second of requests. */
export function countLoad(counter: RequestCounter, load: Load, uptimeS: number, random: SeededRandom): void {
  const serve = (perSecond: number, failureRate: number): { total: number; failed: number } => {
    const failed = poisson(perSecond * failureRate, random)
    return { total: failed + poisson(perSecond * (1 - failureRate), random), failed }
  }
  const rareFailureRate = load.isRouteDown ? 1 : load.failureRate
  const products = serve(load.perSecond * (1 - ORDERS_SHARE), load.failureRate)
  const orders = serve(load.perSecond * ORDERS_SHARE, rareFailureRate)
  const work = serve(load.workPerSecond, rareFailureRate)
  const refused = poisson(load.refusalsPerSecond, random)
  const refusedOrders = load.isRouteRefused === true ? orders.total - orders.failed : 0
  const routes = [
    [{ route: 'GET /products' }, products],
    [{ route: 'POST /orders' }, { ...orders, ...(refusedOrders > 0 && { refused: refusedOrders }) }],
    [{ route: 'mail' }, work],
    [{ path: `GET /page${random.integer(UNKNOWN_PATHS)}` }, { total: refused, failed: 0, refused }],
  ] as const
  for (const [name, count] of routes) if (count.total > 0) counter.addRoute(name, count)
  const [answered, failed] = [products.total + orders.total - refusedOrders, products.failed + orders.failed]
  const total = answered + refused + refusedOrders
  if (total > 0) counter.add({ total, failed, refused: refused + refusedOrders })
  const medianMs = load.medianMs * warmUpFactor(uptimeS, COLD_START)
  const perSample = Math.ceil((answered - failed) / DURATION_SAMPLES_MAX)
  for (let left = answered - failed; left > 0; left -= perSample)
    counter.addDuration(medianMs * Math.exp(DURATION_SIGMA * normal(random)), Math.min(left, perSample))
}

/** Above a mean of 20, a normal distribution is close enough, and cheaper. */
function poisson(mean: number, random: SeededRandom): number {
  if (mean > 20) return Math.max(0, Math.round(mean + Math.sqrt(mean) * normal(random)))
  const drawn = random.fraction()
  let count = 0
  for (let chance = Math.exp(-mean), sum = chance; sum < drawn && chance > 0; sum += chance)
    chance *= mean / ++count
  return count
}

function normal(random: SeededRandom): number {
  return Math.sqrt(2 * random.exponential(1)) * Math.cos(2 * Math.PI * random.fraction())
}
