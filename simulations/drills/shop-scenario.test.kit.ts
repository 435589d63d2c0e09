import test, { type ExecutionContext } from 'ava'
import type { PolicyOptions } from '../../actors/domain/policy-options.ts'
import { Cluster } from '../cluster/cluster.ts'
import type { GroupPlan } from '../cluster/topology.ts'
import { World } from '../world/world.ts'
import { IncidentStage, PATH } from './incidents/incident-stage.ts'
import { ONLY_WARNINGS } from './drill-policy.ts'

interface Setup extends PolicyOptions {
  /** Adds production as a downstream group. */
  readonly soak?: string
  /** The group's `spec.processes`. */
  readonly listed?: readonly string[]
}

/** Runs a script on three nodes. Each counts the route `mail` every six seconds, and has done so for a minute. */
export function scenario(
  title: string,
  { soak, listed, ...options }: Setup,
  script: (t: ExecutionContext, shop: Shop) => unknown,
) {
  test.serial(title, async t => {
    const world = new World(title, { eventsPerSecondMax: 10_000 })
    const policy = { uses: 'guarded', with: { ...ONLY_WARNINGS, ...options } } as const
    const group: GroupPlan = { name: 'shop', sets: [PATH], policy, ...(listed && { processes: listed }) }
    const next = soak === undefined ? [] : [{ ...group, name: 'next', after: { groups: ['shop'], soak } }]
    const processes = [{ name: 'app', group: 'shop', requestsPerSecond: 10, routeEveryS: 6 }]
    const nodes = ['n1', 'n2', 'n3'].map(name => ({ name, groups: ['shop'], processes }))
    const cluster = new Cluster(world, { groups: [group, ...next], nodes })
    let hasEnded = false
    const playing = (async () => {
      await cluster.bootstrap()
      await cluster.admin.wait(60_000)
      await script(t, shopOf(cluster))
    })().finally(() => (hasEnded = true))
    playing.catch(() => undefined)
    t.true(await world.run(3_600_000, () => hasEnded))
    await playing
  })
}

type Shop = ReturnType<typeof shopOf>

function shopOf(cluster: Cluster) {
  const stage = new IncidentStage(cluster)
  const control = () => cluster.central.control as NonNullable<typeof cluster.central.control>
  const alerts = (wanted = 'broken-route') =>
    control()
      .alerts({ limit: 9 }, { state: 'raised' })
      .items.flatMap(({ kind, summary }) => (kind === wanted ? summary : []))
  const write = async (set: Record<string, string>, waitS: number, options?: { urgent: true }) => {
    const { id } = await stage.write('a write', set, options)
    await stage.wait(waitS)
    return id
  }
  const setOutage = (isRouteDown: boolean) => {
    for (const { traffic } of cluster.processes.values()) traffic.isRouteDown = isRouteDown
  }
  return { cluster, stage, alerts, write, setOutage, job: (id: string) => control().job(id) }
}
