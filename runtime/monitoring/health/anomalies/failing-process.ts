// Decides from reports whether one process on one node crashes repeatedly, hangs, or stays unhealthy or down.

import {
  LOOP_CRASHES,
  LOOP_GAP_MAX_MS,
  loopEndMs,
  recoveryMs,
} from '../../../../actors/domain/process-health.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'

/** How long a process may be unhealthy, and how long if it has just started. */
const UNHEALTHY_MAX_MS = 30_000
export const STARTING_MAX_MS = 60_000
/** A shorter healthy period, such as a restart, does not end a lasting problem. */
const HEALTHY_MIN_MS = 15_000
/** A hang that returns this soon continues its period. A restarted process looks healthy for 15 polls. */
const RELAPSE_MAX_MS = 60_000
/** After an undo, this much uptime ends a crash loop. */
const UNDONE_UP_MIN_MS = 10_000

const PERIODS = {
  unhealthy: { is: 'unhealthy', maxMs: UNHEALTHY_MAX_MS },
  starting: { is: 'unhealthy', maxMs: STARTING_MAX_MS },
  hung: { is: 'hung', maxMs: UNHEALTHY_MAX_MS },
  missing: { is: 'missing', maxMs: STARTING_MAX_MS },
  overdue: { is: 'missing', maxMs: 0 },
} as const

export interface ProcessSample {
  /** The number of crashes since the previous sample. */
  readonly crashes: number
  /**
   * `down` and `idle` only prolong an earlier problem. A process that is `down` may be a script, or may run earlier
   * values. An `idle` service is starting, or has stopped without evidence of harm.
   */
  readonly state: 'healthy' | 'down' | 'idle' | keyof typeof PERIODS
  /** The committed revision that the node runs. Undefined on a candidate, which its rollout judges. */
  readonly revision: Revision | undefined
  /** The reason that the process reports, or its last output. */
  readonly reason?: string | undefined
}

export interface ProcessHistory {
  readonly loop?: CrashLoop | undefined
  readonly unhealthy?: UnhealthyPeriod | undefined
  /** The last reported reason. A process reports none between two crashes. */
  readonly reason?: string | undefined
}

/** Times are monotonic. `onset` is the revision of the first crash. */
interface CrashLoop {
  readonly onset: Revision
  readonly beganMs: number
  readonly count: number
  /** The latest crash, and the number of crashes on its revision. */
  readonly last: { readonly atMs: number; readonly revision: Revision; readonly count: number }
  readonly upSinceMs: number
  /** The longest recent run between two crashes. Each later crash halves an earlier one. */
  readonly intervalMs: number
}

interface UnhealthyPeriod {
  readonly onset: Revision
  readonly beganMs: number
  /** The period is lasting once `seenMs` reaches this time. */
  readonly dueMs: number
  readonly seenMs: number
  readonly is: Symptom['is']
  /** The hang seems to have ended, so it is no symptom unless it returns. */
  readonly isDormant?: boolean
}

export interface Symptom {
  readonly is: 'crashing' | 'exiting' | 'unhealthy' | 'hung' | 'missing' | 'flagged'
  readonly onset: Revision
  readonly beganMs: number
  /** False while the evidence is too short for an alert. */
  readonly isLasting: boolean
  readonly intervalMs: number
  readonly reason?: string | undefined
}

export interface ProcessSymptom extends Symptom {
  readonly process: string
  /** Set if the symptom comes from pods or containers that have ended. */
  readonly isVacancy?: true
  /** They vanished while they worked, so they may only be cut off. */
  readonly hasVanished?: true
  /** The requests that raised a flag. */
  readonly requests?: { readonly percent: number; readonly areRefused: boolean }
}

export function withSample(before: ProcessHistory, sample: ProcessSample, nowMs: number): ProcessHistory {
  return {
    loop: nextLoop(before.loop, sample, nowMs),
    unhealthy: nextPeriod(before.unhealthy, sample, nowMs),
    reason: sample.reason ?? before.reason,
  }
}

/** Assumes that a process with any problem still has the one that an earlier central alerted on. */
export function resumedHistory(
  { crashes, state }: ProcessSample,
  onset: Revision,
  intervalMs: number,
  nowMs: number,
): ProcessHistory {
  const last = { atMs: nowMs, revision: onset, count: crashes }
  return {
    loop:
      crashes >= LOOP_CRASHES
        ? { onset, beganMs: nowMs, count: crashes, last, upSinceMs: nowMs, intervalMs }
        : undefined,
    unhealthy: isSymptom(state)
      ? { is: PERIODS[state].is, onset, beganMs: nowMs, dueMs: nowMs, seenMs: nowMs }
      : undefined,
  }
}

