import test from 'ava'
import { manifests, startTestCentral } from '../../../../../simulations/kit/central.test.kit.ts'

const values = (a: number) => `ConfigSet /app { entries: { a: ${a} } }`
const group = (policy: string) => `Group app { sets: [/app], policy: ${policy} }`
const rest = (bake: string) => `Policy rest { uses: gradual, with: { bake: ${bake}, checks: [healthy] } }`
const check = (max: number) => `Check healthy { all: [{ metric: errors, max: ${max} }] }`

test('writes and previews warn if new values come with a weaker policy', async t => {
  const { root } = await startTestCentral(t)
  const warnings = async (route: string, ...documents: string[]) => {
    const { status, body } = await root('POST', route, manifests(...documents))
    t.true(status < 300, body.detail)
    return String((body.diff ?? body).warnings)
  }
  await warnings('apply', values(1), group('eventual'))
  await warnings(
    'apply',
    check(1),
    rest('5m'),
    'Policy first { uses: constrained, with: { then: rest } }',
    group('first'),
  )
  t.notRegex(await warnings('diff', values(1), rest('1m')), /weakens/)
  t.notRegex(await warnings('diff', values(2), rest('9m')), /weakens/)
  t.regex(await warnings('diff', values(2), check(9)), /looser checks/)
  t.regex(await warnings('apply?dryRun=true', values(2), group('eventual')), /eventual instead of first/)
  const { id } = (
    await root('POST', 'requests', { title: 'faster', documents: manifests(values(2), rest('1m')) })
  ).body
  t.regex(String((await root('GET', `requests/${id}/diff`)).body.warnings), /a shorter bake/)
  t.regex(await warnings('apply', values(2), rest('1m')), /weakens .* in app: .* first \(a shorter bake\)/)
})
