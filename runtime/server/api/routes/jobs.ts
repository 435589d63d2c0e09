import type { FastifyInstance, FastifyRequest } from 'fastify'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { viewDenied } from '../../../core/governance/reader.ts'
import { previewResponse, respondWithJob } from '../respond-with-job.ts'
import { jobIdSuffix } from '../../../core/contract/short-job-id.ts'
import type { StateReads } from '../../../core/contract/reads.ts'
import type { JobView } from '../../../core/contract/views.ts'
import type { ApiContext } from '../api-context.ts'
import { authenticatedCallerOf, callerOf } from '../authenticate.ts'
import { pageRequest, withOpaqueCursor } from '../cursor.ts'
import { atQuery, pausableReads, readerOf, readsAt } from '../consistency.ts'
import { readInSteps } from '../read-in-steps.ts'
import { pageOf } from '../schemas/components.ts'
import {
  dryRunQuery,
  jobOrPreviewResponses,
  jobResponses,
  pageQuery,
  query,
  addRoute,
} from '../schemas/route-schema.ts'
import { closed, nullable, oneOf, ref, text } from '../../../core/manifest/json-schema.ts'
import { TIME_FORMATS } from '../../../core/contract/parse-time.ts'
import { diffQuery, limitedForDiffs, withDiffs } from '../with-diffs.ts'

interface ById {
  readonly Params: { readonly id: string }
}

/** One job can have thousands of groups. */
const STEP_JOBS = 10

const tag = 'jobs'
const params = { id: text('the ID, or at least its last 6 characters') }
const states = oneOf('accepted', 'queued', 'running', 'paused', 'succeeded', 'failed', 'cancelled')

export function jobRoutes(app: FastifyInstance, context: ApiContext): void {
  const { pacer } = context
  addRoute(app, 'GET', '/api/v1/jobs', {
    access: 'filtered',
    tag,
    summary: 'List jobs, newest first',
    query: pageQuery({
      state: states,
      group: text(),
      path: text('only jobs that changed a ConfigSet or deployment at or below this path'),
      since: text(`only jobs that were open at or after this time: ${TIME_FORMATS}`),
      ...diffQuery,
      ...atQuery,
    }),
    answers: { 200: pageOf('Job') },
    async handler(request, reply) {
      const { reads, pause } = await pausableReads(context, request, reply)
      const { diff, ...filter } = request.query
      const page = limitedForDiffs(pageRequest('jobs', request.query), diff)
      const { items, next } = await readInSteps(page, { stepItems: STEP_JOBS, pause }, step =>
        reads.jobs(step, filter),
      )
      await pause()
      const jobs = await Promise.all(reads.withProgress(items).map(job => withSummary(reads, job)))
      // One job at a time, so that a page cannot crowd out writes in the journal's queue.
      for (const [at, job] of jobs.entries()) {
        await pause()
        jobs[at] = await reads.withRestartKeys(job)
      }
      return withOpaqueCursor('jobs', {
        items: diff ? await withDiffs(reads, jobs, ({ id }) => id, filter) : jobs,
        next,
      })
    },
  })

  addRoute(app, 'GET', '/api/v1/jobs/:id', {
    access: 'filtered',
    tag,
    summary: 'Get a job',
    query: query({ ...diffQuery, ...atQuery }),
    params,
    answers: { 200: ref('Job') },
    async handler(request, reply) {
      // The steps pause, because each one takes milliseconds in a job with hundreds of groups.
      const { reads, pause } = await pausableReads(context, request, reply)
      const stored = await reads.jobInSteps(request.params.id, pause)
      await pause()
      const progress = reads.withProgress([stored])[0] ?? stored
      await pause()
      const found = await reads.withDelivery(progress)
      await pause()
      const job = await withSummary(reads, await reads.withRestartKeys(found))
      await pause()
      const diff =
        request.query.diff === true ? await reads.jobDiff(job.id, { hasEffects: true, pause }) : undefined
      await pause()
      const denied = context.control.deniedJobActions(authenticatedCallerOf(request).principal, job.id)
      return { ...job, ...(diff && { diff }), ...(denied.length > 0 && { denied }) }
    },
  })

  addRoute(app, 'GET', '/api/v1/jobs/:id/plan', {
    access: 'filtered',
    tag,
    summary: 'Get the plan of a job',
    query: query(atQuery),
    params,
    answers: { 200: ref('Plan') },
    async handler(request, reply) {
      const reads = await readsAt(context, request, reply)
      return reads.jobPlan(reads.job(request.params.id).id)
    },
  })

  addRoute(app, 'GET', '/api/v1/jobs/:id/submission', {
    access: 'filtered',
    tag,
    summary:
      'Check whether every group has committed the values that a job submitted, including repeated ones',
    params,
    answers: { 200: ref('Submission') },
    async handler(request) {
      await pacer.pauseRead()
      const reader = readerOf(context, request)
      const { id } = context.control.job(request.params.id, reader.seesJob)
      return context.control.jobSubmission(id, reader, pacer.pauseRead)
    },
  })
  undoRoute(app, context)
  controlRoutes(app, context)
}

function undoRoute(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  addRoute(app, 'POST', '/api/v1/jobs/:id/undo', {
    access: 'filtered-command',
    tag,
    summary:
      'Undo the values of a job at once, in its ConfigSets and on every node. Fails with 409 if a later job changed one of its keys',
    query: query(dryRunQuery),
    params,
    answers: jobOrPreviewResponses,
    config: { hasNoRateLimit: true },
    async handler(request, reply) {
      const [id, caller] = [shownId(context, request), callerOf(request)]
      if (request.query.dryRun === true)
        return previewResponse(context, request, await control.previewUndo(id, caller))
      return respondWithJob(context, request, reply, await control.undoJob(id, caller))
    },
  })
}

function controlRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  addRoute(app, 'POST', '/api/v1/jobs/:id/cancel', {
    access: 'filtered-command',
    tag,
    summary:
      'Cancel a queued job. The mode abort-and-observe also aborts a running job and rolls back its uncommitted changes',
    params,
    body: nullable(closed({}, { mode: oneOf('stop-after-current', 'abort-and-observe') })),
    answers: jobResponses,
    config: { hasNoRateLimit: true },
    async handler(request, reply) {
      const mode = request.body?.mode ?? 'stop-after-current'
      const job = await control.cancelJob(shownId(context, request), mode, callerOf(request))
      return respondWithJob(context, request, reply, job)
    },
  })

  addRoute(app, 'POST', '/api/v1/jobs/:id/retry', {
    access: 'filtered-command',
    tag,
    summary: 'Deliver the stopped values of a job again, with their order and soak',
    params,
    answers: jobResponses,
    handler: async (request, reply) =>
      respondWithJob(
        context,
        request,
        reply,
        await control.retryJob(shownId(context, request), callerOf(request)),
      ),
  })
}

/** Expands a short ID, so that the journal records only full ones. */
export function fullJobId(context: ApiContext, request: FastifyRequest<ById>): string {
  const { id } = request.params
  return jobIdSuffix(id) === undefined ? id : context.control.job(id, readerOf(context, request).seesJob).id
}

/** Authorize first, because a later rejection would name the paths of a hidden job. */
function shownId(context: ApiContext, request: FastifyRequest<ById>): string {
  const id = fullJobId(context, request)
  if (readerOf(context, request).mentionsHidden(jobAddress(id))) throw viewDenied(`job ${id}`)
  return id
}

async function withSummary(reads: StateReads, job: JobView): Promise<JobView> {
  const summary = await reads.jobSummary(job.id)
  return summary === undefined ? job : { ...job, summary }
}
