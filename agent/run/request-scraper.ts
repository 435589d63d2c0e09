import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { ignoredPathPattern } from '../sdk/ignored-requests.ts'
import type { OpenRequestSource, RequestCounter } from '../sdk/request-counter.ts'
import { failureText, getLoopback } from './loopback-get.ts'
import { readRequestTotals, type RequestTotals } from './request-metrics.ts'
import { loopbackUrlOf } from './run-command-options.ts'

export const SCRAPE_TIMEOUT_MS = 5_000
export const SCRAPE_BYTES_MAX = 8 * 2 ** 20
/** A starting program may listen before it can answer. This many timeouts do not yet count as a hang. */
export const STARTING_TIMEOUTS_MAX = 3
/** A problem is printed after this many scrapes in a row, so that an ordinary restart prints nothing. */
const PROBLEMS_BEFORE_NOTE = 3

const TIMED_OUT = `did not finish within ${SCRAPE_TIMEOUT_MS / 1_000} s`
const NO_COUNTER =
  'found no known request counter with a status label, such as http_requests_total. Some libraries add it at the first request'

export interface ScraperOptions {
  /** The argument of `--scrape`. */
  readonly scrape?: string | undefined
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

/** Scrapes the program once for each poll of the agent, and counts the increase of its request counter. */
class RequestScraper {
  readonly #url: URL
  readonly #options: ScraperOptions
  readonly #ignoredPaths: RegExp
  /** The last successful scrape on this connection to the agent. */
  #last: { readonly totals: RequestTotals | undefined; readonly revision: number } | undefined
  /** Until the URL has worked once, its failures are no evidence about a change. */
  #hasWorked = false
  #timeouts = 0
  #problems = 0
  #note = ''

  constructor(url: URL, options: ScraperOptions) {
    this.#url = url
    this.#options = options
    this.#ignoredPaths = ignoredPathPattern(url.pathname === '/' ? [] : [url.pathname])
  }

  readonly open: OpenRequestSource = counter => {
    const stopped = new AbortController()
    this.#last = undefined
    return { collect: () => this.#collect(counter, stopped.signal), stop: () => stopped.abort() }
  }

  /** Does not resolve while the program hangs, so the agent sees the same silence as from a hung SDK process. */
  async #collect(counter: RequestCounter, stopped: AbortSignal): Promise<boolean> {
    for (;;) {
      const revision = this.#options.revision()
      const result = await this.#scrape(stopped)
      if (stopped.aborted) return false
      this.#timeouts = result === TIMED_OUT ? this.#timeouts + 1 : 0
      if (typeof result !== 'string') {
        this.#record(counter, readRequestTotals(result.toString(), this.#ignoredPaths), revision)
        return true
      }
      this.#recordProblem(result)
      if (!this.#hasWorked) return true
      const isStarting = this.#last?.revision !== this.#options.revision()
      if (result !== TIMED_OUT || (isStarting && this.#timeouts <= STARTING_TIMEOUTS_MAX)) return false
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

  #record(counter: RequestCounter, totals: RequestTotals | undefined, revision: number): void {
    const last = this.#last
    this.#last = { totals, revision }
    this.#hasWorked = true
    if (totals === undefined) return this.#recordProblem(NO_COUNTER)
    this.#problems = 0
    this.#print(`counts requests from ${totals.metric}`)
    // An interval that spans a change or a reset mixes the requests of two runs, so it is skipped.
    if (last?.revision !== revision) return
    const before = last.totals ?? { metric: totals.metric, succeeded: 0, failed: 0 }
    const [succeeded, failed] = [totals.succeeded - before.succeeded, totals.failed - before.failed]
    if (before.metric === totals.metric && succeeded >= 0 && failed >= 0)
      counter.add(succeeded + failed, failed, revision)
  }

  #recordProblem(problem: string): void {
    if (++this.#problems >= PROBLEMS_BEFORE_NOTE) this.#print(problem)
  }

  #print(note: string): void {
    if (note !== this.#note) this.#options.warn(`--scrape ${note}`)
    this.#note = note
  }
}

async function readBody(url: URL, signal: AbortSignal): Promise<Buffer | string> {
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
