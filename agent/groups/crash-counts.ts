// Counts the crashes of each process name since the agent started, by the same rule as a bake (`bake.ts`).
// Central reads the counts during a soak, when the revision is committed and no bake runs.

import type { ProcessReport } from '../../actors/domain/report.ts'
import type { Now } from './group-input.ts'
import type { Registration } from './group-service.ts'
import { GONE_AFTER_MS } from './process-table.ts'

/** Maximum number of process names. The names that disconnected most recently are retained. */
const NAMES_MAX = 64

export type CrashCounts = ReadonlyMap<string, CrashCount>

interface CrashCount {
  readonly count: number
  /** A lost connection. It is a crash unless the instance reconnects before `dueMs` (monotonic). */
  readonly lost?: { readonly instance: string; readonly dueMs: number }
}

/** The last instance of a process lost its connection without `bye`. */
export function withLostConnection(
  counts: CrashCounts,
  { process, instance }: Registration,
  now: Now,
): CrashCounts {
  const lost = { instance, dueMs: now.monotonicMs + GONE_AFTER_MS }
  const others = [...counts].filter(([name]) => name !== process).slice(1 - NAMES_MAX)
  return new Map(others).set(process, { count: counts.get(process)?.count ?? 0, lost })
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
  return new Map(counts).set(process, { count: known.count + Number(isCrash) })
}

/** Counts the lost connections that are due. Returns the same object if there are none. */
export function withCrashTime(counts: CrashCounts, now: Now): CrashCounts {
  let next = counts
  for (const [process, { count, lost }] of counts)
    if (lost !== undefined && lost.dueMs <= now.monotonicMs)
      next = new Map(next).set(process, { count: count + 1 })
  return next
}

export function crashesDueAtMs(counts: CrashCounts): number {
  return Math.min(Infinity, ...[...counts.values()].map(({ lost }) => lost?.dueMs ?? Infinity))
}

/** Adds the counts to the process list of a report. */
export function withExits(listed: readonly ProcessReport[], counts: CrashCounts): readonly ProcessReport[] {
  return listed.map(one => {
    const exits = counts.get(one.process)?.count ?? 0
    return exits === 0 ? one : { ...one, exits }
  })
}
