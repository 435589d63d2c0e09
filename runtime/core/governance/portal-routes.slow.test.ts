import test, { type ExecutionContext } from 'ava'
import type { CentralOptions } from '../../server/central/start-central.ts'
import {
  type TestResponse,
  manifests,
  RUNNERS,
  startTestCentral,
} from '../../../simulations/kit/central.test.kit.ts'

const db = (path: string, chosen: object = {}) => ({ path, uses: 'db', with: chosen })
const from = (path: string) => ({ peer: { $output: `${path}#id` } })

function checksIn({ body }: TestResponse): readonly string[] {
  return body.violations
    .map(({ check, path = '' }: Record<string, string>) => `${check} ${path}`.trim())
    .sort()
}

async function start(t: ExecutionContext, more: Partial<CentralOptions> = {}) {
  const { root, call, person, withNewKey } = await startTestCentral(t, more)
  const form = '{ properties: { size: { enum: [small, large] }, count: { type: integer }, peer: {} } }'
  const setUp = manifests(
    'Team a { members: [ana] }',
    `Rule /rules/small { expression: "!has(deployment.with.size) || deployment.with.size != 'large'", message: Stay small. }`,
    'Namespace /org { quota: { db: 9 }, roles: { viewer: [nobody] } }',
    'Namespace /org/a { approvals: 0, quota: { db: 2 }, rules: [/rules/small], roles: { editor: [a] } }',
    'Namespace /b { approvals: 0, quota: { db: 5 }, roles: { admin: [b], viewer: [a] } }',
    'Namespace /zoo { roles: { admin: [b] } }',
    ...RUNNERS,
    `Offer db { form: ${form}, engines: [{ script: /db, runners: runners }] }`,
    'Deployment /zoo/zebra { uses: db }',
  )
  t.is((await root('POST', 'apply', setUp)).status, 202)
  const ci = await withNewKey({ name: 'ci', teams: ['a'], readOnly: true })
  return { root, call, ci, ana: await person('ana'), ben: await person('ben', 'b') }
}

test('validation reports every violation, changes nothing and agrees with a real deploy', async t => {
  const { root, ana, ben, ci } = await start(t)
  const audited = async () => (await root('GET', 'audit?limit=1')).body.items
  const before = await audited()
  const deployments = [
    db('/org/a/one', { size: 'large', count: 'x', colour: 1, ...from('/org/a/two') }),
    db('/org/a/two', from('/org/a/one')),
    db('/org/a/three', from('/zoo/zebra')),
    { path: '/org/a/four', uses: 'nothing' },
    db('/b/seen'),
    db('/zoo/hidden'),
  ]
  const all = [
    'cycle',
    'form /org/a/one',
    'form /org/a/one',
    'order /org/a/four',
    'quota /org/a',
    'reference /org/a/three',
    'rights /b/seen',
    'rights /zoo/hidden',
    'rule /org/a/one',
  ]
  t.deepEqual(checksIn(await ana('POST', 'validate-dependencies', { deployments })), all)
  for (const ask of [root, ci])
    t.deepEqual(checksIn(await ask('POST', 'teams/a/validate', { deployments })), all)
  t.is((await ben('POST', 'teams/a/validate', { deployments })).status, 403)
  t.is((await root('POST', 'teams/typo/validate', { deployments })).status, 404)
  const lost = { deployments: [{ ...db('/org/a/one'), for: ['no-group'] }] }
  t.regex((await ana('POST', 'validate-dependencies', lost)).body.violations[0].message, /no-group/)

  const good = [db('/org/a/two', from('/org/a/one')), db('/org/a/one')]
  for (const [ask, route] of [
    [ana, 'validate-dependencies'],
    [ci, 'teams/a/validate'],
  ] as const)
    t.deepEqual((await ask('POST', route, { deployments: good })).body, {
      valid: true,
      violations: [],
      order: ['/org/a/one', '/org/a/two'],
    })
  t.like((await ci('POST', 'validate-dependencies', { deployments: good.slice(1) })).body.violations, [
    { check: 'rights' },
  ])
  t.deepEqual(await audited(), before)

  t.is((await ci('POST', 'deploy', db('/org/a/one'))).status, 403)
  t.is((await ana('POST', 'deploy', db('/b/seen'))).status, 403)
  for (const one of good.toReversed())
    t.like(await ana('POST', 'deploy', one), { status: 202, body: { kind: 'deploy' } })
  t.like((await ana('POST', 'deploy', db('/org/a/three'))).body, { code: 'KONOR_ENGINE_QUOTA' })
  t.like((await ana('GET', 'dependencies/graph')).body.edges, [{ from: '/org/a/two', to: '/org/a/one' }])
  t.deepEqual((await ben('GET', 'dependencies/graph')).body.nodes, [])
})

