import test from 'ava'
import { mergeLines } from './merge-lines.ts'

const lines = (letters: string): string => letters.split('').join('\n')

test('edits of different lines merge, and edits of the same place conflict', t => {
  for (const [ours, theirs, merged] of [
    ['Abcd', 'abcD', 'AbcD'],
    ['Abcd', 'aBcd', 'ABcd'],
    ['xabcd', 'abd', 'xabd'],
    ['abcdx', 'abcD', 'abcDx'],
    ['axbcd', 'axbcD', 'axbcD'],
    ['aXcd', 'aYcd', undefined],
    ['acd', 'aBcd', undefined],
    ['abxcd', 'abycd', undefined],
    ['ad', 'abxcd', undefined],
    ['ad', 'abcxd', undefined],
  ] as const) {
    t.is(mergeLines(lines('abcd'), lines(ours), lines(theirs)), merged && lines(merged), `${ours} ${theirs}`)
    t.is(mergeLines(lines('abcd'), lines(theirs), lines(ours)), merged && lines(merged), `${theirs} ${ours}`)
  }
})
