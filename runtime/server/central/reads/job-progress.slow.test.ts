import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../../../core/leader/core.test.kit.ts'
import { MINUTE, Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { guardReads } from '../../api/guard-reads.ts'
import { readsOf } from '../writes/writes.test.kit.ts'
import { createReads } from './create-reads.ts'

const WAVES = 'Policy waves { uses: gradual, with: { waves: [1, 100%], bake: 5m } }'

/** Production has three nodes, and follows staging after 30 minutes. */
async function start(t: ExecutionContext, ...policies: readonly string[]) {
  const pipeline = await Pipeline.start(t)
  const { core } = pipeline
  const reads = createReads(readsOf(core))
  await core.join('prod', 'p2', 'p3')
  await core.applied('prod', 1, 'p2', 'p3')
  await core.apply(
    manifests(
      ...policies,
      'Group prod { sets: [/base, /prod], policy: waves, after: { groups: [staging], soak: 30m } }',
    ),
  )
  const progress = (id: string, source = reads as ReturnType<typeof guardReads>) => {
    const [job] = source.withProgress([source.job(id)])
    const found = job?.groups.find(({ group }) => group === 'prod')?.progress
    t.is(job?.earliestEndAt, found?.earliestEndAt)
    const at = found?.earliestEndAt
    return { ...found, minutes: at && Math.round((Date.parse(at) - core.clock.wallMs()) / MINUTE) }
  }
  const applyWave = async (): Promise<void> => {
    await core.applied('prod', 2, ...(core.cohort('prod', 2) ?? ['prod', 'p2', 'p3']))
    await core.quiet()
  }
  return { pipeline, reads, progress, applyWave }
}

test('the earliest end counts down through the soak and the waves, and a healthy job meets it', async t => {
  const { pipeline, progress, applyWave } = await start(t, WAVES)
  const job = await pipeline.set('/base', { pool: 2 })
  t.like(progress(job), { phase: 'awaiting-upstream', minutes: 40 })
  await pipeline.accept('dev', 'staging')
  await pipeline.wait(10 * MINUTE)
  t.like(progress(job), { phase: 'soaking', waitsFor: 'soaking for 30m in staging', minutes: 30 })
  await pipeline.wait(20 * MINUTE)
  t.like(progress(job), { phase: 'rolling', wave: { index: 1, of: 2 }, waitsForNodes: true, minutes: 10 })
  await applyWave()
  await pipeline.wait(2 * MINUTE)
  t.like(progress(job), {
    nodes: { total: 3, delivered: 1 },
    waitsFor: 'this wave is baking, and is judged by any requests that its processes count',
    waitsForNodes: undefined,
    minutes: 8,
  })
  await pipeline.wait(3 * MINUTE)
  await applyWave()
  t.like(progress(job), { wave: { index: 2, of: 2 }, minutes: 5 })
  await pipeline.wait(5 * MINUTE)
  t.is(pipeline.view(job).state, 'succeeded')
  t.deepEqual(progress(job), { minutes: undefined })
})

for (const [name, minutes, spec] of [
  ['repeating waves', 15, 'uses: gradual, with: { waves: [{ step: 1 }] }'],
  ['the rest, which does not bake', 5, 'uses: gradual, with: { waves: [1] }'],
  ['empty waves', 20, 'uses: gradual'],
  ['skipped waves', 15, 'uses: gradual, with: { skipEmptyWaves: true }'],
  ['a chain', 27, 'uses: canary, with: { cohort: 1, bake: 7m, then: gradual }'],
] as const)
  test(`the earliest end is the real end with ${name}`, async t => {
    const { pipeline, progress, applyWave } = await start(t, `Policy waves { ${spec} }`)
    const job = await pipeline.set('/prod', { a: 1 })
    for (let left = minutes; left > 0; left--) {
      t.is(progress(job).minutes, left)
      await applyWave()
      await pipeline.wait(MINUTE)
    }
    await applyWave()
    t.is(pipeline.view(job).state, 'succeeded')
  })

test('a queued job ends after the rollout ahead, and a pause or a freeze leaves no estimate', async t => {
  const { pipeline, progress } = await start(t, WAVES)
  const first = await pipeline.set('/prod', { a: 1 })
  const second = await pipeline.set('/prod', { b: 1 })
  t.like(progress(second), { phase: 'queued', wave: undefined, minutes: 20 })
  await pipeline.writes.rollout('prod', 'pause', ADMIN)
  t.like(progress(first), { phase: 'paused', needsPerson: true, minutes: undefined })
  t.is(progress(second).minutes, undefined)
  await pipeline.writes.rollout('prod', 'resume', ADMIN)
  await pipeline.writes.freeze(ADMIN)
  t.like(progress(first), { phase: 'frozen', minutes: undefined })
})

test('a closed window names its opening time, and no earlier end', async t => {
  const policy = 'Policy waves { uses: constrained, with: { windows: [{ from: "03:00", to: "04:00" }] } }'
  const { pipeline, progress } = await start(t, policy)
  const found = progress(await pipeline.set('/prod', { a: 1 }))
  t.like(found, { phase: 'awaiting-window', minutes: undefined })
  t.regex(found.waitsFor ?? '', /03:00/)
})

test('a replaced job shows the progress of its successor', async t => {
  const { pipeline, progress } = await start(t, WAVES)
  const first = await pipeline.soaking()
  await pipeline.set('/base', { pool: 3 })
  t.like(progress(first), { phase: 'awaiting-upstream', minutes: 40 })
})

test('every job of a batch shows the shared rollout', async t => {
  const { pipeline, progress, applyWave } = await start(t, WAVES)
  await pipeline.set('/prod', { a: 1 })
  const [carrier, carried] = [await pipeline.set('/prod', { b: 1 }), await pipeline.set('/prod', { c: 1 })]
  for (const _ of [1, 2]) {
    await applyWave()
    await pipeline.wait(5 * MINUTE)
  }
  t.like(progress(carried), { phase: 'rolling', wave: { index: 1, of: 2 }, minutes: 10 })
  t.true(progress(carried).waitsFor?.includes(`together with job ${carrier}`))
})

test('only a reader of the group learns what it waits for', async t => {
  const { pipeline, reads, progress } = await start(t, WAVES)
  const job = await pipeline.set('/prod', { a: 1 })
  const reader = {
    ...reads.readerOf(ADMIN.principal),
    seesAll: false,
    mayReadText: (address: string) => address !== 'group/prod',
    asOf: () => reader,
  }
  t.truthy(progress(job).waitsFor)
  t.like(progress(job, guardReads(reads, reader)), {
    phase: 'rolling',
    waitsFor: undefined,
  })
})
