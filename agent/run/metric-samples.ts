// Reads counters from the Prometheus text format, or from OpenMetrics.

import type { Durations } from '../../actors/domain/durations.ts'

const LINE_LENGTH_MAX = 16_384
const METRIC = /^[\w:]+/
const SAMPLE = /^[\w:]+(?: *\{((?:[^"}]|"(?:[^"\\]|\\.)*")*)\}\s*|\s+)(\S+)/
const LABEL = /\b(\w+) *= *"((?:[^"\\]|\\.)*)"/g

export interface Sample {
  readonly metric: string
  readonly labels: ReadonlyMap<string, string>
  readonly value: number
  /** For an increase: the durations of these requests, and of others that the program times together with them. */
  readonly timed?: Durations | undefined
}

/** The samples of one scrape, by their series. */
export type Samples = ReadonlyMap<string, Sample>

export function isMetricName(text: string): boolean {
  return /^[a-z_:][\w:]{0,255}$/i.test(text)
}

/** Skips a sample without labels, or whose value is no count. */
export function readSamples(text: string, isWanted: (metric: string) => boolean): Samples {
  const counts = new Map<string, Sample>()
  for (const [series, one] of parseSamples(text, isWanted)) {
    const value = Math.floor(one.value)
    if (one.labels.size > 0 && Number.isSafeInteger(value)) counts.set(series, { ...one, value })
  }
  return counts
}

/** Skips a sample whose value is negative, or no finite number. */
export function parseSamples(text: string, isWanted: (metric: string) => boolean): Samples {
  const samples = new Map<string, Sample>()
  for (const line of text.split('\n')) {
    const metric = line.length > LINE_LENGTH_MAX ? undefined : METRIC.exec(line)?.[0]
    if (metric === undefined || !isWanted(metric)) continue
    const [, labelText = '', valueText] = SAMPLE.exec(line) ?? []
    const value = Number(valueText)
    if (!Number.isFinite(value) || value < 0) continue
    const labels = new Map([...labelText.matchAll(LABEL)].map(([, name = '', label = '']) => [name, label]))
    samples.set(`${metric} ${labelText}`, { metric, labels, value })
  }
  return samples
}

/** Returns each series with its increase, or undefined after a reset. A new series counts from zero. */
export function increasesOf(before: Samples, after: Samples): readonly Sample[] | undefined {
  for (const [series, { value }] of before) if ((after.get(series)?.value ?? 0) < value) return undefined
  return [...after].map(([series, one]) => ({ ...one, value: one.value - (before.get(series)?.value ?? 0) }))
}
