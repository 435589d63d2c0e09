import { createHmac } from 'node:crypto'

/** The header that proves where a delivery comes from, in the form of the first release. */
export const SIGNATURE_HEADER = 'konor-signature'
/** The header that tells a repeated delivery from a new one, in the form of the first release. */
export const DELIVERY_HEADER = 'konor-delivery'

/**
 * What proves to a receiver who speaks, when, and that the body is whole: the three headers of Standard Webhooks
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
