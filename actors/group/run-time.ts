// Measures how long a group's values have run. `runningRevision` defines when they run on one node.

import type { CountedNode } from '../domain/counts.ts'
import { SINCE } from '../domain/fold-version.ts'
import type { Stamp } from '../domain/instruction.ts'
import { isWidespread } from '../domain/process-health.ts'
import { failingNodes, type Onsets, withOutcome } from '../domain/service-tally.ts'
import { blockingRoute } from './broken-routes.ts'
import { brokenService } from './broken-services.ts'
import type { GroupContext, GroupRevision } from './context.ts'
import { failsRequests, stallingFlags } from './request-flags.ts'

const NO_NODES: Onsets = { nodes: 0, flagged: {} }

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
  return { [field]: withOutcome(context[field], was, is) }
}

/**
 * Returns the oldest revision that runs, from the committed one on, if those run on half of the nodes with services.
 * As in a wave, older faults excuse at most a third of the nodes.
 */
function oldestRunning({ service = NO_NODES, running = {}, committed }: GroupContext): number | undefined {
  const from = committed?.revision ?? Infinity
  const revisions = Object.keys(running)
    .map(Number)
    .filter(one => one >= from)
  const old = failingNodes(service) - failingNodes(service, from)
  const nodes = service.nodes - (3 * old <= service.nodes ? old : 0)
  const idle = revisions.reduce((left, one) => left - (running[one] ?? 0), nodes)
  return revisions.length === 0 || isWidespread(idle, nodes, 0) ? undefined : Math.min(...revisions)
}

/** @param flags set if only they keep the committed revision from counting as running. */
function soakField(context: GroupContext, flags: Onsets | undefined, at: Stamp): Pick<GroupContext, 'soak'> {
  if (at.fold < SINCE.soaksJudgeServices) return {}
  const brokenSince = brokenService(context)?.since
  const flaggedUpTo =
    flags &&
    Object.keys(flags.flagged)
      .map(Number)
      .find(onset => !failsRequests(flags, onset + 1))
  const known = context.soak?.onsets ?? {}
  if (brokenSince === known.brokenSince && flaggedUpTo === known.flaggedUpTo) return {}
  const onsets = {
    ...(brokenSince !== undefined && { brokenSince }),
    ...(flaggedUpTo !== undefined && { flaggedUpTo }),
  }
  return { soak: { onsets, changedSeq: at.seq } }
}

/** Adds the start or end of a period to changes of the counters or of the committed revision. */
export function withRunTime(
  context: GroupContext,
  counted: Partial<GroupContext>,
  at: Stamp,
): Partial<GroupContext> {
  const next = { ...context, ...counted }
  const committed = next.committed?.revision ?? Infinity
  const flags = stallingFlags(next, at.fold)
  const isFlagged = failsRequests(flags)
  const working = blockingRoute(next) === undefined ? oldestRunning(next) : undefined
  const changes = {
    ...counted,
    ...soakField(next, isFlagged && working === committed ? flags : undefined, at),
  }
  const oldest = isFlagged ? undefined : working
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
