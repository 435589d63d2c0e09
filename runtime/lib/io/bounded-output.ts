import { Buffer } from 'node:buffer'

/** The most output that waits for a reader. */
export const QUEUED_MAX_BYTES = 4 * 1024 * 1024

/** Writes without waiting, and returns the number of bytes written: 0 if the reader is behind. Throws if it fails. */
export type TryWrite = (bytes: Uint8Array) => number

/**
 * Writes diagnostic output without ever waiting or throwing. Output for a slow reader is queued, and the oldest is
 * dropped first, so that a last error survives. Output whose write fails is dropped at once.
 */
export class BoundedOutput {
  readonly #tryWrite: TryWrite
  readonly #describeGap: (lines: number) => string
  readonly #queue = new Set<Uint8Array>()
  #queuedBytes = 0
  /** The rest of a partial write. It is never dropped, because the next line would continue the torn one. */
  #rest: Uint8Array = new Uint8Array()
  #dropped = 0
  #reported = 0

  /** @param describeGap returns the text that takes the place of dropped lines. */
  constructor(tryWrite: TryWrite, describeGap: (lines: number) => string) {
    this.#tryWrite = tryWrite
    this.#describeGap = describeGap
  }

  get droppedLines(): number {
    return this.#dropped
  }

  /** Queues whole lines for the next `flush`. */
  add(text: string | Uint8Array): void {
    const bytes = Buffer.from(text)
    this.#queue.add(bytes)
    this.#queuedBytes += bytes.length
    if (this.#queuedBytes > QUEUED_MAX_BYTES) this.#dropWhile(() => this.#queuedBytes > QUEUED_MAX_BYTES)
  }

  /** Writes as much as the destination takes now. Call it again later unless the result is `done`. */
  flush(): 'done' | 'stalled' | 'failed' {
    try {
      return this.#drain() ? 'done' : 'stalled'
    } catch {
      this.#dropWhile(() => true)
      return 'failed'
    }
  }

  #drain(): boolean {
    if (!this.#finish()) return false
    if (this.#reported < this.#dropped) {
      if (!this.#begin(Buffer.from(this.#describeGap(this.#dropped - this.#reported)))) return false
      this.#reported = this.#dropped
      if (!this.#finish()) return false
    }
    for (const bytes of this.#queue) {
      if (!this.#begin(bytes)) return false
      this.#remove(bytes)
      if (!this.#finish()) return false
    }
    return true
  }

  #begin(bytes: Uint8Array): boolean {
    if (bytes.length === 0) return true
    const written = this.#tryWrite(bytes)
    if (written > 0) this.#rest = bytes.subarray(written)
    return written > 0
  }

  #finish(): boolean {
    while (this.#rest.length > 0) if (!this.#begin(this.#rest)) return false
    return true
  }

  #dropWhile(condition: () => boolean): void {
    for (const bytes of this.#queue) {
      if (!condition()) return
      this.#remove(bytes)
      for (let at = bytes.indexOf(0x0a); at >= 0; at = bytes.indexOf(0x0a, at + 1)) this.#dropped++
    }
  }

  #remove(bytes: Uint8Array): void {
    this.#queue.delete(bytes)
    this.#queuedBytes -= bytes.length
  }
}
