import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Kernel } from '../../../core/kernel/kernel.ts'
import { type AfterRecord, Replay, type ReplayedJournal } from '../../../core/replay/replay.ts'
import { openReplay, refuseBeyondHead } from '../../../core/replay/open-replay.ts'
import type { Registry } from '../../../core/leader/module.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'

/** Maximum cached states. They share unchanged data. */
export const PAST_STATES_MAX = 16
/** Maximum queued replays. Further ones fail with `KONOR_REPLAY_BUSY`. */
export const PAST_WAITING_MAX = 16
/** A cached state within this many records is a faster starting point than a checkpoint. */
const NEAR_RECORDS = 5_000
/** Distances before the requested record at which states are also cached, for readers that step backwards. */
const WAYPOINT_DISTANCES = [4_096, 1_024, 256, 64, 16] as const

interface Replaying {
  readonly state: Promise<Replay>
  readonly stop: AbortController
  readers: number
}

/**
 * Caches past states of central. One page requests the same record several times, and a slider requests many. Each is
 * replayed once, from the nearest available state, and the replay stops when no reader waits for it.
 */
export class PastStates {
  readonly #pool: ReplayPool
  /** Keyed by sequence number, in least recently used order. */
  readonly #kept = new Map<number, Replay>()
  readonly #replaying = new Map<number, Replaying>()
  readonly #waiting: (() => void)[] = []
  #running = 0

  readonly #journal: ReplayedJournal
  readonly #present: Pick<Kernel, 'forkAtOrBefore'> | undefined

  /** `present` is the live kernel, which retains some of its earlier states. */
  constructor(
    registry: Registry,
    journal: ReplayedJournal,
    clock: Clock,
    present?: Pick<Kernel, 'forkAtOrBefore'>,
  ) {
    this.#journal = journal
    this.#present = present
    this.#pool = new ReplayPool(registry, journal, clock)
  }

  /**
   * Returns the read-only state after record `seq`. Throws like `ReplayPool.stateAt`, and `KONOR_REPLAY_STOPPED` once
   * all its readers have aborted.
   */
  async at(seq: number, signal?: AbortSignal): Promise<Replay> {
    const kept = this.#kept.get(seq)
    if (kept !== undefined) {
      this.#keep(kept)
      return kept
    }
    const replaying = this.#replaying.get(seq) ?? this.#start(seq)
    replaying.readers++
    const leave = (): void => {
      replaying.readers--
      if (replaying.readers > 0) return
      replaying.stop.abort()
      // Later readers must not join the aborted replay.
      if (this.#replaying.get(seq) === replaying) this.#replaying.delete(seq)
    }
    if (signal?.aborted === true) leave()
    else signal?.addEventListener('abort', leave, { once: true })
    try {
      return await replaying.state
    } finally {
      signal?.removeEventListener('abort', leave)
    }
  }

  #start(seq: number): Replaying {
    const stop = new AbortController()
    const state = this.#replay(seq, stop.signal)
    const replaying = { state, stop, readers: 0 }
    this.#replaying.set(seq, replaying)
    const end = (): void => {
      if (this.#replaying.get(seq) === replaying) this.#replaying.delete(seq)
    }
    state.then(end, end)
    return replaying
  }

  async #replay(seq: number, signal: AbortSignal): Promise<Replay> {
    await this.#acquireSlot()
    try {
      if (signal.aborted) throw new KonorError('KONOR_REPLAY_STOPPED', 'the client cancelled the replay')
      const waypoints = new Set(WAYPOINT_DISTANCES.map(before => seq - before))
      const onStep = (replay: Replay): void => {
        if (waypoints.has(replay.position.seq)) this.#keep(replay.fork())
      }
      const state = await this.#pool.stateAt(seq, { signal, from: this.#nearest(seq), onStep })
      this.#keep(state)
      return state
    } finally {
      // Hand the slot directly to a queued replay, so that a new one cannot jump the queue.
      const next = this.#waiting.shift()
      if (next === undefined) this.#running--
      else next()
    }
  }

