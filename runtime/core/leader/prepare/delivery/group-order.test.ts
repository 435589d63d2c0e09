import test from 'ava'
import { manifests, startTestCentral } from '../../../../../simulations/kit/central.test.kit.ts'
import { checkFinalState } from '../../check-invariants.ts'
import { waitOf } from '../../commands/waits.ts'
import { ADMIN, TestCore } from '../../core.test.kit.ts'
import { ENVIRONMENTS, GROUPS, MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

test('a shared change reaches each group only after the previous one ran it for the soak time', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.set('/base', { pool: 2 })
  t.deepEqual(pipeline.revisions(), [2, 1, 1])
  await pipeline.accept('dev')
  t.deepEqual(pipeline.revisions(), [2, 2, 1])
  await pipeline.wait(MINUTE)
  await pipeline.accept('staging')
  await pipeline.wait(30 * MINUTE - 1)
  t.deepEqual(pipeline.revisions(), [2, 2, 1])
  await pipeline.wait(1)
  t.deepEqual(pipeline.revisions(), [2, 2, 2])
  await pipeline.accept('prod')
  t.is(pipeline.core.job(job).state, 'succeeded')
  t.deepEqual(
    GROUPS.flatMap(name => pipeline.core.group(name).watchers ?? []),
    [],
  )
  checkFinalState(pipeline.core.kernel.state)
})

test('a soak continues after a restart of central', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.soaking()
  await pipeline.wait(21 * MINUTE)
  await pipeline.core.stop()
  pipeline.core = await TestCore.start(pipeline.core.journal)
  await pipeline.wait(8 * MINUTE)
  t.deepEqual(pipeline.revisions(), [2, 2, 1])
  await pipeline.wait(MINUTE)
  t.deepEqual(pipeline.revisions(), [2, 2, 2])
})

test('a rejection stops every later group, and no later change carries the value there', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.set('/base', { pool: 2 })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  t.is(pipeline.core.job(job).state, 'failed')
  t.is(pipeline.reason(job, 'prod'), 'upstream group dev rolled back the change')
  t.deepEqual(pipeline.revisions(), [3, 1, 1])

  await pipeline.set('/prod', { name: 'live' })
  t.like(await pipeline.values('prod'), { name: 'live', pool: 1 })
  await pipeline.accept('prod')

  const retry = await pipeline.core.retry('prod')
  t.regex(pipeline.reason(retry, 'prod') ?? '', /upstream group dev does not run version 2 of \/base/)

  await pipeline.core.apply(
    ENVIRONMENTS.replace('pool: 1', 'pool: 2').replace('name: prod }', 'name: live }'),
  )
  t.deepEqual(pipeline.revisions(), [3, 1, 2], 'a pipeline applies the same files again')

  await pipeline.set('/base', { color: 'blue' })
  await pipeline.accept('dev', 'staging')
  await pipeline.wait(30 * MINUTE)
  t.like(await pipeline.values('prod'), { color: 'blue', pool: 1 })
})

test('a new group does not start on a version that was stopped upstream', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { pool: 2 })
  await pipeline.accept('dev')
  await pipeline.reject('staging')
  await pipeline.accept('staging')
  const job = await pipeline.core.apply(
    manifests('Group asia { sets: [/base], policy: eventual, after: { groups: [staging] } }'),
  )
  t.is(pipeline.reason(job, 'asia'), 'upstream group staging does not run version 2 of /base')

  // The groups disagree only about the key that the fix overwrites.
  await t.throwsAsync(pipeline.set('/base', { color: 'blue' }), { code: 'KONOR_ENGINE_VERSIONS_DIFFER' })
  await pipeline.set('/base', { pool: 3 })
  await pipeline.accept('dev', 'staging')
  t.deepEqual(await pipeline.values('asia'), { pool: 3, color: 'red' })
})

