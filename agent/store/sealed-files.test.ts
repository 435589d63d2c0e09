import { createHash } from 'node:crypto'
import test from 'ava'
import * as fc from 'fast-check'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import type { Disk } from '../../runtime/lib/ports/disk.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { createGenerationFiles, seal, SEAL_OVERHEAD_BYTES, unseal } from './sealed-files.ts'

const BYTES = Buffer.from('a bundle that two groups want')
const DIGEST = digestOfBytes(BYTES)

/** A disk that shows a file as soon as it is renamed. `settle` completes the fsync that makes it durable. */
function slowDisk() {
  const files = new Map<string, Uint8Array>()
  let settle: (error?: Error) => void = () => {}
  const disk = {
    writeFileAtomic: (path: string, bytes: Uint8Array) =>
      new Promise<void>((resolve, reject) => {
        files.set(path, bytes)
        settle = error => (error === undefined ? resolve() : reject(error))
      }),
    readFile: async (path: string) => files.get(path),
  } as unknown as Disk
  return { disk, settle: (error?: Error) => settle(error) }
}

// Regression test from the simulator: a group reported a bundle as staged while another was still writing it.
test('a bundle that is being written is not readable until it is durable', async t => {
  const { disk, settle } = slowDisk()
  const files = createGenerationFiles(disk, '/g', new Uint8Array(32), new SeededRandom('generations'))
  const written = files.put(DIGEST, BYTES)
  let isRead = false
  const read = files.get(DIGEST).finally(() => (isRead = true))
  await new Promise(resolve => setImmediate(resolve))
  t.false(isRead)
  settle()
  await written
  t.deepEqual(Buffer.from((await read) ?? []), BYTES)
})

test('a bundle whose write failed at the end counts as absent although its file exists', async t => {
  const { disk, settle } = slowDisk()
  const files = createGenerationFiles(disk, '/g', new Uint8Array(32), new SeededRandom('generations'))
  const failed = files.put(DIGEST, BYTES)
  settle(new Error('EIO'))
  await t.throwsAsync(failed)
  t.is(await files.get(DIGEST), undefined)
  const again = files.put(DIGEST, BYTES)
  settle()
  await again
  t.deepEqual(Buffer.from((await files.get(DIGEST)) ?? []), BYTES)
})

const key = createHash('sha256').update('a key').digest()
const otherKey = createHash('sha256').update('another key').digest()
let drawn = 0
const random: Random = {
  bytes: sizeBytes => createHash('sha256').update(String(drawn++)).digest().subarray(0, sizeBytes),
  fraction: () => 0.5,
}

test('sealed bytes decrypt only with their key and associated data', async t => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 2000 }), bytes => {
      const sealed = seal(key, 'abc', bytes, random)
      t.is(sealed.length, bytes.length + SEAL_OVERHEAD_BYTES)
      t.deepEqual(Buffer.from(unseal(key, 'abc', sealed) as Uint8Array), Buffer.from(bytes))
      t.is(unseal(otherKey, 'abc', sealed), 'key')
      t.is(unseal(key, 'abd', sealed), 'damaged')
    }),
  )
})

test('a flipped bit or a truncation always fails decryption', t => {
  const sealed = seal(key, 'abc', Buffer.from('some configuration'), random)
  for (let bit = 0; bit < sealed.length * 8; bit++) {
    const flipped = Uint8Array.from(sealed)
    flipped[bit >> 3] = (flipped[bit >> 3] ?? 0) ^ (1 << (bit & 7))
    t.is(typeof unseal(key, 'abc', flipped), 'string')
  }
  for (let length = 0; length < sealed.length; length++)
    t.is(typeof unseal(key, 'abc', sealed.subarray(0, length)), 'string')
})

test('the same bytes never produce the same ciphertext twice', t => {
  const bytes = Buffer.from('the same')
  t.notDeepEqual(seal(key, 'abc', bytes, random), seal(key, 'abc', bytes, random))
})
