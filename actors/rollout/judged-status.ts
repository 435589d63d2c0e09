/*
 * Compares a node with its state before the offer. A wave counts the result in place of the reported status:
 *
 *     the node                                          counts as
 *     is excused, because it was already broken         offline since before the offer
 *     lost its last process to a clean stop             one that left gracefully
 *     misses only a script, or a restarting service     one whose processes run
 */
import type { Cohort } from '../domain/cohort.ts'
import { type CountedNode, NO_COUNTS, phaseFor, recount, type RevisionRef } from '../domain/counts.ts'
import { includesSorted } from '../domain/lower-bound.ts'
import { type Excuse, type Fault, faultKind, newFailures, repeatsFault } from '../domain/node-condition.ts'
import type { On } from '../domain/statechart.ts'
import { legacyIsSymptom } from '../domain/legacy-reasons.ts'
import type { RolloutContext, RolloutEvent } from './context.ts'

/** Maximum number of processes that a rollout names because it did not wait for them. */
const SKIPPED_MAX = 10

export type Excuses = RevisionRef & Pick<RolloutContext, 'excused' | 'mitigation'>

/** The fields of a rollout that judge a node. A preview has them before the rollout exists. */
export interface Judge extends Excuses, Pick<RolloutContext, 'replaced'> {
  readonly cohort?: Pick<Cohort, 'members'> | undefined
}

/** Whether a node is broken, and the candidate has made nothing worse. */
export function wasBroken(candidate: RevisionRef, status: CountedNode): boolean {
  const faults = status.condition?.faults
  const isOld = ({ since }: Fault): boolean => since < candidate.revision
  // A full disk may have stopped the service long before the agent notices it.
  if (!faults?.some(isOld) || faults.some(one => !isOld(one) && one.cause !== 'unwritable')) return false
  if (status.condition?.isUnstable && status.active === candidate.revision) return false
  return phaseFor(status, candidate) !== 'rejected' || onlyRepeats(status, faults)
}

/** Whether a node's rejection repeats one of the faults, and shows nothing new. */
function onlyRepeats({ condition, progress }: CountedNode, faults: readonly Fault[]): boolean {
  const outcomes = condition?.outcomes
  if (outcomes === undefined) return faults.some(fault => legacyIsSymptom(progress?.reason ?? '', fault))
  const isRepeated = faults.some(fault => outcomes.some(one => repeatsFault(one, fault)))
  return isRepeated && newFailures(outcomes, faults).length === 0
}

/** An excuse ends at once when the node recovers or gets worse. The next selection updates the list. */
export function isExcused(rollout: Excuses, node: string, status: CountedNode): boolean {
  const { excused = [], mitigation } = rollout
  if (mitigation !== undefined) return isExcusedFromMitigation(rollout, status)
  return wasBroken(rollout, status) && excused.some(one => one.node === node)
}

/** A mitigation excuses any number of broken nodes, but waits for those of their processes that can answer. */
export function isExcusedFromMitigation(mitigation: RevisionRef, status: CountedNode): boolean {
  const { progress, condition } = status
  const phase = phaseFor(status, mitigation)
  if (phase === 'pending' || phase === 'applied') return false
  if (progress?.excused || isPausedOn(mitigation, status)) return true
  if (!wasBroken(mitigation, status)) return false
  const faults = condition?.faults ?? []
  if (phase !== 'rejected')
    return progress?.phase === 'applied' || faults.some(({ cause }) => cause === 'unwritable')
  // A wave excuses any rejection of a process that cannot start. Here, its listener's rejection counts.
  const kinds = faults.map(fault => ({ ...fault, cause: faultKind(fault.cause) ?? fault.cause }))
  return onlyRepeats(status, kinds)
}

/** Whether a paused workload keeps the mitigation from its pods. Only a person can end that. */
export function isPausedOn(mitigation: RevisionRef, status: CountedNode | null): boolean {
  return status?.condition?.isPaused === true && phaseFor(status, mitigation) === 'activated'
}

export function isVacated(rollout: Judge, status: CountedNode): boolean {
  return status.condition?.isVacated === true && phaseFor(status, rollout) === 'activated'
}

/** Whether checks may use the node's measurements and requests. */
export function isEvidence(rollout: RolloutContext, node: string, status: CountedNode): boolean {
  return !isExcused(rollout, node, status) && !isVacated(rollout, status)
}

