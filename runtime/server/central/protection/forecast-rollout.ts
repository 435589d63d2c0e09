// Predicts which nodes bake a change, and what keeps a harmless one from committing. `simulations/doctor` compares
// the predictions with rollouts.

import { budgetOf, NO_COUNTS } from '../../../../actors/domain/counts.ts'
import type { ResolvedPolicy } from '../../../../actors/domain/group-plan.ts'
import { isWidespread } from '../../../../actors/domain/process-health.ts'
import { isStartingBesideOthers, workingProcesses } from '../../../../actors/subscription/absences.ts'
import { unmatchedWaves } from '../../../../policies/forecast-waves.ts'
import { type EligibleNode, inSelectionOrder, matching } from '../../../../policies/kit/choose-nodes.ts'
import { listsOf } from '../../../../policies/kit/expected-waves.ts'
import { planWaves } from '../../../../policies/kit/plan-waves.ts'
import { requiredNodeCount } from '../../../../policies/vocabulary/guards.ts'
import { countedNodesOf } from '../../../core/leader/waves/wave-outlook.ts'
import type { GroupFacts } from './group-facts.ts'

/** A listed process, and the online nodes that lack it. */
export interface Gap {
  readonly process: string
  readonly nodes: readonly string[]
}

interface Wave {
  readonly policy: ResolvedPolicy
  readonly added: readonly string[]
  readonly hasBake: boolean
}

/** A node on which a working service is only starting has no gap. */
export function gapsOf({ group: { processes = [] }, online, services, wallMs }: GroupFacts): readonly Gap[] {
  return processes.flatMap(process => {
    const running = services.find(one => one.process === process)?.nodes
    const lacking = online.filter(
      ({ node, known, idle }) =>
        known !== undefined && !running?.has(node) && !idle?.some(one => one.process === process),
    )
    const working = workingProcesses(lacking.length === 0 ? [] : online)
    const nodes = lacking.flatMap(one =>
      isStartingBesideOthers(one, process, working, wallMs) ? [] : one.node,
    )
    return nodes.length === 0 ? [] : { process, nodes }
  })
}

/** Returns the policies with waves or a canary. */
export function stagesOf({ chain, isCustom }: GroupFacts): readonly ResolvedPolicy[] {
  return isCustom ? [] : chain.filter(({ options }) => options.bake !== undefined)
}

/** Returns the stages during whose bake one of these nodes has the change. Without such nodes, it returns all. */
export function stagesBaking(facts: GroupFacts, wanted: readonly string[]): readonly ResolvedPolicy[] {
  const stages = stagesOf(facts)
  // A forecast sorts the nodes, and the overview assesses every group.
  const isCertain =
    stages.length === 1 &&
    (wanted.length === facts.online.length ||
      stages.flatMap(listsOf).some(({ waves }) => waves.includes('100%')))
  if (isCertain || wanted.length === 0 || stages.length === 0) return stages
  const nodes = nodesOf(facts, gapsOf(facts))
  const excused = new Set(nodes.flatMap(({ name, isExcused }) => (isExcused ? name : [])))
  const evidence = new Set(wanted.filter(name => !excused.has(name)))
  const waves = wavesOf(facts, nodes)
  const first = waves.findIndex(({ added }) => added.some(name => evidence.has(name)))
  const baking = first < 0 ? [] : waves.slice(first).filter(({ hasBake }) => hasBake)
  return stages.filter(stage => baking.some(({ policy }) => policy === stage))
}

/** Returns the sets of nodes whose requests a rollout pools: each wave with a bake, and the waves before it. */
export function bakedPools(facts: GroupFacts): readonly (readonly string[])[] {
  if (facts.isCustom) return [facts.online.map(({ node }) => node)]
  const waves = wavesOf(facts, nodesOf(facts, gapsOf(facts)))
  return waves.flatMap(({ added, hasBake }, index) =>
    hasBake ? [added, waves.slice(0, index).flatMap(one => one.added)] : [],
  )
}

/** Whether rollouts wait for a first wave that matches no node. */
export function hasEmptyStart(facts: GroupFacts): boolean {
  const [first] = stagesOf(facts)
  const readNodes = () => countedNodesOf(facts.view, facts.group.name)
  if (first === undefined || facts.online.length === 0 || first.options.skipEmptyWaves === true) return false
  return unmatchedWaves(first, readNodes).length > 0 && wavesOf(facts, readNodes())[0]?.added.length === 0
}

