import test, { type ExecutionContext } from 'ava'
import {
  type TestResponse,
  type ApiCall,
  manifests,
  RUNNERS,
} from '../../../../simulations/kit/central.test.kit.ts'
import { rolesOf, scriptOffer, twoTeams } from '../../../core/governance/two-teams.test.kit.ts'
import { KEYS_COMPARED_MAX } from './changed-keys.ts'
import { TestCluster } from './cluster.test.kit.ts'
import { SUMMARY_CHARACTERS_MAX } from './job-summaries.ts'

const WAIT = { prefer: 'wait=30' }

/** The summary of the job that a write returned. The list and the single job must agree. */
async function summaryOf(
  t: ExecutionContext,
  ask: ApiCall,
  { body }: TestResponse,
): Promise<string | undefined> {
  const { status, body: job } = await ask('GET', `jobs/${body.id}`)
  t.is(status, 200, JSON.stringify(body))
  const { items } = (await ask('GET', 'jobs')).body
  t.is(items.find(({ id }: { id: string }) => id === body.id).summary, job.summary)
  return job.summary
}

function entries(count: number, value: number, prefix = 'k'): string {
  const pairs = Array.from({ length: count }, (_, index) => [`${prefix}${index}`, value])
  return JSON.stringify({ entries: Object.fromEntries(pairs) })
}

test('a summary names the changed keys, and no value', async t => {
  const { root } = await twoTeams(t, [])
  const applied = async (...lines: string[]) => summaryOf(t, root.ask, await root.apply(...lines))
  const written = async (method: string, route: string, body?: object) =>
    summaryOf(t, root.ask, await root.ask(method, route, body, WAIT))
  const group = 'Group checkout { sets: [/edge], policy: eventual }'
  t.is(
    await applied('ConfigSet /edge { entries: { rate-limit: 1, timeout: 2, same: 3 } }', group),
    'created group checkout; /edge: created with 3 keys',
  )
  const second = 'ConfigSet /edge { entries: { rate-limit: hunter2, same: 3 } }'
  t.is(await applied(second, group), '/edge: set rate-limit, removed timeout')
  t.is(await applied(second), 'no changes')
  const listing = 'Group checkout { sets: [/edge], policy: eventual, processes: [shop] }'
  t.is(await applied(second, listing), 'applied group checkout')
  t.is(await applied(second, listing), 'no changes')
  t.is(await written('PUT', 'config/edge/token', { value: 'hunter2' }), '/edge: set token')
  t.is(await written('DELETE', 'config/edge/token'), '/edge: removed token')
  t.is(await written('POST', 'groups/checkout/rollback', {}), 'rolled back checkout to revision 3')
  t.is(await written('POST', 'groups/checkout/rollback', { to: 1 }), 'rolled back checkout to revision 1')
  t.is(await written('POST', 'groups/checkout/rollout/retry'), 'retried the rollout of checkout')
  t.is(await written('DELETE', 'groups/checkout'), 'deleted group checkout')
  t.is(await written('DELETE', 'config/edge/'), '/edge: deleted')
  t.notRegex(JSON.stringify((await root.ask('GET', 'jobs')).body), /hunter2/)
})

test('a rollback during a rollout names the revision that it restores', async t => {
  const cluster = new TestCluster()
  await cluster.bootstrap()
  await cluster.declareSet('/a', { x: 1 })
  await cluster.declareGroup('web', ['/a'])
  await cluster.join('n1', 'web')
  await cluster.apply('web')
  await cluster.report('n1', 'web', 1, 'staged')
  await cluster.report('n1', 'web', 1, 'applied')
  await cluster.declareSet('/a', { x: 2 })
  await cluster.apply('web')
  await cluster.report('n1', 'web', 2, 'staged', 1)
  const id = await cluster.rollback('web')
  await cluster.report('n1', 'web', 3, 'applied')
  t.is(await cluster.reads.jobSummary(id), 'rolled back web to revision 1')
})

test('a summary names policies, documents and deployments', async t => {
  const { root } = await twoTeams(t, [...RUNNERS, scriptOffer('postgres', 'runners: runners')])
  const applied = async (line: string) =>
    summaryOf(t, root.ask, await root.ask('POST', 'apply', manifests(line)))
  const deleted = async (route: string) => summaryOf(t, root.ask, await root.ask('DELETE', route))
  t.is(await applied('Team ops { members: [ana] }'), 'created team ops')
  t.is(await applied('Team ops { members: [ben] }'), 'updated team ops')
  t.is(await deleted('teams/ops'), 'deleted team ops')
  t.is(await applied('Namespace /zoo { approvals: 0 }'), 'created namespace /zoo')
  t.is(
    await summaryOf(t, root.ask, await root.apply('Policy fast { uses: eventual }')),
    'applied policy fast',
  )
  t.is(await applied('Policy fast { uses: eventual }'), 'no changes')
  t.is(await applied('Policy fast { uses: strong }'), 'applied policy fast')
  t.is(await deleted('policies/fast'), 'deleted policy fast')
  t.is(await applied('Deployment /shop/db { uses: postgres }'), 'deployed postgres at /shop/db')
  t.is(await applied('Deployment /shop/db { uses: postgres }'), 'redeployed postgres at /shop/db')
  t.is(await applied('Deployment /shop/db { uses: postgres, prefix: db }'), 'updated postgres at /shop/db')
  t.is(await deleted('deployments/shop/db'), 'deleted deployment /shop/db')
})

