import test from 'ava'
import { array, assert, nat, property, tuple, uint8Array } from 'fast-check'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { deltaOf } from './delta.ts'
import { applyDelta, type Delta } from '../../../actors/domain/canonical/byte-delta.ts'

/** The everyday suite runs a tenth of the inputs, and the full suite all of them. */
const SCALE = process.env['KONOR_TEST'] === 'full' ? 10 : 1

const sizeOf = (difference: Delta | undefined): number =>
  difference === undefined ? Infinity : encodeCanonical([...difference]).length

test('applying a delta reproduces the target for arbitrary inputs', async t => {
  const edit = tuple(nat(2_000), nat(40), uint8Array({ maxLength: 40 }))
  await assert(
    property(uint8Array({ maxLength: 2_000 }), array(edit, { maxLength: 8 }), (before, edits) => {
      let after = before
      for (const [at, left, fresh] of edits)
        after = Uint8Array.of(...after.subarray(0, at), ...fresh, ...after.subarray(at + left))
      for (const [from, to] of [
        [before, after],
        [after, before],
        [before, before],
      ] as const) {
        const difference = deltaOf(from, to)
        if (difference !== undefined) t.deepEqual(applyDelta(from, difference), Uint8Array.from(to))
      }
    }),
    { numRuns: 50 * SCALE },
  )
})

test('changing a few keys of a large map produces a small delta', t => {
  const entries = Object.fromEntries(Array.from({ length: 10_000 }, (_, n) => [`key-${n}`, `value ${n}`]))
  const before = encodeCanonical(entries)
  const { 'key-77': _, ...fewer } = entries
  for (const [after, bytesMax] of [
    [{ ...entries, 'key-5': 'another' }, 30],
    [{ ...entries, 'a new one': 'x'.repeat(30_000) }, 30_100],
    [fewer, 40],
    [{ ...fewer, 'key-1': '', 'key-9999': 'y', 'key-500': [1, 2, 3] }, 100],
  ] as const) {
    const difference = deltaOf(before, encodeCanonical(after))
    t.true(sizeOf(difference) <= bytesMax, `${sizeOf(difference)} bytes`)
    t.deepEqual(applyDelta(before, difference ?? []), encodeCanonical(after))
  }
  t.true(sizeOf(deltaOf(encodeCanonical({ ...entries, 'a new one': 'x'.repeat(30_000) }), before)) < 40)
})

test('dissimilar inputs produce no delta', t => {
  const [a, b] = [new Uint8Array(50_000).fill(1), new Uint8Array(50_000).fill(2)]
  t.is(deltaOf(a, b), undefined)
})

test('rejects steps that do not fit the base', t => {
  const bytes = Uint8Array.of(1, 2, 3)
  for (const steps of [
    [4, 0, bytes],
    [0, 4, bytes],
    [-1, 0, bytes],
    [0, 0],
    [bytes, 0, bytes],
  ])
    t.throws(() => applyDelta(bytes, steps), { instanceOf: RangeError })
})
