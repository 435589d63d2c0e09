import test from 'ava'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { cut } from '../faults/paths.ts'
import { EVENTUAL, webCluster } from '../scenarios/scenario.ts'
import { World } from '../world/world.ts'
import { Cluster } from './cluster.ts'
import { handOver, type Work } from './shared-run.ts'
import { adminCaller, type SimulatedCentral } from './simulated-central.ts'

interface Three {
  readonly cluster: Cluster
  readonly leader: SimulatedCentral
  readonly follower: SimulatedCentral
  /** Sends a request to the follower. Returns `done` or the error code. */
  ask(work: Work<unknown>): Promise<string>
}

async function startThree(seed: string): Promise<Three> {
  const world = new World(seed)
  const cluster = new Cluster(world, { ...webCluster(1, EVENTUAL), centrals: 3, log: 'stream' })
  void cluster.bootstrap()
  await world.run(10_000)
  const leader = cluster.central.leading
  const follower = cluster.central.all.find(one => one !== leader)
  if (leader === undefined || follower === undefined) throw new Error('no central is the leader')
  const ask = async (work: Work<unknown>): Promise<string> => {
    let outcome = ''
    follower.request(cluster.admin, work).then(
      () => (outcome = 'done'),
      (error: unknown) => (outcome = isKonorError(error) ? error.code : String(error)),
    )
    await world.run(60_000, () => outcome !== '')
    return outcome
  }
  return { cluster, leader, follower, ask }
}

function cutAll(cluster: Cluster): void {
  const names = cluster.central.all.map(({ machine }) => machine.name)
  for (const name of names)
    cut(
      cluster,
      [name],
      names.filter(other => other > name),
      'both',
    )
}

const CALLER = { ...adminCaller('admin'), idempotencyKey: 'one', requestDigest: digestOf('one') }
const write: Work<unknown> = control =>
  control.changeEntries({ path: '/web', set: { a: 1 }, remove: [] }, CALLER)

test('a follower forwards a write across a failover, and has folded it when it responds', async t => {
  const { cluster, leader, follower, ask } = await startThree('failover')
  // The follower must not win the election, or it would forward to itself.
  const heal = cut(cluster, [follower.machine.name], ['log'], 'out')
  cluster.world.after(10_000, heal)
  leader.program?.kill('crash')
  t.is(await ask(write), 'done')
  t.not(cluster.central.leading, follower)
  t.is(follower.control?.jobs({ limit: 10 }).items.length, 2)
})

test('a follower that cannot reach the leader is not ready, until a central that all reach leads', async t => {
  const { cluster, leader, follower, ask } = await startThree('one cut')
  cut(cluster, [follower.machine.name], [leader.machine.name], 'both')
  t.true(await cluster.world.run(10_000, () => follower.control?.health().ready === false))
  t.is(await ask(write), 'done')
  t.false([leader, follower].includes(cluster.central.leading as SimulatedCentral))
  t.true(follower.control?.health().ready)
})

test('a leader that no central reaches hands over once, and the change rolls out', async t => {
  const { cluster, leader, ask } = await startThree('alone')
  const others = cluster.central.all.filter(one => one !== leader).map(({ machine }) => machine.name)
  cut(cluster, [leader.machine.name], [...others, 'n1'], 'both')
  t.is(await ask(write), 'done')
  await cluster.world.run(300_000)
  t.is(cluster.central.composed?.leader.position.epoch, 2)
  t.is(cluster.processes.get('n1/app')?.snapshot?.values['a'], 1)
})

test('if no central reaches another, the leader stays, and a forwarded write ends in time', async t => {
  const { cluster, leader, ask } = await startThree('all cut')
  // This request opens the follower's connection to the leader.
  t.is(await ask(control => control.freeze(adminCaller('admin'))), 'done')
  cutAll(cluster)
  const beganMs = cluster.world.nowMs
  t.is(await ask(write), 'KONOR_ENGINE_UNDECIDED')
  t.true(cluster.world.nowMs - beganMs < 21_000)
  t.is(await ask(write), 'KONOR_ENGINE_NO_LEADER', 'a later write is never sent')
  t.is(cluster.central.leading, leader)
})

test('a handover works although the leader is unreachable, and needs write access', async t => {
  const { cluster, follower, ask } = await startThree('through the log')
  cutAll(cluster)
  await cluster.world.run(10_000)
  t.is(await ask(handOver({ ...CALLER, scopes: [] }, follower.machine.name)), 'KONOR_ENGINE_DENIED')
  t.is(await ask(handOver(CALLER, follower.machine.name)), 'done')
  t.is(cluster.central.leading, follower)
})

test('a follower without the log is stale until it has caught up', async t => {
  const { cluster, leader, follower } = await startThree('stale')
  const staleMs = (one: SimulatedCentral) => one.shared?.roles.centrals.staleMs()
  t.is(staleMs(follower), undefined)
  const heal = cut(cluster, [follower.machine.name], ['log'], 'both')
  await cluster.world.run(10_000)
  t.true((staleMs(follower) ?? 0) > 9_000)
  t.is(staleMs(leader), undefined)
  heal()
  await cluster.world.run(10_000)
  t.is(staleMs(follower), undefined)
})

test('a write that the log stored for a deposed leader is undecided', async t => {
  const { cluster, leader } = await startThree('deposed')
  let outcome: unknown
  cluster.world.after(10_000, cut(cluster, [leader.machine.name], ['log'], 'in'))
  leader.request(cluster.admin, write).then(
    () => (outcome = 'done'),
    (error: unknown) => (outcome = Object(error).code),
  )
  await cluster.world.run(60_000)
  t.is(cluster.central.control?.jobs({ limit: 10 }).items.length, 2)
  t.is(outcome, 'KONOR_ENGINE_UNDECIDED')
})

test('an agent that cannot reach the leader gets a change through a follower', async t => {
  const { cluster, leader, ask } = await startThree('relay')
  cut(cluster, [leader.machine.name], ['n1', 'admin'], 'both')
  t.is(await ask(write), 'done')
  await cluster.world.run(60_000)
  t.is(cluster.central.leading, leader)
  t.is(cluster.processes.get('n1/app')?.snapshot?.values['a'], 1)
})

test('a handover makes the named follower the leader', async t => {
  const { cluster, follower, ask } = await startThree('handover')
  t.is(await ask(handOver(CALLER, follower.machine.name)), 'done')
  t.is(cluster.central.leading, follower)
})
