import type { Revision } from '../../../actors/vocabulary/revision.ts'
import type { MeasuredMean } from '../../network/links/protocol.ts'
import type { Clock } from '../../lib/ports/clock.ts'

/** How long measurements are kept: longer than a canary bakes. */
export const MEASURED_KEPT_MS = 4 * 3_600_000
/** Sums that are kept, some 100 bytes each; past it the oldest stretches go. */
const MEASURED_SUMS_MAX = 500_000

/** Told what the processes of a node measured since `overMs` ago. */
export type OnMeasured = (node: string, overMs: number, means: readonly MeasuredMean[]) => void

/** What is asked for. */
export interface MeasuredQuery {
  readonly group: string
  readonly revision: Revision
  readonly metric: string
  /** Wall milliseconds; what began before does not count. */
  readonly fromMs: number
  /** Null: of all nodes. */
  readonly nodes: ReadonlySet<string> | null
}

interface Sum {
  count: number
  sum: number
}

/** Sums of one stretch, by what was measured and by node. */
type StretchSums = Map<string, Map<string, Sum>>

/**
 * What processes measured lately, in memory alone: it holds no truth, and a central that starts anew begins with
 * nothing. A verdict needs minutes of it, not history.
 */
export class MeasuredStore {
  readonly #clock: Clock
  readonly #sumsMax: number
  /** The oldest first, but for nodes that were away. */
  readonly #stretches = new Map<number, StretchSums>()
  #size = 0

  constructor(clock: Clock, sumsMax = MEASURED_SUMS_MAX) {
    this.#clock = clock
    this.#sumsMax = sumsMax
  }

  /** Sums that are held now. */
  get size(): number {
    return this.#size
  }

  readonly take: OnMeasured = (node, overMs, means) => {
    const nowMs = this.#clock.wallMs()
    if (overMs > MEASURED_KEPT_MS) return
    // When the first was taken, so that nothing older counts as measured since a rollout began.
    const atMs = stretchAt(nowMs - overMs)
    const stretch = this.#stretches.get(atMs) ?? new Map<string, Map<string, Sum>>()
    this.#stretches.set(atMs, stretch)
    for (const { group, revision, metric, count, mean } of means) {
      const key = keyOf(group, revision, metric)
      const nodes = stretch.get(key) ?? new Map<string, Sum>()
      stretch.set(key, nodes)
      const held = nodes.get(node)
      if (held === undefined) {
        nodes.set(node, { count, sum: mean * count })
        this.#size++
      } else {
        held.count += count
        held.sum += mean * count
      }
    }
    this.#forget(nowMs)
  }

  /** Stretches in which something was measured, the oldest first. */
  read({ group, revision, metric, fromMs, nodes: wanted }: MeasuredQuery): Stretch[] {
    const key = keyOf(group, revision, metric)
    const found: Stretch[] = []
    for (const [atMs, stretch] of this.#stretches) {
      const nodes = atMs < fromMs ? undefined : stretch.get(key)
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

  #forget(nowMs: number): void {
    for (const [atMs, stretch] of this.#stretches) {
      if (atMs >= nowMs - MEASURED_KEPT_MS && this.#size <= this.#sumsMax) return
      for (const nodes of stretch.values()) this.#size -= nodes.size
      this.#stretches.delete(atMs)
    }
  }
}

function keyOf(group: string, revision: Revision, metric: string): string {
  return `${group} ${revision} ${metric}`
}

/** Width of the stretches of time that measurements are summed up in: agents speak about so often. */
export const STRETCH_MS = 10_000

/** Measurements of one thing in one stretch of time. */
export interface Stretch {
  /** Wall milliseconds at which it begins, a multiple of `STRETCH_MS`. */
  readonly atMs: number
  readonly count: number
  readonly sum: number
}

export function stretchAt(wallMs: number): number {
  return Math.floor(wallMs / STRETCH_MS) * STRETCH_MS
}

/** The mean of all measurements; undefined when there are none. */
export function meanOf(stretches: readonly Pick<Stretch, 'count' | 'sum'>[]): number | undefined {
  let [count, sum] = [0, 0]
  for (const stretch of stretches) {
    count += stretch.count
    sum += stretch.sum
  }
  return count === 0 ? undefined : sum / count
}
