// Decides from successive reports whether one process on one node crashes repeatedly, hangs or stays unhealthy.

import { LOOP_CRASHES, LOOP_GAP_MAX_MS, loopEndMs } from '../../../../actors/domain/process-health.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'

/** How long a process may be unhealthy, and how long if it has just started. */
const UNHEALTHY_MAX_MS = 30_000
const STARTING_MAX_MS = 60_000
/** A shorter healthy period, such as a restart, does not end a lasting problem. */
const HEALTHY_MIN_MS = 15_000

export interface ProcessSample {
  /** The number of crashes since the previous sample. */
  readonly crashes: number
  readonly state: 'healthy' | 'starting' | 'unhealthy' | 'hung' | 'down'
  /** The committed revision that the node runs. Undefined on a candidate, which its rollout judges. */
  readonly revision: Revision | undefined
}

export interface ProcessHistory {
  readonly loop?: CrashLoop | undefined
  readonly unhealthy?: UnhealthyPeriod | undefined
}

/** Times are monotonic. `onset` is the revision of the first crash. */
interface CrashLoop {
  readonly onset: Revision
  readonly beganMs: number
  readonly count: number
  readonly last: { readonly atMs: number; readonly revision: Revision }
  readonly upSinceMs: number
  /** The longest time between two crashes. */
  readonly intervalMs: number
}

interface UnhealthyPeriod {
  readonly onset: Revision
  readonly beganMs: number
  /** The period is lasting once `seenMs` reaches this time. */
  readonly dueMs: number
  readonly seenMs: number
  readonly isHung?: boolean
}

export interface Symptom {
  readonly is: 'crashing' | 'unhealthy' | 'hung' | 'flagged'
  readonly onset: Revision
  readonly beganMs: number
  /** False while the evidence is too short for an alert. */
  readonly isLasting: boolean
  readonly intervalMs: number
}

export function withSample(before: ProcessHistory, sample: ProcessSample, nowMs: number): ProcessHistory {
  return {
    loop: nextLoop(before.loop, sample, nowMs),
    unhealthy: nextPeriod(before.unhealthy, sample, nowMs),
  }
}

/** Assumes that a process with any problem still has the one that an earlier central alerted on. */
export function resumedHistory(
  { crashes, state }: ProcessSample,
  onset: Revision,
  intervalMs: number,
  nowMs: number,
): ProcessHistory {
  const last = { atMs: nowMs, revision: onset }
  return {
    loop:
      crashes >= LOOP_CRASHES
        ? { onset, beganMs: nowMs, count: crashes, last, upSinceMs: nowMs, intervalMs }
        : undefined,
    unhealthy: state === 'healthy' ? undefined : { onset, beganMs: nowMs, dueMs: nowMs, seenMs: nowMs },
  }
}

export function symptomsOf({ loop, unhealthy }: ProcessHistory): readonly Symptom[] {
  const symptoms: Symptom[] = []
  if (loop !== undefined && loop.count > 1) {
    const { onset, beganMs, count, intervalMs } = loop
    symptoms.push({ is: 'crashing', onset, beganMs, isLasting: count >= LOOP_CRASHES, intervalMs })
  }
  if (unhealthy !== undefined) {
    const { onset, beganMs, seenMs, dueMs, isHung } = unhealthy
    symptoms.push({
      is: isHung ? 'hung' : 'unhealthy',
      onset,
      beganMs,
      isLasting: seenMs >= dueMs,
      intervalMs: 0,
    })
  }
  return symptoms
}

function nextLoop(
  before: CrashLoop | undefined,
  { crashes, state, revision }: ProcessSample,
  nowMs: number,
): CrashLoop | undefined {
  const loop = before === undefined || isOver(before, nowMs) ? undefined : before
  if (crashes === 0 && state !== 'down') return loop
  if (crashes === 0 || revision === undefined) return loop && { ...loop, upSinceMs: nowMs }
  const latest = { last: { atMs: nowMs, revision }, upSinceMs: nowMs }
  if (loop === undefined) return { ...latest, onset: revision, beganMs: nowMs, count: crashes, intervalMs: 0 }
  const gapMs = Math.min(nowMs - loop.last.atMs, LOOP_GAP_MAX_MS)
  // A single crash long before the others is not part of the loop, and must not date its onset.
  if (loop.count === 2 && loop.intervalMs > loopEndMs(gapMs))
    return {
      ...latest,
      onset: loop.last.revision,
      beganMs: loop.last.atMs,
      count: 1 + crashes,
      intervalMs: gapMs,
    }
  return { ...loop, ...latest, count: loop.count + crashes, intervalMs: Math.max(loop.intervalMs, gapMs) }
}

function isOver({ count, upSinceMs, intervalMs }: CrashLoop, nowMs: number): boolean {
  return nowMs - upSinceMs >= (count === 1 ? LOOP_GAP_MAX_MS : loopEndMs(intervalMs))
}

function nextPeriod(
  before: UnhealthyPeriod | undefined,
  { state, revision }: ProcessSample,
  nowMs: number,
): UnhealthyPeriod | undefined {
  if (state === 'healthy' || state === 'down') {
    if (before === undefined || before.seenMs < before.dueMs) return undefined
    if (state === 'healthy') return nowMs - before.seenMs < HEALTHY_MIN_MS ? before : undefined
  }
  if (before !== undefined) return { ...before, seenMs: nowMs, isHung: state === 'hung' }
  const dueMs = nowMs + (state === 'starting' ? STARTING_MAX_MS : UNHEALTHY_MAX_MS)
  return revision === undefined
    ? undefined
    : { onset: revision, beganMs: nowMs, dueMs, seenMs: nowMs, isHung: state === 'hung' }
}
