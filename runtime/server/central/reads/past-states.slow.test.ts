import test, { type ExecutionContext } from 'ava'
import { declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { throwsCode } from '../../../journal/throws-code.test.kit.ts'
import { Kernel, StateHistory } from '../../../core/kernel/kernel.ts'
import { encodeState } from '../../../core/kernel/state-codec.ts'
import { stateAt } from '../../../core/replay/open-replay.ts'
import type { ReplayedJournal } from '../../../core/replay/replay.ts'
import { PAST_STATES_MAX, PAST_WAITING_MAX, PastStates, REPLAYS_MAX } from './past-states.ts'
import { REGISTRY } from '../../../modules.ts'

/** Replays the journal like central, but retains a state every few records. */
async function follow(journal: ReplayedJournal): Promise<Kernel> {
  const kernel = REGISTRY.createKernel(new StateHistory(40, 400))
  for await (const record of journal.read(1, (await journal.head()).seq)) kernel.replay(record)
  return kernel
}

/** Creates a journal with some history, and records where each replay starts to read. */
async function watched(t: ExecutionContext) {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  for (let n = 0; n < 100; n++) await core.apply(declare(`v${n}`))
  await core.quiet()
  const starts: number[] = []
  const { journal, clock } = core
  const reading: ReplayedJournal = {
    head: () => journal.head(),
    getCheckpoint: seq => journal.getCheckpoint(seq),
    read(fromSeq, toSeq) {
      starts.push(fromSeq)
      return journal.read(fromSeq, toSeq)
    },
  }
  return {
    past: new PastStates(REGISTRY, reading, clock),
    reading,
    clock,
    journal,
    begun: starts,
    last: core.leader.position.seq,
  }
}

test('concurrent readers of one record share a replay, and later readers continue from cached states', async t => {
  const { past, begun: starts, last } = await watched(t)
  const middle = last - 20
  const [one, other] = await Promise.all([past.at(middle), past.at(middle)])
  t.is(one, other)
  t.is(await past.at(middle), one)
  t.deepEqual(starts, [1])
  await past.at(last)
  t.deepEqual(starts, [1, middle + 1])
  t.is(one.position.seq, middle, 'a cached state does not change')
  await past.at(last - 10)
  t.true((starts.at(-1) ?? 0) > middle, 'from a state that was left on the way')
})

test('moving back and forth yields the same states as a full replay', async t => {
  const { past, journal, begun: starts, last } = await watched(t)
  const seqs = Array.from({ length: last }, (_, index) => last - index)
  for (const seq of [...seqs, ...seqs.slice(0, 2 * PAST_STATES_MAX).toReversed()]) {
    const { state } = await past.at(seq)
    if (seq % 7 === 0)
      t.deepEqual(encodeState(state), encodeState((await stateAt(REGISTRY, journal, seq)).state))
  }
  t.true(starts.filter(from => from === 1).length < last / 10, 'few of them from the start')
})

test('the first read of the past starts from a state that the kernel retained and matches a full replay', async t => {
  const { reading, clock, journal, begun: starts, last } = await watched(t)
  const kernel = await follow(journal)
  const past = new PastStates(REGISTRY, reading, clock, kernel)
  const seq = last - 30
  const { state } = await past.at(seq)
  t.true((starts[0] ?? 0) > seq - 40, `it began to read at ${starts[0]}`)
  t.deepEqual(encodeState(state), encodeState((await stateAt(REGISTRY, journal, seq)).state))
  t.is(kernel.forkAtOrBefore(1), undefined, 'the history has a bounded length')
  t.is(kernel.position.seq, last)
  await past.at(1)
  t.is(starts.at(-1), 1)
})

test('an abandoned replay is stopped, and excess replays are rejected', async t => {
  const { past, last } = await watched(t)
  const [first, second] = [new AbortController(), new AbortController()]
  const [left, stayed] = [past.at(last, first.signal), past.at(last, second.signal)]
  first.abort()
  t.is((await stayed).position.seq, last)
  t.is((await left).position.seq, last)
  await throwsCode(t, 'KONOR_REPLAY_STOPPED', past.at(1, AbortSignal.abort()))
  await throwsCode(t, 'KONOR_REPLAY_BEYOND_HEAD', past.at(last + 1))
  const seqs = Array.from({ length: REPLAYS_MAX + PAST_WAITING_MAX }, (_, index) => index + 1)
  const many = seqs.map(seq => past.at(seq))
  await throwsCode(t, 'KONOR_REPLAY_BUSY', past.at(seqs.length + 1))
  t.deepEqual(
    (await Promise.all(many)).map(({ position }) => position.seq),
    seqs,
  )
})
