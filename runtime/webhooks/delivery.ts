import { createHmac } from 'node:crypto'

/** One attempt to hand a body to a receiver. */
export interface DeliveryPost {
  readonly url: URL
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
  readonly signal: AbortSignal
}

/** What a receiver said of a delivery; its body is not read. */
export interface DeliveryAnswer {
  readonly status: number
  /** The `Retry-After` header. */
  readonly retryAfter?: string
}

/** Sends it. Throws when nothing was answered. */
export type PostDelivery = (post: DeliveryPost) => Promise<DeliveryAnswer>

/**
 * Over HTTP. A redirect is an answer like any other: following one would let a receiver choose where central connects.
 */
export const postOverHttp: PostDelivery = async ({ url, headers, body, signal }) => {
  const response = await fetch(url, { method: 'POST', redirect: 'manual', headers, body, signal })
  await response.body?.cancel()
  const retryAfter = response.headers.get('retry-after')
  return { status: response.status, ...(retryAfter === null ? {} : { retryAfter }) }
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
