// Implements `konor wait request/ID --for=committed`.

import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { RequestProgress } from '../core/contract/request-views.ts'
import { nodeClock } from '../lib/ports/node/node-clock.ts'
import type { Client } from './client/client.ts'
import { singleLine } from './client/free-text.ts'
import { createPollDelay } from './poll-delay.ts'
import type { Session } from './session.ts'
import { sleep } from './sleep.ts'
import type { WaitResult } from './wait-for-jobs.ts'
import { waitForSubmission } from './wait-for-submission.ts'

const POLL_MS = 1_000
const FAILED_STATES: ReadonlySet<string> = new Set(['rejected', 'stale', 'withdrawn'])

/** Follows a request and its successors to a job, and waits for its values. Only `--timeout` limits the review. */
export async function waitForRequest(
  { io, timeoutMs }: Pick<Session, 'io' | 'timeoutMs'>,
  client: Pick<Client, 'get'>,
  first: string,
): Promise<WaitResult> {
  const startedMs = nodeClock.monotonicMs()
  const delayMs = createPollDelay({ io, timeoutMs }, POLL_MS)
  let [id, printed] = [first, '']
  for (;;) {
    const progress = await client.get<RequestProgress>(`/api/v1/requests/${encodeURIComponent(id)}/progress`)
    const text = singleLine(`request/${id} ${progressText(progress)}`)
    if (text !== printed) io.note(text)
    printed = text
    const leftMs = timeoutMs === undefined ? undefined : timeoutMs - (nodeClock.monotonicMs() - startedMs)
    const [kind, next] = progress.successor?.split('/') ?? ['job', progress.job]
    if (next !== undefined && kind === 'job') {
      const { verdict, details } = await waitForSubmission({ io, timeoutMs: leftMs }, client, next)
      const successor = progress.successor ?? (id === first ? undefined : `request/${id}`)
      return { verdict, successor, details: { request: progress, job: next, ...details } }
    }
    if (next !== undefined) id = next
    else if (FAILED_STATES.has(progress.state)) return { verdict: 'never', details: { request: progress } }
    else if (leftMs !== undefined && leftMs <= 0)
      throw new KonorError('KONOR_CLI_TIMED_OUT', `request/${id} is not published yet`)
    else await sleep(delayMs())
  }
}

function progressText({ id, state, reason, job, successor }: RequestProgress): string {
  if (successor !== undefined) return `was replaced by ${successor}`
  const why = reason === undefined ? '' : `: ${reason}`
  return {
    draft: `is a draft. Submit it with: konor request submit ${id}`,
    'pending-review': `is waiting for approval. A publisher reviews it with: konor request show ${id}`,
    approved: `is approved. A publisher rolls it out with: konor request publish ${id}`,
    published: `was published by job/${job}`,
    rejected: `was rejected${why}. Revert or correct the change, or ask for another review with: konor request submit ${id}`,
    stale: `is stale${why}. Rerun the pipeline's konor apply --request, or run: konor request submit ${id}`,
    withdrawn: `was withdrawn${why}. Revert the change, or rerun the pipeline's konor apply --request`,
  }[state]
}
