import { readRecords } from '../checkers/evidence.ts'
import { harmfulValue } from '../cluster/behaviour.ts'
import { Fleet } from './fleet.ts'
import { scenario } from './shop-scenario.test.kit.ts'

const WRONG = { key: harmfulValue('wrong', 'fail-route', ['*']) }
const QUICK = { waves: ['100%'], bake: '5s' } as const

scenario(
  'a broken route rolls back at one node, and its job lists the counts',
  { waves: [1, '100%'], bake: '1m', onBrokenRoute: 'rollback' },
  async (t, { cluster, write, job, alerts }) => {
    for (const key of ['first', 'second']) {
      const { state, reason, groups } = job(await write({ key: harmfulValue(key, 'fail-route', ['*']) }, 90))
      t.is(state, 'failed')
      t.regex(reason ?? '', /mail has failed \d times, without a success, since the change/)
      t.like(groups[0]?.brokenRoutes?.[0], {
        process: 'app',
        route: 'mail',
        before: { failed: 0 },
        ended: true,
      })
    }
    const harmed = cluster.observations.filter(({ snapshot }) => 'key' in snapshot.values)
    t.deepEqual([new Set(harmed.map(({ node }) => node)).size, alerts()], [1, []])
  },
)

scenario('an alert outlasts later changes, new nodes and a restart of central', QUICK, async (t, shop) => {
  const { cluster, stage, write, job, alerts } = shop
  const guilty = await write(WRONG, 15)
  await write({ banner: 'new' }, 75)
  t.is(job(guilty).state, 'succeeded')
  t.regex(alerts().join(), new RegExp(`^mail has failed \\d+ times, without a success, since job ${guilty}`))
  const [raised, fleet] = [alerts(), new Fleet(cluster, 'shop')]
  for (const name of ['n1', 'n2', 'n3']) await fleet.add().then(() => fleet.evict(name))
  cluster.program('central')?.kill('crash')
  cluster.start('central')
  await stage.wait(120)
  t.deepEqual(alerts(), raised)
  await write({ key: 'right' }, 60)
  t.deepEqual(alerts(), [])
})

scenario(
  'after a deploy, the history of replaced nodes warns and stalls no soak',
  { ...QUICK, soak: '5m', onBrokenRoute: 'rollback' },
  async (t, { cluster, stage, write, job, alerts }) => {
    const id = await write(WRONG, 10)
    const fleet = new Fleet(cluster, 'shop')
    for (const name of ['n1', 'n2', 'n3']) await fleet.add().then(() => fleet.evict(name))
    await stage.wait(480)
    t.regex(alerts().join(), new RegExp(`since job ${id}.+a deploy may be the cause`))
    t.is(job(id).state, 'succeeded')
  },
)

scenario(
  'a change rolls back on the history of agents that have restarted',
  { waves: ['100%'], bake: '1m', onBrokenRoute: 'rollback' },
  async (t, { cluster, stage, write, job }) => {
    await write({ banner: 'new' }, 180)
    for (const name of ['n1/agent', 'n2/agent', 'n3/agent']) {
      cluster.program(name)?.kill('crash')
      cluster.start(name)
    }
    await stage.wait(5)
    const { state, groups } = job(await write(WRONG, 90))
    t.is(state, 'failed')
    t.is(groups[0]?.brokenRoutes?.length, 1)
  },
)

for (const remedy of ['an undo', 'a retry that ignores requests'])
  scenario(
    `a soak waits, until ${remedy}`,
    { ...QUICK, soak: '3m', onBrokenRoute: 'rollback' },
    async (t, shop) => {
      const { stage, write, job, alerts, setOutage } = shop
      const id = await write(WRONG, 300)
      t.regex(job(id).reason ?? '', /because a route in shop has kept failing/)
      t.is(alerts().length, 1)
      // No success ends the alert here.
      setOutage(true)
      await stage.request(remedy, (control, caller) =>
        remedy === 'an undo' ? control.undoJob(id, caller) : control.retryIgnoringRequests('shop', caller),
      )
      await stage.wait(240)
      t.deepEqual([alerts(), job(id).state], [[], remedy === 'an undo' ? 'failed' : 'succeeded'])
    },
  )

scenario(
  'a fix that is withdrawn does not release the soak',
  { waves: [1, '100%'], bake: '5s', promote: 'manual', soak: '3m', onBrokenRoute: 'rollback' },
  async (t, shop) => {
    const { cluster, stage, write, job, alerts, setOutage } = shop
    const id = await write({ key: 'wrong' }, 9)
    await stage.request('a promotion', (control, caller) => control.rollout('shop', 'promote', caller))
    setOutage(true)
    await stage.wait(120)
    const fix = await write({ other: 'right' }, 1)
    const { traffic } =
      [...cluster.processes.values()].find(({ snapshot }) => snapshot?.values['other']) ?? t.fail()
    traffic.isRouteDown = false
    await stage.wait(60)
    setOutage(true)
    await stage.request('an undo', (control, caller) => control.undoJob(fix, caller))
    await stage.wait(300)
    t.deepEqual([alerts().length, job(id).state], [1, 'paused'])
  },
)

scenario('work that ends just after the activation is no success of the change', QUICK, async (t, shop) => {
  await shop.write({ key: 'wrong' }, 7)
  shop.setOutage(true)
  await shop.stage.wait(90)
  t.is(shop.alerts().length, 1)
})

scenario(
  'by default, a broken route stops neither a rollout nor a soak',
  { ...QUICK, bake: '2m', soak: '1m' },
  async (t, shop) => {
    const id = await shop.write(WRONG, 70)
    t.deepEqual([shop.alerts().length, shop.job(id).groups[0]?.outcome], [1, 'pending'])
    await shop.stage.wait(150)
    t.is(shop.job(id).state, 'succeeded')
  },
)

for (const [when, beforeS] of [
  ['before the change', 8],
  ['with its first wave', 0],
] as const)
  scenario(
    `an outage that begins ${when} blames no job`,
    { waves: [1, '100%'], bake: '1m', onBrokenRoute: 'rollback' },
    async (t, { stage, write, job, alerts, setOutage }) => {
      setOutage(true)
      await stage.wait(beforeS)
      t.deepEqual([job(await write({ banner: 'new' }, 240)).state, alerts()], ['succeeded', []])
    },
  )

scenario(
  'an urgent change may turn a route off',
  { ...QUICK, onBrokenRoute: 'rollback' },
  async (t, shop) => {
    const id = await shop.write(WRONG, 120, { urgent: true })
    t.deepEqual([shop.job(id).state, shop.alerts()], ['succeeded', []])
  },
)

scenario('a healthy group journals nothing after its change', QUICK, async (t, { cluster, stage, write }) => {
  await write({ banner: 'new' }, 60)
  const { length } = readRecords(cluster)
  await stage.wait(180)
  t.is(readRecords(cluster).length, length)
})
