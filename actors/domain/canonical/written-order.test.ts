import test from 'ava'
import * as fc from 'fast-check'
import type { CborValue } from './cbor-value.ts'
import { decodeCanonical, decodeCbor } from './decode-cbor.ts'
import { encodeAsWritten, encodeCanonical } from './encode-canonical.ts'
import { type Entries, inWrittenOrder, ORDER_KEY, withWrittenOrder } from './written-order.ts'

const stored = (entries: Entries) => encodeCanonical(withWrittenOrder(entries))
const read = (bytes: Uint8Array) => inWrittenOrder(decodeCanonical(bytes) as Entries)
/** JSON values, limited to those that canonical CBOR can encode. */
const value = fc.jsonValue({ maxDepth: 4 }).map(one => JSON.parse(JSON.stringify(one), exact) as CborValue)
const exact = (_: string, one: unknown): unknown => {
  if (typeof one === 'string') return one.toWellFormed()
  return typeof one === 'number' && Number.isInteger(one) && !Number.isSafeInteger(one) ? 1 : one
}

test('maps keep their key order through a round trip and re-encode to the same bytes', async t => {
  await fc.assert(
    fc.property(fc.dictionary(fc.stringMatching(/^[a-z]{1,4}$/), value), entries => {
      const bytes = stored(entries)
      const found = read(bytes)
      for (const key of Object.keys(entries))
        t.is(JSON.stringify(found[key]), JSON.stringify(entries[key]), 'the order of a value')
      t.deepEqual(stored(found), bytes)
      t.is(JSON.stringify(decodeCbor(encodeAsWritten(found))), JSON.stringify(found))
    }),
  )
})

test('entries in natural order get no order entry and keep their digest', t => {
  const entries = { zz: 1, a: { b: 1, cc: [{ d: 1, ee: 2 }], 404: 'x' } }
  t.deepEqual(stored(entries), encodeCanonical(entries))
  t.deepEqual(stored({ a: 1, b: 2 }), stored({ b: 2, a: 1 }))
  t.notDeepEqual(stored({ a: { b: 1, c: 1 } }), stored({ a: { c: 1, b: 1 } }))
})

test('ignores an order that does not match its value', t => {
  const a = { b: 1, c: 2 }
  for (const order of [[[0, 0]], [[1]], [['x', 'y']], [], 7, [[1, 0], 9, [[0]]]]) {
    const found = inWrittenOrder({ a, [ORDER_KEY]: { a: order as CborValue } })
    t.deepEqual(found, { a })
  }
})
