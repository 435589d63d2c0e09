// Selects the nodes whose requests judge a wave.

import { rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { phaseFor } from '../../../../actors/domain/counts.ts'
import { includesSorted } from '../../../../actors/domain/lower-bound.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import { isEvidence } from '../../../../actors/rollout/judged-status.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import { contextAt, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'

/** Maximum number of nodes that are asked for one process name, on each side. */
export const SAMPLED_NODES_MAX = 100
/** Maximum number of nodes that send the history of their routes, for one process name and for one group. */
const HISTORY_NODES_MAX = { process: 10, group: 20 }

export interface SampledNodes {
  readonly wave: readonly string[]
  readonly earlier: readonly string[]
  readonly controls: readonly string[]
  /** The names of the processes that run on the wave's nodes. */
  readonly processes: readonly string[]
}

/** Earlier waves are a separate pool, so that neither dilutes the other. They stand in for a wave without a process. */
export function sampleNodes(view: StateView, group: string, revision: Revision): SampledNodes {
  const rollout = contextAt(view, rolloutAddress(group, revision))
  if (rollout === undefined) return { wave: [], earlier: [], controls: [], processes: [] }
  const nodes = onlineNodes(view, group).filter(({ node, told }) => isEvidence(rollout, node, told))
  const changed = nodes.filter(one => one.active === revision && phaseFor(one, rollout) !== 'rejected')
  const passed = rollout.roster?.passed ?? []
  const added = changed.filter(({ node }) => !includesSorted(passed, node))
  const unchanged = nodes.filter(one => one.active !== revision && phaseFor(one, rollout) !== 'rejected')
  // No other rule waits for a node that goes offline in an extended bake. Its absence must not clear a suspicion.
  const absent = (rollout.roster?.places ?? [])
    .filter(
      ({ state, isBaked, needsProcess }) => isBaked && needsProcess && (state === 'left' || state === 'lost'),
    )
    .map(({ node }) => node)
    .filter(node => rollout.roster?.passed !== null && !includesSorted(passed, node))
  const standsIn = added.length + absent.length === 0
  const judged = standsIn ? changed : added
  const running = judged.flatMap(({ known = [] }) => known).filter(({ state }) => state === 'running')
  return {
    wave: judged.length > 0 ? sampleOf(judged) : absent.slice(0, SAMPLED_NODES_MAX),
    earlier: standsIn ? [] : sampleOf(changed.filter(({ node }) => includesSorted(passed, node))),
    controls: sampleOf(unchanged),
    processes: [...new Set(running.map(({ process }) => process))].sort(),
  }
}

/** Selects the nodes whose routes are polled outside a bake. */
export function sampleGroup(view: StateView, group: string): readonly string[] {
  return sampleOf(onlineNodes(view, group))
}

/** Selects the nodes that send the history of their routes. Many process names get fewer nodes each. */
export function sampleHistory(view: StateView, group: string, among: readonly string[]): readonly string[] {
  const polled = new Set(among)
  const nodes = onlineNodes(view, group).filter(({ node }) => polled.has(node))
  for (let count = HISTORY_NODES_MAX.process; count > 1; count--) {
    const sample = sampleOf(nodes, count)
    if (sample.length <= HISTORY_NODES_MAX.group) return sample
  }
  return sampleOf(nodes, 1).slice(0, HISTORY_NODES_MAX.group)
}

function onlineNodes(view: StateView, group: string): readonly SubscriptionContext[] {
  return view
    .listBelow(`sub/${group}/`)
    .filter(one => isInState(one, 'following'))
    .map(one => contextOf(one))
    .filter(({ offline, known = [] }) => !offline && known.length > 0)
}

/** Spreads the sample evenly over the nodes of each process name, so that a rare process is not left out. */
export function sampleOf(
  nodes: readonly Pick<SubscriptionContext, 'node' | 'known'>[],
  countMax = SAMPLED_NODES_MAX,
): readonly string[] {
  const byProcess = new Map<string, string[]>()
  for (const { node, known = [] } of nodes)
    for (const { process } of known) {
      const names = byProcess.get(process) ?? []
      if (names.at(-1) !== node) names.push(node)
      byProcess.set(process, names)
    }
  const isPicked = (_: string, index: number, all: readonly string[]): boolean =>
    (index * countMax) % all.length < countMax
  return [...new Set([...byProcess.values()].flatMap(names => names.filter(isPicked)))]
}
