import test from 'ava'
import * as fc from 'fast-check'
import { decodeFromThread, encodeForThread } from './thread-values.ts'

const keys = fc.oneof(fc.constantFrom('__proto__', 'constructor', '1', '0'), fc.string({ maxLength: 3 }))
const { value } = fc.letrec(tie => ({
  value: fc.oneof(
    { maxDepth: 2 },
    fc.oneof(fc.integer(), fc.string(), fc.constant(null), fc.constant(undefined)),
    fc.array(tie('value'), { maxLength: 3 }),
    fc.array(fc.tuple(keys, tie('value')), { maxLength: 20, size: 'max' }).map(Object.fromEntries),
  ),
}))

test('a value crosses threads unchanged, with the order of its keys', t => {
  const property = fc.property(value, one => {
    const decoded = decodeFromThread(encodeForThread(one))
    t.deepEqual(decoded, one)
    t.is(JSON.stringify(decoded), JSON.stringify(one))
  })
  fc.assert(property, { numRuns: 200, seed: 1 })
})

test('bytes stay bytes', t => {
  const form = { bytes: Uint8Array.of(1, 2) }
  t.deepEqual(decodeFromThread(encodeForThread([form])), [form])
})

test('the aliases of one value stay one value', t => {
  const wide = Object.fromEntries(Array.from({ length: 20 }, (_, at) => [`key${at}`, at]))
  for (const shared of [wide, { narrow: wide }, [wide]]) {
    const [one, other] = decodeFromThread(encodeForThread([shared, shared])) as unknown[]
    t.is(one, other)
  }
})
