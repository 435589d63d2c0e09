import { setImmediate as nextTurn } from 'node:timers/promises'
import test from 'ava'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { type LogStatus, LogWatch } from './log-watch.ts'

const STEP_MS = 100
const ASK_TIMEOUT_MS = 3_000
const WELL: LogStatus = { hasQuorum: true, detail: 'well' }
const ALONE: LogStatus = { hasQuorum: false, detail: 'alone' }

/** When the watch said "lost" within half a minute. `answerAt` undefined: a question asked then is never answered. */
async function lostTimes(answerAt: (ms: number) => LogStatus | undefined): Promise<readonly number[]> {
  const clock = new VirtualClock()
  const status = async (): Promise<LogStatus> =>
    answerAt(clock.monotonicMs()) ??
    new Promise(resolve =>
      clock.startTimer(ASK_TIMEOUT_MS, () => resolve({ hasQuorum: undefined, detail: 'no answer' })),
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

test('an election of the servers is no lost log, however long it may take', async t => {
  for (let electionMs = 4_000; electionMs <= 10_000; electionMs += 500)
    t.deepEqual(await lostTimes(ms => (ms > 1_950 && ms < 1_950 + electionMs ? undefined : WELL)), [])
})

test('a new leader of the servers that has not heard of the others yet is no lost log', async t => {
  t.deepEqual(await lostTimes(ms => (ms === 2_000 ? ALONE : WELL)), [])
})

test('a log without a quorum is lost before writes give up, and is found again', async t => {
  for (const answer of [undefined, ALONE]) {
    const times = await lostTimes(ms => (ms > 500 && ms < 22_000 ? answer : WELL))
    t.true((times[0] ?? Infinity) < 20_000)
    t.true((times.at(-1) ?? Infinity) < 27_000)
  }
})
