import { Readable } from 'node:stream'
import type { ReadableStream } from 'node:stream/web'
import { timingSafeEqual } from 'node:crypto'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { undecided } from '../../core/contract/problem.ts'
import { ByteCollector } from '../../lib/ports/byte-collector.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { INDEX_WAIT_MS_MAX } from '../../core/contract/rest-terms.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { ApiContext, Centrals } from './api-context.ts'

/** How long a request waits for a leader. Longer than a failover. */
const FORWARD_MS_MAX = 20_000
const PAUSE_MS = 250
/** Hop-by-hop headers, and headers that each sender regenerates. */
const HOP_HEADERS = new Set([
  'accept-encoding',
  'connection',
  'content-length',
  'date',
  'expect',
  'host',
  'keep-alive',
  'te',
  'transfer-encoding',
  'upgrade',
])
const READING = new Set(['GET', 'HEAD'])

/**
 * On a follower, forwards writes and leader-only reads to the leader. Responds after this central has folded the
 * write, which provides read-your-writes consistency. Requests wait while there is no leader. Each has an idempotency
 * key, so that it can be resent if its response is lost.
 */
export function forwardToLeader(app: FastifyInstance, context: ApiContext): void {
  const { centrals } = context
  app.decorateRequest('askedFrom', undefined)
  if (centrals === undefined) return
  const log = new UnsentLog(context.logger)
  // The hook never calls `next` for a forwarded request. So no local handler runs, even if the client disconnects.
  app.addHook('onRequest', (request, reply, next) => {
    request.askedFrom = forwardedClientIp(centrals, request)
    const refusal = needsJournal(request) ? centrals.refusal() : undefined
    if (refusal !== undefined) throw refusal
    if (!request.isUnmet && (centrals.leads() || !isForLeader(request))) return next()
    // This central became the leader while it was authenticating a new user.
    if (centrals.leads()) throw noLeader()
    if (request.headers[FORWARDED_HEADER] !== undefined) throw noLeader()
    forward(context, log, request, reply).catch(next)
  })
}

interface LeaderResponse {
  readonly status: number
  readonly headers: Headers
  readonly body: Buffer | Readable
}

function isForLeader({ method, routeOptions, query }: FastifyRequest): boolean {
  const { url = '', config } = routeOptions
  if (!url.startsWith('/api/v1/') || config.answeredBy === 'each') return false
  const { fresh, reveal } = (query ?? {}) as { readonly fresh?: unknown; readonly reveal?: unknown }
  const isFresh = [fresh, reveal].some(one => String(one) === 'true')
  return !READING.has(method) || isFresh || config.answeredBy === 'leader'
}

/** Whether a request should fail fast while the journal is not writable. */
function needsJournal(request: FastifyRequest): boolean {
  const { answeredBy, needsNoJournal } = request.routeOptions.config
  return isForLeader(request) && answeredBy !== 'leader' && needsNoJournal !== true
}

