import { type CountedRequests, REQUESTS_PER_SLOT_MAX } from '../../actors/domain/request-counts.ts'
import { COUNTED_REVISIONS_MAX } from '../socket/socket-limits.ts'

/** Finds a process's requests, and adds them to its counter. */
export interface RequestSource {
  /** Called before each answer. Resolves with false if the program cannot be reached. */
  collect?(): Promise<boolean>
  stop(): void
}

/** Called each time the agent turns counting on. */
export type OpenRequestSource = (counter: RequestCounter) => RequestSource | undefined

/** Counts requests per revision, from the agent's first `count` event until `stop`. */
export class RequestCounter {
  /** Returns the revision that the process runs. */
  readonly revision: () => number
  readonly #counts = new Map<number, { revision: number; total: number; failed: number }>()
  readonly #source: RequestSource | undefined
  #isStopped = false

  constructor(revision: () => number, open: OpenRequestSource) {
    this.revision = revision
    this.#source = open(this)
  }

  add(total: number, failed: number, revision = this.revision()): void {
    let count = this.#counts.get(revision)
    if (count === undefined) {
      count = { revision, total: 0, failed: 0 }
      this.#counts.set(revision, count)
      if (this.#counts.size > COUNTED_REVISIONS_MAX) this.#counts.delete(Math.min(...this.#counts.keys()))
    }
    count.total = Math.min(count.total + total, REQUESTS_PER_SLOT_MAX)
    count.failed = Math.min(count.failed + failed, count.total)
  }

  /** Sends the counts since the last answer. */
  async answer(send: (answer: CountedRequests) => void): Promise<void> {
    const isReachable = this.#source?.collect === undefined || (await this.#source.collect())
    if (this.#isStopped) return
    send({ counts: [...this.#counts.values()], ...(!isReachable && { unreachable: true }) })
    this.#counts.clear()
  }

  stop(): void {
    this.#isStopped = true
    this.#source?.stop()
  }
}
