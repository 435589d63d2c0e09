import { pollUntil } from '../kit/poll-until.test.kit.ts'
import type { LabCluster } from './lab-cluster.ts'

/** Timings of one kill and one join, in milliseconds. */
export interface KillRound {
  /** From the kill to the first declaration of death. */
  readonly firstMs: number
  /** From the first declaration to the last. */
  readonly agreementMs: number
  /** From the start of a new member until all members see it. */
  readonly joinMs: number
}

/** Longer than any suspicion timeout, so reaching it indicates a bug. */
const TIMEOUT_MS = 180_000

export async function untilAgreed(cluster: LabCluster, timeoutMs = TIMEOUT_MS): Promise<void> {
  await until(cluster, 'every member sees every other', () => cluster.observations.agreed, timeoutMs)
}

/** Starts member processes and waits until all of them see each other. */
export async function startMembers(cluster: LabCluster, members: number): Promise<void> {
  for (let index = 0; index < members; index++) await cluster.add()
  await untilAgreed(cluster)
}

/** Kills the oldest member, waits until all others declare it dead, and starts a new one with `replace`. */
export async function killOnce(
  cluster: LabCluster,
  replace: (victim: string) => Promise<string>,
): Promise<KillRound> {
  const victim = cluster.members[0] ?? ''
  const { observations } = cluster
  const killedAtMs = await cluster.kill(victim)
  await until(cluster, `everyone holds ${victim} dead`, () => observations.isSeenByNone(victim))
  const deaths = observations.deathTimesMs(victim)
  const [first = Number.NaN] = deaths
  const last = deaths.at(-1) ?? Number.NaN
  const name = await replace(victim)
  await until(cluster, `everyone sees ${name}`, () => observations.isSeenByAll(name))
  const seenAtMs = observations.arrivalTimesMs(name).at(-1) ?? Number.NaN
  await untilAgreed(cluster)
  return {
    firstMs: first - killedAtMs,
    agreementMs: last - first,
    joinMs: seenAtMs - observations.startedAtMs(name),
  }
}

async function until(
  cluster: LabCluster,
  what: string,
  holds: () => boolean,
  timeoutMs = TIMEOUT_MS,
): Promise<void> {
  await pollUntil(`${what}, of ${cluster.name}`, () => cluster.crashes.length > 0 || holds(), {
    timeoutMs,
    onTimeout: () => cluster.describe(),
  })
  if (cluster.crashes.length > 0)
    throw new Error(`A member exited without being killed: ${cluster.crashes.join('\n')}`)
}
