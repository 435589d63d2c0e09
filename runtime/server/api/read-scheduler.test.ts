import test from 'ava'
import * as fc from 'fast-check'
import { mean } from '../../../simulations/kit/statistics.test.kit.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { pageOf } from '../central/reads/page-of.ts'
import { PRIORITY_MS_MAX, ReadScheduler, readInSteps, STOP_MS_MAX } from './read-scheduler.ts'

/** Runs endless reads whose steps take `stepMs`, on a clock that work advances without firing timers. */
function startReads(count: number, stepMs: number) {
  const timers = new VirtualClock()
  let nowMs = 0
  const scheduler = new ReadScheduler({
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    startTimer: (delayMs, fire) => timers.startTimer(nowMs - timers.monotonicMs() + delayMs, fire),
  })
  const steps = Array.from({ length: count }, () => 0)
  const read = async (at: number): Promise<never> => {
    for (;;) {
      await scheduler.pause()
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
  return { scheduler, steps, runFor, started }
}

test('twenty long reads take turns, and together hold the thread for one slice at a time', async t => {
  const { steps, runFor, started } = startReads(20, 2)
  await started
  t.deepEqual(await runFor(1_200), { share: 1, longestMs: 6 })
  t.true(Math.max(...steps) - Math.min(...steps) <= 3)
})

test('reads leave a gap after a long step, in which a new request can arrive', async t => {
  const { runFor, started } = startReads(20, 27)
  await started
  t.is((await runFor(600)).share.toFixed(1), '0.9')
})

test('reads slow down without stopping during a write, unless it only waits for its job', async t => {
  const { scheduler, runFor, started } = startReads(20, 2)
  await started
  const end = scheduler.startWrite()
  t.is((await runFor(600)).share, 0.2)
  end()
  t.is((await runFor(600)).share, 1)
  scheduler.startWrite()
  await runFor(PRIORITY_MS_MAX + 100)
  t.is((await runFor(600)).share, 1)
})

test('reads stop during a mitigation, but neither a long one nor a series of them starves reads', async t => {
  const { scheduler, runFor, started } = startReads(20, 2)
  await started
  const end = scheduler.startWrite({ isMitigation: true })
  t.is((await runFor(STOP_MS_MAX - 50)).share, 0)
  t.true((await runFor(600)).share > 0.1)
  end()
  const shares = []
  for (let count = 0; count < 40; count++) {
    scheduler.startWrite({ isMitigation: true })
    shares.push((await runFor(50)).share)
  }
  t.true(mean(shares) > 0.05, String(shares))
})

test('reads continue as soon as a mitigation has ended', async t => {
  const { scheduler, runFor, started } = startReads(20, 2)
  await started
  const end = scheduler.startWrite({ isMitigation: true })
  t.is((await runFor(50)).share, 0)
  end()
  t.true((await runFor(100)).share > 0.9)
})

test('a page that is read in steps equals the page that is read at once', async t => {
  const size = fc.integer({ min: 1, max: 30 })
  const property = fc.asyncProperty(
    fc.uniqueArray(fc.string({ minLength: 1 }), { maxLength: 30 }),
    size,
    size,
    async (keys, limit, stepItems) => {
      const source = {
        items: keys.toSorted(),
        keyOf: String,
        view: String,
        keep: (key: string) => key.length !== 2,
      }
      const page = await readInSteps({ limit }, { stepItems, pause: undefined }, step => pageOf(source, step))
      t.deepEqual(page, pageOf({ ...source, items: source.items.filter(source.keep) }, { limit }))
    },
  )
  await fc.assert(property)
})
