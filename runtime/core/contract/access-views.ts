import { type Digest, digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import type { JobView } from './views.ts'

/** An API key, never the key itself. */
export interface ApiKeyView {
  /** Its name: the audit has it as `key/ID`. */
  readonly id: string
  readonly state: 'active' | 'revoked' | 'expired'
  readonly readOnly: boolean
  readonly teams: readonly string[]
  /** Whose it is, where it says so. */
  readonly person?: string
  readonly by: string
  /** Absent for the first key of the cluster. */
  readonly createdAt?: string
  /** Absent: it does not expire. */
  readonly expiresAt?: string
}

/** What the creation of an API key answers: the one place where the key stands. */
export interface NewApiKey extends Pick<ApiKeyView, 'id' | 'readOnly' | 'teams' | 'person' | 'expiresAt'> {
  readonly key: string
}

/** One key of the ring, without the key. */
export interface SealKeyView {
  readonly id: string
  readonly createdAt: string
  /** New values are sealed with it. */
  readonly isNewest: boolean
  /** Values in use that it sealed: declared ones, those that groups run, and those of open requests. */
  readonly values: number
}

export interface SealView {
  readonly keys: readonly SealKeyView[]
  /** Values in use that no key here opens. */
  readonly lost: number
  /** ConfigSets and Namespaces that a renewal would seal anew. */
  readonly behind: number
}

/** What a renewal began. Said again, it goes on with what is left. */
export interface SealRenewalView {
  readonly job: JobView | null
  /** What could not be sealed anew, with the reason. */
  readonly skipped: readonly { readonly path: string; readonly reason: string }[]
  /** ConfigSets and Namespaces that wait for the next renewal. */
  readonly left: number
  /** When no job was needed: open requests with values under an older key, which no renewal changes. */
  readonly requests?: readonly string[]
}

/** What is kept of an API key. A key is 32 random bytes: it needs no slow hash. */
export function apiKeyDigest(apiKey: string): Digest {
  return digestOfBytes(Buffer.from(apiKey, 'utf8'))
}
