import test, { type ExecutionContext } from 'ava'
import * as fc from 'fast-check'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { ControlReads } from '../../../core/contract/reads.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { SEES_ALL } from '../../../core/governance/reader.ts'
import { ADMIN } from '../../../core/leader/core.test.kit.ts'
import { GROUPS, MINUTE, Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { readsOf } from '../writes/writes.test.kit.ts'
import { createReads } from './create-reads.ts'
import { CACHED_MS_MAX, CACHED_READS_MAX, ViewCache } from './view-cache.ts'

const ALL = { limit: 1_000 }

test('a write recomputes the views of its own group and job, and no others', async t => {
  const pipeline = await Pipeline.start(t)
  const reads = createReads(readsOf(pipeline.core))
  const job = await pipeline.set('/prod', { a: 1 })
  await pipeline.accept('prod')
  const read = () => [...GROUPS.map(name => reads.group(name)), reads.job(job)]
  const before = read()
  await pipeline.set('/dev', { a: 1 })
  t.deepEqual(
    read().map((view, at) => view === before[at]),
    [false, true, true, true],
  )
})

test('a result ends with a new answer, with its age, and when newer results fill the cache', async t => {
  const { core } = await Pipeline.start(t)
  const cache = new ViewCache(core.leader, () => core.clock.wallMs())
  let [answer, runs] = ['a', 0]
  const get = (): number =>
    cache.get('counted', (_, ask) => {
      ask(() => answer)
      return ++runs
    })
  t.deepEqual([get(), get()], [1, 1])
  answer = 'b'
  t.deepEqual([get(), get()], [2, 2])
  core.clock.jumpWallBy(-CACHED_MS_MAX - 1)
  t.deepEqual([get(), get()], [3, 3])
  for (let at = 0; at < CACHED_READS_MAX / 50; at++) cache.get(`other ${at}`, view => view.list('group'))
  t.deepEqual([get(), get()], [4, 4])
})

const LATE =
  'Group late { sets: [/base], policy: eventual, after: { groups: [waits], soak: 1h }, acceptRisks: [no-waves, requests-ignored, no-process] }'
/** Its node lacks the process, so no shared change reaches `late`. */
const WAITS = 'Group waits { sets: [/base], policy: eventual, processes: [web] }'
const WITHOUT_WAITS = { ...SEES_ALL, mayReadText: (address: string) => address !== groupAddress('waits') }

test('a group is at risk from its upstream group only for the readers of both', async t => {
  const { core } = await Pipeline.start(t)
  await core.apply(manifests(WAITS, LATE))
  const reads = createReads(readsOf(core))
  await core.join('waits', 'waits')
  t.false(reads.isAtRisk('late'))
  core.programs.set('waits', [])
  await core.applied('waits', 1, 'waits')
  await core.quiet()
  const risks = [SEES_ALL, WITHOUT_WAITS, SEES_ALL].map(reader => reads.isAtRisk('late', reader))
  t.deepEqual(risks, [true, false, true])
})

type Step = (pipeline: Pipeline, group: string, at: number, job: string) => Promise<unknown>

const STEPS: Readonly<Record<string, Step>> = {
  shared: (pipeline, _, at) => pipeline.set('/base', { pool: at }),
  own: (pipeline, group, at) => pipeline.set(`/${group}`, { own: at }),
  urgent: (pipeline, _, at) => pipeline.set('/base', { color: at }, { urgent: true }),
  accept: (pipeline, group) => pipeline.accept(group),
  acceptAll: pipeline => pipeline.accept(...GROUPS),
  reject: (pipeline, group) => pipeline.reject(group),
  undo: (pipeline, _group, _at, job) => pipeline.undo(job),
  pause: ({ writes }, group) => writes.rollout(group, 'pause', ADMIN),
  join: ({ core }, group, at) => core.join(group, `n${at}`),
  declare: ({ core }) => core.apply(manifests(WAITS, LATE)),
  freeze: ({ writes }) => writes.freeze(ADMIN),
  thaw: ({ writes }) => writes.thaw(ADMIN),
  wait: pipeline => pipeline.wait(MINUTE / 2),
}

async function everythingIn(reads: ControlReads) {
  const [groups, jobs] = [reads.groups(ALL).items, reads.jobs(ALL).items]
  const risks = groups.flatMap(({ name }) => [SEES_ALL, WITHOUT_WAITS].map(one => reads.isAtRisk(name, one)))
  const submissions = await Promise.all(jobs.map(({ id }) => reads.jobSubmission(id, SEES_ALL)))
  return { groups, jobs, risks, submissions }
}

test('after any history, a central that was polled throughout shows what a new one shows', async t => {
  const step = fc.tuple(fc.constantFrom(...Object.keys(STEPS)), fc.constantFrom(...GROUPS))
  const property = fc.property(fc.array(step, { minLength: 14, maxLength: 14 }), async steps => {
    const pipeline = await Pipeline.start()
    const polled = createReads(readsOf(pipeline.core))
    for (const [at, [name, group]] of steps.entries()) {
      // It must see a record, which relates journal time to the wall clock.
      const fresh = createReads(readsOf(pipeline.core))
      const job = polled.jobs({ limit: 1 }).items[0]?.id ?? ''
      await STEPS[name]?.(pipeline, group, at + 10, job).catch((thrown: unknown) => {
        if (!isKonorError(thrown)) throw thrown
      })
      await pipeline.writes.barrier()
      await pipeline.core.quiet()
      t.deepEqual(
        await everythingIn(polled),
        await everythingIn(fresh),
        JSON.stringify(steps.slice(0, at + 1)),
      )
    }
    await pipeline.core.stop()
  })
  await fc.assert(property, { numRuns: process.env['KONOR_TEST'] === 'full' ? 100 : 4, seed: 1 })
})

/** Starts a shared change that waits for one node, in 120 groups. */
async function startWideJob(t: ExecutionContext) {
  const pipeline = await Pipeline.start(t)
  const groups = Array.from({ length: 120 }, (_, at) => `Group w${at} { sets: [/base], policy: eventual }`)
  await pipeline.core.apply(manifests(...groups))
  const job = await pipeline.set('/base', { pool: 99 })
  return { pipeline, job, reads: createReads(readsOf(pipeline.core)) }
}

test('a wide job that changes during its read shows one state, and the next read shows the new one', async t => {
  const { pipeline, job, reads } = await startWideJob(t)
  const fresh = () => createReads(readsOf(pipeline.core)).job(job)
  const before = fresh()
  let rejected: Promise<unknown> | undefined
  t.deepEqual(
    await reads.jobInSteps(job, async () => void (await (rejected ??= pipeline.reject('dev')))),
    before,
  )
  t.notDeepEqual(fresh(), before)
  t.deepEqual(await reads.jobInSteps(job, async () => {}), fresh())
})

test('concurrent readers of a wide job share one computation', async t => {
  const { job, reads } = await startWideJob(t)
  const [one, other] = await Promise.all([1, 2].map(() => reads.jobInSteps(job, async () => {})))
  t.is(one, other)
  t.is(reads.job(job), one as JobView)
})

test('the readers that waited for an outdated view of a wide job share the next one', async t => {
  const { pipeline, job, reads } = await startWideJob(t)
  let rejected: Promise<unknown> | undefined
  const pause = async (): Promise<void> => void (await (rejected ??= pipeline.reject('dev')))
  const [first, second, third] = await Promise.all([1, 2, 3].map(() => reads.jobInSteps(job, pause)))
  t.notDeepEqual(second, first)
  t.is(third, second)
})
