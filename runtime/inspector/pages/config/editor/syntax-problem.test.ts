import test from 'ava'
import { syntaxProblem } from './syntax-problem.ts'

test('a syntax warning names its line, and valid files get none', t => {
  for (const [syntax, text, summary] of [
    ['YAML', 'a:\n\tb: 1', 'Invalid YAML in line 2'],
    ['YAML', 'a: 1\n---\na: 1\na: 2', 'Invalid YAML in line 4'],
    ['YAML', 'a: &x !Ref b\nc: *x\n---\na: ${HOME}', undefined],
    ['YAML', '#'.repeat(300_000), 'YAML not checked'],
    ['JSON', '{"a": {"b": 1},\n"a": 2}', 'Invalid JSON in line 2'],
    ['JSON', '[1,\n]', 'Invalid JSON in line 2'],
    ['JSON', '{"a": {"b": 1}, "b": 2}', undefined],
    ['JSON', '['.repeat(100_000), 'JSON not checked'],
  ] as const)
    t.is(syntaxProblem(syntax, text)?.summary, summary)
})

test('marks a no-break space that turns a map into a string', t => {
  t.like(syntaxProblem('YAML', 'db:\n  host:\u00A0a'), { offset: 11, summary: 'Invalid YAML in line 2' })
})
