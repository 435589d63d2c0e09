import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { SharedJournal } from '../../journal/shared-journal.ts'
import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { RunningLeader } from './leader.ts'

export interface LeaseOptions {
  readonly leader: RunningLeader
  readonly journal: SharedJournal
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly leaseMs: number
}

/**
 * Beats once a lease. Deposes the leader when another has claimed, or when it has not heard its own beats for as long
 * as followers wait. Safety does not rest on this: the log refuses a lower epoch. Returns the function that stops it.
 */
export function holdLease({ leader, journal, clock, random, logger, leaseMs }: LeaseOptions): () => void {
  let cancelBeat: CancelTimer = () => {}
  let isOver = false
  let toldEpoch = 0
  /** Its newest epoch that the log is known to hold. One that it only wants outranks nobody, and is not told. */
  const heldEpoch = (): number => Math.max(toldEpoch, leader.position.epoch)
  const silence = new Silence({ clock, random, leaseMs, onSilent: () => lose(cutOff()) })

  const unfollow = journal.follow(leader.position.seq + 1, {
    onRecord: ({ timeline, epoch }) => heard(timeline, epoch),
    onBeat: epoch => heard(leader.order.timeline, epoch),
    onBroken: lose,
  })

  function heard(timeline: number, epoch: number): void {
    if (isOver) return
    const { order } = leader
    // Its own claim may come back before its append is answered.
    const isOwn = epoch === order.epoch || epoch === heldEpoch()
    if (timeline > order.timeline || (!isOwn && epoch > heldEpoch())) return lose(outranked(epoch))
    if (!isOwn) return
    toldEpoch = epoch
    silence.heard()
  }

  function lose(cause: unknown): void {
    if (isOver) return
    stop()
    leader.depose(cause)
  }

  function beat(): void {
    journal.beat(heldEpoch()).catch((cause: unknown) => {
      logger.debug({ err: cause }, 'cannot send the leader heartbeat')
    })
    cancelBeat = clock.startTimer(leaseMs, beat)
  }

  function stop(): void {
    isOver = true
    cancelBeat()
    silence.stop()
    unfollow()
  }

  beat()
  return stop
}

function outranked(epoch: number): KonorError {
  const message = `another central is the leader in epoch ${epoch}`
  return new KonorError('KONOR_ENGINE_NO_LEADER', message, { details: { epoch } })
}

function cutOff(): KonorError {
  return new KonorError(
    'KONOR_ENGINE_NO_LEADER',
    'the journal is not responding, so this central is stepping down',
  )
}

/** A leader says so often, in milliseconds, that it lives; every record that it writes says so as well. */
export const LEASE_MS = 2_000
/** After so many leases without a word, and up to one more of jitter, nobody is taken to lead. */
export const SILENT_LEASES = 3
/** This part of a silence comes after an answer of the log. It is longer than a lease: a leader beats in it. */
const ANSWERED_SHARE = 0.4
/** The longest wait for a claim after a leader let go, drawn anew each time: the others know of it as well. */
const VACANT_LEASES_MAX = 0.125
/** When a timer fires later than this part of a lease, this process stood still, and beats may wait to be read. */
const TOLERATED_LAG_LEASES = 0.5

export interface SilenceOptions {
  /** Its monotonic time counts: what the wall says may jump. */
  readonly clock: Clock
  readonly random: Random
  readonly leaseMs: number
  /** Resolves when the log takes writes from here: a central that is cut off hears nobody. Left out: not asked. */
  ask?(): Promise<unknown>
  onSilent(): void
}

/**
 * Notices that nobody leads: nothing was heard of a leader for three leases and a jitter, drawn anew each time so that
 * contenders do not claim as one. Time in which this program stood still counts for nothing, and the end of the silence
 * only once the log has answered. It decides nothing: an early claim is refused by the log, or deposes a
 * leader that could have stayed.
 */
export class Silence {
  readonly #options: SilenceOptions
  #cancel: CancelTimer = () => {}
  /** Rises with each word, so that an answer of the log to an earlier question counts for nothing. */
  #words = 0

  constructor(options: SilenceOptions) {
    this.#options = options
    this.#listen()
  }

  /** A leader lives. */
  heard(): void {
    this.#words++
    this.#listen()
  }

  /** The leader has let go: there is nothing to wait for but a faster claim of another central. */
  vacant(): void {
    const { random, leaseMs, onSilent } = this.#options
    this.#words++
    this.#wait(random.fraction() * VACANT_LEASES_MAX * leaseMs, onSilent)
  }

  stop(): void {
    this.#words++
    this.#cancel()
  }

  #listen(): void {
    const { random, leaseMs, ask, onSilent } = this.#options
    const silentMs = (SILENT_LEASES + random.fraction()) * leaseMs
    if (ask === undefined) this.#wait(silentMs, onSilent)
    else
      this.#wait(
        silentMs * (1 - ANSWERED_SHARE),
        () => void this.#endOnceAnswered(ask, silentMs * ANSWERED_SHARE),
      )
  }

  async #endOnceAnswered(ask: () => Promise<unknown>, leftMs: number): Promise<void> {
    const words = this.#words
    const isAnswered = await ask().then(
      () => true,
      () => false,
    )
    if (words !== this.#words) return
    if (isAnswered) this.#wait(leftMs, this.#options.onSilent)
    else this.#listen()
  }

  /** In short pieces: of a long wait nobody could say how much of it we stood still. */
  #wait(leftMs: number, onOver: () => void): void {
    const { clock, leaseMs } = this.#options
    const pieceMs = Math.min(leftMs, TOLERATED_LAG_LEASES * leaseMs)
    const dueMs = clock.monotonicMs() + pieceMs
    this.#cancel()
    this.#cancel = clock.startTimer(pieceMs, () => {
      if (clock.monotonicMs() - dueMs > TOLERATED_LAG_LEASES * leaseMs) this.#listen()
      else if (leftMs > pieceMs) this.#wait(leftMs - pieceMs, onOver)
      else onOver()
    })
  }
}
