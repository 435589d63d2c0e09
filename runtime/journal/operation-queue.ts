import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { closedJournal } from './journal-errors.ts'

/** Maximum number of queued operations. Further ones fail with `KONOR_JOURNAL_BUSY`. */
export const OPERATIONS_WAITING_MAX = 4_096

/**
 * Serializes operations on the connection in FIFO order. Otherwise a read between the statements of a transaction
 * would see uncommitted data.
 */
export class OperationQueue {
  #last: Promise<unknown> = Promise.resolve()
  #waiting = 0
  #closed = false

  /** Queues `work`. Its failure affects only the caller. */
  run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#closed) return Promise.reject(closedJournal())
    if (this.#waiting >= OPERATIONS_WAITING_MAX) {
      return Promise.reject(
        new KonorError(
          'KONOR_JOURNAL_BUSY',
          `${OPERATIONS_WAITING_MAX} operations are already waiting for the journal: try again later`,
        ),
      )
    }
    return this.#enqueue(work)
  }

  /**
   * Runs `work` after all queued operations and rejects new ones. If the queue is already closed, waits for the first
   * close instead.
   */
  close(work: () => Promise<void>): Promise<unknown> {
    if (this.#closed) return this.#last
    this.#closed = true
    return this.#enqueue(work)
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    this.#waiting++
    const turn = this.#last.then(work).finally(() => {
      this.#waiting--
    })
    this.#last = turn.catch(() => undefined)
    return turn
  }
}
