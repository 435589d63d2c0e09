import { createHash } from 'node:crypto'
import { performance } from 'node:perf_hooks'

/** Maximum number of completed names to retain before they are awaited. */
const NAMES_MAX = 10_000

/**
 * A countdown latch per name. It completes when the expected number of parties have reported that name, even before it
 * is awaited.
 */
export class ArrivalLatch {
  readonly #expected: number
  readonly #counts = new Map<string, number>()
  readonly #completeAtMs = new Map<string, number>()
  readonly #waiting = new Map<string, (atMs: number) => void>()

  constructor(expected: number) {
    this.#expected = expected
  }

  arrived(name: string): void {
    const count = (this.#counts.get(name) ?? 0) + 1
    this.#counts.set(name, count)
    if (count !== this.#expected) return
    const nowMs = performance.now()
    this.#counts.delete(name)
    const resolve = this.#waiting.get(name)
    this.#waiting.delete(name)
    if (resolve !== undefined) return resolve(nowMs)
    this.#completeAtMs.set(name, nowMs)
    for (const oldest of this.#completeAtMs.keys()) {
      if (this.#completeAtMs.size <= NAMES_MAX) break
      this.#completeAtMs.delete(oldest)
    }
  }

  /** Resolves with the `performance.now()` time at which the last party reported `name`. */
  all(name: string): Promise<number> {
    const atMs = this.#completeAtMs.get(name)
    this.#completeAtMs.delete(name)
    if (atMs !== undefined) return Promise.resolve(atMs)
    return new Promise(resolve => this.#waiting.set(name, resolve))
  }
}

/** Returns a 256-byte value that differs from those of other turns, so that none is stored as a delta. */
export function valueOf(turn: number): string {
  return createHash('shake256', { outputLength: 128 }).update(String(turn)).digest('hex')
}
