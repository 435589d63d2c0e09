import test from 'ava'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../../core.test.kit.ts'
import { MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

const STOPPED = 'upstream group staging does not run its change of sets, merge or overrides'
const DEEP = 'sets: [/base, /OWN], merge: deep'

/** Declares a group's layers. `/OWN` is the group's own ConfigSet. */
function group(name: 'staging' | 'prod', layers: string): string {
  const after = name === 'prod' ? ', after: { groups: [staging], soak: 10m }' : ''
  return manifests(`Group ${name} { ${layers.replace('OWN', name)}, policy: eventual${after} }`)
}

function both(layers: string): string {
  return `${group('staging', layers)}---\n${group('prod', layers)}`
}

async function rejectInStaging(pipeline: Pipeline, text: string): Promise<void> {
  await pipeline.core.apply(text)
  await pipeline.reject('staging')
  await pipeline.accept('staging')
}

const CHANGES = {
  'deep merge': DEEP,
  'order of sets': 'sets: [/OWN, /base]',
  'removal of a set': 'sets: [/OWN]',
  override: 'sets: [/base], overrides: [{ where: { region: eu }, set: /OWN }]',
}

for (const [name, layers] of Object.entries(CHANGES))
  test(`a retry delivers a stopped ${name} only after the upstream group has run it`, async t => {
    const pipeline = await Pipeline.start(t)
    await rejectInStaging(pipeline, both(layers))
    t.is(pipeline.reason(await pipeline.core.retry('prod'), 'prod'), STOPPED)

    await pipeline.core.retry('staging')
    await pipeline.accept('staging')
    await pipeline.core.retry('prod')
    t.is(pipeline.core.group('prod').lastRevision, 1)
    await pipeline.wait(10 * MINUTE)
    t.is(pipeline.core.group('prod').lastRevision, 2)
  })

test('a manifest that still has stopped layers is stopped, and skip-wait delivers them', async t => {
  const pipeline = await Pipeline.start(t)
  await rejectInStaging(pipeline, both(DEEP))
  const job = await pipeline.core.apply(group('prod', 'sets: [/OWN], merge: deep'))
  t.is(pipeline.reason(job, 'prod'), STOPPED)
  await pipeline.core.apply(group('staging', 'sets: [/base, /OWN]'))
  t.is(pipeline.reason(await pipeline.core.retry('prod'), 'prod'), STOPPED, 'only staging was reverted')
  await pipeline.writes.skipWait('prod', ADMIN, true)
  t.deepEqual(pipeline.core.group('prod').candidate?.layering, { merge: 'deep' })
})

test('layers without the stopped change do not wait, and corrected layers roll out in order', async t => {
  const pipeline = await Pipeline.start(t)
  await rejectInStaging(pipeline, both(DEEP))
  await pipeline.core.apply(group('prod', 'sets: [/OWN, /base]'))
  t.is(pipeline.core.group('prod').lastRevision, 2)
  await pipeline.accept('prod')

  await rejectInStaging(pipeline, both('sets: [/base], merge: deep'))
  const job = await pipeline.core.apply(both(DEEP))
  await pipeline.accept('staging')
  await pipeline.wait(10 * MINUTE)
  await pipeline.accept('prod')
  t.is(pipeline.core.job(job).state, 'succeeded')
})

test("a queued job does not deliver a later job's untested layers", async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/prod', { first: 1 })
  const queued = await pipeline.core.apply(group('prod', 'sets: [/OWN, /base]'))
  await pipeline.core.apply(both(DEEP))
  await pipeline.accept('prod')
  t.is(pipeline.core.job(queued).state, 'following')
  t.is(pipeline.core.group('prod').lastRevision, 2)
  await pipeline.accept('staging')
  await pipeline.wait(10 * MINUTE)
  t.like(pipeline.core.group('prod').candidate, { revision: 3, layering: { merge: 'deep' } })
})

test('an undo of a ConfigSet does not deliver its stopped override', async t => {
  const pipeline = await Pipeline.start(t)
  const edit = manifests('ConfigSet /prod { entries: { name: live } }')
  await rejectInStaging(pipeline, `${both(CHANGES.override)}---\n${edit}`)
  await pipeline.set('/prod', {}, { isRollback: true })
  t.like(pipeline.core.group('prod').committed, { sets: ['/base', '/prod'], layering: undefined })
  t.is(pipeline.core.group('prod').candidate, null)
})
