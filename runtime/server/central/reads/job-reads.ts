import type { JobContext } from '../../../../actors/job/context.ts'
import { pathAfterKind } from '../../../../actors/domain/address.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { jobIdSuffix } from '../../../core/contract/short-job-id.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { type ActorRecord, contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { runAtOnce, type Sliced } from '../../../core/kernel/slices.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { jobView, jobViewSliced } from './job-view.ts'
import { notFound } from './lookup.ts'
import { pageOf } from './page-of.ts'
import type { WaiterRegistry } from './waiter-registry.ts'
import { withDelivery } from './job-delivery.ts'
import { withSkippedValues } from './job-submission.ts'
import { jobDiff } from './job-diff.ts'
import { withRestartKeys } from './job-restarts.ts'
import type { ViewCache } from './view-cache.ts'
import { jobMatcher } from './job-filter.ts'

export type JobReads = Pick<
  Control,
  'job' | 'jobInSteps' | 'jobs' | 'jobPlan' | 'jobDiff' | 'withRestartKeys' | 'withDelivery'
>

/** The view of a job with more groups takes milliseconds. */
const NARROW_GROUPS_MAX = 100

/** Reads open jobs and retained finished jobs. */
export function createJobReads(
  leader: PositionedState,
  blobs: DecodedBlobs,
  wallMs: () => number,
  seals: Seals | undefined,
  cache: ViewCache,
): JobReads {
  const keyOf = ({ address }: ActorRecord<'job'>): string => `${address} ${leader.position.timeline}`
  const compute = ({ address }: ActorRecord<'job'>, view: StateView): Sliced<JobView> => {
    const at = { registry: leader.registry, position: leader.position, view }
    return jobViewSliced(at, jobRecord(at, pathAfterKind(address)))
  }
  const viewOf = (record: ActorRecord<'job'>): JobView =>
    cache.get(keyOf(record), view => runAtOnce(compute(record, view)))
  return {
    job: (id, keep) => viewOf(jobRecord(leader, id, keep)),
    async jobInSteps(id, pause, keep) {
      const record = jobRecord(leader, id, keep)
      if (contextOf(record).groups.length <= NARROW_GROUPS_MAX) return viewOf(record)
      return cache.getInSteps(keyOf(record), view => compute(record, view), pause)
    },
    jobs(page, filter = {}, keep = () => true) {
      const matches = jobMatcher(leader, filter, wallMs())
      return pageOf(
        {
          // IDs increase with time, and users usually want the newest job.
          items: leader.view.list('job').toReversed(),
          newestFirst: true,
          keep: record => matches(record) && keep(contextOf(record)),
          keyOf: record => contextOf(record).id,
          view: viewOf,
        },
        page,
      )
    },
    jobDiff: (id, options = {}) =>
      jobDiff({ view: leader.view, blobs, seals, reader: options.reader }, id, options),
    withRestartKeys: (job, reader) => withRestartKeys({ view: leader.view, blobs, seals, reader }, job),
    async withDelivery(job, reader) {
      const reading = { view: leader.view, blobs, seals, reader }
      return withSkippedValues(reading, await withDelivery(reading, job))
    },
    async jobPlan(id) {
      const { plan } = contextOf(jobRecord(leader, id))
      if (plan === null)
        throw notFound('plan', `of job ${id}`, 'the plan was not compiled, or the job needs none')
      return { digest: plan.digest, plan: await blobs.get(plan.blob) }
    },
  }
}

/** Implements `Control.waitForJob`. */
export function waitForJob(
  leader: PositionedState,
  waiters: WaiterRegistry,
  id: string,
  timeoutMs: number,
): Promise<JobView> {
  const job = (): JobView => jobView(leader, jobRecord(leader, id))
  return waiters.wait({
    concerns: ({ changed }) => changed.has(jobAddress(id)),
    check: () => (isDone(jobRecord(leader, id)) ? job() : undefined),
    onTimeout: job,
    timeoutMs,
  })
}

export function jobRecord(
  { view }: PositionedState,
  id: string,
  keep?: (job: JobContext) => boolean,
): ActorRecord<'job'> {
  const record = view.get(jobAddress(id)) ?? (keep && jobByShortId(view, id, keep))
  if (record === undefined || keep?.(contextOf(record)) === false)
    throw notFound('job', id, 'use its ID or the last 6 characters; older jobs appear only in the audit log')
  return record
}

/** Considers only the jobs that the reader may see, so that an ambiguity reveals no other. */
function jobByShortId(
  view: PositionedState['view'],
  id: string,
  keep: (job: JobContext) => boolean,
): ActorRecord<'job'> | undefined {
  const suffix = jobIdSuffix(id)
  if (suffix === undefined) return undefined
  const found = view.list('job').filter(one => contextOf(one).id.endsWith(suffix) && keep(contextOf(one)))
  if (found.length > 1)
    throw new KonorError('KONOR_ENGINE_INVALID', `${found.length} job IDs end in ${suffix}: use the full ID`)
  return found[0]
}
