import test from 'ava'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { PollPacer } from './poll-pacer.ts'

function pollGroups(length: number) {
  const clock = new VirtualClock()
  const pacer = new PollPacer(clock)
  const polls = Array.from({ length }, (_, index) =>
    pacer.run(`g${index}`, 50, async () => clock.monotonicMs()),
  )
  return { clock, pacer, polls }
}

test('after a burst, groups share 500 nodes a second, and none waits over 30 s', async t => {
  const { clock, pacer, polls } = pollGroups(400)
  t.deepEqual([pacer.isDelayed('g20'), pacer.isDelayed('g21')], [false, true])
  clock.advanceBy(60_000)
  const timesMs = await Promise.all(polls)
  t.deepEqual(
    [20, 21, 120, 399].map(index => timesMs[index]),
    [0, 100, 10_000, 30_000],
  )
  t.false(pacer.isDelayed('g21'))
})

test('a waiting poll does not delay a shutdown', t => {
  const { clock, pacer } = pollGroups(30)
  pacer.close()
  t.is(clock.nextDeadlineMs, undefined)
})
