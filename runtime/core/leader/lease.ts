import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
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
 * Sends one heartbeat per lease. Deposes the leader when another central claims, or when its own heartbeats are not
 * echoed within the election timeout. Safety does not depend on the lease, because the journal fences lower epochs.
 * Returns a function that stops it.
 */
export function holdLease({ leader, journal, clock, random, logger, leaseMs }: LeaseOptions): () => void {
  let cancelHeartbeat: CancelTimer = () => {}
  let isOver = false
  let confirmedEpoch = 0
  /**
   * The newest own epoch that the journal is known to contain. An uncommitted epoch must not be announced, because it
   * outranks no other leader.
   */
  const heldEpoch = (): number => Math.max(confirmedEpoch, leader.position.epoch)
  const electionTimer = new ElectionTimer({
    clock,
    random,
    leaseMs,
    onSilent: () => lose(journalUnreachableError()),
  })

  const unfollow = journal.follow(leader.position.seq + 1, {
    onRecord: ({ timeline, epoch }) => onEpochSeen(timeline, epoch),
    onHeartbeat: epoch => onEpochSeen(leader.order.timeline, epoch),
    onBroken: lose,
  })

  function onEpochSeen(timeline: number, epoch: number): void {
    if (isOver) return
    const { order } = leader
    // The leader may see its own claim before the append is acknowledged.
    const isOwn = epoch === order.epoch || epoch === heldEpoch()
    if (timeline > order.timeline || (!isOwn && epoch > heldEpoch())) return lose(newerLeaderError(epoch))
    if (!isOwn) return
    confirmedEpoch = epoch
    electionTimer.reset()
  }

  function lose(cause: unknown): void {
    if (isOver) return
    stop()
    leader.depose(cause)
  }

  function sendHeartbeat(): void {
    journal.sendHeartbeat(heldEpoch()).catch((cause: unknown) => {
      logger.debug({ err: cause }, 'cannot send the leader heartbeat')
    })
    cancelHeartbeat = clock.startTimer(leaseMs, sendHeartbeat)
  }

  function stop(): void {
    isOver = true
    cancelHeartbeat()
    electionTimer.stop()
    unfollow()
  }

  sendHeartbeat()
  return stop
}

function newerLeaderError(epoch: number): KonorError {
  const message = `another central is the leader in epoch ${epoch}`
  return new KonorError('KONOR_ENGINE_NO_LEADER', message, { details: { epoch } })
}

function journalUnreachableError(): KonorError {
  return new KonorError(
    'KONOR_ENGINE_NO_LEADER',
    'the journal is not responding, so this central is stepping down',
  )
}

/** The leader's heartbeat interval in milliseconds. Every record also counts as a heartbeat. */
export const LEASE_MS = 2_000
/** The election timeout in leases. Up to one more lease of jitter is added. */
export const ELECTION_TIMEOUT_LEASES = 3
/**
 * The share of the timeout that runs after a successful journal probe. It exceeds one lease, so a live leader sends a
 * heartbeat within it.
 */
const SHARE_AFTER_PROBE = 0.4
/** Maximum random delay before a claim after the leader resigned. The other followers know of the vacancy too. */
const VACANT_LEASES_MAX = 0.125
/** A timer that is later than this share of a lease indicates a process stall, so heartbeats may be waiting unread. */
const TOLERATED_LAG_LEASES = 0.5
/** At most this many stalls extend one wait. Waiting heartbeats are read between two stalls, so more prove nothing. */
const EXTENSIONS_MAX = 3

export interface ElectionTimerOptions {
  /** Only monotonic time is used, because the wall clock may jump. */
  readonly clock: Clock
  readonly random: Random
  readonly leaseMs: number
  /**
   * Resolves if the journal accepts writes from this central. It distinguishes a partition from a missing leader. If
   * absent, there is no probe.
   */
  ask?(): Promise<unknown>
  onSilent(): void
}

/**
 * The election timeout. It fires after three leases without a heartbeat, plus random jitter so that followers do not
 * claim simultaneously. At least one lease remains after a process stall, and the last part runs only after a
 * successful journal probe.
 * Safety does not depend on it: an early claim is either rejected by the journal or deposes a healthy leader.
 */
export class ElectionTimer {
  readonly #options: ElectionTimerOptions
  #cancel: CancelTimer = () => {}
  /** Incremented on every reset, so that the result of an earlier probe is ignored. */
  #generation = 0

  constructor(options: ElectionTimerOptions) {
    this.#options = options
    this.#restart()
  }

  /** Restarts the timeout, because a leader is alive. */
  reset(): void {
    this.#generation++
    this.#restart()
  }

  /** Fires after a short jitter, because the leader has resigned. */
  onLeaderResigned(): void {
    const { random, leaseMs, onSilent } = this.#options
    this.#generation++
    this.#wait(random.fraction() * VACANT_LEASES_MAX * leaseMs, onSilent)
  }

  stop(): void {
    this.#generation++
    this.#cancel()
  }

  #restart(): void {
    const { random, leaseMs, ask, onSilent } = this.#options
    const silentMs = (ELECTION_TIMEOUT_LEASES + random.fraction()) * leaseMs
    if (ask === undefined) this.#wait(silentMs, onSilent)
    else
      this.#wait(
        silentMs * (1 - SHARE_AFTER_PROBE),
        () => void this.#probeThenWait(ask, silentMs * SHARE_AFTER_PROBE),
      )
  }

  async #probeThenWait(ask: () => Promise<unknown>, leftMs: number): Promise<void> {
    const generation = this.#generation
    const isAnswered = await ask().then(
      () => true,
      () => false,
    )
    if (generation !== this.#generation) return
    if (isAnswered) this.#wait(leftMs, this.#options.onSilent)
    else this.#restart()
  }

  /** Waits in short slices, because a stall could not be detected within one long wait. */
  #wait(leftMs: number, onOver: () => void, extensions = 0): void {
    const { clock, leaseMs } = this.#options
    const pieceMs = Math.min(leftMs, TOLERATED_LAG_LEASES * leaseMs)
    const dueMs = clock.monotonicMs() + pieceMs
    this.#cancel()
    this.#cancel = clock.startTimer(pieceMs, () => {
      const hasStalled = clock.monotonicMs() - dueMs > TOLERATED_LAG_LEASES * leaseMs
      if (hasStalled && extensions < EXTENSIONS_MAX)
        this.#wait(Math.max(leftMs, leaseMs), onOver, extensions + 1)
      else if (leftMs > pieceMs) this.#wait(leftMs - pieceMs, onOver, extensions)
      else onOver()
    })
  }
}
