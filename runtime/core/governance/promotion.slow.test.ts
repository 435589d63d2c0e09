import test, { type ExecutionContext } from 'ava'
import { DENIED, type Member, outcome, twoTeams } from './two-teams.test.kit.ts'

const WAIT = { prefer: 'wait=30' }
const SECRET = 'zq-plain-secret'
const [STAGING, PROD, BANK] = ['/shop/staging', '/shop/prod', '/bank/prod']

async function environments(t: ExecutionContext) {
  const cluster = await twoTeams(t, [
    `ConfigSet ${STAGING} { entries: { limit: 2, color: blue, old: 1 } }`,
    `ConfigSet ${PROD} { entries: { limit: 1, color: blue, old: 1, own: true } }`,
    `Group staging { sets: [${STAGING}], policy: eventual }`,
    `Group prod { sets: [${PROD}], policy: eventual }`,
  ])
  const { root } = cluster
  return {
    ...cluster,
    change: async (path: string, edit: object) =>
      (await root.ask('PATCH', `config${path}/`, edit, WAIT)).body,
    entries: async (path: string) => {
      const { items } = (await root.ask('GET', `config${path}/?reveal=true`)).body
      return Object.fromEntries(items.map(({ key, value }: { key: string; value: unknown }) => [key, value]))
    },
  }
}

function promote({ ask }: Member, body: object, headers = {}) {
  return ask('POST', 'promotions', { from: STAGING, to: PROD, ...body }, { ...WAIT, ...headers })
}

async function preview({ ask }: Member, body: object) {
  return (await ask('POST', 'promotions/preview', { from: STAGING, to: PROD, ...body })).body
}

test('a promotion is one job whose history and audit entry name the origin', async t => {
  const { shop, root, entries } = await environments(t)
  const once = { 'idempotency-key': 'once' }
  const { digest } = await preview(shop.editor, { all: true })
  const job = (await promote(shop.editor, { all: true, digest }, once)).body
  t.is(job.state, 'succeeded')
  t.is((await promote(shop.editor, { all: true, digest }, once)).body.id, job.id)
  t.deepEqual(await entries(PROD), { limit: 2, color: 'blue', old: 1, own: true })
  t.is((await promote(shop.editor, { all: true })).body.state, 'succeeded')
  const promotedFrom = { path: STAGING, version: 1 }
  t.like((await root.ask('GET', `history${PROD}`)).body.items[0], { version: 2, promotedFrom })
  const audited = (await root.ask('GET', `audit?action=config.promote&resource=configset${PROD}`)).body.items
  t.like(audited[0].detail.sets[0], { promotedFrom })
})

test('a promotion by job copies the keys that the job set and removed, while they are still committed', async t => {
  const { root, change, entries } = await environments(t)
  const { id } = await change(STAGING, { set: { color: 'red' }, remove: ['old'] })
  t.is(outcome(await promote(root, { job: id })), 'ok')
  t.deepEqual(await entries(PROD), { limit: 1, color: 'red', own: true })
  const applied = await root.apply(`ConfigSet ${STAGING} { entries: { limit: 2, color: green } }`)
  t.like(await preview(root, { job: applied.body.id }), { changes: [{ key: 'color' }], unchanged: 0 })
  t.regex(
    (await promote(root, { job: id })).body.detail,
    /group staging does not run what job \w+ wrote to color/,
  )
})

test('a promotion skips a rolled-back value, and refuses keys on which the groups disagree', async t => {
  const { root, change } = await environments(t)
  await root.apply(`Group qa { sets: [${STAGING}], policy: eventual }`)
  await change(STAGING, { set: { limit: 9 } })
  await root.ask('POST', 'groups/qa/rollback', undefined, WAIT)
  t.regex(
    (await promote(root, { all: true })).body.detail,
    /different values for limit: group staging runs version 2, and group qa runs version 1/,
  )
  t.is(outcome(await promote(root, { keys: ['color'] })), 'ok')
  await root.ask('POST', 'groups/staging/rollback', undefined, WAIT)
  const { changes, warnings } = await preview(root, { keys: ['limit'] })
  t.deepEqual(changes, [{ key: 'limit', op: 'changed', before: 1, after: 2 }])
  t.regex(warnings[0], /changes limit, but it was rolled back/)
})

