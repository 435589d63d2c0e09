import test from 'ava'
import * as fc from 'fast-check'
import { diffSequence, type Edit } from './diff-sequence.ts'
import { slideEdits } from './diff-text.ts'

const lines = fc.array(fc.constantFrom('', '}', '  }', 'a {', 'b {', '  x', '  y', 'z'), { maxLength: 40 })

function applied(
  edits: readonly Edit[],
  old: readonly string[],
  updated: readonly string[],
): readonly string[] {
  const result: string[] = []
  let at = 0
  for (const { oldStart, oldEnd, newStart, newEnd } of edits) {
    result.push(...old.slice(at, oldStart), ...updated.slice(newStart, newEnd))
    at = oldEnd
  }
  return [...result, ...old.slice(at)]
}

test('applying the edits to the old lines yields the new lines', async t => {
  await fc.assert(
    fc.property(lines, lines, (old, updated) => {
      const edits = diffSequence(old, updated)
      t.deepEqual(applied(edits, old, updated), updated)
      t.deepEqual(applied(slideEdits(edits, old, updated), old, updated), updated)
    }),
  )
})

test('a few changed lines yield a small diff, even among repeated lines', async t => {
  await fc.assert(
    fc.property(lines, fc.array(fc.nat(), { minLength: 1, maxLength: 5 }), (old, places) => {
      const updated: string[] = [...old]
      for (const place of places) updated.splice(place % (updated.length + 1), 1, 'new')
      const changed = diffSequence(old, updated).reduce(
        (sum, { oldStart, oldEnd, newStart, newEnd }) => sum + oldEnd - oldStart + newEnd - newStart,
        0,
      )
      t.true(changed <= 2 * places.length)
    }),
  )
})
