import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { createReads } from '../../../../server/central/reads/create-reads.ts'
import { readsOf } from '../../../../server/central/writes/writes.test.kit.ts'
import { checkFinalState } from '../../check-invariants.ts'
import { ADMIN, TestCore } from '../../core.test.kit.ts'
import { MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

const KEYS = ['a', 'b', 'c']
const GROUPS = ['api', 'web']
const document = (entries: object, path = '/a') => `ConfigSet ${path} ${JSON.stringify({ entries })}`

/** Starts two groups with a rollout in progress, so that further jobs queue. */
async function busy(t: ExecutionContext, policy = '{ uses: eventual, with: { onTimeout: rollback } }') {
  const fleet = new Pipeline(await TestCore.start())
  t.teardown(() => fleet.core.stop())
  const groups = GROUPS.map(name => `Group ${name} { sets: [/a, /b], policy: mine }`)
  await fleet.core.apply(manifests(document({}), document({}, '/b'), `Policy mine ${policy}`, ...groups))
  for (const name of GROUPS) await fleet.core.join(name, name)
  await fleet.accept(...GROUPS)
  await fleet.set('/b', { busy: 1 })
  return fleet
}

/** Queues one job per key, and starts their batch. */
async function startBatch(fleet: Pipeline, form: string, bad?: string): Promise<string[]> {
  const [jobs, entries]: [string[], Record<string, string>] = [[], {}]
  for (const key of KEYS) {
    const edit = { [key]: key === bad ? 'bad' : 'good' }
    Object.assign(entries, edit)
    jobs.push(
      await (form === 'edits' ? fleet.core.set(edit) : fleet.core.apply(manifests(document(entries)))),
    )
  }
  await fleet.accept(...GROUPS)
  return jobs
}

/** Ends all jobs. Only `web` rejects bad values. Returns the keys of each of its candidates. */
async function settle(fleet: Pipeline, restarts = false): Promise<string[]> {
  const tried: string[] = []
  for (let round = 0; round < 8; round++) {
    await fleet.accept('api')
    const values = await fleet.values('web')
    if (fleet.core.group('web').candidate) tried.push(KEYS.filter(key => key in values).join(''))
    await (Object.values(values).includes('bad') ? fleet.reject('web') : fleet.accept('web'))
    if (!restarts) continue
    await fleet.core.stop()
    fleet.core = await TestCore.start(fleet.core.journal)
  }
  checkFinalState(fleet.core.kernel.state)
  return tried
}

const statesOf = ({ core }: Pipeline, jobs: readonly string[]) => jobs.map(id => core.job(id).state)
const RETRIES = { a: ['a', 'b', 'bc'], b: ['a', 'ab', 'ac'], c: ['a', 'ab', 'abc'] }

const STOPS: Record<string, (fleet: Pipeline, carrier?: string) => Promise<unknown>> = {
  'an abort': ({ core }) => core.submit(ADMIN, 'control', { group: 'web', action: 'abort' }),
  'a timeout': fleet => fleet.wait(11 * MINUTE),
  'a silent process': ({ core }) =>
    core.report(
      'web',
      'web',
      { revision: 3, phase: 'rejected', reason: 'app did not acknowledge in time' },
      3,
    ),
  async 'a cancellation before the retry'(fleet, job) {
    await fleet.reject('web')
    await fleet.core.submit(ADMIN, 'cancel', { job, mode: 'abort-and-observe' })
  },
}

for (const form of ['edits', 'documents']) {
  test(`each job of a batch of ${form} lists only its own keys that need a restart`, async t => {
    const fleet = await busy(t)
    const jobs = await startBatch(fleet, form)
    fleet.core.programs.set('web', [
      {
        process: 'app',
        instance: '1',
        revision: 3,
        state: 'running',
        sinceMs: 0,
        restartRequired: ['a', 'c'],
      },
    ])
    await fleet.accept(...GROUPS)
    const reads = createReads(readsOf(fleet.core))
    const views = await Promise.all(jobs.map(id => reads.withRestartKeys(reads.job(id))))
    t.deepEqual(
      views.map(({ groups }) => groups.flatMap(one => one.restartRequired ?? [])),
      [['a'], [], ['c']],
    )
  })

  for (const [bad, retries] of Object.entries(RETRIES))
    test(`only the bad job ${bad} of a rejected batch of ${form} fails`, async t => {
      const fleet = await busy(t)
      const jobs = await startBatch(fleet, form, bad)
      t.deepEqual(await settle(fleet, bad === 'b'), ['abc', ...retries])
      t.deepEqual(
        statesOf(fleet, jobs),
        KEYS.map(key => (key === bad ? 'failed' : 'succeeded')),
      )
      t.is((await fleet.committed('api'))[bad], 'bad', 'the group that accepted the batch keeps it')
    })

  for (const [name, stop] of Object.entries(STOPS))
    test(`after ${name}, no value of a batch of ${form} is tried again`, async t => {
      const fleet = await busy(t)
      const jobs = await startBatch(fleet, form)
      await fleet.accept('api')
      await stop(fleet, jobs[0])
      t.deepEqual(await settle(fleet), [])
      t.deepEqual(statesOf(fleet, jobs), ['failed', 'failed', 'failed'])
      await fleet.core.retry('web')
      t.deepEqual(await settle(fleet), ['abc'])
    })
}

test('a batch that loses a node is not retried', async t => {
  const fleet = await busy(t)
  await fleet.core.apply(
    manifests('Policy mine { uses: gradual, with: { waves: [1, 100%], onTimeout: rollback } }'),
  )
  const jobs = await startBatch(fleet, 'edits')
  await fleet.core.liveness('offline', ...GROUPS)
  await fleet.wait(30 * MINUTE)
  t.deepEqual(statesOf(fleet, jobs), ['failed', 'failed', 'failed'])
  t.is(fleet.core.group('web').lastRevision, 4)
})

test('a batch that is rejected before any activation is retried', async t => {
  const fleet = await busy(t, '{ uses: strong }')
  await startBatch(fleet, 'edits', 'b')
  t.deepEqual(await settle(fleet), ['abc', ...RETRIES.b])
})

test('a job is carried with all of its paths', async t => {
  const fleet = await busy(t)
  await fleet.core.set({ a: 1 })
  await fleet.core.apply(manifests(document({ a: 1, b: 1 }), document({ busy: 1, c: 1 }, '/b')))
  t.deepEqual(await settle(fleet), ['', 'abc'])
})

test('a queued rollback-all job leaves its value in no group', async t => {
  const fleet = await busy(t)
  await fleet.core.set({ a: 1 })
  await fleet.core.set({ b: 'bad' }, '/a', { onFailure: 'rollback-all' })
  await fleet.core.set({ c: 1 })
  await settle(fleet)
  for (const name of GROUPS) t.deepEqual(await fleet.committed(name), { busy: 1, a: 1, c: 1 })
})

test('downstream groups wait for the retry of a rejected batch', async t => {
  const fleet = await Pipeline.start(t)
  await fleet.set('/dev', { busy: 1 })
  const job = await fleet.core.apply(
    manifests(document({ pool: 2, color: 'red' }, '/base'), document({ name: 'dev', busy: 1, a: 1 }, '/dev')),
  )
  const bad = await fleet.set('/dev', { b: 'bad' })
  await fleet.accept('dev')
  t.like(await fleet.values('dev'), { pool: 2, b: 'bad' })
  await fleet.reject('dev')
  await fleet.accept('dev', 'dev')
  await fleet.reject('dev')
  await fleet.finish()
  t.deepEqual(statesOf(fleet, [job, bad]), ['succeeded', 'failed'])
  t.deepEqual(await fleet.valuesOf('pool'), [2, 2, 2])
})

test('a batch that failed requests stop is retried', async t => {
  const fleet = await busy(t)
  await fleet.core.apply(manifests('Policy mine { uses: guarded, with: { waves: [100%], bake: 1m } }'))
  const jobs = await startBatch(fleet, 'edits', 'b')
  for (let round = 0; round < 20; round++) {
    fleet.core.verdict = (await fleet.values('web'))['b'] === 'bad' ? 'failed' : 'passed'
    await fleet.accept(...GROUPS)
    await fleet.wait(MINUTE / 2)
  }
  t.deepEqual(statesOf(fleet, jobs), ['succeeded', 'failed', 'succeeded'])
})
