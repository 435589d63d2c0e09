/** What an operator says of the identity provider, checked. */
export interface OidcSettings {
  /** https, or http on this machine. */
  readonly issuer: URL
  /** As which the inspector signs in. */
  readonly clientId: string
  /** Asked at each sign-in. Left out: a public client, which proves itself by PKCE alone. */
  readonly clientSecret?: () => string
  /** Whom a token may be for; the client is one of them. */
  readonly audiences: readonly string[]
  /** Which claim people are known by. */
  readonly nameClaim: string
  readonly scopes: readonly string[]
}
