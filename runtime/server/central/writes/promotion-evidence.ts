import type { Entries } from '../../../core/manifest/manifest-document.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { WritesContext } from './writes-context.ts'
import type { PromotionPlan } from '../../../core/leader/prepare/plan-promotion.ts'
import type { EvidenceView, RunView } from '../../../core/contract/promotion-views.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { groupAddress, nodeAddress } from '../../../../actors/domain/addresses.ts'
import { DecodedBlobs } from '../reads/decoded-blobs.ts'
import {
  sameAt,
  valueIn,
  type SourceGroup,
  sourceGroups,
  pinnedEntries,
  keysText,
} from '../../../core/leader/committed-values.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { contextOf, isDone, contextAt } from '../../../core/kernel/actor-record.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import type { RequestContent } from '../../../core/contract/writes.ts'
import { readerOf, SEES_ALL } from '../../../core/governance/reader.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { layerEntries, sameValue } from '../../../core/planner/resolve-bundle.ts'
import {
  bundleFor,
  type Layered,
  pathsFor,
  variantName,
  variantsOf,
  trustedLabels,
} from '../../../../actors/domain/layering.ts'
import type { GroupRevision } from '../../../../actors/group/context.ts'
import { runTimeMsAtWallTime } from '../../../../actors/group/run-time.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import { declaredSet } from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import { isFromSourceOrTarget } from '../../../core/leader/prepare/promoted-value.ts'
import { durationMs } from '../../../../actors/domain/duration.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import { groupsLayering } from '../../../core/leader/state-queries.ts'

/** Maximum groups that the evidence names. */
const GROUPS_MAX = 20
/** Maximum bytes of earlier bundles that are read per group. Beyond that, the evidence understates the duration. */
const HISTORY_BYTES_MAX = 32 * 1024 * 1024

/** A live node's running processes that acknowledged the bundle which the node serves. */
interface Acknowledged {
  /** The node's variant of the source revision. */
  readonly variant: string
  readonly bundle: Digest
  readonly processes: number
}

interface Lookup {
  readonly blobs: DecodedBlobs
  readonly seals: Seals
  /** The promoted values, decrypted. */
  readonly values: Entries
  readonly nowMs: number
}

interface Run {
  readonly view: RunView
  /** The group's run time with the value. */
  readonly ranMs: number
}

type Commit = Pick<GroupRevision, 'revision' | 'atMs' | 'ranBeforeMs'>

/** Returns the keys that have the expected value in a bundle. */
type KeysIn = (bundle: Digest) => Promise<ReadonlySet<string>>

/** Collects where the values of a promotion are in effect, since when, and on how many processes. */
export async function collectEvidence(
  { leader, clock }: WritesContext,
  principal: string,
  plan: PromotionPlan,
): Promise<{ readonly evidence: EvidenceView; readonly warnings: readonly string[] }> {
  const { view } = leader
  const nowMs = clock.wallMs()
  const reader = readerOf(view, principal)
  // The evidence depends on all layers of a group.
  const readable = plan.sources.filter(({ group }) => reader.mayReadText(groupAddress(group.name)))
  // Read the state before the first await, so that all groups are described at the same record.
  const sources = readable.slice(0, GROUPS_MAX).map(source => [source, acknowledgedIn(view, source)] as const)
  const keys = Object.keys(plan.values)
  const blobs = new DecodedBlobs(digest => leader.getBlob(digest))
  const { seals } = leader
  const lookup = { blobs, seals, values: seals.openKnown(plan.origin.path, plan.values), nowMs }
  const runs: ReadonlyMap<string, Run>[] = []
  for (const [source, acknowledged] of sources) runs.push(await runsIn(source, acknowledged, lookup))
  const items = new Map<string, { readonly keys: string[]; readonly groups: readonly RunView[] }>()
  for (const key of keys) {
    const groups = runs.flatMap(one => one.get(key)?.view ?? [])
    const id = JSON.stringify(groups)
    const item = items.get(id) ?? { keys: [], groups }
    item.keys.push(key)
    items.set(id, item)
  }
  const longest = new Map(keys.map(key => [key, Math.max(0, ...runs.map(one => one.get(key)?.ranMs ?? 0))]))
  const omitted = plan.sources.length - sources.length
  const why = `it names at most ${GROUPS_MAX} groups, and only those whose configuration you may read`
  return {
    evidence: { from: plan.origin, at: isoTime(nowMs), items: [...items.values()] },
    warnings: [
      ...soakWarnings(view, reader, plan, longest),
      ...(omitted === 0
        ? []
        : [`the evidence omits ${omitted} of the groups that use ${plan.origin.path}: ${why}`]),
    ],
  }
}

