import test from 'ava'
import { flagEntry, splitEntry } from '../manifest/flags/flag.test.kit.ts'
import { diffValues } from './diff-values.ts'

function changes(before: unknown, after: unknown): readonly string[] {
  const { parts } = diffValues({ key: 'k', before, after }, { lengthMax: 120, widthMax: 240, linesMax: 60 })
  return parts.map(part => `${part.path}: ${part.before} → ${part.after}`.replaceAll('"', ''))
}

test('the diff of a flag names its fields and shows a split in percent', t => {
  t.deepEqual(changes(splitEntry(10), splitEntry(50)), ['k.split: on 10%, off 90% → on 50%, off 50%'])
  t.deepEqual(changes(flagEntry(), flagEntry({ state: 'DISABLED' })), ['k.state: ENABLED → DISABLED'])
})

test('the diff of a flag shows changes that leave the percentages the same', t => {
  const split = (...fractional: unknown[]) => flagEntry({ targeting: { fractional } })
  t.is(changes(splitEntry(50), split(['on', 1], ['off', 1])).length, 2)
  t.regex(changes(splitEntry(10), split({ var: 'team' }, ['on', 1], ['off', 1])).join(), /k\.splitBy.*team/)
})
