import type { JobDocument } from '../../../actors/job/context.ts'
import { type Digest, digestOf } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { ResolvedPolicy } from '../../../actors/domain/group-plan.ts'
import type { Pin, Pins, Revision } from '../../../actors/domain/revision.ts'
import type { Entries, ManifestDocument } from '../manifest/manifest-document.ts'
import type { Layered, Layering } from '../../../actors/domain/layering.ts'
import type { Seals } from '../../lib/sealing/seals.ts'
import type { SliceLimit } from '../kernel/slices.ts'

/** The newest declared version of a path: the digest of its entries, or a tombstone. */
export type Head =
  | { readonly version: number; readonly digest: Digest }
  | { readonly version: number; readonly tombstone: true }

/**
 * The inputs of a group's bundle: the layered paths and the version of each. Later paths override earlier ones, so a
 * rollback restores the order too.
 */
export interface PinVector extends Layered {
  readonly pins: Pins
}

/** A group's vector before its first commit. */
export const EMPTY_VECTOR: PinVector = { sets: [], pins: {} }

/** A vector that the group committed. */
export interface Committed extends PinVector {
  readonly revision: Revision
  readonly digest: Digest
  /** The bundle was adopted from nodes and does not match the pins. See `Content.adopted`. */
  readonly isAdopted?: true
}

export interface ObservedGroup {
  /** The declared ConfigSets, in order. After a rollback, they may differ from those in `committed`. */
  readonly sets: readonly string[]
  readonly layering?: Layering | undefined
  /** A key of `Observed.policies`. */
  readonly policy: string
  /** The base of the next change. Null before the first commit. A rolled-back candidate does not affect it. */
  readonly committed: Committed | null
  /** The highest revision ever assigned, or 0. */
  readonly lastRevision: Revision
}

/** The state that a plan starts from. Key order does not affect the plan. */
export interface Observed extends SliceLimit {
  readonly heads: Readonly<Record<string, Head>>
  /** The running versions of paths whose head was rolled back. A group that adds such a path gets this version. */
  readonly standing?: Readonly<Record<string, Head>>
  readonly groups: Readonly<Record<string, ObservedGroup>>
  /** The policies of these groups, by name. Includes the built-in ones if a document names a policy. */
  readonly policies: Readonly<Record<string, ResolvedPolicy>>
  /** Decrypts the sealed maps that a group merges. */
  readonly seals?: Seals
}

/**
 * The changes that a job requests. In a dry run, they are in `documents`. Once the observed state includes them, they
 * are in `touched` and `relayered`. Both forms produce the same plan, byte for byte.
 */
export interface Desired {
  readonly documents: readonly ManifestDocument[]
  /** Paths that the job has already declared or deleted, including redeclarations without a change. */
  readonly touched: readonly string[]
  /**
   * Groups that the job has already created, or whose layers it has changed. A policy change does not count.
   */
  readonly relayered: readonly string[]
  /** Paths that the job removes and whose tombstone is not yet the head. */
  readonly removed: readonly string[]
  /** Changes to plain documents. No group depends on them, but the plan's digest covers them. */
  readonly planned?: readonly JobDocument[] | undefined
  /** Paths among `documents` that get a new version even if their content equals the head. */
  readonly redeclared?: readonly string[] | undefined
  /** Returns the pin that a group gets in place of a touched path's head. By default, it gets the head. */
  readonly pinFor?: ((group: string, path: string, running: Pin, head: Pin) => Pin) | undefined
  /** Like `pinFor`, for a group's first revision. */
  readonly firstPinFor?: ((group: string, path: string, head: Pin) => Pin) | undefined
  /** Returns the policy to use in place of a group's own. */
  readonly policyFor?: ((own: ResolvedPolicy) => ResolvedPolicy) | undefined
  /** Decides whether an affected group gets a revision. By default, it gets one if its vector changes. */
  readonly needsRevision?: ((group: string, vector: PinVector, isChanged: boolean) => boolean) | undefined
}

/** Returns a version's entries by digest. Undefined means that they are not loaded, which fails the plan. */
export type EntriesOf = (digest: Digest) => Entries | undefined

/** The entries of a tombstone. Callers need not supply them. */
export const NO_ENTRIES: Entries = {}
export const NO_ENTRIES_DIGEST = digestOf({})

/** Finds a group by own key only, because `constructor` is a valid group name. */
export function observedIn(observed: Observed, group: string): ObservedGroup | undefined {
  return Object.hasOwn(observed.groups, group) ? observed.groups[group] : undefined
}

/** Like `observedIn`, but throws `KONOR_PLAN_GROUP_UNKNOWN`. */
export function observedGroup(group: string, observed: Observed): ObservedGroup {
  const found = observedIn(observed, group)
  if (found !== undefined) return found
  throw new KonorError('KONOR_PLAN_GROUP_UNKNOWN', `Group ${group} not found`, { details: { group } })
}