/** Adds up the variants of a group. Where they differ, the shortest duration counts. */
async function runsIn(
  source: SourceGroup,
  acknowledged: readonly Acknowledged[],
  lookup: Lookup,
): Promise<ReadonlyMap<string, Run>> {
  const { group, revision } = source
  const runs = new Map<string, Run>()
  for (const [variant, { digest }] of Object.entries(revision.variants ?? { '': revision })) {
    const keysIn = await matcherOf(lookup, digest, revision, variant)
    const onVariant = acknowledged.filter(one => one.variant === variant)
    const bundles = []
    for (const bundle of new Set(onVariant.map(one => one.bundle))) {
      const nodes = onVariant.filter(one => one.bundle === bundle)
      const processes = nodes.reduce((sum, one) => sum + one.processes, 0)
      bundles.push({ keys: await keysIn(bundle), nodes: nodes.length, processes })
    }
    for (const [key, first] of await committedSince(source, variant, digest, keysIn)) {
      const before = runs.get(key)
      const counted = [...(before ? [before.view] : []), ...bundles.filter(({ keys }) => keys.has(key))]
      const view = {
        group: group.name,
        since: isoTime(Math.max(first.atMs, before ? Date.parse(before.view.since) : 0)),
        processes: counted.reduce((sum, one) => sum + one.processes, 0),
        nodes: counted.reduce((sum, one) => sum + one.nodes, 0),
      }
      // A revision from before fold version 16 has no run time, so the time since its commit counts.
      const measuredMs =
        first.ranBeforeMs === undefined
          ? Infinity
          : runTimeMsAtWallTime(group, lookup.nowMs) - first.ranBeforeMs
      // The run time goes on while a rare service is broken, so it then proves nothing about a possible cause.
      const isSuspect = (group.soak?.onsets.brokenSince ?? 0) >= first.revision
      const ms = isSuspect ? 0 : Math.min(measuredMs, lookup.nowMs - first.atMs)
      runs.set(key, { view, ranMs: Math.min(ms, before?.ranMs ?? Infinity) })
    }
  }
  return runs
}

/** Expects the values of the current bundle, for the promoted keys that no later layer overrides. */
async function matcherOf(
  { blobs, seals, values }: Lookup,
  current: Digest,
  layered: Layered,
  variant: string,
): Promise<KeysIn> {
  const paths = pathsFor(layered, variantsOf(layered.layering).get(variant))
  const promotedIn = async (digest: Digest): Promise<Entries> => {
    const bundle = await blobs.get(digest)
    const keys = Object.keys(values).filter(key => Object.hasOwn(bundle, key))
    return Object.fromEntries(keys.map(key => [key, seals.openLayered(paths, key, bundle[key] ?? null)]))
  }
  const expected = await promotedIn(current)
  const has = (entries: Entries, key: string, value: Entries[string] = null): boolean =>
    Object.hasOwn(entries, key) && sameValue(entries[key] ?? null, value)
  // A value is in effect if layering it on top of the bundle changes nothing.
  const layers = [
    { path: '', entries: expected },
    { path: '', entries: values, isDeep: layered.layering?.merge === 'deep' },
  ]
  const inEffect = [...layerEntries(layers)]
    .filter(([key, { value }]) => has(expected, key, value))
    .map(([key]) => key)
  return async digest => {
    const bundle = await promotedIn(digest)
    return new Set(inEffect.filter(key => has(bundle, key, expected[key])))
  }
}

