import type { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Recorded, SealingLeader } from '../../../core/leader/leader.ts'
import { undecided } from '../../../core/contract/problem.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'

/** While somebody waits for a record it is looked so often whether the log is lost. */
const LOOK_EVERY_MS = 250

export interface LostLog {
  /** Nothing will be written until somebody brings servers back. */
  isLost(): boolean
  readonly clock: Clock
}

/**
 * Wraps the leader for people's writes: when the log is lost, a waiting write is answered and does not wait for the
 * journal, which tries for a minute. Its input may still become a record, so the answer says that nobody knows
 * (`KONOR_ENGINE_UNDECIDED`), and that the same idempotency key finds out.
 */
export function answerWhenLost(leader: SealingLeader, { isLost, clock }: LostLog): SealingLeader {
  const waiting = new Set<(cause: KonorError) => void>()
  let cancel: CancelTimer | undefined
  const look = (): void => {
    cancel = undefined
    if (isLost()) for (const reject of waiting) reject(undecided())
    else if (waiting.size > 0) cancel = clock.startTimer(LOOK_EVERY_MS, look)
  }
  return {
    registry: leader.registry,
    seals: leader.seals,
    evaluator: leader.evaluator,
    get view() {
      return leader.view
    },
    get position() {
      return leader.position
    },
    submit(prepare, isControl) {
      return new Promise<Recorded>((resolve, reject) => {
        waiting.add(reject)
        cancel ??= clock.startTimer(LOOK_EVERY_MS, look)
        const settled = leader.submit(prepare, isControl)
        void settled.then(resolve, reject).finally(() => waiting.delete(reject))
      })
    },
    submitFact: (input, anew) => leader.submitFact(input, anew),
    onFolded: listener => leader.onFolded(listener),
    dryRun: prepare => leader.dryRun(prepare),
    getBlob: digest => leader.getBlob(digest),
    blobAtHand: digest => leader.blobAtHand?.(digest),
  }
}
