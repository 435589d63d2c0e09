import * as client from 'openid-client'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { outboundFetch } from '../../lib/ports/node/outbound-fetch.ts'
import type { TerminalClient } from './identity-provider.ts'
import { CLOCK_SKEW_SECONDS, failureReason, TIMEOUT_SECONDS } from './oidc-provider.ts'

/** The tokens that a provider issued to a terminal. */
export interface Tokens {
  /** The ID token, which central accepts. Some providers omit it on refresh. */
  readonly token: string | undefined
  /** Remaining lifetime of the ID token. */
  readonly lifeMs: number
  readonly refreshToken: string | undefined
}

/** A device flow sign-in that waits for the user. */
export interface DeviceSignIn {
  readonly url: string
  readonly code: string
  finish(signal: AbortSignal): Promise<Tokens>
}

export interface BrowserSignIn {
  readonly url: string
  readonly state: string
  /** @param answer The query string of the redirect. */
  finish(answer: string): Promise<Tokens>
}

export interface TerminalSignInOptions {
  /** If false, does not request `offline_access`, even if the provider supports it. */
  readonly offlineAccess?: boolean | undefined
  /**
   * Sends `prompt=consent`. Some providers require it for a refresh token. Entra ID then requires an admin's approval.
   */
  readonly consent?: boolean | undefined
}

const OFFLINE = 'offline_access'

/** Advice for the OAuth errors that a user can fix. */
const ADVICE: Readonly<Record<string, string>> = {
  access_denied: 'the sign-in was declined at the identity provider',
  expired_token: 'the code expired before it was entered',
  invalid_client:
    "the client is not accepted for this sign-in method. Switch between --device and --browser, or check central's --oidc-cli-client-id and --oidc-cli-client-secret-file",
  invalid_request: 'if the client has a secret, start central with --oidc-cli-client-secret-file',
  invalid_scope: "a requested scope is not allowed. Check central's --oidc-scope",
  invalid_grant: 'the session at the identity provider has ended',
  not_allowed: 'this user or client is not allowed to use offline tokens',
  unauthorized_client:
    'the client is not allowed to use this sign-in method. Switch between --device and --browser',
}

/**
 * Signs in from a terminal as a public client, with the device flow (RFC 8628) or PKCE on loopback (RFC 8252). All
 * methods throw `KONOR_CLI_LOGIN` if the provider denies the request, and `KONOR_API_PROVIDER_AWAY` if it does not
 * respond.
 */
export class TerminalSignIn {
  readonly #config: client.Configuration
  readonly #host: string
  readonly #scopes: readonly string[]
  readonly #consent: boolean
  readonly #clock: Clock
  /** The `Date` header of the last response. */
  #providerTimeMs = Number.NaN

