import { type JobContext, plannedGroups } from '../../../actors/job/context.ts'
import { jobAddress, lockAddress, rolloutAddress } from '../../../actors/vocabulary/addresses.ts'
import { groupNamed } from '../../engine/lookups.ts'
import type { GroupOutcome, JobState, JobView } from '../../control/views.ts'
import { type ActorRecord, contextAt, contextOf, isDone, isIn } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { frozenJob } from './freeze-text.ts'
import { haltedGroups, haltText } from './halted-groups.ts'
import { isoTime } from '../../ports/iso-time.ts'
import { indexText } from './record-index.ts'
import { stateText } from './state-text.ts'
import { stepViews } from './step-views.ts'

const STATES: Readonly<Record<string, JobState>> = {
  accepted: 'accepted',
  admitting: 'queued',
  locking: 'queued',
  compiling: 'running',
  succeeded: 'succeeded',
  failed: 'failed',
  cancelled: 'cancelled',
}

/** A job as readers get it. `timeline` is the present one: it holds every record that the state came from. */
export function jobView(view: StateView, record: ActorRecord<'job'>, timeline: number): JobView {
  const job = contextOf(record)
  const state = jobStateOf(view, record)
  const frozen = state === 'paused' ? undefined : frozenJob(view, job)
  const reason = frozen ?? ownReason(view, record, job) ?? waitsFor(view, record, job)
  const isStill = needsPerson(view, record)
  return {
    id: job.id,
    kind: job.kind,
    state,
    ...(reason === undefined ? {} : { reason }),
    ...(isStill ? { needsPerson: true as const } : {}),
    ...supersededBy(job),
    plan: { digest: job.plan?.digest ?? null, steps: stepViews(view, job, state) },
    groups: outcomesOf(view, job, state).map(one =>
      one.outcome === 'pending' && frozen !== undefined ? { reason: frozen, ...one } : one,
    ),
    createdAt: isoTime(job.createdAtMs),
    ...(job.finishedAtMs === null ? {} : { finishedAt: isoTime(job.finishedAtMs) }),
    by: job.by,
    ...(job.message === undefined ? {} : { message: job.message }),
    ...(job.trace === null ? {} : { traceId: job.trace }),
    index: indexText({ timeline, seq: job.createdSeq }),
  }
}

/** The job that took the place of another: what is taken back while it rolls says so in its reason alone. */
function supersededBy({ supersededBy: known, outcomes }: JobContext): Pick<JobView, 'supersededBy'> {
  const reasons = outcomes.map(({ reason }) => /^superseded by job (\S+)$/.exec(reason ?? '')?.[1])
  const by = known ?? reasons.find(job => job !== undefined)
  return by === undefined ? {} : { supersededBy: by }
}

/** While a job rolls out, it is paused when one of its groups is. */
export function jobStateOf(view: StateView, record: ActorRecord<'job'>): JobState {
  if (isIn(record, 'rolling'))
    return haltedGroups(view, contextOf(record)).some(({ isPaused }) => isPaused) ? 'paused' : 'running'
  const text = stateText(record)
  const state = STATES[text]
  if (state === undefined) throw new TypeError(`a job in the state ${text} has no view`)
  return state
}

function ownReason(view: StateView, record: ActorRecord, job: JobContext): string | undefined {
  return isIn(record, 'rolling') ? haltText(job, haltedGroups(view, job)) : (job.reason ?? undefined)
}

/** Whether nothing of a job goes on until somebody acts: all that it rolls out waits, or the job that it waits for. */
function needsPerson(view: StateView, record: ActorRecord<'job'>): boolean {
  const job = contextOf(record)
  if (isDone(record)) return false
  if (frozenJob(view, job) !== undefined) return true
  if (isIn(record, 'rolling')) {
    const open = job.outcomes.filter(({ outcome }) => outcome === 'pending')
    return open.length > 0 && haltedGroups(view, job).length === open.length
  }
  const ahead = isIn(record, 'locking') ? holderOf(view, job) : undefined
  const holder = ahead === undefined ? undefined : view.get(jobAddress(ahead))
  return holder !== undefined && holder !== record && needsPerson(view, holder)
}

function holderOf(view: StateView, { locks, held }: JobContext): string | undefined {
  const resource = locks[held]
  return resource === undefined ? undefined : (contextAt(view, lockAddress(resource))?.holder ?? undefined)
}

/** The groups that a job is about, whether or not it came to roll them out. */
export function groupsOfJob(job: JobContext): ReadonlySet<string> {
  return new Set([...job.groups, ...plannedGroups(job), ...job.outcomes.map(({ group }) => group)])
}

/** Who said no to a revision that went through all the same, or died of it, and why: the first few. */
function refusalsOf(view: StateView, group: string, revision: number | null): string | undefined {
  if (revision === null) return undefined
  const refusals = contextAt(view, rolloutAddress(group, revision))?.refusals ?? []
  return refusals.length === 0 ? undefined : refusals.join('; ')
}

/** In a queue, what it waits for: the lock and who holds it. */
function waitsFor(view: StateView, record: ActorRecord, job: JobContext): string | undefined {
  const resource = job.locks[job.held]
  if (stateText(record) !== 'locking' || resource === undefined) return undefined
  const holder = holderOf(view, job)
  if (holder === undefined) return `waits for the lock ${resource}`
  const ahead = contextAt(view, jobAddress(holder))
  const frozen = ahead && frozenJob(view, ahead)
  return `waits for the lock ${resource}, held by job ${holder}${frozen === undefined ? '' : `, ${frozen}`}`
}

/** The revision that a job rolled out before it went back. The outcome names the one that came in its place. */
export function undoneRevision(
  view: StateView,
  job: string,
  group: string,
  outcome: GroupOutcome['outcome'],
): number | undefined {
  if (outcome !== 'rolled-back' && outcome !== 'aborted') return undefined
  return groupNamed(view, group)?.revisions.find(one => one.job === job && one.outcome === outcome)?.revision
}

function outcomesOf(view: StateView, job: JobContext, state: JobState): readonly GroupOutcome[] {
  if (job.outcomes.length > 0) {
    return job.outcomes.map(({ group, revision, outcome, reason: told }) => {
      const undone = undoneRevision(view, job.id, group, outcome)
      const reason = told ?? refusalsOf(view, group, undone ?? revision)
      return {
        group,
        revision,
        outcome,
        ...(undone === undefined || undone === revision ? {} : { undone }),
        ...(reason === undefined ? {} : { reason }),
      }
    })
  }
  // Not planned again yet, or it ended before any rollout: the groups that it would have rolled out.
  const outcome = state === 'failed' ? 'failed' : state === 'cancelled' ? 'aborted' : 'pending'
  if (job.kind === 'delete-group' || state === 'succeeded') return []
  return plannedGroups(job).map(group => ({ group, revision: null, outcome }))
}
