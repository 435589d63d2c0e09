import test from 'ava'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { AppendRequest, JournalHead } from '../../journal/journal.ts'
import { MemoryJournal } from '../../journal/memory-journal.ts'
import type { ActorRecord } from '../kernel/actor-record.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { DEADLINE_RETRY_MS, DeadlineTimer, type DueDeadline, JournalClock } from './deadline-timer.ts'
import { declare, TestCore } from './core.test.kit.ts'

const rolloutDueAt = (dueMs: number) =>
  ({
    address: 'rollout/web/1',
    deadlines: { settle: { dueMs, event: { type: 'SETTLE' } } },
  }) as unknown as ActorRecord

function setup() {
  const clock = new VirtualClock()
  const fired: DueDeadline[] = []
  const time = new JournalClock(clock, 0)
  const timer = new DeadlineTimer({
    clock,
    time,
    holdMs: 0,
    limit: 10,
    onDue: due => void fired.push(...due),
  })
  clock.advanceBy(1)
  return { clock, told: fired, time, timer }
}

test('a deadline that could not be folded fires again after the retry delay', t => {
  const { clock, told: fired, timer, time } = setup()
  timer.track(rolloutDueAt(time.nowMs()))
  timer.arm()
  clock.advanceBy(0)
  const [due] = fired
  if (due === undefined) return t.fail()
  timer.retryLater(due)
  clock.advanceBy(DEADLINE_RETRY_MS - 1)
  t.is(fired.length, 1)
  clock.advanceBy(1)
  t.is(fired.length, 2)
})

test('a deadline that is rescheduled before its retry fires at the new time', t => {
  const { clock, told: fired, timer, time } = setup()
  timer.track(rolloutDueAt(time.nowMs()))
  timer.arm()
  clock.advanceBy(0)
  const [due] = fired
  if (due === undefined) return t.fail()
  const rescheduledMs = time.nowMs() + 10 * DEADLINE_RETRY_MS
  timer.track(rolloutDueAt(rescheduledMs))
  timer.retryLater(due)
  clock.advanceBy(10 * DEADLINE_RETRY_MS)
  t.deepEqual(
    fired.map(({ dueMs }) => dueMs),
    [due.dueMs, rescheduledMs],
  )
})

/** Rejects appends while `isFull` is set. */
class FullJournal extends MemoryJournal {
  isFull = false

  override async append(request: AppendRequest): Promise<JournalHead> {
    if (this.isFull) throw new KonorError('KONOR_JOURNAL_FULL', 'there is no room')
    return super.append(request)
  }
}

test('a rollout that times out while the journal is full rolls back once space is free', async t => {
  const journal = new FullJournal()
  const core = await TestCore.start(journal)
  await core.apply(declare('one'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await core.apply(declare('two', 'strong'))
  journal.isFull = true
  core.clock.advanceBy(11 * 60_000)
  await core.quiet()
  t.is(core.group('web').candidate?.revision, 2)
  journal.isFull = false
  core.clock.advanceBy(DEADLINE_RETRY_MS)
  await core.quiet()
  t.like(core.group('web'), { candidate: null, committed: { revision: 1 } })
  await core.stop()
})
