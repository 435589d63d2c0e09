// Judges `worseThanControl` in a wave, which has no chosen control nodes (ADR 69). A slow host is always worse than the
// other nodes, and a busy hour is worse than the hour before. A wave therefore fails only against both references.

import type { ComparisonGap } from '../../../policies/vocabulary/comparison-record.ts'
import { type Comparison, compareWithControl, PAIRS_MIN } from './compare-with-control.ts'
import { type Bucket, bucketAt, meanOf } from './measurement-store.ts'

/** A node's first measurements with the candidate are ignored for this share of the bake. */
const WARM_UP_SHARE = 0.4
/** The part of a bake that the warm-up never takes. */
const COMPARED_MS_MIN = 90_000
/** The wave's earlier values are its newest buckets without the candidate, up to 15 minutes of them. */
const EARLIER_BUCKETS_MAX = 90
/** From this number of unchanged nodes, the worst one is ignored, because it would hide a regression. */
const TRIMMED_NODES_MIN = 3

/** The buckets of one node, oldest first. */
export interface NodeSeries {
  /** Measured with the candidate. */
  readonly changed: readonly Bucket[]
  /** Measured with the committed values. */
  readonly unchanged: readonly Bucket[]
}

export interface WaveSeries {
  /** The nodes that this wave added. */
  readonly wave: readonly NodeSeries[]
  /** The nodes without the candidate. */
  readonly others: readonly NodeSeries[]
  readonly nowMs: number
  readonly bakeMs: number
}

export interface WaveComparison {
  readonly outcome: 'worse' | 'no-worse' | ComparisonGap
  /** Each is set if that reference had enough data. */
  readonly earlier?: Comparison | undefined
  readonly others?: Comparison | undefined
}

export function compareWave(series: WaveSeries, allowedShare: number): WaveComparison {
  const nodes = series.wave
    .map(node => ({ ...node, changed: warmBuckets(node.changed, series) }))
    .filter(({ changed }) => changed.length > 0)
  const candidate = pooled(nodes.map(({ changed }) => changed))
  if (series.wave.every(({ changed }) => changed.length === 0)) return { outcome: 'unreported' }
  if (isOnlyEvents(series)) return { outcome: 'only-events' }
  if (candidate.length < PAIRS_MIN) return { outcome: 'too-few' }
  const control = controlOf(series.others, candidate[0]?.atMs ?? 0)
  const [earlier, others] = [
    compareWithEarlier(nodes, control, allowedShare),
    // The other reference already needs 99%, and a failure needs both.
    compareWithControl({ candidate, control: control.now }, allowedShare, 95),
  ].map(one => (one.outcome === 'too-few' ? undefined : one))
  return { outcome: outcomeOf(earlier?.outcome, others?.outcome), earlier, others }
}

function outcomeOf(
  earlier: Comparison['outcome'] | undefined,
  others: Comparison['outcome'] | undefined,
): WaveComparison['outcome'] {
  if (earlier === 'no-worse' || others === 'no-worse') return 'no-worse'
  if (earlier === 'unclear' || others === 'unclear') return 'unclear'
  if (earlier === undefined) return others === undefined ? 'no-reference' : 'worse-than-others'
  return others === undefined ? 'worse-than-earlier' : 'worse'
}

function warmBuckets(changed: readonly Bucket[], { nowMs, bakeMs }: WaveSeries): readonly Bucket[] {
  const warmUpMs = Math.min(bakeMs * WARM_UP_SHARE, Math.max(0, bakeMs - COMPARED_MS_MIN))
  const warmAtMs = (changed[0]?.atMs ?? 0) + warmUpMs
  const fromMs = Math.max(warmAtMs, bucketAt(nowMs - Math.max(bakeMs, COMPARED_MS_MIN)))
  return changed.filter(({ atMs }) => atMs >= fromMs)
}

/** A process that reports 1 for each failure has a mean of 1, however often it fails. */
function isOnlyEvents({ wave, others }: WaveSeries): boolean {
  return [...wave, ...others].every(({ changed, unchanged }) =>
    [...changed, ...unchanged].every(({ count, sum }) => sum === count),
  )
}

interface Control {
  readonly all: readonly Bucket[]
  /** The buckets since the wave's first compared one. */
  readonly now: readonly Bucket[]
}

function controlOf(others: readonly NodeSeries[], fromMs: number): Control {
  const isNow = ({ atMs }: Bucket): boolean => atMs >= fromMs
  const ranked = others
    .flatMap(({ unchanged }) => {
      const mean = meanOf(unchanged.filter(isNow))
      return mean === undefined ? [] : { unchanged, mean }
    })
    .sort((a, b) => b.mean - a.mean)
  const all = pooled(ranked.slice(ranked.length < TRIMMED_NODES_MIN ? 0 : 1).map(one => one.unchanged))
  return { all, now: all.filter(isNow) }
}

/** Omits new nodes, which have no earlier values. A rise that the other nodes share is not the change's. */
function compareWithEarlier(nodes: readonly NodeSeries[], others: Control, allowedShare: number): Comparison {
  const known = nodes.filter(({ unchanged }) => unchanged.length > 0)
  const candidate = pooled(known.map(({ changed }) => changed))
  const earlier = pooled(known.map(({ unchanged }) => unchanged)).slice(-EARLIER_BUCKETS_MAX)
  const times = new Set(earlier.map(({ atMs }) => atMs))
  const othersEarlier = others.all.filter(({ atMs }) => times.has(atMs))
  const shared = compareWithControl({ candidate: others.now, control: movedTo(others.now, othersEarlier) }, 0)
  const rise = shared.outcome === 'worse' && shared.control > 0 ? shared.candidate / shared.control : 1
  const control = movedTo(candidate, earlier).map(bucket => ({ ...bucket, sum: bucket.sum * rise }))
  return compareWithControl({ candidate, control }, allowedShare)
}

/** Spreads earlier buckets evenly over the times of later ones, so that the paired test can compare them. */
function movedTo(later: readonly Bucket[], earlier: readonly Bucket[]): readonly Bucket[] {
  return earlier.flatMap((bucket, index) => {
    const target = later[Math.floor((index * later.length) / earlier.length)]
    return target === undefined ? [] : { ...bucket, atMs: target.atMs }
  })
}

function pooled(nodes: readonly (readonly Bucket[])[]): readonly Bucket[] {
  const sums = new Map<number, Bucket>()
  for (const { atMs, count, sum } of nodes.flat()) {
    const held = sums.get(atMs)
    sums.set(atMs, { atMs, count: count + (held?.count ?? 0), sum: sum + (held?.sum ?? 0) })
  }
  return [...sums.values()].sort((a, b) => a.atMs - b.atMs)
}
