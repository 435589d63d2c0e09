import test from 'ava'
import { type ApiCall, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'

const document = (kind: string, metadata: object, spec: object): string =>
  `---\n${JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })}\n`
const set = (path: string, entries: object): string => document('ConfigSet', { path }, { entries })
const group = (name: string, ...sets: string[]): string =>
  document('Group', { name }, { sets, policy: 'eventual' })

const BASE = set('/base', { db: { url: 'base-url', user: 'keeper', pool: { min: 1, max: 9 } } })

async function edit(ask: ApiCall, path: string, entries: object): Promise<readonly string[]> {
  const { status, body } = await ask('PATCH', `config${path}/`, { set: entries })
  if (status >= 300) throw new Error(JSON.stringify(body))
  return body.warnings ?? []
}

test('diff and apply name the keys that a later layer hides, once for all groups and without values', async t => {
  const { root } = await startTestCentral(t)
  const manifests =
    BASE +
    set('/prod', { db: { url: 'prod-url', pool: { max: 20 } } }) +
    group('a', '/base', '/prod') +
    group('b', '/base', '/prod')
  for (const route of ['diff', 'apply']) {
    const { warnings } = (await root('POST', route, manifests)).body
    t.is(warnings.length, 1)
    t.regex(
      warnings[0],
      /^db in \/prod replaces the whole map from \/base, .* receive db.user, db.pool.min\. /,
    )
    t.notRegex(warnings[0], /keeper|-url/)
  }
  t.deepEqual(await edit(root, '/prod', { unrelated: 1 }), [])
  t.regex((await edit(root, '/prod', { db: 'off' })).join(), /db.url, db.user, db.pool\./)
  t.regex((await edit(root, '/base', { db: { user: 'other' } })).join(), /does not receive db.user\./)
  t.deepEqual(await edit(root, '/prod', { db: { user: 'prod' } }), [])
})

test('a dotted key that conflicts with a map is reported, across layers and within one', async t => {
  const { root } = await startTestCentral(t)
  await root('POST', 'apply', BASE + set('/prod', { a: 1 }) + group('a', '/base', '/prod'))
  t.regex((await edit(root, '/prod', { 'db.url': 'x' })).join(), /^db.url in \/prod .* the map db in \/base/)
  t.deepEqual(await edit(root, '/prod', { 'a.b': 1 }), [])
  t.is((await edit(root, '/unused', { 'a.b': { c: 1 }, 'a.b.c': 2 })).length, 1)
})

test('a layer that the caller may not read causes no warning', async t => {
  const { root, person } = await startTestCentral(t)
  const ana = await person('ana')
  const namespaces =
    document('Namespace', { path: '/base' }, { approvals: 0, roles: { admin: ['owners'] } }) +
    document('Namespace', { path: '/prod' }, { approvals: 0, roles: { editor: ['everyone'] } }) +
    document('Team', { name: 'owners' }, { members: ['bo'] })
  const applied = await root(
    'POST',
    'apply',
    BASE + set('/prod', { a: 1 }) + group('a', '/base', '/prod') + namespaces,
  )
  t.true(applied.status < 300, JSON.stringify(applied.body))
  t.deepEqual(await edit(ana, '/prod', { db: 'x', 'db.user': 'y' }), [])
  t.regex((await edit(root, '/prod', { db: { url: 'z' } })).join(), /db.pool/)
})

const overridden = (merge?: string): string =>
  document(
    'Group',
    { name: 'a' },
    { sets: ['/base'], policy: 'eventual', merge, overrides: [{ where: { region: 'eu' }, set: '/eu' }] },
  )

test('a change that an override hides is named by every write, also inside a merged map', async t => {
  const { root } = await startTestCentral(t)
  const sets =
    set('/base', { on: true, db: { host: 'a', port: 1 } }) + set('/eu', { on: true, db: { host: 'eu' } })
  t.is(
    (await root('POST', 'apply', sets + overridden('deep'), { prefer: 'wait=30' })).body.warnings,
    undefined,
  )
  const hides = (keys: string) => [
    `/eu hides the change of ${keys} in /base on the nodes with region=eu in group a`,
  ]
  const changes = [{ path: '/base', set: { on: false } }]
  const { id } = (await root('POST', 'requests', { changes })).body
  t.deepEqual((await root('GET', `requests/${id}/diff`)).body.warnings, hides('on'))
  const wait = { prefer: 'wait=30' }
  t.deepEqual((await root('POST', 'import', { changes }, wait)).body.warnings, hides('on'))
  const warned = async (body: object) => (await root('PATCH', 'config/base/', body, wait)).body.warnings
  t.is(await warned({ set: { on: true, db: { host: 'a', port: 2 } } }), undefined)
  t.deepEqual(await warned({ set: { db: { host: 'b', port: 3 } } }), hides('db.host'))
  t.deepEqual(await warned({ remove: ['on'] }), [
    ...hides('on'),
    'on disappears from a (without overrides): no other layer sets it',
  ])
  t.deepEqual(await warned({ set: { db: { host: 'c', port: 3 } }, seal: ['db'] }), hides('db'))
})

test('a value that cuts off a map gets no advice to merge, and a sealed map does not reveal its keys', async t => {
  const { root } = await startTestCentral(t)
  await root('POST', 'apply', BASE + set('/eu', { a: 1 }) + overridden('deep'), { prefer: 'wait=30' })
  const [warning = ''] = await edit(root, '/eu', { db: { pool: null } })
  t.regex(warning, /not a map, so group a does not receive db.pool.min, db.pool.max\. To keep/)
  await root('PATCH', 'config/base/', { seal: ['db'] }, { prefer: 'wait=30' })
  const { warnings } = (await root('POST', 'diff', set('/eu', { db: { url: 'x' } }) + overridden())).body
  t.regex(warnings.join(), /does not receive some of its keys\. Set merge: deep/)
})

test('an apply names the ConfigSets that it prunes', async t => {
  const { root } = await startTestCentral(t)
  const kept = set('/p/a', { a: 1 }) + set('/p/b', { a: 1 })
  await root('POST', 'apply', kept + set('/p/c', { a: 1 }))
  t.deepEqual((await root('POST', 'apply?prune=/p', kept)).body.warnings, ['prune deletes ConfigSet /p/c'])
})
