// Applies the waves of a job's policies to the current nodes of its groups.

import { groupAddress, nodeAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { GroupPlan } from '../../../../actors/domain/group-plan.ts'
import { countRepetitions, forecastWaves, unmatchedWaves } from '../../../../policies/forecast-waves.ts'
import type { EligibleNode } from '../../../../policies/kit/choose-nodes.ts'
import { readerOf } from '../../governance/reader.ts'
import { contextAt, contextOf, isInState } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'

const WARNINGS_MAX = 10
/** Each wave journals all members so far, so the cost of a rollout is its waves times its nodes. */
const REPETITIONS_MAX = 500

type Plans = readonly Pick<GroupPlan, 'group' | 'policy'>[]

/** Omits the groups without nodes or waves. */
export function previewWaves(view: StateView, principal: string, plans: Plans) {
  const reader = readerOf(view, principal)
  return plans.flatMap(({ group, policy }) => {
    const nodes = reader.mayReadText(groupAddress(group)) ? nodesOf(view, group) : []
    const waves = nodes.length === 0 ? [] : forecastWaves(policy, nodes, group)
    return waves.length === 0 ? [] : { group, waves }
  })
}

export function unmatchedWaveWarnings(view: StateView, principal: string, plans: Plans): readonly string[] {
  return plans
    .flatMap(({ group, policy }) => {
      const waves = unmatchedWaves(policy, () => nodesOf(view, group))
      if (waves.length === 0 || !readerOf(view, principal).mayReadText(groupAddress(group))) return []
      return waves.map(
        wave =>
          `the wave "${wave}" of policy ${policy.name} matches no node of group ${group}: check the node labels`,
      )
    })
    .slice(0, WARNINGS_MAX)
}

export function refuseTooManyWaves(view: StateView, principal: string, plans: Plans): void {
  for (const { group, policy } of plans) {
    const count = countRepetitions(policy, () => nodesOf(view, group))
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

function nodesOf(view: StateView, group: string): readonly EligibleNode[] {
  return view
    .listBelow(`sub/${group}/`)
    .filter(one => isInState(one, 'following'))
    .map(one => contextOf(one))
    .map(({ node, told: { offline, programs = 'none' } }) => ({
      name: node,
      offline,
      programs,
      counts: !offline,
      labels: () => contextAt(view, nodeAddress(node))?.labels ?? {},
    }))
}
