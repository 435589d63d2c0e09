// Counts how often a service has exited cleanly right after its start. The agent counts only crashes.

import { SHORT_RUN_MAX_MS } from '../domain/node-end.ts'
import type { ProcessReport } from '../domain/report.ts'
import type { Revision } from '../domain/revision.ts'
import { type Absences, changesJustBefore } from './absences.ts'

/** The current or last run of one service. Times are on the wall clock. Since fold version 36. */
export interface Run {
  readonly process: string
  /** Absent while the service does not run. */
  readonly startedMs?: number
  /** The clean ends of short runs since the last long one ended. Absent until a long run has ended. */
  readonly exits?: {
    readonly count: number
    readonly sinceMs: number
    /** As in `Absence`, for the end of the long run. */
    readonly after?: readonly Revision[]
  }
}

/** Maximum number of services with a record. */
const RUNS_MAX = 64

/** A subscription before a report. */
interface Reported {
  readonly known?: readonly ProcessReport[] | undefined
  readonly serviceRuns?: readonly Run[] | undefined
}

/** `absences` and `programs` are those after the report. */
export function runsAfter(
  { known = [], serviceRuns = [] }: Reported,
  absences: Absences,
  programs: readonly ProcessReport[] = [],
  wallMs: number,
): readonly Run[] | undefined {
  const services = Map.groupBy(
    programs.filter(one => !one.unlisted),
    one => one.process,
  )
  const runs = [...services].slice(0, RUNS_MAX).flatMap(([process, instances]): Run | [] => {
    const before = serviceRuns.find(one => one.process === process)
    const earlier = known.filter(one => one.process === process && one.state !== 'gone')
    const running = instances.filter(one => one.state !== 'gone')
    // A quick restart shows only as another instance.
    if (before && running.some(one => earlier.some(other => other.instance === one.instance))) return before
    const isClean = (instances[0]?.exits ?? 0) === (earlier[0]?.exits ?? 0)
    const exits = before && exitsAfter(before, isClean, absences, wallMs)
    if (running.length === 0) return exits ? { process, exits } : []
    return { process, startedMs: wallMs, ...(exits && { exits }) }
  })
  return runs.length === 0 ? undefined : runs
}

/** Adds the end of a run. A service may restart for a change, so such an end does not count. */
function exitsAfter(
  { process, startedMs, exits }: Run,
  isClean: boolean,
  absences: Absences,
  wallMs: number,
): Run['exits'] {
  if (startedMs === undefined) return exits
  const hasMetChange = absences.replacements?.some(({ atMs }) => atMs >= startedMs) === true
  const isLong = wallMs - startedMs > SHORT_RUN_MAX_MS
  if (!isLong && !hasMetChange) return exits && { ...exits, count: exits.count + Number(isClean) }
  const after = changesJustBefore(absences, process, wallMs)
  return isLong || exits ? { count: 0, sinceMs: wallMs, ...(after.length > 0 && { after }) } : undefined
}
