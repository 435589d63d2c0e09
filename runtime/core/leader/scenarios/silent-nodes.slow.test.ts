import test, { type ExecutionContext } from 'ava'
import { oldFaultsOf } from '../../../../actors/rollout/mitigation.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { watchRollouts } from '../../../monitoring/health/watch-rollouts.ts'
import { runAtOnce } from '../../kernel/slices.ts'
import { createReads } from '../../../server/central/reads/create-reads.ts'
import { readsOf, writesOf } from '../../../server/central/writes/writes.test.kit.ts'
import { ADMIN, SYSTEM, TestCore } from '../core.test.kit.ts'
import { type Host, LivingFleet } from './living-fleet.test.kit.ts'
import { gradualWith, MINUTE_MS } from './lost-nodes.test.kit.ts'

const URGENT = { urgent: true }
const WAVES = gradualWith({ waves: ['100%'], failureBudget: '5%', progressTimeout: '10m' })
const POLICIES = { gradual: WAVES, strong: { uses: 'strong' } }

/** Central still regards the node as alive. */
const FAULTS = {
  'a lost link': (host: Host): void => void (host.isOnline = false),
  'a hung disk': (host: Host): void => void (host.hasHungDisk = host.agent.holding = true),
}
const cutOff = FAULTS['a lost link']

function repair(host: Host): void {
  host.isOnline = true
  host.agent.holding = false
  while (host.agent.held.length > 0) host.agent.release()
}

async function start(t: ExecutionContext, size: number, policy: object = WAVES) {
  const fleet = await LivingFleet.start(policy, size, { processes: ['web'] })
  const { core } = fleet
  t.teardown(() => core.stop())
  const switchOff = async (key: string): Promise<string> => {
    const job = await core.set({ [key]: false }, '/living', URGENT)
    await fleet.sync()
    return job
  }
  const alerts = (): string =>
    runAtOnce(watchRollouts(core.leader.view, [], new Map(), 0))
      .map(({ kind, summary }) => `${kind}: ${summary}`)
      .join()
  return { fleet, core, host: fleet.hosts[0] ?? t.fail(), switchOff, alerts }
}

for (const [name, policy] of Object.entries(POLICIES))
  for (const [fault, inject] of Object.entries(FAULTS)) {
    test(`under ${name}, a third with ${fault} holds an urgent change for 15 s, and gets it later`, async t => {
      const { fleet, core } = await start(t, 6, policy)
      fleet.hosts.slice(0, 2).forEach(inject)
      await fleet.write('/living', URGENT)
      t.is(await fleet.finish(10_000), 'pending')
      await fleet.run(10_000)
      t.is(core.job(fleet.rollout.job).state, 'succeeded')
      t.is(fleet.updated.length, 4)
      const reads = createReads(readsOf(core))
      t.regex((await reads.withDelivery(reads.job(fleet.rollout.job))).note ?? '', /host-1, host-2/)
      fleet.hosts.forEach(repair)
      await fleet.sync()
      t.is(fleet.updated.length, 6)
    })

    test(`under ${name}, half with ${fault} raise an alert, and no timeout ends the wait`, async t => {
      const { fleet, host, alerts } = await start(t, 4, policy)
      fleet.hosts.slice(0, 2).forEach(inject)
      await fleet.write('/living', URGENT)
      t.is(await fleet.finish(11 * MINUTE_MS), 'pending')
      t.regex(alerts(), /^waiting-rollout: .*nodes host-1, host-2 did not answer/)
      t.like(fleet.view.statuses?.[0], { phase: 'awaiting-nodes', actions: ['undo', 'abort'] })
      t.regex(createReads(readsOf(fleet.core)).job(fleet.rollout.job).reason ?? '', /host-1, host-2/)
      repair(host)
      t.is(await fleet.finish(10_000), 'committed')
      t.is(alerts(), '')
    })
  }

for (const silent of [2, 4])
  for (const later of ['urgent change', 'undo'])
    test(`${silent} silent nodes of 4 block no later ${later}, and the first switch stays`, async t => {
      const { fleet, core, switchOff } = await start(t, 4)
      const earlier = await switchOff('earlier')
      fleet.hosts.slice(0, silent).forEach(cutOff)
      await fleet.write('/living', URGENT)
      t.is(await fleet.finish(MINUTE_MS), 'pending')
      const job = later === 'undo' ? await core.undo(earlier) : await switchOff('search')
      await fleet.sync()
      t.is(fleet.outcome, 'committed')
      t.is(core.job(fleet.rollout.job).state, 'succeeded')
      const entries = later === 'undo' ? { value: 1 } : { value: 1, earlier: false, search: false }
      const [newest] = core.group('living').revisions
      t.like(newest, { job, pins: { '/living': { digest: digestOf(entries) } } })
    })

test('an undo of an urgent value that cut off every node never commits that value', async t => {
  const { fleet, core } = await start(t, 1)
  fleet.hosts.forEach(cutOff)
  await fleet.write('/living', URGENT)
  t.is(await fleet.finish(MINUTE_MS), 'pending')
  await core.undo(fleet.rollout.job)
  await fleet.sync()
  t.is(fleet.outcome, 'aborted')
})