/** Returns, for each key that is in effect, the commit from which a variant had its value without interruption. */
async function committedSince(
  { group, revision }: SourceGroup,
  variant: string,
  current: Digest,
  keysIn: KeysIn,
): Promise<ReadonlyMap<string, Commit>> {
  let unbroken = [...(await keysIn(current))]
  const since = new Map<string, Commit>(unbroken.map(key => [key, revision]))
  let newer = revision
  let readBytes = 0
  for (const one of group.revisions.filter(other => other.revision < revision.revision)) {
    // A failed revision was active on a node only if a restore follows it.
    const wasActive = one.outcome === 'committed' || newer.kind === 'restore' || newer.kind === 'rollback'
    newer = one
    if (!wasActive) continue
    const bundle = one.variants === undefined ? one : one.variants[variant]
    readBytes += one.sizeBytes
    if (bundle === undefined || unbroken.length === 0 || readBytes > HISTORY_BYTES_MAX) break
    const same = await keysIn(bundle.digest)
    unbroken = unbroken.filter(key => same.has(key))
    if (one.outcome === 'committed') for (const key of unbroken) since.set(key, one)
  }
  return since
}

function acknowledgedIn(
  view: StateView,
  { group, revision: { layering, variants } }: SourceGroup,
): readonly Acknowledged[] {
  return view.listBelow(`sub/${group.name}/`).flatMap(record => {
    const { node, offline, active, digest, known = [] } = contextOf(record)
    const served = group.revisions.find(({ revision }) => revision === active)
    const processes = known.filter(({ state, revision }) => state === 'running' && revision === active).length
    if (isDone(record) || offline || served === undefined || processes === 0) return []
    const bound = contextAt(view, nodeAddress(node))?.bound
    if (digest !== bundleFor(served, bound).digest) return []
    const variant = variants === undefined ? '' : variantName(layering, trustedLabels(layering, bound))
    return [{ variant, bundle: digest, processes }]
  })
}

/** Warns a reviewer about promoted values that the source has replaced or rolled back since. */
export function outdatedEvidenceWarnings(
  preparation: Preparation,
  { changes, evidence }: RequestContent,
): readonly string[] {
  const [change] = changes
  if (evidence === undefined || change === undefined) return []
  const { view, seals } = preparation
  const { path } = evidence.from
  try {
    const pins = new Map(sourceGroups(view, path, SEES_ALL).map(({ pin }) => [pin.digest, pin]))
    const running = [...pins.values()].map(pin => seals.openKnown(path, pinnedEntries(preparation, pin)))
    const promoted = seals.openKnown(change.path, change.set)
    const isSame = sameAt(seals, path)
    const current = seals.openKnown(change.path, declaredSet(preparation, change.path).entries)
    const isRunning = (entries: Entries, key: string): boolean => {
      const [source, value, old] = [entries, promoted, current].map(one => valueIn(one, key))
      return isSame(key, source, value) || isFromSourceOrTarget(value, source, old)
    }
    const outdated = [...Object.keys(promoted), ...change.remove].filter(
      key => !running.every(entries => isRunning(entries, key)),
    )
    if (outdated.length === 0) return []
    return [
      `${path} no longer runs the promoted value of ${keysText(outdated)}: it was changed or rolled back after this request was created`,
    ]
  } catch (thrown) {
    if (
      !isKonorError(thrown, 'KONOR_ENGINE_NOT_PROMOTABLE') &&
      !isKonorError(thrown, 'KONOR_ENGINE_NOT_FOUND')
    )
      throw thrown
    return [
      `the evidence is out of date: a group that uses ${path} is now degraded, or no group runs that path`,
    ]
  }
}

/** Names the keys whose run time is below the longest soak of the target's groups that the reader may read. */
function soakWarnings(
  view: StateView,
  reader: Reader,
  { change, origin }: PromotionPlan,
  ranMsByKey: ReadonlyMap<string, number>,
): readonly string[] {
  const [longest] = groupsLayering(view, change.path)
    .filter(({ name }) => reader.mayReadText(groupAddress(name)))
    .flatMap(({ name, after }) => (after?.soak === undefined ? [] : [{ name, soak: after.soak }]))
    .sort((a, b) => durationMs(b.soak) - durationMs(a.soak))
  if (longest === undefined) return []
  const keys = Object.keys(change.set).filter(key => (ranMsByKey.get(key) ?? 0) < durationMs(longest.soak))
  if (keys.length === 0) return []
  return [
    `the evidence does not show that ${keysText(keys)} from ${origin.path} ran for ${longest.soak}, the soak time of group ${longest.name}`,
  ]
}
