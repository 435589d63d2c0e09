// How much traffic a service has. Agents measure it, and `konor doctor` compares it with what a rollout needs.

import { REQUEST_PROCESSES_MAX } from './request-counts.ts'
import * as wire from './wire.ts'

/** A rollout judges a process name once a wave has served this many requests within the judge's three minutes. */
export const JUDGED_REQUESTS_MIN = 10

/** A bake waits up to three more minutes for this many answers, so it stops a change that fails all of them. */
export const ANSWERS_MIN = 3

/** For how long a busy period shows that a service has traffic. */
export const TRAFFIC_MEMORY_MS = 86_400_000

/** A group ignores smaller advances, because each one invalidates its views. */
const BUSY_PRECISION_MS = 600_000

/** The traffic of one process name on one node. An agent reports only larger changes of it. */
export const trafficShape = wire.struct({
  /** The requests of the last hour, or their rate if the process is younger. */
  perHour: wire.count,
  /** The number of routes with a success in that hour. */
  routes: wire.count,
  /** The most requests within three minutes of the last day, up to `JUDGED_REQUESTS_MIN`. Failed ones do not count. */
  peak: wire.count,
  /** When it last had that many, by the agent's clock. */
  peakAtMs: wire.count,
  /** The most requests within one hour of the last day. Failed ones do not count. */
  busiestHour: wire.count,
})
export type Traffic = wire.Of<typeof trafficShape>

export const NO_TRAFFIC: Traffic = { perHour: 0, routes: 0, peak: 0, peakAtMs: 0, busiestHour: 0 }

/** When one node last had enough requests of a process name. A group still knows that after a deploy. */
export interface BusyTime {
  readonly process: string
  readonly atMs: number
}

export function isEnoughToJudge(requests: number): boolean {
  return requests >= JUDGED_REQUESTS_MIN
}

/** Returns the times, newest first. The result is `known` itself if nothing advances. */
export function withBusyTimes(
  known: readonly BusyTime[],
  reported: readonly BusyTime[],
): readonly BusyTime[] {
  const newer = reported.filter(({ process, atMs }) =>
    known.every(one => one.process !== process || atMs >= one.atMs + BUSY_PRECISION_MS),
  )
  if (newer.length === 0) return known
  return [...newer, ...known.filter(one => newer.every(({ process }) => process !== one.process))].slice(
    0,
    REQUEST_PROCESSES_MAX,
  )
}
