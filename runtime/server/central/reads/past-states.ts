import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Kernel } from '../../../core/kernel/kernel.ts'
import { type Pace, Replay, type ReplayedJournal } from '../../../core/replay/replay.ts'
import { openReplay, refuseBeyondHead } from '../../../core/replay/open-replay.ts'
import { Registry } from '../../../core/leader/registry.ts'

/** States that are kept. They share what did not change between them. */
export const PAST_STATES_MAX = 16
/** Moments that may wait for their replay; one more is `KONOR_REPLAY_BUSY`. */
export const PAST_WAITING_MAX = 16
/** A kept state this close before a moment is a shorter way to it than a checkpoint. */
const NEAR_RECORDS = 5_000
/** How many records before the one that was asked for states are kept: a reader who steps back needs them. */
const FOOTHOLDS = [4_096, 1_024, 256, 64, 16] as const

interface Replaying {
  readonly state: Promise<Replay>
  readonly stop: AbortController
  askers: number
}

/**
 * What central knew at moments that people look at. One page asks for the same moment several times, and a slider goes
 * through many: each is replayed once, from the nearest state that is at hand, and stops when nobody waits for it.
 */
export class PastStates {
  readonly #room: ReplayRoom
  /** By sequence; the one used last is last. */
  readonly #kept = new Map<number, Replay>()
  readonly #replaying = new Map<number, Replaying>()
  readonly #waiting: (() => void)[] = []
  #running = 0

  readonly #journal: ReplayedJournal
  readonly #present: Pick<Kernel, 'past'> | undefined

  /** `present`: a kernel that goes on with the journal, and knows states that it has left. */
  constructor(registry: Registry, journal: ReplayedJournal, clock: Clock, present?: Pick<Kernel, 'past'>) {
    this.#journal = journal
    this.#present = present
    this.#room = new ReplayRoom(registry, journal, clock)
  }

  /**
   * The state after record `seq`: only to be read. Throws as `ReplayRoom.stateAt`; `KONOR_REPLAY_STOPPED` when the
   * signals of all its readers have aborted.
   */
  async at(seq: number, signal?: AbortSignal): Promise<Replay> {
    const kept = this.#kept.get(seq)
    if (kept !== undefined) {
      this.#keep(kept)
      return kept
    }
    const replaying = this.#replaying.get(seq) ?? this.#begin(seq)
    replaying.askers++
    const leave = (): void => {
      replaying.askers--
      if (replaying.askers > 0) return
      replaying.stop.abort()
      // A reader who asks from now on must not get the replay that is being stopped.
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

  #begin(seq: number): Replaying {
    const stop = new AbortController()
    const state = this.#replay(seq, stop.signal)
    const replaying = { state, stop, askers: 0 }
    this.#replaying.set(seq, replaying)
    const end = (): void => {
      if (this.#replaying.get(seq) === replaying) this.#replaying.delete(seq)
    }
    state.then(end, end)
    return replaying
  }

  async #replay(seq: number, signal: AbortSignal): Promise<Replay> {
    await this.#turn()
    try {
      if (signal.aborted) throw new KonorError('KONOR_REPLAY_STOPPED', 'the client cancelled the replay')
      const footholds = new Set(FOOTHOLDS.map(before => seq - before))
      const onStep = (replay: Replay): void => {
        if (footholds.has(replay.position.seq)) this.#keep(replay.fork())
      }
      const state = await this.#room.stateAt(seq, { signal, from: this.#nearest(seq), onStep })
      this.#keep(state)
      return state
    } finally {
      // A replay that waits takes this place over, so that a new one cannot slip in between.
      const next = this.#waiting.shift()
      if (next === undefined) this.#running--
      else next()
    }
  }

  /** Resolves when there is one of `REPLAYS_MAX` places. */
  async #turn(): Promise<void> {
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

  /** The state at hand from which it is the shortest way, if there is one before the next checkpoint. */
  #nearest(seq: number): Replay | undefined {
    const kept = this.#nearestKept(seq)
    const past = this.#present?.past(seq)
    return past === undefined || (kept !== undefined && kept.position.seq >= past.position.seq)
      ? kept
      : new Replay(past, this.#journal)
  }

  /** The nearest kept state before a moment. Those before it stay: a reader who steps back needs them next. */
  #nearestKept(seq: number): Replay | undefined {
    const near = [...this.#kept.values()]
      .filter(({ position }) => position.seq <= seq && seq - position.seq <= NEAR_RECORDS)
      .toSorted((a, b) => a.position.seq - b.position.seq)
    for (const state of near) this.#keep(state)
    return near.at(-1)
  }

  #keep(state: Replay): void {
    const { seq } = state.position
    this.#kept.delete(seq)
    this.#kept.set(seq, state)
    const [oldest] = this.#kept.keys()
    if (this.#kept.size > PAST_STATES_MAX && oldest !== undefined) this.#kept.delete(oldest)
  }
}

/** Replays at once; one more is `KONOR_REPLAY_BUSY`. */
export const REPLAYS_MAX = 2
/** Records that one replay folds at most: a checkpoint is taken every 10,000, and the newest are kept. */
const REPLAY_RECORDS_MAX = 250_000
/** A replay folds for so long, and then leaves the event loop to the central for as long. */
export const SLICE_MS = 3

export interface ReplayWish {
  readonly signal?: AbortSignal
  /** A state before it to go on from; left out: the newest checkpoint before it. It stays as it is. */
  readonly from?: Replay | undefined
  /** Called after each record. */
  readonly onStep?: (replay: Replay) => void
}

/**
 * Replays beside a central that leads: a few at a time, each in slices, so that the fold of a long history neither
 * stalls appends and links nor takes more than half of the processor.
 */
export class ReplayRoom {
  readonly #registry: Registry
  readonly #journal: ReplayedJournal
  readonly #clock: Clock
  #underWay = 0

  constructor(registry: Registry, journal: ReplayedJournal, clock: Clock) {
    this.#registry = registry
    this.#journal = journal
    this.#clock = clock
  }

  /** The state after record `seq`. Throws as `openReplay`, and `KONOR_REPLAY_BUSY`, `KONOR_REPLAY_STOPPED`. */
  async stateAt(seq: number, { signal, from, onStep }: ReplayWish = {}): Promise<Replay> {
    if (this.#underWay >= REPLAYS_MAX) {
      throw new KonorError('KONOR_REPLAY_BUSY', `${REPLAYS_MAX} replays are already running`, {
        details: { bound: REPLAYS_MAX },
      })
    }
    this.#underWay++
    try {
      await refuseBeyondHead(this.#journal, seq)
      const pace = slicedPace(this.#clock, signal)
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

/** Folds for `SLICE_MS`, then rests as long; ends the replay when the signal aborts. */
export function slicedPace(clock: Clock, signal?: AbortSignal): Pace {
  let since = clock.monotonicMs()
  const rest = async (): Promise<void> => {
    await new Promise<void>(resolve => void clock.startTimer(SLICE_MS, resolve))
    since = clock.monotonicMs()
  }
  return () => {
    if (signal?.aborted === true) throw new KonorError('KONOR_REPLAY_STOPPED', 'the replay was interrupted')
    return clock.monotonicMs() - since < SLICE_MS ? undefined : rest()
  }
}
