import test from 'ava'
import { setNewest } from './bounded-map.ts'

test('a bounded map evicts the entry that was stored longest ago', t => {
  const map = new Map<string, number>()
  for (const [value, key] of ['a', 'b', 'a', 'c'].entries()) setNewest(map, key, value, 2)
  t.deepEqual(
    [...map],
    [
      ['a', 2],
      ['c', 3],
    ],
  )
})
