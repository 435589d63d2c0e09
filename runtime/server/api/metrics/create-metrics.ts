import { monitorEventLoopDelay } from 'node:perf_hooks'
import process from 'node:process'
import { Counter, Gauge, Histogram, Registry } from 'prom-client'
import { droppedLines } from '../../../lib/ports/node/daemon-output.ts'
import {
  COUNTERS,
  type CounterName,
  GAUGES,
  type GaugeName,
  HISTOGRAMS,
  type HistogramName,
} from './metric-table.ts'

type Labels<Names extends readonly string[]> = Readonly<Record<Names[number], string | number>>

/** Central's own metrics. Each call takes well under a microsecond and never throws. */
export interface Metrics {
  /** Increments a counter by `by`, which defaults to 1. */
  count<Name extends CounterName>(
    name: Name,
    labels: Labels<(typeof COUNTERS)[Name]['labels']>,
    by?: number,
  ): void
  set<Name extends GaugeName>(
    name: Name,
    labels: Labels<(typeof GAUGES)[Name]['labels']>,
    value: number,
  ): void
  /** Removes all series of a gauge. Call before refilling it from a list that may have shrunk. */
  resetGauge(name: GaugeName): void
  /** Records one observation, in the unit of the metric's name. */
  observe<Name extends HistogramName>(
    name: Name,
    labels: Labels<(typeof HISTOGRAMS)[Name]['labels']>,
    value: number,
  ): void
  /**
   * Registers a callback that runs before each scrape, for gauges that are cheaper to compute on demand. Returns an
   * unsubscribe function.
   */
  onScrape(refresh: () => void): () => void
  /** Renders the Prometheus text format, version 0.0.4. */
  text(): Promise<string>
}

/** Creates metrics with their own registry, so that several centrals can share a process in tests and the demo. */
export function createMetrics(version: string): Metrics {
  const registry = new Registry()
  const registers = [registry]
  const counters = build(
    COUNTERS,
    spec => new Counter<string>({ ...spec, labelNames: spec.labels, registers }),
  )
  const gauges = build(GAUGES, spec => new Gauge<string>({ ...spec, labelNames: spec.labels, registers }))
  const histograms = build(
    HISTOGRAMS,
    spec =>
      new Histogram<string>({ ...spec, labelNames: spec.labels, registers, buckets: [...spec.buckets] }),
  )
  const refreshers = new Set<() => void>([measureProcess(gauges, counters)])
  gauges.konor_build_info.set({ version }, 1)
  return {
    count: (name, labels, by = 1) => counters[name].inc(labels, by),
    set: (name, labels, value) => gauges[name].set(labels, value),
    resetGauge: name => gauges[name].reset(),
    observe: (name, labels, value) => histograms[name].observe(labels, value),
    onScrape(refresh) {
      refreshers.add(refresh)
      return () => refreshers.delete(refresh)
    },
    text() {
      for (const refresh of refreshers) refresh()
      return registry.metrics()
    },
  }
}

function build<Table extends object, Metric>(
  table: Table,
  make: (spec: Table[keyof Table] & { readonly name: string }) => Metric,
): Readonly<Record<keyof Table, Metric>> {
  const entries = Object.entries(table) as [string, Table[keyof Table]][]
  return Object.fromEntries(entries.map(([name, spec]) => [name, make({ ...spec, name })])) as Record<
    keyof Table,
    Metric
  >
}

/** Samples the process's resource use on each scrape. */
function measureProcess(
  gauges: Readonly<Record<GaugeName, Gauge<string>>>,
  counters: Readonly<Record<CounterName, Counter<string>>>,
): () => void {
  const lag = monitorEventLoopDelay({ resolution: 20 })
  lag.enable()
  let cpuBefore = 0
  gauges.konor_process_start_time_seconds.set(Math.round(performance.timeOrigin / 1000))
  return () => {
    const { user, system } = process.cpuUsage()
    const cpuNow = (user + system) / 1e6
    counters.konor_process_cpu_seconds_total.inc(Math.max(0, cpuNow - cpuBefore))
    cpuBefore = cpuNow
    counters.konor_log_lines_dropped_total.reset()
    counters.konor_log_lines_dropped_total.inc(droppedLines())
    gauges.konor_process_resident_memory_bytes.set(process.memoryUsage.rss())
    // The histogram is empty (NaN) until its first tick.
    gauges.konor_event_loop_lag_seconds.set(finite(lag.percentile(99)) / 1e9)
    lag.reset()
  }
}

function finite(value: number): number {
  return Number.isFinite(value) ? value : 0
}

/** Returns a `count` that takes a running total, and adds only its growth since the previous call. */
export function totalCounter(metrics: Metrics): Metrics['count'] {
  const totals = new Map<string, number>()
  return (name, labels, total = 0) => {
    const series = JSON.stringify([name, labels])
    metrics.count(name, labels, total - (totals.get(series) ?? 0))
    totals.set(series, total)
  }
}
