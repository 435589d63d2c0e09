import { Cluster } from '../../cluster/cluster.ts'
import type { Topology } from '../../cluster/topology.ts'
import { platformNodes, SERVICE } from '../../drills/platforms.ts'
import { Admins } from '../../workload/admins.ts'
import { World } from '../../world/world.ts'

const MINUTE_MS = 60_000
/** One bake in staging, the soak, and four bakes in production. */
const NOMINAL_MS = (5 + 60 + 4 * 5) * MINUTE_MS
const WARM_UP_MS = 4 * MINUTE_MS
const NOMINAL_TIMES_MAX = 4

export interface BusyDay {
  readonly changes: number
  readonly hours: number
  readonly configSets: number
  /** Each harms one change in staging, as a behaviour of the simulated process. */
  readonly harms?: readonly string[]
}

export interface LeadTimes {
  /** Each good change's time divided by the nominal time. It is infinite if the change did not succeed. */
  readonly ratios: readonly number[]
  /** The good changes that did not succeed, and the bad ones that did not fail. */
  readonly problems: readonly string[]
}

/** Writes one new key per change at random times, for a staging and a production group under `guarded`. */
export async function runBusyDay({ changes, hours, configSets, harms = [] }: BusyDay): Promise<LeadTimes> {
  const paths = Array.from({ length: configSets }, (_, at) => `/shop/part-${at}`)
  const world = new World(`busy day ${changes} ${configSets}`)
  const cluster = new Cluster(world, topologyOf(paths))
  const [admins, random] = [new Admins(cluster), world.random('writes')]
  const harmOf = new Map(harms.map((harm, at) => [`k${at}`, harm]))
  const started = cluster.bootstrap()
  await world.run(WARM_UP_MS)
  await started
  const dayMs = hours * 60 * MINUTE_MS
  admins.schedule(
    Array.from({ length: changes }, (_, at) => `k${at}`).map(id => ({
      id,
      atMs: random.integer(dayMs),
      retryMode: 'retries',
      kind: 'release',
      how: 'set',
      path: random.pick(paths),
      key: id,
      value: harmOf.has(id) ? `${id}!${harmOf.get(id)}@s1+s2` : id,
    })),
  )
  await world.run(dayMs)
  const jobOf = (id?: string) => (id === undefined ? undefined : cluster.central.control?.job(id))
  const isOpen = () => admins.results.some(({ job }) => job !== undefined && !jobOf(job)?.finishedAt)
  for (let ms = 0; ms < NOMINAL_TIMES_MAX * NOMINAL_MS && isOpen(); ms += 10 * MINUTE_MS)
    await world.run(10 * MINUTE_MS)
  const [ratios, problems]: [number[], string[]] = [[], []]
  for (const { operation, job, refusal } of admins.results) {
    const { state = 'refused', reason = refusal, createdAt = '', finishedAt = '' } = jobOf(job) ?? {}
    const isBad = harmOf.has(operation.id)
    if (state !== (isBad ? 'failed' : 'succeeded')) problems.push(`${operation.id} ${state}: ${reason}`)
    const elapsedMs = state === 'succeeded' ? Date.parse(finishedAt) - Date.parse(createdAt) : Infinity
    if (!isBad) ratios.push(elapsedMs / NOMINAL_MS)
  }
  return { ratios, problems }
}

function topologyOf(sets: readonly string[]): Topology {
  const common = { sets, processes: [SERVICE] }
  return {
    groups: [
      { ...common, name: 'staging', policy: { uses: 'guarded', with: { waves: ['100%'], bake: '5m' } } },
      {
        ...common,
        name: 'production',
        policy: { uses: 'guarded', with: { waves: [1, 2, 3, '100%'], bake: '5m' } },
        after: { groups: ['staging'], soak: '1h' },
      },
    ],
    nodes: [...platformNodes('hosts', 'staging', 2, 's'), ...platformNodes('hosts', 'production', 4)],
    centrals: 1,
  }
}
