import test from 'ava'
import { digestOf } from '../../actors/vocabulary/canonical/digest.ts'
import { isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { cut } from '../faults/paths.ts'
import { EVENTUAL, webCluster } from '../scenarios/scenario.ts'
import { World } from '../world/world.ts'
import { Cluster } from './cluster.ts'
import type { Work } from './shared-run.ts'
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

const CALLER = { ...adminCaller('one'), idempotencyKey: 'one', requestDigest: digestOf('one') }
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

test('a follower that cannot connect to the leader refuses a write, and the write is not stored', async t => {
  const { cluster, leader, follower, ask } = await startThree('refused')
  // The restart closes its keep-alive connection to the leader.
  follower.program?.kill('crash')
  follower.start()
  await cluster.world.run(3_000)
  cut(cluster, [follower.machine.name], [leader.machine.name], 'in')
  t.is(await ask(write), 'KONOR_ENGINE_NO_LEADER')
  t.is(leader.control?.jobs({ limit: 10 }).items.length, 1)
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
  t.is(await ask(async (_, centrals) => centrals?.handOver(CALLER, follower.machine.name)), 'done')
  t.is(cluster.central.leading, follower)
})
