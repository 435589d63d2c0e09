import test from 'ava'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { ADMIN, declare, TestCore } from '../../core.test.kit.ts'
import { ENVIRONMENTS, MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

test('a correction during a soak keeps the value out of production, and delivers the other keys', async t => {
  const pipeline = await Pipeline.start(t)
  const bad = await pipeline.core.apply(
    ENVIRONMENTS.replace('pool: 1', 'pool: 666').replace('entries: { name: prod', 'entries: { name: live'),
  )
  await pipeline.accept('dev', 'staging')
  await pipeline.wait(29 * MINUTE)
  const fix = await pipeline.set('/base', { pool: 12 })
  await pipeline.wait(2 * MINUTE)
  t.deepEqual(await pipeline.valuesOf('pool'), [12, 666, 1])
  t.like(pipeline.view(bad), { state: 'running', supersededBy: fix })
  t.regex(pipeline.view(bad).note ?? '', /replaced a value/)
  await pipeline.finish()
  t.like(await pipeline.values('prod'), { pool: 12, name: 'live' })
  t.is(pipeline.core.group('prod').lastRevision, 2)
  t.like(pipeline.view(bad), { state: 'succeeded', groups: pipeline.view(fix).groups })
})

test('the preview of a manifest names the job that it replaces', async t => {
  const pipeline = await Pipeline.start(t)
  const first = await pipeline.core.apply(ENVIRONMENTS.replace('pool: 1', 'pool: 666'))
  const text = ENVIRONMENTS.replace('pool: 1', 'pool: 12')
  const { diff } = await pipeline.writes.dryRun([{ file: 'fix.yaml', text }], {}, ADMIN)
  t.regex(String(diff.warnings), new RegExp(`replaces job ${first}`))
})

test('the preview of a superseding manifest names the jobs that it stops', async t => {
  const pipeline = await Pipeline.start(t)
  const first = await pipeline.set('/base', { pool: 666 })
  const text = ENVIRONMENTS.replace('pool: 1', 'pool: 12')
  const warnings = async (supersede: boolean) =>
    String((await pipeline.writes.dryRun([{ file: 'fix.yaml', text }], { supersede }, ADMIN)).diff.warnings)
  t.regex(await warnings(true), new RegExp(`supersedes job ${first}`))
  t.notRegex(await warnings(false), /supersedes/)
  await pipeline.accept('dev', 'staging')
  t.regex(await warnings(true), new RegExp(`supersedes job ${first}`), 'during a soak')
})

test('replaced jobs fail or are cancelled with the last job', async t => {
  const pipeline = await Pipeline.start(t)
  const write = async (...values: number[]) => {
    const jobs: string[] = []
    for (const pool of values) jobs.push(await pipeline.set('/base', { pool }))
    return jobs
  }
  const rejected = await write(2, 3, 4)
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  t.deepEqual(
    rejected.map(id => pipeline.view(id).state),
    ['failed', 'failed', 'failed'],
  )
  await pipeline.core.submit(ADMIN, 'freeze', {})
  const frozen = await write(5, 6)
  await pipeline.writes.cancelJob(frozen[1] ?? '', 'stop-after-current', ADMIN)
  t.deepEqual(
    frozen.map(id => pipeline.view(id).state),
    ['cancelled', 'cancelled'],
  )
})

test('a revert of an unfinished job is an undo, and a revert of a finished job is not', async t => {
  const pipeline = await Pipeline.start(t)
  const bad = await pipeline.soaking()
  await pipeline.core.submit(ADMIN, 'freeze', {})
  await pipeline.core.apply(ENVIRONMENTS)
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
  await pipeline.accept('dev', 'staging', 'prod')
  t.is(pipeline.view(bad).state, 'succeeded')
  await pipeline.core.submit(ADMIN, 'thaw', {})
  await pipeline.set('/base', { pool: 2 })
  await pipeline.finish()
  await pipeline.core.apply(ENVIRONMENTS)
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 2, 2])
})

test('a revert of a soaking change of layers stops it', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(ENVIRONMENTS.replaceAll('[/base, ', '['))
  await pipeline.accept('dev', 'staging')
  await pipeline.core.apply(ENVIRONMENTS)
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
  await pipeline.finish()
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
})

async function inSecondWave() {
  const core = await TestCore.start()
  const nodes = ['n1', 'n2', 'n3', 'n4']
  const policy = manifests(
    'Policy waves { uses: gradual, with: { waves: [1, 2, 100%], bake: 1m, promote: manual } }',
  )
  await core.apply(`${policy}---${declare('one', 'waves')}`)
  await core.join('web', ...nodes)
  await core.applied('web', 1, ...nodes)
  await core.set({ greeting: 'bad' })
  for (const isLast of [false, true]) {
    await core.quiet()
    await core.applied('web', 2, ...(core.cohort('web', 2) ?? []))
    if (!isLast) await core.submit(ADMIN, 'control', { group: 'web', action: 'promote' })
  }
  return core
}

