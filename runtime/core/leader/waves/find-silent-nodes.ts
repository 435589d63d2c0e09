// Decides which silent nodes a mitigation stops waiting for. The step scans a group, so it runs outside the fold.

import { jobAddress, lockAddress, nodeAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { appliedOf, budgetOf, phaseFor } from '../../../../actors/domain/counts.ts'
import { includesSorted } from '../../../../actors/domain/lower-bound.ts'
import { lockOf } from '../../../../actors/job/locks.ts'
import type { RolloutContext, SilenceCheck } from '../../../../actors/rollout/context.ts'
import { mitigationStatus, quorumBudget, takeCensus } from '../../../../actors/rollout/mitigation.ts'
import { RECHECK_MS, SILENCE_MS, stallingNodes } from '../../../../actors/rollout/silence.ts'
import { owesResponse } from '../../../../actors/rollout/trouble.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import { decidingCounts } from '../../../../policies/vocabulary/guards.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { isFrozenFor } from '../state-queries.ts'
import type { StepExecutor } from '../step-runner.ts'
import { countedNodes } from './affected-nodes.ts'

/**
 * - `done`: the node has answered, or does not count.
 * - `busy`: its processes are validating, applying or restarting.
 * - `lost`: it became unreachable while it applied the change, which may be the cause.
 */
type Activity = 'done' | 'busy' | 'silent' | 'lost'

export const silenceStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(({ view }) => {
      const { group, revision } = effect.data as { readonly group: string; readonly revision: number }
      const rollout = contextAt(view, rolloutAddress(group, revision))
      const isDue = rollout !== undefined && (rollout.silence?.waitedMs ?? 0) > 0
      const check = isDue ? (rollout.undo ? checkUndo : checkUrgentChange)(view, rollout) : {}
      return { event: { ...(check as Record<string, CborValue>), type: 'SILENCE_CHECKED' } }
    }),
  failed: () => ({ type: 'SILENCE_CHECKED', recheckMs: SILENCE_MS }),
}

function checkUndo(view: StateView, rollout: RolloutContext): SilenceCheck {
  if (!blocksUrgentJob(view, rollout)) return {}
  const awaited = countedNodes(view, rollout.group)
    .filter(({ offline }) => !offline)
    .map(sub => activityOf(view, rollout, sub))
    .filter(activity => activity !== 'done')
  // A busy node may still reject the undo. A lost link sends the rollout no event, so the check repeats.
  return awaited.length > 0 && !awaited.includes('busy') ? { mustGiveWay: true } : { recheckMs: RECHECK_MS }
}

function checkUrgentChange(view: StateView, rollout: RolloutContext): SilenceCheck {
  // A freeze withholds the candidate, so a node's silence shows nothing.
  if (isFrozenFor(view, rollout)) return { recheckMs: SILENCE_MS }
  const nodes = countedNodes(view, rollout.group)
  const found: Record<Activity, string[]> = { done: [], busy: [], silent: [], lost: [] }
  for (const sub of nodes) found[activityOf(view, rollout, sub)].push(sub.node)
  const unresponsive = [...found.silent, ...found.lost].sort()
  const others = otherRollouts(view, rollout)
  const isTested =
    hasWitness(rollout, nodes) || others.some(one => one.committed && appliedOf(decidingCounts(one)) > 0)
  const limit = isTested ? silenceLimit(rollout) : 0
  const tolerated = unresponsive.length <= limit ? found.silent.sort() : []
  const isBusy = found.busy.length > 0
  const mustGiveWay = !isBusy && blocksUrgentJob(view, rollout)
  const harm = found.lost.length > limit && { victims: found.lost.sort() }
  if (mustGiveWay && harm) return { mustGiveWay, ...harm }
  const silent = mustGiveWay ? unresponsive : tolerated
  const { unlinked = [], affected, silent: before = [] } = rollout.mitigation?.census ?? {}
  const mayBeTested = others.some(one => one.silence && !one.paused && stallingNodes(one).length === 0)
  return {
    ...(silent.join() !== before.join() && {
      result: takeCensus(rollout, nodes, { unlinked, silent }, affected),
    }),
    ...harm,
    ...(!isBusy && { stalling: unresponsive.filter(node => !includesSorted(silent, node)) }),
    ...((isBusy || (!isTested && mayBeTested)) && { recheckMs: RECHECK_MS }),
  }
}

function activityOf(view: StateView, rollout: RolloutContext, sub: SubscriptionContext): Activity {
  const { node, told, offline } = sub
  const { unlinked = [] } = rollout.mitigation?.census ?? {}
  const status = mitigationStatus(rollout, node, told, { unlinked })
  const phase = phaseFor(told, rollout)
  if (status === null || !owesResponse(rollout, told) || (phase === 'staged' && !rollout.activate))
    return 'done'
  const isUnreachable = offline || Boolean(contextAt(view, nodeAddress(node))?.linkFault)
  if (phase === 'activated') return isUnreachable ? 'lost' : 'busy'
  return phase === 'staging' && !isUnreachable && sub.progress?.validating ? 'busy' : 'silent'
}

/** One node, the budget or a third of the group, whichever is most. */
function silenceLimit(rollout: RolloutContext): number {
  const { counts, policy } = rollout
  const budget = budgetOf(counts, policy?.options.failureBudget ?? quorumBudget(rollout))
  return Math.max(1, budget, Math.floor(counts.nodes / 3))
}

/** Whether a node that can test the change has accepted it. Under `strong`, none applies it before the commit. */
function hasWitness(rollout: RolloutContext, nodes: readonly SubscriptionContext[]): boolean {
  const { affected } = rollout.mitigation?.census ?? {}
  const pool = nodes.filter(({ node }) => affected === undefined || includesSorted(affected, node))
  const readers = pool.filter(({ programs }) => programs !== 'none')
  return (readers.length > 0 ? readers : pool).some(({ told, offline, progress }) => {
    const phase = phaseFor(told, rollout)
    if (offline || phase === 'pending') return false
    return progress?.excused === true || phase === (rollout.activate ? 'applied' : 'staged')
  })
}

function otherRollouts(view: StateView, { job, group }: RolloutContext): readonly RolloutContext[] {
  return (contextAt(view, jobAddress(job))?.outcomes ?? [])
    .filter(one => one.group !== group && (one.outcome === 'pending' || one.outcome === 'committed'))
    .flatMap(one => contextAt(view, rolloutAddress(one.group, one.revision ?? 0)) ?? [])
}

/** A job may keep the locks of its other groups until this one has ended. */
function blocksUrgentJob(view: StateView, { job }: RolloutContext): boolean {
  return (contextAt(view, jobAddress(job))?.groups ?? []).some(group => {
    const { holder, immediate = [] } = contextAt(view, lockAddress(lockOf(group))) ?? {}
    return (
      holder === job &&
      immediate.some(id => id !== job && contextAt(view, jobAddress(id))?.immediate === 'urgent')
    )
  })
}
