import type { Cluster } from '../cluster/cluster.ts'
import { scenario } from './shop-scenario.test.kit.ts'

const POLICY = { waves: [1, '100%'], bake: '1m', progressTimeout: '2m', onRefusals: 'rollback' } as const

function setTraffic(cluster: Cluster, perSecond: number, refusalRate = 0): void {
  for (const { traffic } of cluster.processes.values())
    Object.assign(traffic, { perSecond, refusalRate, failureRate: 0 })
}

scenario(
  'a pause for stopped requests ends with their return, and so does its alert',
  POLICY,
  async (t, { cluster, stage, write, job, alerts }) => {
    const id = await write({ key: 'harmless' }, 10)
    setTraffic(cluster, 0)
    await stage.wait(900)
    t.regex(alerts('waiting-rollout').join(), /its requests have stopped/)
    setTraffic(cluster, 10)
    await stage.wait(60)
    t.deepEqual(alerts('waiting-rollout'), [])
    await stage.wait(120)
    t.is(job(id).state, 'succeeded')
  },
)

scenario(
  'a wave that alone lost its requests stays paused',
  POLICY,
  async (t, { cluster, stage, write, alerts }) => {
    await write({ key: 'harmless' }, 10)
    const changed = cluster.observations.filter(({ snapshot }) => 'key' in snapshot.values)
    for (const { traffic, machine } of cluster.processes.values())
      if (changed.some(one => one.node === machine.name)) traffic.perSecond = 0
    await stage.wait(2_400)
    t.regex(alerts('waiting-rollout').join(), /revision 2 .* its requests have stopped/)
  },
)

scenario(
  'after a commit, a wrong key pages, and a scanner does not',
  POLICY,
  async (t, { cluster, stage, write, alerts }) => {
    await write({ key: 'harmless' }, 150)
    setTraffic(cluster, 50, 0.8)
    await stage.wait(180)
    t.deepEqual(alerts('failing-group'), [])
    setTraffic(cluster, 10)
    await stage.wait(180)
    setTraffic(cluster, 10, 1)
    await stage.wait(180)
    t.regex(alerts('failing-group').join(), /app processes refuse \d+% of their requests on 3 of 3 nodes/)
  },
)
