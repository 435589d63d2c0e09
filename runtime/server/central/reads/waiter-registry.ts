import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { FoldedRecord, Leader } from '../../../core/leader/leader.ts'
import type { FoldedFeed } from './folded-feed.ts'
import { indexText, parseIndex } from './record-index.ts'

/** Maximum readers that wait concurrently for a job or an index. */
const WAITERS_MAX = 10_000

export interface Wait<Result> {
  /** Whether a record may satisfy the wait. Must be cheap, because it runs for every waiter on every record. */
  concerns(folded: FoldedRecord): boolean
  /** Returns the result, or undefined to keep waiting. Throwing ends the wait. */
  check(): Result | undefined
  /** Returns the result after `timeoutMs` expires. */
  onTimeout(): Result
  readonly timeoutMs: number
}

/** Tracks long-polling readers that wait for a condition on the durable state. */
export class WaiterRegistry {
  readonly #feed: FoldedFeed
  readonly #clock: Clock
  readonly #waitersMax: number
  #waiting = 0

  constructor(feed: FoldedFeed, clock: Clock, waitersMax = WAITERS_MAX) {
    this.#feed = feed
    this.#clock = clock
    this.#waitersMax = waitersMax
  }

  get waiting(): number {
    return this.#waiting
  }

  /** Rejects with `KONOR_ENGINE_QUEUE_FULL` if there are too many waiters. */
  async wait<Result>(wait: Wait<Result>): Promise<Result> {
    const now = wait.check()
    if (now !== undefined) return now
    if (wait.timeoutMs <= 0) return wait.onTimeout()
    if (this.#waiting >= this.#waitersMax) throw tooManyWaiters(this.#waitersMax)
    this.#waiting++
    try {
      return await this.#settled(wait)
    } finally {
      this.#waiting--
    }
  }

  #settled<Result>(wait: Wait<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      const end = (outcome: () => Result | undefined): void => {
        try {
          const result = outcome()
          if (result === undefined) return
          resolve(result)
        } catch (cause) {
          reject(cause)
        }
        leave()
        cancelTimer()
      }
      const leave = this.#feed.subscribe(folded => {
        if (wait.concerns(folded)) end(() => wait.check())
      })
      const cancelTimer = this.#clock.startTimer(wait.timeoutMs, () => end(() => wait.onTimeout()))
    })
  }
}

function tooManyWaiters(waitersMax: number): KonorError {
  return new KonorError(
    'KONOR_ENGINE_QUEUE_FULL',
    `${waitersMax} reads are already waiting: try again later`,
    {
      details: { bound: 'WAITERS_MAX', max: waitersMax },
    },
  )
}

/**
 * Resolves when this central has folded the record at `index`, or throws `KONOR_ENGINE_TIMEOUT`. Throws
 * `KONOR_ENGINE_INVALID` for an index from another timeline, because a restore makes indexes incomparable.
 */
export async function waitForIndex(
  leader: Pick<Leader, 'position'>,
  waiters: WaiterRegistry,
  index: string,
  timeoutMs: number,
): Promise<void> {
  const wanted = parseIndex(index)
  const { timeline } = leader.position
  if (wanted.timeline !== timeline) {
    const message = `index ${index} belongs to journal timeline ${wanted.timeline}, but the current timeline is ${timeline}: read without the index`
    throw new KonorError('KONOR_ENGINE_INVALID', message, { details: { index, timeline } })
  }
  await waiters.wait<true>({
    concerns: ({ seq }) => seq >= wanted.seq,
    check: () => (leader.position.seq >= wanted.seq ? true : undefined),
    onTimeout() {
      const at = indexText(leader.position)
      throw new KonorError(
        'KONOR_ENGINE_TIMEOUT',
        `central did not reach index ${index} within ${timeoutMs} ms: it is at ${at}`,
        {
          details: { index, at },
        },
      )
    },
    timeoutMs,
  })
}
