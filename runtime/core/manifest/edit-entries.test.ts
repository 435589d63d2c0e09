import test from 'ava'
import * as fc from 'fast-check'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { canonicalBytes } from './canonical-entries.ts'
import { changedKeys, countKeys, mergedBytes, withEdit } from './edit-entries.ts'

const key = fc.constantFrom<string>('a', 'b', 'c', '1', '$a', 'order', 'a-longer-key', '__proto__')
// The maps differ only in their written order.
const value = fc.constantFrom<CborValue>(1, 'text', { x: 1, y: 2 }, { y: 2, x: 1 }, [{ y: 2, x: 1 }])
const entries = fc.array(fc.tuple(key, value)).map(pairs => Object.fromEntries(pairs))

test('edited and merged entries have the bytes that encoding them whole gives', async t => {
  await fc.assert(
    fc.property(entries, entries, fc.array(key), (base, set, remove) => {
      const kept = Object.fromEntries(Object.entries(base).filter(([name]) => !remove.includes(name)))
      const whole = { ...kept, ...set }
      const edited = withEdit(base, set, remove)
      t.deepEqual(new Map(Object.entries(edited)), new Map(Object.entries(whole)))
      t.deepEqual(canonicalBytes(edited), canonicalBytes(whole))
      t.is(countKeys(canonicalBytes(edited)), Object.keys(whole).length)
      t.deepEqual(mergedBytes(canonicalBytes(base), canonicalBytes(set)), canonicalBytes({ ...base, ...set }))
    }),
    { numRuns: 500 },
  )
})

test('a key has changed exactly if its value or its written order differs', async t => {
  await fc.assert(
    fc.property(entries, entries, (before, after) => {
      const textAt = (all: typeof before, name: string) =>
        Object.hasOwn(all, name) && JSON.stringify(all[name])
      const names = Object.keys({ ...before, ...after })
      const expected = names.filter(name => textAt(before, name) !== textAt(after, name))
      t.deepEqual([...changedKeys(before, after)].sort(), expected.sort())
    }),
    { numRuns: 500 },
  )
})

test('successive edits keep every added key and restore no removed one', t => {
  const added = withEdit(withEdit({ a: 1, b: 1 }, { a: 2 }), { c: 1 })
  const removed = withEdit(withEdit(added, { a: 3 }), {}, ['b'])
  t.deepEqual({ ...withEdit(removed, { a: 4 }) }, { a: 4, c: 1 })
})
