import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'
import { DENIED, NEEDS_REQUEST, outcome, scriptOffer, twoTeams } from './two-teams.test.kit.ts'

const RUNNERS = ['shop', 'bank', 'open'].flatMap(team => [
  `ConfigSet /${team}/runners { entries: {} }`,
  `Group ${team}-runners { sets: [/${team}/runners], policy: eventual }`,
])

test('a document may reference only what its author can access, in apply, diff and change requests', async t => {
  const owned = 'owner: shop-admin'
  const { shop } = await twoTeams(t, [
    ...RUNNERS,
    'Rule /bank/rule { expression: "false", message: words-of-the-bank }',
    'Schema /bank/schema { schema: { required: [words-of-the-bank] } }',
    'Policy careful@/bank { uses: gradual }',
    scriptOffer('cache', 'runners: shop-runners', owned),
  ])
  for (const line of [
    scriptOffer('cache', 'runners: bank-runners', owned),
    scriptOffer('cache', 'runners: open-runners', owned),
    scriptOffer('cache', 'runners: shop-runners', `${owned}, upgrade: { policy: careful }`),
    'Namespace /shop/lab { rules: [/bank/rule] }',
    'Namespace /shop/lab { rules: [/bank/no-such-rule] }',
    'Namespace /shop/lab { schema: { "": /bank/schema } }',
    'Group web { sets: [/shop/lab], policy: careful }',
    'Group web@/shop { sets: [/shop/lab, /bank/runners], policy: eventual }',
    'Policy own@/shop { uses: canary, with: { then: careful } }',
  ]) {
    const lines = [
      line,
      'ConfigSet /shop/lab { entries: { a: 1 } }',
      'Deployment /shop/lab/c { uses: cache }',
    ]
    for (const answer of [
      await shop.admin.apply(...lines),
      await shop.admin.ask('POST', 'diff', manifests(...lines)),
    ]) {
      t.is(outcome(answer), DENIED, line)
      t.notRegex(JSON.stringify(answer.body), /words-of-the-bank/)
    }
  }
  const { id } = (await shop.editor.propose('Group web@/shop { sets: [/shop/runners], policy: careful }'))
    .body
  await shop.publisher.ask('POST', `requests/${id}/approve`, {})
  t.is(outcome(await shop.admin.ask('POST', `requests/${id}/publish`, { breakGlass: 'now' })), DENIED)
})

test("a reference that an operator added survives the team's edits to the document", async t => {
  const offer = (about: string) =>
    scriptOffer('cache', 'runners: open-runners', `owner: shop-editor, about: ${about}`)
  const { shop } = await twoTeams(t, [...RUNNERS, offer('old')])
  t.is(outcome(await shop.editor.apply(offer('new'))), 'ok')
})

test('publishers of the owning Namespace govern its documents, and exports keep the owner', async t => {
  const { root, shop, bank, nobody } = await twoTeams(t, [
    ...RUNNERS,
    'Namespace /common { approvals: 0, roles: { publisher: [everyone] } }',
    'ConfigSet /common { entries: {} }',
  ])
  for (const [route, line, changed] of [
    ['groups/web', 'Group web@/shop { sets: [/common], policy: eventual }', ['eventual', 'strong']],
    ['policies/slow', 'Policy slow@/shop { uses: gradual }', ['gradual', 'canary']],
    ['checks/well', 'Check well@/shop { all: [{ metric: errors, max: 1 }] }', ['max: 1', 'max: 2']],
    ['offers/cache', scriptOffer('cache@/shop', 'runners: shop-runners', 'about: old'), ['old', 'new']],
  ] as const) {
    t.is(outcome(await shop.editor.apply(line)), DENIED, line)
    t.is(outcome(await shop.publisher.apply(line)), 'ok', line)
    const edited = line.replace(changed[0], changed[1])
    for (const other of [nobody, bank.admin]) {
      for (const theirs of [edited, edited.replace('@/shop', ''), edited.replace('@/shop', '@/bank')])
        t.is(outcome(await other.apply(theirs)), DENIED, theirs)
      t.is(outcome(await other.ask('DELETE', route)), DENIED, route)
    }
    t.is(outcome(await shop.publisher.apply(edited.replace('@/shop', '@/bank'))), DENIED, line)
    t.is(outcome(await shop.publisher.apply(edited)), 'ok', edited)
    const { body: shown } = await shop.publisher.ask('GET', route)
    t.is(shown.namespace, '/shop')
    if (!route.startsWith('offers'))
      t.false((await root.ask('POST', 'diff', JSON.stringify(shown))).body.changed, route)
  }
  t.is(outcome(await nobody.ask('POST', 'groups/web/rollout/pause', {})), DENIED)
  t.is(outcome(await root.ask('DELETE', 'namespaces/%2Fshop?force=true')), 'KONOR_ENGINE_IN_USE')
  t.regex((await root.apply('Policy lost@/nowhere { uses: gradual }')).body.detail, /namespace\/nowhere/)
})

