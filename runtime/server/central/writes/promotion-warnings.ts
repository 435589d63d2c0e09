// Warns about promoted values that have not soaked, or that the target's groups will not receive.

import { groupAddress } from '../../../../actors/vocabulary/addresses.ts'
import { durationMs } from '../../../../actors/vocabulary/duration.ts'
import { variantsOf } from '../../../../actors/vocabulary/layering.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText, pinnedEntries } from '../../../core/leader/committed-values.ts'
import type { PromotionPlan } from '../../../core/leader/plan-promotion.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import { NO_ENTRIES } from '../../../core/planner/observed.ts'
import { groupsLayering } from '../../../core/leader/state-queries.ts'
import { type Layer, layerEntries, sameValue } from '../../../core/planner/resolve-bundle.ts'
import { layersFor } from '../../../core/planner/resolve-variants.ts'

const HIDDEN_WARNINGS_MAX = 20

/** Names the keys whose run time is below the longest soak of the target's groups that the reader may read. */
export function soakWarnings(
  view: StateView,
  reader: Reader,
  { change, origin }: PromotionPlan,
  ranMsByKey: ReadonlyMap<string, number>,
): readonly string[] {
  const [longest] = groupsLayering(view, change.path)
    .filter(({ name }) => reader.reads(groupAddress(name)))
    .flatMap(({ name, after }) => (after?.soak === undefined ? [] : [{ name, soak: after.soak }]))
    .sort((a, b) => durationMs(b.soak) - durationMs(a.soak))
  if (longest === undefined) return []
  const keys = Object.keys(change.set).filter(key => (ranMsByKey.get(key) ?? 0) < durationMs(longest.soak))
  if (keys.length === 0) return []
  return [
    `the evidence does not show that ${keysText(keys)} from ${origin.path} ran for ${longest.soak}, the soak time of group ${longest.name}`,
  ]
}

/** Names the promoted keys that a later layer hides, in the groups that the reader may read. */
export function hiddenValueWarnings(
  preparation: Preparation,
  reader: Reader,
  { change }: PromotionPlan,
): readonly string[] {
  const warnings: string[] = []
  for (const { name: group, committed } of groupsLayering(preparation.view, change.path)) {
    if (warnings.length > HIDDEN_WARNINGS_MAX) break
    if (committed === null || !reader.reads(groupAddress(group))) continue
    const { sets, pins, layering } = committed
    const after = sets.map(path => ({
      path,
      entries:
        path === change.path ? change.set : pins[path] ? pinnedEntries(preparation, pins[path]) : NO_ENTRIES,
      isDeep: layering?.merge === 'deep',
    }))
    const hidden = [...variantsOf(layering).values()]
      .map(labels => layersFor({ layers: after, layering }, labels))
      .filter(layers => layers.some(({ path }) => path === change.path))
      .map(layers => hiddenKeys(layers, change.path, Object.keys(change.set)))
    const keys = [...new Set(hidden.flat())]
    if (keys.length === 0) continue
    const where = hidden.every(one => one.length === keys.length) ? 'in' : 'on some nodes of'
    warnings.push(`a layer after ${change.path} hides ${keysText(keys)} ${where} group ${group}`)
  }
  return warnings.length > HIDDEN_WARNINGS_MAX
    ? [...warnings.slice(0, HIDDEN_WARNINGS_MAX), 'more warnings about hidden values are not shown']
    : warnings
}

/** A key is hidden if the later layers alone yield the same value. A deep merge can keep a part of a map. */
function hiddenKeys(layers: readonly Layer[], path: string, keys: readonly string[]): readonly string[] {
  const index = layers.findIndex(layer => layer.path === path)
  const withPath = layerEntries(layers.slice(index), new Set(keys))
  const later = layerEntries(layers.slice(index + 1), new Set(keys))
  return keys.filter(
    key => later.has(key) && sameValue(later.get(key)?.value ?? null, withPath.get(key)?.value ?? null),
  )
}
