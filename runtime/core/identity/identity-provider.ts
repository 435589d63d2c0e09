import type { Claims } from '../governance/claim-rules.ts'

/** A token whose signature, issuer, audience and validity period were verified. */
export interface VerifiedToken {
  /** The user's name in this cluster, such as `ana@example.com`. */
  readonly name: string
  /**
   * `PROVIDER.PERSON`, both digests. Distinguishes this user from a later one with the same name. Omitted if the token
   * has no stable ID.
   */
  readonly subject?: string
  readonly claims: Claims
  readonly issuedAtMs: number
  readonly expiresAtMs: number
  /** Set if all claims were requested from the provider. A token may omit claims that the UserInfo endpoint returns. */
  readonly isComplete?: true
  /** Claims that the provider has but omitted, as Entra ID does for users with many groups. */
  readonly untold?: readonly string[]
}

/** State that a browser stores, encrypted, until it returns from the provider. */
export interface SignInState {
  readonly state: string
  readonly nonce: string
  readonly verifier: string
  /** The redirect URI. */
  readonly returnTo: string
}

/** The settings that `konor login` needs to sign a user in. None of them is secret. */
export interface TerminalClient {
  readonly issuer: string
  readonly clientId: string
  readonly scopes: readonly string[]
  /** Google requires one from installed applications too, and does not treat it as confidential. */
  readonly clientSecret?: string | undefined
}

/** An OpenID Connect provider. */
export interface IdentityProvider {
  /** The provider's host name, for display. */
  readonly name: string
  /** Undefined if the only client is confidential, because a terminal cannot protect a secret. */
  readonly terminal?: TerminalClient | undefined
  /** Throws `KONOR_API_UNAUTHENTICATED` with the reason, or `KONOR_API_PROVIDER_AWAY`. */
  verify(token: string): Promise<VerifiedToken>
  /** Starts a browser sign-in and returns the authorization URL. */
  begin(returnTo: string): Promise<{ readonly url: string; readonly memory: SignInState }>
  /** Completes a browser sign-in. `answer` is the query string of the redirect. Throws like `verify`. */
  finish(answer: string, memory: SignInState): Promise<VerifiedToken>
}

/** The parts of a verified token that `Control` needs for authorization. */
export type VerifiedUser = Pick<
  VerifiedToken,
  'name' | 'subject' | 'claims' | 'issuedAtMs' | 'isComplete' | 'untold'
>

/** Validated identity provider settings. */
export interface OidcSettings {
  /** Must be https, or http on this machine. */
  readonly issuer: URL
  /** The client ID of the inspector. */
  readonly clientId: string
  /** Called at each sign-in. If omitted, the client is public and relies only on PKCE. */
  readonly clientSecret?: () => string
  /** The client ID of `konor login`, if it differs. */
  readonly cliClientId?: string
  /** The secret of the CLI client. Central publishes it to any caller. */
  readonly cliClientSecret?: () => string
  /** The accepted audiences, including the client ID. */
  readonly audiences: readonly string[]
  /** The claim that holds the user name. */
  readonly nameClaim: string
  readonly scopes: readonly string[]
}