test('a summary is bounded, and large ConfigSets are not compared', async t => {
  const { root } = await twoTeams(t, [])
  const applied = async (...lines: string[]) => summaryOf(t, root.ask, await root.apply(...lines))
  const five = (spec: string) => ['a', 'b', 'c', 'd', 'e'].map(name => `ConfigSet /${name} ${spec}`)
  await root.apply(...five(entries(5, 1)))
  t.is(await applied(`ConfigSet /a ${entries(5, 2)}`), '/a: set k0, k1, k2 and 2 more')
  const long = (await applied(...five(entries(5, 1, 'k'.repeat(100))))) ?? ''
  t.is(long.length, SUMMARY_CHARACTERS_MAX)
  t.true(long.endsWith('…; and 2 more'))
  t.is(await applied(`ConfigSet /a ${entries(KEYS_COMPARED_MAX + 1, 1)}`), '/a: updated to version 4')
})

test('a summary neither names nor counts changes that the caller may not see', async t => {
  const { root, shop, key } = await twoTeams(t, [
    `Namespace /zoo { approvals: 0, ${rolesOf('zoo')} }`,
    'ConfigSet /shop/app { entries: { a: 1 } }',
    'ConfigSet /zoo/zebra { entries: { a: 1 } }',
    ...RUNNERS,
    scriptOffer('db', 'runners: runners'),
  ])
  const zoo = await key('keeper', 'zoo-editor')
  const both = await root.ask(
    'POST',
    'apply',
    manifests(
      'ConfigSet /zoo/zebra { entries: { okapi: 2 } }',
      'ConfigSet /shop/app { entries: { a: 2 } }',
      'Deployment /zoo/lion { uses: db }',
      'Schema /zoo/tiger { schema: {} }',
    ),
  )
  t.is(await summaryOf(t, shop.editor.ask, both), '/shop/app: set a')
  t.is(
    await summaryOf(t, zoo.ask, both),
    '/zoo/zebra: set okapi, removed a; deployed db at /zoo/lion; created schema /zoo/tiger',
  )
  const [, seq] = both.body.index.split('-')
  await root.apply('ConfigSet /shop/app { entries: { b: 1 } }')
  const past = await shop.editor.ask('GET', `jobs?at=${seq}`)
  t.is(past.body.items[0].summary, '/shop/app: set a')
  t.notRegex(JSON.stringify(past.body), /zebra|okapi|lion|tiger/)
})

test('the summary and the audit log name a change of only the order', async t => {
  const prod = (after = '') => `Group prod { sets: [/a], policy: eventual${after} }`
  const { root } = await twoTeams(t, [
    'ConfigSet /a { entries: { a: 1 } }',
    'Group staging { sets: [/a], policy: eventual }',
    prod(),
  ])
  const ordered = prod(', after: { groups: [staging], soak: 1h }')
  const changed = 'changed the rollout order of group prod'
  for (const [line, summary, after] of [
    [ordered, changed, { prod: { groups: ['staging'], soak: '1h' } }],
    [ordered, 'no changes', undefined],
    [prod(), changed, { prod: null }],
  ] as const) {
    const job = await root.apply(line)
    const { items } = (await root.ask('GET', 'audit')).body
    const entry = items.find(({ detail }: { detail: { job?: string } }) => detail.job === job.body.id)
    t.deepEqual(entry.detail.after, after)
    t.is(await summaryOf(t, root.ask, job), summary)
  }
})

test('with strict access, only its team sees an apply that changes nothing', async t => {
  const { shop, bank } = await twoTeams(t, [], { access: { strict: true, operators: 'ops' } })
  const file = 'ConfigSet /shop/app { entries: { limit: 1 } }'
  await shop.admin.apply(file)
  const { id } = (await shop.admin.apply(file)).body
  t.is((await shop.editor.ask('GET', `jobs/${id}/submission`)).body.state, 'committed')
  t.is((await bank.admin.ask('GET', `jobs/${id}`)).status, 404)
})
