import * as client from 'openid-client'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { TerminalClient } from './identity-provider.ts'
import { CLOCK_SKEW_SECONDS, reasonOf, TIMEOUT_SECONDS } from './oidc-provider.ts'

/** What a provider gave a terminal. */
export interface Tokens {
  /** The ID token, which is what central takes. Some providers leave it out when they refresh. */
  readonly token: string | undefined
  /** How long that is good from now, by the provider's own clock. */
  readonly lifeMs: number
  readonly refreshToken: string | undefined
}

/** A sign-in that waits for a person. */
export interface DeviceSignIn {
  readonly url: string
  readonly code: string
  finish(signal: AbortSignal): Promise<Tokens>
}

export interface BrowserSignIn {
  readonly url: string
  readonly state: string
  /** @param answer The query that the browser came back with. */
  finish(answer: string): Promise<Tokens>
}

/** What to do about the refusals that a person can mend. */
const ADVICE: Readonly<Record<string, string>> = {
  access_denied: 'the sign-in was declined there',
  expired_token: 'the code was not entered in time',
  invalid_client: 'it knows no client of this id without a secret; see --oidc-cli-client-id of central',
  invalid_grant: 'the sign-in has ended there',
  unauthorized_client: 'this client may not sign in this way; try the other of --device and --browser',
}

/**
 * A provider as a terminal sees it: a public client with the device flow (RFC 8628) or PKCE on loopback (RFC 8252).
 * All methods throw `KONOR_CLI_LOGIN` when the provider refuses, and `KONOR_API_PROVIDER_AWAY` when it does not answer.
 */
export class TerminalSignIn {
  readonly #config: client.Configuration
  readonly #host: string
  readonly #scope: string

  private constructor(config: client.Configuration, { issuer, scopes }: TerminalClient) {
    this.#config = config
    this.#host = new URL(issuer).host
    // Providers that do not list this scope refuse it, or refresh without it.
    const offline = config.serverMetadata().scopes_supported?.filter(one => one === 'offline_access') ?? []
    this.#scope = [...new Set([...scopes, ...offline])].join(' ')
  }

  static async discover(terminal: TerminalClient): Promise<TerminalSignIn> {
    const issuer = new URL(terminal.issuer)
    const config = await asking(issuer.host, () =>
      client.discovery(
        issuer,
        terminal.clientId,
        { [client.clockTolerance]: CLOCK_SKEW_SECONDS },
        client.None(),
        {
          execute: issuer.protocol === 'http:' ? [client.allowInsecureRequests] : [],
          timeout: TIMEOUT_SECONDS,
        },
      ),
    )
    return new TerminalSignIn(config, terminal)
  }

  get hasDeviceFlow(): boolean {
    return this.#config.serverMetadata().device_authorization_endpoint !== undefined
  }

  async byDevice(): Promise<DeviceSignIn> {
    const begun = await asking(this.#host, () =>
      client.initiateDeviceAuthorization(this.#config, { scope: this.#scope }),
    )
    return {
      url: begun.verification_uri_complete ?? begun.verification_uri,
      code: begun.user_code,
      finish: signal =>
        this.#tokens(() => client.pollDeviceAuthorizationGrant(this.#config, begun, undefined, { signal })),
    }
  }

  async byBrowser(returnTo: string): Promise<BrowserSignIn> {
    const [verifier, state, nonce] = [
      client.randomPKCECodeVerifier(),
      client.randomState(),
      client.randomNonce(),
    ]
    const url = await asking(this.#host, async () =>
      client.buildAuthorizationUrl(this.#config, {
        redirect_uri: returnTo,
        scope: this.#scope,
        code_challenge: await client.calculatePKCECodeChallenge(verifier),
        code_challenge_method: 'S256',
        state,
        nonce,
        // OpenID Connect Core, section 11: without consent a provider must ignore this scope.
        ...(this.#scope.includes('offline_access') ? { prompt: 'consent' } : {}),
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

  /** False where the provider has no way to. */
  async revoke(refreshToken: string): Promise<boolean> {
    if (this.#config.serverMetadata().revocation_endpoint === undefined) return false
    await asking(this.#host, () =>
      client.tokenRevocation(this.#config, refreshToken, { token_type_hint: 'refresh_token' }),
    )
    return true
  }

  async #tokens(
    grant: () => Promise<client.TokenEndpointResponse & client.TokenEndpointResponseHelpers>,
  ): Promise<Tokens> {
    const answer = await asking(this.#host, grant)
    const { exp = 0, iat = 0 } = answer.claims() ?? {}
    return { token: answer.id_token, lifeMs: (exp - iat) * 1_000, refreshToken: answer.refresh_token }
  }
}

/** Causes are dropped, and so are the provider's own descriptions: they may hold tokens and codes. */
async function asking<Answer>(host: string, ask: () => Promise<Answer>): Promise<Answer> {
  try {
    return await ask()
  } catch (thrown) {
    const error = refusalIn(thrown)
    if (error === undefined)
      throw new KonorError('KONOR_API_PROVIDER_AWAY', `${host} cannot sign you in now: ${reasonOf(thrown)}`)
    const advice = Object.hasOwn(ADVICE, error) ? `: ${ADVICE[error]}` : ''
    throw new KonorError('KONOR_CLI_LOGIN', `${host} refused (${error})${advice}`)
  }
}

function refusalIn(thrown: unknown): string | undefined {
  if (thrown instanceof client.WWWAuthenticateChallengeError) return 'invalid_client'
  const isRefusal =
    thrown instanceof client.AuthorizationResponseError ||
    (thrown instanceof client.ResponseBodyError && thrown.status !== 429)
  if (!isRefusal) return undefined
  return /^[a-z_]{1,40}$/.test(thrown.error) ? thrown.error : 'no reason'
}