test('a correction starts with the first wave, and the replaced candidate is rolled back', async t => {
  const core = await inSecondWave()
  t.is(core.cohort('web', 2)?.size, 2)
  await core.set({ greeting: 'good' })
  await core.quiet()
  const { lastRevision, revisions, committed } = core.group('web')
  t.is(core.cohort('web', lastRevision)?.size, 1)
  t.true(revisions.find(({ revision }) => revision === 2)?.isWithdrawn)
  t.is(committed?.digest, revisions.at(-1)?.digest)
  await core.stop()
})

test('a value that rolls out with an earlier job is withdrawn from that rollout too', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/dev', { first: 1 })
  const carrier = await pipeline.set('/dev', { second: 1 })
  await pipeline.set('/dev', { limit: 666 })
  await pipeline.accept('dev')
  t.like(await pipeline.values('dev'), { second: 1, limit: 666 })
  await pipeline.set('/dev', { limit: 5 })
  t.not((await pipeline.values('dev'))['limit'], 666)
  await pipeline.finish()
  t.like(await pipeline.values('dev'), { first: 1, second: 1, limit: 5 })
  t.is(pipeline.view(carrier).state, 'succeeded')
})

test("a soak blocks neither the waiting group's own changes nor a later change upstream", async t => {
  const pipeline = await Pipeline.start(t)
  const first = await pipeline.soaking()
  await pipeline.wait(10 * MINUTE)
  const second = await pipeline.set('/base', { color: 'blue' })
  await pipeline.accept('dev', 'staging')
  const own = await pipeline.set('/prod', { name: 'live' })
  await pipeline.accept('prod')
  t.is(pipeline.view(own).state, 'succeeded')
  t.deepEqual(await pipeline.values('prod'), { pool: 1, color: 'red', name: 'live' })
  await pipeline.wait(21 * MINUTE)
  await pipeline.accept('prod')
  t.deepEqual(await pipeline.values('prod'), { pool: 2, color: 'red', name: 'live' })
  await pipeline.finish()
  t.deepEqual(await pipeline.values('prod'), { pool: 2, color: 'blue', name: 'live' })
  t.deepEqual(
    [first, second].map(id => pipeline.view(id).state),
    ['succeeded', 'succeeded'],
  )
})

test("an edit of production's ConfigSet does not deliver a key of it that is still soaking", async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(ENVIRONMENTS.replace(/(entries: { name: (staging|prod))/g, '$1, limit: 5'))
  await pipeline.accept('staging')
  await pipeline.set('/prod', { name: 'live' })
  t.like(await pipeline.values('prod'), { name: 'live', limit: undefined })
  await pipeline.finish()
  t.like(await pipeline.values('prod'), { name: 'live', limit: 5 })
})

test('a later change does not carry a stopped value into production', async t => {
  const pipeline = await Pipeline.start(t)
  const stopped = await pipeline.soaking()
  await pipeline.set('/base', { color: 'blue' })
  await pipeline.writes.cancelJob(stopped, 'stop-after-current', ADMIN)
  await pipeline.finish()
  t.like(await pipeline.values('prod'), { pool: 1, color: 'blue' })
})

test('rollback-all restores only its own keys in a group that changed during the soak', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.core.apply(ENVIRONMENTS.replace('pool: 1', 'pool: 2'), {
    onFailure: 'rollback-all',
  })
  await pipeline.accept('dev', 'staging')
  await pipeline.set('/staging', { name: 'other' })
  await pipeline.accept('staging')
  await pipeline.set('/base', { color: 'blue' }, { urgent: true })
  await pipeline.accept('dev', 'staging', 'prod')
  await pipeline.wait(30 * MINUTE)
  await pipeline.reject('prod')
  await pipeline.finish()
  t.is(pipeline.view(job).state, 'failed')
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
  t.deepEqual(await pipeline.values('staging'), { pool: 1, color: 'blue', name: 'other' })
})

test('a correction also replaces a rolled-back value that a manifest repeats', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { pool: 666 })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  const repeat = await pipeline.core.apply(
    ENVIRONMENTS.replace('pool: 1, color: red', 'pool: 666, color: blue'),
  )
  const fix = await pipeline.set('/base', { pool: 5 })
  t.is(pipeline.view(repeat).supersededBy, fix)
  t.like(await pipeline.values('dev'), { pool: 5, color: 'blue' })
})
