import { setImmediate as nextTurn } from 'node:timers/promises'
import test from 'ava'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { type LogStatus, LogWatch } from './log-watch.ts'

const STEP_MS = 100
const REQUEST_TIMEOUT_MS = 3_000
const HEALTHY: LogStatus = { hasQuorum: true, detail: 'well' }
const NO_QUORUM: LogStatus = { hasQuorum: false, detail: 'alone' }

/**
 * Returns the times within 30 s at which the watch reported the log as lost. If `answerAt` returns undefined, that
 * poll times out.
 */
async function lostTimes(answerAt: (ms: number) => LogStatus | undefined): Promise<readonly number[]> {
  const clock = new VirtualClock()
  const status = async (): Promise<LogStatus> =>
    answerAt(clock.monotonicMs()) ??
    new Promise(resolve =>
      clock.startTimer(REQUEST_TIMEOUT_MS, () => resolve({ hasQuorum: undefined, detail: 'no answer' })),
    )
  const watch = new LogWatch({ status }, clock)
  const times: number[] = []
  while (clock.monotonicMs() < 30_000) {
    await nextTurn()
    if (watch.isLost) times.push(clock.monotonicMs())
    clock.advanceBy(STEP_MS)
  }
  watch.stop()
  return times
}

test('a server election of any normal duration does not mark the log as lost', async t => {
  for (let electionMs = 4_000; electionMs <= 10_000; electionMs += 500)
    t.deepEqual(await lostTimes(ms => (ms > 1_950 && ms < 1_950 + electionMs ? undefined : HEALTHY)), [])
})

test('a new stream leader without contact to its peers yet does not mark the log as lost', async t => {
  t.deepEqual(await lostTimes(ms => (ms === 2_000 ? NO_QUORUM : HEALTHY)), [])
})

test('a log without a quorum is marked lost before writes time out, and later recovers', async t => {
  for (const answer of [undefined, NO_QUORUM]) {
    const times = await lostTimes(ms => (ms > 500 && ms < 22_000 ? answer : HEALTHY))
    t.true((times[0] ?? Infinity) < 20_000)
    t.true((times.at(-1) ?? Infinity) < 27_000)
  }
})
