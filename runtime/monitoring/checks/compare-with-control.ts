import { meanOf, type Bucket, BUCKET_MS } from './measurement-store.ts'

/** Minimum number of pairs for a comparison. */
export const PAIRS_MIN = 5
/** Longer runs use wider pairs instead of more pairs, which reduces autocorrelation. */
export const PAIRS_MAX = 20

/**
 * One-sided critical values of Student's t for 4 to 19 degrees of freedom (pairs minus one). A policy tests repeatedly
 * and stops at the first `worse`, so `worse` requires 99%. Ten to twenty such tests have about the false positive rate
 * of one test at 95% (repeated significance testing, Pocock 1977). `no-worse` counts only once, at the end.
 */
const T_99 = [
  3.747, 3.365, 3.143, 2.998, 2.896, 2.821, 2.764, 2.718, 2.681, 2.65, 2.624, 2.602, 2.583, 2.567, 2.552,
  2.539,
] as const
const T_95 = [
  2.132, 2.015, 1.943, 1.895, 1.86, 1.833, 1.812, 1.796, 1.782, 1.771, 1.761, 1.753, 1.746, 1.74, 1.734,
  1.729,
] as const

export interface Comparison {
  /** `unclear` means that neither direction is significant. */
  readonly outcome: 'worse' | 'no-worse' | 'unclear' | 'too-few'
  /** Number of time buckets with samples from both sides. */
  readonly pairs: number
  /** Means over the pairs, or 0 if there are none. */
  readonly candidate: number
  readonly control: number
}

/**
 * Tests whether the candidate is worse than the control by more than the allowed share. Runs a paired t-test in each
 * direction over bucket means. Pairing cancels load changes that affect both sides. Consecutive samples are
 * autocorrelated and would overstate the evidence, so the test uses the method of batch means.
 */
export function compareWithControl(
  sides: { readonly candidate: readonly Bucket[]; readonly control: readonly Bucket[] },
  allowedShare: number,
  worseConfidence: 95 | 99 = 99,
): Comparison {
  const pairs = pairsOf(sides.candidate, sides.control)
  const count = pairs.length
  const means = { pairs: count, candidate: average(pairs, 'candidate'), control: average(pairs, 'control') }
  const forWorse = (worseConfidence === 99 ? T_99 : T_95)[count - PAIRS_MIN]
  const forNoWorse = T_95[count - PAIRS_MIN]
  if (forWorse === undefined || forNoWorse === undefined) return { outcome: 'too-few', ...means }
  const excesses = pairs.map(
    ({ candidate, control }) => candidate - control - Math.abs(control) * allowedShare,
  )
  const excess = excesses.reduce((sum, one) => sum + one, 0) / count
  const variance = excesses.reduce((sum, one) => sum + (one - excess) ** 2, 0) / (count - 1)
  const standardError = Math.sqrt(variance / count)
  if (excess - forWorse * standardError > 0) return { outcome: 'worse', ...means }
  return { outcome: excess + forNoWorse * standardError <= 0 ? 'no-worse' : 'unclear', ...means }
}

interface Pair {
  readonly candidate: number
  readonly control: number
}

/**
 * Splits the measured period into at most `PAIRS_MAX` equal intervals, and returns those with samples from both sides.
 */
function pairsOf(candidate: readonly Bucket[], control: readonly Bucket[]): Pair[] {
  const times = [...candidate, ...control].map(({ atMs }) => atMs)
  const fromMs = times.reduce((first, atMs) => Math.min(first, atMs), Infinity)
  const untilMs = times.reduce((last, atMs) => Math.max(last, atMs), -Infinity) + BUCKET_MS
  const widthMs = Math.ceil((untilMs - fromMs) / BUCKET_MS / PAIRS_MAX) * BUCKET_MS
  const pairs: Pair[] = []
  for (let atMs = fromMs; atMs < untilMs; atMs += widthMs) {
    const within = (bucket: Bucket): boolean => bucket.atMs >= atMs && bucket.atMs < atMs + widthMs
    const [mean, controlMean] = [meanOf(candidate.filter(within)), meanOf(control.filter(within))]
    if (mean !== undefined && controlMean !== undefined) pairs.push({ candidate: mean, control: controlMean })
  }
  return pairs
}

function average(pairs: readonly Pair[], side: keyof Pair): number {
  return pairs.length === 0 ? 0 : pairs.reduce((sum, pair) => sum + pair[side], 0) / pairs.length
}
