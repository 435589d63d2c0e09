import test, { type ExecutionContext } from 'ava'
import { desiredStateOf } from '../../../server/central/link-host/desired-state.ts'
import { excuseNotes } from '../../../server/central/reads/excuse-notes.ts'
import { SEES_ALL } from '../../governance/reader.ts'
import { sourceGroups } from '../committed-values.ts'
import { NODE } from '../core.test.kit.ts'
import { type Host, LivingFleet } from './living-fleet.test.kit.ts'
import { gradualWith, MINUTE_MS } from './lost-nodes.test.kit.ts'

const LISTED = { processes: ['web'] }
const LONG_MS = 6 * MINUTE_MS

async function start(t: ExecutionContext, size: number, options: object, spec: object = LISTED) {
  const policy = gradualWith({ waves: ['100%'], onTimeout: 'rollback', progressTimeout: '1m', ...options })
  const fleet = await LivingFleet.start(policy, size, spec)
  t.teardown(() => fleet.core.stop())
  return fleet
}

/** Starts a change that soaks in the fleet. The result returns its outcome in the next group. */
async function soak(fleet: LivingFleet): Promise<() => string | undefined> {
  const spec = { sets: ['/living'], policy: 'eventual', after: { groups: ['living'], soak: '2m' } }
  await fleet.core.apply(
    JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Group', metadata: { name: 'next' }, spec }),
  )
  await fleet.run(4 * MINUTE_MS)
  await fleet.write()
  await fleet.finish(LONG_MS)
  return () => fleet.core.job(fleet.rollout.job).outcomes.find(({ group }) => group === 'next')?.outcome
}

function crashTwice(host: Host, process = 'web'): void {
  for (let crash = 0; crash < 2; crash++) host.restart(process, 'DISCONNECTED')
}

const TROUBLE: Record<string, (host: Host) => void> = {
  stop: host => host.stop(),
  'stay down after a crash': host => host.stop('web', 'DISCONNECTED'),
  'keep restarting': host => host.restart(),
}

for (const [nodes, outcome] of [
  [1, 'committed'],
  [2, 'rolled-back'],
] as const) {
  for (const [name, harm] of Object.entries(TROUBLE))
    test(`with a budget of 1, a change is ${outcome} if ${nodes} of 6 services ${name}`, async t => {
      const fleet = await start(t, 6, { failureBudget: 1 })
      await fleet.write()
      t.is(await fleet.finish(LONG_MS, () => fleet.hosts.slice(0, nodes).forEach(harm)), outcome)
      t.is(fleet.note.endsWith('tolerated by the failure budget: host-1 in living'), nodes === 1)
    })

  test(`with a budget of 1, a change is ${outcome} if ${nodes} of 6 agents never respond`, async t => {
    const fleet = await start(t, 6, { failureBudget: 1 })
    for (const host of fleet.hosts.slice(0, nodes)) host.isOnline = false
    await fleet.write()
    t.is(await fleet.finish(LONG_MS), outcome)
    t.is(fleet.note.endsWith('tolerated by the failure budget: host-1 in living'), nodes === 1)
  })

  for (const urgent of [false, true])
    test(`an ${urgent ? 'urgent' : 'ordinary'} change is ${outcome} if ${nodes} of 2 mailers reject it`, async t => {
      const fleet = await start(t, 5, { failureBudget: '40%' })
      for (const host of fleet.hosts.slice(-2)) host.start('mailer')
      await fleet.sync()
      for (const host of fleet.hosts.slice(-nodes)) host.rejecting.add('mailer')
      await fleet.write('/living', { urgent })
      t.is(await fleet.finish(LONG_MS), outcome)
    })
}

for (const urgent of [false, true])
  for (const [nodes, outcome] of [
    [1, 'committed'],
    [2, 'rolled-back'],
  ] as const)
    test(`an ${urgent ? 'urgent' : 'ordinary'} change is ${outcome} if ${nodes} of 2 mailers reject it after another process`, async t => {
      const fleet = await start(t, 5, { failureBudget: '40%' })
      const hosts = fleet.hosts.slice(-2)
      for (const host of hosts) host.start('mailer')
      await fleet.sync()
      for (const host of hosts) {
        host.rejecting.add('web')
        host.silent.add('mailer')
      }
      for (const host of hosts.slice(0, nodes)) host.rejecting.add('mailer')
      await fleet.write('/living', { urgent })
      for (const host of hosts) {
        t.is(fleet.outcome, 'pending')
        host.silent.clear()
        await fleet.sync()
      }
      t.is(await fleet.finish(LONG_MS), outcome)
    })

test('stopped services keep their places, so the budget does not replace the two thirds', async t => {
  const fleet = await start(t, 4, { failureBudget: 2 })
  await fleet.write()
  for (const host of fleet.hosts.slice(2)) host.stop()
  t.is(await fleet.finish(LONG_MS), 'rolled-back')
})

test('a percentage above half raises the limit of a process', async t => {
  const fleet = await start(t, 4, { failureBudget: '75%' })
  for (const host of fleet.hosts.slice(1)) host.rejecting.add('web')
  await fleet.write()
  t.is(await fleet.finish(LONG_MS), 'committed')
})

test('nodes that an override does not affect hide no rejection', async t => {
  const overrides = [{ where: { region: 'eu' }, set: '/living-eu' }]
  const fleet = await start(t, 4, { failureBudget: 2 }, { ...LISTED, overrides })
  const host = await fleet.join({ region: 'eu' })
  host.rejecting.add('web')
  await fleet.write('/living-eu')
  t.is(await fleet.finish(LONG_MS), 'rolled-back')
})

