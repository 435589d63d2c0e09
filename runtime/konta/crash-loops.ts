// Detects a service that comes up, crashes and is restarted by Docker, again and again.
//
// A service fails 20 s after each start. Docker restarts it at once and resets its exit code, so it nearly always looks
// like a running one. Only Docker's `die` events have the exit codes, and Docker retains few events. Each sync
// therefore adds the new crashes to the state.

import type { Crashes } from './state.ts'

/** How long a service without a health check must stay up. Many broken services crash-loop within seconds. */
export const STEADY_MS = 5_000
const LOOP_CRASHES = 3
/** Crashes that are further apart are no loop. */
const GAP_MAX_MS = 15 * 60_000
/** A loop ends when a run lasts twice as long as the longest gap between its crashes, and at least this long. */
const RECOVERY_MIN_MS = 60_000

/** An exit after which Docker restarted the container. */
export interface Exit {
  readonly atMs: number
  readonly code: number
  /**
   * Whether the run ended before it was healthy or steady, as while a database starts. Such a container is unhealthy
   * for as long as that goes on.
   */
  readonly isEarly: boolean
}

/** The history of a container that Docker has restarted. */
export interface Restarts {
  /** The container's ID. */
  readonly id: string
  readonly startedMs: number
  readonly uptimeMs: number
  /** The exits that Docker still remembers, oldest first. */
  readonly exits: readonly Exit[]
}

interface Container {
  readonly app: string
  readonly service: string
  readonly restarts?: Restarts
}

/** Adds the new exits of an application's containers. An exit with 0 ends a series of crashes. */
export function withNewCrashes(
  app: string,
  { untilMs, times }: Crashes = { untilMs: 0, times: {} },
  containers: readonly Container[],
): Crashes {
  const next: Record<string, readonly number[]> = {}
  let latestMs = untilMs
  for (const { restarts } of containers.filter(one => one.app === app)) {
    if (restarts === undefined) continue
    let series = times[restarts.id] ?? []
    for (const { atMs, code, isEarly } of restarts.exits.filter(exit => exit.atMs > untilMs)) {
      if (code === 0) series = []
      else if (!isEarly) series = [...series, atMs].slice(-LOOP_CRASHES)
      latestMs = Math.max(latestMs, atMs)
    }
    if (series.length > 0) next[restarts.id] = series
  }
  return { untilMs: latestMs, times: next }
}

/** Describes the first crash loop among an application's containers. */
export function crashLoopOf(
  app: string,
  known: Crashes | undefined,
  containers: readonly Container[],
): string | undefined {
  const { times } = withNewCrashes(app, known, containers)
  for (const { service, restarts } of containers) {
    const series = times[restarts?.id ?? ''] ?? []
    if (restarts === undefined || series.length < LOOP_CRASHES) continue
    const gapMs = Math.max(...series.slice(1).map((atMs, index) => atMs - (series[index] ?? atMs)))
    // The exit before the current run may be missing from Docker's events.
    const isRecent = restarts.startedMs - Math.max(...series) <= GAP_MAX_MS
    if (gapMs <= GAP_MAX_MS && isRecent && restarts.uptimeMs < Math.max(2 * gapMs, RECOVERY_MIN_MS))
      return `${service} keeps crashing: see \`docker logs ${restarts.id.slice(0, 12)}\``
  }
  return undefined
}
