import { request as requestHttp } from 'node:http'
import { request as requestHttps, type RequestOptions } from 'node:https'
import { readdir, readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { checkServerIdentity, rootCertificates } from 'node:tls'
import { jsonMembers } from './json-members.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { LOOPBACK } from '../run-command-options.ts'

/** A response contains all fields of a secret. */
const RESPONSE_MAX_BYTES = 2 * 1024 * 1024

const HEADER_VALUE = /^[!-~]+$/
const AUTHORITY_FILES_MAX = 1_024
const UNSUPPORTED =
  /^VAULT_(?:CLIENT_TIMEOUT|HEADERS|HTTP_PROXY|MAX_RETRIES|MFA|PROXY_ADDR|RATE_LIMIT|SRV_LOOKUP|WRAP_TTL)$/

/** Where Vault is, and how to authenticate. Files are read for each request, because Vault Agent replaces them. */
class VaultConnection {
  /** The address for messages. */
  readonly name: string
  /** Ends with `/v1/`. */
  readonly url: URL
  /** Undefined if a local proxy adds the token. */
  readonly tokenSource: 'file' | 'variable' | undefined
  readonly #socketPath: string | undefined
  readonly #environment: NodeJS.ProcessEnv

  /** Throws `KONOR_RUN_USAGE`. */
  constructor(environment: NodeJS.ProcessEnv) {
    const { VAULT_AGENT_ADDR, VAULT_ADDR, VAULT_TOKEN, VAULT_TOKEN_FILE, VAULT_NAMESPACE } = environment
    const given = VAULT_AGENT_ADDR || VAULT_ADDR || ''
    this.#socketPath = /^unix:\/\/(.+)$/i.exec(given)?.[1]
    const address = this.#socketPath === undefined ? given : 'http://localhost'
    if (!/^https?:\/\/[^@?#]+$/i.test(address) || !URL.canParse(address))
      throw usage(
        `${VAULT_AGENT_ADDR ? 'VAULT_AGENT_ADDR' : 'VAULT_ADDR'}, such as https://vault.example.com:8200 or unix:///run/vault.sock`,
      )
    this.url = new URL(address.replace(/\/*$/, '/v1/'))
    this.name = this.#socketPath === undefined ? this.url.origin : given
    this.tokenSource = VAULT_TOKEN_FILE ? 'file' : VAULT_TOKEN ? 'variable' : undefined
    if (this.tokenSource === undefined && !VAULT_AGENT_ADDR && !LOOPBACK.test(this.url.hostname))
      throw usage('VAULT_TOKEN or VAULT_TOKEN_FILE, or a proxy that adds the token in VAULT_AGENT_ADDR')
    if (this.tokenSource === 'variable' && !HEADER_VALUE.test(VAULT_TOKEN?.trim() ?? ''))
      throw usage('a VAULT_TOKEN of printable ASCII characters')
    if (VAULT_NAMESPACE && !HEADER_VALUE.test(VAULT_NAMESPACE))
      throw usage('a VAULT_NAMESPACE of printable ASCII characters')
    if (!environment['VAULT_CLIENT_CERT'] !== !environment['VAULT_CLIENT_KEY'])
      throw usage('both VAULT_CLIENT_CERT and VAULT_CLIENT_KEY, or neither')
    this.#environment = environment
  }

  /** A warning for each variable that has no effect, or that turns off a protection. */
  get warnings(): string[] {
    const environment = this.#environment
    const ignored = Object.keys(environment).filter(name => environment[name] && UNSUPPORTED.test(name))
    return [
      ...ignored.map(name => `--resolve vault ignores ${name}`),
      ...(skipsVerify(environment) ? ["VAULT_SKIP_VERIFY is set: Vault's certificate is not verified"] : []),
    ]
  }

  /** Explains a failure to connect. */
  unreachable({ code, name }: NodeJS.ErrnoException): KonorError {
    const { HTTPS_PROXY, https_proxy: proxy = HTTPS_PROXY } = this.#environment
    const hint = proxy && this.url.protocol === 'https:' ? '. HTTPS_PROXY is ignored' : ''
    return unavailable(`cannot reach Vault at ${this.name} (${code ?? name})${hint}`)
  }

  /** Throws `KONOR_SECRET_UNAVAILABLE` if a file cannot be read. */
  async requestOptions(): Promise<RequestOptions> {
    const { VAULT_NAMESPACE } = this.#environment
    const headers = {
      'X-Vault-Request': 'true',
      ...(this.tokenSource && { 'X-Vault-Token': await this.#token() }),
      ...(VAULT_NAMESPACE ? { 'X-Vault-Namespace': VAULT_NAMESPACE } : {}),
    }
    const tls = this.url.protocol === 'https:' ? await this.#tlsOptions() : {}
    return { headers, agent: false, socketPath: this.#socketPath, ...tls }
  }

  async #tlsOptions(): Promise<RequestOptions> {
    const { VAULT_CLIENT_CERT, VAULT_TLS_SERVER_NAME: name } = this.#environment
    const options: RequestOptions = { ca: await this.#authorities() }
    if (VAULT_CLIENT_CERT) options.cert = await this.#fileOf('VAULT_CLIENT_CERT')
    if (VAULT_CLIENT_CERT) options.key = await this.#fileOf('VAULT_CLIENT_KEY')
    if (name) options.checkServerIdentity = (_host, certificate) => checkServerIdentity(name, certificate)
    if (name && isIP(name) === 0) options.servername = name
    if (skipsVerify(this.#environment)) options.rejectUnauthorized = false
    return options
  }

  /** Vault's own variables replace the default authorities. Those of OpenSSL add to them. */
  async #authorities(): Promise<string[] | undefined> {
    const { VAULT_CACERT, VAULT_CACERT_BYTES, VAULT_CAPATH } = this.#environment
    if (VAULT_CACERT) return [await this.#fileOf('VAULT_CACERT')]
    if (VAULT_CACERT_BYTES) return [VAULT_CACERT_BYTES]
    if (VAULT_CAPATH) {
      const found = await certificatesIn(await filesIn(VAULT_CAPATH))
      if (found.length === 0) throw unavailable('VAULT_CAPATH is not a readable folder with certificates')
      return found
    }
    const { SSL_CERT_FILE = '', SSL_CERT_DIR = '', NODE_EXTRA_CA_CERTS = '' } = this.#environment
    if (!SSL_CERT_FILE && !SSL_CERT_DIR) return undefined
    const listed = await Promise.all(SSL_CERT_DIR.split(':').map(filesIn))
    const added = await certificatesIn([SSL_CERT_FILE, NODE_EXTRA_CA_CERTS, ...listed.flat()])
    return [...rootCertificates, ...added]
  }

  async #token(): Promise<string> {
    const { VAULT_TOKEN = '' } = this.#environment
    const token = (this.tokenSource === 'file' ? await this.#fileOf('VAULT_TOKEN_FILE') : VAULT_TOKEN).trim()
    if (HEADER_VALUE.test(token)) return token
    throw unavailable('VAULT_TOKEN_FILE does not contain a token')
  }

  async #fileOf(variable: string): Promise<string> {
    try {
      const bytes = await readFile(this.#environment[variable] ?? '')
      return new TextDecoder(bytes[0] === 0xff ? 'utf-16le' : 'utf-8').decode(bytes)
    } catch (thrown) {
      throw unavailable(`cannot read ${variable} (${(thrown as NodeJS.ErrnoException).code})`)
    }
  }
}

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
export interface TokenInfo {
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
  async lookUpToken(signal: AbortSignal): Promise<TokenInfo | 'invalid'> {
    const response = await this.#send('GET', LOOKUP, signal)
    if (isInvalidToken(response)) return 'invalid'
    if ([401, 403, 404].includes(response.status)) return {}
    return (JSON.parse(this.#dataOf(response)) as TokenInfo | null) ?? {}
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

function unavailable(why: string, retryAfterMs = 0): KonorError {
  return new KonorError('KONOR_SECRET_UNAVAILABLE', why, { details: { retryAfterMs } })
}

function skipsVerify({ VAULT_SKIP_VERIFY = '' }: NodeJS.ProcessEnv): boolean {
  return /^(?:1|t|true)$/i.test(VAULT_SKIP_VERIFY)
}

function usage(need: string): KonorError {
  return new KonorError('KONOR_RUN_USAGE', `--resolve vault needs ${need}`)
}

async function filesIn(folder: string): Promise<string[]> {
  const names = await readdir(folder).catch(() => [])
  return names.slice(0, AUTHORITY_FILES_MAX).map(name => join(folder, name))
}

/** Skips what is missing or is no certificate, as OpenSSL does. */
async function certificatesIn(paths: readonly string[]): Promise<string[]> {
  const texts: string[] = []
  for (const path of paths) texts.push(await readFile(path, 'utf8').catch(() => ''))
  return texts.filter(text => text.includes('-----BEGIN CERTIFICATE-----'))
}