const STOPS: Record<string, [(pipeline: Pipeline) => Promise<unknown>, RegExp]> = {
  'a degraded upstream group': [one => one.reject('staging'), /^upstream group staging is degraded$/],
  'an undo upstream': [
    one => one.core.rollback('staging'),
    /^upstream group staging rolled back the change$/,
  ],
  'an undo two groups upstream': [one => one.core.rollback('dev'), /^upstream group dev rolled back/],
  'an undo of the waiting group': [one => one.core.rollback('prod'), /rolled back while the change waited/],
  'a deleted upstream group': [one => one.core.deleteGroup('staging'), /staging was deleted/],
  'an abort': [one => one.writes.rollout('prod', 'abort', ADMIN), /^aborted$/],
  'a cancellation': [
    one => one.writes.cancelJob(waitOf(one.core.leader.view, 'prod')?.job ?? '', 'stop-after-current', ADMIN),
    /^cancelled$/,
  ],
  'a superseding fix': [
    one => one.set('/prod', { name: 'fixed' }, { supersede: true }),
    /^superseded by job/,
  ],
}

for (const [cause, [act, reason]] of Object.entries(STOPS))
  test(`${cause} stops a change that is soaking`, async t => {
    const pipeline = await Pipeline.start(t)
    await pipeline.set('/prod', { name: 'live' })
    await pipeline.accept('prod')
    const job = await pipeline.soaking()
    await act(pipeline)
    await pipeline.wait(MINUTE)
    t.regex(pipeline.reason(job, 'prod') ?? '', reason)
    t.is(pipeline.core.job(job).state, 'failed')
    await pipeline.wait(30 * MINUTE)
    t.like(await pipeline.values('prod'), { pool: 1 })
  })

test('upstream groups accept other changes during a soak, and their failure does not stop it', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.soaking()
  const other = await pipeline.set('/staging', { name: 'bad' })
  await pipeline.reject('staging')
  await pipeline.accept('staging')
  t.is(pipeline.core.job(other).state, 'failed')
  await pipeline.wait(30 * MINUTE)
  t.like(await pipeline.values('prod'), { pool: 2 })
})

test('a change of one environment waits for nothing, even if every manifest is applied', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(ENVIRONMENTS.replace('name: prod }', 'name: live }'))
  t.deepEqual(pipeline.revisions(), [1, 1, 2])
})

test('a rollback reaches all groups at once, and ends the wait of the change that it reverts', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.soaking()
  await pipeline.set('/base', {}, { from: 1, isRollback: true })
  t.is(pipeline.core.job(job).state, 'failed')
  t.deepEqual(pipeline.revisions(), [3, 3, 2])
  for (const name of GROUPS) t.like(await pipeline.values(name), { pool: 1 })
  await pipeline.accept(...GROUPS)

  await pipeline.set('/base', {}, { from: 2, isRollback: true })
  t.deepEqual(
    pipeline.revisions(),
    [4, 3, 2],
    'production never ran version 2, so restoring it is no rollback',
  )
})

test('a freeze holds a group whose soak has ended, and an upstream failure still stops it', async t => {
  for (const isDegraded of [false, true]) {
    const pipeline = await Pipeline.start(t)
    await pipeline.soaking()
    await pipeline.core.submit(ADMIN, 'freeze', {})
    await pipeline.wait(60 * MINUTE)
    t.deepEqual(pipeline.revisions(), [2, 2, 1])
    if (isDegraded) await pipeline.reject('staging')
    if (isDegraded) checkFinalState(pipeline.core.kernel.state)
    await pipeline.core.submit(ADMIN, 'thaw', {})
    await pipeline.core.quiet()
    t.deepEqual(pipeline.revisions(), [2, 2, isDegraded ? 1 : 2])
  }
})

