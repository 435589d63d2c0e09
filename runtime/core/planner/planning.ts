import type { GroupPlan, ResolvedPolicy } from '../../../actors/domain/group-plan.ts'
import type { JobDocument } from '../../../actors/job/context.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Entries } from '../manifest/manifest-document.ts'
import { compareText } from './compare-text.ts'
import { ADOPTED_LAYER, type Bundle, type EntryDiff, type Layer } from './resolve-bundle.ts'
import {
  type Committed,
  type EntriesOf,
  NO_ENTRIES,
  NO_ENTRIES_DIGEST,
  type ObservedGroup,
  type PinVector,
} from './observed.ts'
import {
  PLAN_VERSION,
  type Plan,
  type PlanKind,
  type PlannedGroup,
  type PlannedHead,
  type StepBody,
  finalizePlan,
} from './plan.ts'
import { type VariantDiff, type ResolvedVariants, resolveVariants, diffVariants } from './resolve-variants.ts'
import type { Layering } from '../../../actors/domain/layering.ts'
import type { Seals } from '../../lib/sealing/seals.ts'
import { type Sliced, type SliceLimit, sliceSize } from '../kernel/slices.ts'

/** Planning this many groups takes about ten milliseconds. A plan with fewer groups never pauses. */
export const GROUPS_PER_SLICE = 200

/** A plan, with the bundles to store and the details that a reviewer needs. */
export interface Compiled {
  readonly plan: Plan
  /** The distinct bundles. They must be durable before a record references the plan. */
  readonly bundles: readonly Bundle[]
  /** One per group, in plan order. The digest does not cover them. */
  readonly explanations: readonly GroupExplanation[]
  /** The input of each rollout, in plan order. */
  readonly groupPlans: readonly GroupPlan[]
}

export interface GroupExplanation {
  readonly group: string
  /**
   * The changes for nodes that no override applies to, and for each variant with other changes. Two groups have the
   * same `diff` object only if they have the same layers before and after.
   */
  readonly diff: readonly EntryDiff[]
  readonly variants: readonly VariantDiff[]
  /** The group's committed layers and its planned layers, including overrides. */
  readonly before: readonly Layer[]
  readonly after: readonly Layer[]
  readonly layering: Layering | undefined
}

/** A group whose vector changes, before its bundle is resolved. */
export interface GroupMove extends PinVector, Pick<PlannedGroup, 'group' | 'touched' | 'held'> {
  readonly observed: ObservedGroup | undefined
  readonly policy: ResolvedPolicy
}

export interface Planning extends SliceLimit {
  readonly kind: PlanKind
  readonly heads: readonly PlannedHead[]
  readonly documents?: readonly JobDocument[]
  readonly moves: readonly GroupMove[]
  readonly unchanged: readonly string[]
  readonly entriesOf: EntriesOf
  readonly seals: Seals | undefined
}

/** Resolves the bundles of the changed groups and seals the plan. Groups with the same layers share one bundle. */
export function* finishPlan(planning: Planning): Sliced<Compiled> {
  const bundles = new Map<string, ResolvedVariants>()
  const diffsByLayers = new Map<string, ReturnType<typeof diffVariants>>()
  const { seals } = planning
  const groups: PlannedGroup[] = []
  const explanations: GroupExplanation[] = []
  const groupPlans: GroupPlan[] = []
  for (const move of planning.moves.toSorted((a, b) => compareText(a.group, b.group))) {
    const { layering } = move
    const key = keyOf(move)
    const after = layersOf(move, planning.entriesOf)
    const bundle = bundles.get(key) ?? resolveVariants(move.group, { layers: after, layering, seals })
    bundles.set(key, bundle)
    const committed = move.observed?.committed
    const before = committed ? layersBefore(committed, planning.entriesOf) : []
    // A diff encrypts the sealed maps that it merges, so groups with the same layers share it too.
    const diffKey = [
      key,
      committed && keyOf(committed),
      committed?.isAdopted === true && committed.digest,
    ].join()
    const diffs =
      diffsByLayers.get(diffKey) ??
      diffVariants(
        { layers: before, layering: committed?.layering, seals },
        { layers: after, layering, seals },
      )
    diffsByLayers.set(diffKey, diffs)
    const [{ changes: diff }, ...variants] = diffs
    groups.push(planGroup(move, bundle, variants.length === 0 ? diff : oncePerKey(diffs)))
    groupPlans.push(groupPlanOf(move, bundle))
    explanations.push({ group: move.group, diff, variants, before, after, layering })
    if (groups.length % sliceSize(GROUPS_PER_SLICE, planning) === 0) yield
  }
  const { documents = [] } = planning
  const plan = finalizePlan({
    v: PLAN_VERSION,
    kind: planning.kind,
    heads: planning.heads,
    ...(documents.length === 0 ? {} : { documents }),
    groups,
    unchanged: planning.unchanged,
    steps: groups.map(rolloutStep),
  })
  const byDigest = new Map(
    [...bundles.values()].flatMap(one => one.bundles).map(bundle => [bundle.digest, bundle]),
  )
  return { plan, bundles: [...byDigest.values()], explanations, groupPlans }
}

