/*
 * Chooses the source of a pod's request counts. The first that exists wins:
 *
 * 1. the endpoint of `canary.scrape`, or of the pod's `prometheus.io` annotations
 * 2. a known counter at `/metrics`, on a port named `metrics` or `http…`
 * 3. the pod's log
 */
import { NO_REQUESTS, requestCountOf, successesOf } from '../../actors/domain/request-counts.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { RequestMetrics, type RequestReading } from '../run/request-metrics.ts'
import type { CanarySettings } from './copies.ts'
import type { KubeApi } from './kube-api.ts'
import { PodLog } from './pod-log.ts'
import { endpointOf, guessedEndpointsOf, ignoredPathsOf, metricsUrlOf, type Scrape } from './pod-scrape.ts'

/** A guessed endpoint is given up after this many scrapes without a counter. A new pod may not listen yet. */
const MISSES_MAX = 3
const PROMETHEUS_TEXT = /^(?:# TYPE \w|[a-z]+_\w+(?:\{.{0,1024}\})? \d)/m

export type ScrapeSettings = Pick<CanarySettings, 'scrape' | 'metric'>

export interface PodPorts {
  readonly scrape: Scrape
  /** It must not cache. */
  readonly api: KubeApi
}

export interface PodReading extends RequestReading {
  /** It has the requests since the pod's start. */
  readonly isFirst: boolean
  /** Absent until the pod has shown a counter or logged a request. */
  readonly source?: 'counter' | 'log' | undefined
  /** Without a source: why the log or a guessed endpoint could not be read. */
  readonly logProblem?: string | undefined
  readonly scrapeProblem?: string | undefined
}

interface Endpoint {
  readonly url: URL
  /** The application's own port, whose counter may include the scrapes. */
  readonly isShared?: boolean
  metrics?: RequestMetrics
  misses?: number
}

/** Returns how many pods of one Deployment are read, beside its canary. Each read of a log loads the API server. */
export function sampleSizeOf(pod: KubeObject | undefined, { scrape }: ScrapeSettings): number {
  return pod !== undefined && endpointOf(pod, scrape) === undefined ? 3 : 10
}

/** Reads the successive request counts of one pod. */
export class PodReader {
  readonly #settings: ScrapeSettings
  readonly #scrape: Scrape
  readonly #log: PodLog
  #endpoint: Endpoint | undefined
  #guesses: readonly Endpoint[] = []
  #isFirst = true

  constructor(settings: ScrapeSettings, { scrape, api }: PodPorts) {
    this.#settings = settings
    this.#scrape = scrape
    this.#log = new PodLog(api)
  }

  /**
   * Resolves with the requests since the last read, or with the problem of a source that is configured or has worked.
   * @param expectsCounter Other pods have one, so the search for it continues.
   */
  async read(pod: KubeObject, nowMs: number, expectsCounter = false): Promise<PodReading | string> {
    if (this.#endpoint === undefined && endpointOf(pod, this.#settings.scrape) !== undefined) {
      const url = metricsUrlOf(pod, this.#settings.scrape)
      if (typeof url === 'string') return url
      this.#endpoint = { url }
    }
    return this.#endpoint ? this.#readEndpoint(pod, this.#endpoint) : this.#search(pod, nowMs, expectsCounter)
  }

  async #search(pod: KubeObject, nowMs: number, expectsCounter: boolean): Promise<PodReading | string> {
    if (this.#guesses.length === 0) this.#guesses = guessedEndpointsOf(pod)
    const isPatient = expectsCounter && !this.#log.hasRequests
    const guesses = this.#guesses.filter(({ misses = 0 }) => isPatient || misses < MISSES_MAX)
    const scrapes = await Promise.all(guesses.map(one => this.#readEndpoint(pod, one)))
    for (const [index, reading] of scrapes.entries()) {
      if (typeof reading === 'string' || reading.source === undefined) continue
      this.#endpoint = guesses[index]
      return reading
    }
    const logged = await this.#log.read(pod, nowMs, guesses.length)
    const isFirst = this.#isFirst
    this.#isFirst = false
    if (this.#log.hasRequests) return typeof logged === 'string' ? logged : { ...logged, source: 'log' }
    const problems = {
      logProblem: typeof logged === 'string' ? logged : undefined,
      scrapeProblem: scrapes.every(one => typeof one === 'string') ? scrapes[0] : undefined,
    }
    return { metrics: [], count: NO_REQUESTS, routes: [], durations: [], isFirst, ...problems }
  }

  async #readEndpoint(pod: KubeObject, endpoint: Endpoint): Promise<PodReading | string> {
    const { url } = endpoint
    const body = await this.#scrape(url)
    const text = typeof body === 'string' ? '' : body.toString()
    // Many libraries add their counter at the first request, so a real endpoint stays while the log has none either.
    if (this.#log.hasRequests || !PROMETHEUS_TEXT.test(text.slice(0, 2 ** 16)))
      endpoint.misses = (endpoint.misses ?? 0) + 1
    if (typeof body === 'string') return `${url.host}${url.pathname} ${body}`
    const isFirst = endpoint.metrics === undefined
    endpoint.metrics ??= new RequestMetrics(ignoredPathsOf(pod, url), this.#settings.metric)
    const reading = endpoint.metrics.read(text)
    const source = reading.metrics.length > 0 ? 'counter' : undefined
    return { ...(endpoint.isShared === true ? withoutScrape(reading) : reading), isFirst, source }
  }
}

/** A counter without routes cannot tell the previous scrape from a client's request. */
function withoutScrape(reading: RequestReading): RequestReading {
  const { count, routes } = reading
  if (count === undefined || routes.length > 0 || successesOf(count) === 0) return reading
  const rest = requestCountOf(count.total - 1, count.failed, count.refused ?? 0)
  return { ...reading, count: rest, durations: successesOf(rest) > 0 ? reading.durations : [] }
}
