// Describes the current and the remaining waves of a rollout, for every view of it.

import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import type { Cohort } from '../../../../actors/domain/cohort.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import { isExcused, type Judge, judgedStatus } from '../../../../actors/rollout/judged-status.ts'
import type { EligibleNode } from '../../../../policies/kit/choose-nodes.ts'
import { describeResolvedWave } from '../../../../policies/kit/describe-wave.ts'
import { laterWaves } from '../../../../policies/kit/expected-waves.ts'
import { contextAt, contextOf, isInState } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { LATER_WAVES_MAX } from './choose-cohort.ts'

interface WaveOutlook {
  readonly of: number
  readonly target: string
  /** The first few of the later waves. */
  readonly later?: readonly string[]
}

export function waveOutlook(view: StateView, rollout: RolloutContext, cohort: Cohort): WaveOutlook {
  const { group, policy } = rollout
  const { wave, of, to, list, plan } = cohort
  const forecast =
    policy === null ? undefined : laterWaves(policy, cohort, () => countedNodesOf(view, group, rollout))
  const { followsPlan = true, waves: further = [] } = forecast ?? {}
  const later = [...(followsPlan ? (plan?.later ?? []) : []), ...further].slice(0, LATER_WAVES_MAX)
  return {
    of: Math.max(wave, followsPlan ? of : 0) + further.length,
    target: describeResolvedWave(to === 0 ? { to: list?.waves[0] ?? to } : (plan ?? cohort)),
    ...((plan !== undefined || later.length > 0) && {
      later: later.map(describeResolvedWave),
    }),
  }
}

/** Returns the subscriptions that a wave can select, which excludes draining and absent nodes. */
export function followersOf(view: StateView, group: string) {
  return view
    .listBelow(`sub/${group}/`)
    .filter(one => isInState(one, 'following'))
    .map(one => contextOf(one))
}

/** Returns the nodes that a wave can select. With a rollout, they have the status that its selection would see. */
export function countedNodesOf(view: StateView, group: string, rollout?: Judge): readonly EligibleNode[] {
  return followersOf(view, group).map(({ node, told }) => ({
    name: node,
    offline: told.offline,
    programs: (rollout ? judgedStatus(rollout, node, told) : told).programs ?? 'none',
    counts: !told.offline,
    isExcused: rollout !== undefined && isExcused(rollout, node, told),
    labels: () => contextAt(view, nodeAddress(node))?.labels ?? {},
  }))
}
