import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { bundleFor } from '../../../../actors/domain/layering.ts'
import type { GroupRevision } from '../../../../actors/group/context.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { tokenLabelsOf } from '../../../core/leader/commands/machine-rights.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { FORMER_KEYS_MAX, type FormerKey, type FormerKeysQuery } from '../../../network/links/former-keys.ts'
import { groupsOf } from './desired-state.ts'
import { mitigationOfRevision } from '../../../core/leader/mitigation.ts'

/** One query reads the newest bundles up to this total size. */
const READ_BYTES_MAX = 32 * 2 ** 20

/** Returns the keys that the node's variant had in retained revisions, and lacks in this one. The newest come first. */
export async function findFormerKeys(
  leader: Leader,
  node: string,
  query: FormerKeysQuery,
): Promise<readonly FormerKey[]> {
  const { view } = leader
  const group = groupsOf(view, node).includes(query.group) ? groupNamed(view, query.group) : undefined
  const labels = tokenLabelsOf(view, node)
  let readBytes = 0
  const revisions = (group?.revisions ?? [])
    .filter(one => one.revision <= query.revision)
    .filter(one => (readBytes += bundleFor(one, labels).sizeBytes) <= READ_BYTES_MAX)
    .toReversed()
  const drops = new Map<string, readonly Omit<FormerKey, 'key' | 'wasSealed'>[]>()
  const sealed = new Set<string>()
  let held = new Set<string>()
  for (const one of revisions) {
    const { revision } = one
    const blob = await leader.getBlob(bundleFor(one, labels).digest)
    if (blob === undefined) return []
    const entries = mapInBlob(blob)
    const keys = new Set(Object.keys(entries))
    if (one.outcome !== 'committed' && revision !== query.revision) {
      // A `strong` rollout can roll back after nodes have seen its commit.
      for (const key of keys)
        if (!held.has(key) && !drops.has(key)) drops.set(key, [{ revision, undoneTo: revision - 1 }])
      continue
    }
    const target = undoTargetOf(leader.view, one, revisions)
    for (const key of held) {
      if (keys.has(key)) continue
      const earlier = drops.get(key) ?? []
      // An undo can also return a key to an earlier removal.
      const restored = earlier.findLast(drop => drop.revision <= (target ?? 0))
      const undoneTo = restored === undefined ? target : restored.undoneTo
      const removal = restored && { removedIn: restored.removedIn ?? restored.revision }
      drops.set(key, [...earlier, { revision, ...(undoneTo === undefined ? removal : { undoneTo }) }])
    }
    for (const key of keys) if (isSealed(entries[key])) sealed.add(key)
    held = keys
  }
  return [...drops]
    .filter(([key]) => !held.has(key))
    .flatMap(([key, all]) => all.slice(-1).map(drop => ({ key, wasSealed: sealed.has(key), ...drop })))
    .sort((a, b) => b.revision - a.revision)
    .slice(0, FORMER_KEYS_MAX)
}

/** Returns the latest revision to which an undo may have returned. Undefined for an ordinary change. */
function undoTargetOf(
  view: StateView,
  one: GroupRevision,
  oldestFirst: readonly GroupRevision[],
): number | undefined {
  if (one.restores !== undefined || !mitigationOfRevision(view, one).isUndo) return one.restores
  const undone = contextAt(view, jobAddress(one.job))?.undoes
  return (oldestFirst.find(({ job }) => job === undone) ?? one).revision - 1
}
