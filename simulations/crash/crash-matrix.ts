import type { FaultPoint } from '../../runtime/lib/ports/fault-points.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { checkGuarantees } from './check-guarantees.ts'
import { type CrashCluster, manifest } from './crash-cluster.ts'
import type { ArmedFaultPoint, Member } from './member.ts'

/** Maximum number of workload rounds before an armed point counts as unreachable. */
const ROUNDS_MAX = 12
/** Effects are rare. Only a job that waited for its lock is compiled by an effect, about once per round. */
const RARE_NTH_MAX = 3

export interface Kill {
  readonly point: FaultPoint
  readonly nth: number
  readonly victim: string
}

export interface CrashMatrixOptions {
  /** One kill per point, in this order. */
  readonly points: readonly FaultPoint[]
  /** Chooses each victim and the hit at which it stops. */
  readonly random: Random
  /** The process stops at a random hit of its point, from 1 to this number. */
  readonly nthMax: number
  log(line: string): void
}

/**
 * Kills one process at a time at an armed fault point during a workload, and checks the guarantees after each kill.
 * Throws if a guarantee is violated or a point is never reached.
 */
export async function runCrashMatrix(
  cluster: CrashCluster,
  options: CrashMatrixOptions,
): Promise<readonly Kill[]> {
  const kills: Kill[] = []
  let generation = 0
  for (const point of options.points) {
    const victim = pick(targetsOf(cluster, point), options.random)
    const nthMax = point.endsWith('-effect') ? Math.min(RARE_NTH_MAX, options.nthMax) : options.nthMax
    const nth = 1 + Math.floor(options.random.fraction() * nthMax)
    const armed = await injectCrash(victim, { point, nth })
    for (let round = 0; round < ROUNDS_MAX && !armed.hasCrashed; round++)
      await driveWorkload(cluster, ++generation)
    if (!armed.hasCrashed) {
      armed.abandon()
      throw new Error(`${victim.name} never reached ${point}:${nth}\n${cluster.describe()}`)
    }
    await armed.done
    await cluster.converged()
    await checkGuarantees(cluster)
    kills.push({ point, nth, victim: victim.name })
    options.log(`${kills.length}: killed ${victim.name} at ${point}:${nth}`)
  }
  return kills
}

function targetsOf(cluster: CrashCluster, point: FaultPoint): readonly Member[] {
  if (point.startsWith('agent.')) return cluster.agents
  if (point.startsWith('process.')) return cluster.readers.map(({ member }) => member)
  return [cluster.central]
}

function pick(members: readonly Member[], random: Random): Member {
  const member = members[Math.floor(random.fraction() * members.length)]
  if (member === undefined) throw new RangeError('no member is left to kill')
  return member
}

/** The crash matrix uses one group per policy. */
export const CRASH_GROUPS = [
  { name: 'web', uses: 'eventual', with: { applyTimeout: '20s', prepareTimeout: '20s' } },
  { name: 'ledger', uses: 'strong', with: { applyTimeout: '20s', prepareTimeout: '20s' } },
] as const

/**
 * Runs one round of mixed operations: single keys, two writes that race for a lock (one waits and is compiled later),
 * a manifest, a rollback, a change that every process rejects, and a delete. Retries each write and waits for its job,
 * whichever process dies.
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

/** The progress of an injected crash. */
interface InjectedCrash {
  readonly victim: Member
  readonly armed: ArmedFaultPoint
  readonly hasCrashed: boolean
  /** Resolves after the process is killed at its fault point and restarted. Rejects if it exits on its own. */
  readonly done: Promise<void>
  /** Stops waiting and leaves the process running. */
  abandon(): void
}

const POINT_TIMEOUT_MS = 150_000

/**
 * Restarts the victim with one fault point armed. When the victim stops at that point, kills it and restarts it
 * without the fault.
 */
async function injectCrash(victim: Member, armed: ArmedFaultPoint): Promise<InjectedCrash> {
  const program = await victim.restart(armed)
  let hasCrashed = false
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
    hasCrashed = true
    await victim.restart()
  })
  // Avoid an unhandled rejection. The test sees the failure when it awaits `done`.
  done.catch(() => undefined)
  return {
    victim,
    armed,
    get hasCrashed() {
      return hasCrashed
    },
    done,
    abandon() {
      abandoned = true
    },
  }
}
