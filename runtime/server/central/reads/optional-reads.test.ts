import test from 'ava'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { OPTIONAL_READ_WAIT_MS, OptionalReads } from './optional-reads.ts'

test('a failed storage read yields no detail, and the next read still runs', async t => {
  const reads = new OptionalReads<string>(new VirtualClock())
  const down = new KonorError('KONOR_JOURNAL_UNREACHABLE', 'the journal is unreachable')
  t.is(await reads.attempt('a', () => Promise.reject(down)), undefined)
  await t.throwsAsync(reads.attempt('a', () => Promise.reject(new TypeError('a bug'))))
  t.is(await reads.attempt('a', async () => 'detail'), 'detail')
})

test('a hanging storage read delays no response past the limit, and admits no second read', async t => {
  const clock = new VirtualClock()
  const reads = new OptionalReads<string>(clock)
  let started = 0
  const hang = () => new Promise<string>(() => void started++)
  const results = Promise.all(['a', 'a', 'b'].map(key => reads.attempt(key, hang)))
  clock.advanceBy(OPTIONAL_READ_WAIT_MS)
  t.deepEqual(await results, [undefined, undefined, undefined])
  t.is(started, 1)
})
