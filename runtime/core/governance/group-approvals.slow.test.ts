import test from 'ava'
import { DENIED, type Member, NEEDS_REQUEST, outcome, rolesOf, twoTeams } from './two-teams.test.kit.ts'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'

const LEDGER = [
  'ConfigSet /common { entries: { region: eu } }',
  'ConfigSet /scratch { entries: { limit: 999 } }',
  'ConfigSet /bank/app { entries: { limit: 100 } }',
  'Policy careful { uses: gradual, with: { waves: [1, 100%], bake: 1s } }',
  'Group ledger { sets: [/common, /bank/app], policy: careful }',
]

/** Gives the bank roles at paths that need no approvals of their own. */
const unprotected = (...paths: readonly string[]): string[] =>
  paths.map(path => `Namespace ${path} { approvals: 0, ${rolesOf('bank')} }`)

const step = (who: Member, id: string, name: string, body = {}) =>
  who.ask('POST', `requests/${id}/${name}`, body, { prefer: 'wait=30' })

test('every change to what a protected group runs must go through a change request', async t => {
  const { bank } = await twoTeams(t, [...LEDGER, ...unprotected('/common', '/scratch')])
  for (const line of [
    'ConfigSet /common { entries: { region: us } }',
    'Policy careful { uses: gradual, with: { waves: [100%], bake: 1s } }',
    'Group ledger { sets: [/common, /bank/app, /scratch], policy: careful }',
    'Group ledger { sets: [/common, /bank/app, /scratch], policy: eventual }',
    'Group ledger { sets: [/common, /bank/app, /scratch], policy: eventual, nodes: { role: core }, nodesOf: /bank }',
    'Group ledger { sets: [/scratch], policy: eventual }',
    'Group copy { sets: [/bank/app, /scratch], policy: eventual }',
  ]) {
    t.is(outcome(await bank.publisher.apply(line)), NEEDS_REQUEST, line)
    const { body: request } = await bank.editor.propose(line)
    t.like(request, { state: 'pending-review', needed: 1, affects: ['/bank'] }, line)
    t.is((await step(bank.publisher, request.id, 'approve')).body.state, 'approved', line)
    const { body: published } = await step(bank.publisher, request.id, 'publish')
    t.is(published.state, 'published', `${line}: ${published.detail}`)
    // CI pipelines reapply unchanged manifests.
    t.is(outcome(await bank.publisher.apply(line)), 'ok', line)
  }
})

test("a shared layer requires approval from each protected group's Namespace, with no override", async t => {
  const { shop, bank } = await twoTeams(t, [
    ...LEDGER,
    'ConfigSet /shop/base { entries: { a: 1 } }',
    'Group cards { sets: [/shop/base, /bank/app], policy: eventual }',
  ])
  const change = 'ConfigSet /shop/base { entries: { a: 2 } }'
  t.is(outcome(await shop.admin.apply(change)), NEEDS_REQUEST)
  t.is(outcome(await shop.admin.ask('DELETE', 'config/shop/base/?force=true')), NEEDS_REQUEST)
  const { id } = (await shop.editor.propose(change)).body
  t.is(outcome(await step(shop.admin, id, 'publish', { breakGlass: 'now' })), DENIED)
  t.is((await step(shop.publisher, id, 'approve')).body.state, 'pending-review')
  t.is((await step(bank.publisher, id, 'approve')).body.state, 'approved')
  t.is((await step(shop.publisher, id, 'publish')).body.state, 'published')
  t.is(
    outcome(await shop.admin.ask('POST', 'admin/rollback', { namespace: '/shop/base', version: 1 })),
    NEEDS_REQUEST,
  )
})

test('a change request cannot be published if a Namespace started to require approvals after review', async t => {
  const { root, shop } = await twoTeams(t, [
    'Namespace /cards { approvals: 0 }',
    'ConfigSet /shop/base { entries: { a: 1 } }',
    'ConfigSet /cards { entries: {} }',
    'Group cards { sets: [/shop/base, /cards], policy: eventual }',
  ])
  const { id, state } = (await shop.editor.propose('ConfigSet /shop/base { entries: { a: 2 } }')).body
  t.is(state, 'approved')
  await root.apply('Namespace /cards { approvals: 1 }')
  t.is(outcome(await step(shop.publisher, id, 'publish')), NEEDS_REQUEST)
})

test('a change to a policy makes the open requests for it stale', async t => {
  const { root, bank } = await twoTeams(t, LEDGER)
  const { id } = (await bank.editor.propose('Policy careful { uses: eventual }')).body
  await root.apply('Policy careful { uses: strong }')
  t.is((await bank.editor.ask('GET', `requests/${id}`)).body.state, 'stale')
})

