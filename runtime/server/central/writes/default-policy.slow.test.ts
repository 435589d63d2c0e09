import test from 'ava'
import { joinNode, manifests, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'

test('a new service starts on every node, and its next change has waves', async t => {
  const { root } = await startTestCentral(t)
  const declare = (name: string, limit: number) =>
    root(
      'POST',
      'apply',
      manifests(
        `ConfigSet /${name} { entries: { limit: ${limit} } }`,
        `Group ${name} { sets: [/${name}], nodes: { role: web } }`,
      ),
    )
  await declare('base', 1)
  const { token } = (await root('POST', 'tokens', { labels: { role: 'web' }, uses: 3 })).body
  for (const name of ['a', 'b', 'c']) await joinNode(t, root, 'base', { name, tokens: [token] })
  const wavesOf = (revision: number) =>
    pollUntil(`revision ${revision} rolls out`, async () => {
      const { rollout } = (await root('GET', 'groups/shop')).body
      return rollout?.revision === revision && rollout.wave?.of
    })
  await declare('shop', 1)
  t.is(await wavesOf(1), 1)
  await pollUntil('each node serves the values', async () => {
    const { items } = (await root('GET', 'groups/shop/nodes')).body
    return items.filter(({ active }: { active: number }) => active === 1).length === 3
  })
  await root('PUT', 'config/shop/pool', { value: 2 })
  await pollUntil('the first revision commits', async () => {
    const { rollout } = (await root('GET', 'groups/shop')).body
    return rollout?.revision === 2 || (await root('POST', 'groups/shop/rollout/promote', {})).status < 300
  })
  t.is(await wavesOf(2), 6)
})

test('then: eventual changes a policy that omitted then, so it needs the rights for that', async t => {
  const { root, person } = await startTestCentral(t)
  const policy = (options: string) => `Policy nightly { uses: constrained, with: { ${options} } }`
  const shop = ['ConfigSet /shop { entries: {} }', 'Group shop { sets: [/shop], policy: nightly }']
  await root(
    'POST',
    'apply',
    manifests(policy(''), ...shop, 'Namespace /shop { approvals: 1, roles: { admin: [shop] } }'),
  )
  const stranger = await person('ana', 'blog')
  t.true((await stranger('POST', 'apply', manifests(policy('')))).status < 300)
  t.is((await stranger('POST', 'apply', manifests(policy('then: eventual')))).status, 403)
})
