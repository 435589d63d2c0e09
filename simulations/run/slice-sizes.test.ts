import test from 'ava'
import { Cluster } from '../cluster/cluster.ts'
import { adminCaller } from '../cluster/simulated-central.ts'
import { World } from '../world/world.ts'
import { drawPlan } from './run-plan.ts'
import { optionsOfSeed } from './simulation-options.ts'
import { contextAt } from '../../runtime/core/kernel/actor-record.ts'
import { jobAddress } from '../../actors/domain/addresses.ts'

/** Sends an ordinary edit and then an urgent one to a drawn cluster. Returns them in the journal's order. */
async function journalOrder(sliceSizeMax: number): Promise<readonly string[]> {
  const small = { nodes: 1, groups: 1, centrals: 1, gossip: 'off', releaseCount: 0 } as const
  const { topology } = drawPlan(optionsOfSeed(1, { ...small, sliceSizeMax }))
  const world = new World('slices')
  const cluster = new Cluster(world, topology)
  void cluster.bootstrap()
  await world.run(10_000)
  const central = cluster.central.leading?.composed
  const caller = { ...adminCaller('admin'), message: 'a test' }
  const accepted: { readonly key: string; readonly seq: number }[] = []
  for (const key of ['ordinary', 'urgent']) {
    const change = { path: topology.groups[0]?.sets[0] ?? '', set: { [key]: 1 }, remove: [] }
    void central?.control
      .changeEntries({ ...change, urgent: key === 'urgent' }, caller)
      .then(({ id }) =>
        accepted.push({ key, seq: contextAt(central.leader.view, jobAddress(id))?.createdSeq ?? 0 }),
      )
  }
  await world.run(10_000, () => accepted.length === 2)
  return accepted.toSorted((a, b) => a.seq - b.seq).map(({ key }) => key)
}

test("with slices of 1, a small cluster's write pauses and gives way to a mitigation", async t => {
  t.deepEqual(await journalOrder(1_000), ['ordinary', 'urgent'])
  t.deepEqual(await journalOrder(1), ['urgent', 'ordinary'])
})

test('seeds draw slice sizes from 1 up to the usual ones', t => {
  const sizes = Array.from({ length: 100 }, (_, seed) => optionsOfSeed(seed).sliceSizeMax)
  t.deepEqual([Math.min(...sizes), Math.max(...sizes)], [1, 1_000])
})
