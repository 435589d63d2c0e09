import { createRemoteJWKSet, customFetch, errors, jwtVerify } from 'jose'
import * as client from 'openid-client'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Claims } from '../governance/claim-rules.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { outboundFetch } from '../../lib/ports/node/outbound-fetch.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { isPersonName } from '../../../actors/vocabulary/names.ts'
import type {
  IdentityProvider,
  OidcSettings,
  SignInMemory,
  TerminalClient,
  VerifiedToken,
} from './identity-provider.ts'

/** How far the clocks of provider and central may be apart. */
export const CLOCK_SKEW_SECONDS = 60
/** How long the provider may take to answer. */
export const TIMEOUT_SECONDS = 10
/** How long its description is believed; its keys are looked up more often, and when a token names a new one. */
const DESCRIPTION_MS = 60 * 60 * 1_000
/** Keys are looked up for a token whose key is not known, so often at most: anybody can make such tokens. */
const KEYS_PAUSE_MS = 5_000
/** While it is away it is asked so often, whatever number of requests wait for it. */
const AWAY_MS = 5_000

/** What is said of an answer that belongs to another question than this browser's. */
const OF_ANOTHER = new Set(['OAUTH_INVALID_RESPONSE', 'OAUTH_JWT_CLAIM_COMPARISON_FAILED'])

interface Described {
  readonly config: client.Configuration
  readonly keys: ReturnType<typeof createRemoteJWKSet>
}

/** An OpenID Connect provider, found by its issuer. Nothing is asked of it before somebody comes with a token. */
export class OidcProvider implements IdentityProvider {
  readonly name: string
  readonly #settings: OidcSettings
  readonly #clock: Clock
  readonly #keysPauseMs: number
  #described: Promise<Described> | undefined
  #askAgainMs = 0

  constructor(settings: OidcSettings, clock: Clock, keysPauseMs = KEYS_PAUSE_MS) {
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
    return personIn(await this.#claimsOf(token), this.#settings.nameClaim)
  }

  async begin(returnTo: string): Promise<{ readonly url: string; readonly memory: SignInMemory }> {
    const { config } = await this.#describe()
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

  async finish(answer: string, { state, nonce, verifier, returnTo }: SignInMemory): Promise<VerifiedToken> {
    const { config } = await this.#describe()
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
      // Providers may keep what a scope asks for out of the token, and tell it only here.
      const told: Claims =
        config.serverMetadata().userinfo_endpoint === undefined
          ? {}
          : await client.fetchUserInfo(config, tokens.access_token, String(claims['sub']))
      return { ...personIn({ ...told, ...claims }, this.#settings.nameClaim), isComplete: true }
    } catch (thrown) {
      throw this.#understood(thrown)
    }
  }

  async #claimsOf(token: string): Promise<Claims> {
    const { config, keys } = await this.#describe()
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
      throw this.#understood(thrown)
    }
  }

  #describe(): Promise<Described> {
    const nowMs = this.#clock.monotonicMs()
    if (this.#described === undefined || nowMs >= this.#askAgainMs) {
      this.#askAgainMs = nowMs + DESCRIPTION_MS
      this.#described = this.#discover().catch((thrown: unknown) => {
        this.#askAgainMs = this.#clock.monotonicMs() + AWAY_MS
        throw this.#away(thrown)
      })
    }
    return this.#described
  }

  async #discover(): Promise<Described> {
    const { issuer, clientId, clientSecret } = this.#settings
    const isPlain = issuer.protocol === 'http:'
    const execute = isPlain ? [client.allowInsecureRequests] : []
    const found = await client.discovery(issuer, clientId, undefined, client.None(), {
      execute,
      [client.customFetch]: outboundFetch,
      timeout: TIMEOUT_SECONDS,
    })
    const described = found.serverMetadata()
    const { token_endpoint_auth_methods_supported: methods = ['client_secret_basic'] } = described
    const proof = methods.includes('client_secret_basic') ? client.ClientSecretBasic : client.ClientSecretPost
    const config = new client.Configuration(
      described,
      clientId,
      // The client looks at the token by itself, before it is verified here, and would allow half of that.
      { [client.clockTolerance]: CLOCK_SKEW_SECONDS },
      clientSecret === undefined ? client.None() : (...request) => proof(clientSecret())(...request),
    )
    config.timeout = TIMEOUT_SECONDS
    config[client.customFetch] = outboundFetch
    if (isPlain) client.allowInsecureRequests(config)
    if (described.jwks_uri === undefined) throw new TypeError('its discovery document has no jwks_uri')
    const keys = createRemoteJWKSet(new URL(described.jwks_uri), {
      timeoutDuration: TIMEOUT_SECONDS * 1_000,
      cooldownDuration: this.#keysPauseMs,
      [customFetch]: outboundFetch,
    })
    return { config, keys }
  }

  /** Whether the token is at fault, or the provider. Causes are dropped: they hold tokens and codes. */
  #understood(thrown: unknown): KonorError {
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
      return this.#away(new Error('the client ID or secret is invalid (check --oidc-client-secret-file)'))
    if (thrown instanceof client.ResponseBodyError)
      return refused(`${this.name} no longer accepts this sign-in (${thrown.error}): sign in again`)
    if (thrown instanceof client.ClientError && OF_ANOTHER.has(thrown.code ?? ''))
      return refused('the response belongs to a different sign-in attempt: sign in again')
    return this.#away(thrown)
  }

  #away(thrown: unknown): KonorError {
    const why = reasonOf(thrown)
    return new KonorError('KONOR_API_PROVIDER_AWAY', `cannot verify your identity with ${this.name}: ${why}`)
  }
}

