// Counts the crashes of each process name since the agent started, by the same rule as a bake (`bake.ts`).
// Central reads the counts during a soak, when the revision is committed and no bake runs.

import { LOOP_GAP_MAX_MS, loopEndMs } from '../../actors/domain/process-health.ts'
import type { ProcessReport } from '../../actors/domain/report.ts'
import type { GroupRecord } from '../store/group-record.ts'
import type { Now } from './group-input.ts'
import type { Registration } from './group-service.ts'
import { GONE_AFTER_MS } from './process-table.ts'

/** Maximum number of process names. The names that disconnected most recently are retained. */
const NAMES_MAX = 64
/** The stored time of a loop's last crash may lag this much, so that not every crash causes a write. */
const STORED_LAG_MAX_MS = 30_000

export type CrashCounts = ReadonlyMap<string, CrashCount>

interface CrashCount {
  readonly count: number
  /** The monotonic times of the last two crashes. */
  readonly recentMs?: readonly number[]
  /** The monotonic time of the last crash, even if that was on a candidate which was rolled back. */
  readonly lastMs?: number
  readonly loopsUntilMs?: number | undefined
  /** A lost connection. It is a crash unless the instance reconnects before `dueMs` (monotonic). */
  readonly lost?: LostConnection | undefined
  readonly workers?: WorkerFailures | undefined
}

/** The instances that failed while a sibling kept the process up. They form no loop. See `pool-crashes.ts`. */
export interface WorkerFailures {
  readonly total: number
  /** The monotonic times of the latest ones, oldest first. */
  readonly recentMs: readonly number[]
  /** The monotonic time of the last one that a bake counted as a crash. */
  readonly countedAtMs?: number
  /** The message of the latest one. */
  readonly said: string | undefined
}

interface LostConnection {
  readonly instance: string
  readonly dueMs: number
  /** It ran a candidate that has been rolled back since. */
  readonly isRolledBack?: true
}

/** The last instance of a process lost its connection without `bye`. */
export function withLostConnection(
  counts: CrashCounts,
  { process, instance }: Registration,
  now: Now,
): CrashCounts {
  return withFields(counts, process, { lost: { instance, dueMs: now.monotonicMs + GONE_AFTER_MS } })
}

export function withWorkerFailures(
  counts: CrashCounts,
  process: string,
  workers: WorkerFailures,
): CrashCounts {
  return withFields(counts, process, { workers })
}

function withFields(counts: CrashCounts, process: string, fields: Partial<CrashCount>): CrashCounts {
  const others = [...counts].filter(([name]) => name !== process).slice(1 - NAMES_MAX)
  return new Map(others).set(process, { count: 0, ...counts.get(process), ...fields })
}

/** An instance connected. A newly started one shows that its predecessor crashed. */
export function withNewConnection(
  counts: CrashCounts,
  { process, instance }: Registration,
  isReconnect: boolean,
): CrashCounts {
  const known = counts.get(process)
  if (known?.lost === undefined) return counts
  const isCrash = !isReconnect && known.lost.instance !== instance
  return new Map(counts).set(process, isCrash ? withCrash(known, known.lost) : { ...known, lost: undefined })
}

function withCrash(known: CrashCount, { dueMs: atMs, isRolledBack }: LostConnection): CrashCount {
  const { count, recentMs: [first = -Infinity, last = -Infinity] = [] } = known
  if (isRolledBack) return { ...known, count: count + 1, lastMs: atMs, lost: undefined }
  const gapMs = first === -Infinity ? Infinity : Math.max(last - first, atMs - last)
  const loopsUntilMs = gapMs <= LOOP_GAP_MAX_MS ? atMs + loopEndMs(gapMs) : undefined
  return { count: count + 1, recentMs: [last, atMs], lastMs: atMs, loopsUntilMs, workers: known.workers }
}

/**
 * After a rollback, the crashes since `before` are part of no loop. The totals stay, because central compares them.
 * @param earlierLoops The processes whose loop began before the candidate.
 */
export function withoutCrashesSince(
  counts: CrashCounts,
  before: CrashCounts,
  earlierLoops: readonly string[],
): CrashCounts {
  const without = (process: string, known: CrashCount): CrashCount => ({
    ...known,
    recentMs: before.get(process)?.recentMs ?? [],
    workers: before.get(process)?.workers,
    loopsUntilMs: undefined,
    lost: known.lost && { ...known.lost, isRolledBack: true },
  })
  return new Map(
    [...counts].map(([process, known]) => [
      process,
      earlierLoops.includes(process) ? known : without(process, known),
    ]),
  )
}

