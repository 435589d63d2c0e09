import test from 'ava'
import type { Machine } from '../world/machine.ts'
import { Program } from '../world/program.ts'
import { World } from '../world/world.ts'
import { Cluster } from './cluster.ts'
import { adminCaller } from './simulated-central.ts'
import { DATA_DIR, SimulatedAgent } from './simulated-agent.ts'
import type { Topology } from './topology.ts'

const NODES = ['n1', 'n2', 'n3']
const TOPOLOGY: Topology = {
  groups: [{ name: 'web', sets: ['/web'], policy: { uses: 'eventual', with: { applyTimeout: '20s' } } }],
  nodes: NODES.map(name => ({ name, groups: ['web'], processes: [{ name: 'front', group: 'web' }] })),
  gossip: 'lan',
}

/** Copies a directory between machines, like `cp -r`. */
async function copyDirectory(path: string, from: Machine, to: Machine): Promise<void> {
  const source = from.files.asSeenBy(new Program(from, `${from.name}/cp`, 1))
  const target = to.files.asSeenBy(new Program(to, `${to.name}/cp`, 1))
  await target.makeDir(path, 0o700)
  for (const name of (await source.list(path)) ?? []) {
    const file = await source.open(`${path}/${name}`, 'read')
    const copy = await target.create(`${path}/${name}`, 0o600)
    await copy.write((await file?.read()) ?? new Uint8Array(0))
  }
}

/** Starts three nodes, then runs a copy of the first node's data directory on another machine for a while. */
async function withCopy(seed: string): Promise<{ cluster: Cluster; copy: SimulatedAgent }> {
  const cluster = new Cluster(new World(seed), TOPOLOGY)
  const { world, network, machines, gossip } = cluster
  let begun = false
  const beginning = cluster.bootstrap().then(() => (begun = true))
  await world.run(60_000, () => begun)
  await beginning
  await world.run(10_000)
  const copy = new SimulatedAgent(network, cluster.machine('copy'), [], 'n1', gossip)
  for (const path of ['agent', 'agent/generations'])
    await copyDirectory(`${DATA_DIR}/${path}`, machines.get('n1') as Machine, copy.machine)
  copy.start()
  await world.run(30_000)
  return { cluster, copy }
}

test('central rejects an agent on a copied data directory, and the original is unaffected', async t => {
  const { cluster, copy } = await withCopy('a copy beside its original')
  const { world, central, agents, processes, gossip } = cluster
  t.not(copy.running?.link, 'up')
  t.is(copy.running?.gossipAddress, undefined, 'it does not take part in gossip')
  t.is(agents.get('n1')?.running?.link, 'up')
  const address = agents.get('n1')?.running?.gossipAddress
  for (const observer of ['n2', 'n3', 'central']) {
    const { member } = gossip.lifetimes.findLast(({ machine }) => machine === observer) ?? {}
    const known = [...(member?.records() ?? [])].find(({ id }) => gossip.nameOf(id) === 'n1')
    t.like(known, { status: 'alive', address }, `${observer} knows where the node is`)
  }
  const change = { path: '/web', set: { limit: 7 }, remove: [] }
  const job = cluster.requestWithRetry(control => control.changeEntries(change, adminCaller('admin')))
  await world.run(30_000)
  t.is(central.control?.job((await job).id).state, 'succeeded')
  for (const { snapshot } of processes.values()) t.like(snapshot, { values: { limit: 7 }, stale: false })
})

test('the copy becomes the node after the original goes silent, and the original is then rejected', async t => {
  const { cluster, copy } = await withCopy('a copy after its original')
  const { world, agents } = cluster
  cluster.losePower('n1')
  await world.run(15_000)
  t.is(copy.running?.link, 'up')
  cluster.regainPower('n1')
  await world.run(30_000)
  t.is(copy.running?.link, 'up')
  t.not(agents.get('n1')?.running?.link, 'up')
})
