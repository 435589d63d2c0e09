import { setTimeout as sleep } from 'node:timers/promises'
import type { CentralView } from '../../runtime/core/contract/fleet-views.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { CentralsCluster } from './centrals-cluster.ts'

/** Longer than the follower's leader timeout, plus the same time again for its reaction. */
const OUTAGE_MS = 12_000

const testWithNats = testWith('nats-server')

testWithNats('a follower that briefly loses the log does not depose the idle leader', async (t, program) => {
  t.timeout(5 * 60_000)
  const cluster = await CentralsCluster.start(t, program, undefined, true)
  const leading = async (): Promise<Partial<CentralView> | undefined> => {
    const { control } = await cluster.leader()
    const { items } = await control.get<{ items: readonly CentralView[] }>('/api/v1/centrals')
    const leader = items.find(({ role }) => role === 'leading')
    return { name: leader?.name ?? '', epoch: leader?.epoch ?? 0 }
  }
  const before = await leading()
  const leader = await cluster.leader()
  const at = cluster.centrals.findIndex(central => central !== leader)
  cluster.servers[at]?.child.signal('SIGSTOP')
  await sleep(OUTAGE_MS)
  cluster.servers[at]?.child.signal('SIGCONT')
  await sleep(OUTAGE_MS)
  t.deepEqual(await leading(), before)
})
