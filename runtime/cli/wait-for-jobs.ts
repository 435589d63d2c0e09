// Implements `konor wait job/ID`.

import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { unlessMissing } from '../client/remote-error.ts'
import { hasEnded } from '../core/contract/job-end.ts'
import type { JobView } from '../core/contract/views.ts'
import type { Client } from './client/client.ts'
import type { Condition, ConditionState } from './condition.ts'
import { createTimeoutCheck } from './follow-timeout.ts'
import { groupLines, JobProgress } from './output/job-progress.ts'
import type { Session } from './session.ts'
import { sleep } from './sleep.ts'

interface JobPoll {
  readonly verdict: ConditionState
  /** The jobs whose progress is shown. */
  readonly jobs: readonly JobView[]
}

export interface WaitResult {
  readonly verdict: ConditionState
  /** The resource that the verdict is about, if it replaced the awaited one. */
  readonly successor?: string | undefined
  /** Further fields of the JSON output. */
  readonly details?: object
}

export function stateCheck(
  client: Pick<Client, 'get'>,
  route: string,
  condition: Condition,
): () => Promise<JobPoll> {
  return async () => {
    const job = await unlessMissing(client.get<JobView>(route))
    return { verdict: condition(job), jobs: job === undefined ? [] : [job] }
  }
}

/** Polls until the condition holds or can no longer hold. A timeout reports where the jobs are. */
export async function waitForJobs<Poll extends JobPoll>(
  { io, timeoutMs }: Pick<Session, 'io' | 'timeoutMs'>,
  timeoutText: string,
  check: () => Promise<Poll>,
  delayMs: () => number,
): Promise<Poll> {
  const isTimedOut = createTimeoutCheck(timeoutMs)
  const progress = new JobProgress(io)
  for (;;) {
    const poll = await check()
    const { verdict, jobs } = poll
    progress.show(jobs)
    // The progress of any one job restarts the timeout.
    if (verdict === 'not-yet' && ![...jobs, undefined].map(isTimedOut).at(-1)) {
      await sleep(delayMs())
      continue
    }
    progress.finish(jobs)
    if (verdict !== 'not-yet') return poll
    const lines = io.watched
      ? []
      : jobs.filter(({ state }) => !hasEnded(state)).flatMap(job => groupLines(job))
    throw new KonorError('KONOR_CLI_TIMED_OUT', timeoutText, {
      errors: lines.map(({ text }) => ({ message: text })),
    })
  }
}
