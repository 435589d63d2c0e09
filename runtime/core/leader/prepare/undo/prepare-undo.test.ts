import test from 'ava'
import { manifests, startTestCentral } from '../../../../../simulations/kit/central.test.kit.ts'
import { createReads } from '../../../../server/central/reads/create-reads.ts'
import { readsOf } from '../../../../server/central/writes/writes.test.kit.ts'
import { ADMIN } from '../../core.test.kit.ts'
import { ENVIRONMENTS, GROUPS, MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

/** Each stage leaves `pool: 2` at another point. */
const STAGES: Record<string, (pipeline: Pipeline) => Promise<unknown>> = {
  running: () => Promise.resolve(),
  soaking: one => one.accept('dev', 'staging'),
  committed: one => one.finish(),
  'rolled back': async one => {
    await one.accept('dev')
    await one.reject('staging')
    await one.accept('staging')
  },
}

for (const [stage, reach] of Object.entries(STAGES))
  test(`an undo of a job that is ${stage} removes its value everywhere during a freeze, once`, async t => {
    const pipeline = await Pipeline.start(t)
    const bad = await pipeline.set('/base', { pool: 2, extra: 1 })
    await reach(pipeline)
    await pipeline.core.submit(ADMIN, 'freeze', {})
    const undo = await pipeline.undo(bad)
    t.deepEqual(await pipeline.declared(), { pool: 1, color: 'red' })
    for (const name of GROUPS) t.deepEqual(await pipeline.values(name), { pool: 1, color: 'red', name })
    t.is(pipeline.view(undo).state, 'running')
    await pipeline.accept(...GROUPS)
    t.like(pipeline.view(undo), { state: 'succeeded', undoes: bad, note: undefined })
    t.like(pipeline.view(bad), { state: stage === 'committed' ? 'succeeded' : 'failed', undoneBy: undo })
    const revisions = pipeline.revisions()
    t.is(await pipeline.undo(bad), undo)
    await pipeline.core.submit(ADMIN, 'thaw', {})
    await pipeline.finish()
    t.deepEqual(pipeline.revisions(), revisions)
  })

test('an undo of a queued job cancels it, and leaves the rollout in front of it alone', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/dev', { first: 1 })
  const bad = await pipeline.set('/dev', { limit: 666 })
  t.is(pipeline.view(await pipeline.undo(bad)).state, 'succeeded')
  t.is(pipeline.view(bad).state, 'cancelled')
  t.is(pipeline.core.group('dev').candidate?.revision, 2)
  await pipeline.finish()
  t.deepEqual(await pipeline.declared('/dev'), { name: 'dev', first: 1 })
})

test('a later change that is soaking neither passes with an undo nor gets lost', async t => {
  const pipeline = await Pipeline.start(t)
  const bad = await pipeline.set('/base', { pool: 2 })
  await pipeline.finish()
  const later = await pipeline.set('/base', { color: 'blue' })
  await pipeline.accept('dev', 'staging')
  await pipeline.wait(20 * MINUTE)
  await pipeline.undo(bad)
  await pipeline.accept(...GROUPS)
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
  t.deepEqual(await pipeline.valuesOf('color'), ['blue', 'blue', 'red'])
  await pipeline.wait(10 * MINUTE)
  await pipeline.accept('prod')
  t.like(await pipeline.values('prod'), { pool: 1, color: 'blue' })
  t.is(pipeline.view(later).state, 'succeeded')
})

test('an undo interrupts a paused rollout and a frozen job, and both return to their state', async t => {
  const pipeline = await Pipeline.start(t)
  const bad = await pipeline.set('/base', { pool: 2 })
  await pipeline.finish()
  const paused = await pipeline.set('/prod', { name: 'live' })
  await pipeline.writes.rollout('prod', 'pause', ADMIN)
  await pipeline.core.submit(ADMIN, 'freeze', {})
  const frozen = await pipeline.set('/dev', { name: 'test' })
  const undo = await pipeline.undo(bad)
  await pipeline.accept(...GROUPS)
  t.is(pipeline.view(undo).state, 'succeeded')
  t.deepEqual(await pipeline.valuesOf('name'), GROUPS)
  await pipeline.core.submit(ADMIN, 'thaw', {})
  await pipeline.core.quiet()
  t.is(pipeline.view(paused).state, 'paused')
  await pipeline.writes.rollout('prod', 'resume', ADMIN)
  await pipeline.finish()
  t.deepEqual(
    [paused, frozen].map(id => pipeline.view(id).state),
    ['succeeded', 'succeeded'],
  )
  t.deepEqual(await pipeline.valuesOf('name'), ['test', 'staging', 'live'])
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
})

test("restoring staging's ConfigSet stops the same job's change of production", async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.core.apply(
    ENVIRONMENTS.replace(/(entries: { name: (staging|prod))/g, '$1, limit: 5'),
  )
  await pipeline.accept('staging')
  const { warnings } = await pipeline.writes.changeEntries(
    { path: '/staging', set: {}, remove: [], isRollback: true },
    ADMIN,
  )
  t.regex(warnings?.join() ?? '', new RegExp(`stops job ${job}`))
  await pipeline.finish()
  t.deepEqual(await pipeline.valuesOf('limit'), [undefined, undefined, undefined])
})

