import type { MemberId } from './messages.ts'

/** Pings to one candidate before it is dropped. */
const TRIES_MAX = 3
/** Target ping rate for a candidate that all members verify at once. Each member adds jitter to avoid flooding it. */
const VERIFICATIONS_PER_SECOND = 200
const RETRY_MS = 1_000
/** Maximum candidates awaiting verification. Further ones are dropped, and digest syncs rediscover them. */
const CANDIDATES_MAX = 4_096

interface PendingCandidate {
  dueMs: number
  tries: number
}

/** Members known only through gossip, awaiting a direct response. */
export class Candidates {
  readonly #waiting = new Map<MemberId, PendingCandidate>()
  #nextMs = Infinity

  /** @param fraction a random number in [0, 1). */
  add(id: MemberId, members: number, nowMs: number, fraction: number): boolean {
    if (this.#waiting.has(id)) return true
    if (this.#waiting.size >= CANDIDATES_MAX) return false
    const dueMs = nowMs + (fraction * members * 1_000) / VERIFICATIONS_PER_SECOND
    this.#waiting.set(id, { dueMs, tries: 0 })
    this.#nextMs = Math.min(this.#nextMs, dueMs)
    return true
  }

  remove(id: MemberId): void {
    this.#waiting.delete(id)
  }

  get nextMs(): number {
    return this.#waiting.size === 0 ? Infinity : this.#nextMs
  }

  /** Returns the candidates to ping now, and those that never responded and are dropped. */
  due(nowMs: number): { readonly ping: readonly MemberId[]; readonly lost: readonly MemberId[] } {
    const ping: MemberId[] = []
    const lost: MemberId[] = []
    this.#nextMs = Infinity
    for (const [id, waiting] of this.#waiting) {
      if (waiting.dueMs <= nowMs) {
        if (waiting.tries >= TRIES_MAX) {
          this.#waiting.delete(id)
          lost.push(id)
          continue
        }
        waiting.tries++
        waiting.dueMs = nowMs + RETRY_MS
        ping.push(id)
      }
      this.#nextMs = Math.min(this.#nextMs, waiting.dueMs)
    }
    return { ping, lost }
  }
}
