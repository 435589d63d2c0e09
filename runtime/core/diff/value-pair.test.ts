import test from 'ava'
import { valuePair } from './value-pair.ts'

test('two different values never render the same, whatever their length or type', t => {
  const [x, y] = ['x'.repeat(500), 'y'.repeat(500)]
  const pairs = [
    ['100', 100],
    ['a b', 'a  b'],
    ['a', 'a\n'],
    [`${x}a${y}`, `${x}b${y}`],
    [x, `${x}y`],
    [{ list: [x, 1] }, { list: [x, 2] }],
    [x, 1],
  ]
  for (const [one, other] of pairs)
    for (const [before, after] of [
      [one, other],
      [other, one],
    ]) {
      const pair = valuePair(before, after, 60)
      t.not(pair.before, pair.after)
      t.true(Math.max(pair.before.length, pair.after.length) <= 60)
    }
  t.deepEqual(valuePair('100', 100, 60), { before: '"100"', after: '100', note: 'text became a number' })
  t.is(valuePair(`${x}a${y}`, `${x}b${y}`, 12).after, '…xxxbyyyyyy…')
})
