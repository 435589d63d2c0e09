import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import { isExcused, isVacated, judgedStatus, wasBroken } from '../../../../actors/rollout/judged-status.ts'
import { mitigationStatus } from '../../../../actors/rollout/mitigation.ts'
import { isProcessBaked } from '../../../../actors/rollout/wave-evidence.ts'
import { isRetired } from '../../../../actors/domain/node-condition.ts'
import { isTracked } from '../../../../actors/rollout/track-places.ts'
import { isAbsent, type SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import { isOffered } from '../../../../actors/domain/cohort.ts'
import { offeredOffline, phaseFor } from '../../../../actors/domain/counts.ts'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import { type ActorRecord, contextAt, contextOf, isInState } from '../../kernel/actor-record.ts'
import { stopCommand } from '../stop-command.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { type Cause, isTimeout } from '../../contract/cause.ts'
import { LINK_FAULT_TEXTS } from '../../contract/node-status.ts'
import { groupAddress, nodeAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { isStopped } from '../../../../policies/kit/loss-gate.ts'
import { type NodeRequirement, requirementOf } from '../../../../policies/vocabulary/guards.ts'
import { activeStates, guardsOf } from '../awaits-user.ts'
import { parseCause } from '../parse-cause.ts'

/** Maximum blockers named in one sentence. The rest are counted. */
const NAMED_MAX = 3
/** With its code, the text fits in the 500 characters of an alert's reason. */
const STORED_LENGTH_MAX = 400

/**
 * The order of blockers. Only the first one's remedy is offered.
 * - `suspect`: the candidate may be the cause, and another remedy could release it.
 * - no rank: the wait may never end automatically.
 * - `baking`, `lagging`: the wait usually ends automatically.
 */
const RANKS = ['suspect', undefined, 'baking', 'lagging'] as const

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
  readonly remedy: string
  /** The node, if it was broken before the offer. It would also block a retry. */
  readonly unexcused?: string
  /** The process has no problem, and only owes the end of its bake. */
  readonly isRoutine?: true
  readonly rank?: (typeof RANKS)[number]
}

/** What the guards of a policy's current state wait for. */
export function waitOf(run: ActorRecord<'policy-run'>): {
  readonly need: NodeRequirement | undefined
  /** The bake time has passed, so every process that is still baking blocks the rollout. */
  readonly isBakeOver: boolean
} {
  const context = contextOf(run)
  const guards = activeStates(run).flatMap(guardsOf)
  return {
    need: guards.map(guard => requirementOf(guard, context)).find(one => one !== undefined),
    isBakeOver: guards.includes('offered-baked') || context.pauseReason === 'progress-timeout',
  }
}

/** Describes the nodes and processes that block a rollout, with the command that ends the wait. */
export function rolloutBlockers(view: StateView, run: ActorRecord<'policy-run'>): Explanation | undefined {
  const blockers = listBlockers(view, run, false)
  const [first] = blockers
  if (first === undefined) return undefined
  const text = `${namesOf(blockers)} (${first.remedy})`
  if (first.rank === 'lagging') return { text }
  const processes = blockers.slice(0, NAMED_MAX).flatMap(({ subject }) => subject ?? [])
  return { text, cause: { code: 'blocked', processes } }
}

export function hasOnlyRoutineBlockers(view: StateView, run: ActorRecord<'policy-run'>): boolean {
  return listBlockers(view, run, false).every(({ isRoutine }) => isRoutine)
}

/** Describes the blockers for the reason of a rollback, after which their remedies no longer apply. */
export function blockersAtTimeout(view: StateView, run: ActorRecord<'policy-run'>): string | undefined {
  const blockers = listBlockers(view, run, true)
  const node = blockers[0]?.unexcused
  const advice =
    node === undefined
      ? ''
      : ` (${UNEXCUSED}; before a retry, repair ${node} or run konor node drain ${node})`
  const text = namesOf(blockers) + advice
  const { offered, losses, gate } = contextOf(run)
  if (text === '' && gate?.isOutliving)
    return 'the wave baked again because processes of earlier waves stopped'
  if (text === '') return offered?.nodes === 0 && !isStopped(losses) ? 'the wave has no node' : undefined
  return text.length > STORED_LENGTH_MAX ? `${text.slice(0, STORED_LENGTH_MAX).toWellFormed()}…` : text
}

function namesOf(blockers: readonly Blocker[]): string {
  const more = blockers.length > NAMED_MAX ? [`${blockers.length - NAMED_MAX} more`] : []
  return [...blockers.slice(0, NAMED_MAX).map(({ text }) => text), ...more].join(', ')
}

function listBlockers(
  view: StateView,
  run: ActorRecord<'policy-run'>,
  isTimedOut: boolean,
): readonly Blocker[] {
  const { group, revision, counts, pauseReason } = contextOf(run)
  const rollout = contextAt(view, rolloutAddress(group, revision))
  if (rollout === undefined) return []
  const { need, isBakeOver } = waitOf(run)
  const hasProblems = offeredOffline(counts) + (counts.missing ?? 0) + (counts.baking ?? 0) > 0
  const isLate = isTimedOut || isTimeout(parseCause(pauseReason))
  const awaitsNodes = isLate || (need !== undefined && need.done < need.nodes)
  const needsOfflineNodes = pauseReason === 'stage-timeout' || (need !== undefined && need.able < need.nodes)
  return view
    .listBelow(`sub/${group}/`)
    .filter(record => isInState(record, 'following'))
    .flatMap(record => {
      const sub = contextOf(record)
      if (isTracked(rollout) && isExcused(rollout, sub.node, sub.told)) return []
      if (rollout.mitigation && mitigationStatus(rollout, sub.node, sub.told) === null) return []
      const link = linkBlocker(view, sub, rollout)
      if (link !== undefined) return link
      const statuses = isTimedOut ? lastStatuses(sub, rollout) : []
      if (statuses.length > 0) return statuses
      const found = hasProblems ? blockersOn(view, sub, rollout, { isBakeOver, isLate }) : []
      const isAwaited = awaitsNodes && (!sub.offline || needsOfflineNodes)
      const own = found.length === 0 && isAwaited ? lagOf(sub, rollout) : found
      const isUnexcused = rollout.cohort?.evidence?.hasUnexcused === true && wasBroken(rollout, sub.told)
      return isUnexcused
        ? own.map(one => ({ ...one, unexcused: sub.node, remedy: `${UNEXCUSED}; ${one.remedy}` }))
        : own
    })
    .concat(endedProcesses(view, rollout))
    .toSorted((one, other) => RANKS.indexOf(one.rank) - RANKS.indexOf(other.rank))
}

/**
 * A slow process, such as kube-sync, reports what it waits for. That status ends with the rollback. It may quote
 * values, so only the reason of a rollout has it.
 */
function lastStatuses(sub: SubscriptionContext, rollout: RolloutContext): readonly Blocker[] {
  const { node, offline, known = [] } = sub
  if (offline || phaseFor(sub, rollout) !== 'activated') return []
  return known
    .filter(
      ({ slow, said, state, revision }) => slow && said && state !== 'gone' && revision !== rollout.revision,
    )
    .map(({ process, said }) => ({
      text: `${process} on ${node} has not acknowledged the change (${said})`,
      remedy: `run konor describe node ${node}`,
    }))
}

/** No report lists such a process any longer. */
function endedProcesses(view: StateView, rollout: RolloutContext): readonly Blocker[] {
  const { group, cohort } = rollout
  return (cohort?.evidence?.bakes ?? [])
    .filter(one => one.nodes === 0 && !isProcessBaked(one))
    .map(({ process, endedOn: node = '' }) => ({
      text: `${process} on ${node} ended before it had finished a bake`,
      subject: { node, process },
      remedy: `to roll back, run ${stopCommand(view, group, rollout)}. If that was intended, run konor rollout promote ${group}`,
    }))
}

const UNEXCUSED = 'the fault predates the change, but more than a third of the nodes are broken'

const LAG_TEXTS = {
  pending: 'has not responded to the change',
  staging: 'is still staging the change',
  staged: 'has not activated the change',
  activated: 'is waiting for its processes to acknowledge',
}

/** Names a node that has not finished its part, although it reports no problem. */
function lagOf(sub: SubscriptionContext, rollout: RolloutContext): readonly Blocker[] {
  const { node, offline, known = [] } = sub
  const { stage, activate, cohort, revision } = rollout
  const phase = phaseFor(sub, rollout)
  if (!(stage || activate) || !isOffered(cohort, node)) return []
  if (phase === 'applied' || phase === 'rejected' || (phase === 'staged' && !activate)) return []
  if (isVacated(rollout, sub.told) || phaseFor(judgedStatus(rollout, node, sub.told), rollout) === 'applied')
    return []
  const rank = 'lagging'
  if (offline) return [{ ...offlineBlocker(node), rank }]
  if (sub.faults?.some(({ cause }) => cause === 'unwritable'))
    return [
      {
        text: `node ${node} cannot write to its disk`,
        remedy: `free some space. To continue without it, run konor node drain ${node}`,
      },
    ]
  const text = `node ${node} ${LAG_TEXTS[phase]}`
  // A drained node would not get the mitigation.
  const skip =
    rollout.mitigation && !rollout.paused ? '' : `. To continue without it, run konor node drain ${node}`
  if (phase !== 'activated') return [{ text, rank, remedy: `if this lasts, check its agent${skip}` }]
  const remedy = `if this lasts, run konor describe node ${node}`
  const silent = known.filter(one => one.state === 'running' && one.revision !== revision)
  const texts = new Set(silent.map(({ process }) => `${process} on ${node} has not acknowledged the change`))
  return (texts.size === 0 ? [text] : [...texts]).map(one => ({ text: one, rank, remedy }))
}

function offlineBlocker(node: string): Blocker {
  return { text: `node ${node} is offline`, remedy: `if it will not return, run konor node remove ${node}` }
}

/** Names a node that owes a report and cannot send it. What it last reported about its processes is outdated. */
function linkBlocker(
  view: StateView,
  sub: SubscriptionContext,
  rollout: RolloutContext,
): Blocker | undefined {
  const { node, offline, owes } = sub
  const fault = offline ? undefined : contextAt(view, nodeAddress(node))?.linkFault?.kind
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
  { isBakeOver, isLate }: { readonly isBakeOver: boolean; readonly isLate: boolean },
): readonly Blocker[] {
  if (['pending', 'rejected'].includes(phaseFor(sub, rollout))) return []
  const { group, node, offline, known = [], rebakeMs } = sub
  const candidate = rollout.revision
  // In a rollout with waves, only a node that may be restarting is left to name here.
  if (offline && isTracked(rollout))
    return rollout.roster.places.some(one => one.node === node && one.state === 'left' && !one.isBaked)
      ? [{ text: `node ${node} is offline`, remedy: 'if it does not restart, another node takes its place' }]
      : []
  if (offline) return [offlineBlocker(node)]
  // The agent lists instances with a problem first.
  const processes = known.filter(
    (one, index) =>
      known.findIndex(({ process }) => process === one.process) === index &&
      isAwaitedProcess(one, sub, rollout),
  )
  const slow = {
    rank: 'baking' as const,
    remedy: `if this lasts, run konor describe node ${node}`,
  }
  const listsProcesses = (contextAt(view, groupAddress(group))?.processes ?? []).length > 0
  const blockersOf = (one: ProcessReport): Blocker[] => {
    const { process, baking = false, restarts = 0 } = one
    const restarted = `${process} on ${node} restarted ${restarts === 1 ? 'once' : `${restarts} times`}`
    const suspect = {
      rank: 'suspect' as const,
      remedy: `to roll back, run ${stopCommand(view, group, rollout)}. If the change is not the cause, restart the process`,
    }
    if (hasCrashed(one, candidate))
      return [
        {
          text: `${process} on ${node} crashed after the change and has been down since ${timeOf(one)}`,
          ...suspect,
        },
      ]
    if (!isLate && isStarting(one, sub, rollout))
      return [{ text: `${process} on ${node} is starting`, ...slow }]
    // The reason is left out, because it may quote values that the reader cannot see.
    if (one.unhealthy === true)
      return [
        {
          text: `${process} on ${node} is unhealthy`,
          rank: 'suspect',
          remedy: `konor describe node ${node} shows why. To roll back, run ${stopCommand(view, group, rollout)}`,
        },
      ]
    if (one.state === 'gone' && restarts > 1)
      return [{ text: `${restarted} and has been down since ${timeOf(one)}`, ...suspect }]
    const advice =
      listsProcesses || one.state !== 'gone' || isVacated(rollout, sub.told)
        ? ''
        : "if it is a script or cron job, list only the services in the group's spec.processes; "
    const undo =
      baking && one.state === 'gone'
        ? `the change may be the cause: to roll back, run ${stopCommand(view, group, rollout)}. Otherwise, `
        : ''
    if (isAbsent(one))
      return [
        {
          text: absenceOf(one, node),
          remedy: `${undo}${advice}if it will not return, run ${forgetCommand(node, process, group)}`,
        },
      ]
    if (baking && restarts > 0)
      return [
        {
          ...slow,
          text: restarted,
          remedy: `${slow.remedy}. To roll back, run ${stopCommand(view, group, rollout)}`,
        },
      ]
    return baking && isBakeOver
      ? [{ text: `${process} on ${node} has not reported a full bake`, isRoutine: true, ...slow }]
      : []
  }
  const blockers = processes.flatMap(one =>
    blockersOf(one).map(blocker => ({ ...blocker, subject: { node, process: one.process } })),
  )
  if (rebakeMs === undefined) return blockers
  return [...blockers, { text: `node ${node} is baking again because a process was forgotten`, ...slow }]
}

/** A wave does not wait for a script that was already gone, or for a process whose bake other nodes have finished. */
function isAwaitedProcess(
  one: ProcessReport,
  { node, told }: SubscriptionContext,
  rollout: RolloutContext,
): boolean {
  const { cohort, roster, revision } = rollout
  if (cohort?.evidence === undefined) return true
  const bakes = cohort.evidence.bakes.find(({ process }) => process === one.process)
  const isProven = bakes !== undefined && isProcessBaked(bakes)
  if (!isVacated(rollout, told))
    return (
      (!isRetired(one, revision) || judgedStatus(rollout, node, told).programs === 'missing') &&
      !(one.young && (one.baked ?? isProven))
    )
  const state = roster?.places.find(place => place.node === node)?.state
  return isStopped(roster?.losses) || (state !== 'replaced' && state !== 'vacant')
}

/** A process that was healthy before the change has until the apply timeout to pass its first probe. */
function isStarting(one: ProcessReport, sub: SubscriptionContext, rollout: RolloutContext): boolean {
  const { unhealthy = false, state, revision, crashes = 0 } = one
  const isUnconfirmed = revision !== rollout.revision && phaseFor(sub, rollout) === 'activated'
  return unhealthy && state === 'running' && crashes === 0 && isUnconfirmed && !wasBroken(rollout, sub.told)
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