/** Like `crashingProcesses`, but one lost connection is no loop. */
export function loopingProcesses(counts: CrashCounts, sinceMs: number): readonly string[] {
  return [...counts].flatMap(([process, { lost, loopsUntilMs, recentMs }]) => {
    const earlierMs = recentMs?.at(lost === undefined || lost.isRolledBack ? -2 : -1) ?? -Infinity
    return loopsUntilMs !== undefined || earlierMs >= sinceMs ? process : []
  })
}

/** Counts the lost connections that are due, and ends loops. Returns the same object if there are none. */
export function withCrashTime(counts: CrashCounts, now: Now): CrashCounts {
  let next = counts
  for (const [process, known] of counts) {
    const { lost, loopsUntilMs = Infinity } = known
    if (lost !== undefined && lost.dueMs <= now.monotonicMs)
      next = new Map(next).set(process, withCrash(known, lost))
    else if (loopsUntilMs <= now.monotonicMs)
      next = new Map(next).set(process, { ...known, loopsUntilMs: undefined })
  }
  return next
}

/** Returns the processes that are in a crash loop, or have crashed this often since a monotonic time. */
export function crashingProcesses(
  counts: CrashCounts,
  sinceMs = Infinity,
  times: 1 | 2 = 2,
): readonly string[] {
  return [...counts].flatMap(([process, { lost, loopsUntilMs, recentMs, lastMs }]) =>
    lost !== undefined ||
    loopsUntilMs !== undefined ||
    ((times === 1 ? lastMs : recentMs?.at(-2)) ?? -Infinity) >= sinceMs
      ? process
      : [],
  )
}

export function hasCrashedTwiceSince(counts: CrashCounts, process: string, sinceMs: number): boolean {
  return (counts.get(process)?.recentMs?.at(-2) ?? -Infinity) > sinceMs
}

/** A crash loop outlasts a restart of the agent. Otherwise, the next revision would seem to be its cause. */
export function restoredLoops({ loops }: GroupRecord, { monotonicMs, wallMs }: Now): CrashCounts {
  const counts = new Map<string, CrashCount>()
  for (const { process, crashedAtWallMs } of loops) {
    const atMs = monotonicMs - Math.max(0, wallMs - crashedAtWallMs)
    if (monotonicMs - atMs <= LOOP_GAP_MAX_MS)
      counts.set(process, {
        count: 0,
        recentMs: [atMs, atMs],
        lastMs: atMs,
        loopsUntilMs: monotonicMs + loopEndMs(0),
      })
  }
  return counts
}

export function storedLoops(
  counts: CrashCounts,
  programs: readonly ProcessReport[],
  now: Now,
): GroupRecord['loops'] {
  return [...counts].flatMap(([process, { loopsUntilMs, recentMs }]) =>
    loopsUntilMs !== undefined && programs.some(one => one.process === process)
      ? { process, crashedAtWallMs: Math.floor(now.wallMs - (now.monotonicMs - (recentMs?.at(-1) ?? 0))) }
      : [],
  )
}

export function areLoopsStored(counts: CrashCounts, { programs, loops }: GroupRecord, now: Now): boolean {
  const current = storedLoops(counts, programs, now)
  return (
    current.length === loops.length &&
    current.every(({ process, crashedAtWallMs }) =>
      loops.some(
        one => one.process === process && Math.abs(crashedAtWallMs - one.crashedAtWallMs) < STORED_LAG_MAX_MS,
      ),
    )
  )
}

export function crashesDueAtMs(counts: CrashCounts): number {
  return Math.min(
    Infinity,
    ...[...counts.values()].map(({ lost, loopsUntilMs }) => lost?.dueMs ?? loopsUntilMs ?? Infinity),
  )
}

/** Adds the counts to the process list of a report. */
export function withExits(listed: readonly ProcessReport[], counts: CrashCounts): readonly ProcessReport[] {
  return listed.map(one => {
    const { count: exits = 0, loopsUntilMs } = counts.get(one.process) ?? {}
    const counted = exits === 0 ? one : { ...one, exits }
    return loopsUntilMs === undefined ? counted : { ...counted, looping: true }
  })
}
