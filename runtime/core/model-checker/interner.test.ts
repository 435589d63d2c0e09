import test from 'ava'
import { Interner } from './interner.ts'

const samples = (): readonly unknown[] => [
  ...[undefined, null, Infinity, 1, '1', '', false].flatMap(one => [one, [one], { a: one }, { a: [one] }]),
  [],
  {},
  ['a', 1],
  { b: 1 },
  { a: 1, b: 2 },
  { a: 2, b: 1 },
]

test('only equal values share an instance, and it equals them', t => {
  const interner = new Interner()
  const interned = samples().map(one => interner.intern(one))
  t.deepEqual(interned, samples())
  t.is(new Set(interned).size, interned.length)
  for (const [place, one] of samples().entries()) t.is(interner.intern(one), interned[place])
})

test('objects with hidden contents stay distinct', t => {
  const interner = new Interner()
  t.not(interner.idOf({ a: new Set([1]) }), interner.idOf({ a: new Set([2]) }))
})
