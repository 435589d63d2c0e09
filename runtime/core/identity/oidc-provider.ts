import { createRemoteJWKSet, customFetch, errors, jwtVerify } from 'jose'
import * as client from 'openid-client'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Claims } from '../governance/claim-rules.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { outboundFetch } from '../../lib/ports/node/outbound-fetch.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { isUserName } from '../../../actors/domain/names.ts'
import type {
  IdentityProvider,
  OidcSettings,
  SignInState,
  TerminalClient,
  VerifiedToken,
} from './identity-provider.ts'

/** Allowed clock skew between the provider and central. */
export const CLOCK_SKEW_SECONDS = 60
/** Timeout for requests to the provider. */
export const TIMEOUT_SECONDS = 10
/**
 * How long the discovery document is cached. Signing keys are refreshed more often, and when a token names a new key.
 */
const DISCOVERY_TTL_MS = 60 * 60 * 1_000
/** Minimum interval between JWKS fetches for an unknown key, because any caller can forge such tokens. */
const JWKS_COOLDOWN_MS = 5_000
/** Retry interval while the provider is unreachable, regardless of how many requests wait. */
const DISCOVERY_RETRY_MS = 5_000

/** Error codes for a response that belongs to a different sign-in attempt. */
const MISMATCH_CODES = new Set(['OAUTH_INVALID_RESPONSE', 'OAUTH_JWT_CLAIM_COMPARISON_FAILED'])

interface Discovery {
  readonly config: client.Configuration
  readonly keys: ReturnType<typeof createRemoteJWKSet>
}

/** An OpenID Connect provider, discovered lazily from its issuer URL on first use. */
export class OidcProvider implements IdentityProvider {
  readonly name: string
  readonly #settings: OidcSettings
  readonly #clock: Clock
  readonly #keysPauseMs: number
  #discovery: Promise<Discovery> | undefined
  #rediscoverAtMs = 0

  constructor(settings: OidcSettings, clock: Clock, keysPauseMs = JWKS_COOLDOWN_MS) {
    this.#keysPauseMs = keysPauseMs
    this.#settings = settings
    this.#clock = clock
    this.name = settings.issuer.host
  }

