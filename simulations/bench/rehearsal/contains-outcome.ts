import type { RehearsalEnd } from '../../../runtime/core/rehearsals/rehearsal-outcome.ts'
import type { Quantiles, RehearsalReport } from '../../../runtime/core/rehearsals/rehearsal-report.ts'

/** Tolerance, because computation takes no time in a rehearsal, and real processes do not start exactly on schedule. */
export const SLACK_MS = 500

/** The outcome of a real rollout, derived from central's events. */
export interface RealOutcome {
  readonly end: RehearsalEnd
  /** The policy's reason, without the rejections after its colon. Null for a commit. */
  readonly reason: string | null
  readonly endMs: number
  /** Largest share of a group's nodes that rejected the change, 0 to 1. */
  readonly rejectedShare: number
}

/** The runs of a rehearsal that ended the same way as a real rollout. */
export interface MatchingRuns {
  /** The share of all runs, 0 to 1. */
  readonly share: number
  readonly times: Quantiles
}

export type Prediction = Pick<RehearsalReport, 'runs' | 'shares' | 'commitMs' | 'reasons' | 'rejected'>

/** Returns undefined if no run ended the same way for the same reason. */
export function matchingRuns(prediction: Prediction, { end, reason }: RealOutcome): MatchingRuns | undefined {
  const { commitMs, shares, reasons, runs } = prediction
  if (end === 'committed') return commitMs === null ? undefined : { share: shares.committed, times: commitMs }
  const found = reasons.find(one => one.end === end && one.reason === reason)
  return found === undefined ? undefined : { share: found.runs / runs, times: found.endMs }
}

/**
 * A prediction contains an outcome if some runs ended the same way for the same reason, the real duration is within
 * their range, and no more nodes rejected the change than in the worst run.
 */
export function containsOutcome(prediction: Prediction, outcome: RealOutcome): boolean {
  const times = matchingRuns(prediction, outcome)?.times
  if (times === undefined || outcome.rejectedShare > prediction.rejected.max) return false
  return isBetween(outcome, times.min, times.max)
}

/** A stricter test: whether the duration is within the middle 80% of the matching runs. */
export function isTypical(prediction: Prediction, outcome: RealOutcome): boolean {
  const times = matchingRuns(prediction, outcome)?.times
  return times !== undefined && isBetween(outcome, times.p10, times.p90)
}

function isBetween({ endMs }: RealOutcome, fromMs: number, toMs: number): boolean {
  return endMs >= fromMs - SLACK_MS && endMs <= toMs + SLACK_MS
}
