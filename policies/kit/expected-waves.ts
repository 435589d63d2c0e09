// Expands all offers of one policy. A rollout itself knows only the list of its current offer.

import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { type Cohort, isRepeating, type WaveList } from '../../actors/domain/cohort.ts'
import type { ResolvedPolicy } from '../../actors/domain/group-plan.ts'
import { type OfferTo, waveListOf } from '../vocabulary/intents.ts'
import { offersIn } from './check-machine.ts'
import type { EligibleNode } from './choose-nodes.ts'
import { healthyRun } from './healthy-run.ts'
import { nextWave, type PlannedWave, planWaves } from './plan-waves.ts'
import { machineNamed } from './policy-statechart.ts'

/** Returns the waves of each list, and adds their nodes to `offered`. An offer without nodes is still a wave. */
export function expectedWaves(
  policy: ResolvedPolicy,
  progress: Parameters<typeof planWaves>[1],
  lists = listsOf(policy),
): readonly (readonly PlannedWave[])[] {
  return lists.map(list => {
    const planned = planWaves(list, progress)
    const first = planned.next().value
    if (first === undefined) return [{ ...nextWave(list, progress), to: list.waves[0] ?? 0, adds: 0 }]
    return canLoop(policy) ? [first, ...planned] : [first]
  })
}

/** Returns the waves of the offers after the current one. It reads the nodes only if their number depends on them. */
export function wavesOfLaterOffers(
  policy: ResolvedPolicy,
  { list, to, salt, wave, of }: Cohort,
  readNodes: () => readonly EligibleNode[],
): readonly PlannedWave[] {
  const lists = listsOf(policy)
  if (lists.length < 2) return []
  const offer = digestOf(list?.waves ?? to)
  const current = lists.findIndex(
    ({ waves }) => digestOf(list ? waves : (waves[of > 1 ? wave - 1 : 0] ?? null)) === offer,
  )
  if (current === -1) return []
  const needsNodes = lists.slice(current + 1).some(({ waves, hasRest }) => hasRest || waves.some(isRepeating))
  const progress = { nodes: needsNodes ? readNodes() : [], salt, offered: new Set<string>() }
  return expectedWaves(policy, progress, lists)
    .slice(current + 1)
    .flat()
}

export function canLoop({ chart }: ResolvedPolicy): boolean {
  return machineNamed(chart) === undefined || /"(nodes-remain|last-wave)"/.test(chart)
}

/** The offers of a custom statechart count in the order of a healthy rollout, or else in their written order. */
export function listsOf({ chart, options }: ResolvedPolicy): readonly WaveList[] {
  const machine = machineNamed(chart)
  if (machine === undefined) {
    if ('waves' in options) return [waveListOf(options, { nextOf: 'waves', rest: true })]
    return 'cohort' in options ? [waveListOf(options, { option: 'cohort' })] : []
  }
  const healthy = healthyRun(machine, options)
    .flatMap(({ actions }) => actions)
    .flatMap(one => (typeof one === 'object' && one.type === 'offer' ? [one.params?.['to'] ?? '100%'] : []))
  const offers =
    healthy.length > 0
      ? healthy
      : offersIn(machine, options).flatMap(({ name, to }) => (name === 'to' ? [to] : []))
  const distinct = new Map(offers.map(to => [JSON.stringify(to), to as OfferTo]))
  return [...distinct.values()].map(to => waveListOf(options, to))
}
