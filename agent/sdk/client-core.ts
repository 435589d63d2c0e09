import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { REASON_LENGTH_MAX } from '../socket/socket-limits.ts'
import { RestartKeys } from './restart-keys.ts'
import {
  withStaleSince,
  type AppliedChange,
  changeBetween,
  emptySnapshot,
  frozenSnapshot,
  layersOf,
  type Snapshot,
} from './snapshot.ts'
import type { PrepareListener, Rejection, StaleListener, Widened } from './konor-client.ts'

/** Maximum number of changes and candidates queued while a listener runs. Further changes are coalesced. */
export const CHANGES_WAITING_MAX = 16
/** The startup window. A listener that is added within it receives everything that changed since `connect`. */
const STARTING_MS = 60_000

export interface ProcessOutcome {
  readonly activation: number
  readonly phase: 'prepare' | 'applied'
  readonly outcome: 'ok' | 'rejected'
  readonly reason?: string
}

/** Returned by a start listener to send no acknowledgement, because the process's exit reports the outcome. */
export const NO_ACK = Symbol('no word')

/** Applies the first snapshot that a process receives. Throwing rejects it. */
export type StartListener = (snapshot: Snapshot, owed: boolean) => unknown

export interface ClientCoreOptions {
  readonly group: string
  readonly clock: Clock
  /** How long a process must run with its first snapshot before that counts as applied. */
  readonly settleMs: number
  readonly onStart?: StartListener | undefined
  /** Sends an outcome to the agent. It is dropped while disconnected, because the agent requests it again. */
  readonly acknowledge: (outcome: ProcessOutcome) => void
  /** Warns the developer about a value whose type differs from what the code expects. */
  readonly warn: (message: string) => void
}

type ChangeListener = (change: AppliedChange) => unknown

type Job =
  | { readonly kind: 'start'; readonly next: Snapshot; readonly owed: boolean }
  | {
      readonly kind: 'change'
      readonly previous: Snapshot
      readonly next: Snapshot
      readonly owed: boolean
      /** The only listener to call, because it was added after this change. */
      readonly late?: ChangeListener
    }
  | { readonly kind: 'prepare'; readonly next: Snapshot; readonly owed: boolean }

/**
 * The transport-independent part of a client. It holds the snapshot, runs listeners serially and reports the outcome
 * of each activation. The socket client and the test client both wrap it.
 */
export class ClientCore {
  readonly #options: ClientCoreOptions
  readonly #prepareListeners = new Set<PrepareListener>()
  readonly #changeListeners = new Set<ChangeListener>()
  readonly #staleListeners = new Set<StaleListener>()
  readonly #jobs: Job[] = []
  readonly #warned = new Set<string>()
  readonly #restarts = new RestartKeys()
  #snapshot: Snapshot
  /** The snapshot that a listener added later catches up from. */
  #known: Snapshot
  readonly #startedMs: number
  #running: Job | undefined
  #idle: Promise<void> = Promise.resolve()
  #closed = false
  #hasFirstSnapshot = false
  #lastOutcome: ProcessOutcome | undefined
  /** Caches the stale-marked copy of a snapshot. */
  #staleCopy: { readonly of: Snapshot; readonly aged: Snapshot } | undefined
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

