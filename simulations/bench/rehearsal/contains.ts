import type { RehearsalEnd } from '../../../runtime/core/rehearsals/rehearsal-outcome.ts'
import type { Quantiles, RehearsalReport } from '../../../runtime/core/rehearsals/rehearsal-report.ts'

/** Computing takes no time in a rehearsal, and a real process starts sooner or later than it was meant to. */
export const SLACK_MS = 500

/** How a real rollout ended, by the events of its central. */
export interface RealOutcome {
  readonly end: RehearsalEnd
  /** The policy's reason, without the refusals that follow its colon; null for a commit. */
  readonly reason: string | null
  readonly endMs: number
  /** Share of the nodes that rejected the change, 0 to 1. */
  readonly rejectedShare: number
}

/** Those runs of a rehearsal that ended as a real rollout did. */
export interface Alike {
  /** Of all runs, 0 to 1. */
  readonly share: number
  readonly times: Quantiles
}

export type Prediction = Pick<RehearsalReport, 'runs' | 'shares' | 'commitMs' | 'reasons' | 'rejected'>

/** Undefined when no run ended the same way for the same reason. */
export function runsAlike(prediction: Prediction, { end, reason }: RealOutcome): Alike | undefined {
  const { commitMs, shares, reasons, runs } = prediction
  if (end === 'committed') return commitMs === null ? undefined : { share: shares.committed, times: commitMs }
  const found = reasons.find(one => one.end === end && one.reason === reason)
  return found === undefined ? undefined : { share: found.runs / runs, times: found.endMs }
}

/**
 * A prediction contains an outcome when some runs ended the same way for the same reason, the real time lies between
 * the shortest and the longest of those, and no more nodes rejected the change than in the worst run.
 */
export function contains(prediction: Prediction, outcome: RealOutcome): boolean {
  const times = runsAlike(prediction, outcome)?.times
  if (times === undefined || outcome.rejectedShare > prediction.rejected.max) return false
  return isBetween(outcome, times.min, times.max)
}

/** The stricter question: whether the time lies among the middle 80 % of the runs that ended alike. */
export function isTypical(prediction: Prediction, outcome: RealOutcome): boolean {
  const times = runsAlike(prediction, outcome)?.times
  return times !== undefined && isBetween(outcome, times.p10, times.p90)
}

function isBetween({ endMs }: RealOutcome, fromMs: number, toMs: number): boolean {
  return endMs >= fromMs - SLACK_MS && endMs <= toMs + SLACK_MS
}
