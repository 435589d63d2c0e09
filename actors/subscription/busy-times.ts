import type { ProcessReport } from '../domain/report.ts'
import { type BusyTime, isEnoughToJudge } from '../domain/traffic.ts'

/** Returns the process names whose traffic was enough for a rollout, at a time that the earlier report lacked. */
export function newBusyTimes(
  before: readonly ProcessReport[],
  after: readonly ProcessReport[],
  wallMs: number,
): readonly BusyTime[] {
  const known = busyTimesOf(before)
  // An agent's clock may be ahead.
  return [...busyTimesOf(after)].flatMap(([process, atMs]) =>
    known.get(process) === atMs ? [] : { process, atMs: Math.min(atMs, wallMs) },
  )
}

function busyTimesOf(reports: readonly ProcessReport[]): ReadonlyMap<string, number> {
  return new Map(
    reports.flatMap(({ process, traffic }) =>
      traffic && isEnoughToJudge(traffic.peak) ? [[process, traffic.peakAtMs]] : [],
    ),
  )
}
