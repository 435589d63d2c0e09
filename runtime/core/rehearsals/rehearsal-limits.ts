import type { LimitCheck, RehearsalReport } from './rehearsal-report.ts'

/** Pass/fail thresholds for a rehearsal. Shares range from 0 to 1. A value equal to its limit passes. */
export interface RehearsalLimits {
  readonly maxRollback?: number
  readonly maxPaused?: number
  readonly maxFailed?: number
  readonly maxBlast?: number
  readonly maxRejected?: number
  readonly maxTime?: { readonly quantile: number; readonly ms: number }
}

/** Checks each configured limit, in a fixed order. */
export function checkLimits(
  limits: RehearsalLimits,
  { shares, blastRadius, rejected }: Pick<RehearsalReport, 'shares' | 'blastRadius' | 'rejected'>,
  quantileMs: (quantile: number) => number,
): readonly LimitCheck[] {
  const { maxRollback, maxPaused, maxFailed, maxBlast, maxRejected, maxTime } = limits
  return [
    ...share('max-rollback', maxRollback, shares['rolled-back']),
    ...share('max-paused', maxPaused, shares.paused),
    ...share('max-failed', maxFailed, shares.failed),
    ...share('max-blast', maxBlast, blastRadius.max),
    ...share('max-rejected', maxRejected, rejected.max),
    ...(maxTime === undefined ? [] : [timeCheck(maxTime, quantileMs(maxTime.quantile))]),
  ]
}

function share(limit: string, allowed: number | undefined, found: number): LimitCheck[] {
  return allowed === undefined ? [] : [{ limit, allowed, found, exceeded: found > allowed }]
}

function timeCheck({ quantile, ms }: { quantile: number; ms: number }, foundMs: number): LimitCheck {
  const found = foundMs === Infinity ? null : foundMs
  return { limit: `max-time p${quantile * 100}`, allowed: ms, found, exceeded: foundMs > ms }
}
