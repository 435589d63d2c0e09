// Compares two failure rates. A difference counts only if it is both large and unlikely to be chance.

import { failureRateOf, NO_REQUESTS, type RequestCount, sumOfRequests } from './request-counts.ts'

const RATE_FACTOR = 2
const RATE_MARGIN = 0.01

/** Whether the failure rate is above twice the reference plus one percentage point, or the success rate has halved. */
export function isElevated(count: RequestCount, reference: RequestCount): boolean {
  const rate = failureRateOf(reference)
  return failureRateOf(count) > Math.min(RATE_FACTOR * rate + RATE_MARGIN, (1 + rate) / 2)
}

/** Whether the failure rate is elevated, by more than `z` standard deviations. */
export function isWorse(count: RequestCount, reference: RequestCount, z: number): boolean {
  return isElevated(count, reference) && gStatistic(count, reference) > z * z
}

/** The G-test of a 2×2 table. Unlike a z-test, it does not overrate one failure in a small sample. */
function gStatistic(one: RequestCount, other: RequestCount): number {
  return 2 * (logLikelihood(one) + logLikelihood(other) - logLikelihood(sumOfRequests([one, other])))
}

function logLikelihood({ total, failed }: RequestCount): number {
  const term = (count: number): number => (count === 0 ? 0 : count * Math.log(count / total))
  return term(failed) + term(total - failed)
}

/**
 * Sums the intervals that resemble the newest three. An outage that has ended must not excuse the next one.
 * @param intervals Newest first, and none is empty.
 */
export function usualCountOf(intervals: readonly RequestCount[], z: number): RequestCount {
  const newest = intervals.slice(0, 3).sort((a, b) => failureRateOf(a) - failureRateOf(b))
  const median = newest[Math.floor(newest.length / 2)] ?? NO_REQUESTS
  return sumOfRequests(intervals.filter(one => !isWorse(one, median, z) && !isWorse(median, one, z)))
}