test('a promotion that cannot be made names the cause and changes nothing', async t => {
  const { root, change, entries } = await environments(t)
  await change('/shop/unused', { set: { limit: 3 } })
  const { digest } = await preview(root, { keys: ['limit'] })
  await change(STAGING, { set: { limit: 500 } })
  await root.apply(
    `Schema ${PROD} { schema: { properties: { limit: { maximum: 100 } } } }`,
    `Namespace ${PROD} { schema: ${PROD} }`,
  )
  for (const [body, cause] of [
    [{ from: '/shop/unused', all: true }, /no group uses it/],
    [{ from: '/shop/none', all: true }, /ConfigSet \/shop\/none not found/],
    [{ keys: ['limt'] }, /no committed value for limt/],
    [{ job: 'none' }, /comes from job none/],
    [{ keys: ['limit'], all: true }, /exactly one/],
    [{ to: STAGING, all: true }, /to itself/],
    [{ keys: ['limit'], digest }, /changed after the preview/],
    [{ keys: ['limit'] }, /100/],
  ] as const)
    t.regex((await promote(root, body)).body.detail, cause)
  t.is((await entries(PROD))['limit'], 1)
})

test('a sealed value is compared and resealed without its plaintext, for publishers of the source only', async t => {
  const { root, shop, nobody, change, entries } = await environments(t)
  await change(STAGING, { set: { password: SECRET }, seal: ['password'] })
  await change(PROD, { set: { password: SECRET } })
  const differing = async (sides: string) => {
    const { items } = (await shop.editor.ask('GET', `comparison?sides=${sides}&differing=true`)).body
    return items.map(({ key }: { key: string }) => key)
  }
  t.deepEqual(await differing(`${STAGING},${PROD}`), ['limit', 'own', 'password'])
  t.is(outcome(await promote(shop.editor, { keys: ['password'] })), DENIED)
  t.is(outcome(await promote(nobody, { to: '/mine', keys: ['limit'] })), DENIED)
  t.is(outcome(await promote(shop.publisher, { to: BANK, keys: ['limit'] })), DENIED)
  t.is(outcome(await promote(shop.publisher, { keys: ['password'] })), 'ok')
  t.like((await root.ask('GET', 'audit?action=config.reveal')).body.items, [
    { actor: 'key/shop-publisher', detail: { keys: ['password'] } },
  ])
  for (const sides of [`${STAGING},${PROD}`, 'group/staging,group/prod'])
    t.deepEqual(await differing(sides), ['limit', 'own'])
  await root.apply(
    `Schema /shop/strict { schema: { properties: { password: { enum: [a] } } } }`,
    'Namespace /shop/strict { schema: /shop/strict }',
  )
  const responses = [
    await promote(root, { to: '/shop/strict', keys: ['password'] }),
    await preview(root, { to: '/shop/next', all: true }),
    await promote(root, { to: BANK, all: true }),
    await root.ask('GET', `comparison?sides=${STAGING},${PROD}`),
  ]
  t.not(outcome(responses[0]), 'ok')
  t.false(JSON.stringify(responses).includes(SECRET))
  t.is((await entries(PROD))['password'], SECRET)
  await change(PROD, { set: { password: 'another' } })
  t.deepEqual(await differing(`${STAGING},${PROD}`), ['limit', 'own', 'password'])
})

test('evidence dates each value, not the latest revision, and omits a group that overrides it', async t => {
  const { root, change } = await environments(t)
  await change(STAGING, { set: { color: 'red' } })
  await root.apply(
    'ConfigSet /shop/qa { entries: { limit: 7 } }',
    `Group qa { sets: [${STAGING}, /shop/qa], policy: eventual }`,
  )
  const [second, first] = (await root.ask('GET', 'groups/staging/revisions')).body.items
  const [color, limit] = (await preview(root, { all: true })).evidence.items
  t.like(color, { keys: ['color'], groups: [{ group: 'qa' }, { group: 'staging', since: second.at }] })
  t.deepEqual(limit, {
    keys: ['limit'],
    groups: [{ group: 'staging', since: first.at, processes: 0, nodes: 0 }],
  })
})

