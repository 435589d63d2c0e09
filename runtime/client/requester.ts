import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Clock } from '../lib/ports/clock.ts'
import type { Random } from '../lib/ports/random.ts'
import { causeCode, refusalIn, timedOut, unexpected, unreachable, wasNeverSent } from './failures.ts'
import { KnownCentrals } from './known-centrals.ts'
import { RemoteError } from './remote-error.ts'
import { backoffMs, pause, retryAfterMs, type RetryRule } from './retry-rules.ts'

export type Query = Readonly<Record<string, string | number | boolean | undefined>>

export interface RequesterOptions {
  /** One central, or several with commas between: one that does not answer is passed over. */
  readonly url: string
  readonly apiKey: string | undefined
  /** The token of a sign-in, asked for each request: it may have to be renewed. */
  readonly bearer?: (() => Promise<string>) | undefined
  /** Sent with every request. */
  readonly headers?: Readonly<Record<string, string>>
  /** For a request with all its attempts. */
  readonly timeoutMs: number
  readonly retries: RetryRule
  readonly clock: Clock
  readonly random: Random
  /** Told of each attempt and its status, never of a header or a body. */
  readonly trace: (line: string) => void
  /** Told once when an answer comes from a central that only looks. */
  readonly onLooking?: () => void
}

export interface Asking {
  readonly method?: string
  readonly path: string
  readonly query?: Query
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: { readonly type: string; readonly text: string } | undefined
  /** How far a central must be to answer. A history that does not hold this index answers without it. */
  readonly index?: string | undefined
  /** Of a write; left out, a new one. It is the same in every attempt. */
  readonly idempotencyKey?: string | undefined
  /** Why a write is made. */
  readonly message?: string | undefined
  /** No idempotency key helps this write: it is sent again only when it surely was not done. */
  readonly happensAgain?: boolean
  /** Each central is tried, but there is no retry: the caller has a loop of its own. */
  readonly isAskedOnce?: boolean
  /** Statuses beside 2xx whose JSON is an answer. */
  readonly alsoAnswers?: readonly number[] | undefined
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
  /** Told when an attempt failed and central may have acted on it all the same. */
  readonly onDoubt?: () => void
}

/** Sends requests to a central, and to another one when it is gone. */
export interface Requester {
  readonly centrals: KnownCentrals
  readonly clock: Clock
  readonly random: Random
  /**
   * What `read` makes of the answer, within the timeout and by the rule for retries. Throws `RemoteError` for a
   * problem, the reason of the signal, or `KONOR_CLI_UNREACHABLE`, `…_TIMED_OUT` or `…_UNEXPECTED_ANSWER`.
   */
  ask<Answer>(asking: Asking, read: (response: Response) => Promise<Answer>): Promise<Answer>
  /** As `ask`, of server-sent events: the timeout ends where the body begins. */
  open(asking: Asking): Promise<Response>
  /** The newest index seen: reads pass it on, so that no replica shows what was before. */
  index(): string | undefined
}

export async function jsonOf<View>(response: Response): Promise<View> {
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
    onLooking: options.onLooking,
  }
  const ask: Requester['ask'] = (asking, read) => new Exchange(shared, asking, read).run()
  return {
    centrals: shared.centrals,
    clock,
    random,
    ask,
    open: asking =>
      ask({ ...asking, headers: { ...asking.headers, accept: EVENT_STREAM } }, async response => {
        if (response.headers.get('content-type')?.startsWith(EVENT_STREAM) === true) return response
        await response.body?.cancel()
        throw unexpected(`${shared.centrals.url} did not return an event stream`)
      }),
    index: () => shared.index,
  }
}

const EVENT_STREAM = 'text/event-stream'

/** What the requests of one requester have in common. */
interface Shared {
  readonly options: RequesterOptions
  readonly centrals: KnownCentrals
  index: string | undefined
  onLooking: (() => void) | undefined
}

interface Failure {
  readonly error: Error
  /** Nothing answered, or not to the end. */
  readonly isSilence: boolean
  readonly wasReset?: boolean
  /** Central may have acted on the request. */
  readonly isInDoubt: boolean
  readonly retryAfter?: string | null
}

