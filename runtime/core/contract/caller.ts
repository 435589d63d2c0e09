import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'

/** Who asks, and how to tell a repetition of one request from a second request. */
export interface Caller {
  /** `key/ID` of the API key, or `system`. */
  readonly principal: string
  readonly scopes: readonly string[]
  readonly idempotencyKey?: string
  /** Digest of the request's method, path and body: another body under the same key is refused. */
  readonly requestDigest?: Digest
  /** As it was before it covered the key, for requests that are remembered from then. */
  readonly formerDigest?: Digest
  /** W3C trace context of the request, carried to job, link frames and agent logs. */
  readonly traceparent?: string
  /** From where it came; left out where another central passed it on. */
  readonly ip?: string
  /** Why they ask, in their own words. */
  readonly message?: string
}

/** What somebody showed: an API key, by its digest, or that the identity provider vouches for them, by their name. */
export type Holder = ({ readonly keyDigest: Digest } | { readonly person: string }) & {
  /** Of a browser: how often its person had been locked out when it signed in. It is signed out by the next time. */
  readonly locks?: number
}

/** Somebody who is let in. */
export interface Admitted extends Pick<Caller, 'principal' | 'scopes'> {
  /** How often an admin has locked them out so far; never, unless it says so. */
  readonly locks?: number
  /** What they should know of their rights. */
  readonly warning?: string
}
