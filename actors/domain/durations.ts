// How long successful requests took. Each bucket ends 19 % later than the one before, so four buckets double a time.

/** The number of answers in each bucket. Trailing zeros may be missing. */
export type Durations = readonly number[]

export const BUCKETS_PER_DOUBLING = 4
/** The first bucket ends at 1 ms. The last one begins at about three minutes, and has no end. */
export const DURATION_BUCKETS = 72

export function bucketOf(durationMs: number): number {
  if (!(durationMs > 1)) return 0
  return Math.min(DURATION_BUCKETS - 1, Math.ceil(BUCKETS_PER_DOUBLING * Math.log2(durationMs)))
}

export function bucketEndMs(bucket: number): number {
  return 2 ** (bucket / BUCKETS_PER_DOUBLING)
}

export function addToBucket(durations: number[], bucket: number, count: number): void {
  while (durations.length <= bucket) durations.push(0)
  durations[bucket] = (durations[bucket] ?? 0) + count
}

export function sumOfDurations(all: readonly (Durations | undefined)[]): Durations {
  const sum: number[] = []
  for (const durations of all)
    for (let bucket = (durations?.length ?? 0) - 1; bucket >= 0; bucket--)
      if (durations?.[bucket]) addToBucket(sum, bucket, durations[bucket] ?? 0)
  return sum
}

/** Counts the answers in this bucket and in all later ones. */
export function countFrom(durations: Durations, first = 0): number {
  let count = 0
  for (let bucket = first; bucket < durations.length; bucket++) count += durations[bucket] ?? 0
  return count
}

/** Interpolates within the median's bucket. Returns undefined without answers. */
export function medianMsOf(durations: Durations): number | undefined {
  let rest = countFrom(durations) / 2
  for (const [bucket, count] of durations.entries()) {
    if (count > 0 && count >= rest) return bucketEndMs(bucket - 1 + rest / count)
    rest -= count
  }
  return undefined
}

/** Shows two digits, because the buckets are no more exact. */
export function answerTimeText(durationMs: number): string {
  const rounded = Number(durationMs.toPrecision(2))
  return rounded < 1_000 ? `${Math.ceil(rounded)} ms` : `${rounded / 1_000} s`
}
