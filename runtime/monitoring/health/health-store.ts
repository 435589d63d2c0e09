/** The stored bucket sizes, finest first. */
export const RESOLUTIONS = ['10s', '1m', '1h'] as const
export type Resolution = (typeof RESOLUTIONS)[number]
export const RESOLUTION_MS: Readonly<Record<Resolution, number>> = {
  '10s': 10_000,
  '1m': 60_000,
  '1h': 3_600_000,
}

/** How long rows of each resolution are retained. */
export type Retention = Readonly<Record<Resolution, number>>
export const RETENTION_MS: Retention = { '10s': 3_600_000, '1m': 86_400_000, '1h': 30 * 86_400_000 }

/**
 * Maximum rows per resolution, regardless of retention. The oldest buckets are dropped first. At about 80 bytes per
 * row, this is 330 MB per resolution, or one hour of the finest at 10,000 nodes.
 */
export const ROWS_MAX = 4_000_000

/** One node's measurements in one time bucket. */
export interface HealthRow {
  /** The bucket's start, in wall clock milliseconds. */
  readonly atMs: number
  readonly measures: HealthMeasures
}

export interface NodeMeasures {
  readonly node: string
  readonly measures: HealthMeasures
}

/**
 * Time series of node measurements. It is not a source of truth, and losing it loses only history. Writes are
 * therefore not synced, and failed ones are dropped.
 */
export interface HealthStore {
  /**
   * Atomically adds the finest-resolution bucket at `atMs`, and maintains the rollups and limits. Merges with an
   * existing bucket. Calls are serialized. A slow store awaits `pause` between its steps.
   */
  write(atMs: number, rows: readonly NodeMeasures[], pause?: () => Promise<void>): Promise<void>
  /** Returns a node's newest `limit` rows in [`fromMs`, `toMs`), oldest first. */
  history(
    node: string,
    resolution: Resolution,
    range: { readonly fromMs: number; readonly toMs: number; readonly limit: number },
  ): Promise<readonly HealthRow[]>
  close(): Promise<void>
}

/** Returns the start of the bucket that contains `wallMs`. */
export function bucketStartOf(wallMs: number, resolution: Resolution): number {
  const lengthMs = RESOLUTION_MS[resolution]
  return Math.floor(wallMs / lengthMs) * lengthMs
}

/** How a column is aggregated when two rows of a node are merged. */
export type Merge = 'sum' | 'min' | 'max'

/**
 * The columns stored per node and bucket. All are integers, so a row takes about 60 bytes. Unmeasured values are
 * absent. A mean is a sum divided by its count.
 */
export const HEALTH_COLUMNS = {
  /** Heartbeats received, and those with rejected statistics. */
  heard: 'sum',
  refused: 'sum',
  /** Times that the journal marked the node as suspect or offline. */
  suspicions: 'sum',
  /** Central's completed probes, and those without a response. */
  probes: 'sum',
  probesLost: 'sum',
  /** Round trips from central, in microseconds. */
  centralCount: 'sum',
  centralSumUs: 'sum',
  centralMaxUs: 'max',
  /** Heartbeats with statistics. This is the count for every column below that has none of its own. */
  statistics: 'sum',
  /** The node's median round-trip times to its peers, in microseconds. */
  peerCount: 'sum',
  peerSumUs: 'sum',
  peerMinUs: 'min',
  peerMaxUs: 'max',
  /** Packet loss to its peers, per mille. */
  lossCount: 'sum',
  lossSumPm: 'sum',
  lossMaxPm: 'max',
  /** Event loop lag in tenths of a millisecond: the sum of the 99th percentiles, and the maximum. */
  lagSum: 'sum',
  lagMax: 'max',
  /** Load average in hundredths, and CPU share per mille. */
  loadSum: 'sum',
  loadMax: 'max',
  cpuSumPm: 'sum',
  rssMaxKib: 'max',
  memoryFreeMinKib: 'min',
} as const satisfies Record<string, Merge>

export type HealthColumn = keyof typeof HEALTH_COLUMNS
export const HEALTH_COLUMN_NAMES = Object.keys(HEALTH_COLUMNS) as readonly HealthColumn[]

/** A row's measurements. An absent column was not measured. */
export type HealthMeasures = Partial<Record<HealthColumn, number>>

/** Merges `value` into one column of `measures`. */
export function measure(measures: HealthMeasures, column: HealthColumn, value: number): void {
  const before = measures[column]
  if (before === undefined) measures[column] = value
  else if (HEALTH_COLUMNS[column] === 'sum') measures[column] = before + value
  else if (HEALTH_COLUMNS[column] === 'max' ? value > before : value < before) measures[column] = value
}

export function mergeMeasures(into: HealthMeasures, from: HealthMeasures): void {
  for (const column of HEALTH_COLUMN_NAMES) {
    const value = from[column]
    if (value !== undefined) measure(into, column, value)
  }
}
