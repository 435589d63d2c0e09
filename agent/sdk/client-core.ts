import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { REASON_LENGTH_MAX } from '../socket/socket-limits.ts'
import {
  agedSnapshot,
  type Change,
  changeBetween,
  emptySnapshot,
  frozenSnapshot,
  type Snapshot,
} from './snapshot.ts'
import type { ChangeListener, PrepareListener, Rejection, StaleListener, Widened } from './konor-client.ts'

/** Changes and candidates that may wait while a listener runs; beyond it the waiting changes become one. */
export const CHANGES_WAITING_MAX = 16
/** As long as a program may take to start: until then each new listener is told of all that changed since `connect`. */
const STARTING_MS = 60_000

export interface ProcessAnswer {
  readonly activation: number
  readonly phase: 'prepare' | 'applied'
  readonly outcome: 'ok' | 'rejected'
  readonly reason?: string
}

/** What a start listener returns when the agent is to hear nothing from it: the end of the process says it all. */
export const NO_WORD = Symbol('no word')

/** Puts the first snapshot that a process meets into effect; throwing rejects it. */
export type StartListener = (snapshot: Snapshot, owed: boolean) => unknown

export interface ClientCoreOptions {
  readonly group: string
  readonly clock: Clock
  /** How long a process lives with the first snapshot it meets until that counts as applied. */
  readonly settleMs: number
  readonly onStart?: StartListener | undefined
  /** Carries an outcome to the agent, or drops it while there is none: the agent will ask again. */
  readonly acknowledge: (outcome: ProcessAnswer) => void
  /** Tells the developer of a value that has another type than the code expects. */
  readonly warn: (message: string) => void
}

type Job =
  | { readonly kind: 'start'; readonly next: Snapshot; readonly owed: boolean }
  | {
      readonly kind: 'change'
      readonly previous: Snapshot
      readonly next: Snapshot
      readonly owed: boolean
      /** The one listener that it is for, which missed it. */
      readonly late?: ChangeListener
    }
  | { readonly kind: 'prepare'; readonly next: Snapshot; readonly owed: boolean }

/**
 * What a client does, whatever carries it: holds the snapshot, runs the listeners one at a time, and says what came of
 * each activation. The socket client and the test client are this with different carriers.
 */
export class ClientCore {
  readonly #options: ClientCoreOptions
  readonly #prepareListeners = new Set<PrepareListener>()
  readonly #changeListeners = new Set<ChangeListener>()
  readonly #staleListeners = new Set<StaleListener>()
  readonly #jobs: Job[] = []
  readonly #warned = new Set<string>()
  #snapshot: Snapshot
  #values: ReadonlyMap<string, CborValue> = new Map()
  /** What a program knows whose listener is still to come. */
  #known: Snapshot
  readonly #startedMs: number
  #running: Job | undefined
  #idle: Promise<void> = Promise.resolve()
  #closed = false
  #met = false
  #lastOutcome: ProcessAnswer | undefined
  /** A snapshot that nobody keeps fresh, and the same one that says so. */
  #older: { readonly of: Snapshot; readonly aged: Snapshot } | undefined
  #cancelSettle: () => void = () => undefined

  constructor(options: ClientCoreOptions) {
    this.#options = options
    this.#snapshot = emptySnapshot(options.group)
    this.#known = this.#snapshot
    this.#startedMs = options.clock.monotonicMs()
  }

  get snapshot(): Snapshot {
    return this.#snapshot
  }

