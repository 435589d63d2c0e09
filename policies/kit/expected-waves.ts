// Expands all offers of one policy. A rollout itself knows only the list of its current offer.

import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { type Cohort, type WaveList } from '../../actors/domain/cohort.ts'
import type { ResolvedPolicy } from '../../actors/domain/group-plan.ts'
import type { StateConfig } from '../../actors/domain/statechart.ts'
import { needsPlan, type OfferTo, waveListOf } from '../vocabulary/intents.ts'
import { offersIn } from './check-machine.ts'
import { type EligibleNode, inSelectionOrder } from './choose-nodes.ts'
import { type ExpectedWave, healthyRun, healthyRunWith, type Move } from './healthy-run.ts'
import { nextWave, type PlannedWave, planWaves } from './plan-waves.ts'
import { machineNamed } from './policy-statechart.ts'

/** Each new list scans all nodes. Beyond this many visits, a forecast takes the lists in order instead. */
const NODE_VISITS_MAX = 200_000

type Progress = Parameters<typeof planWaves>[1]

/** One wave of a custom policy's healthy run. */
interface OfferedWave extends ExpectedWave {
  /** The waves of its list, from the offer that began the list. `index` selects this one. */
  readonly planned: readonly PlannedWave[]
  readonly wave: PlannedWave
  /** The nodes in the order of their waves. The first `reached` were offered the candidate. */
  readonly order: readonly string[]
  readonly reached: number
}

/** Returns the waves of a policy, and adds their nodes to `offered`. An offer without nodes is still a wave. */
export function expectedWaves(policy: ResolvedPolicy, progress: Progress): readonly PlannedWave[] {
  const run = offeredWaves(policy, progress)
  const last = run.at(-1)
  if (last !== undefined) {
    for (const name of last.order.slice(0, last.reached)) progress.offered.add(name)
    return run.map(({ wave }) => wave)
  }
  return listsOf(policy).flatMap(list => {
    const planned = planWaves(list, progress)
    const first = planned.next().value
    if (first === undefined) return emptyWave(list, progress)
    return canLoop(policy) ? [first, ...planned] : first
  })
}

function emptyWave(list: WaveList, progress: Progress): PlannedWave {
  return { ...nextWave(list, progress), to: list.waves[0] ?? 0, adds: 0 }
}

/** Runs a custom statechart on these nodes. Returns no waves for a built-in one, or if it has no healthy run. */
function offeredWaves(policy: ResolvedPolicy, progress: Progress): OfferedWave[] {
  const run = runOn(policy, progress)
  // Only an offer after an unfinished list depends on the order of the nodes, and sorting is slow.
  const leavesList = run.slice(1).some(({ planned }, at) => {
    const before = run[at]
    return before !== undefined && before.planned !== planned && before.index < before.planned.length - 1
  })
  return leavesList
    ? runOn(policy, { ...progress, nodes: inSelectionOrder(progress.nodes, progress.salt) })
    : run
}

function runOn({ chart, options }: ResolvedPolicy, progress: Progress): OfferedWave[] {
  const machine = machineNamed(chart)
  if (machine === undefined) return []
  return [...new Set(movesOn(machine, options, progress).flatMap(({ wave }) => wave ?? []))]
}

/** Returns the healthy run of any statechart on these nodes, and adds the nodes of its waves to `offered`. */
export function expectedMoves(
  machine: StateConfig,
  options: ResolvedPolicy['options'],
  progress: Progress,
): readonly Move[] {
  const moves = movesOn(machine, options, progress)
  const last = moves.at(-1)?.wave
  for (const name of last?.order.slice(0, last.reached) ?? []) progress.offered.add(name)
  return moves
}

function movesOn(
  machine: StateConfig,
  options: ResolvedPolicy['options'],
  { nodes, salt, offered }: Progress,
): readonly Move<OfferedWave>[] {
  let visits = 0
  const online = nodes.filter(({ offline }) => !offline).length
  const moves = healthyRunWith<OfferedWave>(machine, options, (offer, before) => {
    const { number = 0, order: earlier = [...offered], reached: start = offered.size } = before ?? {}
    const whole = waveListOf(options, offer)
    const isPlanned = needsPlan(whole)
    const listed = typeof offer === 'object' && 'nextOf' in offer ? number : 0
    const list = isPlanned ? whole : { waves: [whole.waves[listed] ?? '100%'], hasRest: false }
    const text = JSON.stringify(list.waves)
    const continued = isPlanned && before?.list === text ? before : undefined
    if (continued === undefined) visits += nodes.length
    // An unchanged wave ends the search.
    if (visits > NODE_VISITS_MAX && before !== undefined) return before
    const progress = { nodes, salt, offered: new Set(continued ? [] : earlier.slice(0, start)) }
    const planned = continued?.planned ?? [...planWaves(list, progress)]
    const index = Math.min((continued?.index ?? -1) + 1, planned.length)
    const order = continued?.order ?? [...progress.offered]
    const wave = planned[index] ?? emptyWave(list, { nodes: [], salt, offered })
    const [reached, following] = [start + wave.adds, planned[index + 1]]
    const skips = options['skipEmptyWaves'] === true
    const isLast = isPlanned ? (following?.kind ?? 'rest') === 'rest' : number + 1 >= whole.waves.length
    return {
      to: wave.to,
      number: number + 1,
      list: text,
      entry: wave.position.entry,
      index: isPlanned ? index : Math.min(listed, whole.waves.length),
      isRest: wave.kind === 'rest',
      isLast: isLast || (skips && reached >= online),
      leavesNodes: reached < online && (!isPlanned || following !== undefined),
      isEmpty: skips && wave.adds === 0,
      planned,
      wave,
      order,
      reached,
    }
  })
  return visits > NODE_VISITS_MAX ? [] : moves
}

/**
 * Returns the waves after a custom policy's current one, or undefined if the rollout's own plan has them all.
 * It reads the nodes only if the waves depend on them.
 */
export function laterWaves(
  policy: ResolvedPolicy,
  { list, to, salt, wave, plan }: Cohort,
  readNodes: () => readonly EligibleNode[],
): { readonly followsPlan: boolean; readonly waves: readonly PlannedWave[] } | undefined {
  const lists = listsOf(policy)
  if (
    lists.length === 1 &&
    canLoop(policy) &&
    (list?.hasRest === false || machineNamed(policy.chart) === undefined)
  )
    return undefined
  const needsNodes =
    lists.some(needsPlan) ||
    /"(nodes-remain|empty-wave)"/.test(policy.chart) ||
    policy.options['skipEmptyWaves'] === true
  const run = offeredWaves(policy, { nodes: needsNodes ? readNodes() : [], salt, offered: new Set() })
  const offer = digestOf(list?.waves ?? [to])
  const similar = run.filter(one => digestOf(JSON.parse(one.list) as CborValue) === offer)
  // The numbers shift if nodes have joined or left since the rollout began.
  const current = similar.findLast(({ number }) => number <= wave) ?? similar[0]
  if (current === undefined) return undefined
  const end = run.findLast(one => one.planned === current.planned) ?? current
  const followsPlan = plan !== undefined && end.index === end.planned.length - 1
  return { followsPlan, waves: run.slice((followsPlan ? end : current).number).map(one => one.wave) }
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
