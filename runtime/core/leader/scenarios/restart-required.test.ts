import test, { type ExecutionContext } from 'ava'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { createReads } from '../../../server/central/reads/create-reads.ts'
import { readsOf } from '../../../server/central/writes/writes.test.kit.ts'
import { MINUTE, Pipeline } from '../pipeline.test.kit.ts'
import { pureSteps } from '../pure-steps.ts'
import type { StepExecutor } from '../step-runner.ts'

/** Staging applies its newest revision, with these restart keys for each running process. */
async function report({ core }: Pipeline, processes: Record<string, string[]>) {
  const revision = core.group('staging').lastRevision
  core.programs.set(
    'staging',
    Object.entries(processes).map(([process, keys]) => ({
      process,
      instance: '1',
      revision,
      state: 'running',
      sinceMs: 0,
      ...(keys.length > 0 && { restartRequired: keys }),
    })),
  )
  await core.applied('staging', revision, 'staging')
  await core.quiet()
}

/** Changes two keys. One of staging's two processes needs a restart for `pool`. */
async function changePool(t: ExecutionContext, after: string) {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(
    manifests(
      `Group prod { sets: [/base, /prod], policy: eventual, after: { groups: [staging], ${after} } }`,
    ),
  )
  await report(pipeline, { shop: [], proxy: [] })
  const job = await pipeline.set('/base', { pool: 2, color: 'blue' })
  await pipeline.accept('dev')
  await report(pipeline, { shop: ['pool'], proxy: [] })
  return { pipeline, job }
}

async function keysOf(pipeline: Pipeline, job: string) {
  const { groups } = await createReads(readsOf(pipeline.core)).withRestartKeys(pipeline.view(job))
  return {
    restart: groups.flatMap(one => one.restartRequired ?? []),
    untested: groups.flatMap(one => one.untested ?? []),
  }
}

const NONE = { restart: [], untested: [] }

test('a key is untested in a soak until its process has restarted', async t => {
  const { pipeline, job } = await changePool(t, 'soak: 5m')
  t.deepEqual(await keysOf(pipeline, job), { restart: ['pool'], untested: ['pool'] })
  t.regex(pipeline.view(job).reason ?? '', /soaking.*untested: pool/)
  await report(pipeline, { shop: [], proxy: [] })
  t.deepEqual(await keysOf(pipeline, job), NONE)
})

test('a key that reached the next group before the restart stays untested', async t => {
  const { pipeline, job } = await changePool(t, 'soak: 0s')
  await pipeline.accept('prod')
  await report(pipeline, { shop: [], proxy: [] })
  t.is(pipeline.view(job).state, 'succeeded')
  t.deepEqual(await keysOf(pipeline, job), { restart: [], untested: ['pool'] })
})

for (const minutes of [0, 10])
  test(`with untested: pause, a soak of ${minutes} minutes starts after the restart, and not at the stop`, async t => {
    const { pipeline, job } = await changePool(t, `soak: ${minutes}m, untested: pause`)
    await report(pipeline, { proxy: [] })
    await pipeline.wait(11 * MINUTE)
    t.like(pipeline.view(job), { state: 'paused', needsPerson: true })
    t.regex(pipeline.view(job).reason ?? '', /processes in staging need a restart to use pool/)
    await report(pipeline, { shop: [], proxy: [] })
    t.is((await pipeline.values('prod')).pool, minutes === 0 ? 2 : 1)
    await pipeline.wait(11 * MINUTE)
    t.is((await pipeline.values('prod')).pool, 2)
  })

test('a pending restart neither holds a later job, nor appears in it', async t => {
  const { pipeline, job } = await changePool(t, 'untested: pause')
  const later = await pipeline.set('/base', { size: 3 })
  await pipeline.accept('dev')
  await report(pipeline, { shop: ['pool'], proxy: [] })
  t.deepEqual(await keysOf(pipeline, later), NONE)
  t.deepEqual(await keysOf(pipeline, job), { restart: ['pool'], untested: ['pool'] })
  t.like(await pipeline.values('prod'), { pool: 1, size: 3 })
})

test('an undo lists a key with which a process has restarted, and the undone job does not', async t => {
  const { pipeline, job } = await changePool(t, 'soak: 5m')
  await report(pipeline, { shop: [] })
  const undo = await pipeline.undo(job)
  await pipeline.accept('dev')
  await report(pipeline, { shop: ['pool'] })
  t.deepEqual(await keysOf(pipeline, undo), { restart: ['pool'], untested: [] })
  t.deepEqual(await keysOf(pipeline, job), NONE)
})

/** Makes a step fail permanently until the returned function is called. Only for serial tests. */
function breakStep(t: ExecutionContext, step: StepExecutor): () => void {
  const original = { ...step }
  const repair = () => void Object.assign(step, original)
  t.teardown(repair)
  step.perform = () => Promise.reject(new KonorError('KONOR_API_JOB_FAILED', 'injected'))
  return repair
}

for (const [kind, after] of [
  ['restart-keys', 'untested: pause'],
  ['restart-keys', 'soak: 1m'],
  ['hidden-keys', 'soak: 1m'],
] as const)
  test.serial(`with ${after}, a failed ${kind} check holds the change until it succeeds`, async t => {
    const repair = breakStep(t, pureSteps[kind])
    const { pipeline, job } = await changePool(t, after)
    await report(pipeline, { shop: [], proxy: [] })
    await pipeline.wait(15 * MINUTE)
    t.is((await pipeline.values('prod')).pool, 1)
    t.regex(pipeline.view(job).reason ?? '', /central cannot check/)
    repair()
    await pipeline.wait(15 * MINUTE)
    t.is((await pipeline.values('prod')).pool, 2)
  })
