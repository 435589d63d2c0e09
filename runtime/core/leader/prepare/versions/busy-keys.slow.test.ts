import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../../core.test.kit.ts'
import { ENVIRONMENTS, GROUPS, MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

type Values = Record<string, number | string>

async function write({ writes, core }: Pipeline, set: Values, bot = 'bot', more = {}) {
  const caller = { ...ADMIN, principal: `key/${bot}`, message: 'why' }
  const job = await writes.changeEntries({ path: '/base', set, remove: [], ...more }, caller)
  await core.quiet()
  return job
}

/** The job `ahead` delivers pool=5 and color=blue after three replacements, and pool=6 queues behind it. */
async function busy(t: ExecutionContext) {
  const pipeline = await Pipeline.start(t)
  const first = await write(pipeline, { pool: 2, color: 'blue' })
  for (const pool of [3, 4]) await write(pipeline, { pool })
  const ahead = await write(pipeline, { pool: 5 })
  const queued = await write(pipeline, { pool: 6 })
  return { pipeline, first, ahead, queued }
}

async function reachProduction(pipeline: Pipeline): Promise<void> {
  await pipeline.accept('dev', 'dev', 'staging', 'staging')
  await pipeline.wait(31 * MINUTE)
}

test('after three replacements a write queues and warns, and the newest takes over the queued ones', async t => {
  const { pipeline, first, ahead, queued } = await busy(t)
  t.notRegex(String(ahead.warnings), /--supersede/)
  t.regex(String(queued.warnings), new RegExp(`behind job ${ahead.id}.*--supersede`))
  t.like(queued, { state: 'queued', blockedBy: { job: ahead.id } })
  const newest = await write(pipeline, { pool: 7 })
  await reachProduction(pipeline)
  t.deepEqual(await pipeline.valuesOf('pool'), [5, 5, 5])
  await pipeline.accept('prod')
  t.deepEqual(await pipeline.valuesOf('pool'), [7, 5, 5])
  t.is(pipeline.view(first.id).state, 'succeeded')
  t.like(pipeline.view(queued.id), { state: 'running', supersededBy: newest.id })
  await pipeline.reject('dev')
  await pipeline.finish()
  t.is(pipeline.view(queued.id).state, 'failed')
})

test('a job that plans again delivers its own value, and no other job carries the queued one', async t => {
  const { pipeline } = await busy(t)
  await write(pipeline, { flag: 'off' }, 'alice', { urgent: true })
  await pipeline.accept(...GROUPS)
  await write(pipeline, { other: 1 }, 'alice')
  await reachProduction(pipeline)
  await pipeline.accept('prod')
  t.deepEqual(await pipeline.valuesOf('pool'), [5, 5, 5])
  await pipeline.finish()
  t.like(await pipeline.values('prod'), { pool: 6, color: 'blue', flag: 'off', other: 1 })
})

test('a write does not queue behind a job that needs the values which it takes over', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(
    manifests(
      'Schema /schemas/app { schema: { type: object, dependentRequired: { tls: [certificate] } } }',
      'Namespace /base { roles: { admin: [everyone] }, approvals: 0, schema: /schemas/app }',
    ),
  )
  const jobs = [await write(pipeline, { certificate: 'a.pem' })]
  for (const tls of [1, 2, 3, 4]) jobs.push(await write(pipeline, { tls }))
  jobs.push(await write(pipeline, { certificate: 'b.pem', tls: 5 }))
  await pipeline.finish()
  for (const { id } of jobs) t.is(pipeline.view(id).state, 'succeeded')
})