test('the approvals of an owning Namespace cover its documents', async t => {
  const offer = scriptOffer('db@/bank', 'runners: bank-runners')
  const { bank } = await twoTeams(t, [...RUNNERS, 'Policy careful@/bank { uses: gradual }'])
  for (const line of ['Policy careful@/bank { uses: eventual }', offer]) {
    t.is(outcome(await bank.publisher.apply(line)), NEEDS_REQUEST)
    const { id } = (await bank.editor.propose(line)).body
    await bank.publisher.ask('POST', `requests/${id}/approve`, {})
    t.is((await bank.publisher.ask('POST', `requests/${id}/publish`, {})).body.state, 'published', line)
  }
})

const UNOWNED_POLICY = [
  ...RUNNERS,
  'Policy waves { uses: gradual }',
  scriptOffer('db', 'runners: bank-runners', 'owner: bank-admin, upgrade: { policy: waves }'),
]

test('an unowned policy belongs to the groups and offers that use it, or else to the operators', async t => {
  const { root, shop } = await twoTeams(t, UNOWNED_POLICY)
  t.is(outcome(await shop.admin.apply('Policy waves { uses: gradual, with: { bake: 1s } }')), DENIED)
  t.is(outcome(await shop.admin.apply('Policy spare { uses: gradual }')), DENIED)
  t.is(outcome(await root.apply('Policy spare { uses: gradual }')), 'ok')
})

test('among exempt keys, an unowned policy that nothing uses belongs to its author', async t => {
  const { shop, nobody } = await twoTeams(t, UNOWNED_POLICY, { closesAccess: false })
  t.is(outcome(await shop.admin.apply('Policy waves { uses: gradual, with: { bake: 1s } }')), DENIED)
  t.is(outcome(await shop.editor.apply('Policy spare { uses: gradual }')), 'ok')
  t.is(outcome(await nobody.apply('Policy spare { uses: gradual }')), 'ok')
  t.is(outcome(await nobody.apply('Policy spare { uses: eventual }')), DENIED)
  t.is(outcome(await nobody.ask('DELETE', 'policies/spare')), DENIED)
  t.is(outcome(await shop.editor.ask('DELETE', 'policies/spare')), 'ok')
})

test("a deployment's outputs reach a protected group only from a path with the same approvals", async t => {
  const { key } = await twoTeams(t, [
    ...RUNNERS,
    'ConfigSet /bank/app { entries: {} }',
    'Group ledger { sets: [/bank/app], policy: eventual }',
    scriptOffer('cache', 'runners: shop-runners'),
  ])
  const both = await key('both', 'shop-publisher', 'bank-publisher')
  const order = (path: string) =>
    both.ask('POST', 'apply', manifests(`Deployment ${path} { uses: cache, for: [ledger] }`))
  t.is(outcome(await order('/shop/cache')), NEEDS_REQUEST)
  t.is(outcome(await order('/bank/cache')), 'ok')
})

