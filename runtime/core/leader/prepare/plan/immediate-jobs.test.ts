import test from 'ava'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { twoTeams } from '../../../governance/two-teams.test.kit.ts'
import { pollUntil } from '../../../../../simulations/kit/poll-until.test.kit.ts'
import { ADMIN } from '../../core.test.kit.ts'
import { ENVIRONMENTS, GROUPS, MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

const URGENT = { urgent: true }

test('an urgent change passes the order and a freeze, and carries no soaking value', async t => {
  const pipeline = await Pipeline.start(t)
  const soaking = await pipeline.soaking()
  await pipeline.core.submit(ADMIN, 'freeze', {})
  const urgent = await pipeline.set('/base', { color: 'blue' }, URGENT)
  await pipeline.accept(...GROUPS)
  t.like(pipeline.view(urgent), { state: 'succeeded', urgent: true })
  t.deepEqual(await pipeline.valuesOf('color'), ['blue', 'blue', 'blue'])
  t.deepEqual(await pipeline.valuesOf('pool'), [2, 2, 1])
  await pipeline.core.submit(ADMIN, 'thaw', {})
  await pipeline.set('/base', { third: 1 })
  await pipeline.finish()
  t.is(pipeline.view(soaking).state, 'succeeded')
  t.deepEqual(await pipeline.values('prod'), { pool: 2, color: 'blue', third: 1, name: 'prod' })
})

test('the other keys of a job that an urgent change replaces keep their soak, and stop if it is rejected', async t => {
  for (const isRejected of [false, true]) {
    const pipeline = await Pipeline.start(t)
    const mixed = await pipeline.set('/base', { pool: 666, color: 'blue' })
    await pipeline.accept('dev', 'staging')
    await pipeline.set('/base', { pool: 5 }, URGENT)
    t.like(await pipeline.values('prod'), { pool: 5, color: 'red' })
    if (isRejected) await pipeline.reject('prod')
    await pipeline.finish()
    t.like(await pipeline.values('prod'), isRejected ? { pool: 1, color: 'red' } : { pool: 5, color: 'blue' })
    t.regex(pipeline.view(mixed).note ?? '', /only its other changes/)
  }
})

test('an urgent apply of the manifests that are already soaking delivers them', async t => {
  const pipeline = await Pipeline.start(t)
  const text = ENVIRONMENTS.replace('pool: 1', 'pool: 2')
  const soaking = await pipeline.core.apply(text)
  await pipeline.accept('dev', 'staging')
  await pipeline.core.apply(text, URGENT, { ...ADMIN, message: 'now' })
  await pipeline.accept(...GROUPS)
  t.deepEqual(await pipeline.valuesOf('pool'), [2, 2, 2])
  t.is(pipeline.view(soaking).state, 'succeeded')
})

test('an urgent change and a restored version pass a closed window and waves', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(
    manifests(
      'Policy never { uses: constrained, with: { freezes: [{ from: "2000-01-01", to: "2100-01-01", zone: UTC }], then: gradual } }',
      'Group dev { sets: [/base, /dev], policy: never }',
    ),
  )
  const waiting = await pipeline.set('/dev', { name: 'later' })
  const urgent = await pipeline.set('/dev', { limit: 1 }, URGENT)
  await pipeline.accept('dev')
  t.is(pipeline.view(urgent).state, 'succeeded')
  t.like(await pipeline.committed('dev'), { limit: 1, name: 'dev' })
  const undo = await pipeline.set('/dev', {}, { isRollback: true, from: 2 })
  await pipeline.accept('dev')
  await pipeline.wait(MINUTE)
  t.is(pipeline.view(undo).state, 'succeeded')
  t.like(await pipeline.committed('dev'), { limit: undefined, name: 'dev' })
  t.is(pipeline.view(waiting).state, 'running')
})

test('an urgent change needs a message and the rights of each group, and waits for a freeze that its caller cannot end', async t => {
  const { root, shop } = await twoTeams(t, [
    'Namespace /shop/open { approvals: 0 }',
    'ConfigSet /shop/open/app { entries: { a: 1 } }',
    'Namespace /zoo { approvals: 0 }',
    'ConfigSet /zoo/app { entries: { a: 1 } }',
    'Group zoo { sets: [/zoo/app], policy: eventual }',
    'Group open { sets: [/shop/open/app], policy: eventual }',
  ])
  const route = 'config/shop/open/app/a?urgent=true'
  t.is((await root.ask('PUT', route, { value: 2 })).body.code, 'KONOR_ENGINE_INVALID')
  t.is((await shop.editor.ask('PUT', route, { value: 2 }, { 'konor-message': 'why' })).status, 403)
  await root.ask('POST', 'freeze')
  const { id, state } = (await shop.publisher.ask('PUT', route, { value: 2 }, { 'konor-message': 'why' }))
    .body
  t.is(state, 'queued')
  await root.ask('POST', 'thaw')
  await pollUntil(
    'the job ends',
    async () => (await root.ask('GET', `jobs/${id}`)).body.state === 'succeeded',
  )
  t.is((await root.ask('GET', 'groups/open/effective')).body.entries.a, 2)
})
