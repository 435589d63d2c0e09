import test from 'ava'
import fc from 'fast-check'
import { diffSequence, type Edit } from './diff-sequence.ts'
import { slideEdits } from './diff-text.ts'

const lines = fc.array(fc.constantFrom('', '}', '  }', 'a {', 'b {', '  x', '  y', 'z'), { maxLength: 40 })

function applied(
  edits: readonly Edit[],
  old: readonly string[],
  young: readonly string[],
): readonly string[] {
  const result: string[] = []
  let at = 0
  for (const { oldStart, oldEnd, youngStart, youngEnd } of edits) {
    result.push(...old.slice(at, oldStart), ...young.slice(youngStart, youngEnd))
    at = oldEnd
  }
  return [...result, ...old.slice(at)]
}

test('what differs, applied to the old lines, gives the new ones', t => {
  fc.assert(
    fc.property(lines, lines, (old, young) => {
      const edits = diffSequence(old, young)
      t.deepEqual(applied(edits, old, young), young)
      t.deepEqual(applied(slideEdits(edits, old, young), old, young), young)
    }),
  )
})

test('a few changed lines are found as such, however often their neighbours repeat', t => {
  fc.assert(
    fc.property(lines, fc.array(fc.nat(), { minLength: 1, maxLength: 5 }), (old, places) => {
      const young: string[] = [...old]
      for (const place of places) young.splice(place % (young.length + 1), 1, 'new')
      const changed = diffSequence(old, young).reduce(
        (sum, { oldStart, oldEnd, youngStart, youngEnd }) => sum + oldEnd - oldStart + youngEnd - youngStart,
        0,
      )
      t.true(changed <= 2 * places.length)
    }),
  )
})
