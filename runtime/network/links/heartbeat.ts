import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'

export interface HeartbeatOptions {
  readonly clock: Clock
  /** Interval between pings and between timeout checks. */
  readonly intervalMs: number
  /** Maximum silence. It should span several intervals. */
  readonly timeoutMs: number
  /** Sends a ping. A full queue may drop it, because the queued messages also show liveness. */
  readonly ping: (n: number) => void
  /**
   * Called once when the peer has been silent for `timeoutMs` while this process could read. The heartbeat then stops.
   */
  readonly onSilent: (silentMs: number) => void
}

export interface Heartbeat {
  /** Call for every message from the peer, because each one shows liveness. */
  markAlive(): void
  /**
   * Call for a pong, to measure the round-trip time. `restMs` delays the next ping and does not count as silence. It is
   * capped at `REST_MS_MAX`.
   */
  pong(n: number, restMs?: number): void
  /** Ends a rest and pings at once. Call when there is other evidence that the peer has failed. */
  wake(): void
  /** The latest round-trip time, or undefined before the first pong. */
  readonly roundTripMs: number | undefined
  stop(): void
}

/** Event loop turns allowed for reading buffered data before a peer is declared silent. */
const GRACE_TURNS = 2
/** The longest delay of a ping that a peer can ask for. */
export const PING_DELAY_MS_MAX = 30_000

/**
 * Creates a failure detector for one peer. Silence counts only while this process can read. A late timer indicates a
 * local pause (a long computation, a stopped or suspended machine), so it restarts the timeout. Before reporting
 * silence, the detector yields to the event loop twice, so that buffered socket data is read first.
 */
export function createHeartbeat(options: HeartbeatOptions): Heartbeat {
  const { clock, intervalMs, timeoutMs } = options
  let lastSeenAtMs = clock.monotonicMs()
  let pinged = { n: 0, atMs: lastSeenAtMs }
  let roundTripMs: number | undefined
  let delayedUntilMs = -Infinity
  let stopped = false
  let cancel: CancelTimer

  function wait(delayMs = intervalMs): void {
    const dueMs = clock.monotonicMs() + delayMs
    cancel = clock.startTimer(delayMs, () => tick(clock.monotonicMs() - dueMs))
  }

  function tick(lateMs: number): void {
    if (lateMs > intervalMs / 2) lastSeenAtMs = clock.monotonicMs()
    if (silentMs() >= timeoutMs) return confirmSilence(GRACE_TURNS)
    pinged = { n: pinged.n + 1, atMs: clock.monotonicMs() }
    wait()
    options.ping(pinged.n)
  }

  function confirmSilence(turnsLeft: number): void {
    if (turnsLeft > 0) {
      cancel = clock.startTimer(0, () => confirmSilence(turnsLeft - 1))
      return
    }
    if (silentMs() < timeoutMs) return tick(0)
    stopped = true
    options.onSilent(silentMs())
  }

  function silentMs(): number {
    return clock.monotonicMs() - Math.max(lastSeenAtMs, delayedUntilMs)
  }

  wait()
  return {
    markAlive() {
      lastSeenAtMs = clock.monotonicMs()
    },
    pong(n, restMs = 0) {
      if (n !== pinged.n) return
      roundTripMs = clock.monotonicMs() - pinged.atMs
      if (restMs === 0 || stopped) return
      const cappedMs = Math.min(restMs, PING_DELAY_MS_MAX)
      delayedUntilMs = clock.monotonicMs() + cappedMs
      cancel()
      wait(cappedMs + intervalMs)
    },
    wake() {
      const nowMs = clock.monotonicMs()
      if (stopped || nowMs >= delayedUntilMs + intervalMs) return
      // Continue as if the rest had ended one interval ago.
      delayedUntilMs = nowMs - intervalMs
      cancel()
      tick(0)
    },
    get roundTripMs() {
      return roundTripMs
    },
    stop() {
      if (stopped) return
      stopped = true
      cancel()
    },
  }
}
