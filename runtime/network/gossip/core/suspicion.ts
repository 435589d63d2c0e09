import { ACCUSERS_MAX, type MemberId, type Update } from './messages.ts'
import { compareLives, type Life } from './member-record.ts'

export interface SuspicionOptions {
  readonly startedAtMs: number
  readonly minMs: number
  readonly maxMs: number
  /** Accusers beside the first that bring the timeout down to `minMs`; 0 means at once. */
  readonly confirmationsWanted: number
}

/**
 * One suspicion of one incarnation of one member. It begins long, and each further accuser, once each, shortens it on
 * a logarithmic curve (Lifeguard's LHA-Suspicion): max(min, max - (max - min) · ln(C + 1) / ln(K + 1)).
 */
export class Suspicion {
  readonly #options: SuspicionOptions
  readonly #accusers = new Set<MemberId>()
  #shiftMs = 0
  #startedAtMs: number
  /** When the suspect itself was last heard, since the suspicion began. */
  heardAtMs: number | undefined
  /** It was heard and began anew: that much grace there is once. */
  graced = false

  constructor(options: SuspicionOptions) {
    this.#options = options
    this.#startedAtMs = options.startedAtMs
  }

  /** Whether the accuser is news that others should hear: a first or a still wanted one. */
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

  get startedAtMs(): number {
    return this.#startedAtMs
  }

  /** Adds time in which this member stood still: it could not hear the suspect, so that time does not count. */
  shift(lagMs: number, nowMs: number): void {
    this.#shiftMs += Math.max(0, Math.min(lagMs, nowMs - this.#startedAtMs))
  }

  /** Begins anew: after a sleep, or when the suspect was heard but has not objected yet. */
  restart(nowMs: number): void {
    this.#startedAtMs = nowMs
    this.#shiftMs = 0
    this.heardAtMs = undefined
  }
}

/** The suspicions of one member about others, and when the first of them runs out. */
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

  /** A deadline may have moved. */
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

  /** Those that have run out. */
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

/** Accusations that wait for their subject, at most; the oldest make room. */
const EARLY_ACCUSATIONS_MAX = 1_024

/**
 * Accusations of lives that their subjects have not begun, as far as we know. Accusations are not signed: were they
 * believed, one member could bury another in a life that it will never reach, where it cannot object. So they wait
 * until the subject itself speaks of that life, which those do that were overtaken by what is said of them.
 */
export class EarlyAccusations {
  readonly #bySubject = new Map<MemberId, Update>()

  get size(): number {
    return this.#bySubject.size
  }

  hold(update: Update): void {
    const held = this.#bySubject.get(update.id)
    const later = held === undefined ? 1 : compareLives(update, held)
    if (held !== undefined && later < 0) return
    const others = held !== undefined && later === 0 ? (held.accusers ?? []) : []
    this.#bySubject.delete(update.id)
    this.#bySubject.set(update.id, { ...update, accusers: mergeAccusers(others, update.accusers ?? []) })
    const eldest = this.#bySubject.keys().next()
    if (this.#bySubject.size > EARLY_ACCUSATIONS_MAX && eldest.done !== true)
      this.#bySubject.delete(eldest.value)
  }

  /** What is held against the life that the subject has now begun; what is about a former one is forgotten. */
  take(id: MemberId, life: Life): Update | undefined {
    const held = this.#bySubject.get(id)
    if (held === undefined || held.epoch > life.epoch) return undefined
    this.#bySubject.delete(id)
    return compareLives(held, life) < 0 ? undefined : held
  }
}

/**
 * The union, sorted, cut to the lowest `ACCUSERS_MAX`. Sorting first makes the cut independent of the order in which
 * accusations arrive, so that members that heard the same hold the same.
 */
export function mergeAccusers(a: readonly MemberId[], b: readonly MemberId[]): readonly MemberId[] {
  if (b.every(id => a.includes(id)) && a.length <= ACCUSERS_MAX) return a
  return [...new Set([...a, ...b])].sort().slice(0, ACCUSERS_MAX)
}