test('an owned Source can declare only documents of its Namespace', async t => {
  const folder = join(tempDir(t), 'shop')
  mkdirSync(folder)
  const files = {
    own: 'Policy slow@/shop { uses: gradual }',
    adopted: 'Policy careful@/bank { uses: gradual }',
    stolen: 'Policy spare@/shop { uses: eventual }',
    team: 'Team bank-admin { members: [shop-admin] }',
    rule: 'Rule /bank/rule { expression: "true", message: m }',
  }
  for (const [name, line] of Object.entries(files))
    writeFileSync(join(folder, `${name}.yaml`), manifests(line))
  const source = (spec: string) => `Source git@/shop { url: ${folder}, ${spec} }`
  const { root, shop } = await twoTeams(t, [files.adopted, 'Policy spare { uses: gradual }', source('')])
  const { status } = (await root.ask('POST', 'sources/git/sync', {})).body.source
  t.deepEqual(status.documents, [{ address: 'policy/slow', file: 'own.yaml' }])
  t.is(status.problems.length, 4)
  t.is(outcome(await shop.admin.apply(source('interval: 5m'))), 'ok')
  t.is(outcome(await shop.publisher.apply(source('interval: 6m'))), DENIED)
  t.is(outcome(await shop.admin.apply(source('path: other'))), DENIED)
  t.is(outcome(await shop.admin.apply(source('').replace('@/shop', ''))), DENIED)
})

test('strict access restricts everything outside a Namespace to operators', async t => {
  const access = { strict: true, operators: 'ops' }
  const { shop, key, withNewKey } = await twoTeams(t, RUNNERS, { access })
  const operator = await key('olga', 'ops')
  for (const line of [
    'ConfigSet /open/runners { entries: { a: 1 } }',
    'Group web { sets: [/open/runners], policy: eventual }',
    'Policy spare { uses: gradual }',
    'Namespace /new {}',
  ]) {
    t.is(outcome(await shop.admin.apply(line)), DENIED, line)
    t.is(outcome(await operator.apply(line)), 'ok', line)
  }
  t.is(outcome(await shop.admin.apply('Group safe { sets: [/shop/runners], policy: guarded-strict }')), 'ok')
  t.is(outcome(await shop.admin.ask('GET', 'config/open/runners/')), DENIED)
  t.is(outcome(await shop.admin.ask('POST', 'tokens', { group: 'open-runners' })), DENIED)
  t.is(outcome(await shop.admin.apply('Group own { sets: [/shop/runners], policy: eventual }')), 'ok')
  t.is(outcome(await operator.ask('POST', 'keys', { name: 'new' })), 'ok')
  const dashboard = await withNewKey({ name: 'dashboard', teams: ['ops'], readOnly: true })
  t.not(outcome(await dashboard('POST', 'keys', { name: 'newer' })), 'ok')
})

for (const preset of ['guarded', 'guarded-strict'])
  test(`a Policy may be named ${preset}, unless that replaces the built-in policy for another team`, async t => {
    const { root, shop, bank } = await twoTeams(t, [
      ...RUNNERS,
      `Policy next@/bank { uses: canary, with: { then: ${preset} } }`,
    ])
    const own = `Policy ${preset}@/shop { uses: eventual }`
    const group = (team: string, policy: string) =>
      `Group ${team}-runners { sets: [/${team}/runners], policy: ${policy} }`
    t.is(outcome(await shop.admin.apply(own)), DENIED)
    t.is(outcome(await root.apply('Policy next@/bank { uses: strong }', group('bank', preset))), 'ok')
    for (const line of [own, `Policy ${preset} { uses: eventual }`])
      t.is(outcome(await shop.admin.apply(line)), DENIED)

    t.is(outcome(await root.apply(group('bank', 'gradual'))), 'ok')
    t.is(outcome(await shop.admin.apply(own, group('shop', preset))), 'ok')
    t.like((await shop.admin.ask('GET', `policies/${preset}`)).body, { uses: 'eventual', builtIn: false })
    t.is(outcome(await bank.admin.apply(group('bank', preset))), DENIED)
    t.is(outcome(await root.ask('DELETE', `policies/${preset}`)), 'KONOR_ENGINE_IN_USE')

    const offer = scriptOffer('cache', 'runners: shop-runners', `upgrade: { policy: ${preset} }`)
    t.is(
      outcome(await root.apply(`Policy ${preset}@/shop { uses: gradual }`, group('shop', 'strong'), offer)),
      'ok',
    )
    t.is(outcome(await root.ask('DELETE', `policies/${preset}`)), 'KONOR_ENGINE_IN_USE')
  })
