import test from 'ava'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { AppendRequest, JournalHead } from '../../journal/journal.ts'
import { MemoryJournal } from '../../journal/memory-journal.ts'
import type { ActorRecord } from '../kernel/actor-record.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { DEADLINE_RETRY_MS, DeadlineTimer, type Due, JournalClock } from './deadline-timer.ts'
import { declare, TestEngine } from './engine.test.kit.ts'

const rolloutDueAt = (dueMs: number) =>
  ({
    address: 'rollout/web/1',
    deadlines: { settle: { dueMs, event: { type: 'SETTLE' } } },
  }) as unknown as ActorRecord

function begin() {
  const clock = new VirtualClock()
  const told: Due[] = []
  const time = new JournalClock(clock, 0)
  const timer = new DeadlineTimer({ clock, time, holdMs: 0, most: 10, onDue: due => void told.push(...due) })
  clock.advanceBy(1)
  return { clock, told, time, timer }
}

test('a deadline that could not be folded is told again a little later', t => {
  const { clock, told, timer, time } = begin()
  timer.note(rolloutDueAt(time.nowMs()))
  timer.arm()
  clock.advanceBy(0)
  const [due] = told
  if (due === undefined) return t.fail()
  timer.retryLater(due)
  clock.advanceBy(DEADLINE_RETRY_MS - 1)
  t.is(told.length, 1)
  clock.advanceBy(1)
  t.is(told.length, 2)
})

test('one that is set anew before its refusal is known is told at its new time', t => {
  const { clock, told, timer, time } = begin()
  timer.note(rolloutDueAt(time.nowMs()))
  timer.arm()
  clock.advanceBy(0)
  const [due] = told
  if (due === undefined) return t.fail()
  const anewMs = time.nowMs() + 10 * DEADLINE_RETRY_MS
  timer.note(rolloutDueAt(anewMs))
  timer.retryLater(due)
  clock.advanceBy(10 * DEADLINE_RETRY_MS)
  t.deepEqual(
    told.map(({ dueMs }) => dueMs),
    [due.dueMs, anewMs],
  )
})

/** Has no room while it is told so. */
class NarrowJournal extends MemoryJournal {
  isFull = false

  override async append(request: AppendRequest): Promise<JournalHead> {
    if (this.isFull) throw new KonorError('KONOR_JOURNAL_FULL', 'there is no room')
    return super.append(request)
  }
}

test('a rollout whose time is up while the journal is full is undone when there is room', async t => {
  const journal = new NarrowJournal()
  const engine = await TestEngine.start(journal)
  await engine.apply(declare('one'))
  await engine.join('web', 'n1')
  await engine.applied('web', 1, 'n1')
  await engine.apply(declare('two', 'strong'))
  journal.isFull = true
  engine.clock.advanceBy(11 * 60_000)
  await engine.quiet()
  t.is(engine.group('web').candidate?.revision, 2)
  journal.isFull = false
  engine.clock.advanceBy(DEADLINE_RETRY_MS)
  await engine.quiet()
  t.like(engine.group('web'), { candidate: null, committed: { revision: 1 } })
  await engine.stop()
})
