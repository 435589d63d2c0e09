import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { type Member, outcome, twoTeams } from '../../../governance/two-teams.test.kit.ts'

const schema = (more = ''): string =>
  `Schema /shop/rules { schema: { required: [limit], additionalProperties: false, properties: { limit: { minimum: 1 }, db: { required: [host, port], not: { required: [disk, bucket] }, properties: { port: { type: integer } }, ${more} } } } }`
const group = (fields: string): string => `Group shop { policy: eventual, ${fields} }`
const OVERRIDES = 'sets: [/common, /shop/base], overrides: [{ where: { region: eu }, set: /shop/eu }]'

function shop(t: ExecutionContext) {
  return twoTeams(t, [
    schema(),
    'Namespace /shop/base { schema: /shop/rules }',
    'Namespace /shop/eu { schema: /shop/rules }',
    'ConfigSet /common { entries: { foreign: 1 } }',
    'ConfigSet /shop/base { entries: { limit: 1, db: { host: main, port: 1, disk: a } } }',
    'ConfigSet /shop/eu { entries: { db: { host: eu } } }',
    group(`${OVERRIDES}, merge: deep`),
  ])
}

async function edit({ ask }: Member, path: string, set: object, more = {}) {
  return (await ask('PATCH', `config${path}/`, { set, ...more }, { prefer: 'wait=30' })).body
}

test('other layers supply required keys, and no view reports the partial layer', async t => {
  const { root } = await shop(t)
  t.like(await edit(root, '/shop/eu', { db: { host: 'b' } }), { state: 'succeeded', warnings: undefined })
  await edit(root, '/shop/base', {}, { seal: ['db'] })
  t.is((await root.ask('GET', 'config/shop/eu/')).body.warnings, undefined)
  t.is((await root.apply(schema('minProperties: 2'))).body.warnings, undefined)
  t.regex((await edit(root, '/shop/eu', { db: { port: 'x' } })).detail, /\/db\/port expected an integer/)
  t.regex((await root.apply(group(OVERRIDES))).body.detail, /group shop \(region=eu\) do not match/)
})

test('a change that makes the merged values invalid is refused', async t => {
  const { root } = await shop(t)
  const message = /^the merged values of group shop \(region=eu\) do not match schema \/shop\/rules: \/db /
  t.regex((await edit(root, '/shop/eu', { db: { bucket: 'b' } }, { seal: ['db'] })).detail, message)
  await edit(root, '/shop/base', { db: { host: 'main', port: 1 } })
  t.is((await edit(root, '/shop/eu', { db: { bucket: 'b' } })).state, 'succeeded')
  t.regex((await edit(root, '/shop/base', { db: { host: 'main', port: 1, disk: 'a' } })).detail, message)
})

test('an existing violation of the merged values warns, and blocks neither other keys nor an undo', async t => {
  const { root } = await shop(t)
  await edit(root, '/shop/eu', { db: { user: 'eu' } })
  const stricter = (await root.apply(schema('maxProperties: 3'))).body
  t.regex(stricter.warnings.join(), /existing values .*: group shop \(region=eu\) \(db\)/)
  const other = await edit(root, '/shop/base', { limit: 2 })
  t.is(other.state, 'succeeded')
  t.regex(other.warnings.join(), /merged values of group shop \(region=eu\) .* at most 3/)
  const { id } = await edit(root, '/shop/eu', { db: { host: 'eu' } })
  t.is(outcome(await root.ask('POST', `jobs/${id}/undo`, {})), 'ok')
})

test('a plain layer outside the schema may still replace a value, with a warning', async t => {
  const { root } = await shop(t)
  const { body } = await root.apply(
    'ConfigSet /last { entries: { limit: 0 } }',
    'Group plain { sets: [/shop/base, /last], policy: eventual }',
  )
  t.is(body.state, 'succeeded')
  t.regex(body.warnings.join(), /merged values of group plain .* \/limit/)
})

test('a refusal names nothing from a layer that the caller may not read', async t => {
  const { root, shop: team } = await shop(t)
  await root.apply(
    'Namespace /vault { approvals: 0, roles: { viewer: [keepers] } }',
    'ConfigSet /vault/last { entries: { db: { user: hidden } } }',
    'Group vault { sets: [/shop/base, /vault/last], merge: deep, policy: eventual }',
    schema('maxProperties: 4'),
  )
  const { detail } = await edit(team.editor, '/shop/base', {
    db: { host: 'a', port: 1, disk: 'a', tls: true },
  })
  t.is(detail, 'the merged values of a group that you cannot view do not match their schema')
})

test('a schema reveals nothing about a sealed value to a caller who may not reveal it', async t => {
  const { root, shop: team, withNewKey } = await shop(t)
  const secret = { host: 'main', port: 1, password: 'hunter2' }
  await edit(root, '/shop/base', { db: secret }, { seal: ['db'] })
  const guess = (pattern: string): string => `patternProperties: { password: { pattern: "${pattern}" } }`
  const readOnly = await withNewKey({ name: 'ci', teams: ['shop-publisher'], readOnly: true })
  const { value: db } = (await root.ask('GET', 'config/shop/base/db')).body
  const edited = `ConfigSet /shop/base { entries: ${JSON.stringify({ db, limit: 2 })} }`
  for (const more of [[], [edited]])
    for (const pattern of ['^h', '^x']) {
      const { status, body } = await readOnly('POST', 'diff', manifests(schema(guess(pattern)), ...more))
      t.like({ status, ...body }, { status: 200, warnings: undefined }, pattern)
    }

  await root.apply(
    'Namespace /vault { approvals: 0, roles: { viewer: [shop-admin] } }',
    'ConfigSet /vault/db { entries: {} }',
    'Group both@/shop { sets: [/shop/base, /vault/db], merge: deep, policy: eventual }',
  )
  await edit(root, '/vault/db', { db: { password: 'other' } }, { seal: ['db'] })
  const stricter = await team.admin.apply(schema(guess('^h')))
  t.like(stricter.body, { state: 'succeeded', warnings: undefined })
  t.like(await edit(team.admin, '/shop/base', { limit: 3 }), { state: 'succeeded', warnings: undefined })
  t.regex((await edit(root, '/shop/base', { limit: 4 })).warnings.join(), /group both/)
})