for (const [crashed, outcome] of [
  [1, 'committed'],
  [2, 'aborted'],
] as const)
  test(`with a budget of 2, the next group is ${outcome} after one rejection and ${crashed} crashing nodes`, async t => {
    const fleet = await start(t, 6, { failureBudget: 2 })
    fleet.hosts[5]?.rejecting.add('web')
    const next = await soak(fleet)
    t.is(next(), 'pending')
    for (const host of fleet.hosts.slice(0, crashed)) crashTwice(host)
    await fleet.run(4 * MINUTE_MS)
    t.is(next(), outcome)
  })

test('a rare process that crashes during the soak stops the change within the budget', async t => {
  const fleet = await start(t, 4, { failureBudget: 2 })
  const host = fleet.hosts[0] ?? t.fail()
  host.start('mailer')
  const next = await soak(fleet)
  crashTwice(host, 'mailer')
  await fleet.sync()
  t.is(next(), 'aborted')
  t.regex(fleet.core.job(fleet.rollout.job).reason ?? '', /mailer failed on 1 of its 1 nodes/)
})

const OUTAGES: Record<string, (host: Host, isDown: boolean) => void> = {
  hang: (host, isDown) => host.agent.send({ type: 'HUNG', processes: isDown ? ['web'] : [] }),
  stop: (host, isDown) => (isDown ? host.stop() : host.start()),
}

for (const [name, set] of Object.entries(OUTAGES))
  test(`a soak waits while 3 of 4 unlisted services ${name}, and continues with half`, async t => {
    const fleet = await start(t, 4, {}, {})
    const next = await soak(fleet)
    for (const host of fleet.hosts.slice(1)) set(host, true)
    await fleet.run(4 * MINUTE_MS)
    t.is(next(), 'pending')
    set(fleet.hosts[1] ?? t.fail(), false)
    await fleet.run(4 * MINUTE_MS)
    t.is(next(), 'committed')
  })

for (const policy of ['eventual', 'strong'])
  test(`under ${policy}, agents expect a listed process only after the first rollout`, async t => {
    const fleet = await start(t, 0, {})
    const { core } = fleet
    const { name } = await fleet.join({ role: 'web' })
    const spec = { sets: ['/living'], policy, nodes: { role: 'web' }, processes: ['blog'] }
    const job = await core.apply(
      JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Group', metadata: { name: 'blog' }, spec }),
    )
    const expected = () => desiredStateOf(core.leader.view, core.leader.position, 'blog', name).processes
    for (const [index, phase] of (['staged', 'applied'] as const).entries()) {
      await core.quiet()
      t.is(expected(), undefined)
      const active = phase === 'applied' ? 1 : null
      const report = {
        group: 'blog',
        active,
        digest: null,
        activation: 1,
        progress: { revision: 1, phase },
        fallback: null,
        processes: 0,
        programs: [],
      }
      await core.submit(NODE, 'report', { node: name, seq: 100 + index, groups: [report] })
    }
    t.deepEqual(expected(), ['blog'])
    t.deepEqual(excuseNotes(core.leader.view, core.job(job)), [
      'never started, so the first values are untested: blog in blog',
    ])
  })

test('a cron job that fails on one node and succeeds on the others only uses the budget', async t => {
  const fleet = await start(t, 4, { failureBudget: 1 })
  await fleet.write()
  for (let run = 0; run < 2; run++) {
    for (const host of fleet.hosts) host.start('cron')
    await fleet.sync()
    for (const [index, host] of fleet.hosts.entries()) host.stop('cron', index === 0 ? 'DISCONNECTED' : 'BYE')
    await fleet.run(MINUTE_MS / 3)
  }
  t.is(await fleet.finish(LONG_MS), 'committed')
})

test('the job does not name a node that returns after the commit', async t => {
  const fleet = await start(t, 2, {})
  await fleet.setOnline(fleet.hosts[0] ?? t.fail(), false)
  await fleet.write()
  t.is(await fleet.finish(LONG_MS), 'committed')
  await fleet.core.liveness('alive', 'host-1')
  t.is(fleet.note, '')
})

for (const [process, nodes] of [
  ['web', 2],
  ['mailer', 1],
] as const)
  test(`a promotion tolerates one rejection, until ${process} rejects on ${nodes} more nodes`, async t => {
    const fleet = await start(t, 8, { failureBudget: 2 })
    const sources = () => sourceGroups(fleet.core.leader.view, '/living', SEES_ALL)
    const late = fleet.hosts.slice(0, nodes)
    for (const host of late) {
      if (process !== 'web') host.start(process)
      host.rejecting.add(process)
      await fleet.setOnline(host, false)
    }
    fleet.hosts[7]?.rejecting.add('web')
    await fleet.write()
    t.is(await fleet.finish(LONG_MS), 'committed')
    t.is(sources().length, 1)
    for (const host of late) await fleet.setOnline(host, true)
    t.throws(sources, { message: /living is degraded/ })
  })

test('a cron job that ends just before a clean shutdown is not missing after the restart', async t => {
  const { hosts } = await start(t, 1, {})
  const host = hosts[0] ?? t.fail()
  host.start('cron')
  host.agent.pass(10_000)
  host.stop('cron')
  host.agent.send({ type: 'STOPPING' })
  host.agent.crash()
  host.agent.pass(MINUTE_MS)
  t.deepEqual(
    host.agent.report.programs?.map(({ process }) => process),
    ['web'],
  )
})
