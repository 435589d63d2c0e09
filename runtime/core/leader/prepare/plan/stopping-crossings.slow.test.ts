// Where the rules that stop a change meet other features.
import test, { type ExecutionContext } from 'ava'
import { manifests, startTestCentral } from '../../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../../core.test.kit.ts'
import { GROUPS, MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

async function apply(pipeline: Pipeline, lines: string[], options = {}) {
  const id = await pipeline.core.apply(manifests(...lines), options)
  await pipeline.core.quiet()
  return id
}

async function twoGroups(pipeline: Pipeline) {
  await apply(pipeline, [
    'ConfigSet /x { entries: { v: 1 } }',
    'ConfigSet /y { entries: { v: 1 } }',
    'Group x { sets: [/x], policy: eventual }',
    'Group y { sets: [/y], policy: eventual }',
  ])
  for (const g of ['x', 'y']) await pipeline.core.join(g, g)
  await pipeline.accept('x', 'y')
}
const BOTH = ['ConfigSet /x { entries: { v: 666 } }', 'ConfigSet /y { entries: { v: 2 } }']

test('revert that repeats a soaking key does not deliver it', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { color: 'blue' })
  await pipeline.set('/base', { pool: 2 })
  await pipeline.core.submit(ADMIN, 'freeze', {})
  await pipeline.set('/base', { pool: 1, color: 'blue' })
  t.is((await pipeline.committed('prod')).color, 'red')
})

test('undo of a layer removal does not deliver an untested head', async t => {
  const pipeline = await Pipeline.start(t)
  const j = await apply(pipeline, [
    'Group prod { sets: [/prod], policy: eventual, after: { groups: [staging], soak: 30m } }',
  ])
  await pipeline.finish()
  await pipeline.set('/base', { pool: 666 })
  await pipeline.undo(j)
  t.is((await pipeline.committed('prod')).pool, 1)
})

for (const how of ['abort', 'reject', 'undo', 'pause'] as const)
  test(`a takeover does not resend a value after ${how}`, async t => {
    const pipeline = await Pipeline.start(t)
    await twoGroups(pipeline)
    await apply(pipeline, BOTH)
    if (how === 'reject') await pipeline.reject('x')
    else if (how === 'undo') {
      await pipeline.accept('x')
      await pipeline.core.rollback('x')
    } else await pipeline.writes.rollout('x', how, ADMIN)
    await pipeline.core.quiet()
    if (how === 'reject' || how === 'undo') await pipeline.accept('x')
    await pipeline.set('/y', { v: 3 })
    await pipeline.accept('x', 'y')
    t.is((await pipeline.committed('x')).v, 1)
  })

test('a value canceled before staging does not reach prod through a replan', async t => {
  const pipeline = await Pipeline.start(t)
  await apply(pipeline, [
    'Group staging { sets: [/base, /staging], policy: eventual, after: { groups: [dev], soak: 5m } }',
  ])
  const first = await pipeline.set('/base', { pool: 666 })
  await pipeline.accept('dev')
  await apply(pipeline, ['ConfigSet /base { entries: { pool: 666, color: blue } }'])
  await pipeline.accept('dev')
  await pipeline.writes.cancelJob(first, 'stop-after-current', ADMIN)
  await pipeline.wait(6 * MINUTE)
  await pipeline.accept('staging')
  await pipeline.set('/prod', { name: 'live' })
  await pipeline.finish()
  const [, staging, prod] = await pipeline.valuesOf('pool')
  t.true(prod !== 666 || staging === 666, 'prod runs a value that staging never ran')
})

test('a takeover keeps rollback-all', async t => {
  const pipeline = await Pipeline.start(t)
  await twoGroups(pipeline)
  await apply(pipeline, BOTH, { onFailure: 'rollback-all' })
  await pipeline.set('/y', { v: 3 })
  await pipeline.accept('x')
  await pipeline.reject('y')
  await pipeline.accept('x', 'y', 'x')
  t.is((await pipeline.committed('x')).v, 1)
})

test('undo of a manifest removes the rejected value that it delivered', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { pool: 666 })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  const j = await apply(pipeline, ['ConfigSet /base { entries: { pool: 666, color: blue } }'])
  await pipeline.finish()
  await pipeline.undo(j)
  await pipeline.accept(...GROUPS)
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
})

test('an ordinary write does not slow the other keys of an urgent change', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { pool: 0, color: 'off' }, { urgent: true })
  await pipeline.set('/base', { pool: 5 })
  await pipeline.accept(...GROUPS, ...GROUPS)
  t.is((await pipeline.values('prod')).color, 'off')
})

test('a takeover keeps the soak', async t => {
  const pipeline = await Pipeline.start(t)
  await apply(pipeline, [
    'ConfigSet /base { entries: { pool: 2, color: red } }',
    'ConfigSet /prod { entries: { name: a } }',
  ])
  await pipeline.accept('dev', 'staging')
  await pipeline.set('/prod', { name: 'b' })
  await pipeline.accept(...GROUPS)
  t.is((await pipeline.values('prod')).pool, 1)
})