function isSymptom(state: ProcessSample['state']): state is keyof typeof PERIODS {
  return state in PERIODS
}

/** Ends the problems from before an undo as soon as the process works. */
export function afterUndo(
  { loop, unhealthy }: ProcessHistory,
  undoneIn: Revision,
  isWorking: boolean,
  nowMs: number,
): ProcessHistory {
  const period = isWorking && unhealthy !== undefined && unhealthy.onset < undoneIn ? undefined : unhealthy
  if (loop === undefined || loop.onset >= undoneIn) return { loop, unhealthy: period }
  // The first crash may be that of an instance with the undone values.
  if (loop.last.revision >= undoneIn && loop.last.count > 1)
    return { loop: { ...loop, onset: undoneIn }, unhealthy: period }
  const hasRecovered = isWorking && nowMs - loop.upSinceMs >= UNDONE_UP_MIN_MS
  return { loop: hasRecovered ? undefined : loop, unhealthy: period }
}

export function symptomsOf({ loop, unhealthy, reason }: ProcessHistory): readonly Symptom[] {
  const symptoms: Symptom[] = []
  if (loop !== undefined && loop.count > 1) {
    const { onset, beganMs, count, intervalMs } = loop
    symptoms.push({ is: 'crashing', onset, beganMs, isLasting: count >= LOOP_CRASHES, intervalMs, reason })
  }
  if (unhealthy !== undefined && !unhealthy.isDormant) {
    const { onset, beganMs, seenMs, dueMs, is } = unhealthy
    symptoms.push({
      is,
      onset,
      beganMs,
      isLasting: seenMs >= dueMs,
      intervalMs: 0,
      reason: is === 'hung' ? undefined : reason,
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
  const isLoop = (loop?.count ?? 0) >= LOOP_CRASHES
  const isDown =
    state === 'down' || state === 'missing' || state === 'overdue' || (state === 'idle' && isLoop)
  if (crashes === 0 && !isDown) return loop
  if (crashes === 0 || revision === undefined) return loop && { ...loop, upSinceMs: nowMs }
  const count = crashes + (loop?.last.revision === revision ? loop.last.count : 0)
  const latest = { last: { atMs: nowMs, revision, count }, upSinceMs: nowMs }
  if (loop === undefined) return { ...latest, onset: revision, beganMs: nowMs, count: crashes, intervalMs: 0 }
  const runMs = Math.min(nowMs - loop.upSinceMs, LOOP_GAP_MAX_MS)
  // A single crash long before the others is not part of the loop, and must not date its onset.
  if (loop.count === 2 && loop.intervalMs > loopEndMs(runMs))
    return {
      ...latest,
      onset: loop.last.revision,
      beganMs: loop.last.atMs,
      count: 1 + crashes,
      intervalMs: runMs,
    }
  return { ...loop, ...latest, count: loop.count + crashes, intervalMs: Math.max(loop.intervalMs / 2, runMs) }
}

function isOver({ count, upSinceMs, intervalMs }: CrashLoop, nowMs: number): boolean {
  return nowMs - upSinceMs >= (count === 1 ? LOOP_GAP_MAX_MS : recoveryMs(intervalMs))
}

function nextPeriod(
  before: UnhealthyPeriod | undefined,
  sample: ProcessSample,
  nowMs: number,
): UnhealthyPeriod | undefined {
  const { state, revision } = sample
  if (before?.isDormant) {
    const isRecent = nowMs - before.seenMs < RELAPSE_MAX_MS
    if (isRecent && state === 'hung' && revision !== undefined)
      return { ...before, seenMs: nowMs, isDormant: false }
    return nextPeriod(undefined, sample, nowMs) ?? (isRecent ? before : undefined)
  }
  if (!isSymptom(state)) {
    if (before === undefined || before.seenMs < before.dueMs) return undefined
    if (state !== 'healthy') return { ...before, seenMs: nowMs }
    if (nowMs - before.seenMs < HEALTHY_MIN_MS) return before
    return before.is === 'hung' ? { ...before, isDormant: true } : undefined
  }
  const { is, maxMs } = PERIODS[state]
  // The stop and the slow start of a deploy do not add up. A process that stops keeps its lasting symptom.
  if (
    before !== undefined &&
    (before.seenMs >= before.dueMs || (before.is === 'missing') === (is === 'missing'))
  )
    return { ...before, seenMs: nowMs, is: is === 'missing' ? before.is : is }
  return revision === undefined
    ? undefined
    : { is, onset: revision, beganMs: nowMs, dueMs: nowMs + maxMs, seenMs: nowMs }
}
