/*
 * The one definition of harmful refusals, for a bake and for the time after a commit. Refusals are common in healthy
 * traffic. They count only if they halve the share of successes, successes lost pace, and refusals gained it:
 *
 *     each second            successes  refusals
 *     before                 10         1
 *     a wrong signing key    0          11        `refused`
 *     a scanner              10         50        `kept`
 *     the users went home    0          1         `lost`
 */
import { failureRateOf, type RequestCount, successesOf } from './request-counts.ts'

/** Successes at this share of their earlier pace show that users are served as before. */
const KEPT_SHARE = 0.75

/** The answers of some length of time. */
export interface RequestPace {
  readonly successes: number
  readonly refused: number
  readonly durationMs: number
}

export const NO_PACE: RequestPace = { successes: 0, refused: 0, durationMs: 0 }

export function requestPaceOf(count: RequestCount, durationMs: number): RequestPace {
  return { successes: successesOf(count), refused: count.refused ?? 0, durationMs }
}

/** Leaves out the failures, so that the rules for failure rates can compare refusals. */
export function refusalsAsFailures({ total, failed, refused = 0 }: RequestCount): RequestCount {
  return { total: total - failed, failed: refused }
}

/** Both counts come from `refusalsAsFailures`. */
export function isShareHalved(count: RequestCount, reference: RequestCount): boolean {
  const share = reference.total === 0 ? 0 : 1 - failureRateOf(reference)
  return share > 0 && 2 * (1 - failureRateOf(count)) <= share
}

/**
 * Returns what became of the successes. Refusals gained pace if they doubled, or took half of what successes lost.
 * Doubling suffices, because a user who cannot sign in sends no further requests.
 *
 * @param before Without a duration, it cannot excuse any refusals.
 * @param z By how many standard deviations each pace must differ.
 */
export function fateOfSuccesses(now: RequestPace, before: RequestPace, z = 0): 'kept' | 'lost' | 'refused' {
  if (before.durationMs === 0) return 'refused'
  const expected = (answers: Answers): number => (before[answers] * now.durationMs) / before.durationMs
  const differs = (answers: Answers): boolean => z === 0 || gStatistic(now, before, answers) > z * z
  if (now.successes >= KEPT_SHARE * expected('successes') || !differs('successes')) return 'kept'
  const [lost, gained] = [expected('successes') - now.successes, now.refused - expected('refused')]
  return gained > Math.min(lost / 2, expected('refused')) && differs('refused') ? 'refused' : 'lost'
}

/** Whether refusals lost pace, by more than `z` standard deviations. */
export function haveRefusalsFallen(now: RequestPace, before: RequestPace, z: number): boolean {
  const isSlower = now.refused * before.durationMs < before.refused * now.durationMs
  return isSlower && gStatistic(now, before, 'refused') > z * z
}

type Answers = 'successes' | 'refused'

/** The G-test of two Poisson rates. */
function gStatistic(one: RequestPace, other: RequestPace, answers: Answers): number {
  const rate = (one[answers] + other[answers]) / (one.durationMs + other.durationMs)
  const term = (pace: RequestPace): number =>
    pace[answers] === 0 ? 0 : pace[answers] * Math.log(pace[answers] / (rate * pace.durationMs))
  return 2 * (term(one) + term(other))
}