test('where approvals are needed, a promotion is a request with evidence that its author cannot write', async t => {
  const { root, bank, key, change } = await environments(t)
  const author = await key('author', 'shop-editor', 'bank-editor')
  const once = { 'idempotency-key': 'once' }
  const { status, body } = await promote(author, { to: BANK, keys: ['limit'] }, once)
  t.deepEqual([status, body.state], [201, 'pending-review'])
  t.is((await promote(author, { to: BANK, keys: ['limit'] }, once)).body.id, body.id)
  const { evidence } = (await bank.publisher.ask('GET', `requests/${body.id}`)).body
  t.like(evidence, { from: { path: STAGING }, items: [{ keys: ['limit'], groups: [{ group: 'staging' }] }] })

  const changes = [{ path: BANK, set: { limit: 99 } }]
  t.is((await author.ask('POST', 'requests', { changes, evidence })).status, 400)
  const edited = (await promote(author, { to: BANK, keys: ['limit'] })).body.id
  t.like((await author.ask('PUT', `requests/${edited}`, { changes })).body, {
    id: edited,
    evidence: undefined,
  })

  const warnings = async () => (await bank.publisher.ask('GET', `requests/${body.id}/diff`)).body.warnings
  t.is(await warnings(), undefined)
  await change(STAGING, { set: { limit: 3 } })
  t.regex((await warnings())[0], /no longer runs the promoted value of limit/)
  for (const step of ['approve', 'publish'])
    t.is(outcome(await bank.publisher.ask('POST', `requests/${body.id}/${step}`)), 'ok')
  t.deepEqual((await root.ask('GET', `history${BANK}`)).body.items[0].promotedFrom, evidence.from)
  // The owners of the target see the change in the audit log, even without a role at the source.
  const [entry] = (await bank.admin.ask('GET', 'audit?action=request.publish')).body.items
  t.deepEqual(entry.detail.sets[0].promotedFrom, evidence.from)
})

test('evidence covers a map that merges deeply, and a value that is only in an override', async t => {
  const { root, change } = await environments(t)
  await root.apply(
    'ConfigSet /shop/base { entries: { pool: { min: 1 } } }',
    'ConfigSet /shop/qa { entries: { pool: { max: 5, idle: 2 } } }',
    'ConfigSet /shop/eu { entries: { zone: eu } }',
    'Group qa { sets: [/shop/base, /shop/qa], merge: deep, overrides: [{ where: { region: eu }, set: /shop/eu }], policy: eventual }',
  )
  await change('/shop/qa', { set: { pool: { max: 5 } } })
  const [second, first] = (await root.ask('GET', 'groups/qa/revisions')).body.items
  for (const [from, since] of [
    ['/shop/qa', second.at],
    ['/shop/eu', first.at],
  ])
    t.like((await preview(root, { from, all: true })).evidence.items[0], { groups: [{ group: 'qa', since }] })
  t.regex((await root.ask('GET', 'comparison?sides=group/qa')).body.warnings[0], /omits the overrides/)
})

test('a promotion warns about a value that no process ran for the soak time of the target', async t => {
  const { root } = await environments(t)
  t.is((await preview(root, { all: true })).warnings, undefined)
  // More than the soak time has passed since the commit, but staging has no process.
  await root.apply(
    `Group prod { sets: [${PROD}], policy: eventual, after: { groups: [staging], soak: 1ms } }`,
  )
  const warning = `the evidence does not show that limit from ${STAGING} ran for 1ms, the soak time of group prod`
  t.deepEqual((await preview(root, { all: true })).warnings, [warning])
  t.true((await promote(root, { all: true })).body.warnings.includes(warning))
})

test('a promotion warns about a value that a later layer hides, only in groups that the caller may read', async t => {
  const { root, shop } = await environments(t)
  const applied = await root.apply(
    'Namespace /other { approvals: 0, roles: { viewer: [others] } }',
    'ConfigSet /other/last { entries: { limit: 7 } }',
    `Group mixed { sets: [${PROD}, /other/last], policy: eventual }`,
  )
  t.is(outcome(applied), 'ok')
  const warnings = [`/other/last hides the change of limit in ${PROD} in group mixed`]
  t.deepEqual((await preview(root, { all: true })).warnings, warnings)
  t.like(await preview(shop.editor, { all: true }), { to: PROD, warnings: undefined })
  t.deepEqual((await promote(root, { all: true })).body.warnings, warnings)
})

test('a promotion copies a part of a map, and keeps the other keys of a target that merges deeply', async t => {
  const { root, change, entries } = await environments(t)
  await change(STAGING, { set: { db: { pool: 5, tls: { mode: 'on', ca: 'test' } } } })
  await change(PROD, { set: { db: { host: SECRET, pool: 1 } }, seal: ['db'] })
  t.notRegex(JSON.stringify(await preview(root, { keys: ['db.tls.mode'] })), new RegExp(SECRET))
  t.is(outcome(await promote(root, { keys: ['db.tls.mode'] })), 'ok')
  t.deepEqual((await entries(PROD)).db, { host: SECRET, pool: 1, tls: { mode: 'on' } })
  t.regex((await promote(root, { keys: ['db.other'] })).body.detail, /no committed value for db.other/)
  await root.apply(`Group prod { sets: [${PROD}], policy: eventual, merge: deep }`)
  t.is(outcome(await promote(root, { keys: ['db'] })), 'ok')
  t.deepEqual((await entries(PROD)).db, { host: SECRET, pool: 5, tls: { mode: 'on', ca: 'test' } })
})
