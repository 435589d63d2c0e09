import type { Clock } from '../../../runtime/lib/ports/clock.ts'
import { BYTES_PER_SECOND_MAX, LineSplitter, type LogLines, SAMPLE_BYTES } from './log-lines.ts'

/** Limits the lines that wait for an agent that has stopped polling. */
const WAITING_BYTES_MAX = 2 * BYTES_PER_SECOND_MAX

/** Keeps the lines of a command's output until the next poll. No parser runs while the output is forwarded. */
export class OutputLines {
  readonly #clock: Clock
  /** Undefined while nothing is counted. */
  #waiting: { readonly lines: string[]; sizeBytes: number } | undefined
  #budgetBytes = 0
  #refilledMs = -Infinity
  #isSkipping = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the receiver of one pipe's chunks. */
  openPipe(): (chunk: Buffer) => void {
    const splitter = new LineSplitter()
    return chunk => {
      const waiting = this.#waiting
      if (waiting === undefined || waiting.sizeBytes >= WAITING_BYTES_MAX || !this.#admit(chunk.length))
        return splitter.skip(chunk)
      waiting.sizeBytes += chunk.length
      splitter.split(chunk, waiting.lines)
    }
  }

  follow(): LogLines {
    const waiting = (this.#waiting = { lines: [] as string[], sizeBytes: 0 })
    return {
      take: async () => {
        waiting.sizeBytes = 0
        return waiting.lines.splice(0)
      },
      close: async () => {
        if (this.#waiting === waiting) this.#waiting = undefined
      },
    }
  }

  /** Admits long runs. Otherwise each stack trace would use up the budget just before the line of its failure. */
  #admit(sizeBytes: number): boolean {
    const nowMs = this.#clock.monotonicMs()
    const earnedBytes = ((nowMs - this.#refilledMs) / 1_000) * BYTES_PER_SECOND_MAX
    this.#refilledMs = nowMs
    this.#budgetBytes = Math.min(this.#budgetBytes + earnedBytes, BYTES_PER_SECOND_MAX)
    this.#isSkipping = this.#budgetBytes < (this.#isSkipping ? SAMPLE_BYTES : 0)
    if (!this.#isSkipping) this.#budgetBytes -= sizeBytes
    return !this.#isSkipping
  }
}
