import test from 'ava'
import { manifests } from '../governance/central.test.kit.ts'
import { twoTeams } from '../governance/two-teams.test.kit.ts'
import { ADMIN } from './core.test.kit.ts'
import { MINUTE, Pipeline } from './pipeline.test.kit.ts'

test('an undo names the jobs that it ends, and a retry delivers their other paths in order', async t => {
  const pipeline = await Pipeline.start(t)
  const waiting = await pipeline.soaking()
  const queued = await pipeline.core.apply(
    manifests('ConfigSet /staging { entries: { limit: 5 } }', 'ConfigSet /prod { entries: { limit: 5 } }'),
  )
  const undo = { path: '/base', set: {}, remove: [], from: 1, isRollback: true } as const
  const { warnings = [] } = await pipeline.writes.changeEntries(undo, ADMIN)
  t.deepEqual(
    warnings.map(text => text.split(',')[0]),
    [`job ${waiting} was stopped`, `job ${queued} was cancelled`],
  )
  await pipeline.accept('dev', 'staging', 'prod')

  const early = await pipeline.core.retry('prod')
  t.is(pipeline.reason(early, 'prod'), 'upstream group staging does not run version 2 of /staging')
  await pipeline.core.retry('staging')
  await pipeline.accept('staging')
  await pipeline.core.retry('prod')
  await pipeline.wait(30 * MINUTE)
  t.like(await pipeline.values('prod'), { limit: 5, pool: 1 })
})

test('an undo ends a change to other paths only if its author could abort that change', async t => {
  const set = (path: string, value: number) => `ConfigSet ${path} { entries: { a: ${value} } }`
  const { first, shop } = await twoTeams(t, [
    'Namespace /zoo { approvals: 0 }',
    ...['/shop/app', '/zoo/app'].map(path => set(path, 1)),
    'Group staging { sets: [/shop/app, /zoo/app], policy: eventual }',
    'Group prod { sets: [/shop/app, /zoo/app], policy: eventual, after: { groups: [staging], soak: 1h } }',
  ])
  const apply = async (...lines: string[]) => (await first('POST', 'apply', manifests(...lines))).body.id
  const stateOf = async (id: string) => (await first('GET', `jobs/${id}`)).body.state
  const undo = { namespace: '/shop/app', version: 1 }
  await apply(set('/shop/app', 2))
  await first('POST', 'groups/prod/rollout/skip-wait')
  const waiting = await apply(set('/zoo/app', 2))
  const mixed = await apply(set('/shop/app', 3), set('/zoo/app', 3))
  const own = await apply(set('/shop/app', 4))
  const states = () => Promise.all([waiting, mixed, own].map(stateOf))

  t.like((await shop.publisher.ask('POST', 'admin/rollback', undo)).body, { state: 'queued' })
  t.deepEqual(await states(), ['running', 'queued', 'cancelled'])
  await first('POST', 'admin/rollback', { ...undo, version: 2 })
  t.deepEqual(await states(), ['failed', 'cancelled', 'cancelled'])
})
