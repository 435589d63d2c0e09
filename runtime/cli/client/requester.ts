import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { traceIdOf } from '../../../actors/vocabulary/trace-id.ts'
import { PROBLEM_MEDIA_TYPE, type Problem } from '../../control/problem.ts'
import { continueTrace, isLoopback, rootState } from '../../control/rest-terms.ts'
import type { CentralView } from '../../control/fleet-views.ts'
import type { Random } from '../../ports/random.ts'
import { RemoteError } from './remote-error.ts'

export type Query = Readonly<Record<string, string | number | boolean | undefined>>

export interface RequesterOptions {
  /** One central, or several with commas between: one that does not answer is passed over. */
  readonly url: string
  readonly apiKey: string | undefined
  /** The token of a sign-in, asked for each request: it may have to be renewed. */
  readonly bearer?: (() => Promise<string>) | undefined
  /** The span of the program that started this one, whose trace is continued. */
  readonly traceparent?: string | undefined
  /** Why its writes are made. */
  readonly message?: string | undefined
  readonly timeoutMs: number
  readonly random: Random
  /** Told of each request, for `-v`. */
  readonly trace: (line: string) => void
  /** Told once when an answer comes from a central that only looks. */
  readonly onLooking?: () => void
}

/** Sends requests to a central, and to another one when it is gone, all under one trace. */
export interface Requester {
  /** The central that is asked now. */
  base(): string
  /** One request; any answer is fine. */
  send(path: string, query: Query, init: RequestInit): Promise<Response>
  /** A request within the timeout, repeated where the central says that this helps; throws what it refuses. */
  ask(path: string, query: Query, init: RequestInit): Promise<Response>
  /** Asks for the other centrals, for a client that stays: the central that it began with may go. */
  learnOthers(): Promise<void>
  /** The newest index seen: reads pass it on, so that no replica shows what was before. */
  index(): string | undefined
}

const ATTEMPTS_MAX = 4
/** What a proxy answers when nothing behind it does. */
const GATEWAY_STATUSES: ReadonlySet<number> = new Set([502, 503, 504])

export function createRequester(options: RequesterOptions): Requester {
  const { url, apiKey, bearer, timeoutMs, random, trace } = options
  let { onLooking } = options
  const given = traceIdOf(options.traceparent) === undefined ? undefined : options.traceparent
  const traceparent = given ?? continueTrace(undefined, random)
  const centrals = new KnownCentrals(url)
  const base = (): string => centrals.url
  let index: string | undefined

  const send = async (path: string, query: Query, init: RequestInit): Promise<Response> => {
    const headers = {
      accept: 'application/json',
      traceparent,
      ...(given === undefined ? { tracestate: rootState(traceparent) } : {}),
      // `fetch` takes this header along on no redirect to another origin.
      ...(bearer === undefined ? {} : { authorization: `Bearer ${await bearer()}` }),
      ...(apiKey === undefined ? {} : { 'x-api-key': apiKey }),
      ...(init.headers as Record<string, string> | undefined),
    }
    const request = (): Promise<Response> => {
      const address = addressOf(base(), path, query)
      trace(`${init.method ?? 'GET'} ${address}`)
      return fetch(address, { ...init, headers })
    }
    const response = await attempt(centrals, request, init.signal ?? undefined)
    trace(`  ${response.status}, trace ${traceparent.split('-')[1]}`)
    index = response.headers.get('konor-index') ?? index
    if (response.ok && response.headers.get('konor-role') === 'looking') {
      onLooking?.()
      onLooking = undefined
    }
    return response
  }

  const ask = async (path: string, query: Query, init: RequestInit): Promise<Response> => {
    const signal = AbortSignal.timeout(timeoutMs)
    for (let attemptNumber = 1; ; attemptNumber++) {
      const response = await send(path, query, { ...init, signal })
      if (response.ok) return response
      const error = await refusalIn(response, base())
      const mayRepeat = error.problem.retryable && (response.status === 429 || response.status === 503)
      if (!mayRepeat || attemptNumber === ATTEMPTS_MAX) throw error
      const delayMs = Number(response.headers.get('retry-after') ?? 1) * 1000 * (0.5 + random.fraction() / 2)
      await pause(delayMs, signal, error)
    }
  }

  const learnOthers = async (): Promise<void> => {
    const response = await send('/api/v1/centrals', {}, { signal: AbortSignal.timeout(timeoutMs) })
    if (!response.ok) return
    const { items } = await readJson<{ readonly items: readonly CentralView[] }>(response, base())
    centrals.learn(items.map(({ url }) => url))
  }

  return { base, send, ask, learnOthers, index: () => index }
}