function keyOf({ sets, pins, layering }: PinVector): string {
  return JSON.stringify([layering, sets.map(path => [path, pins[path]?.digest])])
}

function oncePerKey(diffs: readonly VariantDiff[]): readonly EntryDiff[] {
  return [...new Map(diffs.flatMap(({ changes }) => changes.map(one => [one.key, one] as const))).values()]
}

function planGroup(move: GroupMove, bundle: ResolvedVariants, diff: readonly EntryDiff[]): PlannedGroup {
  const { group, observed, sets, pins, touched, held } = move
  const base = observed?.committed ?? null
  const count = (op: EntryDiff['op']): number =>
    diff.reduce((sum, entry) => sum + (entry.op === op ? 1 : 0), 0)
  return {
    group,
    base: base === null ? null : { revision: base.revision, digest: base.digest },
    generation: {
      revision: (observed?.lastRevision ?? 0) + 1,
      digest: bundle.digest,
      sizeBytes: bundle.sizeBytes,
      keys: bundle.keys,
    },
    restores: null,
    sets,
    pins,
    ...(move.layering && { layering: move.layering }),
    touched,
    policy: { name: move.policy.name, digest: move.policy.digest },
    changes: { added: count('added'), changed: count('changed'), removed: count('removed') },
    held,
  }
}

function groupPlanOf(
  { group, observed, sets, pins, layering, policy }: GroupMove,
  { digest, sizeBytes, variants }: ResolvedVariants,
): GroupPlan {
  const varying = { ...(layering && { layering }), ...(variants && { variants }) }
  return {
    group,
    base: observed?.committed?.revision ?? null,
    digest,
    sizeBytes,
    sets,
    pins,
    ...varying,
    policy,
  }
}

/** `withOrder` adds the dependencies between steps. */
function rolloutStep({ group }: PlannedGroup): StepBody {
  return {
    id: `rollout-${group}`,
    kind: 'rollout',
    target: `group/${group}`,
    class: 'idempotent-set',
    needs: [],
  }
}

/** Returns a vector's layers in order. Throws `KONOR_PLAN_ENTRIES_MISSING` if a pinned version is not loaded. */
export function layersOf(vector: PinVector, entriesOf: EntriesOf): Layer[] {
  return vector.sets.map(path => ({ path, entries: entriesAt(vector, path, entriesOf) }))
}

/** Returns the layers that the group's nodes currently have. */
function layersBefore(committed: Committed, entriesOf: EntriesOf): Layer[] {
  const adopted = committed.isAdopted === true ? entriesOf(committed.digest) : undefined
  return adopted === undefined ? layersOf(committed, entriesOf) : [{ path: ADOPTED_LAYER, entries: adopted }]
}

function entriesAt(vector: PinVector, path: string, entriesOf: EntriesOf): Entries {
  const pin = vector.pins[path]
  if (pin?.digest === NO_ENTRIES_DIGEST) return NO_ENTRIES
  const entries = pin === undefined ? undefined : entriesOf(pin.digest)
  if (entries !== undefined) return entries
  const details = { path, version: pin?.version, digest: pin?.digest }
  throw new KonorError(
    'KONOR_PLAN_ENTRIES_MISSING',
    `The entries of ${path} at version ${pin?.version} are not loaded`,
    {
      details,
    },
  )
}
