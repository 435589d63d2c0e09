import test from 'ava'
import { createPollDelay } from './poll-delay.ts'

/** Returns the times of the polls, up to the first one at or after `endMs`. */
function pollsUntil(endMs: number, { watched = false, timeoutMs = Infinity } = {}): readonly number[] {
  const times = [0]
  const nowMs = (): number => times.at(-1) ?? 0
  const delayMs = createPollDelay({ io: { watched }, timeoutMs }, 200, nowMs)
  while (nowMs() < endMs) times.push(nowMs() + delayMs())
  return times
}

const lateMs = (endMs: number, options = {}): number => (pollsUntil(endMs, options).at(-1) ?? 0) - endMs

test('a short wait polls at the full rate, and a soak of 30 minutes needs few polls', t => {
  t.deepEqual(pollsUntil(1_000), [0, 200, 400, 600, 800, 1_000])
  t.true(pollsUntil(30 * 60_000).length < 230)
})

test('the end is noticed within a tenth of the wait and within 10 seconds, or 2 on a terminal', t => {
  for (let endMs = 2_000; endMs < 3_600_000; endMs *= 1.07) {
    t.true(lateMs(endMs) <= Math.min(endMs / 10, 10_000))
    t.true(lateMs(endMs, { watched: true }) <= 2_000)
  }
})

test('the last poll is at the timeout', t => {
  t.true(lateMs(301_000, { timeoutMs: 301_000 }) <= 200)
})
