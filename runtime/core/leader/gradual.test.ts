import test from 'ava'
import { digestOfBytes } from '../../../actors/vocabulary/canonical/digest.ts'
import { checkRecord, memoryOf } from './check-record.ts'
import { ADMIN, NODE } from './engine.test.kit.ts'
import { NODES, PolicyStory } from './policies.test.kit.ts'

const MINUTE = 61_000
const gradual = (options = '') => `{ uses: gradual, with: { waves: [1, 50%, 100%], bake: 1m${options} } }`

test('a gradual rollout reaches more and more nodes, each wave after the one before has baked', async t => {
  const story = await PolicyStory.begin(gradual())
  await story.publish('two')
  const first = await story.passWave(2)
  t.is(first.length, 1)
  t.deepEqual(story.offered(), first, 'it bakes')
  await story.wait(MINUTE)
  const second = await story.passWave(2)
  t.is(second.length, 3)
  t.true(second.includes(first[0] ?? ''))
  await story.wait(MINUTE)
  t.deepEqual(await story.passWave(2), NODES)
  t.is(story.committed, 1)
  await story.wait(MINUTE)
  t.is(story.committed, 2)
  await story.engine.stop()
})

test('a value that the first node refuses reaches no other, and the job failed', async t => {
  const story = await PolicyStory.begin(gradual())
  const job = await story.publish('two')
  const [first = ''] = story.offered()
  await story.engine.rejected('web', 2, first)
  t.like(story.engine.group('web').committed, { revision: 3, restores: 1 })
  await story.engine.applied('web', 3, ...NODES)
  await story.engine.quiet()
  t.is(story.engine.job(job).state, 'failed')
  await story.engine.stop()
})

test('each further wave waits for a person where that is wished', async t => {
  const story = await PolicyStory.begin(gradual(', promote: manual'))
  await story.publish('two')
  await story.passWave(2)
  await story.wait(MINUTE)
  t.is(story.offered().length, 1)
  await story.engine.submit(ADMIN, 'control', { group: 'web', action: 'promote' })
  await story.engine.quiet()
  t.is(story.offered().length, 3)
  await story.engine.stop()
})

test('a node that has other content under the number, as after a restore, has not passed its wave', async t => {
  const story = await PolicyStory.begin(gradual())
  await story.publish('two')
  const [first = ''] = story.offered()
  const one = { group: 'web', active: 2, activation: 9, fallback: null, processes: 1 }
  const progress = { revision: 2, phase: 'applied' }
  const groups = [{ ...one, digest: digestOfBytes(Buffer.from('of a lost timeline')), progress }]
  await story.engine.submit(NODE, 'report', { node: first, seq: 9, groups })
  await story.engine.quiet()
  await story.wait(MINUTE)
  t.deepEqual(story.offered(), [first])
  const { state } = story.engine.kernel
  t.notThrows(() => checkRecord(state, [], [], memoryOf(state)))
  await story.engine.stop()
})

test('a replacement takes the turn of a node that left before it had the candidate', async t => {
  const story = await PolicyStory.begin(gradual())
  await story.publish('two')
  const [first = ''] = story.offered()
  await story.engine.submit(ADMIN, 'drain-node', { node: first })
  await story.engine.quiet()
  const [second = ''] = story.offered().filter(node => node !== first)
  t.not(second, '')
  await story.engine.applied('web', 2, second)
  await story.wait(MINUTE)
  t.true(story.offered().length >= 3)
  await story.engine.stop()
})

test('a node that goes away in its wave has refused nothing: it is waited for, and nothing goes back', async t => {
  const story = await PolicyStory.begin(gradual(', failureBudget: 0'))
  await story.publish('two')
  const [first = ''] = await story.passWave(2)
  await story.engine.liveness('offline', first)
  await story.wait(MINUTE)
  t.is(story.committed, 1)
  t.deepEqual(story.offered(), [first], 'no other node gets it meanwhile')
  await story.engine.liveness('alive', first)
  await story.wait(MINUTE)
  t.true(story.offered().length > 1)
  await story.engine.stop()
})

test('a change that supersedes another does not wait for its end: every node goes back first', async t => {
  const story = await PolicyStory.begin(gradual())
  const first = await story.publish('two')
  await story.passWave(2)
  const second = await story.publish('three', { supersede: true })
  t.is(story.committed, 3, 'what was before it')
  await story.engine.applied('web', 3, ...NODES)
  await story.engine.quiet()
  t.like(story.engine.job(first), { state: 'failed' })
  t.regex(story.engine.job(first).reason ?? '', /superseded by job j3/)
  t.is(story.offered().length, 1)
  t.is(story.engine.job(second).state, 'rolling.running')
  await story.engine.stop()
})

test('a node that says its labels late still belongs to the wave that is for them', async t => {
  const story = await PolicyStory.begin('{ uses: gradual, with: { waves: [{ where: { zone: a } }, 100%] } }')
  await story.publish('two')
  t.deepEqual(story.offered(), [])
  const key = digestOfBytes(Buffer.from('b'))
  const hello = { key, labels: { zone: 'a' }, platform: {}, version: '1' }
  await story.engine.submit(NODE, 'hello', hello)
  await story.engine.quiet()
  t.deepEqual(story.offered(), ['b'])
  await story.engine.stop()
})

test('a policy of an author commits in a group without nodes', async t => {
  const ends = '{ settled: { type: final, entry: finish } }'
  const always = '{ guard: offered-applied, target: settled, actions: commit }'
  const first = `{ entry: [{ type: offer, params: { to: 1 } }, activate], always: ${always} }`
  const story = await PolicyStory.begin(
    `{ unverified: for a test, machine: { initial: first, states: { first: ${first}, ...ends } } }`.replace(
      '...ends',
      ends.slice(2, -2),
    ),
  )
  t.is(story.committed, 1)
  await story.engine.stop()
})