const INTERRUPTIONS: Record<string, [(pipeline: Pipeline) => Promise<unknown>, number]> = {
  'another caller': [one => write(one, { pool: 9 }, 'alice'), 9],
  "another caller's write of the job's other key": [one => write(one, { color: 'green' }, 'alice'), 6],
  'an urgent change': [one => write(one, { pool: 9 }, 'bot', { urgent: true }), 9],
  'a revert': [one => write(one, { pool: 1, color: 'red' }), 1],
  'a rejection': [one => one.reject('dev').then(() => one.accept('dev')), 6],
  'a repeat with supersede': [
    one => write(one, { pool: 9 }).then(() => write(one, { pool: 9 }, 'bot', { supersede: true })),
    9,
  ],
  'a write during a pause': [
    one => one.writes.rollout('dev', 'pause', ADMIN).then(() => write(one, { pool: 9, color: 'green' })),
    9,
  ],
}

for (const [name, [interrupt, pool]] of Object.entries(INTERRUPTIONS))
  test(`${name} stops the value of a job that has a queue`, async t => {
    const { pipeline } = await busy(t)
    await interrupt(pipeline)
    await pipeline.accept('dev')
    t.like(await pipeline.values('dev'), { pool })
    await pipeline.finish()
    t.deepEqual(await pipeline.valuesOf('pool'), [pool, pool, pool])
  })

test('the undo of a queued write lets the job ahead deliver its values', async t => {
  const { pipeline, ahead, queued } = await busy(t)
  await pipeline.undo(queued.id)
  await pipeline.finish()
  t.is(pipeline.view(ahead.id).state, 'succeeded')
  t.like(await pipeline.values('prod'), { pool: 5, color: 'blue' })
})

test('a write during a freeze replaces a job that has a queue', async t => {
  const { pipeline, ahead } = await busy(t)
  await pipeline.core.submit(ADMIN, 'freeze', {})
  const { id } = await write(pipeline, { pool: 9 })
  t.is(pipeline.view(ahead.id).supersededBy, id)
})

test('a value that is cancelled in the queue reaches no group', async t => {
  const { pipeline, queued } = await busy(t)
  await pipeline.writes.cancelJob(queued.id, 'stop-after-current', ADMIN)
  await pipeline.accept('dev')
  await write(pipeline, { color: 'green' }, 'alice')
  await pipeline.finish()
  t.like(await pipeline.values('prod'), { pool: 5, color: 'green' })
})

const BOTS: Record<string, (pipeline: Pipeline, round: number) => Promise<unknown>> = {
  'five bots take turns': (one, round) => write(one, { pool: round }, `bot-${round % 5}`),
  'a bot alternates keys': (one, round) => write(one, round % 2 === 0 ? { pool: round } : { size: round }),
  'a bot flips between two values': (one, round) => write(one, { pool: 1 + (round % 2) }),
  'a pipeline applies manifests': (one, round) =>
    one.core.apply(ENVIRONMENTS.replace('pool: 1, color: red', `pool: ${round}, color: blue`)),
}

for (const [name, step] of Object.entries(BOTS))
  test(`a change passes the soak while ${name}`, async t => {
    const pipeline = await Pipeline.start(t)
    const first = await write(pipeline, { pool: 2, color: 'blue' })
    for (let round = 10; round < 26; round++) {
      await step(pipeline, round)
      await pipeline.accept(...GROUPS, ...GROUPS)
      await pipeline.wait(5 * MINUTE)
    }
    t.is(pipeline.view(first.id).state, 'succeeded')
    t.like(await pipeline.committed('prod'), { color: 'blue' })
    await pipeline.finish()
    t.like(await pipeline.committed('prod'), await pipeline.declared())
  })

test('a queued write ends although its only group was deleted', async t => {
  const pipeline = await Pipeline.start(t)
  const set = (n: number) => pipeline.core.set({ n }, '/prod')
  for (const n of [1, 2, 3]) await set(n)
  await pipeline.core.deleteGroup('prod')
  // The fourth write frees the lock for the deletion. The others arrive before it has a new plan.
  const jobs = await Promise.all([4, 5, 6].map(set))
  await pipeline.wait(MINUTE)
  t.deepEqual(
    jobs.map(id => pipeline.core.job(id).state),
    Array(3).fill('succeeded'),
  )
})