for (const n of [3, 100])
  test(`undo of a repeated edit in ${n} groups`, async t => {
    const pipeline = await Pipeline.start(t)
    const names = Array.from({ length: n }, (_, i) => `w${i}`)
    await apply(pipeline, [
      'ConfigSet /w { entries: { v: 1 } }',
      ...names.map(g => `Group ${g} { sets: [/w], policy: eventual }`),
    ])
    for (const g of names) await pipeline.core.join(g, g)
    await pipeline.accept(...names)
    await pipeline.wait(MINUTE)
    const first = await pipeline.set('/w', { v: 2 })
    await pipeline.writes.cancelJob(first, 'abort-and-observe', ADMIN)
    await pipeline.core.quiet()
    await pipeline.accept(...names)
    const j = await pipeline.set('/w', { v: 2 })
    await pipeline.accept(...names)
    await pipeline.undo(j)
    t.is((await pipeline.committed('w0')).v, 1)
  })

test('a group created during a soak loses an undone value', async t => {
  const pipeline = await Pipeline.start(t)
  const a = await pipeline.soaking()
  await apply(pipeline, [
    'Group late { sets: [/base], policy: eventual, after: { groups: [staging], soak: 30m } }',
  ])
  await pipeline.core.join('late', 'late')
  await pipeline.undo(a)
  await pipeline.accept('late')
  await pipeline.accept(...GROUPS, 'late')
  t.is((await pipeline.values('late')).pool, 1)
})

test('a revert keeps the rejected keys of a manifest out', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { color: 'evil' })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  await apply(pipeline, ['ConfigSet /base { entries: { pool: 2, color: evil } }'])
  await apply(pipeline, ['ConfigSet /base { entries: { pool: 1, color: evil } }'])
  t.is((await pipeline.values('prod')).color, 'red')
})

test('an editor cannot pass a freeze with a new value', async t => {
  const { root, person } = await startTestCentral(t)
  const editor = await person('ana', 'devs')
  await root(
    'POST',
    'apply',
    manifests(
      'ConfigSet /shop/app { entries: { a: 1, b: 1 } }',
      'Group shop { sets: [/shop/app], policy: eventual }',
      'Namespace /shop { approvals: 0, roles: { editor: [devs], publisher: [leads] } }',
    ),
  )
  await root('POST', 'freeze', {})
  for (const set of [{ b: 666 }, { a: 2 }, { a: 1, b: 666 }])
    await editor('PATCH', 'config/shop/app/', { set })
  const g = (await root('GET', 'groups/shop')).body
  t.is(g.committed.revision, 1)
})

for (const how of ['set', 'urgent', 'undo'])
  test(`${how} while a group's deletion is queued ends`, async t => {
    const pipeline = await Pipeline.start(t)
    await apply(pipeline, ['Group x { sets: [/base], policy: eventual }'])
    await pipeline.core.join('x', 'x')
    await pipeline.accept('x')
    const first = await pipeline.set('/base', { pool: 2 })
    await pipeline.writes.remove('group', 'x', undefined, ADMIN, { force: true })
    const j =
      how === 'undo'
        ? await pipeline.undo(first)
        : await pipeline.set('/base', { pool: 3 }, { urgent: how === 'urgent' })
    await pipeline.finish()
    t.not(pipeline.view(j).state, 'running')
  })

for (const [how, set, remove] of [
  ['value', { pool: 5 }, []],
  ['removal', {}, ['pool']],
] as const)
  test(`a soak does not wait for the urgent ${how} that its job repeats`, async t => {
    const pipeline = await Pipeline.start(t)
    await pipeline.set('/base', set, { remove, urgent: true })
    const job = await pipeline.set('/base', { ...set, color: 'blue' }, { remove })
    await pipeline.finish()
    t.is(pipeline.view(job).state, 'succeeded')
  })

test('an undo also stops the value of its job that a queued write has already reverted', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.set('/base', { pool: 5, color: 'blue' }, { urgent: true })
  const queued = await pipeline.set('/base', { pool: 1 })
  await pipeline.undo(job)
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 1, 1])
  await pipeline.finish()
  t.deepEqual([pipeline.view(job).state, pipeline.view(queued).state], ['failed', 'succeeded'])
})

/** Only dev rejects pool=2. pool=3 starts everywhere, and a later write returns to pool=2. */
async function returnedToSplitValue(t: ExecutionContext) {
  const pipeline = await Pipeline.start(t)
  await apply(
    pipeline,
    ['staging', 'prod'].map(name => `Group ${name} { sets: [/base, /${name}], policy: eventual }`),
  )
  await pipeline.set('/base', { pool: 2 })
  await pipeline.reject('dev')
  await pipeline.accept(...GROUPS)
  const replaced = await pipeline.set('/base', { pool: 3 })
  const later = await apply(pipeline, ['ConfigSet /base { entries: { pool: 2, color: red } }'])
  return { pipeline, replaced, later }
}

test('an undo of a replaced job names its open successor, even if that restores the declared value', async t => {
  const { pipeline, replaced, later } = await returnedToSplitValue(t)
  await t.throwsAsync(pipeline.undo(replaced), { message: new RegExp(`konor job undo ${later}`) })
})

test('an undo stops a value that only some groups ran before', async t => {
  const { pipeline, later } = await returnedToSplitValue(t)
  await pipeline.undo(later)
  await pipeline.finish()
  t.deepEqual(await pipeline.valuesOf('pool'), [1, 2, 2])
})
