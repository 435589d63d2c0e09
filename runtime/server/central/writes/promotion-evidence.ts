import type { Digest } from '../../../../actors/vocabulary/canonical/digest.ts'
import type { WritesContext } from './writes-context.ts'
import type { PromotionPlan } from '../../../core/leader/plan-promotion.ts'
import type { EvidenceView, RunView } from '../../../core/contract/promotion-views.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'
import { groupAddress } from '../../../../actors/vocabulary/addresses.ts'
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
import type { GroupContext } from '../../../../actors/group/context.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import type { RequestContent } from '../../../core/contract/writes.ts'
import { readerOf, SEES_ALL } from '../../../core/governance/reader.ts'
import { isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { type Bundled, bundleDigests, bundleFor } from '../../../../actors/vocabulary/layering.ts'
import { boundTo } from '../../../core/leader/commands/machine-rights.ts'

/** Maximum groups that the evidence names. */
const GROUPS_MAX = 20
/** Maximum bytes of earlier bundles that are read per group. Beyond that, the evidence understates the duration. */
const HISTORY_BYTES_MAX = 32 * 1024 * 1024

/** The running processes that acknowledged one bundle, by node. */
type Acknowledged = ReadonlyMap<Digest, ReadonlyMap<string, number>>

/** Collects where the values of a promotion are in effect, since when, and on how many processes. */
export async function collectEvidence(
  { leader, clock }: WritesContext,
  principal: string,
  plan: PromotionPlan,
): Promise<{ readonly evidence: EvidenceView; readonly warnings: readonly string[] }> {
  const { view } = leader
  const at = isoTime(clock.wallMs())
  const reader = readerOf(view, principal)
  // The evidence depends on all layers of a group.
  const readable = plan.sources.filter(({ group }) => reader.reads(groupAddress(group.name)))
  // Read the state before the first await, so that all groups are described at the same record.
  const sources = readable
    .slice(0, GROUPS_MAX)
    .map(source => [source, acknowledgedIn(view, source.group)] as const)
  const keys = Object.keys(plan.values)
  const blobs = new DecodedBlobs(digest => leader.getBlob(digest))
  const isSame = sameAt(leader.seals, plan.origin.path)
  const keysIn: KeysIn = async digest => {
    const bundle = await blobs.get(digest)
    return new Set(keys.filter(key => isSame(key, valueIn(bundle, key), plan.values[key])))
  }
  const runs: ReadonlyMap<string, RunView>[] = []
  for (const [source, acknowledged] of sources) runs.push(await runsIn(source, acknowledged, keysIn))
  const items = new Map<string, { readonly keys: string[]; readonly groups: readonly RunView[] }>()
  for (const key of keys) {
    const groups = runs.flatMap(one => one.get(key) ?? [])
    const id = JSON.stringify(groups)
    const item = items.get(id) ?? { keys: [], groups }
    item.keys.push(key)
    items.set(id, item)
  }
  const omitted = plan.sources.length - sources.length
  const why = `it names at most ${GROUPS_MAX} groups, and only those whose configuration you may read`
  return {
    evidence: { from: plan.origin, at, items: [...items.values()] },
    warnings:
      omitted === 0
        ? []
        : [`the evidence omits ${omitted} of the groups that use ${plan.origin.path}: ${why}`],
  }
}

/** Returns the promoted keys that have the promoted value in a bundle. Another layer may override a key. */
type KeysIn = (bundle: Digest) => Promise<ReadonlySet<string>>

async function runsIn(
  source: SourceGroup,
  acknowledged: Acknowledged,
  keysIn: KeysIn,
): Promise<ReadonlyMap<string, RunView>> {
  const since = await committedSince(source, keysIn)
  const bundles: (readonly [ReadonlySet<string>, number, number])[] = []
  for (const [digest, byNode] of acknowledged)
    bundles.push([await keysIn(digest), byNode.size, [...byNode.values()].reduce((a, b) => a + b, 0)])
  return new Map(
    [...since].map(([key, sinceMs]) => {
      const having = bundles.filter(([keys]) => keys.has(key))
      const nodes = having.reduce((sum, [, count]) => sum + count, 0)
      const processes = having.reduce((sum, [, , count]) => sum + count, 0)
      return [key, { group: source.group.name, since: isoTime(sinceMs), processes, nodes }]
    }),
  )
}

/** Returns, for each key that is in effect, the time from which the group had its value without interruption. */
async function committedSince(
  { group, revision }: SourceGroup,
  keysIn: KeysIn,
): Promise<ReadonlyMap<string, number>> {
  let unbroken = [...(await keysInAny(revision, keysIn))]
  const since = new Map(unbroken.map(key => [key, revision.atMs]))
  let newer = revision
  let readBytes = 0
  for (const one of group.revisions.filter(other => other.revision < revision.revision)) {
    // A failed revision was active on a node only if a restore follows it.
    const wasActive = one.outcome === 'committed' || newer.kind === 'restore' || newer.kind === 'rollback'
    newer = one
    if (!wasActive) continue
    readBytes += one.sizeBytes
    if (unbroken.length === 0 || readBytes > HISTORY_BYTES_MAX) break
    const same = await keysInAny(one, keysIn)
    unbroken = unbroken.filter(key => same.has(key))
    if (one.outcome === 'committed') for (const key of unbroken) since.set(key, one.atMs)
  }
  return since
}

/** With overrides, a value is in effect if any variant has it. */
async function keysInAny(content: Bundled, keysIn: KeysIn): Promise<ReadonlySet<string>> {
  const found = new Set<string>()
  for (const digest of bundleDigests(content)) for (const key of await keysIn(digest)) found.add(key)
  return found
}

/** Counts only processes on live nodes that report the revision which their node serves. */
function acknowledgedIn(view: StateView, group: GroupContext): Acknowledged {
  const found = new Map<Digest, Map<string, number>>()
  for (const record of view.listBelow(`sub/${group.name}/`)) {
    const { node, offline, active, known = [] } = contextOf(record)
    const content = group.revisions.find(({ revision }) => revision === active)
    const digest = content && bundleFor(content, boundTo(view, node)).digest
    const count = known.filter(({ state, revision }) => state === 'running' && revision === active).length
    if (isDone(record) || offline || digest === undefined || count === 0) continue
    found.set(digest, (found.get(digest) ?? new Map<string, number>()).set(node, count))
  }
  return found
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
    const outdated = [...Object.keys(promoted), ...change.remove].filter(key =>
      running.some(entries => !isSame(key, valueIn(entries, key), valueIn(promoted, key))),
    )
    if (outdated.length === 0) return []
    return [
      `${path} no longer runs the promoted value of ${keysText(outdated)}: it was changed or rolled back after this request was created`,
    ]
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_ENGINE_NOT_POSSIBLE') && !isKonorError(thrown, 'KONOR_ENGINE_NOT_FOUND'))
      throw thrown
    return [
      `the evidence is out of date: a group that uses ${path} is now degraded, or no group runs that path`,
    ]
  }
}
