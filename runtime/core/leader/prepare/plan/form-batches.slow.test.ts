import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { versionOutcomes } from '../../../../server/central/reads/path-changes.ts'
import { ADMIN } from '../../core.test.kit.ts'
import { MINUTE, Pipeline } from '../../pipeline.test.kit.ts'
import { lastChange } from '../../suspected-change.ts'
import { jobDeliveringHead } from '../versions/baseline.ts'

const PATIENT = 'Policy patient { uses: eventual, with: { progressTimeout: 5h } }'
const prod = (more = '') =>
  `Group prod { sets: [/base, /prod], policy: patient, after: { groups: [staging], soak: 2m }${more} }`
const statesOf = ({ core }: Pipeline, jobs: readonly string[]) => jobs.map(id => core.job(id).state)
const keysIn = async (fleet: Pipeline, group = 'prod') =>
  Object.keys(await fleet.values(group))
    .filter(key => key.length === 1)
    .join('')

async function start(t: ExecutionContext): Promise<Pipeline> {
  const fleet = await Pipeline.start(t)
  await fleet.core.apply(manifests(PATIENT, prod()))
  return fleet
}

/** Writes one job per key, and lets dev and staging commit them. */
async function soak(fleet: Pipeline, keys: string): Promise<string[]> {
  const jobs: string[] = []
  for (const key of keys) {
    jobs.push(await fleet.set('/base', { [key]: 1 }))
    // Soaks that end together queue in the order of their IDs, which have the time.
    await fleet.wait(1)
  }
  await fleet.accept('dev', 'dev', 'staging', 'staging')
  return jobs
}

/** Production rolls out a, b and c together, while y and z soak. */
async function batch(t: ExecutionContext, beforeStart?: (fleet: Pipeline) => Promise<unknown>) {
  const fleet = await start(t)
  await fleet.set('/prod', { busy: 1 })
  const jobs = await soak(fleet, 'abc')
  await fleet.wait(10 * MINUTE)
  const later = await soak(fleet, 'yz')
  await beforeStart?.(fleet)
  await fleet.accept('prod')
  return { fleet, jobs, later }
}

test('soaked jobs share a rollout and its outcome, and soaking jobs stay out', async t => {
  const { fleet, jobs } = await batch(t)
  t.is(await keysIn(fleet), 'abc')
  t.is(fleet.view(jobs[2] ?? '').reason, `rolling out to prod together with job ${jobs[0]}`)
  await fleet.accept('prod')
  t.deepEqual(
    fleet.view(jobs[2] ?? '').groups.map(({ outcome, revision }) => `${outcome} ${revision}`),
    Array(3).fill('committed 3'),
  )
  t.like(lastChange(fleet.core.leader.view, fleet.core.group('prod')), { otherJobs: jobs.slice(1) })
})

test('a carried job shows the state of its batch', async t => {
  const { fleet, jobs } = await batch(t)
  const step = () => fleet.view(jobs[1] ?? '').plan.steps.find(({ id }) => id === 'rollout-prod')?.state
  t.is(step(), 'running')
  await fleet.writes.rollout('prod', 'pause', ADMIN)
  t.is(step(), 'paused')
  t.like(fleet.view(jobs[1] ?? ''), { state: 'paused', needsPerson: true })
})

test('the history has the outcome of each version in a batch', async t => {
  const fleet = await start(t)
  await soak(fleet, 'abcd')
  for (const version of [3, 4, 5])
    t.deepEqual(
      versionOutcomes(fleet.core.leader.view, '/base', version, []),
      ['dev', 'staging'].map(group => ({ group, revision: 3, outcome: 'committed' })),
    )
})

test('a carried job that starts after the rollback of its batch delivers nothing', async t => {
  const fleet = await start(t)
  await fleet.set('/dev', { busy: 1 })
  await fleet.set('/dev', { a: 1 })
  const job = await fleet.set('/base', { b: 1 })
  await fleet.accept('dev')
  await fleet.core.submit(ADMIN, 'freeze', {})
  await fleet.accept('dev')
  await fleet.writes.rollback('dev', undefined, ADMIN)
  await fleet.accept('dev')
  await fleet.core.submit(ADMIN, 'thaw', {})
  await fleet.finish()
  t.deepEqual(await fleet.valuesOf('b'), [undefined, undefined, undefined])
  t.is(fleet.view(job).state, 'failed')
})

test('a batch carries jobs of other ConfigSets', async t => {
  const { fleet } = await batch(t, one => one.set('/prod', { p: 1 }))
  t.is(await keysIn(fleet), 'abcp')
})

test('skip-wait releases one job', async t => {
  const { fleet } = await batch(t, one => one.writes.skipWait('prod', ADMIN, false))
  t.is(await keysIn(fleet), 'abcy')
})

test('jobs that became due during a freeze share a rollout', async t => {
  const fleet = await start(t)
  await soak(fleet, 'abc')
  await fleet.core.submit(ADMIN, 'freeze', {})
  await fleet.wait(10 * MINUTE)
  await fleet.core.submit(ADMIN, 'thaw', {})
  await fleet.core.quiet()
  t.is(await keysIn(fleet), 'abc')
})

