import test from 'ava'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { checkRecord, invariantHistoryOf } from '../check-invariants.ts'
import { ADMIN, NODE } from '../core.test.kit.ts'
import { NODES, PolicyScenario } from './policies.test.kit.ts'

const MINUTE = 61_000
const gradual = (options = '') => `{ uses: gradual, with: { waves: [1, 50%, 100%], bake: 1m${options} } }`

test('each wave of a gradual rollout starts after the previous one has baked', async t => {
  const scenario = await PolicyScenario.start(gradual())
  await scenario.publish('two')
  const first = await scenario.passWave(2)
  t.is(first.length, 1)
  t.deepEqual(scenario.offered(), first, 'it bakes')
  await scenario.wait(MINUTE)
  const second = await scenario.passWave(2)
  t.is(second.length, 3)
  t.true(second.includes(first[0] ?? ''))
  await scenario.wait(MINUTE)
  t.deepEqual(await scenario.passWave(2), NODES)
  t.is(scenario.committed, 1)
  await scenario.wait(MINUTE)
  t.is(scenario.committed, 2)
  await scenario.core.stop()
})

test('a rejection by the first node stops the rollout and fails the job', async t => {
  const scenario = await PolicyScenario.start(gradual())
  const job = await scenario.publish('two')
  const [first = ''] = scenario.offered()
  await scenario.core.rejected('web', 2, first)
  t.like(scenario.core.group('web').committed, { revision: 3, restores: 1 })
  await scenario.core.applied('web', 3, ...NODES)
  await scenario.core.quiet()
  t.is(scenario.core.job(job).state, 'failed')
  await scenario.core.stop()
})

test('with promote: manual, each later wave waits for a user', async t => {
  const scenario = await PolicyScenario.start(gradual(', promote: manual'))
  await scenario.publish('two')
  await scenario.passWave(2)
  await scenario.wait(MINUTE)
  t.is(scenario.offered().length, 1)
  await scenario.core.submit(ADMIN, 'control', { group: 'web', action: 'promote' })
  await scenario.core.quiet()
  t.is(scenario.offered().length, 3)
  await scenario.core.stop()
})

test('a node with different content under the same revision number does not pass its wave', async t => {
  const scenario = await PolicyScenario.start(gradual())
  await scenario.publish('two')
  const [first = ''] = scenario.offered()
  const one = { group: 'web', active: 2, activation: 9, fallback: null, processes: 1 }
  const progress = { revision: 2, phase: 'applied' }
  const groups = [{ ...one, digest: digestOfBytes(Buffer.from('of a lost timeline')), progress }]
  await scenario.core.submit(NODE, 'report', { node: first, seq: 9, groups })
  await scenario.core.quiet()
  await scenario.wait(MINUTE)
  t.deepEqual(scenario.offered(), [first])
  const { state } = scenario.core.kernel
  t.notThrows(() => checkRecord(state, [], [], invariantHistoryOf(state)))
  await scenario.core.stop()
})

test('another node replaces one that left before it received the candidate', async t => {
  const scenario = await PolicyScenario.start(gradual())
  await scenario.publish('two')
  const [first = ''] = scenario.offered()
  await scenario.core.submit(ADMIN, 'drain-node', { node: first })
  await scenario.core.quiet()
  const [second = ''] = scenario.offered().filter(node => node !== first)
  t.not(second, '')
  await scenario.core.applied('web', 2, second)
  await scenario.wait(MINUTE)
  t.true(scenario.offered().length >= 3)
  await scenario.core.stop()
})

test('a wave waits for an offline node and does not roll back', async t => {
  const scenario = await PolicyScenario.start(gradual(', failureBudget: 0'))
  await scenario.publish('two')
  const [first = ''] = await scenario.passWave(2)
  await scenario.core.liveness('offline', first)
  await scenario.wait(MINUTE)
  t.is(scenario.committed, 1)
  t.deepEqual(scenario.offered(), [first], 'no other node gets it meanwhile')
  await scenario.core.liveness('alive', first)
  await scenario.wait(MINUTE)
  t.true(scenario.offered().length > 1)
  await scenario.core.stop()
})

test('a superseding change rolls back the running rollout on every node and then starts', async t => {
  const scenario = await PolicyScenario.start(gradual())
  const first = await scenario.publish('two')
  await scenario.passWave(2)
  const second = await scenario.publish('three', { supersede: true })
  t.is(scenario.committed, 3, 'what was before it')
  await scenario.core.applied('web', 3, ...NODES)
  await scenario.core.quiet()
  t.like(scenario.core.job(first), { state: 'failed' })
  t.regex(scenario.core.job(first).reason ?? '', /superseded by job j3/)
  t.is(scenario.offered().length, 1)
  t.is(scenario.core.job(second).state, 'rolling.running')
  await scenario.core.stop()
})

test('a node that reports its labels late still joins the matching wave', async t => {
  const scenario = await PolicyScenario.start(
    '{ uses: gradual, with: { waves: [{ where: { zone: a } }, 100%] } }',
  )
  await scenario.publish('two')
  t.deepEqual(scenario.offered(), [])
  const key = digestOfBytes(Buffer.from('b'))
  const hello = { key, labels: { zone: 'a' }, platform: {}, version: '1' }
  await scenario.core.submit(NODE, 'hello', hello)
  await scenario.core.quiet()
  t.deepEqual(scenario.offered(), ['b'])
  await scenario.core.stop()
})

test('a custom policy commits in a group without nodes', async t => {
  const ends = '{ settled: { type: final, entry: finish } }'
  const always = '{ guard: offered-applied, target: settled, actions: commit }'
  const first = `{ entry: [{ type: offer, params: { to: 1 } }, activate], always: ${always} }`
  const scenario = await PolicyScenario.start(
    `{ unverified: for a test, machine: { initial: first, states: { first: ${first}, ...ends } } }`.replace(
      '...ends',
      ends.slice(2, -2),
    ),
  )
  t.is(scenario.committed, 1)
  await scenario.core.stop()
})
