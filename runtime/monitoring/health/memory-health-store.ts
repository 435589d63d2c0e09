import {
  type HealthMeasures,
  type HealthRow,
  type HealthStore,
  mergeMeasures,
  type Resolution,
  RESOLUTIONS,
  type Retention,
  RETENTION_MS,
  bucketStartOf,
} from './health-store.ts'

/** Maximum number of rows in memory per resolution. */
const MEMORY_ROWS_MAX = 100_000

/** Creates a non-persistent `HealthStore` for embedded use, the simulator and tests. */
export function createMemoryHealthStore(
  retention: Retention = RETENTION_MS,
  rowsMax = MEMORY_ROWS_MAX,
): HealthStore {
  const buckets = new Map<Resolution, Map<number, Map<string, HealthMeasures>>>(
    RESOLUTIONS.map(resolution => [resolution, new Map()]),
  )
  const evict = (kept: Map<number, Map<string, HealthMeasures>>, fromMs: number): void => {
    let rows = 0
    for (const nodes of kept.values()) rows += nodes.size
    for (const atMs of [...kept.keys()].sort((a, b) => a - b)) {
      if (atMs >= fromMs && rows <= rowsMax) return
      rows -= kept.get(atMs)?.size ?? 0
      kept.delete(atMs)
    }
  }
  return {
    write(atMs, rows) {
      for (const [resolution, kept] of buckets) {
        const bucketMs = bucketStartOf(atMs, resolution)
        const nodes = kept.get(bucketMs) ?? new Map<string, HealthMeasures>()
        kept.set(bucketMs, nodes)
        for (const { node, measures } of rows) {
          const merged = nodes.get(node) ?? {}
          mergeMeasures(merged, measures)
          nodes.set(node, merged)
        }
        evict(kept, atMs - retention[resolution])
      }
      return Promise.resolve()
    },
    history(node, resolution, { fromMs, toMs, limit }) {
      const rows: HealthRow[] = []
      for (const [atMs, nodes] of buckets.get(resolution) ?? []) {
        const measures = nodes.get(node)
        if (measures !== undefined && atMs >= fromMs && atMs < toMs)
          rows.push({ atMs, measures: { ...measures } })
      }
      return Promise.resolve(rows.sort((a, b) => a.atMs - b.atMs).slice(-limit))
    },
    close: () => Promise.resolve(),
  }
}