for (const loss of ['dies', 'loses its link'])
  test(`a node that ${loss} while it applies an urgent change is not skipped`, async t => {
    const { fleet, core, host, alerts, switchOff } = await start(t, 3)
    host.silent.add('web')
    await fleet.write('/living', URGENT)
    cutOff(host)
    if (loss === 'dies') await fleet.setOnline(host, false)
    else await core.submit(SYSTEM, 'link-faults', { changes: [{ node: host.name, fault: 'lost' }] })
    t.is(await fleet.finish(MINUTE_MS), 'pending')
    t.regex(alerts(), /node host-1 did not answer/)
    t.is(core.job(await switchOff('search')).state, 'succeeded')
  })

for (const phase of ['prepare', 'applied'] as const)
  test(`a process that needs 20 s for the phase ${phase} can still reject an urgent change`, async t => {
    const { fleet, host, alerts, switchOff } = await start(t, 3)
    const slow = { group: 'living', process: 'slow', instance: '1', pid: 2, prepare: phase === 'prepare' }
    host.agent.register(slow)
    host.agent.acknowledge(slow)
    await fleet.write('/living', URGENT)
    await switchOff('search')
    t.is(await fleet.finish(20_000), 'pending')
    t.is(alerts(), '')
    host.agent.acknowledge(slow, { phase, outcome: 'rejected', reason: 'bad' })
    await fleet.sync()
    t.is(fleet.outcome, 'rolled-back')
  })

test('the only staging node is skipped once production has applied the change', async t => {
  const { fleet, core, switchOff } = await start(t, 2)
  const staging = {
    kind: 'Group',
    metadata: { name: 'staging' },
    spec: { sets: ['/living'], policy: 'eventual' },
  }
  await core.apply(JSON.stringify({ apiVersion: 'konorkestra/v1', ...staging }))
  await core.join('staging', 's1')
  await core.applied('staging', 1, 's1')
  const job = await switchOff('checkout')
  t.not(core.job(job).state, 'succeeded')
  await fleet.run(20_000)
  t.is(core.job(job).state, 'succeeded')
})

test('a new leader skips the silent node', async t => {
  const { fleet, core, host, switchOff } = await start(t, 3)
  cutOff(host)
  const job = await switchOff('checkout')
  await core.stop()
  const next = await TestCore.start(core.journal, 'next')
  t.teardown(() => next.stop())
  t.not(next.job(job).state, 'succeeded')
  next.clock.advanceBy(MINUTE_MS)
  await next.quiet()
  t.is(next.job(job).state, 'succeeded')
  t.is(next.group('living').committed?.revision, fleet.hosts[1]?.agent.served?.revision)
})

for (const [returning, state] of [
  [5, 'succeeded'],
  [4, 'failed'],
] as const)
  test(`an undo waits while ${returning} of 5 nodes reconnect slowly, and has then ${state}`, async t => {
    const { fleet, core, switchOff } = await start(t, 5)
    const job = await switchOff('checkout')
    fleet.hosts.forEach(cutOff)
    const undo = await core.undo(job)
    for (const host of fleet.hosts.slice(0, returning)) {
      await fleet.run(30_000)
      t.like(core.job(undo).outcomes[0], { outcome: 'pending', reason: null })
      repair(host)
    }
    await fleet.run(3 * MINUTE_MS)
    t.is(core.job(undo).state, state)
  })

for (const isRejected of [false, true])
  test(`an undo that awaits a node gives way to a switch${isRejected ? ', and fails if rejected' : ''}`, async t => {
    const { fleet, core, host, switchOff } = await start(t, 3)
    const job = await switchOff('checkout')
    cutOff(host)
    if (isRejected) fleet.hosts[1]?.rejecting.add('web')
    const undo = await core.undo(job)
    await fleet.run(20_000)
    fleet.hosts[1]?.rejecting.clear()
    t.is(await switchOff('search'), core.group('living').candidate?.job ?? '')
    t.is(core.job(undo).state, isRejected ? 'failed' : 'succeeded')
  })

test("a publisher's repeated undo reaches a node that fell back from it", async t => {
  const { fleet, core, host, alerts, switchOff } = await start(t, 2)
  await core.apply(manifests('Namespace /living { approvals: 0, roles: { publisher: [everyone] } }'))
  const job = await switchOff('checkout')
  await fleet.run(MINUTE_MS)
  const writes = writesOf(core)
  const undo = () => writes.undoJob(job, { ...ADMIN, principal: 'team/shop' })
  const { id } = await undo()
  await fleet.sync()
  t.notRegex(String((await undo()).warnings), /try it again/)
  for (let exits = 0; exits < 3; exits++) host.restart('web', 'DISCONNECTED')
  await fleet.run(2 * MINUTE_MS)
  const { lastRevision } = core.group('living')
  t.is(host.agent.served?.revision, lastRevision - 1)
  t.regex(alerts(), /^degraded-group: .*konor rollout retry living/)
  const repeat = await undo()
  await fleet.sync()
  t.is(repeat.id, id)
  t.regex(String(repeat.warnings), /try it again/)
  t.is(host.agent.served?.revision, lastRevision)
  t.is(alerts(), '')
})

