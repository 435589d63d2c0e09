import { createHmac } from 'node:crypto'
import type { Clock } from '../ports/clock.ts'
import { retryAfterMsOf, readBodyText } from '../io/http-response.ts'
import { outboundFetch } from '../ports/node/outbound-fetch.ts'

/** Timeout for a receiver's response. */
export const DELIVERY_TIMEOUT_MS = 10_000
/** Enough for the name of an error. */
const REFUSAL_BYTES_MAX = 256
/** The errors of Slack's incoming webhooks that a repeated request cannot fix. Slack sends the name as the body. */
const SLACK_ERRORS: ReadonlySet<string> = new Set(
  `action_prohibited channel_is_archived channel_not_found invalid_attachments invalid_blocks invalid_blocks_format
  invalid_payload invalid_token no_active_hooks no_service no_service_id no_team no_text team_disabled
  posting_to_general_channel_denied too_many_attachments user_not_found`.split(/\s+/),
)

/** One attempt to post a body to a receiver. */
export interface DeliveryPost {
  readonly url: URL
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
  readonly signal: AbortSignal
}

/** A receiver's response to a delivery. */
export interface DeliveryResponse {
  readonly status: number
  /** The `Retry-After` header. */
  readonly retryAfter?: string
  /** Set only for a short 4xx response. */
  readonly body?: string | undefined
}

/** Sends a delivery. Throws if there is no response. */
export type PostDelivery = (post: DeliveryPost) => Promise<DeliveryResponse>

/** Posts over HTTP. Does not follow redirects, which would let a receiver choose where central connects. */
export const postOverHttp: PostDelivery = async ({ url, headers, body, signal }) => {
  const response = await outboundFetch(url, { method: 'POST', redirect: 'manual', headers, body, signal })
  const { status } = response
  const retryAfter = response.headers.get('retry-after')
  const result = { status, ...(retryAfter === null ? {} : { retryAfter }) }
  if (status >= 400 && status < 500)
    return { ...result, body: await readBodyText(response, REFUSAL_BYTES_MAX).catch(() => undefined) }
  await response.body?.cancel()
  return result
}

/** The result of one delivery attempt. */
export interface DeliveryResult {
  readonly isTaken: boolean
  /** A description for users and logs. It contains no URL and no free text from the receiver. */
  readonly outcome: string
  readonly status?: number
  /** The receiver reported that the same request will fail again. */
  readonly isPermanent?: true
  /** The delay that the receiver requested before a retry. */
  readonly retryAfterMs?: number
}

/** One attempt to post JSON. Never throws. */
export async function postJson(
  post: PostDelivery,
  delivery: DeliveryPost,
  clock: Clock,
): Promise<DeliveryResult> {
  const headers = { 'content-type': 'application/json', 'user-agent': 'konorkestra', ...delivery.headers }
  try {
    const { status, retryAfter, body } = await post({ ...delivery, headers })
    const retryAfterMs = retryAfterMsOf(retryAfter, clock.wallMs())
    const wait = retryAfterMs === undefined ? {} : { retryAfterMs }
    const error = permanentErrorIn(status, body)
    const outcome = `it returned ${status}${error === undefined ? '' : ` (${error})`}`
    const isPermanent = error !== undefined || status === 410
    return {
      isTaken: status >= 200 && status <= 299,
      outcome,
      status,
      ...wait,
      ...(isPermanent && { isPermanent }),
    }
  } catch (thrown) {
    if (delivery.signal.aborted) return { isTaken: false, outcome: 'it did not respond in time' }
    // The message of a failed request may quote the address; its code does not.
    const code = (thrown as { readonly cause?: { readonly code?: unknown } }).cause?.code
    return { isTaken: false, outcome: `it did not respond${typeof code === 'string' ? ` (${code})` : ''}` }
  }
}

/** The name of a permanent error in a response. Other text is never reported, because it may quote the secret URL. */
function permanentErrorIn(status: number, body = ''): string | undefined {
  return status >= 400 && status < 500 && SLACK_ERRORS.has(body.trim()) ? body.trim() : undefined
}

/** Runs an attempt with a signal that aborts on timeout or when central shuts down. */
export async function withinDeliveryTime(
  clock: Clock,
  closing: AbortSignal,
  attempt: (signal: AbortSignal) => Promise<DeliveryResult>,
  timeoutMs: number = DELIVERY_TIMEOUT_MS,
): Promise<DeliveryResult> {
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

/** The signature header, in the format of the first release. */
const SIGNATURE_HEADER = 'konor-signature'
/** The deduplication header, in the format of the first release. */
export const DELIVERY_HEADER = 'konor-delivery'

/**
 * Returns headers that authenticate the sender, time and body: the three Standard Webhooks headers
 * (standardwebhooks.com), which libraries can verify, and `konor-signature: t=SECONDS,v1=HEX`, an HMAC-SHA256 of
 * `SECONDS.BODY` with the first secret. The timestamp is per attempt, so that a receiver can reject replays. The
 * standard header has one signature per secret, so either secret works during a rotation.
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

/** Returns the Standard Webhooks HMAC. The caller adds the body. */
export function standardSigner(secret: string, id: string, seconds: string): ReturnType<typeof createHmac> {
  return createHmac('sha256', keyOf(secret)).update(`${id}.${seconds}.`)
}

/** A `whsec_` prefix marks a base64 key. Any other secret is used as is. */
function keyOf(secret: string): string | Buffer {
  return secret.startsWith('whsec_') ? Buffer.from(secret.slice('whsec_'.length), 'base64') : secret
}

function hmac(key: string | Buffer, text: string): Buffer {
  return createHmac('sha256', key).update(text).digest()
}
