import type { Claims } from '../governance/claim-rules.ts'

/** What a token says whose signature, issuer, audience and time were looked at. */
export interface VerifiedToken {
  /** Whom it is about, as this cluster calls them: `ana@example.com`. */
  readonly name: string
  /**
   * `PROVIDER.PERSON`, as digests: what tells this person from a later one of the same name. Left out: nothing
   * does.
   */
  readonly subject?: string
  readonly claims: Claims
  readonly issuedAtMs: number
  readonly expiresAtMs: number
  /** The provider was asked for all that it says of them. A token by itself may leave out what it says elsewhere. */
  readonly isComplete?: true
  /** Claims that the provider has and did not tell, as Entra ID does with the groups of people who are in many. */
  readonly untold?: readonly string[]
}

/** What a browser keeps, sealed, until it comes back from the provider. */
export interface SignInMemory {
  readonly state: string
  readonly nonce: string
  readonly verifier: string
  /** The page of ours that the provider sends the browser back to. */
  readonly returnTo: string
}

/** What `konor login` needs to sign a person in. None of it is secret. */
export interface TerminalClient {
  readonly issuer: string
  readonly clientId: string
  readonly scopes: readonly string[]
  /** Google requires one from installed applications too, and does not treat it as confidential. */
  readonly clientSecret?: string | undefined
}

/** An OpenID Connect provider, which vouches for people. */
export interface IdentityProvider {
  /** Its host, for people who are asked to go there. */
  readonly name: string
  /** Undefined where the only client has a secret, which a terminal cannot keep. */
  readonly terminal?: TerminalClient | undefined
  /** Throws `KONOR_API_UNAUTHENTICATED` with the reason, or `KONOR_API_PROVIDER_AWAY`. */
  verify(token: string): Promise<VerifiedToken>
  /** Where a browser goes to sign in. */
  begin(returnTo: string): Promise<{ readonly url: string; readonly memory: SignInMemory }>
  /** What the provider says of somebody who came back with `answer`, the query of that address. Throws as `verify`. */
  finish(answer: string, memory: SignInMemory): Promise<VerifiedToken>
}

/** A person, as far as rights go: what `Control` is told of a token. */
export type Vouched = Pick<
  VerifiedToken,
  'name' | 'subject' | 'claims' | 'issuedAtMs' | 'isComplete' | 'untold'
>

/** What an operator says of the identity provider, checked. */
export interface OidcSettings {
  /** https, or http on this machine. */
  readonly issuer: URL
  /** As which the inspector signs in. */
  readonly clientId: string
  /** Asked at each sign-in. Left out: a public client, which proves itself by PKCE alone. */
  readonly clientSecret?: () => string
  /** As which `konor login` signs in, where that is another client. */
  readonly cliClientId?: string
  /** The secret of that client. Central gives it to anybody who asks. */
  readonly cliClientSecret?: () => string
  /** The audiences that a token may name; the client is one of them. */
  readonly audiences: readonly string[]
  /** Which claim people are known by. */
  readonly nameClaim: string
  readonly scopes: readonly string[]
}
