import test from 'ava'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { jsonLines } from './json-lines.ts'
import { pointerOf, type Step } from './json-pointer.ts'
import { readForeignYaml } from './read-documents.ts'

const TEXTS = ['a', '', '0', 'a/b~', '"', '\\', ',', ':', '}]', '{[', 'é\n']

function drawValue(random: SeededRandom, depth: number): unknown {
  if (depth === 0) return random.pick([...TEXTS, 1, -2.5, true, null])
  const items = Array.from({ length: random.integer(5) }, () => drawValue(random, random.integer(depth)))
  return random.fraction() < 0.5 ? items : Object.fromEntries(items.map(item => [random.pick(TEXTS), item]))
}

function pointersIn(value: unknown, steps: readonly Step[] = []): string[] {
  const children = typeof value === 'object' && value !== null ? Object.entries(value) : []
  return [
    pointerOf(steps),
    pointerOf([...steps, 'missing', 0]),
    ...children.flatMap(([step, child]) => pointersIn(child, [...steps, step])),
  ]
}

test('every pointer into JSON has the line that the YAML parser gives it', t => {
  const random = new SeededRandom(1)
  for (let run = 0; run < 200; run++) {
    const value = drawValue(random, 5)
    const text = `\n${JSON.stringify(value, null, run % 3)}`.replaceAll(
      '\n',
      random.pick(['\n', '\r\n', '\n\n']),
    )
    const [yaml] = readForeignYaml({ file: 'a.json', text }, (_, { message }) => t.fail(message))
    const [pointers, lineOf] = [pointersIn(value), jsonLines(text)]
    t.deepEqual(
      pointers.map(lineOf),
      pointers.map(pointer => yaml?.lineOf(pointer)),
      text,
    )
  }
})
