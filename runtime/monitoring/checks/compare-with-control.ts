import { meanOf, type Stretch, STRETCH_MS } from './measured-store.ts'

/** Fewer pairs than this say nothing. */
export const PAIRS_MIN = 5
/** More time makes longer pairs, not more of them: long ones depend less on what was just before. */
export const PAIRS_MAX = 20

/**
 * Student's t, one-sided, for 4 to 19 degrees of freedom: one less than the pairs. A policy looks again and again, and
 * the first `worse` ends it: it takes 99 %, so that ten or twenty looks together are wrong about as rarely as one at
 * 95 % (the repeated looks of Pocock, 1977). `no-worse` counts once, at the end.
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
  /** `unclear`: it may be either way. */
  readonly outcome: 'worse' | 'no-worse' | 'unclear' | 'too-few'
  /** Stretches of time in which both were measured. */
  readonly pairs: number
  /** Means over the pairs; 0 without any. */
  readonly candidate: number
  readonly control: number
}

/**
 * Whether the candidate is worse than the control by more than the allowed share: a paired t-test, both ways, over the
 * means of stretches of time. Paired, because load that rises and falls for everybody would drown what the candidate
 * does; over means of stretches, because measurements that follow one another are alike and would seem to be more
 * evidence than they are (the method of batch means).
 */
export function compareWithControl(
  sides: { readonly candidate: readonly Stretch[]; readonly control: readonly Stretch[] },
  allowedShare: number,
): Comparison {
  const pairs = pairsOf(sides.candidate, sides.control)
  const count = pairs.length
  const means = { pairs: count, candidate: average(pairs, 'candidate'), control: average(pairs, 'control') }
  const [forWorse, forNoWorse] = [T_99[count - PAIRS_MIN], T_95[count - PAIRS_MIN]]
  if (forWorse === undefined || forNoWorse === undefined) return { outcome: 'too-few', ...means }
  const excesses = pairs.map(
    ({ candidate, control }) => candidate - control - Math.abs(control) * allowedShare,
  )
  const excess = excesses.reduce((sum, one) => sum + one, 0) / count
  const variance = excesses.reduce((sum, one) => sum + (one - excess) ** 2, 0) / (count - 1)
  const doubt = Math.sqrt(variance / count)
  if (excess - forWorse * doubt > 0) return { outcome: 'worse', ...means }
  return { outcome: excess + forNoWorse * doubt <= 0 ? 'no-worse' : 'unclear', ...means }
}

interface Pair {
  readonly candidate: number
  readonly control: number
}

/** Cuts the time in which anything was measured into at most `PAIRS_MAX` equal parts; keeps those with both sides. */
function pairsOf(candidate: readonly Stretch[], control: readonly Stretch[]): Pair[] {
  const times = [...candidate, ...control].map(({ atMs }) => atMs)
  const fromMs = times.reduce((first, atMs) => Math.min(first, atMs), Infinity)
  const untilMs = times.reduce((last, atMs) => Math.max(last, atMs), -Infinity) + STRETCH_MS
  const widthMs = Math.ceil((untilMs - fromMs) / STRETCH_MS / PAIRS_MAX) * STRETCH_MS
  const pairs: Pair[] = []
  for (let atMs = fromMs; atMs < untilMs; atMs += widthMs) {
    const within = (stretch: Stretch): boolean => stretch.atMs >= atMs && stretch.atMs < atMs + widthMs
    const [mean, controlMean] = [meanOf(candidate.filter(within)), meanOf(control.filter(within))]
    if (mean !== undefined && controlMean !== undefined) pairs.push({ candidate: mean, control: controlMean })
  }
  return pairs
}

function average(pairs: readonly Pair[], side: keyof Pair): number {
  return pairs.length === 0 ? 0 : pairs.reduce((sum, pair) => sum + pair[side], 0) / pairs.length
}
