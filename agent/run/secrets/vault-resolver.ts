import { readFile } from 'node:fs/promises'
import { request as requestHttp } from 'node:http'
import { request as requestHttps } from 'node:https'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { SecretResolver } from '../../sdk/konor-client.ts'

/** A response contains all fields of a secret. */
const RESPONSE_MAX_BYTES = 2 * 1024 * 1024
const REFERENCE = /^vault:\/\/(?<path>[^?#]+)(?:\?version=(?<version>[1-9]\d{0,8}))?#(?<field>.+)$/i
/** Besides 5xx: a timeout, a replica that is behind, a rate limit, and the two kinds of standby. */
const TEMPORARY_STATUSES: ReadonlySet<number> = new Set([408, 412, 429, 472, 473])
const HEADER_VALUE = /^[!-~]+$/

type Json = Readonly<Record<string, unknown>>

/**
 * Reads `vault://MOUNT/PATH[?version=N]#FIELD` from a KV engine of either version. Throws `KONOR_RUN_USAGE` if the
 * environment has no address or no token.
 */
export function vaultResolver(environment: NodeJS.ProcessEnv): SecretResolver {
  const vault = new VaultApi(environment)
  return async (reference, signal) => {
    const { segments, version, field } = parseReference(reference)
    // A token may read this endpoint for every mount in which it may read anything.
    const mount = await vault.read(`sys/internal/ui/mounts/${urlPath(segments)}`, signal)
    const mountSegments = String(mount['path']).split('/').filter(Boolean)
    const isKv = mount['type'] === 'kv' || mount['type'] === 'generic'
    if (!isKv || mountSegments.some((segment, at) => segment !== segments[at]))
      throw new Error('the path is not in a KV secrets engine')
    const rest = segments.slice(mountSegments.length)
    if (rest.length === 0) throw new Error('the path names a mount, not a secret')
    if (mapOf(mount['options'])['version'] !== '2') {
      if (version !== undefined) throw new Error('?version needs a KV engine of version 2')
      return fieldOf(await vault.read(urlPath(segments), signal), field)
    }
    const query = version === undefined ? '' : `?version=${version}`
    const secret = await vault
      .read(urlPath([...mountSegments, 'data', ...rest]) + query, signal)
      .catch((thrown: unknown) => {
        // A folder can be named `data`, so only a failed read shows that this is the path of Vault's API.
        if (rest[0] !== 'data' || thrown instanceof KonorError) throw thrown
        throw new Error(`write the path without data/, as for vault kv get. ${(thrown as Error).message}`)
      })
    return fieldOf(mapOf(secret['data']), field)
  }
}

function parseReference(reference: string): {
  segments: string[]
  version?: string | undefined
  field: string
} {
  const { path, version, field } = REFERENCE.exec(reference)?.groups ?? {}
  if (path === undefined || field === undefined)
    throw new Error('expected vault://MOUNT/PATH#FIELD or vault://MOUNT/PATH?version=N#FIELD')
  const segments = path.split('/').map(decodeURIComponent)
  if (segments.some(segment => /^\.{0,2}$|[/\\%\p{Cc}]/u.test(segment)))
    throw new Error('a part of the path is empty, is . or .., or contains a forbidden character')
  return { segments, version, field: decodeURIComponent(field) }
}

function urlPath(segments: readonly string[]): string {
  return segments.map(encodeURIComponent).join('/')
}

function fieldOf(secret: Json, field: string): string {
  const value = Object.hasOwn(secret, field) ? secret[field] : null
  if (value === null) throw new Error(`the secret has no field ${field}`)
  return typeof value === 'string' ? value : JSON.stringify(value)
}

function mapOf(value: unknown): Json {
  return typeof value === 'object' && value !== null ? (value as Json) : {}
}

function unavailable(why: string): KonorError {
  return new KonorError('KONOR_SECRET_UNAVAILABLE', why)
}

/** Vault's HTTP API. It never follows a redirect, and its errors never quote a response. */
class VaultApi {
  readonly #environment: NodeJS.ProcessEnv
  readonly #address: URL

  constructor(environment: NodeJS.ProcessEnv) {
    const { VAULT_ADDR = '', VAULT_TOKEN, VAULT_TOKEN_FILE, VAULT_NAMESPACE } = environment
    const usage = (need: string): KonorError =>
      new KonorError('KONOR_RUN_USAGE', `--resolve vault needs ${need}`)
    if (!/^https?:\/\/[^@?#]+$/i.test(VAULT_ADDR) || !URL.canParse(VAULT_ADDR))
      throw usage('VAULT_ADDR, such as https://vault.example.com:8200')
    if (!VAULT_TOKEN && !VAULT_TOKEN_FILE) throw usage('VAULT_TOKEN or VAULT_TOKEN_FILE')
    if (!VAULT_TOKEN_FILE && !HEADER_VALUE.test(VAULT_TOKEN?.trim() ?? ''))
      throw usage('a VAULT_TOKEN of printable ASCII characters')
    if (VAULT_NAMESPACE && !HEADER_VALUE.test(VAULT_NAMESPACE))
      throw usage('a VAULT_NAMESPACE of printable ASCII characters')
    this.#environment = environment
    this.#address = new URL(VAULT_ADDR.replace(/\/*$/, '/v1/'))
  }

  /** Returns the `data` of the response. */
  async read(path: string, signal: AbortSignal): Promise<Json> {
    const { status, body } = await this.#get(path, signal)
    const vault = `Vault at ${this.#address.origin}`
    if (status === 401 || status === 403)
      throw new Error('Vault denied access: check the mount, the token and its policy')
    if (status === 404) throw new Error('Vault has no such secret or version')
    if (status === 503) throw unavailable(`${vault} is sealed or unavailable (HTTP 503)`)
    if (status >= 300 && status < 400)
      throw unavailable(`${vault} responded with a redirect: set VAULT_ADDR to the active server`)
    if (status >= 500 || TEMPORARY_STATUSES.has(status))
      throw unavailable(`${vault} is overloaded or not ready (HTTP ${status})`)
    if (status !== 200) throw new Error(`${vault} responded with HTTP ${status}`)
    if (body === undefined) throw new Error(`the secret is larger than ${RESPONSE_MAX_BYTES / 1024} KiB`)
    try {
      return mapOf(mapOf(JSON.parse(body))['data'])
    } catch {
      throw unavailable(`${vault} did not respond with JSON`)
    }
  }

  /** `body` is absent if it exceeds the limit. */
  async #get(path: string, signal: AbortSignal): Promise<{ status: number; body?: string }> {
    const { VAULT_NAMESPACE, VAULT_CACERT } = this.#environment
    const headers = {
      'X-Vault-Token': await this.#token(),
      'X-Vault-Request': 'true',
      ...(VAULT_NAMESPACE ? { 'X-Vault-Namespace': VAULT_NAMESPACE } : {}),
    }
    const trust = VAULT_CACERT ? { ca: await this.#fileOf('VAULT_CACERT') } : {}
    const request = this.#address.protocol === 'https:' ? requestHttps : requestHttp
    return new Promise((resolve, reject) => {
      const fail = ({ code, name }: NodeJS.ErrnoException): void =>
        reject(unavailable(`cannot reach Vault at ${this.#address.origin} (${code ?? name})`))
      const sent = request(
        this.#address.href + path,
        { headers, signal, agent: false, ...trust },
        response => {
          const status = response.statusCode ?? 0
          const chunks: Buffer[] = []
          let sizeBytes = 0
          response.on('error', fail).on('data', (chunk: Buffer) => {
            chunks.push(chunk)
            if ((sizeBytes += chunk.length) <= RESPONSE_MAX_BYTES) return
            resolve({ status })
            response.destroy()
          })
          response.on('end', () => resolve({ status, body: Buffer.concat(chunks).toString() }))
        },
      )
      sent.on('error', fail).end()
    })
  }

  /** The file is read for each request, because Vault Agent replaces it. */
  async #token(): Promise<string> {
    const { VAULT_TOKEN = '', VAULT_TOKEN_FILE } = this.#environment
    const token = (VAULT_TOKEN_FILE ? await this.#fileOf('VAULT_TOKEN_FILE') : VAULT_TOKEN).trim()
    if (HEADER_VALUE.test(token)) return token
    throw unavailable('VAULT_TOKEN_FILE does not contain a token')
  }

  async #fileOf(variable: 'VAULT_TOKEN_FILE' | 'VAULT_CACERT'): Promise<string> {
    try {
      const bytes = await readFile(this.#environment[variable] ?? '')
      return new TextDecoder(bytes[0] === 0xff ? 'utf-16le' : 'utf-8').decode(bytes)
    } catch (thrown) {
      throw unavailable(`cannot read ${variable} (${(thrown as NodeJS.ErrnoException).code})`)
    }
  }
}
