import { setTimeout } from 'node:timers/promises'
import { runCommand } from '../lib/ports/node/run-command.ts'
import { hasEndedWell, isOurService, type SeenContainer } from './seen-containers.ts'
import type { Release, Traits } from './state.ts'

const POLL_MS = 500
/** How long a service without a healthcheck has to run: many that cannot start end within seconds, again and again. */
const STEADY_MS = 5_000
/** Compose takes at least so long to stop and start containers, and longer when one waits for others to be healthy. */
const UP_TIMEOUT_MS = 600_000
const JOB_POLL_MS = 15_000

export interface Waiting {
  /** The containers of the application as they are now. */
  readonly look: () => Promise<readonly SeenContainer[]>
  readonly traits: Traits
  readonly timeoutMs: number
}

/**
 * Waits until every container of every service is well, or says why not. One for which `isFinal` holds gets no time to
 * recover once Docker calls it unhealthy, or it has ended for good.
 */
export async function untilWell(
  { look, traits, timeoutMs }: Waiting,
  isFinal: (container: SeenContainer) => boolean,
): Promise<Required<Pick<Release, 'images' | 'done'>> | { readonly problem: string }> {
  const beganMs = performance.now()
  const steadyMs = Math.min(STEADY_MS, timeoutMs / 2)
  const faultOf = (one: SeenContainer): string | undefined => {
    if (!one.isWell) return `is ${one.health}`
    if (hasEndedWell(one) && traits[one.service]?.role === 'lasting')
      return 'exited but should keep running (set restart: "no" for a one-off job)'
    return (one.runsMs ?? steadyMs) < steadyMs ? 'is restarting repeatedly' : undefined
  }
  for (;;) {
    const own = (await look()).filter(one => isOurService(one) && traits[one.service] !== undefined)
    const ill = own.filter(one => faultOf(one) !== undefined)
    const lost = ill.find(one => (one.health === 'unhealthy' || one.status === 'exited') && isFinal(one))
    if (lost !== undefined) return { problem: `${lost.service} ${faultOf(lost)}` }
    const missing = Object.entries(traits).find(
      ([name, { count }]) => own.filter(({ service }) => service === name).length < count,
    )
    const [problem] = [
      ...ill.map(one => `${one.service} ${faultOf(one)}`),
      ...(missing === undefined ? [] : [`${missing[0]} is missing`]),
    ]
    if (problem === undefined)
      return {
        images: Object.fromEntries(own.map(({ service, image }) => [service, image])),
        done: own.filter(hasEndedWell).map(({ service }) => service),
      }
    const limitMs = timeoutMs + longestStartMs(own)
    if (performance.now() - beganMs > limitMs)
      return { problem: `${problem} after ${Math.round(limitMs / 1_000)} s` }
    await setTimeout(POLL_MS)
  }
}

/**
 * Resolves with the reason when `docker compose up` has stood still for too long, and with nothing when `ended` is
 * aborted. Compose waits for jobs such as migrations, and one that is cut off may leave half a database: a job may
 * go on as long as it prints.
 */
export async function whenStalled(
  { look, traits, timeoutMs }: Waiting,
  jobTimeoutMs: number,
  ended: AbortSignal,
): Promise<string | undefined> {
  let last = { mark: '', atMs: performance.now() }
  let seen: readonly SeenContainer[] = []
  const pollMs = Math.min(JOB_POLL_MS, jobTimeoutMs / 4)
  while (await setTimeout(pollMs, true, { signal: ended }).catch(() => false)) {
    // One failed look must not shorten the limit of a job. Where Docker is away for good, Compose fails by itself.
    seen = await look().catch(() => seen)
    const jobs = seen.filter(
      ({ kind, service, status }) =>
        status === 'running' &&
        (kind === 'hook' || (kind === 'service' && traits[service]?.role === 'awaited')),
    )
    const mark = (await Promise.all(jobs.map(lastLineOf))).join('\n')
    if (mark !== last.mark) last = { mark, atMs: performance.now() }
    const [job] = jobs
    const limitMs =
      job === undefined ? Math.max(UP_TIMEOUT_MS, timeoutMs) + longestStartMs(seen) : jobTimeoutMs
    if (performance.now() - last.atMs <= limitMs) continue
    return job === undefined
      ? `timed out after ${limitMs / 1_000} s`
      : `${job.service} printed nothing for ${limitMs / 1_000} s: see deploy.job_timeout`
  }
  return undefined
}

function longestStartMs(containers: readonly SeenContainer[]): number {
  return Math.max(0, ...containers.map(({ startMs }) => startMs))
}

async function lastLineOf({ id }: SeenContainer): Promise<string> {
  const { stdout, stderr } = await runCommand('docker', ['logs', '--timestamps', '--tail=1', id])
  return `${id} ${stdout}${stderr}`
}
