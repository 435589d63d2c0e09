import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'

/** A change that others have to agree to. */
export interface RequestView {
  readonly id: string
  readonly title: string
  readonly state: 'draft' | 'pending-review' | 'approved' | 'published' | 'rejected' | 'withdrawn' | 'stale'
  readonly author: string
  /** Everybody who wrote a part of it: none of them may approve it. */
  readonly authors: readonly string[]
  readonly changes: readonly {
    readonly path: string
    readonly set: Readonly<Record<string, CborValue>>
    readonly remove: readonly string[]
    /** The version that it starts from, where groups run different ones. */
    readonly from?: number
    /** Keys that are to be sealed, or to stand in plain though they were. */
    readonly seal?: readonly string[]
    readonly unseal?: readonly string[]
  }[]
  /** Only in answers to its author: what is valid, and likely a mistake. */
  readonly warnings?: readonly string[]
  /** Manifests, where it brings some. */
  readonly documents?: string
  /** Null where it cannot be compiled: `problems` say why. */
  readonly plan: { readonly digest: Digest | null }
  readonly approvals: readonly { readonly by: string; readonly at: string; readonly digest: Digest }[]
  readonly needed: number
  /** Namespaces that have to approve it, because of what they own or what their groups run. */
  readonly affects?: readonly string[]
  /** The versions that it was made from. */
  readonly base: Readonly<Record<string, number>>
  readonly problems: readonly { readonly message: string; readonly pointer?: string }[]
  readonly reason?: string
  readonly job?: string
  readonly createdAt: string
  readonly changedAt: string
  /** Of the one who asks. */
  readonly unless?: StepHindrances
}

/** Steps of a request that somebody may not take, each with the reason. */
export type StepHindrances = Readonly<
  Partial<Record<'submit' | 'approve' | 'reject' | 'withdraw' | 'publish', string>>
>

/** Who an API key speaks for, and what that is good for. */
export interface WhoView {
  readonly name: string
  readonly kind: string
  readonly teams: readonly string[]
  readonly roles: readonly { readonly path: string; readonly role: string }[]
  /** What every key that is like theirs may do at paths in no Namespace. */
  readonly elsewhere: string
  readonly strictAccess?: boolean
  /** Why they may not change what was asked about. */
  readonly unless?: string
  /** What they should know of their rights. */
  readonly warning?: string
}