  /** Acquires one of `REPLAYS_MAX` slots. */
  async #acquireSlot(): Promise<void> {
    if (this.#running >= REPLAYS_MAX) {
      if (this.#waiting.length >= PAST_WAITING_MAX) {
        throw new KonorError('KONOR_REPLAY_BUSY', `${PAST_WAITING_MAX} replays are already queued`, {
          details: { bound: PAST_WAITING_MAX },
        })
      }
      return new Promise<void>(resolve => void this.#waiting.push(resolve))
    }
    this.#running++
  }

  /** Returns the nearest available state before `seq`, if one is close enough. */
  #nearest(seq: number): Replay | undefined {
    const kept = this.#nearestKept(seq)
    const past = this.#present?.forkAtOrBefore(seq)
    return past === undefined || (kept !== undefined && kept.position.seq >= past.position.seq)
      ? kept
      : new Replay(past, this.#journal)
  }

  /**
   * Returns the nearest cached state before `seq`. Also refreshes earlier ones, which a reader that steps backwards
   * needs next.
   */
  #nearestKept(seq: number): Replay | undefined {
    const near = [...this.#kept.values()]
      .filter(({ position }) => position.seq <= seq && seq - position.seq <= NEAR_RECORDS)
      .toSorted((a, b) => a.position.seq - b.position.seq)
    for (const state of near) this.#keep(state)
    return near.at(-1)
  }

  #keep(state: Replay): void {
    setNewest(this.#kept, state.position.seq, state, PAST_STATES_MAX)
  }
}

/** Maximum concurrent replays. Further ones fail with `KONOR_REPLAY_BUSY`. */
export const REPLAYS_MAX = 2
/** Maximum records per replay. A checkpoint is created every 10,000 records, and the newest ones are retained. */
const REPLAY_RECORDS_MAX = 250_000
/** A replay folds for this long, then yields the event loop for the same time. */
export const SLICE_MS = 3

export interface ReplayRequest {
  readonly signal?: AbortSignal
  /** An earlier state to continue from, which is not modified. Defaults to the newest earlier checkpoint. */
  readonly from?: Replay | undefined
  /** Called after each record. */
  readonly onStep?: (replay: Replay) => void
}

/**
 * Runs replays on a live leader with limited concurrency and time slicing. A long replay neither stalls appends and
 * links nor uses more than half of the CPU.
 */
export class ReplayPool {
  readonly #registry: Registry
  readonly #journal: ReplayedJournal
  readonly #clock: Clock
  #underWay = 0

  constructor(registry: Registry, journal: ReplayedJournal, clock: Clock) {
    this.#registry = registry
    this.#journal = journal
    this.#clock = clock
  }

  /**
   * Returns the state after record `seq`. Throws like `openReplay`, and also `KONOR_REPLAY_BUSY` and
   * `KONOR_REPLAY_STOPPED`.
   */
  async stateAt(seq: number, { signal, from, onStep }: ReplayRequest = {}): Promise<Replay> {
    if (this.#underWay >= REPLAYS_MAX) {
      throw new KonorError('KONOR_REPLAY_BUSY', `${REPLAYS_MAX} replays are already running`, {
        details: { bound: REPLAYS_MAX },
      })
    }
    this.#underWay++
    try {
      await refuseBeyondHead(this.#journal, seq)
      const pace = createReplayThrottle(this.#clock, signal)
      const replay =
        from?.fork(pace) ??
        (await openReplay(this.#registry, this.#journal, seq, { recordsMax: REPLAY_RECORDS_MAX, pace }))
      for await (const step of replay.steps(seq)) if (step.record.seq < seq) onStep?.(replay)
      return replay
    } finally {
      this.#underWay--
    }
  }
}

/** Alternates `SLICE_MS` of folding with an equal pause. Stops the replay when the signal aborts. */
export function createReplayThrottle(clock: Clock, signal?: AbortSignal): AfterRecord {
  let since = clock.monotonicMs()
  const pause = async (): Promise<void> => {
    await new Promise<void>(resolve => void clock.startTimer(SLICE_MS, resolve))
    since = clock.monotonicMs()
  }
  return () => {
    if (signal?.aborted === true) throw new KonorError('KONOR_REPLAY_STOPPED', 'the replay was interrupted')
    return clock.monotonicMs() - since < SLICE_MS ? undefined : pause()
  }
}
