import type { RangeView } from '../../core/contract/analytics-views.ts'
import type { HealthStore } from '../health/health-store.ts'
import { bucketView } from '../health/health-views.ts'
import type { HeartbeatName } from './heartbeat-names.ts'
import { type Bucket, bucketAt } from './measurement-store.ts'

/** By default, older history is only available at one-minute resolution. */
const FINE_MS = 30 * 60_000
const ROWS_MAX = 1_000

/** Reads agent statistics for a wall-clock range, keyed by name. Each node counts once per bucket. */
export async function readHeartbeats(
  store: HealthStore,
  nodes: readonly string[],
  names: readonly HeartbeatName[],
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
): Promise<Record<string, Bucket[]>> {
  const sums = names.map(() => new Map<number, { count: number; sum: number }>())
  const resolution = toMs - fromMs <= FINE_MS ? '10s' : '1m'
  for (const node of names.length === 0 ? [] : nodes) {
    for (const row of await store.history(node, resolution, { fromMs, toMs, limit: ROWS_MAX })) {
      const bucket = bucketView(row)
      for (const [index, name] of names.entries()) {
        const value = valueOf(bucket[name])
        if (value === undefined) continue
        const atMs = bucketAt(row.atMs)
        const { count, sum } = sums[index]?.get(atMs) ?? { count: 0, sum: 0 }
        sums[index]?.set(atMs, { count: count + 1, sum: sum + value })
      }
    }
  }
  return Object.fromEntries(
    names.map((name, index) => [name, [...(sums[index] ?? [])].map(([atMs, sum]) => ({ atMs, ...sum }))]),
  )
}

function valueOf(measured: number | RangeView | undefined): number | undefined {
  return typeof measured === 'object' ? measured.mean : measured
}
