import test from 'ava'
import { mean } from '../../simulations/kit/statistics.test.kit.ts'
import { VirtualClock } from './ports/virtual-clock.ts'
import { DELIVERY_MS, Pacer, STOP_MS_MAX } from './pacer.ts'

/**
 * Runs endless reads whose steps take `stepMs`, on a clock that work advances without firing timers. The first `tasks`
 * of them pause as tasks.
 */
function startReads(count: number, stepMs: number, { tasks = 0 } = {}) {
  const timers = new VirtualClock()
  let nowMs = 0
  const pacer = new Pacer({
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    startTimer: (delayMs, fire) => timers.startTimer(nowMs - timers.monotonicMs() + delayMs, fire),
  })
  const steps = Array.from({ length: count }, () => 0)
  const read = async (at: number): Promise<never> => {
    for (;;) {
      await (at < tasks ? pacer.pause() : pacer.pauseRead())
      nowMs += stepMs
      steps[at] = (steps[at] ?? 0) + 1
    }
  }
  /** Returns the share of the time that reads took, and their longest turn. */
  const runFor = async (ms: number) => {
    const startedMs = nowMs
    const turns: number[] = []
    while (nowMs < startedMs + ms) {
      nowMs = Math.max(nowMs, timers.nextDeadlineMs ?? nowMs)
      const beforeMs = nowMs
      timers.step()
      await new Promise(setImmediate)
      turns.push(nowMs - beforeMs)
    }
    return {
      share: turns.reduce((sum, one) => sum + one) / (nowMs - startedMs),
      longestMs: Math.max(...turns),
    }
  }
  const started = (async () => {
    for (let at = 0; at < count; at++) {
      void read(at)
      await new Promise(setImmediate)
    }
  })()
  return { pacer, steps, runFor, started }
}

test('twenty long reads take turns, and together hold the thread for one slice at a time', async t => {
  const { steps, runFor, started } = startReads(20, 2)
  await started
  t.deepEqual(await runFor(1_200), { share: 1, longestMs: 6 })
  t.true(Math.max(...steps) - Math.min(...steps) <= 3)
})

test('a task gets every second slice, however many reads wait', async t => {
  const { steps, runFor, started } = startReads(20, 2, { tasks: 1 })
  await started
  await runFor(1_200)
  const [task = 0, ...reads] = steps
  t.true(Math.abs(task - reads.reduce((sum, one) => sum + one)) <= 6, String(steps))
})

test('work stops for a mitigation, but neither a long one nor a series of them starves it', async t => {
  const { pacer, runFor, started } = startReads(20, 2, { tasks: 1 })
  await started
  const endless = new Promise(() => {})
  pacer.stopFor(endless)
  t.is((await runFor(STOP_MS_MAX - 50)).share, 0)
  t.true((await runFor(600)).share > 0.9)
  const shares = []
  for (let count = 0; count < 40; count++) {
    pacer.stopFor(endless)
    shares.push((await runFor(50)).share)
  }
  t.true(mean(shares) > 0.4, String(shares))
})

test('work continues shortly after a mitigation commits, and at once after it is rejected', async t => {
  const { pacer, runFor, started } = startReads(20, 2)
  await started
  pacer.stopFor(Promise.resolve())
  await Promise.resolve()
  t.is((await runFor(DELIVERY_MS - 10)).share, 0)
  t.true((await runFor(200)).share > 0.9)
  pacer.stopFor(Promise.reject(new Error('denied')))
  await Promise.resolve()
  t.is((await runFor(DELIVERY_MS - 10)).share, 1)
})
