import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { hasEnded, isCausedBy } from '../core/contract/job-end.ts'
import type { Clock } from '../lib/ports/clock.ts'
import type { Job, Operations } from './api.generated.ts'
import { ClientError, isClientError } from './client-error.ts'
import { pause } from './retry-rules.ts'

export interface WaitOptions {
  /** Stops the wait, but not the job. */
  readonly signal?: AbortSignal | undefined
  /** Defaults to ten minutes. `Infinity` waits without a limit. */
  readonly timeoutMs?: number | undefined
  /** Called whenever the job changes. `needsPerson` and `reason` explain why it is stalled. */
  readonly onProgress?: ((job: Job) => void) | undefined
}

const WAIT_MS_DEFAULT = 10 * 60_000
const POLL_MS_FIRST = 50
const POLL_MS_MAX = 1_000

interface WaitContext extends WaitOptions {
  readonly api: Pick<Operations, 'getJobsId'>
  readonly clock: Clock
  /** Aborts on the caller's signal or on timeout. */
  readonly stop: AbortSignal
}

/**
 * Returns the job after it succeeds. Also waits for the jobs that roll out its deployments' outputs, except those
 * hidden from the caller.
 */
export async function waitForJob(
  api: WaitContext['api'],
  clock: Clock,
  id: string,
  options: WaitOptions = {},
): Promise<Job> {
  const late = new AbortController()
  const stopTimer = clock.startTimer(options.timeoutMs ?? WAIT_MS_DEFAULT, () => late.abort())
  const stop = options.signal === undefined ? late.signal : AbortSignal.any([options.signal, late.signal])
  const waiting = { ...options, api, clock, stop }
  try {
    const job = await untilEnded(waiting, id)
    if (job.state !== 'succeeded') throw failureOf(job)
    for (const { path, rollout } of job.deployments ?? []) {
      const outputs =
        rollout === undefined ? undefined : await untilEnded(waiting, rollout).catch(ignoreHidden)
      if (outputs !== undefined && outputs.state !== 'succeeded' && isCausedBy(outputs, job))
        throw failureOf(outputs, `the outputs of ${path} did not roll out: `)
    }
    return job
  } finally {
    stopTimer()
  }
}

/** Keeps polling while central restarts, because the job survives the restart. */
async function untilEnded({ api, clock, stop, signal, onProgress }: WaitContext, id: string): Promise<Job> {
  let job: Job | undefined
  let lastError: ClientError | undefined
  for (let delayMs = POLL_MS_FIRST; !stop.aborted; delayMs = Math.min(delayMs * 1.5, POLL_MS_MAX)) {
    const found = await api.getJobsId({ id }, { signal: stop }).catch((error: unknown) => {
      if (isClientError(error) && error.retryable) lastError = error
      else if (!stop.aborted) throw error
      return undefined
    })
    if (found !== undefined) {
      if (JSON.stringify(found) !== JSON.stringify(job)) onProgress?.(found)
      if (hasEnded(found.state)) return found
      job = found
      lastError = undefined
    }
    await pause(clock, delayMs, stop)
  }
  signal?.throwIfAborted()
  const reason = job?.reason === undefined ? '' : ` (${job.reason})`
  const seen =
    job === undefined ? 'central never reported its state' : `its last state was ${job.state}${reason}`
  const message = `timed out waiting for job ${id}: ${seen}${lastError === undefined ? '' : `; ${lastError.message}`}`
  throw new ClientError(new KonorError('KONOR_CLI_TIMED_OUT', message), { job })
}

/** The outputs may go to groups of other teams. */
function ignoreHidden(error: unknown): undefined {
  if (isClientError(error) && [403, 404].includes(error.problem?.status ?? 0)) return undefined
  throw error
}

function failureOf(job: Job, lead = ''): ClientError {
  const why = job.reason ?? 'see `job.groups` and `job.deployments` for each outcome'
  const error = new KonorError('KONOR_API_JOB_FAILED', `${lead}job ${job.id} ended as ${job.state}: ${why}`)
  return new ClientError(error, { job })
}
