import { restartKeys, sliceMs } from '../../../../actors/wait/statechart.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { TimeReference } from './rollout-view.ts'
import type { WaitView } from '../../../core/contract/group-views.ts'
import { lockOf } from '../../../../actors/job/locks.ts'
import { blockedText, waitOf } from '../../../core/leader/commands/waits.ts'
import { lockAddress, waitAddress } from '../../../../actors/domain/addresses.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { contextAt, contextOf, type ActorRecord, isInState } from '../../../core/kernel/actor-record.ts'
import { missingEvidence, pausedWaitText } from '../../../core/leader/stalled-waits.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { groupNamed, isWaitPaused } from '../../../core/leader/state-queries.ts'
import { passingAdvice } from './stalled-rollout.ts'

/** Returns a job's wait for a group's upstream groups, if it has one. The default is the oldest waiting job. */
export function waitView(
  view: StateView,
  group: string,
  now: TimeReference,
  job = waitOf(view, group)?.job,
): WaitView | undefined {
  const record = waitRecordOf(view, job, group)
  if (record === undefined) return undefined
  const [deadline] = isInState(record, 'soaking') ? Object.values(record.deadlines) : []
  const wait = contextOf(record)
  const laterSlicesMs = wait.soakMs - wait.soakedMs - sliceMs(wait)
  const until = deadline && isoTime(now.wallMs + deadline.dueMs - now.timeMs + laterSlicesMs)
  return {
    job: wait.job,
    reason: waitText(view, record),
    ...(isWaitPaused(record) && { needsPerson: true as const }),
    ...(wait.blocker && { blockedBy: wait.blocker.job }),
    ...(until !== undefined && { until }),
  }
}

/** Describes what a job's change to a group waits for. Returns undefined if it does not wait for upstream groups. */
export function waitReason(view: StateView, job: string, group: string): string | undefined {
  const record = waitRecordOf(view, job, group)
  return record && waitText(view, record)
}

export function waitRecordOf(
  view: StateView,
  job: string | undefined,
  group: string,
): ActorRecord<'wait'> | undefined {
  const record = view.get(waitAddress(`${group}/${job}`)) ?? view.get(waitAddress(group))
  return record !== undefined && contextOf(record).job === job ? record : undefined
}

/** Returns the other job that must first finish in the wait's own group, or in an upstream group. */
export function holderBefore(
  view: StateView,
  record: ActorRecord<'wait'>,
): { readonly job: string; readonly group: string } | undefined {
  const { job, group, finished, ready, blocker } = contextOf(record)
  if (blocker !== undefined) return { job: blocker.job, group }
  const busy = finished.map(([name]) => name).filter(name => !ready.includes(name))
  const groups = isInState(record, 'due') ? [group] : isInState(record, 'waiting') ? busy : []
  return groups
    .map(name => ({ job: contextAt(view, lockAddress(lockOf(name)))?.holder ?? job, group: name }))
    .find(holder => holder.job !== job)
}

/** Describes the rollout of another job that is delivering this job's change to a group. */
export function carrierText(view: StateView, job: string, group: string): string | undefined {
  const candidate = groupNamed(view, group)?.candidate
  return candidate?.carries?.includes(job)
    ? `rolling out to ${group} together with job ${candidate.job}`
    : undefined
}

function waitText(view: StateView, record: ActorRecord<'wait'>): string {
  const { group, upstream, ready, untested: planned = [], blocker } = contextOf(record)
  if (blocker !== undefined) return blockedText(group, blocker)
  if (isWaitPaused(record)) return pausedWaitText(view, record)
  if (isInState(record, 'stalled')) return `not soaking because ${missingEvidence(view, record)}`
  const carrier = carrierText(view, contextOf(record).job, group)
  if (carrier !== undefined) return carrier
  const holder = holderBefore(view, record)
  if (holder !== undefined)
    return `waiting for job ${holder.job} to finish in ${holder.group}${passingAdvice(view, contextOf(record).job, holder.group)}`
  if (isInState(record, 'due')) return 'waiting for the freeze to end'
  if (isInState(record, 'planning')) return 'starting'
  const all = upstream.map(one => one.group)
  if (isInState(record, 'waiting') && ready.length === all.length)
    return 'being checked for keys that need a restart'
  if (isInState(record, 'waiting'))
    return `waiting for ${all.filter(name => !ready.includes(name)).join(', ')} to run the change`
  const { groups = [], soak } = groupNamed(view, group)?.after ?? {}
  const direct = all.filter(name => groups.includes(name))
  const soaking = direct.length > 0 ? direct : all
  // A soak without nodes proves nothing, so do not let it pass for a test.
  const empty = soaking.filter(name => groupNamed(view, name)?.nodes === 0)
  const untested = [...new Set([...planned, ...restartKeys(contextOf(record))])]
  const keys = untested.length === 0 ? '' : ` (untested: ${keysText(untested)})`
  const caveat = empty.length === 0 ? keys : ` (no nodes in ${empty.join(', ')})`
  return `soaking${soak === undefined ? '' : ` for ${soak}`} in ${soaking.join(', ')}${caveat}`
}
