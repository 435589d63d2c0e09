/** Stretches of time that are kept, finest first. */
export const RESOLUTIONS = ['10s', '1m', '1h'] as const
export type Resolution = (typeof RESOLUTIONS)[number]
export const RESOLUTION_MS: Readonly<Record<Resolution, number>> = {
  '10s': 10_000,
  '1m': 60_000,
  '1h': 3_600_000,
}

/** How long rows of each resolution are kept. */
export type Retention = Readonly<Record<Resolution, number>>
export const RETENTION_MS: Retention = { '10s': 3_600_000, '1m': 86_400_000, '1h': 30 * 86_400_000 }

/**
 * Rows of each resolution, whatever the retention says: past that the oldest stretches go. About 80 bytes a
 * row: at most 330 MB a resolution, and at 10,000 nodes an hour of the finest.
 */
export const ROWS_MAX = 4_000_000

/** What one node was like in one stretch of time. */
export interface HealthRow {
  /** Wall milliseconds at which the stretch began. */
  readonly atMs: number
  readonly measures: HealthMeasures
}

export interface NodeMeasures {
  readonly node: string
  readonly measures: HealthMeasures
}

/**
 * What was measured, by node and time. It holds no truth: losing it loses history and nothing else, so a write is not
 * synced, and one that fails is lost.
 */
export interface HealthStore {
  /**
   * Adds one stretch of the finest resolution, beginning at `atMs`, whole or not at all; keeps coarser ones and the
   * bounds. A stretch that is there already is merged with. Calls wait for one another.
   */
  write(atMs: number, rows: readonly NodeMeasures[]): Promise<void>
  /** Rows of a node from `fromMs` to before `toMs`, oldest first, at most `limit` of the newest. */
  history(
    node: string,
    resolution: Resolution,
    range: { readonly fromMs: number; readonly toMs: number; readonly limit: number },
  ): Promise<readonly HealthRow[]>
  close(): Promise<void>
}

/** The beginning of the stretch that holds `wallMs`. */
export function stretchOf(wallMs: number, resolution: Resolution): number {
  const lengthMs = RESOLUTION_MS[resolution]
  return Math.floor(wallMs / lengthMs) * lengthMs
}

/** How two rows of one node become one: counters and sums add up, the rest keeps its end. */
export type Merge = 'sum' | 'min' | 'max'

/**
 * What is kept of a node for a stretch of time. All are whole numbers, so that a row takes some 60 bytes; what was not
 * measured is absent. A mean is a sum by its count.
 */
export const HEALTH_COLUMNS = {
  /** Heartbeats heard, and those whose statistics were refused. */
  heard: 'sum',
  refused: 'sum',
  /** Times that the journal made it suspect or offline. */
  suspicions: 'sum',
  /** Probes of central's that ended, and those without an answer. */
  probes: 'sum',
  probesLost: 'sum',
  /** Round trips from central, in microseconds. */
  centralCount: 'sum',
  centralSumUs: 'sum',
  centralMaxUs: 'max',
  /** Heartbeats with statistics: the count of everything below that has no other. */
  statistics: 'sum',
  /** The node's own median round trips to its peers, in microseconds. */
  peerCount: 'sum',
  peerSumUs: 'sum',
  peerMinUs: 'min',
  peerMaxUs: 'max',
  /** Loss to its peers, per mille. */
  lossCount: 'sum',
  lossSumPm: 'sum',
  lossMaxPm: 'max',
  /** Lag of its event loop: sum of the 99th percentiles, and the worst, in tenths of milliseconds. */
  lagSum: 'sum',
  lagMax: 'max',
  /** Load average in hundredths, share of a processor per mille. */
  loadSum: 'sum',
  loadMax: 'max',
  cpuSumPm: 'sum',
  rssMaxKib: 'max',
  memoryFreeMinKib: 'min',
} as const satisfies Record<string, Merge>

export type HealthColumn = keyof typeof HEALTH_COLUMNS
export const HEALTH_COLUMN_NAMES = Object.keys(HEALTH_COLUMNS) as readonly HealthColumn[]

/** A row's measures; an absent one was not measured. */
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
