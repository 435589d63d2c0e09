// The waves that add nodes. In a group of 4 nodes, `[1, 10%, 50%, 100%]` reaches 1, 2 and 4.

import type { ResolvedPolicy } from '../../../../actors/domain/group-plan.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import { expectedWaves } from '../../../../policies/kit/expected-waves.ts'
import { chainOf } from '../../../../policies/resolve-policy.ts'
import type { RolloutEvidence } from '../../../core/contract/rollout-evidence.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { countedNodesOf } from '../../../core/leader/waves/wave-outlook.ts'

/** Of more waves, those around the current one are listed. */
const WAVE_SIZES_MAX = 20

/** Clients poll a rollout, and a forecast sorts the nodes. It is reused until the wave or the group's size changes. */
const forecasts = new WeakMap<ResolvedPolicy, Map<string, { key: string; sizes: readonly number[] }>>()

/** Returns the cumulative sizes. The current one is exact, and the others follow from today's nodes. */
export function waveSizes(
  view: StateView,
  rollout: RolloutContext,
  { reached, total }: RolloutEvidence['nodes'],
): readonly number[] {
  // A forecast counts online nodes. The offline ones belong to the last wave.
  const expected = forecast(view, rollout).filter(size => size < total - rollout.counts.offline)
  const near = expected
    .toSorted((a, b) => Math.abs(a - reached) - Math.abs(b - reached))
    .slice(0, WAVE_SIZES_MAX - 2)
  return [...new Set([...near, reached, total])].filter(size => size > 0).sort((a, b) => a - b)
}

function forecast(view: StateView, rollout: RolloutContext): readonly number[] {
  const { group, revision, policy, cohort, counts } = rollout
  if (policy === null || cohort === undefined) return []
  const key = `${revision} ${cohort.offer} ${counts.nodes} ${counts.offline}`
  const known = forecasts.get(policy) ?? new Map<string, { key: string; sizes: readonly number[] }>()
  const cached = known.get(group)
  if (cached?.key === key) return cached.sizes
  const progress = { nodes: countedNodesOf(view, group), salt: cohort.salt, offered: new Set<string>() }
  let size = 0
  const sizes = chainOf(policy)
    .flatMap(one => expectedWaves(one, progress))
    .map(({ adds }) => (size += adds))
  forecasts.set(policy, known.set(group, { key, sizes }))
  return sizes
}
