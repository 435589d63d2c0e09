// Times the requests of a counter by the `_sum` and `_count` of a histogram or a summary. It needs no buckets.

import {
  addToBucket,
  bucketOf,
  countFrom,
  type Durations,
  sumOfDurations,
} from '../../actors/domain/durations.ts'
import { parseSamples, type Sample, type Samples } from './metric-samples.ts'

/** A timer without a status label also has failures and refusals. Too many of them would distort its mean. */
const SUCCESS_SHARE_MIN = 0.75
/** The name of a counter, and the pattern of its timer's name. The first match applies. */
const TIMER_NAMES: readonly (readonly [RegExp, string])[] = [
  [/^(.*)_count$/, '$1'],
  [/^(.*django_http)_responses_total_by_status\w+$/, '$1_requests_latency_seconds_by_view_method'],
  [/^(.*grpc_server)_handled_total$/, '$1_(?:handling|handled_latency)_seconds'],
  [
    /^(.*?)(?:requests?|responses)_total$/,
    '$1(?:requests?|response)_(?:duration|latency|processing_time|time)_(?:seconds|milliseconds|ms)',
  ],
]
/** The milliseconds in a timer's unit. Some exporters of OpenTelemetry omit it from the name. */
const UNITS: readonly (readonly [RegExp, number])[] = [
  [/_(?:milliseconds|ms)_count$|^(?:http|rpc)_server_duration_count$/, 1],
  [/_seconds_(?:by_view_method_)?count$|^http_server_request_duration_count$/, 1_000],
]

/** The increase of one series of a timer. Its `value` is the number of requests. */
interface TimedSeries extends Sample {
  readonly meanMs: number
}

/** Reads the timer of one counter from successive scrapes. */
export class RequestTimer {
  readonly #pattern: RegExp | undefined
  /** Only the values are kept, by series. */
  #before: ReadonlyMap<string, number> = new Map()

  constructor(counter: string) {
    const rule = TIMER_NAMES.find(([name]) => name.test(counter))
    this.#pattern = rule && new RegExp(`^${counter.replace(...rule)}_(?:sum|count)$`)
  }

  /** Returns the series that have grown since the previous text. It omits those that were reset. */
  read(text: string): readonly TimedSeries[] {
    const [pattern, before] = [this.#pattern, this.#before]
    if (pattern === undefined) return []
    const samples: Samples = parseSamples(text, metric => pattern.test(metric))
    this.#before = new Map([...samples].map(([series, { value }]) => [series, value]))
    const metric = [...samples.values()].find(one => one.metric.endsWith('_count'))?.metric ?? ''
    const unitMs = UNITS.find(([name]) => name.test(metric))?.[1]
    if (unitMs === undefined) return []
    return [...samples].flatMap(([series, one]) => {
      if (one.metric !== metric) return []
      const sums = series.replace('_count ', '_sum ')
      const value = one.value - (before.get(series) ?? 0)
      // A new series counts from zero. A known one needs a valid sum in both texts.
      const sum = (samples.get(sums)?.value ?? NaN) - (before.has(series) ? (before.get(sums) ?? NaN) : 0)
      return Number.isSafeInteger(value) && value > 0 && sum >= 0
        ? { ...one, value, meanMs: (unitMs * sum) / value }
        : []
    })
  }
}

/**
 * Gives each increase of a counter the durations of the timer's series that agree with it in all common labels. The
 * increases with the same such labels share one array.
 */
export function withTimed(increases: readonly Sample[], timer: readonly TimedSeries[]): readonly Sample[] {
  if (timer.length === 0) return increases
  const namesOf = (samples: readonly Sample[]) => new Set(samples.flatMap(({ labels }) => [...labels.keys()]))
  const timerNames = namesOf(timer)
  const common = [...namesOf(increases)].filter(name => timerNames.has(name))
  const keyOf = ({ labels }: Sample): string => common.map(name => labels.get(name)).join('\n')
  const groups = new Map<string, number[]>()
  for (const one of timer) {
    const key = keyOf(one)
    const durations = groups.get(key) ?? []
    addToBucket(durations, bucketOf(one.meanMs), one.value)
    groups.set(key, durations)
  }
  return increases.map(one => (one.value > 0 ? { ...one, timed: groups.get(keyOf(one)) } : one))
}

/** Returns at most one duration for each of these successes. */
export function durationsOf(successes: readonly Sample[]): Durations {
  const groups = new Map<Durations, number>()
  for (const { timed, value } of successes) if (timed) groups.set(timed, (groups.get(timed) ?? 0) + value)
  return sumOfDurations(
    [...groups].map(([timed, count]) => {
      const share = Math.min(1, count / countFrom(timed))
      // Rounding the running sum keeps the total exact.
      const scaledFrom = (bucket: number): number => Math.round(share * countFrom(timed, bucket))
      return share < SUCCESS_SHARE_MIN
        ? []
        : timed.map((_, bucket) => scaledFrom(bucket) - scaledFrom(bucket + 1))
    }),
  )
}
