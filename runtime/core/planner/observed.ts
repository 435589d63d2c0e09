import type { JobDocument } from '../../../actors/job/context.ts'
import { type Digest, digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { ResolvedPolicy } from '../../../actors/vocabulary/group-plan.ts'
import type { Pins, Revision } from '../../../actors/vocabulary/revision.ts'
import type { Entries, ManifestDocument } from '../manifest/manifest-document.ts'

/** The newest declared version of a path: its entries by digest, or the tombstone that a removal left. */
export type Head =
  | { readonly version: number; readonly digest: Digest }
  | { readonly version: number; readonly tombstone: true }

/**
 * What a group's bundle is made of: the layered paths in order (a later one overrides) and the version of
 * each. The order belongs to it: a rollback restores both.
 */
export interface PinVector {
  readonly sets: readonly string[]
  readonly pins: Pins
}

/** What a group stands on before its first commit. */
export const NOTHING: PinVector = { sets: [], pins: {} }

/** A vector that the group committed. */
export interface Committed extends PinVector {
  readonly revision: Revision
  readonly digest: Digest
  /** Its bundle was taken from the nodes, and is not what the pins resolve to: see `Content.adopted`. */
  readonly isAdopted?: true
}

export interface ObservedGroup {
  /** The declared sets, in order. After a rollback they may differ from what `committed` layers. */
  readonly sets: readonly string[]
  /** Name of its policy, a key of `Observed.policies`. */
  readonly policy: string
  /** What the next change starts from; null before the first commit. A candidate that was undone left nothing. */
  readonly committed: Committed | null
  /** The highest revision ever given out, 0 before the first. */
  readonly lastRevision: Revision
}

/**
 * The state that a plan starts from. Plain data: the same facts in another order of keys give the same plan.
 */
export interface Observed {
  readonly heads: Readonly<Record<string, Head>>
  /** What runs of paths whose head was taken back: a group that begins to layer one takes this version. */
  readonly standing?: Readonly<Record<string, Head>>
  readonly groups: Readonly<Record<string, ObservedGroup>>
  /** The policies of these groups, by name. Where a document names a policy, the built-in ones too. */
  readonly policies: Readonly<Record<string, ResolvedPolicy>>
}

/**
 * What a job wants. Its documents may stand in `documents` (not yet declared: a dry run) or, once the observed
 * state holds what they say, in `touched` and `relayered`: both give the same plan, byte for byte.
 */
export interface Desired {
  readonly documents: readonly ManifestDocument[]
  /** Paths whose head the job already moved, by declaring or by removing, or declared anew as it was. */
  readonly touched: readonly string[]
  /** Groups that the job already made, or whose list of sets it already changed; not those with another policy. */
  readonly relayered: readonly string[]
  /** Paths that the job removes and whose tombstone is not yet the head. */
  readonly removed: readonly string[]
  /** What becomes of plain documents: no group depends on them, but the digest of the plan covers them. */
  readonly planned?: readonly JobDocument[] | undefined
  /** Paths among `documents` that get a new version even if their content equals the head. */
  readonly redeclared?: readonly string[] | undefined
}

/**
 * The entries of a version by their digest; undefined when they are not at hand (the plan is then refused).
 */
export type EntriesOf = (digest: Digest) => Entries | undefined

/** Stands for the entries of a tombstone: a removed path contributes nothing. Callers need not hold it. */
export const NO_ENTRIES: Entries = {}
export const NO_ENTRIES_DIGEST = digestOf({})

/** A group by its name; own keys only, since `constructor` is a good name for a group. */
export function observedIn(observed: Observed, group: string): ObservedGroup | undefined {
  return Object.hasOwn(observed.groups, group) ? observed.groups[group] : undefined
}

/** As `observedIn`, or `KONOR_PLAN_GROUP_UNKNOWN`. */
export function observedGroup(group: string, observed: Observed): ObservedGroup {
  const found = observedIn(observed, group)
  if (found !== undefined) return found
  throw new KonorError('KONOR_PLAN_GROUP_UNKNOWN', `Group ${group} not found`, { details: { group } })
}
