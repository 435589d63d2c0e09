// Implements `konor wait job/ID --for=committed`.

import { unlessMissing } from '../client/remote-error.ts'
import { hasEnded } from '../core/contract/job-end.ts'
import type { SubmissionView } from '../core/contract/submission-views.ts'
import type { JobView } from '../core/contract/views.ts'
import type { Client } from './client/client.ts'
import { singleLine } from './client/free-text.ts'
import { jobRoute } from './client/routes.ts'
import { createPollDelay } from './poll-delay.ts'
import type { Session } from './session.ts'
import { type WaitResult, waitForJobs } from './wait-for-jobs.ts'

/** Central reads the submitted values for each answer. */
const POLL_MS = 1_000
/** Maximum number of awaited jobs whose progress is read. The oldest come first, because the others wait for them. */
const JOBS_MAX = 10

export async function waitForSubmission(
  session: Pick<Session, 'io' | 'timeoutMs'>,
  client: Pick<Client, 'get'>,
  id: string,
): Promise<WaitResult> {
  const { io } = session
  let open: readonly string[] = []
  let hasReportedHidden = false
  const check = async () => {
    const submission = await client.get<SubmissionView>(`${jobRoute(id)}/submission`)
    const { job, state, waitsFor } = submission
    const awaited = waitsFor.toSorted().slice(0, JOBS_MAX)
    // A job that has just ended is read once more, for its last step.
    const ids = [...new Set([job, ...open, ...awaited])]
    const found = await Promise.all(ids.map(one => unlessMissing(client.get<JobView>(jobRoute(one)))))
    const jobs = found.filter(one => one !== undefined)
    open = jobs.filter(one => awaited.includes(one.id) && !hasEnded(one.state)).map(one => one.id)
    if (state === 'pending' && !hasReportedHidden && !jobs.some(one => awaited.includes(one.id))) {
      io.note('waiting for a job that your roles do not allow you to view')
      hasReportedHidden = true
    }
    const verdict = state === 'committed' ? 'holds' : state === 'pending' ? 'not-yet' : 'never'
    return { verdict, jobs, submission } as const
  }
  const { verdict, submission } = await waitForJobs(
    session,
    `job/${id} is not committed yet`,
    check,
    createPollDelay(session, POLL_MS),
  )
  const { kept, stopped, lagging } = submission
  for (const { text } of verdict === 'holds' ? [...kept, ...lagging] : stopped) io.note(singleLine(text))
  return { verdict, details: { kept, stopped, lagging } }
}
