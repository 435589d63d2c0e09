// A fleet that repeats the same day: merges, a rejected value, an undo, a deploy of its pods, and a cron job.
import { kindOf } from '../../actors/domain/address.ts'
import type { KernelState } from '../../runtime/core/kernel/kernel-state.ts'
import { encodeState } from '../../runtime/core/kernel/state-codec.ts'
import { harmfulValue } from '../cluster/behaviour.ts'
import { Cluster } from '../cluster/cluster.ts'
import { adminCaller } from '../cluster/simulated-central.ts'
import { Fleet } from '../drills/fleet.ts'
import { World } from '../world/world.ts'
import { Operator } from './operator.ts'
import { PromiseChecker } from './promises.ts'
import { SERVICES, SHARED, TOPOLOGY } from './setup.ts'

type Sizes = Readonly<Record<string, number>>

const [{ production: PODS }, { production: HOSTS }] = SERVICES
const HOST = `${HOSTS}-1`

/** Returns the sizes at the end of each period. */
export async function ageFleet(periods: number, periodMs: number): Promise<readonly Sizes[]> {
  const world = new World('growth')
  const groups = TOPOLOGY.groups.map(group => ({
    ...group,
    policy: { uses: 'guarded', with: { waves: [1, '100%'], bake: '2s' } } as const,
    ...(group.after && { after: { ...group.after, soak: '5s' } }),
  }))
  const cluster = new Cluster(world, { ...TOPOLOGY, groups, centrals: 1, gossip: 'lan' })
  const [operator, pods] = [new Operator(cluster, new PromiseChecker(cluster)), new Fleet(cluster, PODS)]
  const sizes: Sizes[] = []
  const live = async (): Promise<void> => {
    await cluster.bootstrap()
    const { token } = await cluster.requestWithRetry(control =>
      control.createToken(PODS, { ephemeral: true }, adminCaller('admin')),
    )
    for (let period = 1; period <= periods; period++) {
      await deploy(pods, token, period)
      await playPeriod(cluster, operator, period)
      await cluster.admin.wait(Math.max(0, period * periodMs - world.nowMs))
      sizes.push(sizesOf(cluster))
    }
  }
  const living = live()
  if (await world.run(2 * periods * periodMs, () => sizes.length === periods)) await living
  return sizes
}

/** All pods share one ephemeral token, as those of a Deployment do. */
async function deploy(pods: Fleet, token: string, period: number): Promise<void> {
  for (const plan of pods.initial) {
    pods.cluster.addNode({ ...plan, name: `${plan.name}-${period}` }, [token])
    await pods.cluster.admin.wait(5_000)
    await pods.evict(period === 1 ? plan.name : `${plan.name}-${period - 1}`)
  }
}

async function playPeriod(cluster: Cluster, operator: Operator, period: number): Promise<void> {
  const cron = `cron-${period}`
  cluster.startProcess(HOST, { name: cron, group: HOSTS })
  await cluster.admin.wait(5_000)
  await cluster.processes.get(`${HOST}/${cron}`)?.stop()
  const bad = await operator.merge(SHARED, { limit: harmfulValue(`bad-${period}`, 'reject', [HOST]) })
  await operator.wait(bad)
  await operator.undo(bad.job)
  for (const limit of [`first-${period}`, `second-${period}`]) {
    const obstacle = await operator.wait(await operator.merge(SHARED, { limit }))
    if (obstacle !== undefined) throw new Error(obstacle)
  }
}

function sizesOf({ central, machines, agents, gossip }: Cluster): Sizes {
  const state = central.composed?.leader.view as KernelState
  const actors = [...Map.groupBy([...state.actors()], ({ address }) => kindOf(address))].map(
    ([kind, all]) => [`bytes of central's ${kind} actors`, JSON.stringify(all).length],
  )
  const members = gossip.lifetimes.filter(({ program }) => program.toMs === undefined)
  return {
    "bytes of central's state": encodeState(state).length,
    ...Object.fromEntries(actors),
    "bytes of an agent's files": machines.get(HOST)?.files.sizeBytes ?? 0,
    "bytes of an agent's report": JSON.stringify(agents.get(HOST)?.running?.groups.report(HOSTS)).length,
    'records in the largest gossip table': Math.max(
      ...members.map(({ member }) => [...member.records()].length),
    ),
  }
}
