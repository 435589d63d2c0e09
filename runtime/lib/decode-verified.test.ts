import test from 'ava'
import * as fc from 'fast-check'
import { deepStrictEqual } from 'node:assert'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { decodeVerified, FAST_BYTES_MIN } from './decode-verified.ts'

const RUNS = process.env['KONOR_TEST'] === 'full' ? 1_000 : 100
const PADDING = '.'.repeat(FAST_BYTES_MIN)
const TEXTS = ['__proto__', '__proto_', 'constructor', 'toString', '1', '', '\0', '\ufeff', '\ufffd']
const LONG_TEXTS = [`\ufeff${'x'.repeat(100)}`, 'é世😀'.repeat(3_000), 'é'.repeat(7_000), 'x'.repeat(70_000)]
const INTEGERS = [2 ** 31, 2 ** 32, 2 ** 32 + 1, 2 ** 53 - 1].flatMap(one => [one, one - 1, -one, 1 - one])
const FLOATS = [0.5, -1.5, 2 ** -24, 2 ** -14, Math.fround(0.1), 0.1, Number.MIN_VALUE]

const text = fc.oneof(
  { weight: 10, arbitrary: fc.string({ maxLength: 300, size: 'max' }) },
  { weight: 10, arbitrary: fc.string({ unit: 'binary', maxLength: 100, size: 'max' }) },
  { weight: 1, arbitrary: fc.constantFrom(...TEXTS, ...LONG_TEXTS) },
)
const number = fc
  .oneof(fc.integer(), fc.maxSafeNat(), fc.maxSafeInteger(), fc.double(), fc.float())
  .filter(one => Number.isFinite(one) && !Object.is(one, -0))
  .filter(one => !Number.isInteger(one) || Number.isSafeInteger(one))
const { value: anyValue } = fc.letrec<{ value: CborValue }>(tie => ({
  value: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom(null, true, false),
    number,
    text,
    fc.uint8Array({ maxLength: 300, size: 'max' }).map(bytes => Uint8Array.from(bytes)),
    fc.array(tie('value'), { maxLength: 6 }),
    fc.array(fc.tuple(text, tie('value')), { maxLength: 6 }).map(entries => Object.fromEntries(entries)),
  ),
}))

/** Pads the value, because the strict decoder reads small inputs. */
function assertAgree(value: CborValue): void {
  const bytes = encodeCanonical([value, PADDING, value])
  const [fast, strict] = [decodeVerified(bytes), decodeCanonical(bytes)]
  deepStrictEqual(fast, strict)
  // Compares the order of keys too.
  deepStrictEqual(JSON.stringify(fast), JSON.stringify(strict))
}

test('both decoders agree on any value', async t => {
  await t.notThrowsAsync(fc.assert(fc.property(anyValue, assertAgree), { numRuns: RUNS }))
})

test('both decoders agree on special keys, texts and numbers at any depth', t => {
  const texts = [...TEXTS, ...LONG_TEXTS]
  for (const value of [...texts, ...texts.map(key => ({ [key]: { a: 1 } })), ...INTEGERS, ...FLOATS])
    for (const nested of [value, { a: [{ b: value }] }]) t.notThrows(() => assertAgree(nested))
})

test('a byte string is a plain copy, and the input is not changed', t => {
  const encoded = encodeCanonical([Uint8Array.of(1, 2, 3), PADDING])
  const input = Buffer.concat([Buffer.alloc(5), encoded]).subarray(5)
  const [bytes] = decodeVerified(input) as readonly CborValue[]
  input.fill(0)
  t.deepEqual(bytes, Uint8Array.of(1, 2, 3))
  t.is(Object.getPrototypeOf(bytes), Uint8Array.prototype)
  t.is(Object.keys(input).length, input.length)
})

test('truncated bytes fail with the error of the strict decoder, and the next call works', t => {
  const bytes = encodeCanonical(['first', PADDING])
  t.throws(() => decodeVerified(bytes.subarray(0, -1)), { code: 'KONOR_CBOR_MALFORMED' })
  t.deepEqual(decodeVerified(bytes), ['first', PADDING])
})
