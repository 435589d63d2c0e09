import { readFileSync, writeFileSync } from 'node:fs'
import test from 'ava'
import { statechartPages, withGenerated } from './statechart-pages.test.kit.ts'

for (const [path, generated] of statechartPages()) {
  test(`${path} matches its statechart`, t => {
    const page = readFileSync(path, 'utf8')
    const expected = withGenerated(page, generated)
    if (process.env['KONOR_ACCEPT'] === '1') writeFileSync(path, expected)
    t.is(readFileSync(path, 'utf8'), expected)
  })
}

test('every statechart renders as a valid diagram', t => {
  for (const generated of statechartPages().values()) {
    t.regex(generated, /stateDiagram-v2\n {2}(\[\*\] --> |state )/)
    t.notRegex(generated, /undefined|\[object/)
  }
})