async function loseLinks({ core }: LivingFleet, hosts: readonly Host[]): Promise<void> {
  hosts.forEach(cutOff)
  await core.submit(SYSTEM, 'link-faults', {
    changes: hosts.map(({ name }) => ({ node: name, fault: 'lost' })),
  })
}

for (const [lost, size, loss, later, policy] of [
  [9, 9, 'killed', 'switch', 'gradual'],
  [9, 9, 'killed', 'undo', 'gradual'],
  [2, 4, 'cut off', 'switch', 'gradual'],
  [2, 4, 'cut off', 'undo', 'gradual'],
  [1, 1, 'killed', 'switch', 'gradual'],
  [2, 4, 'cut off', 'switch', 'strong'],
] as const)
  test(`under ${policy}, a later ${later} rolls back an urgent value that ${loss} ${lost} of ${size} nodes`, async t => {
    const { fleet, core, switchOff } = await start(t, size, POLICIES[policy])
    const earlier = await switchOff('earlier')
    const victims = fleet.hosts.slice(0, lost)
    for (const host of victims) host.silent.add('web')
    await fleet.write('/living', URGENT)
    await loseLinks(fleet, victims)
    if (loss === 'killed') for (const host of victims) await fleet.setOnline(host, false)
    await fleet.run(20_000)
    const job = later === 'undo' ? await core.undo(earlier) : await switchOff('search')
    await fleet.sync()
    t.is(fleet.outcome, 'rolled-back')
    t.regex(fleet.rollout.reason ?? '', /host-1.* became unreachable/)
    const entries = later === 'undo' ? { value: 0 } : { value: 0, earlier: false, search: false }
    const expected = { job, pins: { '/living': { digest: digestOf(entries) } } }
    t.like(core.group('living').revisions[0], expected)
    await fleet.run(3 * MINUTE_MS)
    t.like(core.group('living').revisions[0], expected)
    t.is(core.job(fleet.rollout.job).state, 'failed')
  })

for (const end of ['applies', 'rejects', 'is lost'])
  test(`an undo gives way only after its busy node ${end}`, async t => {
    const { fleet, core, host, switchOff } = await start(t, 3)
    const job = await switchOff('checkout')
    host.silent.add('web')
    if (end !== 'is lost') fleet.hosts.slice(-1).forEach(cutOff)
    const undo = await core.undo(job)
    const next = await switchOff('search')
    await fleet.run(20_000)
    t.is(core.job(undo).outcomes[0]?.outcome, 'pending')
    if (end === 'is lost') await loseLinks(fleet, [host])
    if (end === 'rejects') host.rejecting.add('web')
    host.silent.clear()
    await fleet.run(10_000)
    t.is(core.job(undo).state, end === 'rejects' ? 'failed' : 'succeeded')
    t.true(core.group('living').revisions.some(one => one.job === next))
  })

for (const crashing of [5, 2])
  test(`a crash loop on ${crashing} of a service's 5 nodes ${crashing === 5 ? 'excuses' : 'does not excuse'} their replacements`, async t => {
    const { fleet } = await start(t, 10)
    const crash = async (host: Host): Promise<void> => {
      for (let exits = 0; exits < 4; exits++) {
        host.restart('worker', 'DISCONNECTED')
        await fleet.sync()
      }
    }
    const workers = fleet.hosts.slice(0, 5)
    for (const host of workers) host.start('worker')
    await fleet.run(2 * MINUTE_MS)
    for (const host of workers.slice(0, crashing)) await crash(host)
    await fleet.write('/living', URGENT)
    const faults = [{ process: 'worker', cause: 'crashing' }]
    t.deepEqual(oldFaultsOf(fleet.rollout), faults)
    for (const host of workers) {
      await crash(await fleet.join())
      await fleet.setOnline(host, false)
    }
    t.deepEqual(oldFaultsOf(fleet.rollout), crashing === 5 ? faults : [])
  })

for (const [title, crashing, waitMs, isOld] of [
  ['joined a general outage just before a kill switch are old', 5, 0, true],
  ['joined a general outage and worked are new', 5, 70_000, false],
  ['joined a partial outage are new', 2, 0, false],
] as const)
  test(`the crashes of nodes that ${title}`, async t => {
    const { fleet } = await start(t, 5)
    const crash = async (hosts: readonly Host[]): Promise<void> => {
      for (let exits = 0; exits < 4; exits++) {
        for (const host of hosts) host.restart('web', 'DISCONNECTED')
        await fleet.sync()
      }
    }
    const old = fleet.hosts.slice(0, crashing)
    await fleet.run(2 * MINUTE_MS)
    await crash(old)
    const added = [await fleet.join(), await fleet.join(), await fleet.join()]
    await fleet.run(waitMs)
    await crash(old)
    await fleet.write('/living', URGENT)
    await crash(added)
    t.deepEqual(oldFaultsOf(fleet.rollout), isOld ? [{ process: 'web', cause: 'crashing' }] : [])
  })