  /** Returns the snapshot marked as stale since `ranMs`, for a process that cannot have received updates since then. */
  snapshotAsOf(ranMs: number): Snapshot {
    if (this.#snapshot.stale) return this.#snapshot
    if (this.#staleCopy?.of !== this.#snapshot) {
      const { clock } = this.#options
      const sinceMs = clock.wallMs() - (clock.monotonicMs() - ranMs)
      this.#staleCopy = { of: this.#snapshot, aged: withStaleSince(this.#snapshot, sinceMs) }
    }
    return this.#staleCopy.aged
  }

  /** The keys whose values the process will use only after a restart. */
  get restartRequired(): readonly string[] {
    return this.#restarts.keys
  }

  get preparing(): boolean {
    return this.#prepareListeners.size > 0
  }

  get<T>(key: string, fallback: T): Widened<T> {
    const value = layersOf(this.#snapshot).get(key)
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

  /** Sends a new listener the changes that it missed. Queued changes reach all listeners anyway. */
  #catchUp(late: ChangeListener): void {
    const waiting = this.#jobs.find(job => job.kind === 'change' && !isLate(job))
    const next = waiting?.kind === 'change' ? waiting.previous : this.#snapshot
    const previous = this.#known
    this.#forgetStart()
    if (previous.activation >= next.activation || this.#closed) return
    this.#jobs.unshift({ kind: 'change', previous, next, owed: false, late })
    if (this.#running === undefined) this.#idle = this.#run()
  }

  /** After startup, a process with a listener receives every change, so old values need not be retained. */
  #forgetStart(): void {
    const isStarting = this.#options.clock.monotonicMs() - this.#startedMs < STARTING_MS
    if (!isStarting && this.#changeListeners.size > 0) this.#known = this.#snapshot
  }

  /** Handles the state in the agent's response to `hello`. `first` is true until `connect` has returned the client. */
  handleHello(state: Snapshot, owed: boolean, first: boolean): void {
    const held = this.#snapshot.activation
    const isOther = state.digest !== this.#snapshot.digest
    if (state.activation < held || (state.activation === held && held > 0 && isOther))
      return this.#resetActivations(state, owed)
    if (state.activation > held)
      return first && !this.#hasFirstSnapshot ? this.#begin(state, owed) : this.change(state, owed)
    this.setStale(state.stale, state.staleSinceMs)
    if (owed) this.#ensureAcknowledged(held)
  }

  /**
   * Handles activation numbers that restart lower because the agent's directory was restored or recreated. The agent's
   * current state wins, and an earlier outcome must not be mistaken for one with the same number. Only a rejection of
   * the same values carries over to their new number, because the process has still not accepted them.
   */
  #resetActivations(state: Snapshot, owed: boolean): void {
    const last = this.#lastOutcome
    const isRefused = last?.outcome === 'rejected' && last.activation === this.#snapshot.activation
    this.#jobs.splice(0, Infinity, ...this.#jobs.map(job => ({ ...job, owed: false })))
    if (this.#running !== undefined) this.#running = { ...this.#running, owed: false }
    this.#lastOutcome = undefined
    this.#cancelSettle()
    this.#known = { ...this.#known, activation: 0 }
    this.#snapshot = Object.freeze({ ...this.#snapshot, activation: 0 })
    // Retain the current values if the node has none yet.
    if (state.activation === 0) return this.setStale(true)
    if (state.digest !== this.#snapshot.digest) return this.change(state)
    this.#swap(state)
    if (isRefused) this.#lastOutcome = { ...last, activation: state.activation }
    if (owed) this.#ensureAcknowledged(state.activation)
  }

  /** Handles an activation: swaps the snapshot immediately, then queues the listeners. */
  change(next: Snapshot, owed = true): void {
    const previous = this.#snapshot
    const { activation } = next
    if (activation < previous.activation) {
      const reason = `activation ${activation} is out of order: this process already has activation ${previous.activation}`
      return this.#reportOutcome({ activation, phase: 'applied', outcome: 'rejected', reason })
    }
    if (activation === previous.activation) return owed ? this.#ensureAcknowledged(activation) : undefined
    if (!this.#hasFirstSnapshot && this.#options.onStart !== undefined) return this.#begin(next, owed)
    this.#hasFirstSnapshot = true
    this.#swap(next)
    this.#forgetStart()
    this.#enqueue({ kind: 'change', previous, next: this.#snapshot, owed })
  }

  /** Handles a candidate that the agent wants validated. */
  prepare(candidate: Snapshot): void {
    this.#enqueue({ kind: 'prepare', next: frozenSnapshot(candidate), owed: true })
  }

  setStale(stale: boolean, sinceMs = this.#options.clock.wallMs()): void {
    if (stale === this.#snapshot.stale) return
    this.#snapshot = withStaleSince(this.#snapshot, stale ? sinceMs : undefined)
    this.#notifyStale()
  }

  /** Withdraws a rejection because the values have since taken effect. */
  withdrawRejection(): void {
    const { activation } = this.#snapshot
    const last = this.#lastOutcome
    if (last?.activation === activation && last.outcome === 'rejected')
      this.#reportOutcome({ activation, phase: 'applied', outcome: 'ok' })
  }

  /** Rejects the current snapshot, because the process cannot run with it. */
  refuse(reason: string): void {
    const { activation } = this.#snapshot
    this.#cancelSettle()
    if (activation > 0)
      this.#reportOutcome({
        activation,
        phase: 'applied',
        outcome: 'rejected',
        reason: truncateReason(reason),
      })
  }

  /** Whether a listener is handling a change that the agent is waiting for. */
  get isChanging(): boolean {
    const { activation } = this.#snapshot
    return this.#isInProgress(activation)
  }

  /** Whether a change or a candidate waits for the running listener. */
  get hasQueuedRevision(): boolean {
    return this.#jobs.length > 0
  }

  /** Resolves when the listeners that are running or queued now have finished. */
  idle(): Promise<void> {
    return this.#idle
  }

  /** Stops all further listener calls and acknowledgements. */
  close(): void {
    this.#closed = true
    this.#jobs.length = 0
    this.#cancelSettle()
  }

  #begin(next: Snapshot, owed: boolean): void {
    this.#hasFirstSnapshot = true
    this.#swap(next)
    this.#known = this.#snapshot
    if (this.#options.onStart !== undefined) this.#enqueue({ kind: 'start', next: this.#snapshot, owed })
    else if (owed) this.#ensureAcknowledged(next.activation)
  }

  #swap(next: Snapshot): void {
    this.#cancelSettle()
    const wasStale = this.#snapshot.stale
    this.#snapshot = frozenSnapshot(next)
    if (wasStale !== next.stale) this.#notifyStale()
  }

  #notifyStale(): void {
    if (this.#closed) return
    const { stale } = this.#snapshot
    for (const listener of this.#staleListeners) void this.#callStaleListener(listener, stale)
  }

  /** Never rejects. No caller awaits the listener, so an async failure would crash the process. */
  async #callStaleListener(listener: StaleListener, stale: boolean): Promise<void> {
    try {
      await listener(stale)
    } catch (error) {
      this.#options.warn(`${this.#snapshot.group}: a staleness listener failed: ${String(error)}`)
    }
  }

  /** Acknowledges the current snapshot, for the first time or because an earlier acknowledgement was lost. */
  #ensureAcknowledged(activation: number): void {
    if (this.#lastOutcome?.activation === activation) return this.#options.acknowledge(this.#lastOutcome)
    if (this.#isInProgress(activation)) return
    this.#cancelSettle()
    this.#cancelSettle = this.#options.clock.startTimer(this.#options.settleMs, () =>
      this.#reportOutcome({ activation, phase: 'applied', outcome: 'ok' }),
    )
  }

  #isInProgress(activation: number): boolean {
    const jobs = this.#running === undefined ? this.#jobs : [this.#running, ...this.#jobs]
    return jobs.some(job => job.kind !== 'prepare' && job.owed && job.next.activation === activation)
  }

  #enqueue(job: Job): void {
    if (this.#closed) return
    if (this.#jobs.length < CHANGES_WAITING_MAX) this.#jobs.push(job)
    else this.#enqueueCoalesced(job)
    if (this.#running === undefined) this.#idle = this.#run()
  }

  /** Handles a full queue by coalescing the new change with the last queued one. */
  #enqueueCoalesced(job: Job): void {
    const { activation } = job.next
    if (job.kind === 'prepare') {
      const reason = `${CHANGES_WAITING_MAX} changes are already queued for the listeners of this process`
      return this.#reportOutcome({ activation, phase: 'prepare', outcome: 'rejected', reason })
    }
    const at = this.#jobs.findLastIndex(waiting => waiting.kind === 'change' && !isLate(waiting))
    const waiting = this.#jobs[at]
    if (waiting?.kind !== 'change' || job.kind !== 'change') this.#jobs.push(job)
    else this.#jobs[at] = { ...job, previous: waiting.previous }
  }

  async #run(): Promise<void> {
    for (let job = this.#jobs.shift(); job !== undefined; job = this.#jobs.shift()) {
      this.#running = job
      const reason = await this.#runListeners(job)
      const { owed } = this.#running
      this.#running = undefined
      if (reason === NO_ACK) continue
      if (job.kind === 'change' && reason === undefined) this.#restarts.accept(job.next)
      else if (job.kind === 'change') this.#restarts.reject(job.previous)
      if (owed) this.#finishJob(job, reason)
      else if (isLate(job) && reason !== undefined) this.#refuseLate(job, reason)
      // A late listener may have named keys after the acknowledgement.
      else if (this.restartRequired.length > 0 && this.#lastOutcome?.activation === job.next.activation)
        this.#reportOutcome(this.#lastOutcome)
    }
  }

  /** A late listener that fails on the current snapshot also rejects it. */
  #refuseLate(job: Job, reason: string): void {
    const { activation, group } = job.next
    this.#options.warn(`${group}: a listener failed on a change from before it was registered: ${reason}`)
    if (activation !== this.#snapshot.activation) return
    this.#cancelSettle()
    this.#reportOutcome({ activation, phase: 'applied', outcome: 'rejected', reason })
  }

  #finishJob(job: Job, reason: string | undefined): void {
    const phase = job.kind === 'prepare' ? 'prepare' : 'applied'
    const { activation } = job.next
    if (reason === undefined) this.#reportOutcome({ activation, phase, outcome: 'ok' })
    else this.#reportOutcome({ activation, phase, outcome: 'rejected', reason })
  }

  /** Runs every listener, so that none misses a change. The first rejection wins. */
  #runListeners(job: Job): Promise<string | undefined | typeof NO_ACK> | undefined {
    if (job.kind === 'start') return firstRejection([() => this.#options.onStart?.(job.next, job.owed)])
    const late = job.kind === 'change' && job.late !== undefined ? new Set([job.late]) : undefined
    const listeners = late ?? (job.kind === 'prepare' ? this.#prepareListeners : this.#changeListeners)
    if (listeners.size === 0) return undefined
    const previous = job.kind === 'change' ? job.previous : this.#snapshot
    const change: AppliedChange = {
      ...changeBetween(previous, job.next),
      requireRestart: keys => this.#restarts.add(keys, previous),
    }
    // Code that compares or clones a change sees only its data.
    Object.freeze(Object.defineProperty(change, 'requireRestart', { enumerable: false }))
    return firstRejection([...listeners].map(listener => () => listener(change)))
  }

  #reportOutcome(outcome: ProcessOutcome): void {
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

async function firstRejection(
  calls: readonly (() => unknown)[],
): Promise<string | undefined | typeof NO_ACK> {
  let rejection: string | undefined
  for (const call of calls) {
    try {
      const verdict: unknown = await call()
      if (verdict === NO_ACK) return NO_ACK
      if (isRejection(verdict)) rejection ??= truncateReason(verdict.reject)
    } catch (thrown) {
      rejection ??= truncateReason(thrown instanceof Error ? thrown.message || thrown.name : String(thrown))
    }
  }
  return rejection
}

function isRejection(verdict: unknown): verdict is Rejection {
  return (
    typeof verdict === 'object' &&
    verdict !== null &&
    'reject' in verdict &&
    typeof verdict.reject === 'string'
  )
}

/** Shortens a reason to the length that the agent accepts. */
export function truncateReason(reason: string): string {
  return reason.slice(0, REASON_LENGTH_MAX).toWellFormed()
}

function kindOf(value: unknown): string {
  if (value === null) return 'null'
  return Array.isArray(value) ? 'array' : typeof value
}
