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
  /** Defaults to the leader's index at the call. */
  readonly arrival?: Arrival
  /** The caller's free-text reason. */
  readonly message?: string
}

/** When a request began. */
export interface Arrival {
  /** The journal's index when a central got this attempt's headers. */
  readonly index: string
  /** If the client reported the write's age, the time at which it began on the leader's wall clock. */
  readonly firstSentMs?: number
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
