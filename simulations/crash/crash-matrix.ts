import type { FaultPoint } from '../../runtime/lib/ports/fault-points.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { checkPromises } from './check-promises.ts'
import { type CrashCluster, manifest } from './crash-cluster.ts'
import type { Armed, Member } from './member.ts'

/** How often the workload runs in the hope that an armed point is reached, before the point counts as unreachable. */
const ROUNDS_MAX = 12
/** Effects are rare: only a job that waited for its lock is compiled by one, and hardly more than one a round. */
const RARE_NTH_MAX = 3

export interface Kill {
  readonly point: FaultPoint
  readonly nth: number
  readonly victim: string
}

export interface CrashMatrixOptions {
  /** One kill each, in this order. */
  readonly points: readonly FaultPoint[]
  /** Chooses victims and hits. */
  readonly random: Random
  /** The hit of a point at which the process stops lies between 1 and this. */
  readonly nthMax: number
  log(line: string): void
}

/**
 * Kills one process after the other, each at an armed point in the midst of a workload, and checks after every kill
 * that the cluster kept its promises. Throws when it did not, or when a point is never reached.
 */
export async function runCrashMatrix(
  cluster: CrashCluster,
  options: CrashMatrixOptions,
): Promise<readonly Kill[]> {
  const kills: Kill[] = []
  let generation = 0
  for (const point of options.points) {
    const victim = pick(victimsOf(cluster, point), options.random)
    const nthMax = point.endsWith('-effect') ? Math.min(RARE_NTH_MAX, options.nthMax) : options.nthMax
    const nth = 1 + Math.floor(options.random.fraction() * nthMax)
    const armed = await strike(victim, { point, nth })
    for (let round = 0; round < ROUNDS_MAX && !armed.struck; round++)
      await driveWorkload(cluster, ++generation)
    if (!armed.struck) {
      armed.abandon()
      throw new Error(`${victim.name} never reached ${point}:${nth}\n${cluster.describe()}`)
    }
    await armed.done
    await cluster.converged()
    await checkPromises(cluster)
    kills.push({ point, nth, victim: victim.name })
    options.log(`${kills.length}: killed ${victim.name} at ${point}:${nth}`)
  }
  return kills
}

function victimsOf(cluster: CrashCluster, point: FaultPoint): readonly Member[] {
  if (point.startsWith('agent.')) return cluster.agents
  if (point.startsWith('process.')) return cluster.readers.map(({ member }) => member)
  return [cluster.central]
}

function pick(members: readonly Member[], random: Random): Member {
  const member = members[Math.floor(random.fraction() * members.length)]
  if (member === undefined) throw new RangeError('no member is left to kill')
  return member
}

/** The groups that the crash matrix works on: one for each policy. */
export const CRASH_GROUPS = [
  { name: 'web', uses: 'eventual', with: { applyTimeout: '20s', prepareTimeout: '20s' } },
  { name: 'ledger', uses: 'strong', with: { applyTimeout: '20s', prepareTimeout: '20s' } },
] as const

/**
 * A little of everything that a cluster does, once: single keys, two writes that race for a lock (so that one of them
 * waits and is compiled later), a manifest, a rollback, a change that every process rejects, and a delete. Every write
 * is sent until it is answered and its job followed to its end, whichever program dies meanwhile.
 */
async function driveWorkload({ control }: CrashCluster, generation: number): Promise<void> {
  const entries = Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`key-${index}`, generation]))
  const declared = manifest('ConfigSet', { path: '/ledger' }, { entries: { ...entries, generation } })
  await Promise.all([
    control.put('web/generation', generation),
    control.put('web/left', generation),
    control.run({ method: 'POST', path: '/api/v1/apply', body: declared }),
  ])
  await Promise.all([
    control.run({ method: 'POST', path: '/api/v1/groups/ledger/rollback', body: {} }),
    control.put('web/behave', 'reject'),
  ])
  await Promise.all([
    control.run({ method: 'DELETE', path: '/api/v1/config/web/behave' }),
    control.put('ledger/generation', generation),
  ])
}

/** What came of an armed process. */
export interface Strike {
  readonly victim: Member
  readonly armed: Armed
  readonly struck: boolean
  /** Resolves when the process was killed where it stopped and runs again; rejects when it ended by itself. */
  readonly done: Promise<void>
  /** Gives up waiting: the process goes on as it is. */
  abandon(): void
}

const POINT_TIMEOUT_MS = 150_000

/**
 * Starts the victim anew with one point armed. It stops itself there; it is killed where it stands and started again
 * without the fault.
 */
export async function strike(victim: Member, armed: Armed): Promise<Strike> {
  const program = await victim.restart(armed)
  let struck = false
  let abandoned = false
  const line = new RegExp(`^KONOR_FAULT ${armed.point}$`, 'm')
  const reached = program.waitUntil(
    `stops at ${armed.point}:${armed.nth}`,
    () => abandoned || line.exec(program.stderr),
    {
      timeoutMs: POINT_TIMEOUT_MS,
    },
  )
  const done = reached.then(async () => {
    if (abandoned) return
    struck = true
    await victim.restart()
  })
  // A failure reaches the test when it awaits `done`; until then it must not count as unhandled.
  done.catch(() => undefined)
  return {
    victim,
    armed,
    get struck() {
      return struck
    },
    done,
    abandon() {
      abandoned = true
    },
  }
}