test('a team is returned with the roles and quotas that the caller may see', async t => {
  const { root, ana, ben } = await start(t)
  const [team] = (await ana('GET', 'teams')).body.items
  const roles = [
    { path: '/b', role: 'viewer' },
    { path: '/org/a', role: 'editor' },
  ]
  t.like(team, { name: 'a', members: ['ana'], status: { roles } })
  for (const route of ['teams/a', 'teams/a/quotas']) t.is((await ben('GET', route)).status, 404, route)
  t.is((await root('POST', 'apply', team)).status, 202)
  const pathsFor = async (ask: typeof root) =>
    (await ask('GET', 'teams/a/quotas')).body.items.map(({ path }: Record<string, string>) => path)
  t.deepEqual(await Promise.all([root, ana].map(pathsFor)), [['/org', '/org/a'], ['/org/a']])
  t.is((await root('GET', 'teams/typo/quotas')).status, 404)
})

test('an exempt key sees another team with only the roles and quotas of its own Namespaces', async t => {
  const { ben } = await start(t, { closesAccess: false })
  t.deepEqual((await ben('GET', 'teams/a')).body.status.roles, [{ path: '/b', role: 'viewer' }])
  t.deepEqual((await ben('GET', 'teams/a/quotas')).body.items, [])
})

test('a quota error names only the deployments that the caller may see, also for a read-only key', async t => {
  const { root, ci } = await start(t)
  await root('POST', 'apply', manifests('Namespace /org { quota: { db: 2 }, roles: { viewer: [nobody] } }'))
  await root('POST', 'deploy', db('/org/merger'))
  await root('POST', 'deploy', { ...db('/org/a/one'), upgrade: 'never' })
  t.like((await ci('GET', 'deployments/org/a/one')).body, { upgrade: 'never' })
  for (const route of ['diff', 'plan']) {
    const { body } = await ci('POST', route, manifests('Deployment /org/a/two { uses: db }'))
    t.regex(body.detail, /db 2 of 2 \(\/org\/a\/one and 1 more\)/)
  }
})

test('metrics show the deployments and quotas of the Namespaces that the caller may see', async t => {
  const { root, call } = await start(t)
  await root('POST', 'deploy', db('/org/a/deep/one'))
  const seriesFor = async (headers: Record<string, string>) =>
    (await (await call('/metrics', { headers })).text()).match(/^konor_namespace_.* [1-9]\d*$/gm) ?? []
  const all = (await seriesFor({})).map(line => line.replace(/,state="\w+"/, ''))
  t.deepEqual(all, [
    'konor_namespace_deployments{namespace="/org/a"} 1',
    'konor_namespace_deployments{namespace="/zoo"} 1',
    'konor_namespace_quota_limit{namespace="/b",of="db"} 5',
    'konor_namespace_quota_limit{namespace="/org",of="db"} 9',
    'konor_namespace_quota_limit{namespace="/org/a",of="db"} 2',
    'konor_namespace_quota_used{namespace="/org",of="db"} 1',
    'konor_namespace_quota_used{namespace="/org/a",of="db"} 1',
  ])
  const { key } = (await root('POST', 'keys', { name: 'monitor', teams: ['a'] })).body
  const visible = (await seriesFor({ 'x-api-key': key })).map(line => /namespace="(.*?)"/.exec(line)?.[1])
  t.deepEqual([...new Set(visible)], ['/org/a', '/b'])
})