/** The innermost word on it: `ECONNREFUSED` says more than `fetch failed`. */
export function reasonOf(thrown: unknown): string {
  let found = thrown
  while (found instanceof Error && found.cause instanceof Error) found = found.cause
  const { code, message } = found as { readonly code?: unknown; readonly message?: unknown }
  return String(code ?? message ?? 'unexpected response')
}

/** Whom verified claims are about. `nameClaim` says which of them is their name. */
function personIn(claims: Claims, nameClaim: string): VerifiedToken {
  const named = claims[nameClaim]
  if (named === undefined) {
    const has = Object.keys(claims).sort().join(', ')
    throw refused(
      `the token has no ${nameClaim} claim for the user name (found ${has}): check --oidc-name-claim`,
    )
  }
  if (typeof named !== 'string' || !isPersonName(named))
    throw refused(
      `the ${nameClaim} claim is not a valid user name: expected at most 256 characters, without spaces or slashes`,
    )
  if (nameClaim === 'email' && claims['email_verified'] === false)
    throw refused('the identity provider has not verified the email address')
  const { iat, exp } = claims as { readonly iat: number; readonly exp: number }
  // Addresses are written in many ways, and mean one person.
  const name = nameClaim === 'email' ? named.toLowerCase() : named
  return {
    name,
    ...subjectIn(claims, name),
    claims,
    ...untoldIn(claims),
    issuedAtMs: iat * 1_000,
    expiresAtMs: exp * 1_000,
  }
}

/**
 * What the provider never gives to anybody else. Entra ID has another `sub` for each application, and one `oid`. Some
 * tell in tokens for programs nothing but the name.
 */
function subjectIn({ iss, sub, oid = sub }: Claims, name: string): { readonly subject?: string } {
  if (typeof oid !== 'string' || oid.toLowerCase() === name.toLowerCase()) return {}
  const [provider, person] = [digestOf(String(iss)), digestOf([String(iss), oid])]
  return { subject: `${provider.slice(0, 16)}.${person.slice(0, 32)}` }
}

/**
 * Of somebody with more than some 200 groups a token says where they could be asked for, and no group (`_claim_names`).
 */
function untoldIn(claims: Claims): { readonly untold?: readonly string[] } {
  const elsewhere = Object.keys((claims['_claim_names'] as object | undefined) ?? {})
  const hasGroups = [true, 'true'].includes(claims['hasgroups'] as boolean | string)
  const untold = [...elsewhere, ...(hasGroups ? ['groups'] : [])].filter(name => !Object.hasOwn(claims, name))
  return untold.length === 0 ? {} : { untold }
}

export function refused(why: string): KonorError {
  return new KonorError('KONOR_API_UNAUTHENTICATED', `authentication failed: ${why}`)
}
