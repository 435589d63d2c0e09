const UNIT_SECONDS = { s: 1, m: 60, h: 3_600, d: 86_400, y: 365 * 86_400 } as const
type Unit = keyof typeof UNIT_SECONDS

/** The units for an age below each limit. These are the thresholds that kubectl uses. */
const RANGES: readonly (readonly [belowSeconds: number, unit: Unit, remainder?: Unit])[] = [
  [2 * UNIT_SECONDS.m, 's'],
  [10 * UNIT_SECONDS.m, 'm', 's'],
  [3 * UNIT_SECONDS.h, 'm'],
  [8 * UNIT_SECONDS.h, 'h', 'm'],
  [2 * UNIT_SECONDS.d, 'h'],
  [8 * UNIT_SECONDS.d, 'd', 'h'],
  [2 * UNIT_SECONDS.y, 'd'],
]

/** A time this far in the future counts as now, because the clocks of central and the CLI differ. */
const CLOCK_SKEW_SECONDS = 5

/** `3m` or `2d4h` for a past time, and `in 3m` for a future one. Other text, such as `never`, is returned unchanged. */
export function ageText(time: string, nowMs: number): string {
  const seconds = Math.trunc((nowMs - Date.parse(time)) / 1_000)
  if (Number.isNaN(seconds)) return time
  return seconds < -CLOCK_SKEW_SECONDS ? `in ${durationText(-seconds)}` : durationText(Math.max(0, seconds))
}

function durationText(seconds: number): string {
  const [, unit, remainder] = RANGES.find(([below]) => seconds < below) ?? [Infinity, 'y', 'd']
  const whole = `${Math.floor(seconds / UNIT_SECONDS[unit])}${unit}`
  const rest =
    remainder === undefined ? 0 : Math.floor((seconds % UNIT_SECONDS[unit]) / UNIT_SECONDS[remainder])
  return rest === 0 ? whole : `${whole}${rest}${remainder}`
}
