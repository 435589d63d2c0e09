/** A stretch of this length is half as wide as one of three times that. */
const SHORT_MS = 150

export interface TimeAxis {
  /** The moments that it is pinned at, in their order. */
  readonly moments: readonly number[]
  /** From 0 at the first moment to 1 at the last. */
  place(atMs: number): number
}

/**
 * An axis on which both are seen: a node that takes a tenth of a second, and a wave that waits a night for a person.
 * Between two moments it is even; the stretch between them gets room by the logarithm of its length.
 */
export function timeAxis(pinnedMs: readonly number[]): TimeAxis {
  const moments = [...new Set(pinnedMs)].sort((a, b) => a - b)
  let total = 0
  const places = moments.map((ms, at) => (total += Math.log1p((ms - (moments[at - 1] ?? ms)) / SHORT_MS)))
  return {
    moments,
    place(atMs) {
      const next = moments.findIndex(ms => ms > atMs)
      if (next === 0 || total === 0) return 0
      if (next === -1) return 1
      const [fromMs = 0, toMs = 0] = moments.slice(next - 1)
      const [from = 0, to = 0] = places.slice(next - 1)
      return (from + ((to - from) * (atMs - fromMs)) / (toMs - fromMs)) / total
    },
  }
}