/** One request with all its attempts. */
class Exchange<Answer> {
  readonly #shared: Shared
  readonly #asking: Asking
  readonly #read: (response: Response) => Promise<Answer>
  readonly #timeoutMs: number
  readonly #endMs: number
  readonly #headers: Headers
  #index: string | undefined

  constructor(shared: Shared, asking: Asking, read: (response: Response) => Promise<Answer>) {
    const { clock, random, headers, timeoutMs } = shared.options
    const { method = 'GET', idempotencyKey, message, body } = asking
    this.#shared = shared
    this.#asking = asking
    this.#read = read
    this.#index = asking.index
    this.#timeoutMs = asking.timeoutMs ?? timeoutMs
    this.#endMs = clock.monotonicMs() + this.#timeoutMs
    this.#headers = new Headers()
    const all = {
      accept: 'application/json',
      ...headers,
      ...(method === 'GET' ? {} : { 'idempotency-key': idempotencyKey ?? newIdempotencyKey(random) }),
      ...(message ? { 'konor-message': encodeURIComponent(message) } : {}),
      ...(body === undefined ? {} : { 'content-type': body.type }),
      ...asking.headers,
    }
    for (const [name, value] of Object.entries(all)) setHeader(this.#headers, name, value)
  }

  async run(): Promise<Answer> {
    const { clock, random, retries } = this.#shared.options
    for (let failures = 1; ; failures++) {
      const outcome = await this.#round()
      if (!('error' in outcome)) return outcome.answer
      const mayRetry = this.#asking.isAskedOnce !== true && failures <= retries.retriesMax
      if (!mayRetry || !retries.helps(outcome.error) || !this.#mayRepeat(outcome)) throw outcome.error
      const delayMs =
        retryAfterMs(outcome.retryAfter, clock.wallMs()) + backoffMs(failures, random.fraction())
      if (delayMs >= this.#leftMs()) throw outcome.error
      await pause(clock, delayMs, this.#asking.signal)
    }
  }

  /** Asks each central until one answers. A kept connection may have been closed just now, so a reset costs no turn. */
  async #round(): Promise<{ readonly answer: Answer } | Failure> {
    const { centrals } = this.#shared
    let wasReset = false
    for (let others = centrals.count - 1; ;) {
      const asked = centrals.url
      const outcome = await this.#attempt(asked)
      if (!('error' in outcome)) return outcome
      if (outcome.isInDoubt) this.#asking.onDoubt?.()
      if (this.#index !== undefined && refusesIndex(outcome.error, this.#index)) {
        if (this.#shared.index === this.#index) this.#shared.index = undefined
        this.#index = undefined
        continue
      }
      const mayGoOn = outcome.isSilence && this.#mayRepeat(outcome) && this.#leftMs() > 0
      if (mayGoOn && outcome.wasReset === true && !wasReset) {
        wasReset = true
        continue
      }
      if (outcome.isSilence || outcome.isInDoubt) centrals.moveOn(asked)
      if (!mayGoOn || others-- === 0) return outcome
    }
  }

  async #attempt(base: string): Promise<{ readonly answer: Answer } | Failure> {
    const { options, centrals } = this.#shared
    const { method = 'GET', path, query, body, signal, alsoAnswers = [] } = this.#asking
    signal?.throwIfAborted()
    const headers = await withCredential(this.#headers, options)
    const address = addressOf(
      base,
      path,
      this.#index === undefined ? query : { ...query, index: this.#index },
    )
    const late = new AbortController()
    const mayPassOver = centrals.count > 1 && this.#asking.happensAgain !== true
    const silentMs = mayPassOver ? this.#timeoutMs * options.retries.silentShare : Infinity
    const stopTimer = options.clock.startTimer(Math.min(this.#leftMs(), silentMs), () => late.abort())
    options.trace(`${method} ${address}`)
    try {
      const response = await fetch(address, {
        method,
        headers,
        body: body?.text ?? null,
        // `fetch` would take `X-API-Key` along to wherever a redirect leads.
        redirect: 'manual',
        signal: signal === undefined ? late.signal : AbortSignal.any([signal, late.signal]),
      })
      this.#note(response)
      const isJson = response.headers.get('content-type')?.startsWith('application/json') === true
      if (response.ok || (isJson && alsoAnswers.includes(response.status)))
        return { answer: await this.#read(response) }
      const error = await refusalIn(response, base)
      const retryAfter = response.headers.get('retry-after')
      const isInDoubt = response.status >= 500
      return { error, retryAfter, isInDoubt, isSilence: isInDoubt && !(error instanceof RemoteError) }
    } catch (cause) {
      if (signal?.aborted === true) throw signal.reason
      return failureOf(cause, late.signal.aborted, base, centrals.names)
    } finally {
      stopTimer()
    }
  }

  #note({ ok, status, headers }: Response): void {
    const shared = this.#shared
    const traceparent = this.#headers.get('traceparent') ?? headers.get('traceparent')
    shared.options.trace(`  ${status}${traceparent === null ? '' : `, trace ${traceparent.split('-')[1]}`}`)
    shared.index = newerIndex(shared.index, headers.get('konor-index'))
    if (!ok || headers.get('konor-role') !== 'looking') return
    shared.onLooking?.()
    shared.onLooking = undefined
  }

  #mayRepeat({ isInDoubt }: Failure): boolean {
    return !isInDoubt || this.#asking.happensAgain !== true
  }

  #leftMs(): number {
    return this.#endMs - this.#shared.options.clock.monotonicMs()
  }
}

function failureOf(cause: unknown, isLate: boolean, base: string, allNames: string): Failure {
  if (cause instanceof KonorError) return { error: cause, isSilence: false, isInDoubt: true }
  // The error of the parser is left out: it quotes the answer, which may hold a secret.
  if (cause instanceof SyntaxError)
    return {
      error: unexpected(`${base} did not return JSON`),
      isSilence: false,
      isInDoubt: true,
    }
  const code = causeCode(cause)
  // `fetch` has a timeout of its own, five minutes.
  if (isLate || code === 'UND_ERR_HEADERS_TIMEOUT')
    return { error: timedOut(base), isSilence: true, isInDoubt: true }
  return {
    error: unreachable(allNames, cause),
    isSilence: true,
    wasReset: code === 'ECONNRESET',
    isInDoubt: !wasNeverSent(cause),
  }
}

async function withCredential(others: Headers, { apiKey, bearer }: RequesterOptions): Promise<Headers> {
  const headers = new Headers(others)
  if (bearer !== undefined) setHeader(headers, 'authorization', `Bearer ${await bearer()}`)
  if (apiKey !== undefined) setHeader(headers, 'x-api-key', apiKey)
  return headers
}

/** The error of `Headers` quotes the value, which may be a key. */
function setHeader(headers: Headers, name: string, value: string): void {
  if (/[^\t\x20-\x7e]/.test(value.trim()))
    throw new KonorError('KONOR_CLI_USAGE', `the value of header ${name} must be a single line of ASCII`)
  headers.set(name, value.trim())
}

/** `fetch` resolves the segments `.` and `..`: deleting the ConfigSet `/a/b/..` would delete `/a`. */
function addressOf(base: string, path: string, query: Query = {}): string {
  const dots = path.split('/').find(segment => segment === '.' || segment === '..')
  if (dots !== undefined)
    throw new KonorError(
      'KONOR_API_INVALID_REQUEST',
      `"${dots}" is not allowed as a name, key or path segment`,
    )
  const parameters = new URLSearchParams()
  for (const [name, value] of Object.entries(query))
    if (value !== undefined) parameters.set(name, String(value))
  return parameters.size === 0 ? `${base}${path}` : `${base}${path}?${parameters}`
}

/** Whether central says that its history does not hold this index, as after a restore. */
function refusesIndex(error: Error, index: string): boolean {
  if (!(error instanceof RemoteError)) return false
  return error.problem.code === 'KONOR_ENGINE_INVALID' && error.problem.details?.['index'] === index
}

/** Answers overtake each other, and a central may be behind: within a timeline the index only grows. */
function newerIndex(known: string | undefined, told: string | null): string | undefined {
  if (told === null || known === undefined) return told ?? known
  const [timeline, seq] = known.split('-')
  const [toldTimeline, toldSeq] = told.split('-')
  return timeline === toldTimeline && Number(seq) > Number(toldSeq) ? known : told
}
