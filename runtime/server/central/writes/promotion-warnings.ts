import { groupAddress } from '../../../../actors/vocabulary/addresses.ts'
import { durationMs } from '../../../../actors/vocabulary/duration.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import type { PromotionPlan } from '../../../core/leader/plan-promotion.ts'
import { groupsLayering } from '../../../core/leader/state-queries.ts'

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
