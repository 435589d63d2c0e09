import test from 'ava'
import { groupTagsOf, placeInGroup } from './seen-members.ts'

test('each living node of a group has a place of its own', t => {
  const key = new Uint8Array(32).fill(7)
  const groupTags = groupTagsOf([{ group: 'g', generation: 1, key } as never])
  const member = (id: string, status: 'alive' | 'dead' = 'alive') =>
    ({ id, status, address: 'x', groupTags }) as never
  const all = ['a', 'b', 'c']
  const places = all.map(id =>
    placeInGroup(id, [...all.filter(one => one !== id).map(one => member(one)), member('0', 'dead')], key),
  )
  t.deepEqual(
    places,
    [0, 1, 2].map(index => ({ index, of: 3 })),
  )
  t.deepEqual(placeInGroup(undefined, [], key), { index: 0, of: 1 })
})
