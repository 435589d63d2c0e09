import type { HealthBucketView, RangeView } from '../../core/contract/analytics-views.ts'
import type { HealthStore } from '../health/health-store.ts'
import { bucketView } from '../health/health-views.ts'
import { type Stretch, stretchAt } from './measured-store.ts'

/** What agents measure of themselves and a check may name: as `GET nodes/{name}` calls it in its history. */
export const HEARTBEAT_NAMES = [
  'loopLagMs',
  'load1',
  'cpuShare',
  'rssBytes',
  'memoryFreeBytes',
  'roundTripMs',
  'centralRoundTripMs',
  'loss',
] as const satisfies readonly (keyof HealthBucketView)[]
export type HeartbeatName = (typeof HEARTBEAT_NAMES)[number]

/** Longer ago the history is kept in minutes, unless the operator says otherwise. */
const FINE_MS = 30 * 60_000
const ROWS_MAX = 1_000

export function isHeartbeatName(name: string): name is HeartbeatName {
  return HEARTBEAT_NAMES.some(known => known === name)
}

/** What nodes measured of themselves in a range of wall time, by name; each node counts once a stretch. */
export async function readHeartbeats(
  store: HealthStore,
  nodes: readonly string[],
  names: readonly HeartbeatName[],
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
): Promise<Record<string, Stretch[]>> {
  const sums = names.map(() => new Map<number, { count: number; sum: number }>())
  const resolution = toMs - fromMs <= FINE_MS ? '10s' : '1m'
  for (const node of names.length === 0 ? [] : nodes) {
    for (const row of await store.history(node, resolution, { fromMs, toMs, limit: ROWS_MAX })) {
      const bucket = bucketView(row)
      for (const [index, name] of names.entries()) {
        const value = valueOf(bucket[name])
        if (value === undefined) continue
        const atMs = stretchAt(row.atMs)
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
