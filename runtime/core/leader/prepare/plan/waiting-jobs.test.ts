import test, { type ExecutionContext } from 'ava'
import { createReads } from '../../../../server/central/reads/create-reads.ts'
import { readsOf } from '../../../../server/central/writes/writes.test.kit.ts'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../../core.test.kit.ts'
import { MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

/** Adds the unordered groups `x` and `y`, and leaves a rollout in progress in `x`. */
async function withBusyGroup(t: ExecutionContext): Promise<Pipeline> {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(
    manifests(
      'ConfigSet /x { entries: { a: 1 } }',
      'ConfigSet /y { entries: { a: 1 } }',
      'Group x { sets: [/x], policy: eventual }',
      'Group y { sets: [/y], policy: eventual }',
    ),
  )
  for (const name of ['x', 'y']) await pipeline.core.join(name, name)
  await pipeline.accept('x', 'y')
  await pipeline.set('/x', { a: 2 })
  return pipeline
}

/** The job also changes `/x`, so it queues and is planned again. */
function queueNewGroup({ core }: Pipeline, set: string, after: string): Promise<string> {
  return core.apply(
    manifests(
      'ConfigSet /x { entries: { a: 2, b: 1 } }',
      `Group asia { sets: [${set}], policy: eventual, after: { ${after} } }`,
    ),
  )
}

/** Leaves the first rollout of `asia` in progress. Both upstream groups hide `color`. */
async function withFirstRollout(t: ExecutionContext, after: string): Promise<Pipeline> {
  const pipeline = await Pipeline.start(t)
  const hiding = ['dev', 'staging'].map(
    name => `ConfigSet /${name} { entries: { name: ${name}, color: own } }`,
  )
  await pipeline.core.apply(
    manifests(
      ...hiding,
      `Group asia { sets: [/base], policy: eventual, after: { groups: [staging], ${after} } }`,
    ),
  )
  await pipeline.core.join('asia', 'asia')
  await pipeline.accept('dev', 'staging')
  return pipeline
}

test('a queued new group gets an urgent change that is still rolling out', async t => {
  const pipeline = await withBusyGroup(t)
  await pipeline.set('/base', { pool: 9 }, { urgent: true })
  await queueNewGroup(pipeline, '/base', 'groups: [staging]')
  await pipeline.accept('x', 'x', 'dev', 'staging', 'prod')
  t.is((await pipeline.values('asia'))['pool'], 9)
})

test('a queued new group starts without a later change that still soaks', async t => {
  const pipeline = await withBusyGroup(t)
  await queueNewGroup(pipeline, '/y', 'groups: [y], soak: 30m')
  await pipeline.set('/y', { a: 2 })
  await pipeline.accept('y', 'x', 'x')
  await pipeline.wait(MINUTE)
  t.is((await pipeline.values('asia'))['a'], 1)
  await pipeline.wait(40 * MINUTE)
  t.is((await pipeline.values('asia'))['a'], 2)
})

test('during a first rollout, only the keys of a change count as untested', async t => {
  const pipeline = await withFirstRollout(t, 'soak: 1m, untested: pause')
  const job = await pipeline.set('/base', { pool: 2 })
  const order = pipeline.core.job(job).plan?.order?.find(({ group }) => group === 'asia')
  t.like(order, { soakMs: MINUTE, untested: undefined })
})

test('during a first rollout, an untested key waits for a person, also without a soak', async t => {
  const pipeline = await withFirstRollout(t, 'untested: pause')
  await pipeline.set('/base', { color: 'blue' })
  await pipeline.accept('asia', 'dev', 'staging')
  await pipeline.wait(5 * MINUTE)
  t.is(pipeline.core.group('asia').lastRevision, 1)
})

test('a later change does not start a first revision that waits for another upstream group', async t => {
  const pipeline = await withBusyGroup(t)
  await pipeline.accept('x')
  await pipeline.core.apply(
    manifests(
      'ConfigSet /x { entries: { a: 3 } }',
      'ConfigSet /own { entries: { a: 3 } }',
      'Group asia { sets: [/y, /own], policy: eventual, after: { groups: [x, y], soak: 1m } }',
    ),
  )
  await pipeline.set('/y', { b: 1 })
  await pipeline.accept('y')
  await pipeline.wait(5 * MINUTE)
  t.is(pipeline.core.group('asia').committed, null)
  await pipeline.accept('x')
  await pipeline.wait(20 * MINUTE)
  t.like(await pipeline.values('asia'), { a: 3, b: 1 })
})

test('a cancellation stops the rest of a job, and names the group that has a part of it', async t => {
  const pipeline = await withBusyGroup(t)
  await pipeline.set('/x', { b: 1 })
  const job = await pipeline.core.apply(
    manifests('ConfigSet /x { entries: { a: 2, b: 1, c: 1 } }', 'ConfigSet /y { entries: { a: 666 } }'),
  )
  await pipeline.accept('x')
  const { state, warnings = [] } = await pipeline.writes.cancelJob(job, 'stop-after-current', ADMIN)
  t.is(state, 'cancelled')
  t.regex(warnings.join(), /includes its changes for x\./)
  t.is(pipeline.core.group('y').lastRevision, 1)
})

test('an import that repeats an unfinished change names its job', async t => {
  const { writes, core } = await withBusyGroup(t)
  const { warnings = [] } = await writes.importEntries([{ path: '/x', set: { a: 2 } }], ADMIN)
  t.true(warnings.join().includes(`/x is unchanged, but job ${core.group('x').holder} `))
})

test('a queued job whose value is already committed does not fail with a later one', async t => {
  const pipeline = await withBusyGroup(t)
  await pipeline.set('/x', { b: 1 })
  const carried = await pipeline.set('/x', { c: 1 })
  await pipeline.accept('x')
  const later = await pipeline.set('/x', { d: 666 })
  await pipeline.accept('x')
  await pipeline.reject('x')
  await pipeline.accept('x')
  t.deepEqual([pipeline.view(carried).state, pipeline.view(later).state], ['succeeded', 'failed'])
})

test('a queued change soaks for a group that a later job created', async t => {
  const pipeline = await withBusyGroup(t)
  const asia = manifests(
    'Group asia { sets: [/x, /y], policy: eventual, after: { groups: [x, y], soak: 30m } }',
  )
  await pipeline.accept('x')
  await pipeline.core.apply(asia)
  await pipeline.set('/x', { a: 3 })
  const job = await pipeline.set('/x', { b: 1 })
  await pipeline.core.deleteGroup('asia')
  await pipeline.set('/y', { a: 2 })
  await pipeline.core.apply(asia)
  await pipeline.accept('x', 'y')
  const order = pipeline.core.job(job).plan?.order?.find(({ group }) => group === 'asia')
  t.is(order?.soakMs, 30 * MINUTE)
})

test('a job that waits for a paused job in an upstream group names it, and needs a person', async t => {
  const pipeline = await Pipeline.start(t)
  const paused = await pipeline.set('/staging', { name: 'next' })
  await pipeline.writes.rollout('staging', 'pause', ADMIN)
  const job = await pipeline.core.apply(
    manifests('Group asia { sets: [/base], policy: eventual, after: { groups: [staging] } }'),
  )
  const { needsPerson, reason = '' } = pipeline.view(job)
  t.true(needsPerson)
  t.true(reason.includes(`waiting for job ${paused} to finish in staging`))
})

test('a deletion that waited for a thaw does not report the freeze afterwards', async t => {
  const pipeline = await withBusyGroup(t)
  await pipeline.writes.freeze(ADMIN)
  await pipeline.core.deleteGroup('y')
  const id = createReads(readsOf(pipeline.core)).jobs({ limit: 1 }).items[0]?.id
  await pipeline.writes.thaw(ADMIN)
  await pipeline.core.quiet()
  t.like(pipeline.view(id ?? ''), { kind: 'delete-group', state: 'succeeded', reason: undefined })
})
