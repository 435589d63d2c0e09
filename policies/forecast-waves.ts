// Predicts the waves of a policy for previews. A rollout selects them with the same planner.

import { isEachWave, isRepeating, type WaveList } from '../actors/domain/cohort.ts'
import type { ResolvedPolicy } from '../actors/domain/group-plan.ts'
import { offersIn } from './kit/check-machine.ts'
import { type EligibleNode, labelOf, matching } from './kit/choose-nodes.ts'
import { describeResolvedWave, describeWave } from './kit/describe-wave.ts'
import { planWaves } from './kit/plan-waves.ts'
import { machineNamed } from './kit/policy-statechart.ts'
import { chainOf } from './resolve-policy.ts'
import { type OfferTo, waveListOf } from './vocabulary/intents.ts'

/** Maximum number of lines in a forecast, apart from the one that counts the omitted waves. */
const LINES_MAX = 20

/** Returns lines such as `wave 1: zone=a (adds 3 nodes)`. Equal waves share a line. */
export function forecastWaves(
  policy: ResolvedPolicy,
  nodes: readonly EligibleNode[],
  group: string,
): readonly string[] {
  const offered = new Set<string>()
  const runs: { readonly text: string; readonly from: number; to: number }[] = []
  for (const one of chainOf(policy)) {
    const progress = { nodes, offered, salt: String(one.options['salt'] ?? group) }
    const isLooping = canLoop(one)
    let index = 0
    for (const list of listsOf(one))
      for (const wave of planWaves(list, progress)) {
        const isSkipped = wave.adds === 0 && one.options['skipEmptyWaves'] === true
        const text = `${describeResolvedWave(wave)} (${isSkipped ? 'skipped' : `adds ${describeWave(wave.adds)}`})`
        const last = runs.at(-1)
        if (++index > 1 && last?.text === text) last.to = index
        else runs.push({ text, from: index, to: index })
        if (!isLooping) break
      }
  }
  const lines = runs.map(({ text, from, to }) =>
    from === to ? `wave ${from}: ${text}` : `waves ${from} to ${to}, each: ${text}`,
  )
  return lines.length > LINES_MAX
    ? [...lines.slice(0, LINES_MAX), `and so on, until wave ${runs.at(-1)?.to}`]
    : lines
}

/** Counts the waves that `each` and `step` would form. It reads the nodes only if a wave repeats. */
export function countRepetitions(policy: ResolvedPolicy, readNodes: () => readonly EligibleNode[]): number {
  const lists = chainOf(policy)
    .filter(canLoop)
    .flatMap(listsOf)
    .filter(({ waves }) => waves.some(isRepeating))
  if (lists.length === 0) return 0
  const progress = { nodes: readNodes(), offered: new Set<string>(), salt: '' }
  return lists
    .flatMap(list => Array.from(planWaves(list, progress)))
    .filter(({ kind }) => kind === 'repeated').length
}

function canLoop({ chart }: ResolvedPolicy): boolean {
  return machineNamed(chart) === undefined || /"(nodes-remain|last-wave)"/.test(chart)
}

/** Describes the waves whose labels no node has. It reads the nodes only if a wave names a label. */
export function unmatchedWaves(
  policy: ResolvedPolicy,
  readNodes: () => readonly EligibleNode[],
): readonly string[] {
  const waves = chainOf(policy)
    .flatMap(listsOf)
    .flatMap(list => list.waves)
    .filter(wave => typeof wave === 'object')
  const nodes = waves.length === 0 ? [] : readNodes()
  if (nodes.length === 0) return []
  const hasLabel = (label: string): boolean => nodes.some(node => labelOf(node, label) !== undefined)
  const unmatched = waves.filter(wave => {
    if (isEachWave(wave)) return !hasLabel(wave.each)
    return 'perLabel' in wave ? !hasLabel(wave.perLabel) : !nodes.some(matching(wave.where))
  })
  return [...new Set(unmatched.map(wave => describeWave(wave)))]
}

/** The offers of a custom statechart count in their written order. */
function listsOf({ chart, options }: ResolvedPolicy): readonly WaveList[] {
  const machine = machineNamed(chart)
  if (machine === undefined) {
    if ('waves' in options) return [waveListOf(options, { nextOf: 'waves', rest: true })]
    return 'cohort' in options ? [waveListOf(options, { option: 'cohort' })] : []
  }
  const offers = offersIn(machine, options).filter(({ name }) => name === 'to')
  const distinct = new Map(offers.map(({ to }) => [JSON.stringify(to), to as OfferTo]))
  return [...distinct.values()].map(to => waveListOf(options, to))
}
