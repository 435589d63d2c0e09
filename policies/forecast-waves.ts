// Predicts the waves of a policy for previews. A rollout selects them with the same planner.

import { digestOf } from '../actors/domain/canonical/digest.ts'
import { isEachWave, isRepeating, type WaveSize } from '../actors/domain/cohort.ts'
import type { ResolvedPolicy } from '../actors/domain/group-plan.ts'
import { typeOf } from '../actors/domain/statechart-parts.ts'
import { guardedStrict } from './guarded.ts'
import { type EligibleNode, labelOf, matching } from './kit/choose-nodes.ts'
import { describeResolvedWave, describeWave } from './kit/describe-wave.ts'
import { canLoop, expectedWaves, listsOf } from './kit/expected-waves.ts'
import { healthyRun } from './kit/healthy-run.ts'
import { planWaves } from './kit/plan-waves.ts'
import { machineNamed } from './kit/policy-statechart.ts'
import { chainOf } from './resolve-policy.ts'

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
    let index = 0
    for (const wave of expectedWaves(one, progress)) {
      const isSkipped = wave.adds === 0 && one.options['skipEmptyWaves'] === true
      const text = `${describeResolvedWave(wave)} (${isSkipped ? 'skipped' : `adds ${describeWave(wave.adds)}`})`
      const last = runs.at(-1)
      if (++index > 1 && last?.text === text) last.to = index
      else runs.push({ text, from: index, to: index })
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

/** The waves of `guarded-strict` are meant for any group, so one that is skipped is not a mistake of the user. */
function skipsPresetWaves({ options }: ResolvedPolicy): boolean {
  return (
    options.skipEmptyWaves === true &&
    digestOf(options['waves'] ?? []) === digestOf(guardedStrict.defaults['waves'] ?? [])
  )
}

/** Describes the waves whose labels no node has. It reads the nodes only if a wave names a label. */
export function unmatchedWaves(
  policy: ResolvedPolicy,
  readNodes: () => readonly EligibleNode[],
): readonly string[] {
  const waves = chainOf(policy)
    .filter(one => !skipsPresetWaves(one))
    .flatMap(listsOf)
    .flatMap(list => list.waves)
    .filter(wave => typeof wave === 'object')
  const nodes = waves.length === 0 ? [] : readNodes()
  if (nodes.length === 0) return []
  const unmatched = waves.filter(wave => !matchesNode(wave, nodes))
  return [...new Set(unmatched.map(wave => describeWave(wave)))]
}

function matchesNode(wave: WaveSize, nodes: readonly EligibleNode[]): boolean {
  if (typeof wave !== 'object') return true
  const hasLabel = (label: string): boolean => nodes.some(node => labelOf(node, label) !== undefined)
  if (isEachWave(wave)) return hasLabel(wave.each)
  return 'perLabel' in wave ? hasLabel(wave.perLabel) : nodes.some(matching(wave.where))
}

/** Returns the online nodes that a custom loop over labels leaves to the commit. */
export function nodesWithoutWave(
  policy: ResolvedPolicy,
  readNodes: () => readonly EligibleNode[],
  group: string,
): readonly string[] {
  const chain = chainOf(policy)
  const last = chain.at(-1) ?? policy
  const machine = machineNamed(last.chart)
  if (machine === undefined || !canLoop(last)) return []
  const usesLabels = listsOf(last).some(({ waves }) => waves.some(wave => typeof wave === 'object'))
  const stagesAll = healthyRun(machine, last.options).some(({ actions }) =>
    actions.map(typeOf).includes('stage'),
  )
  if (!usesLabels || stagesAll) return []
  const nodes = readNodes()
  const offered = new Set<string>()
  for (const one of chain) expectedWaves(one, { nodes, offered, salt: String(one.options['salt'] ?? group) })
  return nodes.filter(({ name, offline }) => !offline && !offered.has(name)).map(({ name }) => name)
}
