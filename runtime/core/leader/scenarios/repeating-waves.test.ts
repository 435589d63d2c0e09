import test, { type ExecutionContext } from 'ava'
import { digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { NO_COUNTS } from '../../../../actors/domain/counts.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import { chooseCohort } from '../waves/choose-cohort.ts'
import { NODE } from '../core.test.kit.ts'
import { loopingPolicy } from './looping-policy.test.kit.ts'
import { gradualWith, TestFleet } from './lost-nodes.test.kit.ts'

const replica = { role: 'replica' }
const DATABASE = { primary: { role: 'primary' }, r1: replica, r2: replica, r3: replica }
const ZONES = { b1: { zone: 'b' }, a1: { zone: 'a' }, a2: { zone: 'a' }, plain: {} }
const ONE_BY_ONE = [{ where: replica, step: 1 }, '100%']

async function fleetOf(t: ExecutionContext, nodes: Record<string, object>, policy: object) {
  const fleet = await TestFleet.start('machine' in policy ? policy : gradualWith(policy), 0)
  t.teardown(() => fleet.core.stop())
  for (const [name, labels] of Object.entries(nodes)) await fleet.join(name, {}, labels)
  return fleet
}

/** Bakes until the rollout ends, and returns the nodes that each wave added. */
async function wavesOf(fleet: TestFleet): Promise<string> {
  const waves: string[][] = []
  while (fleet.outcome === 'pending' && waves.length < 8) {
    waves.push(fleet.offered.filter(node => !waves.flat().includes(node)))
    await fleet.bake()
  }
  return waves.join(' ')
}

test('each zone needs a promotion, and nodes without a zone need neither that nor a bake', async t => {
  const fleet = await fleetOf(t, ZONES, { waves: [{ each: 'zone' }], promote: 'manual' })
  await fleet.write()
  await fleet.bake()
  t.deepEqual(fleet.offered, ['a1', 'a2'])
  t.like(fleet.rollout.cohort, { wave: 1, of: 3 })
  await fleet.control('promote')
  await fleet.bake()
  t.is(fleet.outcome, 'pending')
  await fleet.load('plain')
  t.is(fleet.outcome, 'committed')
})

test('a window delays each repetition, but not the rest', async t => {
  const fleet = await fleetOf(t, ZONES, {
    waves: [{ each: 'zone' }],
    windows: [{ from: '01:00', to: '02:00' }],
  })
  await fleet.write()
  await fleet.bake()
  t.is(fleet.offered.length, 2)
  await fleet.control('promote')
  await fleet.bake()
  t.is(fleet.offered.length, 4)
})

test('a new zone gets a wave, and a new node does not repeat a passed zone', async t => {
  const fleet = await fleetOf(t, ZONES, { waves: [{ each: 'zone' }] })
  await fleet.write()
  await fleet.bake()
  await fleet.join('a3', {}, { zone: 'a' })
  await fleet.join('aa', {}, { zone: 'aa' })
  t.is(await wavesOf(fleet), 'b1,a1,a2 aa plain,a3')
})

test('if no node has the label, the only wave bakes', async t => {
  const fleet = await fleetOf(t, DATABASE, { waves: [{ each: 'zone' }] })
  await fleet.write()
  await fleet.load(...fleet.offered)
  t.is(fleet.outcome, 'pending')
  t.is(await fleet.finish(), 'committed')
})

for (const skipEmptyWaves of [false, true])
  test(`returning and new replicas precede the primary, with skipEmptyWaves: ${skipEmptyWaves}`, async t => {
    const fleet = await fleetOf(t, DATABASE, { waves: ONE_BY_ONE.slice(0, 1), skipEmptyWaves })
    for (const node of ['r1', 'r2', 'r3']) await fleet.kill(node)
    t.is(await fleet.write(), '')
    await fleet.revive('r1')
    await fleet.revive('r2')
    await fleet.bake()
    await fleet.join('r4', {}, replica)
    t.is(await wavesOf(fleet), 'r1,r2 r4 primary')
  })

for (const wave of [{ where: replica, step: 1 }, { each: 'host' }])
  test(`${JSON.stringify(wave)} ends although a node joins during every bake`, async t => {
    const fleet = await fleetOf(t, { primary: {}, r: { ...replica, host: 'r' } }, { waves: [wave] })
    await fleet.write()
    const sizes: number[] = []
    while (fleet.outcome === 'pending' && sizes.length < 8) {
      const host = `r${sizes.push(fleet.offered.length)}`
      await fleet.join(host, {}, { ...replica, host })
      await fleet.bake()
    }
    t.deepEqual(sizes, [1, 2, 3, 4, 5, 7])
    t.is(fleet.outcome, 'committed')
  })

test('a write that needs too many waves is refused until the step is larger', async t => {
  const fleet = await fleetOf(t, {}, { waves: [{ step: 1 }] })
  await fleet.core.join('fleet', ...Array.from({ length: 501 }, (_, index) => `n${index}`))
  await t.throwsAsync(fleet.write(), { message: /would need 501 waves in group fleet, and the limit is 500/ })
  const spec = gradualWith({ waves: [{ step: 2 }] })
  await fleet.core.apply(
    JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'fleet' }, spec }),
  )
  await fleet.write()
  t.is(fleet.rollout.cohort?.of, 251)
})

