import test from 'ava'
import { syntaxOf } from './syntax-errors.ts'

const CASES: readonly (readonly [key: string, text: string, line: number | undefined])[] = [
  ['a.json', '\uFEFF{\r\n"a": 1\r\n}\r\n', undefined],
  ['a.JSON', '\uFEFF{\r\n"a": 1\r\n"b": 2}', 3],
  ['a.json', '{\n// why\n"a": 1}', 2],
  ['a.json', '[1,\n2,\n]', 3],
  ['a.json', '[\n1,\n2\n', 3],
  ['a.json', '', 1],
  ['a.yaml', '', undefined],
  ['a.yaml', '\uFEFFa: 1\r\n---\r\na: !Ref b\r\n', undefined],
  ['a.yml', 'a: 1\r\n---\r\na:\r\n\tb: 1\r\n', 4],
  ['a.yaml', 'a: &x {b: 1}\nc:\n  <<: *x\n  <<: *x\n', undefined],
  ['a.yaml', 'a: 1\nb: *x\n', 2],
  ['a.yaml', 'a:\n  b: 1\n  "b": 2\na: 3\n', 3],
  ['a.toml', '\uFEFF[a]\r\nid = 9223372036854775807\r\n', undefined],
  ['a.toml', '[a]\r\nb = 1\r\nc = \r\n', 3],
]

for (const [key, text, line] of CASES)
  test(`${key} with ${JSON.stringify(text)} ${line ? `fails in line ${line}` : 'parses'}`, t => {
    const syntax = syntaxOf(key)
    t.truthy(syntax)
    t.is(syntax?.errorLine(text), line)
  })
