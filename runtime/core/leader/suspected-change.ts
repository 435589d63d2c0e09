// Finds the change to suspect when a group fails on committed values. Alerts and views share this answer.

import { alertAddress, groupAddress, jobAddress } from '../../../actors/domain/addresses.ts'
import type { Revision } from '../../../actors/domain/revision.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import { REVISIONS_KEPT_MAX } from '../../../actors/group/revisions.ts'
import { isoTime } from '../../lib/text/iso-time.ts'
import { undoCommand } from '../contract/stop-command.ts'
import { type NearbyJob, withSuspects } from '../contract/suspects.ts'
import { contextAt, contextOf, isInState } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { deliversOutputs } from './output-jobs.ts'
import { mitigationOfRevision } from './mitigation.ts'

/** Maximum number of a batch's jobs that an alert lists. */
const OTHER_JOBS_MAX = 50

export interface SuspectedChange {
  readonly job: string
  readonly revision: Revision
  readonly committedAt: string
  /** The command that undoes the job. Absent for an undo, outputs, a group's first values and an expired job. */
  readonly undo?: string
  /** The first jobs that shared the rollout, and are as suspect. */
  readonly otherJobs?: readonly string[]
}

/** The evidence of a `failing-group` alert. It has the suspected change, if one is known. */
export interface GroupFailure extends Partial<SuspectedChange> {
  readonly group: string
  /** The revision on which most nodes began to fail. */
  readonly onset: Revision
  /** For example, `web processes crash repeatedly on 3 of 4 nodes`. It never quotes a process. */
  readonly symptom: string
  /** The commonest reason that the processes reported. It may quote a value, so central does not log it. */
  readonly reason?: string
  /** The process name that fails on most of its nodes. Absent if most of the group fails. */
  readonly service?: string
  /** Some of the failing nodes are pods or containers that have ended. */
  readonly hasLostNodes?: true
  /** All of them vanished while they worked. That is no evidence against a change. */
  readonly mayBePartition?: true
  /** The longest run between two crashes of one process. */
  readonly crashIntervalMs: number
  readonly nearbyJobs?: readonly NearbyJob[]
  /** The revision that reverted the suspected change, which is then omitted. */
  readonly undoneIn?: Revision
}

/** Returns the last job that changed the group's values, up to revision `upTo`. Skips restores and reissues. */
export function lastChange(
  view: StateView,
  group: GroupContext,
  upTo = Infinity,
): SuspectedChange | undefined {
  const committed = group.revisions.filter(one => one.outcome === 'committed' && one.revision <= upTo)
  const last = committed.find((one, index) => one.digest !== committed[index + 1]?.digest)
  if (last === undefined) return undefined
  if (last.kind === 'restore') return lastChange(view, group, Math.min(last.restores ?? 0, last.revision - 1))
  if (last.job === '') return undefined
  const isFirst = last === committed.at(-1) && group.revisions.length < REVISIONS_KEPT_MAX
  const canUndo =
    !isFirst && !mitigationOfRevision(view, last).isUndo && view.get(jobAddress(last.job)) !== undefined
  const undo = canUndo && !deliversOutputs(view, last.job) ? undoCommand(last) : undefined
  return {
    job: last.job,
    revision: last.revision,
    committedAt: isoTime(last.atMs),
    ...(undo && { undo }),
    ...(last.carries && { otherJobs: last.carries.slice(0, OTHER_JOBS_MAX) }),
  }
}

/** Whether the group has committed an undo of the change, or values from before it. */
export function isReverted(view: StateView, group: GroupContext, change: Partial<SuspectedChange>): boolean {
  return revertedBy(view, group, change) !== undefined
}

/** Returns the first revision for which `isReverted` holds. */
export function revertedBy(
  view: StateView,
  { revisions }: GroupContext,
  { job, revision, otherJobs }: Partial<SuspectedChange>,
): Revision | undefined {
  if (revision === undefined) return undefined
  const committed = revisions.filter(({ outcome }) => outcome === 'committed')
  const before = committed.find(one => one.revision < revision)
  return committed.findLast(
    one =>
      one.revision > revision &&
      (one.digest === before?.digest ||
        (one.restores ?? Infinity) < revision ||
        (otherJobs === undefined && contextAt(view, jobAddress(one.job))?.undoes === job)),
  )?.revision
}

/** Returns the failure that the group's alert reports. After an undo, it has no suspect in this group. */
export function alertedFailure(view: StateView, group: GroupContext): GroupFailure | undefined {
  const record = view.get(alertAddress('failing-group', groupAddress(group.name)))
  if (record === undefined || !isInState(record, 'raised')) return undefined
  const { evidence, raisedSeq, raisedAgain } = contextOf(record)
  const isOfDeletedGroup = (raisedAgain?.seq ?? raisedSeq) < (group.createdSeq ?? 0)
  const failure = evidence as unknown as GroupFailure
  if (isOfDeletedGroup) return undefined
  const undoneIn = revertedBy(view, group, failure)
  if (undoneIn === undefined) return failure
  const { job, revision: _revision, committedAt: _at, undo: _undo, otherJobs: _others, ...rest } = failure
  return { ...rest, symptom: `${failure.symptom}; job ${job} was undone`, undoneIn }
}

export function isCommitted({ committed, revisions }: GroupContext, revision: Revision | null): boolean {
  return (
    committed?.revision === revision ||
    revisions.some(one => one.revision === revision && one.outcome === 'committed')
  )
}

export function problemText(
  problem: Pick<GroupFailure, 'group' | 'symptom' | 'reason' | 'hasLostNodes'>,
): string {
  const { group, symptom, reason, hasLostNodes } = problem
  const text = reason === undefined ? symptom : `${symptom}. Reason: "${reason}"`
  return hasLostNodes ? `${text}. ${forgetLostAdvice(group)}` : text
}

export function forgetLostAdvice(group: string): string {
  return `If the ended nodes need no replacement, run konor node forget-lost ${group}`
}

export function failureSummary(failure: GroupFailure, wallMs: number): string {
  return withSuspects(`${failure.group} is failing: ${problemText(failure)}`, failure, wallMs)
}

export function suspectOf({
  job,
  revision,
  committedAt,
  undo,
  otherJobs,
}: GroupFailure): SuspectedChange | undefined {
  if (job === undefined || revision === undefined || committedAt === undefined) return undefined
  return { job, revision, committedAt, ...(undo && { undo }), ...(otherJobs && { otherJobs }) }
}

/** Returns the explanation for a later revision that failed, or undefined if the failure did not precede it. */
export function alreadyFailingText(failure: GroupFailure | undefined, later: Revision): string | undefined {
  if (failure === undefined || failure.onset >= later) return undefined
  const { group, job, undo } = failure
  const since = job === undefined ? '' : `, after job ${job}`
  return `${group} was already failing before this change${since}${undo === undefined ? '' : `: run ${undo}`}`
}
