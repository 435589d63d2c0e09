import test, { type ExecutionContext } from 'ava'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { APPEND_BYTES_MAX, type Blob } from '../../journal/journal.ts'
import { MemoryJournal } from '../../journal/memory-journal.ts'
import { BLOB_CACHE_BYTES_MAX, NEEDED_BYTES_MAX } from './blobs.ts'
import { ADMIN, TestEngine } from './engine.test.kit.ts'
import type { Preparation } from './leader.ts'
import { inputOf } from './input-of.ts'

const MIB = 1024 * 1024
const BLOB_BYTES = 16 * MIB
const barrier = inputOf(ADMIN, 'barrier', {})

/** Has every blob that is asked for, all of the same size; one that begins with `f` cannot be read. */
class FullJournal extends MemoryJournal {
  override getBlob(digest: Digest): Promise<Uint8Array> {
    if (digest.startsWith('f'))
      return Promise.reject(new KonorError('KONOR_JOURNAL_CORRUPT', 'it is damaged'))
    return Promise.resolve(new Uint8Array(BLOB_BYTES))
  }
}

const digestAt = (index: number) => index.toString(16).padStart(64, '0') as Digest

function blobs(count: number): Blob[] {
  return Array.from({ length: count }, (_, index) => ({
    digest: digestAt(index),
    bytes: new Uint8Array(BLOB_BYTES),
  }))
}

/** A change that is made from so many blobs, and needs all of them at hand. */
function madeFrom(count: number) {
  return ({ blob }: Preparation) => {
    for (let index = 0; index < count; index++) blob(digestAt(index))
    return { input: barrier }
  }
}

async function refusedAlone(t: ExecutionContext, engine: TestEngine, asked: Promise<unknown>, code: string) {
  const beside = engine.leader.submit(() => ({ input: barrier }))
  await t.throwsAsync(asked, { code })
  await t.notThrowsAsync(beside)
  await t.notThrowsAsync(
    engine.leader.submit(() => ({ input: barrier })),
    'the leader has ended',
  )
}

test('a change with more results than one append holds is refused, and nothing else', async t => {
  const engine = await TestEngine.start()
  const asked = engine.leader.submit(() => ({
    input: barrier,
    blobs: blobs(APPEND_BYTES_MAX / BLOB_BYTES + 1),
  }))
  await refusedAlone(t, engine, asked, 'KONOR_JOURNAL_TOO_LARGE')
})

test('a record that is too large is refused, and not the reports that came with it', async t => {
  const engine = await TestEngine.start()
  const small = Array.from({ length: 4 }, () => engine.leader.submitFact(barrier))
  const large = engine.leader.submitFact(inputOf(ADMIN, 'barrier', { text: 'x'.repeat(9 * MIB) }))
  const later = Array.from({ length: 4 }, () => engine.leader.submitFact(barrier))
  await refusedAlone(t, engine, large, 'KONOR_JOURNAL_TOO_LARGE')
  await t.notThrowsAsync(Promise.all([...small, ...later]))
})

test('a change that needs more stored entries than the cache holds is made', async t => {
  const engine = await TestEngine.start(new FullJournal())
  const asked = engine.leader.submit(madeFrom(BLOB_CACHE_BYTES_MAX / BLOB_BYTES + 2))
  await t.notThrowsAsync(asked)
})

test('a change that needs more stored entries than fit into memory is refused', async t => {
  const engine = await TestEngine.start(new FullJournal())
  const asked = engine.leader.submit(madeFrom(NEEDED_BYTES_MAX / BLOB_BYTES + 1))
  await refusedAlone(t, engine, asked, 'KONOR_JOURNAL_TOO_LARGE')
})

test('a stored entry that cannot be read ends the change that needs it, and nothing else', async t => {
  const engine = await TestEngine.start(new FullJournal())
  const asked = engine.leader.submit(({ blob }) => {
    blob('f'.repeat(64) as Digest)
    return { input: barrier }
  })
  await refusedAlone(t, engine, asked, 'KONOR_JOURNAL_CORRUPT')
})
