import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../lib/ports/clock.ts'
import type { Random } from '../lib/ports/random.ts'
import {
  causeCode,
  errorOfResponse,
  timedOut,
  unexpected,
  unreachable,
  wasNeverSent,
  withUnknownOutcome,
} from './failures.ts'
import { STALE_HEADER, switchToCurrent, watchCentral } from './current-central.ts'
import { KnownCentrals } from './known-centrals.ts'
import { RemoteError } from './remote-error.ts'
import { backoffMs, pause, retryAfterMs, type RetryRule } from './retry-rules.ts'
import { messageHeaders } from '../core/contract/change-message.ts'
import { ELAPSED_HEADER } from '../core/contract/rest-terms.ts'
import type { HttpResponse, Transport } from './transport.ts'

export type Query = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>

export interface RequesterOptions {
  /** One central, or a comma-separated list. A central that does not respond is skipped. */
  readonly url: string
  readonly apiKey: string | undefined
  /** Returns the sign-in token. Called for each request, because the token may need renewal. */
  readonly bearer?: (() => Promise<string>) | undefined
  /** Sent with every request. */
  readonly headers?: Readonly<Record<string, string>>
  /** Timeout of a request, including all its attempts. */
  readonly timeoutMs: number
  readonly retries: RetryRule
  /** When the user asked for the writes, on `clock.monotonicMs`. Defaults to the first attempt of each. */
  readonly startedMs?: number | undefined
  /** Default: `fetch`, so that an application's dispatcher and instrumentation apply. */
  readonly transport?: Transport
  readonly clock: Clock
  readonly random: Random
  /** Receives each attempt and its status, but never a header or body. */
  readonly trace: (line: string) => void
  /** Called once when a response comes from a central in recovery mode. */
  readonly onRecoveryMode?: () => void
  /** Called when a read returns data that may be this many seconds old, because no central has newer data. */
  readonly onStale?: ((seconds: number) => void) | undefined
}

export interface RequestSpec {
  readonly method?: string
  readonly path: string
  readonly query?: Query
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: { readonly type: string; readonly text: string } | undefined
  /**
   * The journal position that central must reach before it responds. Dropped if central's history does not contain it.
   */
  readonly index?: string | undefined
  /** For a write. Defaults to a new key, which all attempts share. */
  readonly idempotencyKey?: string | undefined
  /** The reason for a write. */
  readonly message?: string | undefined
  /** The write is not idempotent, so it is resent only if it certainly was not applied. */
  readonly happensAgain?: boolean
  /** Tries each central once without retries, for callers with their own retry loop. */
  readonly skipsRetries?: boolean
  /** Statuses other than 2xx whose JSON body is a valid result. */
  readonly alsoAnswers?: readonly number[] | undefined
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
  /** Called when an attempt failed but central may have acted on it. */
  readonly onOutcomeUnknown?: () => void
}

/** Sends requests to a central, and fails over to another one. */
export interface Requester {
  readonly centrals: KnownCentrals
  readonly clock: Clock
  readonly random: Random
  /**
   * Sends a request with timeout and retries, and returns the result of `read`. Throws `RemoteError` for a problem
   * document, the signal's reason, or `KONOR_CLI_UNREACHABLE`, `KONOR_CLI_TIMED_OUT` or `KONOR_CLI_UNEXPECTED_ANSWER`.
   */
  request<Answer>(request: RequestSpec, read: (response: HttpResponse) => Promise<Answer>): Promise<Answer>
  /** Like `request`, for server-sent events. The timeout does not cover the body. */
  open(request: RequestSpec): Promise<HttpResponse>
  /** Returns the newest index seen. Reads send it to get monotonic reads across replicas. */
  index(): string | undefined
}

export async function jsonOf<View>(response: HttpResponse): Promise<View> {
  return (response.status === 204 ? undefined : await response.json()) as View
}

export function newIdempotencyKey(random: Random): string {
  return Buffer.from(random.bytes(16)).toString('hex')
}

