import test, { type ExecutionContext } from 'ava'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

const rules = (code: string): string => `Schema /rules { schema: { properties: { code: { ${code} } } } }`
const STRICT = rules('type: string, minLength: 3')
/**
 * Central checks existing values for at most one second. On a loaded machine, a real clock could exceed that between
 * two values.
 */
const FROZEN_CLOCK = { ...nodeClock, monotonicMs: () => 0 }

async function setUp(t: ExecutionContext) {
  const { root, person } = await startTestCentral(t, { clock: FROZEN_CLOCK })
  const ana = await person('ana', 'devs')
  const declared = await root(
    'POST',
    'apply',
    manifests(
      rules('type: string'),
      "ConfigSet /till { entries: { code: '7', drawer: 1 } }",
      "ConfigSet /safe/door { entries: { code: '1' } }",
      "ConfigSet /shop { entries: { code: '1234' } }",
      'Namespace /till { approvals: 0, schema: /rules, roles: { editor: [devs], admin: [devs] } }',
      'Namespace /safe { schema: /rules, roles: { viewer: [others] } }',
      'Namespace /shop { schema: /rules }',
      'Namespace /rules { roles: { admin: [devs] } }',
    ),
  )
  t.is(declared.status, 202, JSON.stringify(declared.body))
  return { root, ana }
}

test('tightening a schema warns about the violating values that the caller may view', async t => {
  const { root, ana } = await setUp(t)
  const stricter = manifests(STRICT)
  const warning =
    'existing values do not match schema /rules: /till (code). They remain in use until you change them'
  t.deepEqual((await ana('POST', 'diff', stricter)).body['warnings'], [warning])
  t.deepEqual((await ana('POST', 'apply?dryRun=true', stricter)).body['diff'].warnings, [warning])
  const all = (await root('POST', 'diff', stricter)).body['warnings']
  t.deepEqual(all, [warning.replace('/till', '/safe/door (code), /till')])
  t.deepEqual((await ana('POST', 'apply', stricter)).body['warnings'], [warning])
  t.is((await ana('POST', 'apply', stricter)).body['warnings'], undefined, 'nothing became stricter')
  t.like((await ana('GET', 'config/till/')).body, {
    warnings: { code: 'does not match schema /rules: expected at least 3 characters' },
  })
  const bound = manifests('Schema /keys { schema: { required: [key] } }', 'Namespace /shop { schema: /keys }')
  t.deepEqual((await root('POST', 'apply', bound)).body['warnings'], [
    'existing values do not match schema /keys: /shop (expected the field "key"). They remain in use until you change them',
  ])
})

test('an existing schema violation blocks no write, but new values must be valid', async t => {
  const { ana } = await setUp(t)
  await ana('POST', 'apply', manifests(STRICT))
  t.is((await ana('PUT', 'config/till/drawer', { value: 2 })).status, 202)
  const repeated = (code: string): string =>
    manifests(`ConfigSet /till { entries: { code: '${code}', drawer: 3 } }`)
  t.is((await ana('POST', 'apply', repeated('7'))).status, 202, 'a pipeline that repeats what is there')
  for (const refused of [
    await ana('PUT', 'config/till/code', { value: '8' }),
    await ana('POST', 'apply', repeated('9')),
    await ana(
      'POST',
      'apply',
      `${repeated('7').replace('drawer: 3', 'drawer: 4')}---\n${manifests(rules('minLength: 4'))}`,
    ),
    await ana('POST', 'apply', manifests("ConfigSet /till/new { entries: { code: '7' } }")),
  ])
    t.like(refused, { status: 422, body: { errors: [{ pointer: '/code' }] } })
  t.is((await ana('PUT', 'config/till/code', { value: '789' })).status, 202)
})
