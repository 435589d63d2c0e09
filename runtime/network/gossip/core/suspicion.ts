import { ACCUSERS_MAX, type MemberId, type Update } from './messages.ts'
import { compareMemberVersions, type MemberVersion } from './member-record.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'

export interface SuspicionOptions {
  readonly startedAtMs: number
  readonly minMs: number
  readonly maxMs: number
  /** Additional accusers that reduce the timeout to `minMs`. With 0, it starts there. */
  readonly confirmationsWanted: number
}

/**
 * A suspicion of one incarnation of one member. The timeout starts long, and each distinct additional accuser shortens
 * it logarithmically (Lifeguard's LHA-Suspicion): max(min, max - (max - min) · ln(C + 1) / ln(K + 1)).
 */
export class Suspicion {
  readonly #options: SuspicionOptions
  readonly #accusers = new Set<MemberId>()
  #shiftMs = 0
  #startedAtMs: number
  /** When the last message from the suspect arrived during this suspicion. */
  lastSeenAtMs: number | undefined
  /** Whether the suspicion has used its single restart for a message from the suspect. */
  hasUsedGrace = false

  constructor(options: SuspicionOptions) {
    this.#options = options
    this.#startedAtMs = options.startedAtMs
  }

  /** Adds an accuser. Returns true if it is new and still needed, so that it should be gossiped. */
  accuse(accuser: MemberId): boolean {
    if (this.#accusers.has(accuser) || this.#accusers.size > this.#options.confirmationsWanted) return false
    this.#accusers.add(accuser)
    return true
  }

  get timeoutMs(): number {
    const { minMs, maxMs, confirmationsWanted } = this.#options
    if (confirmationsWanted < 1) return minMs
    const confirmations = Math.max(0, this.#accusers.size - 1)
    const fraction = Math.log(confirmations + 1) / Math.log(confirmationsWanted + 1)
    return Math.max(minMs, maxMs - fraction * (maxMs - minMs))
  }

  get deadlineMs(): number {
    return this.#startedAtMs + this.timeoutMs + this.#shiftMs
  }

  /** Extends the deadline by a local pause, during which this member could not receive from the suspect. */
  shift(lagMs: number, nowMs: number): void {
    this.#shiftMs += Math.max(0, Math.min(lagMs, nowMs - this.#startedAtMs))
  }

  /** Restarts the timeout, after a suspend or if the suspect sent a message but has not refuted yet. */
  restart(nowMs: number): void {
    this.#startedAtMs = nowMs
    this.#shiftMs = 0
    this.lastSeenAtMs = undefined
  }
}

/** A member's suspicions of others, and their earliest deadline. */
export class Suspicions {
  readonly #byId = new Map<MemberId, Suspicion>()
  #nextMs = Infinity
  #stale = false

  get(id: MemberId): Suspicion | undefined {
    return this.#byId.get(id)
  }

  start(id: MemberId, suspicion: Suspicion): void {
    this.#byId.set(id, suspicion)
    this.touch()
  }

  stop(id: MemberId): void {
    if (this.#byId.delete(id)) this.touch()
  }

  /** Invalidates the cached earliest deadline. */
  touch(): void {
    this.#stale = true
  }

  get nextMs(): number {
    if (this.#stale) {
      this.#nextMs = Infinity
      for (const { deadlineMs } of this.#byId.values()) this.#nextMs = Math.min(this.#nextMs, deadlineMs)
      this.#stale = false
    }
    return this.#nextMs
  }

  /** Returns the expired suspicions. */
  due(nowMs: number): (readonly [MemberId, Suspicion])[] {
    return this.nextMs > nowMs ? [] : [...this.#byId].filter(([, { deadlineMs }]) => deadlineMs <= nowMs)
  }

  shiftAll(lagMs: number, nowMs: number): void {
    for (const suspicion of this.#byId.values()) suspicion.shift(lagMs, nowMs)
    this.touch()
  }

  restartAll(nowMs: number): void {
    for (const suspicion of this.#byId.values()) suspicion.restart(nowMs)
    this.touch()
  }
}

/** Maximum held accusations. The oldest is evicted. */
const EARLY_ACCUSATIONS_MAX = 1_024

/**
 * Holds accusations of versions that their subjects are not known to have reached. Accusations are unsigned, so
 * accepting them would let one member declare another dead at a version that it never reaches and cannot refute. A
 * held accusation applies once the subject announces that version, as happens when the accusation merely arrived
 * first.
 */
export class EarlyAccusations {
  readonly #bySubject = new Map<MemberId, Update>()

  hold(update: Update): void {
    const held = this.#bySubject.get(update.id)
    const later = held === undefined ? 1 : compareMemberVersions(update, held)
    if (held !== undefined && later < 0) return
    const others = held !== undefined && later === 0 ? (held.accusers ?? []) : []
    const accusers = mergeAccusers(others, update.accusers ?? [])
    setNewest(this.#bySubject, update.id, { ...update, accusers }, EARLY_ACCUSATIONS_MAX)
  }

  /**
   * Returns the held accusation for the version that the subject has now reached. Discards one for an earlier version.
   */
  take(id: MemberId, version: MemberVersion): Update | undefined {
    const held = this.#bySubject.get(id)
    if (held === undefined || held.epoch > version.epoch) return undefined
    this.#bySubject.delete(id)
    return compareMemberVersions(held, version) < 0 ? undefined : held
  }
}

/**
 * Returns the sorted union, truncated to the lowest `ACCUSERS_MAX`. Sorting first makes the result independent of
 * arrival order, so that members converge.
 */
export function mergeAccusers(a: readonly MemberId[], b: readonly MemberId[]): readonly MemberId[] {
  if (b.every(id => a.includes(id)) && a.length <= ACCUSERS_MAX) return a
  return [...new Set([...a, ...b])].sort().slice(0, ACCUSERS_MAX)
}
