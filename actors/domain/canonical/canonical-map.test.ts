import test from 'ava'
import * as fc from 'fast-check'
import { applyDelta } from './byte-delta.ts'
import { keysInDelta, mapDelta, overlayMaps, sizeOfMap, subtractMaps, valueInMap } from './canonical-map.ts'
import type { CborValue } from './cbor-value.ts'
import { digestOf } from './digest.ts'
import { encodeCanonical } from './encode-canonical.ts'

const key = fc.oneof(
  fc.nat(60).map(number => `k${number}`),
  fc.constantFrom('', '__proto__', 'é', '\uFEFFbom', 'long'.repeat(70)),
)
const value = fc.constantFrom<CborValue>(
  0,
  -300,
  2 ** 40,
  1.5,
  0.1,
  null,
  true,
  'x'.repeat(300),
  new Uint8Array(3),
  [1, [{}]],
  {
    a: { b: 'c' },
  },
)
const map = fc
  .array(fc.tuple(key, value), { maxLength: 60, size: 'max' })
  .map(pairs => Object.fromEntries(pairs))
const edit = fc.tuple(fc.array(fc.tuple(key, value), { maxLength: 3 }), fc.array(key, { maxLength: 3 }))

function without(entries: Record<string, CborValue>, keys: readonly string[]) {
  return Object.fromEntries(Object.entries(entries).filter(([name]) => !keys.includes(name)))
}

test('overlay, subtraction and lookup agree with the decoded maps', async t => {
  await fc.assert(
    fc.property(map, map, key, (one, other, name) => {
      const [a, b] = [encodeCanonical(one), encodeCanonical(other)]
      t.deepEqual(overlayMaps(a, b), encodeCanonical({ ...one, ...other }))
      t.deepEqual(subtractMaps(a, b), encodeCanonical(without(one, Object.keys(other))))
      t.deepEqual(subtractMaps(a, a), encodeCanonical({}))
      t.is(sizeOfMap(a), Object.keys(one).length)
      t.deepEqual(
        valueInMap(a, name),
        Object.hasOwn(one, name) ? encodeCanonical(one[name] ?? null) : undefined,
      )
    }),
  )
})

test('any sequence of deltas gives the same bytes as the full map, and names exactly the changed keys', async t => {
  await fc.assert(
    fc.property(map, fc.array(edit), (first, edits) => {
      let [entries, received] = [first, encodeCanonical(first)]
      for (const [set, remove] of edits) {
        const next = { ...without(entries, remove), ...Object.fromEntries(set) }
        const delta = mapDelta(encodeCanonical(entries), encodeCanonical(next))
        const digestAt = (all: typeof next, name: string) =>
          Object.hasOwn(all, name) && digestOf(all[name] ?? null)
        const changed = Object.keys({ ...entries, ...next }).filter(
          name => digestAt(entries, name) !== digestAt(next, name),
        )
        t.deepEqual([...keysInDelta(received, delta)].sort(), changed.sort())
        ;[entries, received] = [next, applyDelta(received, delta)]
      }
      t.deepEqual(received, encodeCanonical(entries))
    }),
  )
})

test('the delta for one key of many is about as large as its entry', t => {
  const entries = Object.fromEntries(Array.from({ length: 10_000 }, (_, at) => [`key${at}`, 'v'.repeat(90)]))
  const delta = mapDelta(encodeCanonical(entries), encodeCanonical({ ...entries, key5000: 'new' }))
  t.true(encodeCanonical(delta).length < 40)
})

test('bytes that are not a whole map are rejected', t => {
  const whole = encodeCanonical({ a: 'text' })
  for (const bytes of [encodeCanonical([1]), whole.slice(0, -1), Uint8Array.of(0xba, 255, 255, 255, 255)])
    t.throws(() => mapDelta(bytes, whole), { instanceOf: RangeError })
})
