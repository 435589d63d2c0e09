import test from 'ava'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { AppendRequest, Journal } from '../../journal/journal.ts'
import { appendAndResolve } from './create-leader.ts'

const REQUEST = { expectedSeq: 0, records: [{ id: 'r1' }], blobs: [] } as unknown as AppendRequest

function journalOf(appended: Error | undefined, find: () => Promise<number | undefined>): Journal {
  const append = async (): Promise<object> => {
    if (appended !== undefined) throw appended
    return { seq: 1 }
  }
  return { append, find } as unknown as Journal
}

const ambiguous = new KonorError('KONOR_JOURNAL_AMBIGUOUS', 'no answer')
const full = new KonorError('KONOR_JOURNAL_FULL', 'no room')
const unexpectedFind = (): Promise<number> => Promise.reject(new Error('there is no reason to check'))

test('an ambiguous append is resolved by finding its record ID', async t => {
  await t.notThrowsAsync(appendAndResolve(journalOf(undefined, unexpectedFind), REQUEST))
  await t.notThrowsAsync(
    appendAndResolve(
      journalOf(ambiguous, async () => 1),
      REQUEST,
    ),
  )
  await t.throwsAsync(
    appendAndResolve(
      journalOf(ambiguous, async () => undefined),
      REQUEST,
    ),
    { code: 'KONOR_JOURNAL_IO' },
  )
  await t.throwsAsync(appendAndResolve(journalOf(full, unexpectedFind), REQUEST), {
    code: 'KONOR_JOURNAL_FULL',
  })
})

test('an append stays ambiguous if the lookup fails', async t => {
  const silent = (): Promise<number> =>
    Promise.reject(new KonorError('KONOR_JOURNAL_IO', 'the log does not answer'))
  const error = await t.throwsAsync(appendAndResolve(journalOf(ambiguous, silent), REQUEST), {
    instanceOf: KonorError,
  })
  t.is(error?.code, 'KONOR_JOURNAL_AMBIGUOUS')
  t.false(error?.spec.retryable, 'a leader stops if the outcome of its write is unknown')
})