async function forward(
  context: ApiContext,
  log: UnsentLog,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<void> {
  const { control, centrals, clock, random } = context
  const body = READING.has(request.method) ? undefined : await bodyOf(request)
  const headers = headersOf(request.headers)
  headers['idempotency-key'] ??= Buffer.from(random.bytes(16)).toString('hex')
  if (centrals !== undefined)
    headers[FORWARDED_HEADER] = signForwardedFor(centrals, request.ip, { method: request.method, headers })
  headers['traceparent'] = request.traceparent
  const untilMs = clock.monotonicMs() + FORWARD_MS_MAX
  const refusal = (): KonorError | undefined => (needsJournal(request) ? centrals?.refusal() : undefined)
  for (let isSent = false; ;) {
    const url = centrals?.leaderUrl()
    const isFutile = (): boolean => refusal() !== undefined || (centrals?.leaderUrl() ?? url) !== url
    const answer =
      url &&
      (await abortWhenFutile(clock, isFutile, signal =>
        send(new URL(request.originalUrl, url), { method: request.method, headers, signal }, body),
      ))
    let why = noLeader()
    if (answer === 'unanswered') isSent ||= !READING.has(request.method)
    else if (answer && 'reason' in answer) why = log.failed(answer)
    else if (answer) {
      log.reached()
      const index = answer.headers.get('konor-index')
      if (index !== null && answer.status < 300)
        await control.waitForIndex(index, INDEX_WAIT_MS_MAX).catch(() => {})
      return relayResponse(answer, reply)
    }
    const lost = refusal()
    if (lost !== undefined) throw isSent ? undecided() : lost
    if (clock.monotonicMs() >= untilMs) throw isSent ? undecided('the leader did not respond') : why
    await new Promise<void>(resolve => void clock.startTimer(PAUSE_MS, resolve))
  }
}

/** Aborts a request when the leader changes or no central can write, because a stalled central never responds. */
async function abortWhenFutile<T>(
  clock: Clock,
  isFutile: () => boolean,
  ask: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController()
  const poll = (): void => {
    if (isFutile()) controller.abort()
    else cancel = clock.startTimer(PAUSE_MS, poll)
  }
  let cancel = clock.startTimer(PAUSE_MS, poll)
  try {
    return await ask(controller.signal)
  } finally {
    cancel()
  }
}

/**
 * Sends one attempt. The caller retries a failure. `unanswered` means that the write may have been recorded. That
 * includes a deposed leader, which cannot know whether its last records were written.
 */
async function send(
  url: URL,
  request: {
    readonly method: string
    readonly headers: Record<string, string>
    readonly signal: AbortSignal
  },
  body: Buffer | undefined,
): Promise<LeaderResponse | 'unanswered' | Unsent> {
  try {
    const init = { ...request, redirect: 'manual' } as const
    const answer = await fetch(url, body === undefined || body.length === 0 ? init : { ...init, body })
    const { status, headers: answered } = answer
    if (answer.body !== null && answered.get('content-type')?.startsWith('text/event-stream') === true)
      return { status, headers: answered, body: Readable.fromWeb(answer.body as ReadableStream) }
    // Buffer the whole response first, because the leader may fail midway.
    const whole = Buffer.from(await answer.arrayBuffer())
    if (status === 503 && whole.includes('KONOR_ENGINE_NO_LEADER')) return 'unanswered'
    return { status, headers: answered, body: whole }
  } catch (thrown) {
    return unsentBy(thrown, url.origin) ?? 'unanswered'
  }
}

function relayResponse({ status, headers, body }: LeaderResponse, reply: FastifyReply): void {
  reply.status(status)
  // A proxy may have compressed the response. `fetch` has decompressed it, so drop the header.
  const isKept = (name: string): boolean => name !== 'content-encoding' && !HOP_HEADERS.has(name)
  for (const [name, value] of headers) if (isKept(name)) reply.header(name, value)
  void reply.send(body instanceof Buffer && body.length === 0 ? undefined : body)
}

function headersOf(received: FastifyRequest['headers']): Record<string, string> {
  const headers: Record<string, string> = {}
  for (const [name, value] of Object.entries(received))
    if (value !== undefined && !HOP_HEADERS.has(name)) headers[name] = String(value)
  return headers
}

async function bodyOf({ raw, routeOptions }: FastifyRequest): Promise<Buffer> {
  const { bodyLimit } = routeOptions
  const body = new ByteCollector()
  let sizeBytes = 0
  for await (const piece of raw.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    sizeBytes += piece.length
    if (sizeBytes > bodyLimit) break
    body.add(piece)
  }
  if (sizeBytes <= bodyLimit) return body.bytes
  // Discard the rest of the body. Otherwise the connection would stay open, even during shutdown.
  raw.resume()
  throw new KonorError('KONOR_API_BODY_TOO_LARGE', `the request body exceeds ${bodyLimit} bytes`)
}

function noLeader(): KonorError {
  return new KonorError('KONOR_ENGINE_NO_LEADER', 'the cluster has no leader: try again')
}

/** Marks a request that another central already forwarded, so that it is not forwarded again. */
export const FORWARDED_HEADER = 'konor-passed-on'

type ForwardedRequest = Pick<FastifyRequest, 'method' | 'headers'>

/** Builds the header value: the client's address, signed with the cluster secret. */
export function signForwardedFor(
  { seal }: Pick<Centrals, 'seal'>,
  ip: string,
  { method, headers }: ForwardedRequest,
): string {
  return `${ip} ${seal(JSON.stringify([ip, method, headers['idempotency-key']]))}`
}

/**
 * Returns the client address of a forwarded request. Returns undefined without a valid signature, because any client
 * can send the header.
 */
function forwardedClientIp(centrals: Pick<Centrals, 'seal'>, request: ForwardedRequest): string | undefined {
  const header = request.headers[FORWARDED_HEADER]
  if (typeof header !== 'string') return undefined
  const [ip = ''] = header.split(' ', 1)
  const [found, wanted] = [header, signForwardedFor(centrals, ip, request)].map(text => Buffer.from(text))
  return found?.length === wanted?.length && timingSafeEqual(found ?? NOTHING, wanted ?? NOTHING)
    ? ip
    : undefined
}

const NOTHING = Buffer.alloc(0)

/** Why a request was never sent. */
export interface Unsent {
  readonly leaderUrl: string
  readonly code: string
  readonly reason: string
}

interface Failure {
  readonly code?: string
  readonly syscall?: string
  readonly message?: string
  /** Set by OpenSSL, whose `message` is a raw log line. */
  readonly reason?: string
  /** One error per resolved address. */
  readonly errors?: readonly Failure[]
}

/** System calls that fail before a connection exists, due to DNS, routing, firewalls or closed ports. */
const CONNECTING = new Set(['connect', 'getaddrinfo'])
/** TLS handshake failures, which precede any request: Node's X.509 codes, and the code for a server without TLS. */
const HANDSHAKE =
  /^(CERT_|CRL_|UNABLE_TO_|DEPTH_ZERO_|SELF_SIGNED_|HOSTNAME_|INVALID_|PATH_LENGTH_|ERR_TLS_|ERR_SSL_WRONG_VERSION)/

/**
 * Describes a `fetch` error if the request was certainly not sent. Returns undefined if the leader may have received
 * it.
 */
export function unsentBy(thrown: unknown, leaderUrl: string): Unsent | undefined {
  const { cause } = thrown as { readonly cause?: Failure }
  if (cause === undefined || !isBeforeSending(cause)) return undefined
  const { code = '', reason, message, errors } = cause
  return { leaderUrl, code, reason: reason ?? (message || errors?.[0]?.message || code) }
}

function isBeforeSending({ code = '', syscall = '', errors }: Failure): boolean {
  if (errors !== undefined && errors.length > 0) return errors.every(isBeforeSending)
  return CONNECTING.has(syscall) || code === 'UND_ERR_CONNECT_TIMEOUT' || HANDSHAKE.test(code)
}

/** Logs each failure reason once, however many requests it affects. */
class UnsentLog {
  readonly #logger: Logger
  #lastLogged = ''

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Returns the error to send if the failure persists. */
  failed({ leaderUrl, code, reason }: Unsent): KonorError {
    const why = `this central cannot reach the leader at ${leaderUrl}: ${reason} (${code})`
    const trouble = `${leaderUrl} ${code}`
    if (trouble !== this.#lastLogged) this.#logger.warn({ leaderUrl, code }, why)
    this.#lastLogged = trouble
    return new KonorError('KONOR_ENGINE_NO_LEADER', why, {
      help: 'Nothing was written. Check the network, DNS and TLS certificates between the centrals.',
    })
  }

  reached(): void {
    this.#lastLogged = ''
  }
}
