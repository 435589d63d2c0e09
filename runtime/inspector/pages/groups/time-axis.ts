/** An interval of this length is half as wide as one that is three times as long. */
const SHORT_MS = 150

export interface TimeAxis {
  /** The pinned times, in ascending order. */
  readonly moments: readonly number[]
  /** Maps a time to a position, from 0 at the first pinned time to 1 at the last. */
  place(atMs: number): number
}

/**
 * An axis that shows both a node that takes 100 ms and a wave that waits overnight for a user. It is linear between
 * two pinned times, and each interval's width is logarithmic in its length.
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
