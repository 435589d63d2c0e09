import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import test from 'ava'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { deferred } from './deferred.test.kit.ts'
import { DrainingDeadline } from './draining-deadline.ts'

const ROUNDS = 40
const PROBE_TIMEOUT_MS = 20
const BLOCK_MS = 60

function block(): void {
  const untilMs = performance.now() + BLOCK_MS
  while (performance.now() < untilMs);
}

/**
 * Sends a ping whose response arrives well before its deadline, while this process blocks in a `setImmediate` callback
 * until well after it. Returns whether a plain timer and a draining deadline each declared the peer silent.
 */
async function probeAcrossBlock(): Promise<{ readonly plain: boolean; readonly honest: boolean }> {
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  await once(socket, 'listening')
  let answered = false
  const judge = deferred<boolean>()
  const deadline = new DrainingDeadline({
    clock: nodeClock,
    onDue: () => judge.resolve(!answered),
    onSuspended: () => {},
  })
  socket.on('message', () => {
    answered = true
    deadline.recordRead()
  })
  const plain = new Promise<boolean>(resume => {
    setImmediate(() => {
      // Arm the timers as actors do, in a callback that continues computing.
      setTimeout(() => resume(!answered), PROBE_TIMEOUT_MS)
      deadline.set(nodeClock.monotonicMs() + PROBE_TIMEOUT_MS)
      // Loopback delivery completes within `send`, so the response arrives before the block starts.
      socket.send('ack', socket.address().port, '127.0.0.1')
      block()
    })
  })
  const outcome = { plain: await plain, honest: await judge.promise }
  deadline.stop()
  socket.close()
  await once(socket, 'close')
  return outcome
}

test('blocking in setImmediate makes a plain timer accuse, but never a draining deadline', async t => {
  const accused = { plain: 0, honest: 0 }
  for (let round = 0; round < ROUNDS; round++) {
    const outcome = await probeAcrossBlock()
    accused.plain += Number(outcome.plain)
    accused.honest += Number(outcome.honest)
  }
  t.log(`${ROUNDS} rounds, ${BLOCK_MS} ms block: plain ${accused.plain}, honest ${accused.honest}`)
  t.true(accused.plain > 0, 'the experiment reproduces the fault')
  t.is(accused.honest, 0)
})

test('reports the lag of a timer that a new deadline replaces', async t => {
  const due = deferred<number>()
  const timers: (() => void)[] = []
  let nowMs = 0
  const clock = {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    startTimer: (_ms: number, fire: () => void) => (timers.push(fire), () => {}),
  }
  const deadline = new DrainingDeadline({ clock, onDue: due.resolve, onSuspended: () => {} })
  deadline.set(10)
  nowMs = 2_010
  deadline.set(nowMs)
  timers.at(-1)?.()
  t.is(await due.promise, 2_000)
})

test('reports the event loop lag', async t => {
  const due = deferred<number>()
  const deadline = new DrainingDeadline({ clock: nodeClock, onDue: due.resolve, onSuspended: () => {} })
  deadline.set(nodeClock.monotonicMs() + 1)
  block()
  const lagMs = await due.promise
  t.true(lagMs >= BLOCK_MS - 10)
  deadline.stop()
})

test('does not fire if a drained read moves the deadline', async t => {
  const clock = new VirtualClock()
  let dues = 0
  const deadline = new DrainingDeadline({ clock, onDue: () => dues++, onSuspended: () => {} })
  deadline.set(100)
  clock.advanceBy(100)
  // The response is read in the turns after the timer, and moves the deadline.
  deadline.recordRead()
  deadline.set(500)
  for (let turn = 0; turn < 10; turn++) await new Promise(resume => setImmediate(resume))
  t.is(dues, 0)
  clock.advanceBy(400)
  for (let turn = 0; turn < 10; turn++) await new Promise(resume => setImmediate(resume))
  t.is(dues, 1)
  deadline.stop()
})

test('a flood of datagrams delays the deadline but does not prevent it', async t => {
  const due = deferred<void>()
  const deadline = new DrainingDeadline({
    clock: nodeClock,
    onDue: () => due.resolve(),
    onSuspended: () => {},
  })
  let flooding = true
  const flood = (): void => {
    deadline.recordRead()
    if (flooding) setImmediate(flood)
  }
  flood()
  deadline.set(nodeClock.monotonicMs())
  await due.promise
  flooding = false
  t.is(deadline.drainsCutShort, 1)
  deadline.stop()
})

test('reports a machine suspend, but not a backward jump or small drift of the clock', async t => {
  const clock = new VirtualClock()
  const drifts: number[] = []
  let due = deferred<number>()
  const deadline = new DrainingDeadline({
    clock,
    onDue: lagMs => due.resolve(lagMs),
    onSuspended: driftMs => drifts.push(driftMs),
  })
  for (const jumpMs of [0, 900, -31_536_000_000, 30_000]) {
    due = deferred()
    deadline.set(clock.monotonicMs() + 100)
    clock.jumpWallBy(jumpMs)
    clock.advanceBy(100)
    await due.promise
  }
  t.deepEqual(drifts, [30_000])
  deadline.stop()
})
