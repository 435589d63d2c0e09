import { REQUEST_SLOT_MS } from '../../actors/domain/request-counts.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { ignoredPathPattern } from '../sdk/ignored-requests.ts'
import type { CountGap, OpenRequestSource, RequestCounter } from '../sdk/request-counter.ts'
import { failureText, getLoopback } from './loopback-get.ts'
import { addReading, RequestMetrics, type RequestReading } from './request-metrics.ts'
import { loopbackUrlOf, scrapeMetricOf } from './run-command-options.ts'

/** Every fifth poll scrapes, even if it is a little early. Each slot then has one scrape, wherever it begins. */
const SCRAPE_AFTER_MS = REQUEST_SLOT_MS - 500
export const SCRAPE_TIMEOUT_MS = 5_000
export const SCRAPE_BYTES_MAX = 8 * 2 ** 20
/** A starting program may listen before it can answer. This many timeouts do not yet count as a hang. */
export const STARTING_TIMEOUTS_MAX = 3
/** A problem is printed after this many scrapes in a row, so that an ordinary restart prints nothing. */
const PROBLEMS_BEFORE_NOTE = 3

const TIMED_OUT = `did not finish within ${SCRAPE_TIMEOUT_MS / 1_000} s`

export interface ScraperOptions {
  /** The argument of `--scrape`. */
  readonly scrape?: string | undefined
  /** The argument of `--scrape-metric`. */
  readonly scrapeMetric?: string | undefined
  readonly clock: Clock
  /** Returns the revision that the program has loaded, or 0. It lags behind the node's during a restart. */
  readonly revision: () => number
  readonly warn: (message: string) => void
}

/** Returns undefined without `--scrape`. Throws `KONOR_RUN_USAGE`. */
export function scrapedRequests(options: ScraperOptions): OpenRequestSource | undefined {
  const { scrape } = options
  return scrape === undefined
    ? undefined
    : new RequestScraper(loopbackUrlOf('--scrape', scrape), options).open
}

/**
 * Scrapes the program every 5 s, and counts the increase of its request counters. After a change it scrapes at the
 * next two polls, so that a bake has requests from its start.
 */
class RequestScraper {
  readonly #url: URL
  readonly #options: ScraperOptions
  readonly #metrics: RequestMetrics
  /** The last successful scrape on this connection to the agent. */
  #last: { readonly phase: string; readonly revision: number } | undefined
  /** No scrape is due before this time, unless the phase changes. */
  #pause: { readonly phase: string; readonly untilMs: number } | undefined
  /** Until the URL has worked once, its failures are no evidence about a change. */
  #hasWorked = false
  #timeouts = 0
  #problems = 0
  #note = ''

  constructor(url: URL, options: ScraperOptions) {
    this.#url = url
    this.#options = options
    const ignoredPaths = ignoredPathPattern(url.pathname === '/' ? [] : [url.pathname])
    this.#metrics = new RequestMetrics(ignoredPaths, scrapeMetricOf(options))
  }

  readonly open: OpenRequestSource = counter => {
    const stopped = new AbortController()
    this.#last = this.#pause = undefined
    return { collect: () => this.#collect(counter, stopped.signal), stop: () => stopped.abort() }
  }

  /** Does not resolve while the program hangs, so the agent sees the same silence as from a hung SDK process. */
  async #collect(counter: RequestCounter, stopped: AbortSignal): Promise<CountGap> {
    const { clock, revision: loadedRevision } = this.#options
    // The node's revision also reveals a change that the program tried, and then rejected.
    const phaseNow = (): string => `${counter.revision()} ${loadedRevision()}`
    if (this.#pause?.phase === phaseNow() && clock.monotonicMs() < this.#pause.untilMs)
      return { deferred: true }
    this.#pause = undefined
    for (;;) {
      const [phase, revision] = [phaseNow(), loadedRevision()]
      const pause = { phase, untilMs: clock.monotonicMs() + SCRAPE_AFTER_MS }
      const result = await this.#scrape(stopped)
      if (stopped.aborted) return { unreachable: true }
      this.#timeouts = result === TIMED_OUT ? this.#timeouts + 1 : 0
      if (typeof result !== 'string') {
        const reading = this.#read(result.toString())
        // An interval that spans a change or a reset mixes the requests of two runs, so it is skipped.
        if (reading.count !== undefined && this.#last?.phase === phase && phase === phaseNow()) {
          addReading(counter, reading, revision)
          this.#pause = pause
        }
        this.#last = { phase, revision }
        return {}
      }
      this.#recordProblem(result)
      if (!this.#hasWorked) {
        if (this.#problems >= PROBLEMS_BEFORE_NOTE) this.#pause = pause
        return {}
      }
      const isStarting = this.#last?.revision !== loadedRevision()
      if (result !== TIMED_OUT || (isStarting && this.#timeouts <= STARTING_TIMEOUTS_MAX))
        return { unreachable: true }
    }
  }

  /** Returns the body, or the problem. */
  async #scrape(stopped: AbortSignal): Promise<Buffer | string> {
    const attempt = new AbortController()
    const abort = (): void => attempt.abort()
    const cancelTimer = this.#options.clock.startTimer(SCRAPE_TIMEOUT_MS, abort)
    stopped.addEventListener('abort', abort)
    const result = await readBody(this.#url, attempt.signal).catch(failureText)
    cancelTimer()
    stopped.removeEventListener('abort', abort)
    return attempt.signal.aborted ? TIMED_OUT : result
  }

  #read(text: string): RequestReading {
    const reading = this.#metrics.read(text)
    const { metrics } = reading
    this.#hasWorked = true
    if (metrics.length === 0) this.#recordProblem(noCounterText(this.#options.scrapeMetric))
    else {
      this.#problems = 0
      this.#print(`counts requests from ${metrics.join(' and ')}`)
    }
    return reading
  }

  #recordProblem(problem: string): void {
    if (++this.#problems >= PROBLEMS_BEFORE_NOTE) this.#print(problem)
  }

  #print(note: string): void {
    if (note !== this.#note) this.#options.warn(`--scrape ${note}`)
    this.#note = note
  }
}

function noCounterText(metric: string | undefined): string {
  const problem =
    metric === undefined
      ? 'found no known request counter with a status label, such as http_requests_total. Name another with --scrape-metric'
      : `found no counter ${metric} with a status label, such as code="200"`
  return `${problem}. Some libraries add their counter at the first request`
}

export async function readBody(url: URL, signal: AbortSignal): Promise<Buffer | string> {
  const response = await getLoopback(url, signal)
  if (response.statusCode !== 200) {
    response.destroy()
    return `returned HTTP ${response.statusCode}`
  }
  const chunks: Buffer[] = []
  let sizeBytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    if ((sizeBytes += chunk.length) > SCRAPE_BYTES_MAX)
      return `returned more than ${SCRAPE_BYTES_MAX / 2 ** 20} MiB`
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}
