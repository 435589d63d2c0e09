import type { Revision } from '../../../actors/domain/revision.ts'
import type { MeasuredMean } from '../../network/links/protocol.ts'
import type { Clock } from '../../lib/ports/clock.ts'

/** Retention of samples. It exceeds the bake time of a canary. */
export const MEASUREMENT_RETENTION_MS = 4 * 3_600_000
/** Maximum number of sums, about 100 bytes each. Beyond it, the oldest buckets are evicted. */
const MEASUREMENT_SUMS_MAX = 500_000

/** Receives the metrics that a node's processes measured during the last `overMs`. */
export type OnMeasured = (node: string, overMs: number, means: readonly MeasuredMean[]) => void

export interface MeasurementQuery {
  readonly group: string
  readonly revision: Revision
  readonly metric: string
  /** Wall-clock milliseconds. Buckets that start earlier are excluded. */
  readonly fromMs: number
  /** Null means all nodes. */
  readonly nodes: ReadonlySet<string> | null
}

interface Sum {
  count: number
  sum: number
}

/** The sums of one bucket, keyed by metric and then by node. */
type BucketSums = Map<string, Map<string, Sum>>

/**
 * Holds recent process metrics in memory only. The data is not authoritative, and a restart loses it. A verdict needs
 * only minutes of samples.
 */
export class MeasurementStore {
  readonly #clock: Clock
  readonly #sumsMax: number
  /** Oldest first, except for late reports from nodes that were offline. */
  readonly #buckets = new Map<number, BucketSums>()
  #size = 0

  constructor(clock: Clock, sumsMax = MEASUREMENT_SUMS_MAX) {
    this.#clock = clock
    this.#sumsMax = sumsMax
  }

  /** The current number of sums. */
  get size(): number {
    return this.#size
  }

  readonly take: OnMeasured = (node, overMs, means) => {
    const nowMs = this.#clock.wallMs()
    if (overMs > MEASUREMENT_RETENTION_MS) return
    // Use the time of the first sample, so that samples from before a rollout never count toward it.
    const atMs = bucketAt(nowMs - overMs)
    const bucket = this.#buckets.get(atMs) ?? new Map<string, Map<string, Sum>>()
    this.#buckets.set(atMs, bucket)
    for (const { group, revision, metric, count, mean } of means) {
      const key = keyOf(group, revision, metric)
      const nodes = bucket.get(key) ?? new Map<string, Sum>()
      bucket.set(key, nodes)
      const held = nodes.get(node)
      if (held === undefined) {
        nodes.set(node, { count, sum: mean * count })
        this.#size++
      } else {
        held.count += count
        held.sum += mean * count
      }
    }
    this.#evict(nowMs)
  }

  /** Returns the non-empty buckets, oldest first. */
  read({ group, revision, metric, fromMs, nodes: wanted }: MeasurementQuery): Bucket[] {
    const key = keyOf(group, revision, metric)
    const found: Bucket[] = []
    for (const [atMs, bucket] of this.#buckets) {
      const nodes = atMs < fromMs ? undefined : bucket.get(key)
      if (nodes === undefined) continue
      const total = { count: 0, sum: 0 }
      for (const [node, { count, sum }] of nodes) {
        if (wanted !== null && !wanted.has(node)) continue
        total.count += count
        total.sum += sum
      }
      if (total.count > 0) found.push({ atMs, ...total })
    }
    return found.sort((a, b) => a.atMs - b.atMs)
  }

  /** Returns each node's buckets under any of the revisions, oldest first. */
  readByNode(
    { group, metric, fromMs, nodes: wanted }: Omit<MeasurementQuery, 'revision'>,
    revisions: readonly Revision[],
  ): ReadonlyMap<string, readonly Bucket[]> {
    const keys = revisions.map(revision => keyOf(group, revision, metric))
    const found = new Map<string, Bucket[]>()
    const recent = [...this.#buckets].filter(([atMs]) => atMs >= fromMs).sort(([a], [b]) => a - b)
    for (const [atMs, bucket] of recent)
      for (const [node, sum] of keys.flatMap(key => [...(bucket.get(key) ?? [])])) {
        if (wanted !== null && !wanted.has(node)) continue
        const own = found.get(node) ?? []
        own.push({ atMs, ...sum })
        found.set(node, own)
      }
    return found
  }

  #evict(nowMs: number): void {
    for (const [atMs, bucket] of this.#buckets) {
      if (atMs >= nowMs - MEASUREMENT_RETENTION_MS && this.#size <= this.#sumsMax) return
      for (const nodes of bucket.values()) this.#size -= nodes.size
      this.#buckets.delete(atMs)
    }
  }
}

function keyOf(group: string, revision: Revision, metric: string): string {
  return `${group} ${revision} ${metric}`
}

/** Width of a time bucket. Agents report at about this interval. */
export const BUCKET_MS = 10_000

/** The samples of one metric in one time bucket. */
export interface Bucket {
  /** Start time in wall-clock milliseconds, a multiple of `BUCKET_MS`. */
  readonly atMs: number
  readonly count: number
  readonly sum: number
}

export function bucketAt(wallMs: number): number {
  return Math.floor(wallMs / BUCKET_MS) * BUCKET_MS
}

/** Returns the mean of all samples, or `undefined` if there are none. */
export function meanOf(buckets: readonly Pick<Bucket, 'count' | 'sum'>[]): number | undefined {
  let [count, sum] = [0, 0]
  for (const bucket of buckets) {
    count += bucket.count
    sum += bucket.sum
  }
  return count === 0 ? undefined : sum / count
}
