import test from 'ava'
import * as fc from 'fast-check'
import type { Clock } from '../../lib/ports/clock.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { createHeartbeat, PING_DELAY_MS_MAX } from './heartbeat.ts'

const INTERVAL_MS = 100
const TIMEOUT_MS = 350

function watched(clock: Clock) {
  const silent: number[] = []
  const pings: number[] = []
  const heartbeat = createHeartbeat({
    clock,
    intervalMs: INTERVAL_MS,
    timeoutMs: TIMEOUT_MS,
    ping: n => pings.push(n),
    onSilent: () => silent.push(clock.monotonicMs()),
  })
  return { heartbeat, silent, pings }
}

/** A clock that simulates process pauses. Timers fire only after the pause. */
class StallingClock extends VirtualClock {
  stalledUntilMs = 0

  override monotonicMs(): number {
    return Math.max(super.monotonicMs(), this.stalledUntilMs)
  }
}

test('never flags a responsive peer, and detects a silent one within the timeout plus two intervals', async t => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 50 }), fc.nat(99), (beats, phaseMs) => {
      const clock = new VirtualClock()
      const { heartbeat, silent } = watched(clock)
      clock.advanceBy(phaseMs)
      for (let beat = 0; beat < beats; beat++) {
        clock.advanceBy(INTERVAL_MS * 3)
        heartbeat.markAlive()
      }
      t.deepEqual(silent, [])
      const lastMs = clock.monotonicMs()
      clock.advanceBy(10_000)
      t.is(silent.length, 1)
      t.true((silent[0] ?? 0) >= lastMs + TIMEOUT_MS)
      t.true((silent[0] ?? Infinity) <= lastMs + TIMEOUT_MS + 2 * INTERVAL_MS)
    }),
  )
})

test('sends a ping every interval, and measures the round trip from the latest pong', t => {
  const clock = new VirtualClock()
  const { heartbeat, pings } = watched(clock)
  clock.advanceBy(INTERVAL_MS)
  t.deepEqual(pings, [1])
  clock.advanceBy(7)
  heartbeat.markAlive()
  heartbeat.pong(0)
  t.is(heartbeat.roundTripMs, undefined)
  heartbeat.pong(1)
  t.is(heartbeat.roundTripMs, 7)
  heartbeat.stop()
  clock.advanceBy(10_000)
  t.deepEqual(pings, [1])
  t.is(clock.pending, 0)
})

test('a paused process does not declare its peer silent', t => {
  const clock = new StallingClock()
  const { silent, heartbeat } = watched(clock)
  clock.advanceBy(50)
  // A ten-second pause without reads. The 100 ms timer fires at 10,050.
  clock.stalledUntilMs = 10_050
  clock.advanceBy(50)
  t.deepEqual(silent, [])
  clock.advanceBy(10_100)
  heartbeat.markAlive()
  t.deepEqual(silent, [])
  clock.advanceBy(TIMEOUT_MS + 2 * INTERVAL_MS)
  t.is(silent.length, 1)
})

test('reads buffered messages before declaring a peer silent', t => {
  const clock = new VirtualClock()
  const { heartbeat, silent } = watched(clock)
  // The check is due at 400 ms. A message is read in the next event loop turn.
  clock.advanceBy(350)
  clock.startTimer(50, () => clock.startTimer(0, () => heartbeat.markAlive()))
  clock.advanceBy(300)
  t.deepEqual(silent, [])
  clock.advanceBy(TIMEOUT_MS)
  t.is(silent.length, 1)
})

test('a rest delays one ping and the detection of silence by its length, up to the limit', t => {
  for (const restMs of [1, 1_000, PING_DELAY_MS_MAX + 5_000]) {
    const clock = new VirtualClock()
    const { heartbeat, silent, pings } = watched(clock)
    clock.advanceBy(INTERVAL_MS)
    heartbeat.markAlive()
    heartbeat.pong(1, restMs)
    const delayMs = Math.min(restMs, PING_DELAY_MS_MAX)
    clock.advanceBy(delayMs + INTERVAL_MS - 1)
    t.deepEqual(pings, [1])
    clock.advanceBy(10_000)
    t.deepEqual(pings, [1, 2, 3, 4])
    t.deepEqual(silent, [delayMs + 5 * INTERVAL_MS])
  }
})

test('waking ends a rest, so a silent peer is detected within the usual timeout', t => {
  const clock = new VirtualClock()
  const { heartbeat, silent, pings } = watched(clock)
  clock.advanceBy(INTERVAL_MS)
  heartbeat.markAlive()
  heartbeat.pong(1, PING_DELAY_MS_MAX)
  clock.advanceBy(10 * INTERVAL_MS)
  heartbeat.wake()
  heartbeat.wake()
  t.deepEqual(pings, [1, 2])
  clock.advanceBy(3 * INTERVAL_MS)
  t.is(silent.length, 1)
})
