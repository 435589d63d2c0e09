import test from 'ava'
import * as fc from 'fast-check'
import { diffText } from './diff-text.ts'
import { diffValues } from './diff-values.ts'

const BOUNDS = { lengthMax: 40, widthMax: 60, linesMax: 1_000 }

const character = fc.constantFrom(
  'a',
  'b',
  'é',
  'e\u0301',
  ' ',
  '\t',
  '\u00a0',
  '\u200b',
  '·',
  '\n',
  '\r\n',
  '\r',
  '"',
  '\\',
)
const text = fc.oneof(
  fc.array(character, { maxLength: 12 }).map(all => all.join('')),
  fc.array(fc.constantFrom('a,', 'b ', '{', '  x\n', 'y\n'), { maxLength: 60 }).map(all => all.join('')),
)
const { value } = fc.letrec(tie => ({
  value: fc.oneof({ maxDepth: 3 }, text, fc.nat(3), fc.boolean(), fc.constant(null), tie('list'), tie('map')),
  list: fc.array(tie('value'), { maxLength: 4 }),
  map: fc.dictionary(fc.constantFrom('a', 'b.c', 'd', '', 'name'), tie('value'), { maxKeys: 4 }),
}))

test('every difference is reported, and the before and after texts never look the same', async t => {
  await fc.assert(
    fc.property(value, value, (before, after) => {
      const { parts } = diffValues({ key: 'k', before, after }, BOUNDS)
      t.is(parts.length === 0, JSON.stringify(before) === JSON.stringify(after))
      for (const { before: old, after: updated, note, text } of parts) {
        if (text === undefined) t.true(old !== updated || note !== undefined)
        else {
          const lines = text.hunks.flatMap(hunk => hunk.lines)
          const [gone, come] = ['removed', 'added'].map(wanted =>
            lines.filter(({ op }) => op === wanted).map(line => line.text),
          )
          t.true(text.notes.length > 0 || gone?.join('\n') !== come?.join('\n'))
        }
      }
    }),
  )
})

test('applying the hunks to the old text yields the new text', async t => {
  const line = fc.constantFrom<string>('', 'a {', '}', 'b', 'c', 'd')
  const words = fc.array(line, { maxLength: 60 })
  const textOf = (lines: readonly string[]): string => lines.map(one => `${one}\n`).join('')
  await fc.assert(
    fc.property(words, words, (old, updated) => {
      const { hunks } = diffText(textOf(old), textOf(updated), BOUNDS)
      const result = [...old]
      for (const { oldStart, lines } of hunks.toReversed()) {
        const texts = (left: string): string[] => lines.filter(({ op }) => op !== left).map(line => line.text)
        const start = oldStart - 1
        t.deepEqual(result.slice(start, start + texts('added').length), texts('added'))
        result.splice(start, texts('added').length, ...texts('removed'))
      }
      t.deepEqual(result, updated)
    }),
  )
})
