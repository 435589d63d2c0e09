import { type Digest, digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import type { JobView } from './views.ts'

/** An API key's metadata, without the secret. */
export interface ApiKeyView {
  /** The key's name. The audit log shows it as `key/ID`. */
  readonly id: string
  readonly state: 'active' | 'revoked' | 'expired'
  readonly readOnly: boolean
  readonly teams: readonly string[]
  /** The user who owns the key, if any. */
  readonly person?: string
  readonly by: string
  /** Absent for the root key. */
  readonly createdAt?: string
  /** Absent if the key does not expire. */
  readonly expiresAt?: string
}

/** The response to creating an API key. No other response contains the secret. */
export interface NewApiKey extends Pick<ApiKeyView, 'id' | 'readOnly' | 'teams' | 'person' | 'expiresAt'> {
  readonly key: string
}

/** The metadata of one key in the key ring. */
export interface SealKeyView {
  readonly id: string
  readonly createdAt: string
  /** True for the key that seals new values. */
  readonly isNewest: boolean
  /** The number of values in use under this key: declared, running in groups, or in open change requests. */
  readonly values: number
}

export interface SealView {
  readonly keys: readonly SealKeyView[]
  /** The number of values in use that no available key can decrypt. */
  readonly lost: number
  /** The number of ConfigSets and Namespaces that a renewal would reseal. */
  readonly behind: number
}

/** The result of starting a renewal. A repeated call continues with the remainder. */
export interface SealRenewalView {
  readonly job: JobView | null
  /** Paths that could not be resealed, with the reason. */
  readonly skipped: readonly { readonly path: string; readonly reason: string }[]
  /** The number of ConfigSets and Namespaces left for the next renewal. */
  readonly left: number
  /**
   * Set if no job was needed. Lists open change requests with values under an older key, which a renewal does not
   * change.
   */
  readonly requests?: readonly string[]
}

/** Returns the stored form of an API key. A key is 32 random bytes, so it needs no slow hash. */
export function apiKeyDigest(apiKey: string): Digest {
  return digestOfBytes(Buffer.from(apiKey, 'utf8'))
}
