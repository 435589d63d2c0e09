import { createHash } from 'node:crypto'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isPlaceholderAddress } from '../sealing/sealed-address.ts'

/** Maximum number of alert webhooks per central. */
export const WEBHOOKS_MAX = 8
/** A shorter secret could be brute-forced from one signature. */
export const WEBHOOK_SECRET_LENGTH_MIN = 16

/**
 * A delivery destination. The operator configures those for alerts, and Namespaces declare those for change requests.
 */
export interface Webhook {
  /** An opaque hash of the URL. The journal stores this ID, because a URL may hold a secret. */
  readonly id: string
  readonly url: URL
}

/** Checks only the literal host, without DNS. Any name other than localhost may resolve differently later. */
export function isLoopbackHost(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(host)
}

/**
 * Parses a receiver URL, or returns an error message. Requires TLS except on loopback and on hosts that `isPrivate`
 * accepts, and forbids credentials.
 */
export function webhookUrl(text: string, isPrivate: (host: string) => boolean = () => false): URL | string {
  if (isPlaceholderAddress(text))
    return 'this is a placeholder for a URL that central stores: specify the real URL'
  if (!URL.canParse(text)) return 'expected https://HOST/PATH'
  const url = new URL(text)
  const host = url.hostname.replaceAll(/^\[|\]$/g, '')
  if (url.protocol !== 'https:' && !(url.protocol === 'http:' && (isLoopbackHost(host) || isPrivate(host))))
    return `${url.protocol}//${url.host} must use https unless it is on this machine`
  if (url.username !== '' || url.password !== '')
    return 'the URL must not contain a user name or password: receivers verify the signature instead'
  return url
}

/** Parses a webhook from an operator's flag. Throws `KONOR_CLI_USAGE` if `webhookUrl` rejects it. */
export function webhookOf(text: string): Webhook {
  const url = webhookUrl(text)
  if (typeof url === 'string') throw usage(`--alert-webhook: ${url}`)
  return { id: createHash('sha256').update(url.href).digest('hex').slice(0, 16), url }
}

/** Parses signing secrets, one per line. Throws `KONOR_CLI_USAGE` if one is too short. */
export function webhookSecrets(text: string, file: string): readonly string[] {
  const lines = text.split(/\r\n?|\n/).map(line => line.trim())
  const secrets = lines.filter(line => line !== '')
  if (secrets.length > 0 && secrets.every(secret => secret.length >= WEBHOOK_SECRET_LENGTH_MIN))
    return secrets
  throw usage(
    `--alert-webhook-secret-file ${file}: expected at least ${WEBHOOK_SECRET_LENGTH_MIN} characters`,
  )
}

function usage(message: string): KonorError {
  return new KonorError('KONOR_CLI_USAGE', message)
}
