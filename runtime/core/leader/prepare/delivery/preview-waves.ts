// Applies the waves of a job's policies to the current nodes of its groups.

import { groupAddress, nodeAddress } from '../../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { GroupPlan } from '../../../../../actors/domain/group-plan.ts'
import { bundleFor, pathsFor, trustedLabels } from '../../../../../actors/domain/layering.ts'
import type { NodeLabels } from '../../../../../actors/domain/node-labels.ts'
import {
  countRepetitions,
  forecastWaves,
  nodesWithoutWave,
  unmatchedWaves,
} from '../../../../../policies/forecast-waves.ts'
import { describeWave } from '../../../../../policies/kit/describe-wave.ts'
import type { EligibleNode } from '../../../../../policies/kit/choose-nodes.ts'
import { listsOf } from '../../../../../policies/kit/expected-waves.ts'
import { chainOf } from '../../../../../policies/resolve-policy.ts'
import { readerOf } from '../../../governance/reader.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import { excuseNodes } from '../../waves/excuse-nodes.ts'
import { groupNamed } from '../../state-queries.ts'
import { countedNodesOf, followersOf } from '../../waves/wave-outlook.ts'

const WARNINGS_MAX = 10
const NAMES_MAX = 3
/** Each wave journals all members so far, so the cost of a rollout is its waves times its nodes. */
const REPETITIONS_MAX = 500

type Plan = Pick<GroupPlan, 'group' | 'policy' | 'digest' | 'sizeBytes' | 'layering' | 'variants'>
type Plans = readonly Plan[]

/** Omits the groups without nodes or waves. */
export function previewWaves(view: StateView, principal: string, plans: Plans) {
  const reader = readerOf(view, principal)
  return plans.flatMap(plan => {
    const { group, policy } = plan
    const nodes = reader.mayReadText(groupAddress(group)) ? nodesAtOffer(view, plan) : []
    const waves = nodes.length === 0 ? [] : forecastWaves(policy, nodes, group)
    return waves.length === 0 ? [] : { group, waves }
  })
}

/** Returns the nodes as the first selection of the plan's rollout would see them now. */
function nodesAtOffer(view: StateView, plan: Plan): readonly EligibleNode[] {
  const { group, policy, digest } = plan
  const waves = chainOf(policy)
    .flatMap(listsOf)
    .flatMap(list => list.waves)
  const rollout = {
    revision: (groupNamed(view, group)?.lastRevision ?? 0) + 1,
    digest,
    roster: { places: [] },
    cohort: { to: 0, list: { waves, hasRest: false }, members: [], counts: null },
  }
  const isAffected = (node: string): boolean =>
    changesVariant(view, plan, contextAt(view, nodeAddress(node))?.bound)
  const { excused } = excuseNodes(rollout, {
    nodes: followersOf(view, group),
    labelsOf: node => contextAt(view, nodeAddress(node))?.labels ?? {},
    isAffected,
  })
  return countedNodesOf(view, group, { ...rollout, excused }).map(one => ({
    ...one,
    isAffected: isAffected(one.name),
  }))
}

/** In a group with overrides, whether the plan changes the values of a node with these token labels. */
function changesVariant(view: StateView, plan: Plan, bound: NodeLabels | undefined): boolean {
  const committed = groupNamed(view, plan.group)?.committed
  if (!committed || (committed.variants ?? plan.variants) === undefined) return false
  return bundleFor(committed, bound).digest !== bundleFor(plan, bound).digest
}

/** One affected node that is online lets a rollout commit, even if it runs only some of the changed overrides. */
export function untestedOverrideWarnings(
  view: StateView,
  principal: string,
  plans: readonly GroupPlan[],
): readonly string[] {
  return plans
    .flatMap(plan => {
      const { group, layering, pins } = plan
      const before = groupNamed(view, group)?.committed?.pins
      const changed = (layering?.overrides ?? []).filter(
        ({ set, where }) =>
          before?.[set]?.version !== pins[set]?.version && changesVariant(view, plan, { labels: where }),
      )
      if (changed.length === 0) return []
      const witnesses = followersOf(view, group)
        .filter(({ offline }) => !offline)
        .map(({ node }) => contextAt(view, nodeAddress(node))?.bound)
        .filter(bound => changesVariant(view, plan, bound))
      const reader = readerOf(view, principal)
      if (witnesses.length === 0 || !reader.mayReadText(groupAddress(group))) return []
      const tested = new Set(witnesses.flatMap(bound => pathsFor(plan, trustedLabels(layering, bound))))
      return [...new Set(changed.map(({ set }) => set))]
        .filter(set => !tested.has(set) && reader.may('viewer', set))
        .map(
          set =>
            `no online node of group ${group} receives the change of the override ${set}, so it can commit untested: ` +
            'change that override separately, when one of its nodes is online',
        )
    })
    .slice(0, WARNINGS_MAX)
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
