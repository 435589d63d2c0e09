// Measures how long a group's values have run. `runningRevision` defines when they run on one node.

import type { CountedNode } from '../domain/counts.ts'
import { SINCE } from '../domain/fold-version.ts'
import type { Stamp } from '../domain/instruction.ts'
import { blockingRoute } from './broken-routes.ts'
import type { GroupContext, GroupRevision, Onsets } from './context.ts'
import { failsRequests } from './request-flags.ts'

/** Returns the group's total run time at a journal time. */
export function runTimeMs({ runTime }: Pick<GroupContext, 'runTime'>, timeMs: number): number {
  if (runTime === undefined) return 0
  return runTime.totalMs + (runTime.sinceMs === null ? 0 : timeMs - runTime.sinceMs)
}

/** Returns the group's total run time at a wall time. */
export function runTimeMsAtWallTime({ runTime }: Pick<GroupContext, 'runTime'>, wallMs: number): number {
  return runTime === undefined
    ? 0
    : runTimeMs({ runTime }, (runTime.sinceMs ?? 0) + wallMs - runTime.changedAtMs)
}

export function isRunning({ runTime }: GroupContext): boolean {
  return runTime !== undefined && runTime.sinceMs !== null
}

export function ranBeforeField(context: GroupContext, at: Stamp): Pick<GroupRevision, 'ranBeforeMs'> {
  return at.fold < SINCE.groupsMeasureRuns ? {} : { ranBeforeMs: runTimeMs(context, at.timeMs) }
}

/** Returns the `running` counters after one node joined, left or changed. */
export function recountRunning(
  { running }: GroupContext,
  before: CountedNode | null,
  after: CountedNode | null,
): Pick<GroupContext, 'running'> {
  const [was, is] = [before, after].map(one => (one === null || one.offline ? undefined : one.runs))
  if (was === is) return {}
  const counts = { ...running }
  if (is !== undefined) counts[is] = (counts[is] ?? 0) + 1
  if (was !== undefined) counts[was] = (counts[was] ?? 0) - 1
  if (was !== undefined && counts[was] === 0) delete counts[was]
  return { running: counts }
}

/** Returns the `requests` or `service` counters after one node joined, left or changed. */
export function recountOnsets(
  context: GroupContext,
  field: 'requests' | 'service',
  before: CountedNode | null,
  after: CountedNode | null,
): Pick<GroupContext, 'requests' | 'service'> {
  const [was, is] = [before, after].map(one => (one === null || one.offline ? undefined : one[field]))
  if (was === is) return {}
  const flagged = { ...context[field]?.flagged }
  if (typeof is === 'number') flagged[is] = (flagged[is] ?? 0) + 1
  if (typeof was === 'number') flagged[was] = (flagged[was] ?? 0) - 1
  if (typeof was === 'number' && flagged[was] === 0) delete flagged[was]
  const nodes = (context[field]?.nodes ?? 0) + Number(is !== undefined) - Number(was !== undefined)
  return { [field]: { nodes, flagged } }
}

/** Whether half of the nodes with services work. As in a wave, older faults excuse at most a third of the nodes. */
function doesHalfWork(service: Onsets | undefined, running: Onsets['flagged'], committed: number): boolean {
  if (service === undefined) return true
  const sum = (counts: Onsets['flagged'], isOlder: boolean): number =>
    Object.entries(counts).reduce(
      (all, [revision, count]) => (Number(revision) < committed === isOlder ? all + count : all),
      0,
    )
  const broken = sum(service.flagged, true)
  return 2 * sum(running, false) >= service.nodes - (3 * broken <= service.nodes ? broken : 0)
}

/** Adds the start or end of a period to changes of the counters or of the committed revision. */
export function withRunTime(
  context: GroupContext,
  changes: Partial<GroupContext>,
  at: Stamp,
): Partial<GroupContext> {
  const isFlagged =
    failsRequests(changes.requests ? changes : context) ||
    blockingRoute(changes.brokenRoutes ? changes : context) !== undefined
  const running = isFlagged ? {} : (changes.running ?? context.running ?? {})
  const committed = (changes.committed ?? context.committed)?.revision ?? Infinity
  const [oldest] = Object.keys(
    doesHalfWork(changes.service ?? context.service, running, committed) ? running : {},
  )
    .map(Number)
    .filter(one => one >= committed)
    .sort((a, b) => a - b)
  const candidate = oldest === committed ? undefined : oldest
  if ((oldest !== undefined) === isRunning(context) && candidate === context.runTime?.candidate)
    return changes
  const sinceMs = oldest === undefined ? null : at.timeMs
  const runTime = {
    totalMs: runTimeMs(context, at.timeMs),
    sinceMs,
    changedSeq: at.seq,
    changedAtMs: at.wallMs,
  }
  return { ...changes, runTime: candidate === undefined ? runTime : { ...runTime, candidate } }
}