function addressOf(base: string, path: string, query: Query): string {
  const parameters = new URLSearchParams()
  for (const [name, value] of Object.entries(query))
    if (value !== undefined) parameters.set(name, String(value))
  return parameters.size === 0 ? `${base}${path}` : `${base}${path}?${parameters}`
}

/**
 * One request, at each central that is known until one answers. A connection that broke after it stood is tried once
 * more: every write carries an idempotency key.
 */
async function attempt(
  centrals: KnownCentrals,
  request: () => Promise<Response>,
  signal: AbortSignal | undefined,
): Promise<Response> {
  let wasReset = false
  for (let others = centrals.count - 1; ;) {
    const asked = centrals.url
    try {
      return await request()
    } catch (error) {
      // `fetch` has a timeout of its own, five minutes, and no other central would answer sooner.
      if (signal?.aborted === true || causeCode(error) === 'UND_ERR_HEADERS_TIMEOUT')
        throw timedOut(centrals.url, error)
      if (!wasReset && causeCode(error) === 'ECONNRESET') wasReset = true
      else if (others-- > 0) centrals.moveOn(asked)
      else throw unreachable(centrals.names, error)
    }
  }
}

function timedOut(base: string, cause: unknown): KonorError {
  return new KonorError('KONOR_CLI_TIMED_OUT', `${base} did not answer in time`, { cause })
}

function unreachable(base: string, cause: unknown): KonorError {
  const why = causeCode(cause)
  return new KonorError(
    'KONOR_CLI_UNREACHABLE',
    `no central answers at ${base}${why === undefined ? '' : ` (${why})`}`,
    {
      cause,
    },
  )
}

function causeCode(error: unknown): string | undefined {
  const cause = error instanceof Error ? error.cause : undefined
  const code = cause instanceof Error && 'code' in cause ? cause.code : undefined
  return typeof code === 'string' ? code : undefined
}

/** What the central refused with. */
export async function refusalIn(response: Response, base: string): Promise<RemoteError> {
  const isProblem = response.headers.get('content-type')?.startsWith(PROBLEM_MEDIA_TYPE) === true
  if (!isProblem && GATEWAY_STATUSES.has(response.status))
    throw new KonorError(
      'KONOR_CLI_UNREACHABLE',
      `${base} answered ${response.status}: no central is behind it`,
    )
  if (!isProblem)
    throw new KonorError(
      'KONOR_CLI_UNEXPECTED_ANSWER',
      `${base} answered ${response.status} without a problem document`,
    )
  return new RemoteError(await readJson<Problem>(response, base))
}

/** The JSON of an answer. */
export async function readJson<View>(response: Response, base: string): Promise<View> {
  try {
    return (await response.json()) as View
  } catch (cause) {
    if (cause instanceof Error && cause.name === 'TimeoutError') throw timedOut(base, cause)
    // Central went while it answered.
    if (!(cause instanceof SyntaxError)) throw unreachable(base, cause)
    throw new KonorError('KONOR_CLI_UNEXPECTED_ANSWER', `${base} answered something that is not JSON`, {
      cause,
    })
  }
}

function pause(delayMs: number, signal: AbortSignal, error: RemoteError): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, delayMs)
    signal.addEventListener('abort', () => {
      clearTimeout(timer)
      reject(error)
    })
  })
}

/** The addresses at which one client can ask: those that it was given, and those that a central named. */
export class KnownCentrals {
  readonly #urls: string[]
  #at = 0

  /** @param given One address, or several with commas between. */
  constructor(given: string) {
    this.#urls = given.split(',').map(url => url.trim().replace(/\/+$/, ''))
  }

  get count(): number {
    return this.#urls.length
  }

  /** The one that is asked now. */
  get url(): string {
    return this.#urls[this.#at] ?? ''
  }

  /** All of them, for people. */
  get names(): string {
    return this.#urls.join(', ')
  }

  /** From here on the next one is asked, unless another request that failed at the same one was quicker. */
  moveOn(from: string): void {
    if (from === this.url) this.#at = (this.#at + 1) % this.#urls.length
  }

  /** Keys go to centrals that were named, too: never from TLS to none, nor from this machine to others. */
  learn(urls: readonly string[]): void {
    const { protocol, hostname } = new URL(this.url)
    for (const url of urls) {
      if (!URL.canParse(url) || this.#urls.includes(url)) continue
      const other = new URL(url)
      const isSafe = other.protocol === protocol && (!isLoopback(hostname) || isLoopback(other.hostname))
      if (isSafe) this.#urls.push(url)
    }
  }
}
