import { request as requestHttp } from 'node:http'
import { request as requestHttps } from 'node:https'
import { jsonMembers } from './json-members.ts'
import { unavailable, VaultConnection } from './vault-connection.ts'

/** A response contains all fields of a secret. */
const RESPONSE_MAX_BYTES = 2 * 1024 * 1024
/** Besides 5xx: a timeout, a replica that is behind, a rate limit, and the two kinds of standby. */
const TEMPORARY_STATUSES: ReadonlySet<number> = new Set([408, 412, 429, 472, 473])
const LOOKUP = 'auth/token/lookup-self'
export const INVALID_TOKEN = 'the Vault token has expired or is invalid'

interface Response {
  readonly status: number
  readonly retryAfterMs?: number
  /** Absent if it exceeds the limit. */
  readonly body?: string
}

/** Times are in seconds. A token that never expires has a `ttl` of 0. */
export interface TokenFacts {
  readonly ttl?: number
  readonly creation_ttl?: number
  readonly expire_time?: string
  readonly renewable?: boolean
}

/** Vault's HTTP API. It never follows a redirect, and its errors never quote a response. */
export class VaultApi {
  readonly connection: VaultConnection

  /** Throws `KONOR_RUN_USAGE`. */
  constructor(environment: NodeJS.ProcessEnv) {
    this.connection = new VaultConnection(environment)
  }

  /** Returns the `data` of the response as JSON text. */
  async read(path: string, signal: AbortSignal): Promise<string> {
    const response = await this.#send('GET', path, signal)
    if (response.status !== 401 && response.status !== 403) return this.#dataOf(response)
    const { tokenSource } = this.connection
    if (tokenSource === undefined)
      throw new Error(
        'Vault denied access: set VAULT_TOKEN or VAULT_TOKEN_FILE, or check the token of the proxy',
      )
    if (!isInvalidToken(response) && (await this.lookUpToken(signal)) !== 'invalid')
      throw new Error('Vault denied access: check the mount, the token and its policy')
    if (tokenSource === 'file') throw unavailable(`${INVALID_TOKEN}: write a new one to the token file`)
    throw new Error(`${INVALID_TOKEN}: restart konor run with a new VAULT_TOKEN`)
  }

  /** Returns no facts if the token may not read them, which Vault's `default` policy allows. */
  async lookUpToken(signal: AbortSignal): Promise<TokenFacts | 'invalid'> {
    const response = await this.#send('GET', LOOKUP, signal)
    if (isInvalidToken(response)) return 'invalid'
    if ([401, 403, 404].includes(response.status)) return {}
    return (JSON.parse(this.#dataOf(response)) as TokenFacts | null) ?? {}
  }

  /** The next lookup shows whether the renewal had an effect. */
  async renewToken(seconds: number, signal: AbortSignal): Promise<void> {
    await this.#send('POST', 'auth/token/renew-self', signal, JSON.stringify({ increment: seconds }))
  }

  #dataOf({ status, body, retryAfterMs }: Response): string {
    const vault = `Vault at ${this.connection.name}`
    if (status === 404) throw new Error('Vault has no such secret or version')
    if (status === 503) throw unavailable(`${vault} is sealed or unavailable (HTTP 503)`)
    if (status >= 300 && status < 400)
      throw unavailable(`${vault} responded with a redirect: set VAULT_ADDR to the active server`)
    if (status >= 500 || TEMPORARY_STATUSES.has(status))
      throw unavailable(`${vault} is overloaded or not ready (HTTP ${status})`, retryAfterMs)
    if (status !== 200) throw new Error(`${vault} responded with HTTP ${status}`)
    if (body === undefined) throw new Error(`the secret is larger than ${RESPONSE_MAX_BYTES / 1024} KiB`)
    try {
      JSON.parse(body)
    } catch {
      throw unavailable(`${vault} did not respond with JSON`)
    }
    return jsonMembers(body).get('data') ?? '{}'
  }

  async #send(method: 'GET' | 'POST', path: string, signal: AbortSignal, body?: string): Promise<Response> {
    const { url } = this.connection
    const options = { ...(await this.connection.requestOptions()), method, signal }
    const request = url.protocol === 'https:' ? requestHttps : requestHttp
    const responded = new Promise<Response>((resolve, reject) => {
      const sent = request(url.href + path, options, response => {
        const status = response.statusCode ?? 0
        const retryAfterMs = 1_000 * (Number(response.headers['retry-after']) || 0)
        const chunks: Buffer[] = []
        let sizeBytes = 0
        response.on('error', reject).on('data', (chunk: Buffer) => {
          chunks.push(chunk)
          if ((sizeBytes += chunk.length) <= RESPONSE_MAX_BYTES) return
          resolve({ status })
          response.destroy()
        })
        response.on('end', () => resolve({ status, retryAfterMs, body: Buffer.concat(chunks).toString() }))
      })
      sent.on('error', reject).end(body)
    })
    return responded.catch((thrown: unknown) => {
      throw this.connection.unreachable(thrown as NodeJS.ErrnoException)
    })
  }
}

/** Only the text separates a bad token from a policy that denies the path. */
function isInvalidToken({ status, body = '' }: Response): boolean {
  return status === 403 && /(?:invalid|bad) token/.test(body)
}