  get terminal(): TerminalClient | undefined {
    const { issuer, scopes, clientSecret, cliClientId, cliClientSecret } = this.#settings
    const clientId = cliClientId ?? (clientSecret === undefined ? this.#settings.clientId : undefined)
    const published = cliClientSecret && { clientSecret: cliClientSecret() }
    return clientId === undefined ? undefined : { issuer: issuer.href, clientId, scopes, ...published }
  }

  async verify(token: string): Promise<VerifiedToken> {
    return userFromClaims(await this.#claimsOf(token), this.#settings.nameClaim)
  }

  async begin(returnTo: string): Promise<{ readonly url: string; readonly memory: SignInState }> {
    const { config } = await this.#cachedDiscovery()
    const verifier = client.randomPKCECodeVerifier()
    const memory = { state: client.randomState(), nonce: client.randomNonce(), verifier, returnTo }
    const url = client.buildAuthorizationUrl(config, {
      redirect_uri: returnTo,
      scope: this.#settings.scopes.join(' '),
      code_challenge: await client.calculatePKCECodeChallenge(verifier),
      code_challenge_method: 'S256',
      state: memory.state,
      nonce: memory.nonce,
    })
    return { url: url.href, memory }
  }

  async finish(answer: string, { state, nonce, verifier, returnTo }: SignInState): Promise<VerifiedToken> {
    const { config } = await this.#cachedDiscovery()
    const url = new URL(returnTo)
    url.search = answer
    try {
      const tokens = await client.authorizationCodeGrant(config, url, {
        pkceCodeVerifier: verifier,
        expectedState: state,
        expectedNonce: nonce,
        idTokenExpected: true,
      })
      const claims = await this.#claimsOf(tokens.id_token ?? '')
      // Providers may omit a scope's claims from the token and return them only from the UserInfo endpoint.
      const userInfo: Claims =
        config.serverMetadata().userinfo_endpoint === undefined
          ? {}
          : await client.fetchUserInfo(config, tokens.access_token, String(claims['sub']))
      return { ...userFromClaims({ ...userInfo, ...claims }, this.#settings.nameClaim), isComplete: true }
    } catch (thrown) {
      throw this.#classify(thrown)
    }
  }

  async #claimsOf(token: string): Promise<Claims> {
    const { config, keys } = await this.#cachedDiscovery()
    try {
      const { payload } = await jwtVerify(token, keys, {
        issuer: config.serverMetadata().issuer,
        audience: [...this.#settings.audiences],
        clockTolerance: CLOCK_SKEW_SECONDS,
        currentDate: new Date(this.#clock.wallMs()),
        requiredClaims: ['exp', 'iat', 'sub'],
      })
      return payload
    } catch (thrown) {
      throw this.#classify(thrown)
    }
  }

  #cachedDiscovery(): Promise<Discovery> {
    const nowMs = this.#clock.monotonicMs()
    if (this.#discovery === undefined || nowMs >= this.#rediscoverAtMs) {
      this.#rediscoverAtMs = nowMs + DISCOVERY_TTL_MS
      this.#discovery = this.#discover().catch((thrown: unknown) => {
        this.#rediscoverAtMs = this.#clock.monotonicMs() + DISCOVERY_RETRY_MS
        throw this.#unreachable(thrown)
      })
    }
    return this.#discovery
  }

  async #discover(): Promise<Discovery> {
    const { issuer, clientId, clientSecret } = this.#settings
    const isPlain = issuer.protocol === 'http:'
    const execute = isPlain ? [client.allowInsecureRequests] : []
    const found = await client.discovery(issuer, clientId, undefined, client.None(), {
      execute,
      [client.customFetch]: outboundFetch,
      timeout: TIMEOUT_SECONDS,
    })
    const metadata = found.serverMetadata()
    const { token_endpoint_auth_methods_supported: methods = ['client_secret_basic'] } = metadata
    const proof = methods.includes('client_secret_basic') ? basicProof : client.ClientSecretPost
    const config = new client.Configuration(
      metadata,
      clientId,
      // The client library validates the token first, and by default allows only half of this skew.
      { [client.clockTolerance]: CLOCK_SKEW_SECONDS },
      clientSecret === undefined ? client.None() : (...request) => proof(clientSecret())(...request),
    )
    config.timeout = TIMEOUT_SECONDS
    config[client.customFetch] = outboundFetch
    if (isPlain) client.allowInsecureRequests(config)
    if (metadata.jwks_uri === undefined) throw new TypeError('its discovery document has no jwks_uri')
    const keys = createRemoteJWKSet(new URL(metadata.jwks_uri), {
      timeoutDuration: TIMEOUT_SECONDS * 1_000,
      cooldownDuration: this.#keysPauseMs,
      [customFetch]: outboundFetch,
    })
    return { config, keys }
  }

  /**
   * Classifies an error as a bad token or an unavailable provider. Drops causes, because they contain tokens and
   * codes.
   */
  #classify(thrown: unknown): KonorError {
    if (thrown instanceof KonorError) return thrown
    if (thrown instanceof errors.JWTExpired) return refused('the token has expired')
    if (thrown instanceof errors.JWTClaimValidationFailed)
      return refused(`the ${thrown.claim} claim has an unexpected value`)
    if (thrown instanceof errors.JWKSNoMatchingKey)
      return refused(`the token was signed with a key that ${this.name} does not publish`)
    if (thrown instanceof errors.JWTInvalid || thrown instanceof errors.JWSInvalid)
      return refused('the token is malformed')
    if (thrown instanceof errors.JWSSignatureVerificationFailed)
      return refused('the token signature is invalid')
    if (thrown instanceof errors.JOSEAlgNotAllowed || thrown instanceof errors.JOSENotSupported)
      return refused('the token uses an unsupported signing algorithm')
    if (thrown instanceof client.AuthorizationResponseError)
      return refused(`${this.name} denied the sign-in (${thrown.error})`)
    if (thrown instanceof client.ResponseBodyError && thrown.error === 'invalid_client')
      return this.#unreachable(
        new Error('the client ID or secret is invalid (check --oidc-client-secret-file)'),
      )
    if (thrown instanceof client.ResponseBodyError)
      return refused(`${this.name} no longer accepts this sign-in (${thrown.error}): sign in again`)
    if (thrown instanceof client.ClientError && MISMATCH_CODES.has(thrown.code ?? ''))
      return refused('the response belongs to a different sign-in attempt: sign in again')
    return this.#unreachable(thrown)
  }

  #unreachable(thrown: unknown): KonorError {
    const why = failureReason(thrown)
    return new KonorError('KONOR_API_PROVIDER_AWAY', `cannot verify your identity with ${this.name}: ${why}`)
  }
}

