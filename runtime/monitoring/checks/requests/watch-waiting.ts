// Judges the requests of a rollout whose policy is not asking, as while it waits for a promotion, a window or a thaw.
// Such a wait can last for days, so only a changed verdict reaches the journal.

import { REQUEST_SLOT_MS } from '../../../../actors/domain/request-counts.ts'
import type { PolicyContext } from '../../../../policies/vocabulary/context.ts'
import { PAUSED_BY_USER } from '../../../../actors/domain/start-group.ts'
import { liveContexts } from '../../../core/kernel/actor-record.ts'
import type { RequestVerdictBody } from '../../../core/leader/commands/request-verdict.ts'
import { systemInput } from '../../../core/leader/input-of.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { judgeRollout } from './judge-rollout.ts'
import type { RequestPoll } from './request-poll.ts'

interface WatchOptions {
  readonly leader: Leader
  readonly requests: RequestPoll
  readonly clock: Clock
  readonly logger: Logger
}

/** Returns the function that stops the watch. */
export function watchWaitingRollouts(options: WatchOptions): () => void {
  const { leader, clock, logger } = options
  const isWaiting = ({ requests }: PolicyContext): boolean =>
    requests !== undefined &&
    Math.abs(clock.wallMs() - (requests.samples.at(-1)?.atMs ?? 0)) > 2 * REQUEST_SLOT_MS
  const poll = (): void => {
    cancel = clock.startTimer(REQUEST_SLOT_MS, poll)
    for (const run of liveContexts(leader.view.list('policy-run')).filter(isWaiting))
      judge(options, run).catch((cause: unknown) =>
        logger.warn({ err: cause, group: run.group }, 'cannot record a verdict on requests'),
      )
  }
  let cancel = clock.startTimer(REQUEST_SLOT_MS, poll)
  return () => cancel()
}

async function judge({ leader, requests }: WatchOptions, run: PolicyContext): Promise<void> {
  const { group, revision, requestsSeq = 0, requests: known, pauseReason } = run
  const {
    verdict,
    findings: [finding],
    warning,
    memory,
  } = await judgeRollout({ view: leader.view, requests }, run, true)
  // Without any counts, the last verdict stays.
  if (finding === undefined) return
  // A user's pause holds the rollout as it is, also after a crash.
  const hasFailed = verdict === 'failed' && pauseReason !== PAUSED_BY_USER
  const isSuspect = verdict !== 'passed'
  const isNewWarning = warning !== undefined && known?.warning === undefined
  if (!hasFailed && !isNewWarning && isSuspect === (known?.status === 'suspect')) return
  const result = { isSuspect, finding, memory, ...(warning !== undefined && { warning }) }
  const body: RequestVerdictBody = { group, revision, requestsSeq, hasFailed, result }
  await leader.submit(() => ({ input: systemInput('request-verdict', body) }))
}
