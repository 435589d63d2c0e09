import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { exportJWK, generateKeyPair, type JWK, SignJWT } from 'jose'
import type { TeardownContext } from './teardown-context.test.kit.ts'

/** A token's claims other than its issuer, audience and timestamps. */
export type TestClaims = Readonly<Record<string, unknown>>

interface AuthorizationRequest {
  readonly challenge: string
  readonly nonce: string
  readonly redirect: string
  readonly claims: TestClaims
}

export const CLIENT = { clientId: 'konor', clientSecret: (): string => 'of-the-client' }
/** A public client without a secret. Its ID tokens contain all claims, and its refresh tokens are single-use. */
export const TERMINAL_CLIENT_ID = 'konor-cli'

/** Documented behaviour of real providers toward the CLI client. */
export interface Quirks {
  /** Entra ID backdates `iat`. */
  readonly backdatedMs?: number
  /** Entra ID rejects `prompt=consent` if users may not give consent. */
  readonly refusesConsent?: boolean
  /** Google requires this secret, and its device response has `verification_url`. */
  readonly googleSecret?: string
  /** Keycloak can require PKCE in the device flow. */
  readonly requiresDevicePkce?: boolean
  /** Keycloak advertises `offline_access`, but denies it to a user without that role. */
  readonly refusesOffline?: boolean
}

/**
 * An OIDC provider on loopback for one test. It signs tokens and signs browsers in as the user in `as`. Like a real
 * provider, it rejects a wrong PKCE verifier, a different redirect URI and a reused code.
 */
export class TestOidcProvider {
  /** The signed-in user. If undefined, the provider redirects with `access_denied`. */
  as: TestClaims | undefined
  /** How far the provider's clock runs ahead. */
  aheadMs = 0
  refreshes = 0
  quirks: Quirks = {}
  /** Parameters of the last browser or device authorization request. */
  lastRequest = new URLSearchParams()
  /** The currently valid refresh tokens. */
  readonly refreshTokens = new Map<string, TestClaims>()
  readonly #codes = new Map<string, AuthorizationRequest>()
  readonly #claimsByAccessToken = new Map<string, TestClaims>()
  #keys: readonly JWK[] = []
  #sign: (claims: TestClaims) => Promise<string> = async () => ''
  #url = ''
  #made = 0

  static async start(t: TeardownContext): Promise<TestOidcProvider> {
    const provider = new TestOidcProvider()
    const server = createServer((request, response) => void provider.#handle(request, response))
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    provider.#url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    await provider.rotate()
    t.teardown(() => {
      server.closeAllConnections()
      server.close()
    })
    return provider
  }

  get issuer(): string {
    return this.#url
  }

  /** Switches to a new signing key and stops publishing the old one. */
  async rotate(): Promise<void> {
    const { publicKey, privateKey } = await generateKeyPair('ES256')
    const kid = `k${++this.#made}`
    this.#keys = [{ ...(await exportJWK(publicKey)), kid, use: 'sig', alg: 'ES256' }]
    this.#sign = claims => new SignJWT(claims).setProtectedHeader({ alg: 'ES256', kid }).sign(privateKey)
  }

  /** Signs a token for the client, valid for an hour from `atMs`. `claims` override the defaults. */
  async token(claims: TestClaims, atMs: number): Promise<string> {
    const iat = Math.floor(atMs / 1_000)
    return this.#sign({ iss: this.#url, aud: CLIENT.clientId, iat, exp: iat + 3_600, ...claims })
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(request.url ?? '/', this.#url)
    if (url.pathname === '/authorize') {
      response.writeHead(302, { location: this.#authorize(url.searchParams) }).end()
      return
    }
    const [status, body] = await this.#bodyFor(url.pathname, request)
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  }

  async #bodyFor(path: string, request: IncomingMessage): Promise<readonly [number, unknown]> {
    if (path === '/.well-known/openid-configuration') return [200, this.#description()]
    if (path === '/keys') return [200, { keys: this.#keys }]
    const form = new URLSearchParams(await text(request))
    if (path === '/token') return this.#exchange(request, form)
    if (path === '/revoke') return [200, { wasKnown: this.refreshTokens.delete(form.get('token') ?? '') }]
    if (path === '/device') return this.#beginDevice(form)
    const known = this.#claimsByAccessToken.get(request.headers.authorization?.replace('Bearer ', '') ?? '')
    return path === '/userinfo' && known !== undefined ? [200, known] : [404, { error: 'not_found' }]
  }

  #beginDevice(form: URLSearchParams): readonly [number, unknown] {
    this.lastRequest = form
    if (this.quirks.requiresDevicePkce && !form.has('code_challenge'))
      return [400, { error: 'invalid_request' }]
    const field = this.quirks.googleSecret === undefined ? 'verification_uri' : 'verification_url'
    const device = { device_code: 'device', user_code: 'ABCD', expires_in: 600, interval: 0.05 }
    return [200, { ...device, [field]: `${this.#url}/confirm` }]
  }

  #refusalByQuirk(form: URLSearchParams): string | undefined {
    const { googleSecret, requiresDevicePkce, refusesOffline } = this.quirks
    if (googleSecret !== undefined && form.get('client_secret') !== googleSecret) return 'invalid_request'
    const isProved = challengeOf(form) === this.lastRequest.get('code_challenge')
    if (requiresDevicePkce && form.has('device_code') && !isProved) return 'invalid_grant'
    return refusesOffline && this.lastRequest.get('scope')?.includes('offline_access')
      ? 'not_allowed'
      : undefined
  }

  #description(): object {
    return {
      issuer: this.#url,
      authorization_endpoint: `${this.#url}/authorize`,
      token_endpoint: `${this.#url}/token`,
      userinfo_endpoint: `${this.#url}/userinfo`,
      device_authorization_endpoint: `${this.#url}/device`,
      revocation_endpoint: `${this.#url}/revoke`,
      jwks_uri: `${this.#url}/keys`,
      scopes_supported: ['openid', 'offline_access'],
      response_types_supported: ['code'],
      subject_types_supported: ['public'],
      id_token_signing_alg_values_supported: ['ES256'],
      code_challenge_methods_supported: ['S256'],
    }
  }

  #authorize(authRequest: URLSearchParams): string {
    const redirect = new URL(authRequest.get('redirect_uri') ?? '')
    redirect.searchParams.set('state', authRequest.get('state') ?? '')
    this.lastRequest = authRequest
    if (this.as === undefined || (this.quirks.refusesConsent && authRequest.has('prompt'))) {
      redirect.searchParams.set('error', 'access_denied')
      return redirect.href
    }
    const code = `code-${++this.#made}`
    this.#codes.set(code, {
      challenge: authRequest.get('code_challenge') ?? '',
      nonce: authRequest.get('nonce') ?? '',
      redirect: authRequest.get('redirect_uri') ?? '',
      claims: this.as,
    })
    redirect.searchParams.set('code', code)
    return redirect.href
  }

