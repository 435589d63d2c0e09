import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import { isTracked } from '../../../../actors/rollout/track-places.ts'
import { isAbsent, type SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import { isOffered } from '../../../../actors/domain/cohort.ts'
import { phaseFor } from '../../../../actors/domain/counts.ts'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import { contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import { stopCommand } from '../../../core/leader/stop-command.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import type { Cause } from '../../../core/contract/cause.ts'
import { LINK_FAULT_TEXTS } from '../../../core/contract/node-status.ts'
import { linkFaultOf } from './node-view.ts'

/** Maximum blockers named in one sentence. The rest are counted. */
const NAMED_MAX = 3

/** A sentence, and its cause if it has one. */
export interface Explanation {
  readonly text: string
  readonly cause?: Cause | undefined
}

interface Blocker {
  readonly text: string
  /** The process that the text describes. */
  readonly subject?: { readonly node: string; readonly process: string }
  /** The command that ends the wait, where waiting longer may not. */
  readonly remedy?: string
  /** The candidate may be the cause. No other remedy is offered then, because it could release the candidate. */
  readonly isSuspect?: boolean
}

/**
 * Describes the nodes and processes that block a rollout, with the command that ends the wait.
 * @param isBakeOver The bake time has passed, so every process that is still baking blocks the rollout.
 * @param hasReportedProblems The rollout's counters show a node that is offline, lacks a process or is baking.
 */
export function rolloutBlockers(
  view: StateView,
  rollout: RolloutContext,
  isBakeOver: boolean,
  hasReportedProblems: boolean,
): Explanation | undefined {
  const blockers = view
    .listBelow(`sub/${rollout.group}/`)
    .filter(record => isInState(record, 'following'))
    .map(record => contextOf(record))
    .flatMap(
      sub =>
        linkBlocker(view, sub, rollout) ??
        (hasReportedProblems ? blockersOn(view, sub, rollout, isBakeOver) : []),
    )
    .toSorted((one, other) => rankOf(one) - rankOf(other))
  const [first] = blockers
  if (first === undefined) return undefined
  const named = blockers.slice(0, NAMED_MAX).map(({ text }) => text)
  const more = blockers.length > NAMED_MAX ? [`${blockers.length - NAMED_MAX} more`] : []
  const remedy = first.remedy === undefined ? '' : ` (${first.remedy})`
  const processes = blockers.slice(0, NAMED_MAX).flatMap(({ subject }) => subject ?? [])
  return { text: `${[...named, ...more].join(', ')}${remedy}`, cause: { code: 'blocked', processes } }
}

function rankOf({ isSuspect, remedy }: Blocker): number {
  return isSuspect === true ? 0 : remedy === undefined ? 2 : 1
}

/** Names a node that owes a report and cannot send it. What it last reported about its processes is outdated. */
function linkBlocker(
  view: StateView,
  sub: SubscriptionContext,
  rollout: RolloutContext,
): Blocker | undefined {
  const { node, offline, owes } = sub
  const fault = offline ? undefined : linkFaultOf(view, node)
  if (fault === undefined || !isOffered(rollout.cohort, node)) return undefined
  const phase = phaseFor(sub, rollout)
  if (phase === 'rejected' || (phase === 'applied' && owes === undefined)) return undefined
  return {
    text: `node ${node} ${LINK_FAULT_TEXTS[fault]}`,
    remedy: `check its network. To continue without it, run konor node drain ${node}`,
  }
}

function blockersOn(
  view: StateView,
  sub: SubscriptionContext,
  rollout: RolloutContext,
  isBakeOver: boolean,
): readonly Blocker[] {
  if (['pending', 'rejected'].includes(phaseFor(sub, rollout))) return []
  const { group, node, offline, known = [], rebakeMs } = sub
  const candidate = rollout.revision
  // In a rollout with waves, only a node that may be restarting is left to name here.
  if (offline && isTracked(rollout))
    return rollout.roster.places.some(one => one.node === node && one.state === 'left' && !one.isBaked)
      ? [{ text: `node ${node} is offline`, remedy: 'if it does not restart, another node takes its place' }]
      : []
  if (offline)
    return [
      { text: `node ${node} is offline`, remedy: `if it will not return, run konor node remove ${node}` },
    ]
  // The agent lists instances with a problem first.
  const processes = known.filter(
    (one, index) => known.findIndex(({ process }) => process === one.process) === index,
  )
  const blockersOf = (one: ProcessReport): Blocker[] => {
    const { process, baking = false, restarts = 0 } = one
    const restarted = `${process} on ${node} restarted ${restarts === 1 ? 'once' : `${restarts} times`}`
    const suspect = {
      isSuspect: true,
      remedy: `to roll back, run ${stopCommand(view, group, rollout)}. If the change is not the cause, restart the process`,
    }
    if (hasCrashed(one, candidate))
      return [
        {
          text: `${process} on ${node} crashed after the change and has been down since ${timeOf(one)}`,
          ...suspect,
        },
      ]
    // The reason is left out, because it may quote values that the reader cannot see.
    if (one.unhealthy === true)
      return [
        {
          text: `${process} on ${node} is unhealthy`,
          isSuspect: true,
          remedy: `konor describe node ${node} shows why. To roll back, run ${stopCommand(view, group, rollout)}`,
        },
      ]
    if (one.state === 'gone' && restarts > 1)
      return [{ text: `${restarted} and has been down since ${timeOf(one)}`, ...suspect }]
    if (isAbsent(one))
      return [
        {
          text: absenceOf(one, node),
          remedy: `if it will not return, run ${forgetCommand(node, process, group)}`,
        },
      ]
    if (baking && restarts > 0) return [{ text: restarted }]
    return baking && isBakeOver ? [{ text: `${process} on ${node} has not reported a full bake` }] : []
  }
  const blockers = processes.flatMap(one =>
    blockersOf(one).map(blocker => ({ ...blocker, subject: { node, process: one.process } })),
  )
  if (rebakeMs === undefined) return blockers
  return [...blockers, { text: `node ${node} is baking again because a process was forgotten` }]
}

function hasCrashed({ state, revision, baking, crashes = 0 }: ProcessReport, candidate: Revision): boolean {
  if (state !== 'gone') return false
  // Agents count crashes only during a bake. Outside one, a process that stops cleanly is not listed with a revision.
  return baking === true ? crashes > 0 : revision === candidate
}

function absenceOf(one: ProcessReport, node: string): string {
  const { process, state, instance } = one
  if (instance === '') return `${process} is not running on ${node}`
  return `${process} on ${node} has been ${state === 'gone' ? 'down' : 'unable to receive changes'} since ${timeOf(one)}`
}

function timeOf({ sinceMs }: ProcessReport): string {
  return `${isoTime(sinceMs).slice(0, 16).replace('T', ' ')} UTC`
}

/** A process chooses its own name, and users paste the command into a shell. */
function forgetCommand(node: string, process: string, group: string): string {
  if (/^\w[\w.@:/-]*$/.test(process)) return `konor node forget ${node} ${process} --group ${group}`
  return `konor node forget ${node} --group ${group} -- '${process.replaceAll("'", `'\\''`)}'`
}