test('a user can skip a soak, and can deliver a change that an upstream group stopped', async t => {
  const pipeline = await Pipeline.start(t)
  await t.throwsAsync(pipeline.writes.skipWait('prod', ADMIN, false), { message: /no change is waiting/ })
  const job = await pipeline.soaking()
  await t.throwsAsync(pipeline.writes.rollout('prod', 'promote', ADMIN), {
    message: /konor rollout skip-wait prod/,
  })
  t.is((await pipeline.writes.skipWait('prod', ADMIN, false)).id, job)
  await pipeline.accept('prod')
  t.is(pipeline.core.job(job).state, 'succeeded')

  await pipeline.set('/base', { pool: 3 })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  await pipeline.writes.skipWait('prod', ADMIN, true)
  t.like(await pipeline.values('prod'), { pool: 3 })
})

test('under rollback-all, a failure in production also rolls back the groups before it', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.core.apply(ENVIRONMENTS.replace('pool: 1', 'pool: 2'), {
    onFailure: 'rollback-all',
  })
  await pipeline.accept('dev', 'staging')
  await pipeline.wait(30 * MINUTE)
  await pipeline.reject('prod')
  await pipeline.accept('prod', 'staging', 'dev')
  t.is(pipeline.core.job(job).state, 'failed')
  for (const name of GROUPS) t.like(await pipeline.values(name), { pool: 1 })
})

test('under rollback-all, an undo upstream does not bring the change back', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.core.apply(ENVIRONMENTS.replace('pool: 1', 'pool: 2'), {
    onFailure: 'rollback-all',
  })
  await pipeline.accept('dev', 'staging')
  await pipeline.core.rollback('staging')
  await pipeline.accept('staging', 'dev')
  t.is(pipeline.core.job(job).state, 'failed')
  for (const name of GROUPS) t.like(await pipeline.values(name), { pool: 1 }, name)
})

test('a soak continues when the waiting group reissues its content', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.soaking()
  await pipeline.core.rollback('prod', 1)
  await pipeline.accept('prod')
  await pipeline.wait(30 * MINUTE)
  await pipeline.accept('prod')
  t.is(pipeline.core.job(job).state, 'succeeded')
})

test('a queued rollback does not deliver a later change', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.soaking()
  await pipeline.core.submit(ADMIN, 'freeze', {})
  await pipeline.set('/base', {}, { from: 1, isRollback: true })
  await pipeline.core.apply(manifests('ConfigSet /base { entries: { pool: 9, color: red } }'))
  await pipeline.core.submit(ADMIN, 'thaw', {})
  await pipeline.core.quiet()
  for (const name of GROUPS) t.like(await pipeline.values(name), { pool: 1 }, name)
  await pipeline.accept(...GROUPS)
  t.like(await pipeline.values('dev'), { pool: 9 })
  t.like(await pipeline.values('prod'), { pool: 1 })
})

test('an undo keeps a stopped value out of production, and ends the unfinished changes that it removes', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.soaking()
  await pipeline.writes.rollout('prod', 'abort', ADMIN)
  const waiting = await pipeline.set('/base', { pool: 3 })
  await pipeline.accept('dev', 'staging')
  await pipeline.set('/base', {}, { isRollback: true })
  t.is(pipeline.core.job(waiting).state, 'failed')
  t.deepEqual(await pipeline.valuesOf('pool'), [2, 2, 1])
  await pipeline.set('/base', {}, { isRollback: true })
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
  await pipeline.accept(...GROUPS)

  await pipeline.soaking()
  const other = await pipeline.set('/base', { color: 'blue' })
  await pipeline.set('/base', {}, { from: 1, isRollback: true })
  t.is(pipeline.core.job(other).state, 'failed')
  for (const name of GROUPS) t.deepEqual(await pipeline.values(name), { pool: 1, color: 'red', name })
})

/** Sets `limit` in staging's and production's own ConfigSets. */
function inBoth(limit: number, more = ''): string {
  return manifests(
    `ConfigSet /staging { entries: { limit: ${limit} } }`,
    `ConfigSet /prod { entries: { limit: ${limit}${more} } }`,
  )
}