test('a lost replica stops the steps until it returns', async t => {
  const fleet = await fleetOf(t, DATABASE, { waves: ONE_BY_ONE })
  const first = await fleet.write()
  await fleet.kill(first)
  await fleet.bake()
  t.deepEqual(fleet.offered, [])
  await fleet.revive(first)
  t.regex(await wavesOf(fleet), /^r\d r\d r\d primary$/)
})

test('a failover does not widen the current step, and the new primary goes last', async t => {
  const fleet = await fleetOf(t, DATABASE, { waves: ONE_BY_ONE })
  const first = await fleet.write()
  const elected = first === 'r1' ? 'r2' : 'r1'
  for (const [node, role] of Object.entries({ [first]: 'spare', [elected]: 'primary', primary: 'replica' })) {
    const key = digestOfBytes(Buffer.from(`fleet-${Object.keys(DATABASE).indexOf(node) + 1}`))
    await fleet.core.submit(NODE, 'hello', { key, labels: { role }, platform: {}, version: '1' })
  }
  t.regex(await wavesOf(fleet), new RegExp(`^${first} \\w+ \\w+ ${elected}$`))
})

test('a percentage step rounds up, and follows a counted wave', async t => {
  const fleet = await fleetOf(t, DATABASE, { waves: [{ where: replica, count: 1 }, { step: '30%' }, '100%'] })
  await fleet.write()
  t.regex(await wavesOf(fleet), /^r\d \w+,\w+ \w+$/)
})

test('a custom policy loops while nodes remain', async t => {
  const fleet = await fleetOf(t, DATABASE, loopingPolicy({ to: ONE_BY_ONE[0] }))
  await fleet.write()
  t.regex(await wavesOf(fleet), /^r\d r\d r\d primary$/)
})

for (const field of ['count', 'step'])
  test.serial(`a rollout from before repeating waves ignores a ${field} next to where`, async t => {
    const waves = [{ where: { role: 'primary' } }, { where: replica, [field]: 1 }]
    const fleet = await fleetOf(
      t,
      { ...DATABASE, spare: {} },
      loopingPolicy({ to: { nextOf: 'waves' } }, { waves }),
    )
    const { wavesRepeat } = SINCE
    Object.assign(SINCE, { wavesRepeat: Infinity })
    await fleet.write().finally(() => Object.assign(SINCE, { wavesRepeat }))
    t.is(await wavesOf(fleet), 'primary r1,r2,r3 spare')
  })

test('built-in and custom policies reject the same waves', async t => {
  const { core } = await fleetOf(t, {}, {})
  const rejects = (spec: object) =>
    t.throwsAsync(
      async () =>
        core.apply(
          JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Policy', metadata: { name: 'bad' }, spec }),
        ),
      { code: 'KONOR_MANIFEST_INVALID' },
    )
  const objects = [{}, { where: {} }, { perLabel: 'zone' }, { where: replica, cuont: 1 }, { step: 0 }]
  for (const to of [0, 1.5, '0%', '700%', 'all', ...objects]) {
    await rejects(gradualWith({ waves: [to] }))
    await rejects(loopingPolicy({ to }))
    await rejects(loopingPolicy({ to: { nextOf: 'waves' } }, { waves: [to] }))
  }
  await rejects(loopingPolicy({ to: { where: replica }, count: 1 }))
})

test('a selection ignores unknown stored fields, and its plan stays small for 10,000 steps', async t => {
  const fleet = await fleetOf(t, DATABASE, { waves: [{ step: 1 }] })
  await fleet.write()
  const told = { offline: false, active: null, digest: null, progress: null }
  const nodes = Array.from({ length: 10_000 }, (_, index) => ({ node: `n${index}`, told }))
  const large = chooseCohort(fleet.rollout, { nodes, labelsOf: () => ({}) })
  t.is(large?.plan?.of, 10_000)
  t.true(JSON.stringify(large).length < 2_000)
  const { list: _, plan: __, ...cohort } = fleet.rollout.cohort ?? t.fail()
  const to = { where: replica, each: 'zone', step: 'x', count: 'many' }
  const stored = { ...fleet.rollout, cohort: { ...cohort, to, members: [], counts: NO_COUNTS } }
  t.is(chooseCohort(stored, { nodes: nodes.slice(0, 3), labelsOf: () => replica })?.members?.length, 3)
})
