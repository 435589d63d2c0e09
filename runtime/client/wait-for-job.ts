import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { hasEnded, isCausedBy } from '../core/contract/job-end.ts'
import type { Clock } from '../lib/ports/clock.ts'
import type { Job, Operations } from './api.generated.ts'
import { ClientError, isClientError } from './client-error.ts'
import { pause } from './retry-rules.ts'

export interface WaitOptions {
  /** Ends the waiting, not the job. */
  readonly signal?: AbortSignal | undefined
  /** Ten minutes unless said; `Infinity` waits for as long as it takes. */
  readonly timeoutMs?: number | undefined
  /** Told of the job whenever it has changed; `needsPerson` and `reason` say why it stands still. */
  readonly onProgress?: ((job: Job) => void) | undefined
}

const WAIT_MS_DEFAULT = 10 * 60_000
const POLL_MS_FIRST = 50
const POLL_MS_MAX = 1_000

interface Waiting extends WaitOptions {
  readonly api: Pick<Operations, 'getJobsId'>
  readonly clock: Clock
  /** Aborts with the signal of the caller, and when the time is up. */
  readonly stop: AbortSignal
}

/**
 * The job when it has succeeded. It also waits for the jobs that roll out the outputs of its deployments, as far as the
 * caller may see them: of a hidden one nothing is known.
 */
export async function waitForJob(
  api: Waiting['api'],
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
        rollout === undefined ? undefined : await untilEnded(waiting, rollout).catch(unlessHidden)
      if (outputs !== undefined && outputs.state !== 'succeeded' && isCausedBy(outputs, job))
        throw failureOf(outputs, `the outputs of ${path} did not roll out: `)
    }
    return job
  } finally {
    stopTimer()
  }
}

/** The job goes on while central restarts, so the waiting does too. */
async function untilEnded({ api, clock, stop, signal, onProgress }: Waiting, id: string): Promise<Job> {
  let job: Job | undefined
  let away: ClientError | undefined
  for (let delayMs = POLL_MS_FIRST; !stop.aborted; delayMs = Math.min(delayMs * 1.5, POLL_MS_MAX)) {
    const found = await api.getJobsId({ id }, { signal: stop }).catch((error: unknown) => {
      if (isClientError(error) && error.retryable) away = error
      else if (!stop.aborted) throw error
      return undefined
    })
    if (found !== undefined) {
      if (JSON.stringify(found) !== JSON.stringify(job)) onProgress?.(found)
      if (hasEnded(found.state)) return found
      job = found
      away = undefined
    }
    await pause(clock, delayMs, stop)
  }
  signal?.throwIfAborted()
  const reason = job?.reason === undefined ? '' : ` (${job.reason})`
  const seen =
    job === undefined ? 'central never reported its state' : `its last state was ${job.state}${reason}`
  const message = `timed out waiting for job ${id}: ${seen}${away === undefined ? '' : `; ${away.message}`}`
  throw new ClientError(new KonorError('KONOR_CLI_TIMED_OUT', message), { job })
}

/** The outputs may go to groups of other people. */
function unlessHidden(error: unknown): undefined {
  if (isClientError(error) && [403, 404].includes(error.problem?.status ?? 0)) return undefined
  throw error
}

function failureOf(job: Job, lead = ''): ClientError {
  const why = job.reason ?? 'see `job.groups` and `job.deployments` for each outcome'
  const error = new KonorError('KONOR_API_JOB_FAILED', `${lead}job ${job.id} ended as ${job.state}: ${why}`)
  return new ClientError(error, { job })
}
