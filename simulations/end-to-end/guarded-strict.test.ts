import test from 'ava'
import { joinNode, manifests, startTestCentral } from '../kit/central.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'

const declared = (limit: number, policy: string): string =>
  manifests(
    `ConfigSet /shop { entries: { limit: ${limit} } }`,
    'Policy quick { uses: guarded-strict, with: { bake: 100ms } }',
    'Policy chained { uses: constrained, with: { then: guarded-strict } }',
    'Policy zoned { uses: guarded-strict, with: { waves: [{ perLabel: zone, count: 1 }, 100%] } }',
    `Group shop { sets: [/shop], policy: ${policy} }`,
  )

test('guarded-strict commits on nodes without a zone, and only waves that a user wrote cause a warning', async t => {
  t.timeout(180_000)
  const { root, untilNoJobRuns } = await startTestCentral(t)
  const committed = async (): Promise<number> => (await root('GET', 'groups/shop')).body.committed?.revision
  await root('POST', 'apply', declared(0, 'quick'))
  await untilNoJobRuns()
  const { token } = (await root('POST', 'groups/shop/tokens', { uses: 2 })).body
  for (const name of ['n1', 'n2']) await joinNode(t, root, 'shop', { name, tokens: [token] })

  const waveWarnings = async (policy: string): Promise<readonly string[]> => {
    const { warnings = [] } = (await root('POST', 'diff', declared(1, policy))).body
    return warnings.filter((text: string) => text.includes('matches no node'))
  }
  for (const policy of ['guarded-strict', 'quick', 'chained']) t.deepEqual(await waveWarnings(policy), [])
  t.regex(String(await waveWarnings('zoned')), /"1 node for each zone" of policy zoned/)

  t.notRegex(String((await root('POST', 'apply', declared(1, 'quick'))).body.warnings), /wave/)
  await pollUntil('the change commits', async () => (await committed()) === 2)
})

test('the error for an unknown policy names guarded-strict', async t => {
  const { root } = await startTestCentral(t)
  const text = manifests('ConfigSet /shop { entries: {} }', 'Group shop { sets: [/shop], policy: careful }')
  t.regex((await root('POST', 'apply', text)).body.detail, /guarded-strict/)
})