  async #forTerminal(
    claims: TestClaims | undefined,
    error: string,
    nonce?: string,
  ): Promise<readonly [number, unknown]> {
    if (claims === undefined) return [400, { error }]
    const refresh = `refresh-${++this.#made}`
    this.refreshTokens.set(refresh, claims)
    const iat = Math.floor((Date.now() - (this.quirks.backdatedMs ?? 0)) / 1_000)
    const idToken = await this.token({ iat, ...claims, aud: TERMINAL_CLIENT_ID, nonce }, Date.now())
    return [200, { access_token: 'unused', token_type: 'Bearer', id_token: idToken, refresh_token: refresh }]
  }

  async #exchange(request: IncomingMessage, form: URLSearchParams): Promise<readonly [number, unknown]> {
    const error = this.#refusalByQuirk(form)
    if (error !== undefined) return [400, { error }]
    if (form.has('device_code')) return this.#forTerminal(this.as, 'access_denied')
    const refresh = form.get('refresh_token')
    if (refresh !== null) {
      const claims = this.refreshTokens.get(refresh)
      this.refreshTokens.delete(refresh)
      this.refreshes++
      return this.#forTerminal(claims, 'invalid_grant')
    }
    const code = form.get('code') ?? ''
    const authRequest = this.#codes.get(code)
    this.#codes.delete(code)
    const proof = atob(request.headers.authorization?.replace('Basic ', '') ?? '')
    const isTerminal = form.get('client_id') === TERMINAL_CLIENT_ID
    // Google does not decode characters that need no encoding.
    if (/%(2D|2E|5F)/.test(proof)) return [401, { error: 'invalid_client' }]
    if (!isTerminal && decodeURIComponent(proof) !== `${CLIENT.clientId}:${CLIENT.clientSecret()}`)
      return [401, { error: 'invalid_client' }]
    if (authRequest?.challenge !== challengeOf(form) || authRequest.redirect !== form.get('redirect_uri'))
      return [400, { error: 'invalid_grant' }]
    if (isTerminal) return this.#forTerminal(authRequest.claims, '', authRequest.nonce)
    const access = `access-${++this.#made}`
    this.#claimsByAccessToken.set(access, authRequest.claims)
    // Like many providers, put only `sub` in the ID token. The client fetches other claims from userinfo.
    const { sub } = authRequest.claims
    const nowMs = Date.now() + this.aheadMs
    const idToken = await this.token({ sub, nonce: authRequest.nonce, nbf: Math.floor(nowMs / 1_000) }, nowMs)
    return [200, { access_token: access, token_type: 'Bearer', expires_in: 3_600, id_token: idToken }]
  }
}

function challengeOf(form: URLSearchParams): string {
  return createHash('sha256')
    .update(form.get('code_verifier') ?? '')
    .digest('base64url')
}
