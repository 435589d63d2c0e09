// Defines "clearly worse than before the change" for one process after a commit.

import { isElevated, isWorse } from '../../actors/domain/compare-rates.ts'
import {
  fateOfSuccesses,
  isShareHalved,
  NO_PACE,
  refusalsAsFailures,
  requestPaceOf,
} from '../../actors/domain/refusals.ts'
import { failureRateOf, type RequestCount, successesOf } from '../../actors/domain/request-counts.ts'
import type { Regression, RegressionRule } from '../store/group-record.ts'

const MINUTE_MS = 60_000
export const DAY_MS = 24 * 60 * MINUTE_MS
export const PROOF_Z = 3

/** Most services have a bad minute on some days, so an older change needs a longer and larger rise. */
const RULES_BY_AGE = [
  { untilMs: 10 * MINUTE_MS, lastsMs: 30_000, margin: 0, failures: 10 },
  { untilMs: 60 * MINUTE_MS, lastsMs: 2 * MINUTE_MS, margin: 0.1, failures: 100 },
  { untilMs: 120 * MINUTE_MS, lastsMs: 5 * MINUTE_MS, margin: 0.25, failures: 250 },
]
/** After a day, central alerts only if another group's change came just before the failures. */
const OLDEST_RULE = { lastsMs: 15 * MINUTE_MS, margin: 0.25, failures: 250 }

/** Returns the rule for failures that begin this long after the commit. */
export function ruleAt(ageMs: number, refusals: boolean): RegressionRule {
  const { lastsMs, margin, failures } = RULES_BY_AGE.find(({ untilMs }) => ageMs < untilMs) ?? OLDEST_RULE
  return { lastsMs, margin, failures, refusals, ...(ageMs >= DAY_MS && { isLate: true }) }
}

/** Without a baseline, most requests must fail. */
export function isFailing(count: RequestCount, baseline: RequestCount, rule: RegressionRule): boolean {
  if (baseline.total === 0) return failureRateOf(count) > 0.5
  return isElevated(count, baseline) && failureRateOf(count) > failureRateOf(baseline) + rule.margin
}

/** Without a baseline, refusals prove nothing, because they may be usual. */
export function doRefusalsHalve(count: RequestCount, baseline: RequestCount): boolean {
  return isShareHalved(refusalsAsFailures(count), refusalsAsFailures(baseline))
}

/** Whether the requests of this time keep a flag. Refusals without any success show no recovery. */
export function isStillBad(count: RequestCount, durationMs: number, flag: Regression): boolean {
  const { baseline, rule, pace = NO_PACE } = flag
  if (isFailing(count, baseline, rule)) return true
  if (!rule.refusals || !doRefusalsHalve(count, baseline)) return false
  return successesOf(count) === 0 || fateOfSuccesses(requestPaceOf(count, durationMs), pace) === 'refused'
}

/** Whether chance cannot explain the difference, and `count` has at least so many failures. */
export function hasMoreFailures(count: RequestCount, reference: RequestCount, failures = 0): boolean {
  return count.failed >= failures && (reference.total === 0 || isWorse(count, reference, PROOF_Z))
}

export function hasMoreRefusals(count: RequestCount, reference: RequestCount, refusals = 0): boolean {
  return hasMoreFailures(withRefusals(count), withRefusals(reference), refusals)
}

/** Compares two counts by the answers that the rule judges. */
export function isProven(count: RequestCount, reference: RequestCount, rule: RegressionRule): boolean {
  return hasMoreFailures(count, reference) || (rule.refusals && hasMoreRefusals(count, reference))
}

function withRefusals(count: RequestCount): RequestCount {
  return { total: count.total, failed: count.total - successesOf(count) }
}