  /** For a program that cannot have heard of anything since then: what it holds may not be what the agent serves. */
  snapshotAsOf(ranMs: number): Snapshot {
    if (this.#snapshot.stale) return this.#snapshot
    if (this.#older?.of !== this.#snapshot) {
      const { clock } = this.#options
      const sinceMs = clock.wallMs() - (clock.monotonicMs() - ranMs)
      this.#older = { of: this.#snapshot, aged: agedSnapshot(this.#snapshot, sinceMs) }
    }
    return this.#older.aged
  }

  get preparing(): boolean {
    return this.#prepareListeners.size > 0
  }

  get<T>(key: string, fallback: T): Widened<T> {
    const value = this.#values.get(key)
    if (value === undefined) return fallback as Widened<T>
    if (fallback === undefined || fallback === null || kindOf(value) === kindOf(fallback))
      return value as Widened<T>
    this.#warnOfType(key, value, fallback)
    return fallback as Widened<T>
  }

  onPrepare(listener: PrepareListener): () => void {
    this.#prepareListeners.add(listener)
    return () => this.#prepareListeners.delete(listener)
  }

  onChange(listener: ChangeListener): () => void {
    const isNew = !this.#changeListeners.has(listener)
    this.#changeListeners.add(listener)
    if (isNew) this.#catchUp(listener)
    return () => this.#changeListeners.delete(listener)
  }

  onStale(listener: StaleListener): () => void {
    this.#staleListeners.add(listener)
    return () => this.#staleListeners.delete(listener)
  }

  /** What still waits is told to all; what came before that, a new listener has missed. */
  #catchUp(late: ChangeListener): void {
    const waiting = this.#jobs.find(job => job.kind === 'change' && !isLate(job))
    const next = waiting?.kind === 'change' ? waiting.previous : this.#snapshot
    const previous = this.#known
    this.#forgetStart()
    if (previous.activation >= next.activation || this.#closed) return
    this.#jobs.unshift({ kind: 'change', previous, next, owed: false, late })
    if (this.#running === undefined) this.#idle = this.#run()
  }

  /** Once it has started, a program with a listener hears of everything: old values need not be kept for it. */
  #forgetStart(): void {
    const isStarting = this.#options.clock.monotonicMs() - this.#startedMs < STARTING_MS
    if (!isStarting && this.#changeListeners.size > 0) this.#known = this.#snapshot
  }

  /** What the agent said in answer to hello. `first` while `connect` has not given the client out. */
  meet(state: Snapshot, owed: boolean, first: boolean): void {
    const held = this.#snapshot.activation
    const isOther = state.digest !== this.#snapshot.digest
    if (state.activation < held || (state.activation === held && held > 0 && isOther))
      return this.#countAnew(state, owed)
    if (state.activation > held)
      return first && !this.#met ? this.#begin(state, owed) : this.change(state, owed)
    this.setStale(state.stale, state.staleSinceMs)
    if (owed) this.#owe(held)
  }

  /**
   * The agent's directory was restored, or made anew, and its numbers began lower. What it serves now counts, and an
   * outcome of before must not pass for one of an activation that has the same number. Only a refusal of the very
   * values that are served again goes on under their new number: the program has not taken them since.
   */
  #countAnew(state: Snapshot, owed: boolean): void {
    const last = this.#lastOutcome
    const isRefused = last?.outcome === 'rejected' && last.activation === this.#snapshot.activation
    this.#jobs.splice(0, Infinity, ...this.#jobs.map(job => ({ ...job, owed: false })))
    if (this.#running !== undefined) this.#running = { ...this.#running, owed: false }
    this.#lastOutcome = undefined
    this.#cancelSettle()
    this.#known = { ...this.#known, activation: 0 }
    this.#snapshot = Object.freeze({ ...this.#snapshot, activation: 0 })
    // A node that has nothing yet takes nothing away.
    if (state.activation === 0) return this.setStale(true)
    if (state.digest !== this.#snapshot.digest) return this.change(state)
    this.#swap(state)
    if (isRefused) this.#lastOutcome = { ...last, activation: state.activation }
    if (owed) this.#owe(state.activation)
  }

  /** The agent activated something: swapped at once, then told to the listeners. */
  change(next: Snapshot, owed = true): void {
    const previous = this.#snapshot
    const { activation } = next
    if (activation < previous.activation) {
      const reason = `activation ${activation} is out of order: this process already has activation ${previous.activation}`
      return this.#conclude({ activation, phase: 'applied', outcome: 'rejected', reason })
    }
    if (activation === previous.activation) return owed ? this.#owe(activation) : undefined
    if (!this.#met && this.#options.onStart !== undefined) return this.#begin(next, owed)
    this.#met = true
    this.#swap(next)
    this.#forgetStart()
    this.#enqueue({ kind: 'change', previous, next: this.#snapshot, owed })
  }

  /** The agent would activate this. */
  prepare(candidate: Snapshot): void {
    this.#enqueue({ kind: 'prepare', next: frozenSnapshot(candidate), owed: true })
  }

  setStale(stale: boolean, sinceMs = this.#options.clock.wallMs()): void {
    if (stale === this.#snapshot.stale) return
    this.#snapshot = agedSnapshot(this.#snapshot, stale ? sinceMs : undefined)
    this.#tellStale()
  }

  /** What was refused has taken effect since: the agent takes that word back. */
  appliedAfterAll(): void {
    const { activation } = this.#snapshot
    const last = this.#lastOutcome
    if (last?.activation === activation && last.outcome === 'rejected')
      this.#conclude({ activation, phase: 'applied', outcome: 'ok' })
  }

  /** The program cannot run with what it holds. */
  refuse(reason: string): void {
    const { activation } = this.#snapshot
    this.#cancelSettle()
    if (activation > 0)
      this.#conclude({ activation, phase: 'applied', outcome: 'rejected', reason: cut(reason) })
  }

  /** Whether a listener is at work on a change that the agent waits for. */
  get isChanging(): boolean {
    const { activation } = this.#snapshot
    return this.#inWork(activation)
  }

  /** Resolves when no listener runs or waits to be run, as of now. */
  idle(): Promise<void> {
    return this.#idle
  }

  /** No listener is begun and nothing is acknowledged any more. */
  close(): void {
    this.#closed = true
    this.#jobs.length = 0
    this.#cancelSettle()
  }

  #begin(next: Snapshot, owed: boolean): void {
    this.#met = true
    this.#swap(next)
    this.#known = this.#snapshot
    if (this.#options.onStart !== undefined) this.#enqueue({ kind: 'start', next: this.#snapshot, owed })
    else if (owed) this.#owe(next.activation)
  }

  #swap(next: Snapshot): void {
    this.#cancelSettle()
    const wasStale = this.#snapshot.stale
    this.#values = new Map(Object.entries(next.values))
    this.#snapshot = frozenSnapshot(next)
    if (wasStale !== next.stale) this.#tellStale()
  }

  #tellStale(): void {
    if (this.#closed) return
    const { stale } = this.#snapshot
    for (const listener of this.#staleListeners) void this.#tellOfStale(listener, stale)
  }

  /** Never rejects: nobody waits for the listener, and one that is async would end the program. */
  async #tellOfStale(listener: StaleListener, stale: boolean): Promise<void> {
    try {
      await listener(stale)
    } catch (error) {
      this.#options.warn(`${this.#snapshot.group}: a staleness listener failed: ${String(error)}`)
    }
  }

  /** The agent awaits an acknowledgement of what is held already: the one lost on the way, or the first. */
  #owe(activation: number): void {
    if (this.#lastOutcome?.activation === activation) return this.#options.acknowledge(this.#lastOutcome)
    if (this.#inWork(activation)) return
    this.#cancelSettle()
    this.#cancelSettle = this.#options.clock.startTimer(this.#options.settleMs, () =>
      this.#conclude({ activation, phase: 'applied', outcome: 'ok' }),
    )
  }

  #inWork(activation: number): boolean {
    const jobs = this.#running === undefined ? this.#jobs : [this.#running, ...this.#jobs]
    return jobs.some(job => job.kind !== 'prepare' && job.owed && job.next.activation === activation)
  }

  #enqueue(job: Job): void {
    if (this.#closed) return
    if (this.#jobs.length < CHANGES_WAITING_MAX) this.#jobs.push(job)
    else this.#enqueueCrowded(job)
    if (this.#running === undefined) this.#idle = this.#run()
  }

  /** The listeners are far behind: one change from what they last knew to the newest replaces those in between. */
  #enqueueCrowded(job: Job): void {
    const { activation } = job.next
    if (job.kind === 'prepare') {
      const reason = `${CHANGES_WAITING_MAX} changes are already queued for the listeners of this process`
      return this.#conclude({ activation, phase: 'prepare', outcome: 'rejected', reason })
    }
    const at = this.#jobs.findLastIndex(waiting => waiting.kind === 'change' && !isLate(waiting))
    const waiting = this.#jobs[at]
    if (waiting?.kind !== 'change' || job.kind !== 'change') this.#jobs.push(job)
    else this.#jobs[at] = { ...job, previous: waiting.previous }
  }

  async #run(): Promise<void> {
    for (let job = this.#jobs.shift(); job !== undefined; job = this.#jobs.shift()) {
      this.#running = job
      const reason = await this.#reasonAgainst(job)
      const { owed } = this.#running
      this.#running = undefined
      if (reason === NO_WORD) continue
      if (owed) this.#concludeJob(job, reason)
      else if (isLate(job) && reason !== undefined) this.#refuseLate(job, reason)
    }
  }

  /** A listener that came late and cannot take what is there already refuses it, too. */
  #refuseLate(job: Job, reason: string): void {
    const { activation, group } = job.next
    this.#options.warn(`${group}: a listener failed on a change from before it was registered: ${reason}`)
    if (activation !== this.#snapshot.activation) return
    this.#cancelSettle()
    this.#conclude({ activation, phase: 'applied', outcome: 'rejected', reason })
  }

  #concludeJob(job: Job, reason: string | undefined): void {
    const phase = job.kind === 'prepare' ? 'prepare' : 'applied'
    const { activation } = job.next
    if (reason === undefined) this.#conclude({ activation, phase, outcome: 'ok' })
    else this.#conclude({ activation, phase, outcome: 'rejected', reason })
  }

  /** Runs every listener, so that none misses a change; the first objection counts. */
  #reasonAgainst(job: Job): Promise<string | undefined | typeof NO_WORD> | undefined {
    if (job.kind === 'start') return firstObjection([() => this.#options.onStart?.(job.next, job.owed)])
    const late = job.kind === 'change' && job.late !== undefined ? new Set([job.late]) : undefined
    const listeners = late ?? (job.kind === 'prepare' ? this.#prepareListeners : this.#changeListeners)
    if (listeners.size === 0) return undefined
    const change: Change = changeBetween(job.kind === 'change' ? job.previous : this.#snapshot, job.next)
    return firstObjection([...listeners].map(listener => () => listener(change)))
  }

  #conclude(outcome: ProcessAnswer): void {
    if (this.#closed) return
    if (outcome.phase === 'applied') this.#lastOutcome = outcome
    this.#options.acknowledge(outcome)
  }

  #warnOfType(key: string, value: CborValue, fallback: unknown): void {
    if (this.#warned.has(key)) return
    this.#warned.add(key)
    this.#options.warn(
      `${this.#snapshot.group}: ${key} is of type ${kindOf(value)}, but the code expects ${kindOf(fallback)}: using the default`,
    )
  }
}

function isLate(job: Job): boolean {
  return job.kind === 'change' && job.late !== undefined
}

async function firstObjection(
  calls: readonly (() => unknown)[],
): Promise<string | undefined | typeof NO_WORD> {
  let objection: string | undefined
  for (const call of calls) {
    try {
      const verdict: unknown = await call()
      if (verdict === NO_WORD) return NO_WORD
      if (isRejection(verdict)) objection ??= cut(verdict.reject)
    } catch (thrown) {
      objection ??= cut(thrown instanceof Error ? thrown.message || thrown.name : String(thrown))
    }
  }
  return objection
}

function isRejection(verdict: unknown): verdict is Rejection {
  return (
    typeof verdict === 'object' &&
    verdict !== null &&
    'reject' in verdict &&
    typeof verdict.reject === 'string'
  )
}

function cut(reason: string): string {
  return reason.slice(0, REASON_LENGTH_MAX).toWellFormed()
}

function kindOf(value: unknown): string {
  if (value === null) return 'null'
  return Array.isArray(value) ? 'array' : typeof value
}
