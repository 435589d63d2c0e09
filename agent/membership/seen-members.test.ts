import test from 'ava'
import * as fc from 'fast-check'
import { groupTagsOf, mayBelongTo, rankInGroup } from './seen-members.ts'

test('each live node of a group has a distinct rank', t => {
  const key = new Uint8Array(32).fill(7)
  const groupTags = groupTagsOf([{ group: 'g', generation: 1, key } as never])
  const member = (id: string, status: 'alive' | 'dead' = 'alive') =>
    ({ id, status, address: 'x', groupTags }) as never
  const all = ['a', 'b', 'c']
  const places = all.map(id =>
    rankInGroup(id, [...all.filter(one => one !== id).map(one => member(one)), member('0', 'dead')], key),
  )
  t.deepEqual(
    places,
    [0, 1, 2].map(index => ({ index, of: 3 })),
  )
  t.deepEqual(rankInGroup(undefined, [], key), { index: 0, of: 1 })
})

const keys = fc.array(fc.uint8Array({ minLength: 32, maxLength: 32 }), { maxLength: 12 })
const named = (list: readonly Uint8Array[]) => list.map((key, index) => ({ group: `g${index}`, key }))

test('a member matches the key of each of its groups, in any order', async t => {
  await fc.assert(
    fc.property(keys, list => {
      const tags = groupTagsOf(named(list))
      t.is(tags.length, 32)
      t.is(groupTagsOf(named(list.toReversed())), tags)
      for (const key of list) t.true(mayBelongTo(key)(tags))
    }),
  )
})

test('a filter for one group has two bits that only its key determines', t => {
  // Test vector from Python's hmac: HMAC-SHA256 of the label under 32 bytes of 7 starts with 6a54.
  const tags = groupTagsOf([{ group: 'web', key: new Uint8Array(32).fill(7) }])
  t.is(tags, '00000000000000000000100000040000')
  t.false(mayBelongTo(new Uint8Array(32).fill(8))(tags))
})

test('missing, malformed or empty tags match no group', t => {
  const key = new Uint8Array(32).fill(7)
  t.false(mayBelongTo(key)(undefined))
  t.false(mayBelongTo(key)('ff'))
  t.false(mayBelongTo(key)(groupTagsOf([])))
  t.true(mayBelongTo(key)('ff'.repeat(16)))
})
