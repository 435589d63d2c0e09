import { setTimeout } from 'node:timers/promises'
import { runCommand } from '../lib/ports/node/run-command.ts'
import { STEADY_MS } from './crash-loops.ts'
import { hasExitedCleanly, isOurService, type ObservedContainer } from './observed-containers.ts'
import type { Release, Traits } from './state.ts'

const POLL_MS = 500
/**
 * Minimum time limit for Compose to stop and start containers. It is longer if a container waits for others to be
 * healthy.
 */
const UP_TIMEOUT_MS = 600_000
const JOB_POLL_MS = 15_000

export interface HealthWaitOptions {
  /** Lists the application's current containers. */
  readonly listContainers: () => Promise<readonly ObservedContainer[]>
  readonly traits: Traits
  readonly timeoutMs: number
}

/**
 * Waits until every container of every service is healthy, or returns the problem. A container for which `isFinal`
 * holds gets no time to recover after it becomes unhealthy or exits.
 */
export async function untilHealthy(
  { listContainers, traits, timeoutMs }: HealthWaitOptions,
  isFinal: (container: ObservedContainer) => boolean,
): Promise<Required<Pick<Release, 'images' | 'done'>> | { readonly problem: string }> {
  const startedMs = performance.now()
  const steadyMs = Math.min(STEADY_MS, timeoutMs / 2)
  const problemOf = (one: ObservedContainer): string | undefined => {
    if (!one.isHealthy) return `is ${one.health}`
    if (hasExitedCleanly(one) && traits[one.service]?.role === 'lasting')
      return 'exited but should keep running (set restart: "no" for a one-off job)'
    return (one.runsMs ?? steadyMs) < steadyMs ? 'is restarting repeatedly' : undefined
  }
  let graceMs = 0
  for (;;) {
    const own = (await listContainers()).filter(one => isOurService(one) && traits[one.service] !== undefined)
    const unhealthy = own.filter(one => problemOf(one) !== undefined)
    const lost = unhealthy.find(
      one => (one.health === 'unhealthy' || one.status === 'exited') && isFinal(one),
    )
    if (lost !== undefined) return { problem: `${lost.service} ${problemOf(lost)}` }
    const missing = Object.entries(traits).find(
      ([name, { count }]) => own.filter(({ service }) => service === name).length < count,
    )
    const [problem] = [
      ...unhealthy.map(one => `${one.service} ${problemOf(one)}`),
      ...(missing === undefined ? [] : [`${missing[0]} is missing`]),
    ]
    if (problem === undefined)
      return {
        images: Object.fromEntries(own.map(({ service, image }) => [service, image])),
        done: own.filter(hasExitedCleanly).map(({ service }) => service),
      }
    const limitMs = timeoutMs + longestStartMs(own)
    const elapsedMs = performance.now() - startedMs
    // The limit drops when a slow container becomes healthy. Another one may have just been restarted.
    graceMs = Math.max(graceMs, Math.min(limitMs, elapsedMs + 2 * steadyMs))
    if (elapsedMs > graceMs)
      return { problem: `${problem} after ${Math.round(Math.max(limitMs, graceMs) / 1_000)} s` }
    await setTimeout(POLL_MS)
  }
}

/**
 * Resolves with a reason if `docker compose up` stalls for too long, or with undefined when `ended` aborts. Compose
 * waits for jobs such as migrations, and an interrupted one can leave a database half migrated. A job may therefore
 * run as long as it prints output.
 */
export async function waitForStall(
  { listContainers, traits, timeoutMs }: HealthWaitOptions,
  jobTimeoutMs: number,
  ended: AbortSignal,
): Promise<string | undefined> {
  let last = { mark: '', atMs: performance.now() }
  let seen: readonly ObservedContainer[] = []
  // Each link of a `depends_on` chain may wait for a health check, so each one that passes is progress.
  const passed = new Set<string>()
  const pollMs = Math.min(JOB_POLL_MS, jobTimeoutMs / 4)
  while (await setTimeout(pollMs, true, { signal: ended }).catch(() => false)) {
    // One failed poll must not shorten a job's limit. If Docker stays unreachable, Compose fails anyway.
    seen = await listContainers().catch(() => seen)
    const jobs = seen.filter(
      ({ kind, service, status }) =>
        status === 'running' &&
        (kind === 'hook' || (kind === 'service' && traits[service]?.role === 'awaited')),
    )
    for (const { id, health } of seen) if (health === 'healthy') passed.add(id)
    const mark = [passed.size, ...(await Promise.all(jobs.map(lastLineOf)))].join('\n')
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

function longestStartMs(containers: readonly ObservedContainer[]): number {
  return Math.max(0, ...containers.map(({ startMs }) => startMs))
}

async function lastLineOf({ id }: ObservedContainer): Promise<string> {
  const { stdout, stderr } = await runCommand('docker', ['logs', '--timestamps', '--tail=1', id])
  return `${id} ${stdout}${stderr}`
}