test('only an operator lowers approvals, at a Namespace or below it', async t => {
  const { root, bank } = await twoTeams(t, ['Namespace /bank/vault { approvals: 2, rollback: approval }'])
  for (const line of [
    'Namespace /bank/app { approvals: 0 }',
    'Namespace /bank/vault/a { inherit: false, roles: { admin: [bank-admin] } }',
    'Namespace /bank/vault { approvals: 2 }',
    'Namespace /bank { approvals: 0, roles: { admin: [bank-admin] } }',
  ])
    t.is(outcome(await bank.admin.apply(line)), DENIED, line)
  t.is(outcome(await bank.admin.ask('DELETE', 'namespaces/%2Fbank%2Fvault')), DENIED)
  t.is(outcome(await bank.admin.apply('Namespace /bank/app { approvals: 2 }')), 'ok')
  t.is(outcome(await root.apply('Namespace /bank/lab { approvals: 0 }')), 'ok')
})

test('only an operator deletes a Check of a Namespace with approvals, and the error explains that', async t => {
  const { root, bank } = await twoTeams(t, ['Check spare@/bank { all: [{ metric: errors, max: 1 }] }'])
  const refused = await bank.admin.ask('DELETE', 'checks/spare')
  t.is(outcome(refused), NEEDS_REQUEST)
  t.regex(refused.body.detail, /so ask an operator$/)
  t.is(outcome(await root.ask('DELETE', 'checks/spare')), 'ok')
})

test('an undo skips a protected group whose removed layer has changed, restores the others, and fails', async t => {
  const groups = (more: (name: string) => string): string[] =>
    ['ledger', 'cards'].map(name => `Group ${name} { sets: [/bank/app${more(name)}], policy: eventual }`)
  const { bank } = await twoTeams(t, [
    ...['/bank/app', '/ledger', '/cards'].map(path => `ConfigSet ${path} { entries: { limit: 1 } }`),
    ...groups(name => `, /${name}`),
    ...unprotected('/ledger', '/cards'),
  ])
  const { ask } = bank.publisher
  const wait = { prefer: 'wait=30' }
  const limitOf = async (name: string): Promise<unknown> =>
    (await ask('GET', `groups/${name}/effective`)).body.entries.limit
  const { id } = (
    await bank.editor.propose('ConfigSet /bank/app { entries: { limit: 2 } }', ...groups(() => ''))
  ).body
  await step(bank.publisher, id, 'approve')
  const { job } = (await step(bank.publisher, id, 'publish')).body
  t.is(outcome(await bank.publisher.apply('ConfigSet /ledger { entries: { limit: 999 } }')), 'ok')
  for (const attempt of ['first', 'repeated']) {
    const { body } = await ask('POST', `jobs/${job}/undo`, {}, wait)
    t.is(body.state, 'failed', JSON.stringify(body))
    t.regex(body.reason, /konor rollout undo ledger --to 1/)
    t.deepEqual([await limitOf('ledger'), await limitOf('cards')], [2, 1], attempt)
  }
  await ask('POST', 'groups/ledger/rollback', { to: 1 }, wait)
  t.is(await limitOf('ledger'), 1)
})

test('a plan and a version conflict name no group of another team', async t => {
  const { root, shop } = await twoTeams(
    t,
    [
      'Namespace /lab { approvals: 0 }',
      'ConfigSet /shop/base { entries: { a: 1 } }',
      'Group unlisted@/lab { sets: [/shop/base], policy: eventual }',
      'Group web { sets: [/shop/base], policy: eventual, after: { groups: [unlisted] } }',
    ],
    { access: { strict: true, operators: 'ops' } },
  )
  const change = 'ConfigSet /shop/base { entries: { a: 2 } }'
  const plan = await shop.admin.ask('POST', 'plan', manifests(change))
  t.like(plan.body.plan.steps, [{ target: 'group/web' }])
  await root.apply(change)
  await root.ask('POST', 'groups/unlisted/rollback', {}, { prefer: 'wait=30' })
  const conflict = await shop.admin.ask('PATCH', 'config/shop/base/', { set: { b: 1 } })
  t.is(outcome(conflict), 'KONOR_ENGINE_VERSIONS_DIFFER')
  const draft = await shop.admin.ask('POST', 'requests', { changes: [{ path: '/shop/base', set: { b: 1 } }] })
  t.notRegex(JSON.stringify([plan, conflict, draft]), /unlisted/)
})
