import { createHash } from 'node:crypto'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { isStandIn } from '../sealing/sealed-address.ts'

/** Webhooks of one central. */
export const WEBHOOKS_MAX = 8
/** A shorter secret could be guessed from one signature. */
export const WEBHOOK_SECRET_LENGTH_MIN = 16

/** Where something is sent. For alerts only the operator's settings say so; for requests their namespaces do. */
export interface Webhook {
  /** Opaque, of the URL: what the journal names it by, since a URL may hold a secret. */
  readonly id: string
  readonly url: URL
}

/** Judged by the text alone: a name other than localhost may mean another address tomorrow. */
export function staysHere(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(host)
}

/** The address of a receiver, or what is wrong with it: TLS unless it stays on this machine, and no credentials. */
export function webhookUrl(text: string): URL | string {
  if (isStandIn(text)) return 'this is a placeholder for a URL that central stores: specify the real URL'
  if (!URL.canParse(text)) return 'expected https://HOST/PATH'
  const url = new URL(text)
  const host = url.hostname.replaceAll(/^\[|\]$/g, '')
  if (url.protocol !== 'https:' && !(url.protocol === 'http:' && staysHere(host)))
    return `${url.protocol}//${url.host} must use https unless it is on this machine`
  if (url.username !== '' || url.password !== '')
    return 'the URL must not contain a user name or password: receivers verify the signature instead'
  return url
}

/** A webhook from what an operator wrote. Throws `KONOR_CLI_USAGE` where `webhookUrl` objects. */
export function webhookOf(text: string): Webhook {
  const url = webhookUrl(text)
  if (typeof url === 'string') throw usage(`--alert-webhook: ${url}`)
  return { id: createHash('sha256').update(url.href).digest('hex').slice(0, 16), url }
}

/** The secrets in a file, one a line: all of them sign. Throws `KONOR_CLI_USAGE` when one is too short. */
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