test('the group of another team does not block a write', async t => {
  const { root, shop: team } = await shop(t)
  const { body } = await root.apply(
    'Schema /other/rules { schema: { properties: { limit: { const: 1 } } } }',
    'Namespace /other { approvals: 0, schema: /other/rules, roles: { admin: [other] } }',
    'ConfigSet /other/own { entries: { theme: { $flag: { state: ENABLED, variants: { a: true }, defaultVariant: a } } } }',
    'ConfigSet /shop/free { entries: {} }',
    'Group pinned@/other { sets: [/other/own, /shop/base, /shop/free], merge: deep, policy: eventual }',
    'Group partial@/other { sets: [/shop/eu], policy: eventual }',
  )
  t.is(body.state, 'succeeded', body.detail)
  for (const [path, set] of [
    ['/shop/base', { limit: 2 }],
    ['/shop/eu', { db: { host: 'b' } }],
    ['/shop/free', { theme: 'dark' }],
  ] as const) {
    const { state, detail } = await edit(team.publisher, path, set)
    t.is(state, 'succeeded', detail)
  }
})

test('groups that differ only in unrelated layers count once, and large layers are limited', async t => {
  const ids = [...Array.from({ length: 10 }).keys()]
  const { root } = await twoTeams(t, [
    'Schema /shop/rules { schema: { properties: { limit: { minimum: 1 } } } }',
    'Namespace /shop/base { schema: /shop/rules }',
    `ConfigSet /shop/base { entries: { text: ${'x'.repeat(1024 * 1024)} } }`,
    ...ids.map(id => `ConfigSet /own/s${id} { entries: { name: ${id} } }`),
    ...ids.map(id => `Group g${id} { sets: [/own/s${id}, /shop/base], policy: eventual }`),
  ])
  t.like(await edit(root, '/shop/base', { limit: 1 }), { state: 'succeeded', warnings: undefined })
  t.regex((await edit(root, '/shop/base', { name: 1 })).warnings.join(), /only the first 8 combinations/)
})

test('the group of another team does not make a promotion merge', async t => {
  const { root } = await twoTeams(t, [
    'Namespace /other { approvals: 0 }',
    'ConfigSet /shop/test { entries: { db: { host: new } } }',
    'ConfigSet /shop/prod { entries: { db: { host: old, port: 1 } } }',
    'Group test { sets: [/shop/test], policy: eventual }',
    'Group prod { sets: [/shop/prod], policy: eventual }',
    'Group deep@/other { sets: [/shop/prod], merge: deep, policy: eventual }',
  ])
  await root.ask(
    'POST',
    'promotions',
    { from: '/shop/test', to: '/shop/prod', keys: ['db'] },
    { prefer: 'wait=30' },
  )
  t.deepEqual((await root.ask('GET', 'config/shop/prod/db')).body.value, { host: 'new' })
})

test('an undo restores a partial layer together with the deep merge', async t => {
  const { root } = await shop(t)
  const { body } = await root.apply(
    'ConfigSet /shop/eu { entries: { db: { host: eu, port: 1 } } }',
    group(OVERRIDES),
  )
  const undone = await root.ask('POST', `jobs/${body.id}/undo`, {})
  t.is(outcome(undone), 'ok', undone.body.detail)
})

test('a shared layer counts as the changed groups run it, although another group runs its head', async t => {
  const { root } = await shop(t)
  await root.apply('Group other { sets: [/shop/base], policy: eventual }')
  await edit(root, '/shop/base', { db: { host: 'main', port: 1 } })
  const back = await root.ask('POST', 'groups/shop/rollback', {}, { prefer: 'wait=30' })
  t.is(back.body.state, 'succeeded')
  t.regex((await edit(root, '/shop/eu', { db: { bucket: 'b' } })).detail, /^the merged values of group shop /)
})

test('a new group is validated with the head of a shared layer, beside a changed group that was rolled back', async t => {
  const { root } = await shop(t)
  await edit(root, '/shop/base', { db: { host: 'main', port: 1 } })
  await root.apply('Group other { sets: [/shop/base], policy: eventual }')
  await edit(root, '/shop/base', { db: { host: 'main', port: 1, disk: 'b' } })
  await root.ask('POST', 'groups/shop/rollback', {}, { prefer: 'wait=30' })
  const { body } = await root.apply(
    'ConfigSet /shop/eu { entries: { db: { host: west } } }',
    'ConfigSet /shop/new { entries: { db: { bucket: b } } }',
    'Group fresh { sets: [/shop/base, /shop/new], merge: deep, policy: eventual }',
  )
  t.regex(String(body.detail), /^the merged values of group fresh /)
})