/** Returns the same object if the reported status counts as it is. */
export function judgedStatus(rollout: Judge, node: string, status: CountedNode): CountedNode {
  const { condition, programs } = status
  if (condition === undefined) return status
  if (isExcused(rollout, node, status) && isMember(rollout, node))
    return { ...status, offline: true, progress: null }
  if (isVacated(rollout, status)) return { ...status, offline: true }
  const { faults = [], gone = [] } = condition
  const isMissing =
    faults.some(({ process }) => process !== undefined) ||
    gone.some(({ since }) => mayHaveCaused(rollout, since))
  return programs === 'missing' && !isMissing ? { ...status, programs: 'running' } : status
}

function mayHaveCaused({ revision, replaced = [] }: Judge, since: number): boolean {
  return since >= revision || replaced.includes(since)
}

/** Unlike `isOffered`, this includes the nodes from which the last wave withholds the candidate. */
export function isMember({ cohort }: Judge, node: string): boolean {
  return cohort !== undefined && (cohort.members === null || includesSorted(cohort.members, node))
}

export function hasWavePassed({ roster }: RolloutContext, node: string): boolean {
  return roster !== undefined && (roster.passed === null || includesSorted(roster.passed, node))
}

/** Returns the `skipped` field after a node's change. */
export function skippedField(
  rollout: RolloutContext,
  { node, after }: On<RolloutEvent, 'SUB_CHANGED'>,
): Pick<RolloutContext, 'skipped'> {
  const { revision, skipped = [] } = rollout
  const gone = after?.active === revision ? (after.condition?.gone ?? []) : []
  const added = gone
    .filter(
      ({ process, since }) => !mayHaveCaused(rollout, since) && skipped.every(one => one.process !== process),
    )
    .map(({ process }) => ({ process, node }))
  return added.length === 0 ? {} : { skipped: [...skipped, ...added].slice(0, SKIPPED_MAX) }
}

/** Returns the `excused` field after a node's change. */
export function excusedField(
  rollout: RolloutContext,
  { node, after }: On<RolloutEvent, 'SUB_CHANGED'>,
): Pick<RolloutContext, 'excused'> {
  const { excused = [] } = rollout
  const index = excused.findIndex(one => one.node === node)
  const known = excused[index]
  if (known === undefined) return {}
  return { excused: excused.with(index, excuseWithStatus(rollout, known, after)) }
}

export function excuseWithStatus(
  rollout: RevisionRef,
  { node, cause, process }: Excuse,
  status: CountedNode | null,
): Excuse {
  const excuse = {
    node,
    cause,
    ...(process !== undefined && { process }),
    ...(status?.offline !== false && { isOffline: true as const }),
  }
  if (status === null || !wasBroken(rollout, status)) return excuse
  const counts = recount(NO_COUNTS, rollout, null, status)
  if (counts.rejected > 0) return { ...excuse, counted: 'rejected' }
  return countAwaitedNodes({ counts }) > 0 ? { ...excuse, counted: 'awaited' } : excuse
}

/** Before fold version 28, a rollback inherits its candidate's excuses. No node has responded to it yet. */
export function legacyExcusesForRestore(excused: readonly Excuse[]): readonly Excuse[] {
  return excused.map(({ counted: _counted, ...one }) =>
    one.isOffline ? one : { ...one, counted: 'awaited' },
  )
}

/** Counts the live nodes that have neither applied nor rejected the revision. A node without its process cannot. */
export function countAwaitedNodes({
  counts,
  excused = [],
  mitigation,
}: Pick<RolloutContext, 'counts' | 'excused' | 'mitigation'>): number {
  const {
    nodes,
    offline,
    applied,
    appliedOffline,
    rejected,
    rejectedOffline,
    missing = 0,
  } = mitigation?.counts ?? counts
  const open = nodes - offline - (applied - appliedOffline) - (rejected - rejectedOffline) - missing
  return open - excused.filter(({ counted }) => counted === 'awaited').length
}

/** Counts the rejections that make a group degraded. That would stop the change in every later group. */
export function countRejections({ counts, excused = [], mitigation }: RolloutContext): number {
  if (mitigation !== undefined) return mitigation.counts.rejected
  return counts.rejected - excused.filter(({ counted }) => counted === 'rejected').length
}

export function hasRejected(rollout: RolloutContext, node: string, status: CountedNode | null): boolean {
  return status !== null && phaseFor(status, rollout) === 'rejected' && !isExcused(rollout, node, status)
}
