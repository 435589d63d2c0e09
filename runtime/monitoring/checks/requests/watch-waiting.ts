// Judges the requests of a rollout whose policy is not asking, as while it waits for a promotion, a window or a thaw.
// Such a wait can last for days, so only a changed verdict reaches the journal.
// A rollout that paused for lack of a verdict is judged as in its bake, and continues on a pass.

import { policyRunAddress } from '../../../../actors/domain/addresses.ts'
import { REQUEST_SLOT_MS } from '../../../../actors/domain/request-counts.ts'
import type { PolicyContext } from '../../../../policies/vocabulary/context.ts'
import { REQUESTS_UNCLEAR } from '../../../../policies/vocabulary/intents.ts'
import {
  judgementOf,
  REQUEST_WARNINGS,
  type RequestMemory,
  warningsIn,
} from '../../../../policies/vocabulary/request-record.ts'
import { contextAt, liveContexts } from '../../../core/kernel/actor-record.ts'
import { awaitsRequests, type RequestVerdictBody } from '../../../core/leader/commands/request-verdict.ts'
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
  const isWaiting = ({ group, requests }: PolicyContext): boolean =>
    requests !== undefined &&
    Math.abs(clock.wallMs() - (requests.samples.at(-1)?.atMs ?? 0)) > 2 * REQUEST_SLOT_MS &&
    !options.requests.pacer.isDelayed(group)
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
  const { group, revision, requestsSeq = 0, requests: known } = run
  const isAwaited = awaitsRequests(leader.view, group, revision)
  const {
    verdict,
    findings: [finding],
    memory,
    isUnjudged,
    ...rest
  } = await judgeRollout({ view: leader.view, requests }, run, !isAwaited)
  // Without any counts, the last verdict stays.
  if (finding === undefined) return
  // A user may have paused the rollout while its poll waited.
  const hasFailed =
    verdict === 'failed' && !isHeld(contextAt(leader.view, policyRunAddress(group, revision)) ?? run)
  const isSuspect = verdict !== 'passed'
  const isNewWarning = REQUEST_WARNINGS.some(name => rest[name] !== undefined && known?.[name] === undefined)
  const isNewEjection = hasEjection(memory) && !hasEjection(known?.memory)
  // Uptime alone does not show that the requests have returned.
  const hasPassed = isAwaited && !isSuspect && !isUnjudged
  const hasRecovered = !isSuspect && known?.judgement === 'suspect'
  const isChanged =
    isNewWarning || isNewEjection || hasRecovered || isSuspect !== (known?.status === 'suspect')
  if (!hasFailed && !hasPassed && !isChanged) return
  const result = {
    isSuspect,
    finding,
    memory,
    judgement: judgementOf(verdict, rest.status),
    ...warningsIn(rest),
    ...(rest.harm && { harm: rest.harm }),
  }
  const body: RequestVerdictBody = {
    group,
    revision,
    requestsSeq,
    hasFailed,
    ...(hasPassed && { hasPassed }),
    result,
  }
  await leader.submit(() => ({ input: systemInput('request-verdict', body) }))
}

/** A user's pause holds the rollout as it is. So does a custom policy that chose to pause, or to accept a failure. */
function isHeld({ pauseReason, verdict }: PolicyContext): boolean {
  return verdict === 'failed' || ![undefined, REQUESTS_UNCLEAR, 'progress-timeout'].includes(pauseReason)
}

function hasEjection(memory: RequestMemory | undefined): boolean {
  return (
    memory !== undefined && [...memory.wave, ...memory.earlier].some(({ lostPace }) => lostPace !== undefined)
  )
}
