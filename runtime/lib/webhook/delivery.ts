import { createHmac } from 'node:crypto'
import type { Clock } from '../ports/clock.ts'
import { retryAfterMsOf, textOf } from '../ports/http-answer.ts'
import { outboundFetch } from '../ports/node/outbound-fetch.ts'
import { permanentErrorIn } from './refusals.ts'

/** How long a receiver may take to answer. */
export const DELIVERY_TIMEOUT_MS = 10_000
/** Enough for the name of an error. */
const REFUSAL_BYTES_MAX = 256

/** One attempt to hand a body to a receiver. */
export interface DeliveryPost {
  readonly url: URL
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
  readonly signal: AbortSignal
}

/** A receiver's response to a delivery. */
export interface DeliveryAnswer {
  readonly status: number
  /** The `Retry-After` header. */
  readonly retryAfter?: string
  /** Only of a short 4xx response. */
  readonly body?: string | undefined
}

/** Sends it. Throws when nothing was answered. */
export type PostDelivery = (post: DeliveryPost) => Promise<DeliveryAnswer>

/**
 * Over HTTP. A redirect is an answer like any other: following one would let a receiver choose where central connects.
 */
export const postOverHttp: PostDelivery = async ({ url, headers, body, signal }) => {
  const response = await outboundFetch(url, { method: 'POST', redirect: 'manual', headers, body, signal })
  const { status } = response
  const retryAfter = response.headers.get('retry-after')
  const answer = { status, ...(retryAfter === null ? {} : { retryAfter }) }
  if (status >= 400 && status < 500)
    return { ...answer, body: await textOf(response, REFUSAL_BYTES_MAX).catch(() => undefined) }
  await response.body?.cancel()
  return answer
}

/** What came of one attempt. */
export interface Answer {
  readonly isTaken: boolean
  /** For people and logs: it holds no address, and no free text of the receiver. */
  readonly said: string
  readonly status?: number
  /** The receiver reported that the same request will fail again. */
  readonly isPermanent?: true
  /** How long the receiver asked to be left alone. */
  readonly retryAfterMs?: number
}

/** One attempt to post JSON. Never throws. */
export async function postJson(post: PostDelivery, delivery: DeliveryPost, clock: Clock): Promise<Answer> {
  const headers = { 'content-type': 'application/json', 'user-agent': 'konorkestra', ...delivery.headers }
  try {
    const { status, retryAfter, body } = await post({ ...delivery, headers })
    const retryAfterMs = retryAfterMsOf(retryAfter, clock.wallMs())
    const wait = retryAfterMs === undefined ? {} : { retryAfterMs }
    const error = permanentErrorIn(status, body)
    const said = `it returned ${status}${error === undefined ? '' : ` (${error})`}`
    const isPermanent = error !== undefined || status === 410
    return {
      isTaken: status >= 200 && status <= 299,
      said,
      status,
      ...wait,
      ...(isPermanent && { isPermanent }),
    }
  } catch (thrown) {
    if (delivery.signal.aborted) return { isTaken: false, said: 'it did not respond in time' }
    // The message of a failed request may quote the address; its code does not.
    const code = (thrown as { readonly cause?: { readonly code?: unknown } }).cause?.code
    return { isTaken: false, said: `it did not respond${typeof code === 'string' ? ` (${code})` : ''}` }
  }
}

/** Runs an attempt with a signal that is aborted when its time is up, or central closes. */
export async function withinDeliveryTime(
  clock: Clock,
  closing: AbortSignal,
  attempt: (signal: AbortSignal) => Promise<Answer>,
  timeoutMs: number = DELIVERY_TIMEOUT_MS,
): Promise<Answer> {
  const ending = new AbortController()
  const abort = (): void => ending.abort()
  if (closing.aborted) abort()
  closing.addEventListener('abort', abort)
  const cancel = clock.startTimer(timeoutMs, abort)
  try {
    return await attempt(ending.signal)
  } finally {
    cancel()
    closing.removeEventListener('abort', abort)
  }
}

/** The header that proves where a delivery comes from, in the form of the first release. */
const SIGNATURE_HEADER = 'konor-signature'
/** The header that tells a repeated delivery from a new one, in the form of the first release. */
export const DELIVERY_HEADER = 'konor-delivery'

/**
 * Proof of the sender, the time and the body: the three headers of Standard Webhooks
 * (standardwebhooks.com), for which there are libraries, and `konor-signature: t=SECONDS,v1=HEX`, HMAC-SHA256 over
 * `SECONDS.BODY` with the first secret. The time is that of the attempt, so that a receiver can refuse what is old.
 * Every secret signs the standard way: while one takes the place of another, receivers may know either.
 */
export function signedHeaders(
  secrets: readonly string[],
  id: string,
  body: string,
  wallMs: number,
): Readonly<Record<string, string>> {
  const seconds = Math.floor(wallMs / 1_000)
  const standard = secrets.map(
    secret => `v1,${standardSigner(secret, id, String(seconds)).update(body).digest('base64')}`,
  )
  const own = hmac(secrets[0] ?? '', `${seconds}.${body}`).toString('hex')
  return {
    'webhook-id': id,
    'webhook-timestamp': String(seconds),
    'webhook-signature': standard.join(' '),
    [DELIVERY_HEADER]: id,
    [SIGNATURE_HEADER]: `t=${seconds},v1=${own}`,
  }
}

/** The signature of Standard Webhooks, once the body is added. */
export function standardSigner(secret: string, id: string, seconds: string): ReturnType<typeof createHmac> {
  return createHmac('sha256', keyOf(secret)).update(`${id}.${seconds}.`)
}

/** `whsec_` says that the key follows in base64; any other secret is the key as it stands. */
function keyOf(secret: string): string | Buffer {
  return secret.startsWith('whsec_') ? Buffer.from(secret.slice('whsec_'.length), 'base64') : secret
}

function hmac(key: string | Buffer, text: string): Buffer {
  return createHmac('sha256', key).update(text).digest()
}
