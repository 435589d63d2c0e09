import test from 'ava'
import { manifests, RUNNERS, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { doubling } from './expressions.test.kit.ts'

const HUGE = doubling("'x'", 27, "size(LAST.split('')) > 0")
const rule = (path: string, expression: string, more: object = {}) =>
  `Rule ${path} ${JSON.stringify({ expression, message: 'Not so.', ...more })}`
const namespace = (more: string) => `Namespace /shop { approvals: 0, roles: { admin: [shop] }, ${more} }`

test.serial('a rule that exhausts memory denies that deployment, and only that rule is named', async t => {
  const { root } = await startTestCentral(t)
  const declared = manifests(
    ...RUNNERS,
    'Offer thing { engines: [{ script: /thing, runners: runners }], form: { properties: { big: { type: boolean } } } }',
    rule('/shop/fine', 'true'),
    rule('/shop/huge', `!deployment.with.big || ${HUGE}`),
    namespace('rules: [/shop/fine, /shop/huge]'),
  )
  t.is((await root('POST', 'apply', declared)).body.code, undefined)
  const order = (big: boolean) =>
    root('POST', 'apply', manifests(`Deployment /shop/a { uses: thing, with: { big: ${big} } }`))
  const { body } = await order(true)
  t.is(body.code, 'KONOR_ENGINE_RULE_DENIED')
  t.regex(
    body.detail,
    /^\/shop\/a: denied because rule \/shop\/huge cannot be evaluated \(evaluation exceeded/,
  )
  t.is((await order(false)).status, 202)
})

test.serial('the examples of a rule run only for a caller who may declare it', async t => {
  const { root, person } = await startTestCentral(t)
  await root('POST', 'apply', manifests(namespace('')))
  const wrong = manifests(rule('/shop/rule', 'false', { examples: [{ name: 'one', expect: 'allow' }] }))
  for (const route of ['diff', 'apply']) {
    const stranger = await person(`stranger-${route}`)
    t.is((await stranger('POST', route, wrong)).status, 403)
    const { body } = await (await person(`admin-${route}`, 'shop'))('POST', route, wrong)
    t.like(body, { code: 'KONOR_MANIFEST_INVALID', errors: [{ pointer: '/spec/examples/0', line: 4 }] })
  }
  t.is((await root('GET', 'rules/%2Fshop%2Frule')).status, 404)
})

test.serial('concurrent writes to one path with a schema are all validated and none is lost', async t => {
  const { root } = await startTestCentral(t)
  const declared = manifests(
    'Schema /shop/schema { schema: { additionalProperties: { type: integer } } }',
    namespace('schema: /shop/schema'),
    'ConfigSet /shop/app { entries: {} }',
  )
  await root('POST', 'apply', declared)
  const values = Array.from({ length: 80 }, (_, index) => (index % 10 === 0 ? 'text' : index))
  const answers = await Promise.all(
    values.map((value, at) => root('PUT', `config/shop/app/k${at}`, { value })),
  )
  t.deepEqual(
    answers.map(({ status }) => status < 300),
    values.map(value => value !== 'text'),
  )
  t.is((await root('GET', 'config/shop/app/?limit=100')).body.items.length, 72)
})

test.serial('a slow pattern in a schema does not hang a read of existing keys', async t => {
  const { root } = await startTestCentral(t)
  const key = `${'a'.repeat(60)}b`
  await root('POST', 'apply', manifests(`ConfigSet /shop/app { entries: { ${key}: 1 } }`))
  const schema = { patternProperties: { '^(a|aa)+$': { 'x-confman-encrypted': true } } }
  const declared = manifests(
    `Schema /shop/schema ${JSON.stringify({ schema })}`,
    namespace('schema: /shop/schema'),
  )
  t.is((await root('POST', 'apply', declared)).body.code, undefined)
  t.like((await root('GET', 'config/shop/app/')).body, { items: [{ key, value: 1 }] })
})