test("the preview of an undo lists the values that only a candidate's nodes run", async t => {
  const pipeline = await Pipeline.start(t)
  const { groups } = await pipeline.writes.previewUndo(await pipeline.set('/base', { pool: 2 }), ADMIN)
  t.like(groups.find(({ group }) => group === 'dev')?.changes, [{ key: 'pool', before: 2, after: 1 }])
})

test('an undo hurries a slow revert, whose caller gets its outcome', async t => {
  const pipeline = await Pipeline.start(t)
  const bad = await pipeline.set('/base', { pool: 2 })
  await pipeline.finish()
  const revert = await pipeline.set('/base', { pool: 1 })
  await pipeline.undo(bad)
  await pipeline.accept(...GROUPS)
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
  t.is(pipeline.view(revert).state, 'succeeded')
})

test('a later change of the same key is a conflict until it is undone', async t => {
  const pipeline = await Pipeline.start(t)
  const first = await pipeline.set('/base', { pool: 2 })
  await pipeline.finish()
  const second = await pipeline.set('/base', { pool: 3 })
  await pipeline.finish()
  await t.throwsAsync(pipeline.undo(first), {
    code: 'KONOR_ENGINE_UNDO_CONFLICT',
    message: new RegExp(second),
  })
  await pipeline.undo(second)
  t.deepEqual(await pipeline.valuesOf('pool'), [2, 2, 2])
  await pipeline.undo(first)
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
})

test('an undo restores what groups ran, and not a rejected or replaced value', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { pool: 666 })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  await pipeline.set('/base', { pool: 667, color: 'blue' })
  await pipeline.accept('dev', 'staging')
  const last = await pipeline.set('/base', { pool: 668 })
  await pipeline.finish()
  await pipeline.undo(last)
  t.deepEqual(await pipeline.declared(), { pool: 1, color: 'red' })
})

test('an undo restores layers and a deleted ConfigSet, and refuses a job that only created', async t => {
  const pipeline = await Pipeline.start(t)
  await t.throwsAsync(pipeline.undo('j1'), { message: /created group dev, which stays/ })
  const relayering = await pipeline.core.apply(ENVIRONMENTS.replaceAll('[/base, ', '['))
  await pipeline.finish()
  await pipeline.undo(relayering)
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
  t.deepEqual(pipeline.core.group('prod').sets, ['/base', '/prod'])
  const deletion = await pipeline.writes.remove('configset', '/base', undefined, ADMIN, { force: true })
  await pipeline.finish()
  await pipeline.undo(deletion.id)
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
})

test('an undo fails if a node rejects the restored values or does not answer, and names an offline node', async t => {
  const pipeline = await Pipeline.start(t)
  const bad = await pipeline.set('/base', { pool: 2 })
  await pipeline.finish()
  await pipeline.core.liveness('offline', 'prod')
  const undo = await pipeline.undo(bad)
  await pipeline.reject('dev')
  await pipeline.wait(2 * MINUTE)
  const reads = createReads(readsOf(pipeline.core))
  const { state, groups, note = '' } = await reads.withDelivery(reads.job(undo))
  t.is(state, 'failed')
  t.deepEqual(
    groups.map(({ reason }) => reason),
    ['1 node rejected the restored values', undefined, '1 node did not apply the restored values in time'],
  )
  t.regex(note, /offline: prod/)
})

test('a rollback that only stops a candidate names the job whose values still run', async t => {
  const pipeline = await Pipeline.start(t)
  const bad = await pipeline.set('/dev', { limit: 666 })
  await pipeline.accept('dev')
  await pipeline.set('/dev', { other: 1 })
  const rollback = await pipeline.core.rollback('dev')
  await pipeline.accept('dev')
  t.regex(
    pipeline.view(rollback).note ?? '',
    new RegExp(`only stopped revision 3.* revision 2.*konor job undo ${bad}`),
  )
})

test('an undo needs the publisher role, and approvals where rollbacks need them', async t => {
  const { root, person } = await startTestCentral(t)
  const [editor, publisher] = [await person('ana', 'devs'), await person('bo', 'leads')]
  const namespace = (rollback: string) =>
    `Namespace /shop { roles: { editor: [devs], publisher: [leads] }, approvals: 1, rollback: ${rollback} }`
  const set = (value: number) => `ConfigSet /shop/app { entries: { a: ${value} } }`
  await root('POST', 'apply', manifests(set(1), 'Group shop { sets: [/shop/app], policy: eventual }'))
  const { id } = (await root('POST', 'apply', manifests(set(2)))).body
  await root('POST', 'apply', manifests(namespace('approval')))
  t.is((await publisher('POST', `jobs/${id}/undo`)).body.code, 'KONOR_REQUEST_NEEDED')
  await root('POST', 'apply', manifests(namespace('instant')))
  t.is((await editor('POST', `jobs/${id}/undo`)).body.code, 'KONOR_ENGINE_DENIED')
  t.is((await publisher('POST', `jobs/${id}/undo`)).body.state, 'succeeded')
  t.is((await editor('POST', `jobs/${id}/undo`)).status, 403)
})
