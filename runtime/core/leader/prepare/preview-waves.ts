// Applies the waves of a job's policies to the current nodes of its groups.

import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { GroupPlan } from '../../../../actors/domain/group-plan.ts'
import {
  countRepetitions,
  forecastWaves,
  nodesWithoutWave,
  unmatchedWaves,
} from '../../../../policies/forecast-waves.ts'
import { describeWave } from '../../../../policies/kit/describe-wave.ts'
import { readerOf } from '../../governance/reader.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { countedNodesOf } from '../wave-outlook.ts'

const WARNINGS_MAX = 10
const NAMES_MAX = 3
/** Each wave journals all members so far, so the cost of a rollout is its waves times its nodes. */
const REPETITIONS_MAX = 500

type Plans = readonly Pick<GroupPlan, 'group' | 'policy'>[]

/** Omits the groups without nodes or waves. */
export function previewWaves(view: StateView, principal: string, plans: Plans) {
  const reader = readerOf(view, principal)
  return plans.flatMap(({ group, policy }) => {
    const nodes = reader.mayReadText(groupAddress(group)) ? countedNodesOf(view, group) : []
    const waves = nodes.length === 0 ? [] : forecastWaves(policy, nodes, group)
    return waves.length === 0 ? [] : { group, waves }
  })
}

export function unmatchedWaveWarnings(view: StateView, principal: string, plans: Plans): readonly string[] {
  return plans
    .flatMap(({ group, policy }) => {
      const waves = unmatchedWaves(policy, () => countedNodesOf(view, group))
      const warnings = waves.map(
        wave =>
          `the wave "${wave}" of policy ${policy.name} matches no node of group ${group}: check the node labels. ` +
          'Nodes that left or are absent do not count',
      )
      const omitted = nodesWithoutWave(policy, () => countedNodesOf(view, group), group)
      const names = omitted.slice(0, NAMES_MAX).join(', ') + (omitted.length > NAMES_MAX ? ', …' : '')
      if (omitted.length > 0)
        warnings.push(
          `policy ${policy.name} has no wave for ${describeWave(omitted.length)} of group ${group} (${names}), ` +
            'which will change at the commit: check the node labels, or end with an offer to 100% that no guard skips',
        )
      return warnings.length > 0 && readerOf(view, principal).mayReadText(groupAddress(group)) ? warnings : []
    })
    .slice(0, WARNINGS_MAX)
}

export function refuseTooManyWaves(view: StateView, principal: string, plans: Plans): void {
  for (const { group, policy } of plans) {
    const count = countRepetitions(policy, () => countedNodesOf(view, group))
    if (count <= REPETITIONS_MAX) continue
    const problem = readerOf(view, principal).mayReadText(groupAddress(group))
      ? `policy ${policy.name} would need ${count} waves in group ${group}`
      : 'the policy of an affected group would need too many waves'
    throw new KonorError(
      'KONOR_ENGINE_NOT_POSSIBLE',
      `${problem}, and the limit is ${REPETITIONS_MAX}: use a larger step, such as 1%, or a label with fewer values`,
    )
  }
}
