import { readFileSync } from 'node:fs'
import test from 'ava'
import type { RuleExample } from './document-kind.ts'
import { parseManifests } from './parse-manifests.ts'
import { exampleProblem } from './rule-examples.ts'
import { expressionProblem, mayRead } from './rule-expression.ts'
import { KINDS } from '../../kinds.ts'

const allows = (expression: string, given: Partial<RuleExample>) =>
  exampleProblem(expression, { name: 'it', expect: 'allow', ...given })

test('a rule compares integers and floats by value, and any string can be a field name', t => {
  const deployment = { with: { n: 3, share: 0.5, list: [1, 2.5], constructor: 'x' }, for: ['shop'] }
  const truths = [
    'deployment.with.n <= 3 && deployment.with.n < 3.5 && deployment.with.n == 3.0 && deployment.with.n % 2 == 1',
    'deployment.with.share < 1 && deployment.with.n in [1, 3] && deployment.with.list.all(one, one < 3)',
    'deployment.with.constructor == "x" && !has(deployment.with.size) && "shop" in deployment.for',
  ]
  for (const expression of truths) t.is(allows(expression, { deployment }), undefined, expression)
})

test('an invalid expression is reported with its position', t => {
  t.regex(expressionProblem('true &&\n 1 +* 2') ?? '', /line 2, column 5/)
  t.regex(expressionProblem('true && order.size') ?? '', /order, at column 9/)
  t.regex(expressionProblem('!has(deployment.wiht.public)') ?? '', /no field wiht.*"with"/)
  t.regex(expressionProblem('1 + 1') ?? '', /type int/)
  t.truthy(expressionProblem('('.repeat(4_000)))
})

test('a rule that fails to evaluate reports why', t => {
  t.regex(allows('deployment.with.public', {}) ?? '', /evaluation failed: .*public/)
  t.regex(allows('deployment.path', {}) ?? '', /not a boolean/)
  const slow = allows('deployment.path.matches("^(a+)+$")', { deployment: { path: `${'a'.repeat(60)}!` } })
  t.regex(slow ?? '', /evaluation exceeded/)
})

test('mayRead detects field access in every syntax', t => {
  const changes = ['plan', 'changes']
  const readers = ['has(plan.changes)', 'size(plan["changes"]) == 0', '[plan].all(p, size(p.changes) == 0)']
  for (const expression of readers) t.true(mayRead(expression, changes), expression)
  for (const expression of ['plan["add"] == 0', 'deployment.with.plan == "plan"'])
    t.false(mayRead(expression, changes), expression)
})

test('the rules in the guide are valid, and a failing example rejects its rule', t => {
  const guide = readFileSync(new URL('../../../../docs/guides/platform/rules.md', import.meta.url), 'utf8')
  const [, text = ''] = /```yaml\n(.*?)```/s.exec(guide) ?? []
  t.is(parseManifests([{ file: 'a', text }], KINDS).length, 2)
  t.throws(() => parseManifests([{ file: 'a', text: text.replace('<= 3', '<= 4') }], KINDS), {
    message: /a:9 \/spec\/examples\/1: "four": expected the rule to deny this example/,
  })
  const [, lines = ''] = /```\n(offer.*?)\n```/s.exec(guide) ?? []
  for (const line of lines.split('\n')) t.is(allows(line, {}), undefined, line)
})