export function createRequester(options: RequesterOptions): Requester {
  const { clock, random } = options
  const shared: Shared = {
    options,
    centrals: new KnownCentrals(options.url),
    index: undefined,
    onRecoveryMode: options.onRecoveryMode,
  }
  const ask: Requester['request'] = (request, read) => new Exchange(shared, request, read).run()
  return {
    centrals: shared.centrals,
    clock,
    random,
    request: ask,
    open: request =>
      ask({ ...request, headers: { ...request.headers, accept: EVENT_STREAM } }, async response => {
        if (response.headers.get('content-type')?.startsWith(EVENT_STREAM) === true) return response
        await response.body?.cancel()
        throw unexpected(`${shared.centrals.url} did not return an event stream`)
      }),
    index: () => shared.index,
  }
}

/** Following a redirect would send `X-API-Key` to its target. */
const fetchTransport: Transport = (url, request) =>
  fetch(url, { ...request, headers: new Headers(request.headers), redirect: 'manual' })

const EVENT_STREAM = 'text/event-stream'

/** State shared by all requests of one requester. */
interface Shared {
  readonly options: RequesterOptions
  readonly centrals: KnownCentrals
  index: string | undefined
  onRecoveryMode: (() => void) | undefined
}

interface Failure {
  readonly error: Error
  /** There was no response, or it was incomplete. */
  readonly hasNoResponse: boolean
  readonly wasReset?: boolean
  /** The requester has already switched to a better central. */
  readonly hasFailedOver?: boolean
  /** Central may have acted on the request. */
  readonly isOutcomeUnknown: boolean
  readonly retryAfter?: string | null
}

/** One request with all its attempts. */
class Exchange<Answer> {
  readonly #shared: Shared
  readonly #request: RequestSpec
  readonly #read: (response: HttpResponse) => Promise<Answer>
  readonly #timeoutMs: number
  readonly #endMs: number
  readonly #headers = new Map<string, string>()
  #index: string | undefined
  /** The error of a write attempt that may have taken effect. */
  #undecided: Error | undefined
  #firstSentMs: number | undefined

