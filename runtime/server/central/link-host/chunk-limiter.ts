import type { BlobServer } from '../../../network/links/blob-transfer.ts'
import type { Link } from '../../../network/links/link.ts'
import type { FetchMessage } from '../../../network/links/protocol.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { CHUNK_SLOT_MS, CHUNKS_AT_ONCE_MAX } from './link-host-options.ts'

/**
 * A semaphore for in-flight chunks across all links, so that a thousand concurrent fetches cost megabytes instead of
 * gigabytes. A chunk is in flight until its link drains.
 */
export class ChunkLimiter {
  readonly #blobs: BlobServer
  readonly #clock: Clock
  readonly #waiting: (() => void)[] = []
  #inFlight = 0

  constructor(blobs: BlobServer, clock: Clock) {
    this.#blobs = blobs
    this.#clock = clock
  }

  /** The number of chunks in flight. */
  get inFlight(): number {
    return this.#inFlight
  }

  /** Serves one fetch when a slot is free. Resolves when the response is queued on its link. */
  async serve(link: Link, message: FetchMessage): Promise<void> {
    if (this.#inFlight >= CHUNKS_AT_ONCE_MAX) await new Promise<void>(resolve => this.#waiting.push(resolve))
    else this.#inFlight++
    const cancel = { timer: () => {} }
    let held = true
    const release = (): void => {
      if (!held) return
      held = false
      cancel.timer()
      this.#release()
    }
    cancel.timer = this.#clock.startTimer(CHUNK_SLOT_MS, release)
    try {
      await this.#blobs.serve(link, message)
    } finally {
      void link.drained().then(release)
    }
  }

  /** Passes the slot to the longest-waiting fetch, or frees it. */
  #release(): void {
    const next = this.#waiting.shift()
    if (next === undefined) this.#inFlight--
    else next()
  }
}
