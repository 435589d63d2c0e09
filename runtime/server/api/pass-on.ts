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

/** How long a request waits for a leader to take it: longer than it takes another central to become one. */
const PASS_ON_MS_MAX = 20_000
const PAUSE_MS = 250
/** Headers that belong to one connection, or that each sender makes anew. */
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
 * At a central that follows, hands every write, and what only the leader knows, to the leader, and answers when this
 * central has folded it too: a client that writes here can read here what it wrote. While nobody leads a request waits.
 * Each carries an idempotency key, so that one whose answer was lost may be sent again.
 */
export function passOnToLeader(app: FastifyInstance, context: ApiContext): void {
  const { centrals } = context
  app.decorateRequest('askedFrom', undefined)
  if (centrals === undefined) return
  const log = new UnsentLog(context.logger)
  // The hook never calls `next` for a forwarded request. So no local handler runs, even if the client disconnects.
  app.addHook('onRequest', (request, reply, next) => {
    request.askedFrom = askedFrom(centrals, request)
    const refusal = needsJournal(request) ? centrals.refusal() : undefined
    if (refusal !== undefined) throw refusal
    if (!request.isUnmet && (centrals.leads() || !isForLeader(request))) return next()
    // It became the leader while somebody new was at the door.
    if (centrals.leads()) throw noLeader()
    if (request.headers[PASSED_HEADER] !== undefined) throw noLeader()
    passOn(context, log, request, reply).catch(next)
  })
}

interface Answer {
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

/** Whether a request is refused at once while the journal takes no records. */
function needsJournal(request: FastifyRequest): boolean {
  const { answeredBy, needsNoJournal } = request.routeOptions.config
  return isForLeader(request) && answeredBy !== 'leader' && needsNoJournal !== true
}

async function passOn(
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
    headers[PASSED_HEADER] = passedFrom(centrals, request.ip, { method: request.method, headers })
  headers['traceparent'] = request.traceparent
  const untilMs = clock.monotonicMs() + PASS_ON_MS_MAX
  const refusal = (): KonorError | undefined => (needsJournal(request) ? centrals?.refusal() : undefined)
  for (let isSent = false; ;) {
    const url = centrals?.leaderUrl()
    const isVain = (): boolean => refusal() !== undefined || (centrals?.leaderUrl() ?? url) !== url
    const answer =
      url &&
      (await unlessVain(clock, isVain, signal =>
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
      return giveBack(answer, reply)
    }
    const lost = refusal()
    if (lost !== undefined) throw isSent ? undecided() : lost
    if (clock.monotonicMs() >= untilMs) throw isSent ? undecided('the leader did not respond') : why
    await new Promise<void>(resolve => void clock.startTimer(PAUSE_MS, resolve))
  }
}

/**
 * Gives up on the central that it asks when another one leads, or nobody can write: a central that stands still never
 * answers.
 */
async function unlessVain<T>(
  clock: Clock,
  isVain: () => boolean,
  ask: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const giving = new AbortController()
  const look = (): void => {
    if (isVain()) giving.abort()
    else cancel = clock.startTimer(PAUSE_MS, look)
  }
  let cancel = clock.startTimer(PAUSE_MS, look)
  try {
    return await ask(giving.signal)
  } finally {
    cancel()
  }
}

/**
 * What is not answered is tried again. `unanswered` may have been written: also a central that has lost its lead cannot
 * say whether the last records are its own.
 */
async function send(
  url: URL,
  request: {
    readonly method: string
    readonly headers: Record<string, string>
    readonly signal: AbortSignal
  },
  body: Buffer | undefined,
): Promise<Answer | 'unanswered' | Unsent> {
  try {
    const init = { ...request, redirect: 'manual' } as const
    const answer = await fetch(url, body === undefined || body.length === 0 ? init : { ...init, body })
    const { status, headers: answered } = answer
    if (answer.body !== null && answered.get('content-type')?.startsWith('text/event-stream') === true)
      return { status, headers: answered, body: Readable.fromWeb(answer.body as ReadableStream) }
    // Whole before any of it is given back: a leader may be lost in the middle of its answer.
    const whole = Buffer.from(await answer.arrayBuffer())
    if (status === 503 && whole.includes('KONOR_ENGINE_NO_LEADER')) return 'unanswered'
    return { status, headers: answered, body: whole }
  } catch (thrown) {
    return unsentBy(thrown, url.origin) ?? 'unanswered'
  }
}

function giveBack({ status, headers, body }: Answer, reply: FastifyReply): void {
  reply.status(status)
  // A proxy may have compressed the answer: `fetch` has undone that, so the header must go.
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
  // What still comes is thrown away: over it the connection would stay open, also while this central stops.
  raw.resume()
  throw new KonorError('KONOR_API_BODY_TOO_LARGE', `the request body exceeds ${bodyLimit} bytes`)
}

function noLeader(): KonorError {
  return new KonorError('KONOR_ENGINE_NO_LEADER', 'the cluster has no leader: try again')
}

/** Says that a request came by another central already: it is not passed on again. */
export const PASSED_HEADER = 'konor-passed-on'

type Passed = Pick<FastifyRequest, 'method' | 'headers'>

/** What the header says: from where somebody asked, under the seal of the cluster. */
export function passedFrom(
  { seal }: Pick<Centrals, 'seal'>,
  ip: string,
  { method, headers }: Passed,
): string {
  return `${ip} ${seal(JSON.stringify([ip, method, headers['idempotency-key']]))}`
}

/** From where somebody asked another central. Undefined without its seal: anybody can send the header. */
export function askedFrom(centrals: Pick<Centrals, 'seal'>, request: Passed): string | undefined {
  const said = request.headers[PASSED_HEADER]
  if (typeof said !== 'string') return undefined
  const [ip = ''] = said.split(' ', 1)
  const [found, wanted] = [said, passedFrom(centrals, ip, request)].map(text => Buffer.from(text))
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
  /** Of OpenSSL: its message is a line of its log. */
  readonly reason?: string
  /** One for each address of a name. */
  readonly errors?: readonly Failure[]
}

/** Before there is a connection: names, routes, firewalls, and ports where nobody listens. */
const CONNECTING = new Set(['connect', 'getaddrinfo'])
/**
 * How a handshake of TLS ends that never came to a request: the codes of X.509 in Node, and that of a server
 * without TLS.
 */
const HANDSHAKE =
  /^(CERT_|CRL_|UNABLE_TO_|DEPTH_ZERO_|SELF_SIGNED_|HOSTNAME_|INVALID_|PATH_LENGTH_|ERR_TLS_|ERR_SSL_WRONG_VERSION)/

/** What `fetch` threw, when it is sure that nothing of the request has left; undefined: it may have been taken. */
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

/** Tells each reason once, however many requests wait for it to go away. */
class UnsentLog {
  readonly #logger: Logger
  #told = ''

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** What to answer when it does not go away. */
  failed({ leaderUrl, code, reason }: Unsent): KonorError {
    const why = `this central cannot reach the leader at ${leaderUrl}: ${reason} (${code})`
    const trouble = `${leaderUrl} ${code}`
    if (trouble !== this.#told) this.#logger.warn({ leaderUrl, code }, why)
    this.#told = trouble
    return new KonorError('KONOR_ENGINE_NO_LEADER', why, {
      help: 'Nothing was written. Check the network, DNS and TLS certificates between the centrals.',
    })
  }

  reached(): void {
    this.#told = ''
  }
}
