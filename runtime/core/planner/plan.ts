import type { JobDocument } from '../../../actors/job/context.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { type Digest, digestOf } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import type { Generation, Pins, Revision } from '../../../actors/domain/revision.ts'
import { type Layering, type Layered, variantsOf } from '../../../actors/domain/layering.ts'

export const PLAN_VERSION = 1

/** Plan bytes per group and per ConfigSet, excluding names. They are mostly digests. */
const GROUP_BYTES = 680
const LAYER_BYTES = 100
const VARIANT_BYTES = 100

/** A rollback has no plan. The group restores earlier content directly (`actors/group/revisions.ts`). */
export type PlanKind = 'apply' | 'retry'

/** Whether a step is safe to repeat (see the step runner). A rollout step sets a candidate, which is idempotent. */
export type StepClass = 'pure' | 'idempotent-set' | 'compare-and-set' | 'keyed-once' | 'irreversible'

/**
 * What a job will do, as data. A plan is a pure function of the desired and observed state, so equal inputs have equal
 * digests. It does not depend on liveness or time. The policy selects nodes within a group at run time.
 */
export interface Plan extends PlanBody {
  /** Covers everything except this field and the steps' effect keys, which derive from it. */
  readonly digest: Digest
  readonly steps: readonly PlannedStep[]
}

export interface PlanBody {
  readonly v: typeof PLAN_VERSION
  readonly kind: PlanKind
  /** The resulting heads of the paths that the job declares or deletes, sorted by path. */
  readonly heads: readonly PlannedHead[]
  /** Plain documents and selectors that the job changes, sorted by address. Absent if there are none. */
  readonly documents?: readonly JobDocument[]
  /** Groups whose vector changes, sorted by name. */
  readonly groups: readonly PlannedGroup[]
  /** Affected groups that are already in the desired state, sorted by name. */
  readonly unchanged: readonly string[]
  readonly steps: readonly StepBody[]
}

export interface PlannedHead {
  readonly path: string
  readonly version: number
  /** Digest of the entries. Null for a tombstone. */
  readonly digest: Digest | null
}

export interface PlannedGroup {
  readonly group: string
  /** The committed revision that the plan starts from. Null before the first commit. */
  readonly base: { readonly revision: Revision; readonly digest: Digest } | null
  /** The new revision, with its bundle's digest, size in bytes and key count. */
  readonly generation: Generation & { readonly keys: number }
  /** Always null. Removing it would change the digest of every plan. */
  readonly restores: null
  /** Layered paths in order, and the version of each. */
  readonly sets: readonly string[]
  readonly pins: Pins
  /** The merge mode and the overrides. Absent for a group with neither. */
  readonly layering?: Layering
  /** Paths whose pin the job was allowed to advance, add or remove, sorted. */
  readonly touched: readonly string[]
  readonly policy: { readonly name: string; readonly digest: Digest }
  /** Key changes relative to the base. */
  readonly changes: ChangeCounts
  /** Paths whose pin stays behind the head, sorted. */
  readonly held: readonly HeldPin[]
}

export interface ChangeCounts {
  readonly added: number
  readonly changed: number
  readonly removed: number
}

/** A pin that is behind its path's head. `pinned` is null for a declared ConfigSet that a rollback excluded. */
export interface HeldPin {
  readonly path: string
  readonly pinned: number | null
  readonly head: number
}

export interface StepBody {
  readonly id: string
  readonly kind: 'rollout'
  /** `group/NAME`. */
  readonly target: string
  readonly class: StepClass
  /** IDs of the steps that must succeed first. */
  readonly needs: readonly string[]
  /** The groups that must run the change first, and for how long. Absent if the step waits for none. */
  readonly after?: { readonly groups: readonly string[]; readonly soakMs: number }
}

export interface PlannedStep extends StepBody {
  /** The step's idempotency key. It is the same for every attempt and unique to the plan. */
  readonly effectKey: Digest
}

/** Adds the digest and the steps' effect keys to a plan body. */
export function finalizePlan(body: PlanBody): Plan {
  const digest = digestOf(planValue(body))
  const steps = body.steps.map(step => ({ ...step, effectKey: effectKeyOf(digest, step) }))
  return { ...body, digest, steps }
}

/** H(plan, step, target), without an attempt number. */
export function effectKeyOf(planDigest: Digest, step: StepBody): Digest {
  return digestOf([planDigest, step.id, step.target])
}

/** Returns the plan as a value for an input, response or blob. */
export function planValue(plan: PlanBody): CborValue {
  // Every plan field is JSON, but interfaces have no index signature, so the cast is required.
  return plan as unknown as CborValue
}

export function encodePlan(plan: Plan): Uint8Array {
  return encodeCanonical(planValue(plan))
}

/**
 * Estimates, on the high side, the bytes that a group and its step add to a plan that changes one of its ConfigSets.
 */
export function planBytesOf({ name, sets, layering }: Layered & { readonly name: string }): number {
  const variants = layering === undefined ? [] : [...variantsOf(layering).keys()]
  const rules = layering === undefined ? 0 : JSON.stringify(layering).length
  const own = variants.reduce((sum, one) => sum + VARIANT_BYTES + one.length, GROUP_BYTES + rules)
  return sets.reduce((sum, path) => sum + LAYER_BYTES + 2 * path.length, own + 3 * name.length)
}