  private constructor(
    config: client.Configuration,
    terminal: TerminalClient,
    clock: Clock,
    choices: TerminalSignInOptions,
  ) {
    const { offlineAccess = true, consent = false } = choices
    this.#config = config
    this.#host = new URL(terminal.issuer).host
    this.#clock = clock
    this.#consent = consent
    // Providers that do not list this scope either reject it or issue refresh tokens without it.
    const offline = config.serverMetadata().scopes_supported?.filter(one => one === OFFLINE) ?? []
    this.#scopes = [...new Set([...terminal.scopes, ...offline])].filter(
      one => offlineAccess || one !== OFFLINE,
    )
    config[client.customFetch] = (url, init) => this.#fetch(url, init)
  }

  static async discover(
    terminal: TerminalClient,
    clock: Clock,
    choices: TerminalSignInOptions = {},
  ): Promise<TerminalSignIn> {
    const { clientId, clientSecret } = terminal
    const issuer = new URL(terminal.issuer)
    const config = await callProvider(issuer.host, () =>
      client.discovery(
        issuer,
        clientId,
        { [client.clockTolerance]: CLOCK_SKEW_SECONDS },
        clientSecret === undefined ? client.None() : client.ClientSecretPost(clientSecret),
        {
          execute: issuer.protocol === 'http:' ? [client.allowInsecureRequests] : [],
          timeout: TIMEOUT_SECONDS,
          [client.customFetch]: outboundFetch,
        },
      ),
    )
    return new TerminalSignIn(config, terminal, clock, choices)
  }

  get hasDeviceFlow(): boolean {
    return this.#config.serverMetadata().device_authorization_endpoint !== undefined
  }

  get requestsOfflineAccess(): boolean {
    return this.#scopes.includes(OFFLINE)
  }

  /** RFC 8628 has no PKCE, so it is added only if the provider rejects a request without it, as Keycloak can. */
  async byDevice(): Promise<DeviceSignIn> {
    try {
      return await this.#byDevice({}, {})
    } catch (thrown) {
      if (oauthErrorOf(thrown) !== 'invalid_request') throw thrown
      const verifier = client.randomPKCECodeVerifier()
      const challenge = await client.calculatePKCECodeChallenge(verifier)
      return this.#byDevice(
        { code_challenge: challenge, code_challenge_method: 'S256' },
        { code_verifier: verifier },
      )
    }
  }

  async #byDevice(challenge: Record<string, string>, proof: Record<string, string>): Promise<DeviceSignIn> {
    const authorization = await callProvider(this.#host, () =>
      client.initiateDeviceAuthorization(this.#config, { scope: this.#scopes.join(' '), ...challenge }),
    )
    return {
      url: authorization.verification_uri_complete ?? authorization.verification_uri,
      code: authorization.user_code,
      finish: signal =>
        this.#tokens(() =>
          client.pollDeviceAuthorizationGrant(this.#config, authorization, proof, { signal }),
        ),
    }
  }

  async byBrowser(returnTo: string): Promise<BrowserSignIn> {
    const [verifier, state, nonce] = [
      client.randomPKCECodeVerifier(),
      client.randomState(),
      client.randomNonce(),
    ]
    const url = await callProvider(this.#host, async () =>
      client.buildAuthorizationUrl(this.#config, {
        redirect_uri: returnTo,
        scope: this.#scopes.join(' '),
        code_challenge: await client.calculatePKCECodeChallenge(verifier),
        code_challenge_method: 'S256',
        state,
        nonce,
        ...(this.#consent ? { prompt: 'consent' } : {}),
      }),
    )
    const checks = { pkceCodeVerifier: verifier, expectedState: state, expectedNonce: nonce }
    const finish = (answer: string): Promise<Tokens> =>
      this.#tokens(() => client.authorizationCodeGrant(this.#config, new URL(`${returnTo}${answer}`), checks))
    return { url: url.href, state, finish }
  }

  refresh(refreshToken: string): Promise<Tokens> {
    return this.#tokens(() => client.refreshTokenGrant(this.#config, refreshToken))
  }

  /** Returns false if the provider has no revocation endpoint. */
  async revoke(refreshToken: string): Promise<boolean> {
    if (this.#config.serverMetadata().revocation_endpoint === undefined) return false
    await callProvider(this.#host, () =>
      client.tokenRevocation(this.#config, refreshToken, { token_type_hint: 'refresh_token' }),
    )
    return true
  }

  async #tokens(
    grant: () => Promise<client.TokenEndpointResponse & client.TokenEndpointResponseHelpers>,
  ): Promise<Tokens> {
    const answer = await callProvider(this.#host, grant)
    const { exp = 0, iat = 0 } = answer.claims() ?? {}
    // Entra ID backdates `iat` by five minutes, so use the latest known time as the current time.
    const times = [this.#providerTimeMs, this.#clock.wallMs()].filter(timeMs => timeMs < exp * 1_000)
    const lifeMs = exp * 1_000 - Math.max(iat * 1_000, ...times)
    return { token: answer.id_token, lifeMs, refreshToken: answer.refresh_token }
  }

  async #fetch(url: string, init: object): Promise<Response> {
    const response = await outboundFetch(url, init)
    this.#providerTimeMs = Date.parse(response.headers.get('date') ?? '')
    const { device_authorization_endpoint: device = '' } = this.#config.serverMetadata()
    if (!response.ok || url !== URL.parse(device)?.href) return response
    // Google names this field `verification_url`.
    const body = (await response.json()) as Readonly<Record<string, unknown>>
    return Response.json({ verification_uri: body['verification_url'], ...body })
  }
}

/** Returns the provider's OAuth error code from an error that `TerminalSignIn` threw. */
export function oauthErrorOf(thrown: unknown): unknown {
  return thrown instanceof KonorError ? thrown.details['error'] : undefined
}

/** Drops causes and the provider's error descriptions, because they may contain tokens and codes. */
async function callProvider<Answer>(host: string, call: () => Promise<Answer>): Promise<Answer> {
  try {
    return await call()
  } catch (thrown) {
    const error = oauthErrorCodeOf(thrown)
    if (error === undefined)
      throw new KonorError('KONOR_API_PROVIDER_AWAY', `cannot sign in at ${host}: ${failureReason(thrown)}`)
    const advice = Object.hasOwn(ADVICE, error) ? `: ${ADVICE[error]}` : ''
    throw new KonorError('KONOR_CLI_LOGIN', `${host} denied the sign-in (${error})${advice}`, {
      details: { error },
    })
  }
}

function oauthErrorCodeOf(thrown: unknown): string | undefined {
  if (thrown instanceof client.WWWAuthenticateChallengeError) return 'invalid_client'
  const isRefusal =
    thrown instanceof client.AuthorizationResponseError ||
    (thrown instanceof client.ResponseBodyError && thrown.status !== 429)
  if (!isRefusal) return undefined
  return /^[a-z_]{1,40}$/.test(thrown.error) ? thrown.error : 'no reason'
}
