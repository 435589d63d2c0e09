// Defines "clearly worse than before the change" for one process after a commit.

import { isElevated, isWorse } from '../../actors/domain/compare-rates.ts'
import { failureRateOf, type RequestCount, successesOf } from '../../actors/domain/request-counts.ts'
import type { RegressionRule } from '../store/group-record.ts'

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

/** Without a baseline, most requests must fail. Refusals then prove nothing, because they may be usual. */
export function isBad(count: RequestCount, baseline: RequestCount, rule: RegressionRule): boolean {
  if (baseline.total === 0) return failureRateOf(count) > 0.5
  if (isElevated(count, baseline) && failureRateOf(count) > failureRateOf(baseline) + rule.margin) return true
  return rule.refusals && successesOf(count) / count.total < successesOf(baseline) / baseline.total / 2
}

/** Whether chance cannot explain the difference, and `count` has at least so many failures. */
export function isProven(
  count: RequestCount,
  reference: RequestCount,
  rule: RegressionRule,
  failures = 0,
): boolean {
  const exceeds = (one: RequestCount, other: RequestCount): boolean =>
    one.failed >= failures && (other.total === 0 || isWorse(one, other, PROOF_Z))
  return exceeds(count, reference) || (rule.refusals && exceeds(withRefusals(count), withRefusals(reference)))
}

function withRefusals(count: RequestCount): RequestCount {
  return { total: count.total, failed: count.total - successesOf(count) }
}