for (const [verb, index, rest] of [
  ['undo', 0, 'bc'],
  ['undo', 1, 'ac'],
  ['cancel', 2, 'ab'],
] as const)
  test(`after ${verb} of job ${index + 1}, the rest of its batch starts again together`, async t => {
    const { fleet, jobs } = await batch(t)
    const [job = ''] = jobs.splice(index, 1)
    await (verb === 'undo' ? fleet.undo(job) : fleet.writes.cancelJob(job, 'stop-after-current', ADMIN))
    await fleet.core.quiet()
    if (verb === 'undo') await fleet.accept('dev', 'staging', 'prod')
    t.is(await keysIn(fleet), rest)
    await fleet.accept('prod')
    t.deepEqual(statesOf(fleet, jobs), ['succeeded', 'succeeded'])
  })

test('only the jobs of a rejected batch run alone', async t => {
  const { fleet, jobs, later } = await batch(t)
  await fleet.wait(10 * MINUTE)
  const tried: string[] = []
  for (let round = 0; round < 8; round++) {
    const keys = await keysIn(fleet)
    if (fleet.core.group('prod').candidate) tried.push(keys)
    await (keys.includes('b') ? fleet.reject('prod') : fleet.accept('prod'))
  }
  t.deepEqual(tried, ['abc', 'a', 'ab', 'ac', 'acyz'])
  t.deepEqual(statesOf(fleet, [...jobs, ...later]), ['succeeded', 'failed', ...Array(3).fill('succeeded')])
})

test('an abort fails the batch, and spares the soaking jobs', async t => {
  const { fleet, jobs } = await batch(t)
  await fleet.writes.rollout('prod', 'abort', ADMIN)
  await fleet.finish()
  t.deepEqual(statesOf(fleet, jobs), ['failed', 'failed', 'failed'])
  t.is(await keysIn(fleet), 'yz')
})

test('a carried job soaks, even if each environment has its own ConfigSet', async t => {
  const fleet = await start(t)
  await fleet.set('/dev', { busy: 1 })
  await fleet.set('/dev', { a: 1 })
  const edits = ['/dev', '/prod'].map(path => ({ path, set: { b: 1 } }))
  await fleet.writes.importEntries(edits, ADMIN)
  await fleet.accept('dev', 'dev')
  t.deepEqual([await keysIn(fleet, 'dev'), await keysIn(fleet)], ['ab', ''])
  await fleet.wait(10 * MINUTE)
  t.is(await keysIn(fleet), 'b')
})

test('a change of an override keeps its own canary', async t => {
  const fleet = await start(t)
  const override = ', overrides: [{ where: { region: eu }, set: /eu }]'
  await fleet.core.apply(manifests('ConfigSet /eu { entries: {} }', prod(override)))
  await fleet.set('/prod', { a: 1 })
  await fleet.set('/eu', { e: 1 })
  const carried = await fleet.set('/prod', { b: 1 })
  await fleet.accept('prod')
  t.deepEqual(fleet.core.group('prod').candidate?.carries, [carried])
})

for (const isRejected of [true, false])
  test(`crashes on a later candidate that ${isRejected ? 'fails spare' : 'commits stop'} a soaking job`, async t => {
    const fleet = await start(t)
    const run = (revision: number, exits: number) =>
      fleet.core.programs.set('staging', [
        { process: 'app', instance: '1', revision, state: 'running', sinceMs: 0, exits },
      ])
    run(1, 0)
    await fleet.accept('staging')
    run(2, 0)
    const jobs = await soak(fleet, 'a')
    await fleet.set('/staging', { s: 1 })
    run(3, 2)
    await (isRejected ? fleet.reject('staging') : fleet.accept('staging'))
    t.deepEqual(statesOf(fleet, jobs), [isRejected ? 'rolling.running' : 'failed'])
  })

for (const [entries, soaks] of [
  ['pool: 1, color: red', false],
  ['pool: 1, color: red, name: hidden', true],
] as const)
  test(`a revert ${soaks ? 'that adds a hidden entry soaks' : 'of a rejected value does not soak'}`, async t => {
    const fleet = await start(t)
    await fleet.set('/base', { pool: 666 })
    await fleet.reject('dev')
    await fleet.accept('dev')
    const job = await fleet.core.apply(manifests(`ConfigSet /base { entries: { ${entries} } }`))
    await fleet.accept('dev', 'staging', 'prod')
    t.is(fleet.core.job(job).state, soaks ? 'rolling.running' : 'succeeded')
  })

test('a revert that ends before a soaking job does not make the path look held', async t => {
  const fleet = await start(t)
  const [job] = await soak(fleet, 'a')
  await fleet.set('/base', { pool: 666 })
  await fleet.set('/base', { pool: 1 })
  await fleet.accept('dev', 'staging')
  t.is(jobDeliveringHead(fleet.core.leader.view, '/base', 'prod'), job)
})
