import type { PresetName } from '../../runtime/network/gossip/core/config.ts'
import { needSystemProgram } from '../kit/system-program.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import { startMembers, type KillRound, killOnce } from './kill-rounds.ts'
import { findNamespaces } from './namespaces.ts'
import { OurCluster } from './our-cluster.ts'
import type { LabCluster } from './lab-cluster.ts'
import { SerfCluster } from './serf-cluster.ts'
import { type Rate, rateBetween, readUsage } from './usage.ts'

export interface ComparisonOptions {
  readonly members: number
  readonly kills: number
  readonly idleMs: number
  readonly preset: PresetName
}

/** Results of one implementation in a comparison. */
export interface ComparisonSide {
  readonly name: string
  readonly rounds: readonly KillRound[]
  /** Idle usage per member and second. Undefined without a dedicated network namespace. */
  readonly idle: Rate | undefined
  readonly falseDeaths: number
  readonly minutes: number
}

export interface Comparison {
  readonly ours: ComparisonSide
  /** Undefined if serf is not installed. */
  readonly serf: ComparisonSide | undefined
}

/** Time after convergence for the remaining join gossip to drain. */
const DRAIN_MS = 15_000

/**
 * Compares our gossip with serf, using the same number of processes and a separate loopback for each. Both idle at the
 * same time, then each round kills one member of each simultaneously, so that noise on the machine affects both
 * equally.
 */
export async function compareWithSerf(
  t: TeardownContext,
  options: ComparisonOptions,
  print: (line: string) => void,
): Promise<Comparison> {
  const namespaces = await findNamespaces()
  if (namespaces.missing !== undefined) print(namespaces.missing)
  const place = async (): Promise<{ namespace?: string }> =>
    namespaces.make === undefined ? {} : { namespace: await namespaces.make(t) }
  const serf = needSystemProgram('serf')
  if (serf.missing !== undefined) print(serf.missing)
  const ours = new OurCluster(t, { preset: options.preset, ...(await place()) })
  const clusters: LabCluster[] = [ours]
  if (serf.path !== undefined) clusters.push(new SerfCluster(t, serf.path, (await place()).namespace))
  for (const cluster of clusters) await startMembers(cluster, options.members)
  await sleep(DRAIN_MS)
  const beganMs = performance.now()
  const idle = await idleRates(clusters, options)
  const rounds = clusters.map((): KillRound[] => [])
  for (let round = 0; round < options.kills; round++) {
    const found = await Promise.all(clusters.map(cluster => killOnce(cluster, () => cluster.add())))
    found.forEach((one, index) => rounds[index]?.push(one))
    print(`${options.members}: ${found.map(({ firstMs }) => (firstMs / 1_000).toFixed(1)).join(' s, ')} s`)
  }
  for (const { by, of } of ours.observations.falseDeaths)
    print(`${by} declared ${of} dead, whose longest stall was ${ours.longestStallMs(of)} ms`)
  const minutes = (performance.now() - beganMs) / 60_000
  const [our, their] = clusters.map((cluster, index): ComparisonSide => {
    const { falseDeaths } = cluster.observations
    const rate = namespaces.make === undefined ? undefined : idle[index]
    return {
      name: cluster.name,
      rounds: rounds[index] ?? [],
      idle: rate,
      falseDeaths: falseDeaths.length,
      minutes,
    }
  })
  if (our === undefined) throw new Error('A comparison needs at least one side.')
  return { ours: our, serf: their }
}

async function idleRates(
  clusters: readonly LabCluster[],
  { idleMs, members }: ComparisonOptions,
): Promise<Rate[]> {
  const before = await Promise.all(clusters.map(readUsage))
  await sleep(idleMs)
  const after = await Promise.all(clusters.map(readUsage))
  return before.flatMap((usage, index) => {
    const later = after[index]
    return later === undefined ? [] : [rateBetween(usage, later, members)]
  })
}

/** Sleeps for a fixed time, for idle periods and for faults that must last. */
export function sleep(ms: number): Promise<void> {
  return new Promise(resume => setTimeout(resume, ms))
}