/** Whether these gaps, or offline nodes, keep every change from committing. */
export function isStalled(facts: GroupFacts, gaps: readonly Gap[]): boolean {
  const { view, group, policy, chain, online, isCustom } = facts
  const lacking = new Set(gaps.flatMap(({ nodes }) => nodes))
  if (isCustom) return 3 * lacking.size > online.length
  const nodes = countedNodesOf(view, group.name)
  const { quorum, floor = 'third', onStageTimeout } = (chain.at(-1) ?? policy).options
  // `strong` commits once every node has staged a change, and `eventual` once a quorum has applied it.
  if (onStageTimeout !== undefined && online.length < nodes.length) return true
  const serving = nodes.filter(({ name, programs }) => programs !== 'none' || lacking.has(name))
  const deciding = serving.length > 0 ? serving : nodes
  const live = deciding.filter(({ offline }) => !offline).length
  const counts = { ...NO_COUNTS, nodes: deciding.length, offline: deciding.length - live }
  if (quorum !== undefined && live - lacking.size < requiredNodeCount(counts, quorum, floor)) return true
  if (live === 0) return deciding.length > 0
  return lacking.size > 0 && hasStalledWave(facts, gaps)
}

/** A wave waits if the unexcused nodes exceed its budget, or leave a process without two thirds of the bake. */
function hasStalledWave(facts: GroupFacts, gaps: readonly Gap[]): boolean {
  const nodes = nodesOf(facts, gaps)
  const broken = new Set(nodes.flatMap(one => (one.programs === 'missing' && !one.isExcused ? one.name : [])))
  if (broken.size === 0) return false
  const lacking = gaps.map(gap => new Set(gap.nodes.filter(name => broken.has(name))))
  const offered: string[] = []
  return wavesOf(facts, nodes).some(({ policy, added, hasBake }) => {
    for (const name of added) offered.push(name)
    const budget = policy.options.failureBudget ?? 0
    const isTooMany = (some: ReadonlySet<string>): boolean =>
      isWidespread(countIn(offered, some), offered.length, budget) ||
      (hasBake && 3 * countIn(added, some) > added.length)
    const failed = countIn(offered, broken)
    const tolerated = Math.min(budgetOf({ ...NO_COUNTS, nodes: offered.length }, budget), offered.length - 1)
    return failed > 0 && (failed > tolerated || lacking.some(isTooMany))
  })
}

/** A rollout excuses the nodes with a gap, unless they are over a third of the group, or of a wave's `where`. */
function nodesOf(facts: GroupFacts, gaps: readonly Gap[]): readonly EligibleNode[] {
  const nodes = countedNodesOf(facts.view, facts.group.name)
  const lacking = new Set(gaps.flatMap(gap => gap.nodes))
  const selectors = stagesOf(facts)
    .flatMap(listsOf)
    .flatMap(({ waves }) => waves)
    .flatMap(wave => (typeof wave === 'object' && 'where' in wave ? [wave.where] : []))
  const unexcused = new Set(
    [undefined, ...selectors]
      .map(where => nodes.filter(matching(where)).flatMap(({ name, offline }) => (offline ? [] : name)))
      .flatMap(pool => (3 * countIn(pool, lacking) > pool.length ? pool : [])),
  )
  return nodes.map(one =>
    lacking.has(one.name) ? { ...one, programs: 'missing', isExcused: !unexcused.has(one.name) } : one,
  )
}

function wavesOf(facts: GroupFacts, unordered: readonly EligibleNode[]): readonly Wave[] {
  const offered = new Set<string>()
  const planned = stagesOf(facts).flatMap(policy => {
    const salt = String(policy.options['salt'] ?? facts.group.name)
    const nodes = inSelectionOrder(unordered, salt)
    const waves = listsOf(policy).flatMap(list => [...planWaves(list, { nodes, salt, offered })])
    return waves.map(({ adds, kind }) => ({ policy, adds, hasBake: kind !== 'rest' }))
  })
  const order = [...offered]
  return planned.map(({ adds, ...wave }) => ({ ...wave, added: order.splice(0, adds) }))
}

function countIn(names: readonly string[], some: ReadonlySet<string>): number {
  return names.filter(name => some.has(name)).length
}
