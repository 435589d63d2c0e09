// What the reviewers of a change request saw. An approval covers exactly this.

import type { Digest } from '../../../../../actors/domain/canonical/digest.ts'
import type { Entries, Labels } from '../../../manifest/manifest-document.ts'

/** Stored as a blob. Its values and digests are those of stored forms, so it reveals nothing about a sealed value. */
export type Review = {
  /** The ConfigSets that the request changes or delivers again, by path. */
  readonly sets: Readonly<Record<string, ReviewedSet>>
  /** By path, the keys in which a manifest differs from the last one. */
  readonly recorded: Readonly<Record<string, readonly string[]>>
  /** The request's other documents, by address. An unchanged one has equal digests. */
  readonly documents: Readonly<Record<string, { readonly before: Digest | null; readonly after: Digest }>>
  /** The `groupDigest` of each affected group. */
  readonly groups: Readonly<Record<string, Digest>>
  /** The `policyDigest` of each policy that a changed document names. `groups` covers only those in use. */
  readonly policies?: Readonly<Record<string, Digest>>
  /** The heads of the paths that a group receives whole, as a new layer. */
  readonly layers: Readonly<Record<string, Digest | null>>
  /** Identifies each effect that `sets` does not describe, such as a new layer. A publication may have no other. */
  readonly effects: readonly Digest[]
}

export type ReviewedSet = {
  /** The version that has the old values, or 0 if the ConfigSet did not exist. */
  readonly version: number
  readonly keys: readonly string[]
  /** The keys without an old value. */
  readonly added: readonly string[]
  /** The new values. A removed key has none. */
  readonly values: Entries
  /** The old labels, if the request changes them. */
  readonly labels?: Labels
}
