// Applies the failure budget outside a wave. Both steps scan a group, so they run outside the fold and are journaled.

import { nodeAddress, rolloutAddress, waitAddress } from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { budgetOf } from '../../../../actors/domain/counts.ts'
import { failingNodes, outcomesOf, widespreadServices } from '../../../../actors/domain/service-tally.ts'
import { hasRejected, isExcused } from '../../../../actors/rollout/judged-status.ts'
import { takeCensus } from '../../../../actors/rollout/mitigation.ts'
import { processesOf, troubledProcesses } from '../../../../actors/rollout/trouble.ts'
import { isCrashLoop } from '../../../../actors/subscription/derive-condition.ts'
import type { WaitContext } from '../../../../actors/wait/statechart.ts'
import { crashKey, upstreamBudget } from '../../../../actors/wait/upstream-trouble.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { keysText } from '../committed-values.ts'
import { groupNamed } from '../state-queries.ts'
import type { StepExecutor } from '../step-runner.ts'
import { affectedBy, countedNodes } from './affected-nodes.ts'

/** A quorum may answer an urgent change before the few nodes of a rare process do, so the rollout must know them. */
export const censusStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(({ view }) => {
      const { group, revision } = effect.data as { readonly group: string; readonly revision: number }
      const rollout = contextAt(view, rolloutAddress(group, revision))
      const nodes = countedNodes(view, group)
      const unlinked = nodes.flatMap(({ node }) =>
        contextAt(view, nodeAddress(node))?.linkFault ? node : [],
      )
      const affected = affectedBy(view, group, revision, nodes)
      const result = rollout && takeCensus(rollout, nodes, { unlinked: unlinked.sort() }, affected)
      return { event: { type: 'COUNTED', ...(result && { result: result as unknown as CborValue }) } }
    }),
  failed: () => ({ type: 'COUNTED' }),
}

type TroubleCheck = { readonly wait: string; readonly upstream: string }

/** Decides whether the nodes that failed in an upstream group stop a waiting change. */
export const upstreamTroubleStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(({ view }) => {
      const { wait: name, upstream } = effect.data as TroubleCheck
      const wait = contextAt(view, waitAddress(name))
      const excess = wait && excessTrouble(view, wait, upstream)
      return { event: { type: 'TROUBLE_CHECKED', group: upstream, ...(excess && { excess }) } }
    }),
  failed: effect => ({
    type: 'TROUBLE_CHECKED',
    group: (effect.data as TroubleCheck).upstream,
    excess: 'central could not count its failed nodes',
  }),
}

/** Returns undefined while the nodes that rejected, fell back or exceeded `maxRestarts` fit both limits. */
function excessTrouble(view: StateView, wait: WaitContext, group: string): string | undefined {
  const rollout = contextAt(view, rolloutAddress(group, groupNamed(view, group)?.tracked ?? 0))
  if (rollout === undefined) return 'it has no committed revision'
  const revision = wait.finished.find(([name]) => name === group)?.[1] ?? rollout.revision
  const crashes = new Map(wait.crashes)
  const { maxRestarts = Infinity } = wait.evidence ?? {}
  const nodes = countedNodes(view, group).flatMap(({ node, told, exits = {}, faults = [] }) => {
    const hasCrashed = ([process, total]: readonly [string, number]): boolean => {
      // In a large group, the wait may have dropped this count.
      const isLooping = faults.some(
        one => one.process === process && isCrashLoop(one.cause) && one.since >= revision,
      )
      return (
        (wait.hasDroppedCrashes && isLooping
          ? total
          : (crashes.get(crashKey({ group, node, process })) ?? 0)) > maxRestarts
      )
    }
    const crashed = Object.entries(exits)
      .filter(hasCrashed)
      .map(([process]) => process)
    const isRejected = hasRejected(rollout, node, told)
    const hasFailed = isRejected || crashed.length > 0
    if (!hasFailed && (told.offline || isExcused(rollout, node, told))) return []
    const troubled = [...crashed, ...(isRejected ? troubledProcesses(rollout, told) : [])]
    return { node, hasFailed, troubled, processes: [...troubled, ...processesOf(rollout, told)] }
  })
  const budget = upstreamBudget(wait, group) ?? 0
  const failed = nodes.filter(({ hasFailed }) => hasFailed)
  const allowed = budgetOf(rollout.counts, budget)
  const names = keysText(failed.map(({ node }) => node))
  if (failed.length > allowed) return `${names} failed, and its failure budget is ${allowed}`
  const affected = new Set(affectedBy(view, group, revision, nodes))
  const pool = nodes.filter(({ node }) => affected.size === 0 || affected.has(node))
  const outcomes = pool.map(({ processes, troubled }) =>
    outcomesOf(
      processes,
      troubled.map(process => ({ process, since: revision })),
    ),
  )
  const [service] = widespreadServices(outcomes, budget)
  return service && `${service.process} failed on ${failingNodes(service)} of its ${service.nodes} nodes`
}
