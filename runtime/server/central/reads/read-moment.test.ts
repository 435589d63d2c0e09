import test from 'ava'
import type { JournalRecord } from '../../../journal/journal.ts'
import { readMoment } from './read-records.ts'

function momentIn(times: readonly number[], wallMs: number) {
  const journal = {
    async *read(seq: number) {
      yield { seq, wallMs: times[seq - 1] } as JournalRecord
    },
  }
  return readMoment({ position: { seq: times.length } } as never, journal, wallMs, 100)
}

test('a time falls between its record and the next, even after the clock moved backwards', async t => {
  for (const times of [[10], [10, 20, 20, 20, 30], [10, 40, 50, 20, 30, 60]])
    for (let wallMs = 10; wallMs <= 70; wallMs += 5) {
      const { seq, at, until } = await momentIn(times, wallMs)
      t.is(Date.parse(at), times[seq - 1] ?? NaN)
      t.true(Date.parse(at) <= wallMs)
      t.true(until === undefined ? seq === times.length : wallMs < Date.parse(until))
    }
})

test('future times and times before the oldest retained record are rejected', async t => {
  await t.throwsAsync(momentIn([10], 9), { message: /the oldest retained record/ })
  await t.throwsAsync(momentIn([10], 101), { message: /in the future/ })
})
