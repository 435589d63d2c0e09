import type { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import { outcomeUnknownError } from '../../../core/contract/problem.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'

/** Interval for checking whether the log is lost while a write is waiting. */
const POLL_INTERVAL_MS = 250

export interface LostLog {
  /** Whether writes are impossible until an operator restores log servers. */
  isLost(): boolean
  readonly clock: Clock
}

/**
 * Wraps the leader so that user writes fail fast when the log is lost, instead of waiting a minute for the journal's
 * retries. The input may still be recorded, so the error is `KONOR_ENGINE_UNDECIDED`. A retry with the same
 * idempotency key reveals the outcome.
 */
export function failFastOnLostLog(leader: SealingLeader, { isLost, clock }: LostLog): SealingLeader {
  const waiting = new Set<(cause: KonorError) => void>()
  let cancel: CancelTimer | undefined
  const poll = (): void => {
    cancel = undefined
    if (isLost()) for (const reject of waiting) reject(outcomeUnknownError())
    else if (waiting.size > 0) cancel = clock.startTimer(POLL_INTERVAL_MS, poll)
  }
  const failFast = <Result>(start: () => Promise<Result>): Promise<Result> =>
    new Promise((resolve, reject) => {
      waiting.add(reject)
      cancel ??= clock.startTimer(POLL_INTERVAL_MS, poll)
      void start()
        .then(resolve, reject)
        .finally(() => waiting.delete(reject))
    })
  return {
    registry: leader.registry,
    seals: leader.seals,
    pacer: leader.pacer,
    evaluator: leader.evaluator,
    get view() {
      return leader.view
    },
    get position() {
      return leader.position
    },
    submit: (prepare, isControl) => failFast(() => leader.submit(prepare, isControl)),
    submitFact: (input, rebuild) => leader.submitFact(input, rebuild),
    onFolded: listener => leader.onFolded(listener),
    dryRun: prepare => leader.dryRun(prepare),
    getBlob: digest => leader.getBlob(digest),
    cachedBlob: digest => leader.cachedBlob?.(digest),
  }
}