/** Returns the innermost cause, because `ECONNREFUSED` is more useful than `fetch failed`. */
export function failureReason(thrown: unknown): string {
  let found = thrown
  while (found instanceof Error && found.cause instanceof Error) found = found.cause
  const { code, message } = found as { readonly code?: unknown; readonly message?: unknown }
  return String(code ?? message ?? 'unexpected response')
}

/** Extracts the user from verified claims. `nameClaim` selects the claim that holds the name. */
function userFromClaims(claims: Claims, nameClaim: string): VerifiedToken {
  const named = claims[nameClaim]
  if (named === undefined) {
    const has = Object.keys(claims).sort().join(', ')
    throw refused(
      `the token has no ${nameClaim} claim for the user name (found ${has}): check --oidc-name-claim`,
    )
  }
  if (typeof named !== 'string' || !isUserName(named))
    throw refused(
      `the ${nameClaim} claim is not a valid user name: expected at most 256 characters, without spaces or slashes`,
    )
  if (nameClaim === 'email' && claims['email_verified'] === false)
    throw refused('the identity provider has not verified the email address')
  const { iat, exp } = claims as { readonly iat: number; readonly exp: number }
  // Email addresses that differ only in case are the same user.
  const name = nameClaim === 'email' ? named.toLowerCase() : named
  return {
    name,
    ...subjectIn(claims, name),
    claims,
    ...omittedClaimsIn(claims),
    issuedAtMs: iat * 1_000,
    expiresAtMs: exp * 1_000,
  }
}

/**
 * Derives a stable ID that the provider never reassigns. Entra ID has a `sub` per application but only one `oid`. Some
 * providers put only the name in tokens for applications.
 */
function subjectIn({ iss, sub, oid = sub }: Claims, name: string): { readonly subject?: string } {
  if (typeof oid !== 'string' || oid.toLowerCase() === name.toLowerCase()) return {}
  const [provider, person] = [digestOf(String(iss)), digestOf([String(iss), oid])]
  return { subject: `${provider.slice(0, 16)}.${person.slice(0, 32)}` }
}

/**
 * For a user with more than about 200 groups, a token has a pointer to the groups (`_claim_names`) instead of the
 * list.
 */
function omittedClaimsIn(claims: Claims): { readonly untold?: readonly string[] } {
  const elsewhere = Object.keys((claims['_claim_names'] as object | undefined) ?? {})
  const hasGroups = [true, 'true'].includes(claims['hasgroups'] as boolean | string)
  const untold = [...elsewhere, ...(hasGroups ? ['groups'] : [])].filter(name => !Object.hasOwn(claims, name))
  return untold.length === 0 ? {} : { untold }
}

export function refused(why: string): KonorError {
  return new KonorError('KONOR_API_UNAUTHENTICATED', `authentication failed: ${why}`)
}

/** Like `ClientSecretBasic`, but leaves `-`, `.`, `_` and `~` as they are. Google does not decode them. */
function basicProof(secret: string): client.ClientAuth {
  return (_, { client_id: id }, __, headers) =>
    headers.set('authorization', `Basic ${btoa(`${encodeURIComponent(id)}:${encodeURIComponent(secret)}`)}`)
}
