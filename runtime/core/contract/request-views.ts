import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'

/** A change request. */
export interface RequestView {
  readonly id: string
  readonly title: string
  readonly state: 'draft' | 'pending-review' | 'approved' | 'published' | 'rejected' | 'withdrawn' | 'stale'
  readonly author: string
  /** All users who wrote part of it. None of them may approve it. */
  readonly authors: readonly string[]
  readonly changes: readonly {
    readonly path: string
    readonly set: Readonly<Record<string, CborValue>>
    readonly remove: readonly string[]
    /** The base version, if groups run different ones. */
    readonly from?: number
    /** Keys to seal, and sealed keys to store in plaintext. */
    readonly seal?: readonly string[]
    readonly unseal?: readonly string[]
  }[]
  /** Warnings about probable mistakes. Returned only to the author. */
  readonly warnings?: readonly string[]
  /** Its manifests, if any. */
  readonly documents?: string
  /** Null if it cannot be compiled. `problems` has the reasons. */
  readonly plan: { readonly digest: Digest | null }
  readonly approvals: readonly { readonly by: string; readonly at: string; readonly digest: Digest }[]
  readonly needed: number
  /** Namespaces that must approve it, because their documents or groups are affected. */
  readonly affects?: readonly string[]
  /** The versions that it is based on. */
  readonly base: Readonly<Record<string, number>>
  readonly problems: readonly { readonly message: string; readonly pointer?: string }[]
  readonly reason?: string
  readonly job?: string
  readonly createdAt: string
  readonly changedAt: string
  /** The steps that the current caller may not perform. */
  readonly unless?: StepBlockers
}

/** The steps of a change request that a caller may not perform, each with the reason. */
export type StepBlockers = Readonly<
  Partial<Record<'submit' | 'approve' | 'reject' | 'withdraw' | 'publish', string>>
>

/** The caller's identity and permissions. */
export interface WhoView {
  readonly name: string
  readonly kind: string
  readonly teams: readonly string[]
  readonly roles: readonly { readonly path: string; readonly role: string }[]
  /** The caller's access to paths in no Namespace. */
  readonly elsewhere: string
  readonly strictAccess?: boolean
  /** Why the caller may not change the requested resource. */
  readonly unless?: string
  /** A warning about the caller's permissions. */
  readonly warning?: string
}
