import type { JobView } from '../../runtime/core/contract/views.ts'
import { STALE_MACHINE } from '../cluster/stale-central.ts'
import {
  type Evidence,
  jobsIn,
  type ReadRecord,
  revisionsIn,
  type Violation,
  asViolations,
} from './evidence.ts'
import { desiredStateIn } from './wire-history.ts'

/**
 * Checks guarantee 1. An accepted job is in the journal, and either ends exactly once or is paused with a reason.
 * In a fork, where no user acts, it may also wait for a user. Central never reports a job or revision before its record
 * is durable, or after a restore has discarded that record.
 */
export function acceptedJobsEnd(evidence: Evidence): Violation[] {
  return asViolations(1, [
    ...lostJobs(evidence),
    ...invalidEndings(evidence),
    ...reportedBeforeDurable(evidence),
  ])
}

/**
 * Finds jobs that central acknowledged but the journal lacks. Jobs that a restore deliberately discarded do not count.
 */
function lostJobs({ records, restores, answers }: Evidence): string[] {
  const known = new Set([...records, ...restores.flatMap(one => one.lost)].flatMap(jobsIn))
  return answers
    .filter(({ job }) => job !== undefined && !known.has(job))
    .map(
      ({ operation, job }) => `${operation.id} was accepted as job ${job}, but the journal has no such job`,
    )
}

/** Returns a job or, while it follows a job that replaced it, the job whose outcome it waits for. */
export function decidingJob(jobs: readonly JobView[], id: string): JobView | undefined {
  const job = jobs.find(one => one.id === id)
  const isFollowing = job?.supersededBy !== undefined && job.finishedAt === undefined
  const next = isFollowing ? decidingJob(jobs, job.supersededBy) : undefined
  // A job that outlives its successor is stuck.
  return next !== undefined && next.finishedAt === undefined ? next : job
}

function invalidEndings({ records, jobs, isFork }: Evidence): string[] {
  const outputs = records.flatMap(one => one.outputs)
  const count = (type: string, job: string): number =>
    outputs.filter(one => one.type === type && one.data['job'] === job).length
  return [...new Set(records.flatMap(jobsIn))].flatMap(job => {
    const { state = 'missing', reason, needsPerson } = decidingJob(jobs, job) ?? {}
    const ended = count('job.ended', job)
    const isHeld = (state === 'paused' && reason !== undefined) || (isFork && needsPerson === true)
    if (count('job.accepted', job) > 1) return [`job ${job} was accepted twice`]
    if (ended > 1) return [`job ${job} ended ${ended} times`]
    return ended === 0 && !isHeld ? [`job ${job} never finished: it is ${state}`] : []
  })
}

interface Durable {
  readonly fromMs: number
  readonly untilMs: number
}

function reportedBeforeDurable({ records, restores, replies, wire }: Evidence): string[] {
  const durable = new Map<string, Durable[]>()
  const recordDurable = (read: ReadRecord, untilMs: number): void => {
    for (const name of [...jobsIn(read).map(job => `job ${job}`), ...revisionsIn(read)])
      durable.set(name, [...(durable.get(name) ?? []), { fromMs: read.atMs, untilMs }])
  }
  for (const read of records) recordDurable(read, Infinity)
  for (const { atMs, lost: gone } of restores) for (const read of gone) recordDurable(read, atMs)
  const desired = wire.flatMap(({ t, isSent, from, atMs, body }) => {
    // Ignore the deposed central, which replays old messages.
    if (t !== 'desire' || !isSent || from === STALE_MACHINE) return []
    const { group, candidate, committed } = desiredStateIn(body)
    return [candidate, committed].flatMap(one => (one ? [{ atMs, name: `${group}@${one.revision}` }] : []))
  })
  return [...replies.map(({ job, atMs }) => ({ atMs, name: `job ${job}` })), ...desired]
    .filter(({ atMs, name }) => !durable.get(name)?.some(one => one.fromMs <= atMs && atMs <= one.untilMs))
    .map(({ atMs, name }) => `central reported ${name} at ${atMs} ms, before it was durable`)
}
