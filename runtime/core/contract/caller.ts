import type { Digest } from '../../../actors/domain/canonical/digest.ts'

/** The caller of a request, and the fields that distinguish a retry from a new request. */
export interface Caller {
  /** `key/ID` of the API key, or `system`. */
  readonly principal: string
  readonly scopes: readonly string[]
  readonly idempotencyKey?: string
  /** Digest of the request's method, path and body. A different body under the same idempotency key is rejected. */
  readonly requestDigest?: Digest
  /** The digest in its older format, which did not cover the key. Matches receipts stored in that format. */
  readonly formerDigest?: Digest
  /** The W3C trace context of the request, propagated to the job, link frames and agent logs. */
  readonly traceparent?: string
  /** The client's IP address. Omitted if another central forwarded the request. */
  readonly ip?: string
  /** The journal's index when the leader got the request's headers. Defaults to its index at the call. */
  readonly arrivedAt?: string
  /** The caller's free-text reason. */
  readonly message?: string
}

/** A presented credential: the digest of an API key, or the name of an SSO user. */
export type CredentialHolder = ({ readonly keyDigest: Digest } | { readonly person: string }) & {
  /** For a browser session, the user's lockout count at sign-in. The next lockout invalidates the session. */
  readonly locks?: number
}

/** An authenticated caller. */
export interface AuthenticatedCaller extends Pick<Caller, 'principal' | 'scopes'> {
  /** How many times an admin has locked the user out. Defaults to 0. */
  readonly locks?: number
  /** A warning about the caller's permissions. */
  readonly warning?: string
}
