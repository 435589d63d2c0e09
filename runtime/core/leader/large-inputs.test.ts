import test, { type ExecutionContext } from 'ava'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { APPEND_BYTES_MAX, type Blob } from '../../journal/journal.ts'
import { MemoryJournal } from '../../journal/memory-journal.ts'
import { BLOB_CACHE_BYTES_MAX, NEEDED_BYTES_MAX } from './blobs.ts'
import { ADMIN, TestCore } from './core.test.kit.ts'
import { inputOf, uncheckedInput } from './input-of.ts'
import type { Preparation } from './preparation.ts'

const MIB = 1024 * 1024
const BLOB_BYTES = 16 * MIB
const barrier = inputOf(ADMIN, 'barrier', {})

/** Returns a fixed-size blob for any digest. A digest that starts with `f` fails to read. */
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

/** Returns a change that needs `count` blobs in memory at once. */
function changeNeeding(count: number) {
  return ({ blob }: Preparation) => {
    for (let index = 0; index < count; index++) blob(digestAt(index))
    return { input: barrier }
  }
}

async function assertOnlyThisRejected(
  t: ExecutionContext,
  core: TestCore,
  submitted: Promise<unknown>,
  code: string,
) {
  const concurrent = core.leader.submit(() => ({ input: barrier }))
  await t.throwsAsync(submitted, { code })
  await t.notThrowsAsync(concurrent)
  await t.notThrowsAsync(
    core.leader.submit(() => ({ input: barrier })),
    'the leader has ended',
  )
}

test('a change whose blobs exceed one append is rejected without affecting other inputs', async t => {
  const core = await TestCore.start()
  const submitted = core.leader.submit(() => ({
    input: barrier,
    blobs: blobs(APPEND_BYTES_MAX / BLOB_BYTES + 1),
  }))
  await assertOnlyThisRejected(t, core, submitted, 'KONOR_JOURNAL_TOO_LARGE')
})

test('an oversized fact is rejected without affecting the facts in its batch', async t => {
  const core = await TestCore.start()
  const small = Array.from({ length: 4 }, () => core.leader.submitFact(barrier))
  const large = core.leader.submitFact(uncheckedInput(ADMIN, 'barrier', { text: 'x'.repeat(9 * MIB) }))
  const later = Array.from({ length: 4 }, () => core.leader.submitFact(barrier))
  await assertOnlyThisRejected(t, core, large, 'KONOR_JOURNAL_TOO_LARGE')
  await t.notThrowsAsync(Promise.all([...small, ...later]))
})

test('a change succeeds although it needs more stored entries than the cache holds', async t => {
  const core = await TestCore.start(new FullJournal())
  const submitted = core.leader.submit(changeNeeding(BLOB_CACHE_BYTES_MAX / BLOB_BYTES + 2))
  await t.notThrowsAsync(submitted)
})

test('rejects a change that needs more stored entries than the memory limit', async t => {
  const core = await TestCore.start(new FullJournal())
  const submitted = core.leader.submit(changeNeeding(NEEDED_BYTES_MAX / BLOB_BYTES + 1))
  await assertOnlyThisRejected(t, core, submitted, 'KONOR_JOURNAL_TOO_LARGE')
})

test('an unreadable blob fails only the change that needs it', async t => {
  const core = await TestCore.start(new FullJournal())
  const submitted = core.leader.submit(({ blob }) => {
    blob('f'.repeat(64) as Digest)
    return { input: barrier }
  })
  await assertOnlyThisRejected(t, core, submitted, 'KONOR_JOURNAL_CORRUPT')
})