  constructor(shared: Shared, request: RequestSpec, read: (response: HttpResponse) => Promise<Answer>) {
    const { clock, random, headers, timeoutMs } = shared.options
    const { method = 'GET', idempotencyKey, message, body } = request
    this.#shared = shared
    this.#request = request
    this.#read = read
    this.#index = request.index
    this.#firstSentMs = shared.options.startedMs
    this.#timeoutMs = request.timeoutMs ?? timeoutMs
    this.#endMs = clock.monotonicMs() + this.#timeoutMs
    const all = {
      accept: 'application/json',
      ...headers,
      ...(method === 'GET' ? {} : { 'idempotency-key': idempotencyKey ?? newIdempotencyKey(random) }),
      ...messageHeaders(message ?? ''),
      ...(body === undefined ? {} : { 'content-type': body.type }),
      ...request.headers,
    }
    for (const [name, value] of Object.entries(all)) setHeader(this.#headers, name, value)
  }

  async run(): Promise<Answer> {
    const { clock, random, retries } = this.#shared.options
    for (let failures = 1; ; failures++) {
      const outcome = await this.#round()
      if (!('error' in outcome)) return outcome.answer
      const mayRetry = this.#request.skipsRetries !== true && failures <= retries.retriesMax
      if (!mayRetry || !retries.shouldRetry(outcome.error) || !this.#mayRepeat(outcome))
        throw this.#errorOf(outcome)
      const delayMs =
        retryAfterMs(outcome.retryAfter, clock.wallMs()) + backoffMs(failures, random.fraction())
      if (delayMs >= this.#leftMs()) throw this.#errorOf(outcome)
      await pause(clock, delayMs, this.#request.signal)
    }
  }

  /**
   * Tries each central until one responds. One connection reset is retried for free, because a keep-alive connection
   * may have just closed.
   */
  async #round(): Promise<{ readonly answer: Answer } | Failure> {
    const { centrals } = this.#shared
    let wasReset = false
    let passes = centrals.count
    for (let others = centrals.count - 1; ;) {
      const asked = centrals.url
      const outcome = await this.#attempt(asked)
      if (!('error' in outcome)) return outcome
      if (outcome.isOutcomeUnknown) this.#request.onOutcomeUnknown?.()
      if ((this.#request.method ?? 'GET') !== 'GET' && isUndecided(outcome))
        this.#undecided = withUnknownOutcome(outcome.error)
      if (outcome.hasFailedOver === true && passes-- > 0) continue
      if (this.#index !== undefined && refusesIndex(outcome.error, this.#index)) {
        if (this.#shared.index === this.#index) this.#shared.index = undefined
        this.#index = undefined
        continue
      }
      const mayContinue = outcome.hasNoResponse && this.#mayRepeat(outcome) && this.#leftMs() > 0
      if (mayContinue && outcome.wasReset === true && !wasReset) {
        wasReset = true
        continue
      }
      if (outcome.hasNoResponse || outcome.isOutcomeUnknown) centrals.failOver(asked)
      if (!mayContinue || others-- === 0) return outcome
    }
  }

  async #attempt(base: string): Promise<{ readonly answer: Answer } | Failure> {
    const { options, centrals } = this.#shared
    const { method = 'GET', path, query, body, signal, alsoAnswers = [] } = this.#request
    signal?.throwIfAborted()
    const headers = await withCredential(this.#headers, options)
    if (method !== 'GET') this.#addAge(headers)
    const address = addressOf(
      base,
      path,
      this.#index === undefined ? query : { ...query, index: this.#index },
    )
    const late = new AbortController()
    const mayFailOver = centrals.count > 1 && this.#request.happensAgain !== true
    const silentMs = mayFailOver ? this.#timeoutMs * options.retries.silentShare : Infinity
    const stopTimer = options.clock.startTimer(Math.min(this.#leftMs(), silentMs), () => late.abort())
    let hasFailedOver = false
    const stopWatching = mayFailOver
      ? watchCentral(this.#shared, base, () => {
          hasFailedOver = true
          late.abort()
        })
      : () => {}
    options.trace(`${method} ${address}`)
    try {
      const response = await (options.transport ?? fetchTransport)(address, {
        method,
        headers: Object.fromEntries(headers),
        body: body?.text ?? null,
        signal: signal === undefined ? late.signal : AbortSignal.any([signal, late.signal]),
      })
      stopWatching()
      if (method === 'GET' && (await this.#failOverIfStale(response, base))) {
        await response.body?.cancel()
        return { error: timedOut(base), hasNoResponse: true, isOutcomeUnknown: false, hasFailedOver: true }
      }
      this.#recordResponse(response)
      const isJson = response.headers.get('content-type')?.startsWith('application/json') === true
      if (response.ok || (isJson && alsoAnswers.includes(response.status)))
        return { answer: await this.#read(response) }
      const error = await errorOfResponse(response, base)
      const retryAfter = response.headers.get('retry-after')
      const isOutcomeUnknown = response.status >= 500
      return {
        error,
        retryAfter,
        isOutcomeUnknown,
        hasNoResponse: isOutcomeUnknown && !(error instanceof RemoteError),
      }
    } catch (cause) {
      if (signal?.aborted === true) throw signal.reason
      return { ...failureOf(cause, late.signal.aborted, base, centrals.names), hasFailedOver }
    } finally {
      stopWatching()
      stopTimer()
    }
  }

  /** Central needs the age of a write, so that it ends no kill switch that was set in the meantime. */
  #addAge(headers: Map<string, string>): void {
    const nowMs = this.#shared.options.clock.monotonicMs()
    if (this.#firstSentMs === undefined) this.#firstSentMs = nowMs
    else headers.set(ELAPSED_HEADER, String(Math.floor(nowMs - this.#firstSentMs)))
  }

  /** Switches to a current central if this response is stale. If there is none, the stale response must do. */
  async #failOverIfStale({ headers }: HttpResponse, base: string): Promise<boolean> {
    const seconds = headers.get(STALE_HEADER)
    if (seconds === null) return false
    if (await switchToCurrent(this.#shared, base)) return true
    this.#shared.options.onStale?.(Number(seconds))
    return false
  }

  #recordResponse({ ok, status, headers }: HttpResponse): void {
    const shared = this.#shared
    const traceparent = this.#headers.get('traceparent') ?? headers.get('traceparent')
    shared.options.trace(`  ${status}${traceparent === null ? '' : `, trace ${traceparent.split('-')[1]}`}`)
    shared.index = newerIndex(shared.index, headers.get('konor-index'))
    if (!ok || headers.get('konor-role') !== 'looking') return
    shared.onRecoveryMode?.()
    shared.onRecoveryMode = undefined
  }

  /** A central that is unavailable knows nothing of an earlier attempt, so its refusal must not hide that attempt. */
  #errorOf({ error }: Failure): Error {
    const isUnavailable = !(error instanceof RemoteError) || [429, 503].includes(error.problem.status)
    return isUnavailable ? (this.#undecided ?? error) : error
  }

  #mayRepeat({ isOutcomeUnknown }: Failure): boolean {
    return !isOutcomeUnknown || this.#request.happensAgain !== true
  }

  #leftMs(): number {
    return this.#endMs - this.#shared.options.clock.monotonicMs()
  }
}

function isUndecided({ error, hasNoResponse, isOutcomeUnknown }: Failure): boolean {
  return error instanceof RemoteError
    ? error.problem.code === 'KONOR_ENGINE_UNDECIDED'
    : hasNoResponse && isOutcomeUnknown
}

function failureOf(cause: unknown, isLate: boolean, base: string, allNames: string): Failure {
  if (cause instanceof KonorError) return { error: cause, hasNoResponse: false, isOutcomeUnknown: true }
  // Omit the parser's error, because it quotes the response, which may contain a secret.
  if (cause instanceof SyntaxError)
    return {
      error: unexpected(`${base} did not return JSON`),
      hasNoResponse: false,
      isOutcomeUnknown: true,
    }
  const code = causeCode(cause)
  // `fetch` has its own five-minute timeout.
  if (isLate || code === 'UND_ERR_HEADERS_TIMEOUT')
    return { error: timedOut(base), hasNoResponse: true, isOutcomeUnknown: true }
  return {
    error: unreachable(allNames, cause),
    hasNoResponse: true,
    wasReset: code === 'ECONNRESET',
    isOutcomeUnknown: !wasNeverSent(cause),
  }
}

async function withCredential(
  others: ReadonlyMap<string, string>,
  { apiKey, bearer }: RequesterOptions,
): Promise<Map<string, string>> {
  const headers = new Map(others)
  if (bearer !== undefined) setHeader(headers, 'authorization', `Bearer ${await bearer()}`)
  if (apiKey !== undefined) setHeader(headers, 'x-api-key', apiKey)
  return headers
}

/** Validates first, because the error from `Headers` quotes the value, which may be a key. */
function setHeader(headers: Map<string, string>, name: string, value: string): void {
  if (/[^\t\x20-\x7e]/.test(value.trim()))
    throw new KonorError('KONOR_CLI_USAGE', `the value of header ${name} must be a single line of ASCII`)
  headers.set(name.toLowerCase(), value.trim())
}

/** Rejects `.` and `..` segments, which `fetch` would resolve. Deleting the ConfigSet `/a/b/..` would delete `/a`. */
function addressOf(base: string, path: string, query: Query = {}): string {
  const dots = path.split('/').find(segment => segment === '.' || segment === '..')
  if (dots !== undefined)
    throw new KonorError(
      'KONOR_API_INVALID_REQUEST',
      `"${dots}" is not allowed as a name, key or path segment`,
    )
  const parameters = new URLSearchParams()
  for (const [name, value] of Object.entries(query))
    for (const one of [value ?? []].flat()) parameters.append(name, String(one))
  return parameters.size === 0 ? `${base}${path}` : `${base}${path}?${parameters}`
}

/** Whether central reports that its history does not contain this index, as after a restore. */
function refusesIndex(error: Error, index: string): boolean {
  if (!(error instanceof RemoteError)) return false
  return error.problem.code === 'KONOR_ENGINE_INVALID' && error.problem.details?.['index'] === index
}

/** Returns the higher index within a timeline, because responses can arrive out of order and a central may lag. */
function newerIndex(known: string | undefined, received: string | null): string | undefined {
  if (received === null || known === undefined) return received ?? known
  const [timeline, seq] = known.split('-')
  const [receivedTimeline, receivedSeq] = received.split('-')
  return timeline === receivedTimeline && Number(seq) > Number(receivedSeq) ? known : received
}
