import test from 'ava'
import { World } from '../world/world.ts'
import { Cluster } from './cluster.ts'
import { adminCaller } from './simulated-central.ts'

/** Starts a cluster of two nodes, and a change with that bake. */
async function changeAtOnce(bake: string) {
  const cluster = new Cluster(new World('new cluster'), {
    groups: [{ name: 'web', sets: ['/web'], policy: { uses: 'gradual', with: { waves: ['100%'], bake } } }],
    nodes: ['n1', 'n2'].map(name => ({ name, groups: ['web'], processes: [{ name: 'app', group: 'web' }] })),
  })
  const { world } = cluster
  const begun = cluster.bootstrap()
  await world.run(3_000)
  await begun
  const change = { path: '/web', set: { limit: 7 }, remove: [] }
  const job = cluster.requestWithRetry(control => control.changeEntries(change, adminCaller('admin')))
  await world.run(1_000)
  const { id } = await job
  const stateAfter = async (ms: number) => {
    await world.run(ms)
    return cluster.central.control?.job(id).state
  }
  return { cluster, stateAfter }
}

test("a new cluster's first bake takes only its own time", async t => {
  const { stateAfter } = await changeAtOnce('2s')
  t.is(await stateAfter(0), 'running')
  t.is(await stateAfter(4_000), 'succeeded')
})

test('a new cluster suspects a dead node within the usual time, so that its bakes do not miss one', async t => {
  const { cluster, stateAfter } = await changeAtOnce('1m')
  cluster.losePower('n1')
  t.is(await stateAfter(10_000), 'running')
  t.regex(cluster.central.control?.node('n1').liveness ?? '', /suspect|offline/)
})
