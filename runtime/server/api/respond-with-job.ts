import type { FastifyReply, FastifyRequest } from 'fastify'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { hasEnded } from '../../core/contract/job-end.ts'
import type { DiffView, JobView } from '../../core/contract/views.ts'
import { PREFER_WAIT_SECONDS_MAX } from '../../core/contract/rest-terms.ts'
import type { ApiContext } from './api-context.ts'
import { readerOf } from './consistency.ts'
import { sendProblem } from './error-handler.ts'
import { shownDiff } from './guard-reads.ts'
import { redactJob } from './redact.ts'

/**
 * Responds to a write with 202 and the job. If the caller prefers to wait, responds with 200 when the job succeeds in
 * time, or 422 when it ends otherwise. The 422 is a problem document that also has every field of the job.
 */
export async function respondWithJob(
  context: ApiContext,
  request: FastifyRequest,
  reply: FastifyReply,
  accepted: JobView,
): Promise<FastifyReply> {
  reply.header('Location', `/api/v1/jobs/${encodeURIComponent(accepted.id)}`)
  const waitSeconds = preferredWaitSeconds(request.headers['prefer'])
  const resultOf = (job: JobView): Promise<JobView> => {
    const reader = readerOf(context, request)
    return context.control.withDelivery(redactJob(reader, job), reader)
  }
  // A job can end in the record that accepts it, for example if every node is offline.
  if (waitSeconds === undefined) return reply.status(202).send(await resultOf(accepted))
  reply.header('Preference-Applied', `wait=${waitSeconds}`)
  const { warnings } = accepted
  const ended = await waitUntilClosing(context, accepted, waitSeconds * 1000)
  const job = await resultOf(warnings === undefined ? ended : { ...ended, warnings })
  if (!hasEnded(job.state)) return reply.status(202).send(job)
  if (job.state === 'succeeded')
    return reply.status(200).send(await context.control.withRestartKeys(job, readerOf(context, request)))
  const why = job.reason ?? 'see `groups` for the outcome of each group'
  const failed = new KonorError(
    'KONOR_API_JOB_FAILED',
    `job ${job.id} did not succeed (${job.state}): ${why}`,
  )
  return sendProblem(failed, request, reply, job)
}

/** Returns the body for a write with `dryRun`: the part of its diff that the caller may see. */
export function previewResponse(context: ApiContext, request: FastifyRequest, diff: DiffView): object {
  return { dryRun: true, diff: shownDiff(context.control, readerOf(context, request), diff) }
}

/** A closing server responds immediately. The job is durable, so the caller can query another central. */
function waitUntilClosing(
  { control, closing }: ApiContext,
  job: JobView,
  timeoutMs: number,
): Promise<JobView> {
  if (closing.aborted) return Promise.resolve(job)
  return new Promise((resolve, reject) => {
    const onClosing = (): void => resolve(job)
    closing.addEventListener('abort', onClosing, { once: true })
    control
      .waitForJob(job.id, timeoutMs)
      .then(resolve, reject)
      .finally(() => closing.removeEventListener('abort', onClosing))
  })
}

/**
 * Parses `Prefer: wait=SECONDS` (RFC 7240) and caps it at the limit. Returns undefined if the preference is absent or
 * unrecognized, which the RFC requires servers to ignore.
 */
function preferredWaitSeconds(prefer: string | string[] | undefined): number | undefined {
  const preferences = (Array.isArray(prefer) ? prefer.join(',') : (prefer ?? '')).split(/[,;]/)
  for (const preference of preferences) {
    const seconds = /^\s*wait\s*=\s*"?(\d{1,9})"?\s*$/i.exec(preference)?.[1]
    if (seconds !== undefined) return Math.min(Number(seconds), PREFER_WAIT_SECONDS_MAX)
  }
  return undefined
}
