import { Readable } from 'node:stream'
import type { ReadableStream } from 'node:stream/web'
import { timingSafeEqual } from 'node:crypto'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { ByteCollector } from '../../lib/collections/byte-collector.ts'
import type { ApiContext, Centrals, UnsentReason } from './api-context.ts'
import { Forwarder, type LeaderResponse, type RequestTraits, type SendToLeader } from './forwarder.ts'
import { trackArrival } from './request-arrival.ts'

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

/** On a follower, forwards writes and leader-only reads to the leader over HTTP. `Forwarder` makes the decisions. */
export function forwardToLeader(app: FastifyInstance, context: ApiContext): void {
  const { centrals } = context
  app.decorateRequest('askedFrom', undefined)
  if (centrals === undefined) return
  const forwarder = new Forwarder({ ...context, centrals })
  // The hook never calls `next` for a forwarded request. So no local handler runs, even if the client disconnects.
  app.addHook('onRequest', (request, reply, next) => {
    request.askedFrom = forwardedClientIp(centrals, request)
    const traits = traitsOf(request)
    if (forwarder.isLocal(traits)) return next()
    senderOf({ ...context, centrals }, request)
      .then(async sender => relayResponse(await forwarder.forward(traits, sender), reply))
      .catch(next)
  })
}

interface HttpResponse extends LeaderResponse {
  readonly status: number
  readonly headers: Headers
  readonly body: Buffer | Readable
}

function traitsOf(request: FastifyRequest): RequestTraits {
  const { answeredBy, needsNoJournal, bypassesLeader = false } = request.routeOptions.config
  const forLeader = isForLeader(request)
  return {
    isWrite: !READING.has(request.method),
    isForLeader: forLeader,
    needsJournal: forLeader && answeredBy !== 'leader' && needsNoJournal !== true,
    isForwarded: request.headers[FORWARDED_HEADER] !== undefined,
    isUnmet: request.isUnmet,
    bypassesLeader,
  }
}

function isForLeader({ method, routeOptions, query }: FastifyRequest): boolean {
  const { url = '', config } = routeOptions
  if (!url.startsWith('/api/v1/') || config.answeredBy === 'each') return false
  const { fresh, reveal } = (query ?? {}) as { readonly fresh?: unknown; readonly reveal?: unknown }
  const isFresh = [fresh, reveal].some(one => String(one) === 'true')
  return !READING.has(method) || isFresh || config.answeredBy === 'leader'
}

/** Every attempt has the same idempotency key, so that a request can be resent if its response is lost. */
async function senderOf(
  context: ApiContext & { readonly centrals: Centrals },
  request: FastifyRequest,
): Promise<SendToLeader<HttpResponse>> {
  const { centrals, random } = context
  const { method, originalUrl } = request
  const arrivalHeaders = trackArrival(request, context)
  const body = READING.has(method) ? undefined : await bodyOf(request)
  const headers = headersOf(request.headers)
  headers['idempotency-key'] ??= Buffer.from(random.bytes(16)).toString('hex')
  headers[FORWARDED_HEADER] = signForwardedFor(centrals, request.ip, { method, headers })
  headers['traceparent'] = request.traceparent
  return (url, signal) =>
    send(new URL(originalUrl, url), { method, headers: { ...headers, ...arrivalHeaders() }, signal }, body)
}

async function send(
  url: URL,
  request: {
    readonly method: string
    readonly headers: Record<string, string>
    readonly signal: AbortSignal
  },
  body: Buffer | undefined,
): Promise<HttpResponse | 'unanswered' | UnsentReason> {
  try {
    const init = { ...request, redirect: 'manual' } as const
    const answer = await fetch(url, body === undefined || body.length === 0 ? init : { ...init, body })
    const { status, headers: answered } = answer
    const index = status < 300 ? (answered.get('konor-index') ?? undefined) : undefined
    const head = { status, headers: answered, index }
    if (answer.body !== null && answered.get('content-type')?.startsWith('text/event-stream') === true)
      return { ...head, unavailable: undefined, body: Readable.fromWeb(answer.body as ReadableStream) }
    // Buffer the whole response first, because the leader may fail midway.
    const whole = Buffer.from(await answer.arrayBuffer())
    return { ...head, unavailable: unavailabilityIn(status, whole), body: whole }
  } catch (thrown) {
    return unsentReasonOf(thrown, url.origin) ?? 'unanswered'
  }
}

/** A proxy in front of the leader returns no problem document. */
function unavailabilityIn(status: number, body: Buffer): string | undefined {
  if (status !== 503 && status !== 429) return undefined
  return /"code":"(KONOR_[A-Z_]+)"/.exec(body.toString())?.[1] ?? `HTTP_${status}`
}

function relayResponse({ status, headers, body }: HttpResponse, reply: FastifyReply): void {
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
export function unsentReasonOf(thrown: unknown, leaderUrl: string): UnsentReason | undefined {
  const { cause } = thrown as { readonly cause?: Failure }
  if (cause === undefined || !isBeforeSending(cause)) return undefined
  const { code = '', reason, message, errors } = cause
  return { leaderUrl, code, reason: reason ?? (message || errors?.[0]?.message || code) }
}

function isBeforeSending({ code = '', syscall = '', errors }: Failure): boolean {
  if (errors !== undefined && errors.length > 0) return errors.every(isBeforeSending)
  return CONNECTING.has(syscall) || code === 'UND_ERR_CONNECT_TIMEOUT' || HANDSHAKE.test(code)
}