test("a queued change of production does not deliver a later job's untested value", async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/prod', { first: 1 })
  await pipeline.set('/prod', { second: 1 })
  await pipeline.core.apply(inBoth(5, ', name: prod, first: 1, second: 1'))
  await pipeline.accept('prod')
  t.like(await pipeline.values('prod'), { second: 1, limit: undefined })
  await pipeline.accept('prod', 'staging')
  t.like(await pipeline.values('prod'), { limit: undefined })
  await pipeline.wait(30 * MINUTE)
  t.like(await pipeline.values('prod'), { limit: 5 })
})

test("a stopped value in production's own ConfigSet stays out until staging runs its part", async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(inBoth(5))
  await pipeline.reject('staging')
  await pipeline.accept('staging')
  const stopped = 'upstream group staging does not run version 2 of /staging'
  t.is(pipeline.reason(await pipeline.core.apply(inBoth(5, ', other: 1')), 'prod'), stopped)
  t.is(pipeline.reason(await pipeline.core.retry('prod'), 'prod'), stopped)
  t.is(pipeline.reason(await pipeline.set('/prod', {}, { from: 2, isRollback: true }), 'prod'), stopped)
  await pipeline.set('/prod', { other: 1 })
  t.like(await pipeline.values('prod'), { other: 1, limit: undefined })
})

test('a cycle and an unknown upstream group are refused by name', async t => {
  const { core } = await Pipeline.start(t)
  const after = (name: string) =>
    core.apply(manifests(`Group dev { sets: [/base], policy: eventual, after: { groups: [${name}] } }`))
  await t.throwsAsync(after('prod'), {
    message: /^test.yaml:1: .*dev comes after prod, which comes after staging, which comes after dev$/,
  })
  await t.throwsAsync(after('dev'), { message: /cycle: dev comes after dev$/ })
  await t.throwsAsync(after('qa'), { message: /group qa does not exist/ })
  t.is(core.group('dev').after, undefined)
})

test('the order is visible over REST, and only a publisher can skip it or remove it', async t => {
  const { root, person } = await startTestCentral(t)
  const [editor, publisher] = [await person('ana', 'devs'), await person('bo', 'leads')]
  const prod = (after: string) => `Group prod { sets: [/shop/app], policy: eventual${after} }`
  const base = (value: number) => `ConfigSet /shop/app { entries: { a: ${value} } }`
  const declared = manifests(
    'Namespace /shop { roles: { editor: [devs], publisher: [leads] }, approvals: 0 }',
    base(1),
    'Group staging { sets: [/shop/app], policy: eventual }',
    prod(', after: { groups: [staging], soak: 1h }'),
  )
  t.is((await root('POST', 'apply', declared)).body.state, 'succeeded', 'a first revision has no soak')
  const { steps } = (await root('POST', 'plan', manifests(base(2)))).body.plan
  t.like(steps[0], { target: 'group/prod', needs: ['rollout-staging'], after: { soakMs: 60 * MINUTE } })
  const { id } = (await editor('POST', 'apply', manifests(base(2)))).body
  t.like((await editor('GET', 'groups/prod')).body.waiting, {
    job: id,
    reason: 'soaking for 1h in staging (no nodes in staging)',
  })
  t.is((await root('DELETE', 'groups/staging')).body.code, 'KONOR_ENGINE_IN_USE')
  t.is((await editor('POST', 'apply', manifests(prod('')))).status, 403)
  for (const body of [{}, { retry: true }])
    t.is((await editor('POST', 'groups/prod/rollout/skip-wait', body)).status, 403)
  t.like((await publisher('POST', 'groups/prod/rollout/skip-wait')).body, { id, state: 'succeeded' })
  const { items } = (await root('GET', 'audit')).body
  const skip = items.find(
    (one: { action: string; outcome: string }) =>
      one.action === 'rollout.skip-wait' && one.outcome === 'accepted',
  )
  t.like(skip, { actor: 'key/bo', resource: 'group/prod', detail: { job: id } })
})

test('keeping the running version waits for no soak', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { pool: 2 })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  const { id } = await pipeline.writes.keepRunning('dev', ADMIN)
  await pipeline.accept(...GROUPS)
  t.is(pipeline.core.job(id).state, 'succeeded')
})
