/**
 * The duration syntax used everywhere: a sum of numbers with units, such as `250ms`, `90s`, `1h30m`, `1.5h`, `7d` or
 * `0s`. The SDKs parse values by the same rule.
 */
const PART = '[0-9]{1,9}(ms|([.][0-9]{1,3})?[smhd])'
const PARTS_MAX = 5

const UNITS_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
}
const CENTURY_MS = 36_525 * 86_400_000

/** JSON Schema pattern of a duration. */
export const DURATION_PATTERN = `^(${PART}){1,${PARTS_MAX}}$`

/** JSON Schema pattern that matches every spelling of a zero duration. */
export const ZERO_DURATION_PATTERN = '^(0+(\\.0+)?(ms|[smhd]))+$'

const IS_DURATION = new RegExp(DURATION_PATTERN)
const EACH_PART = /([0-9.]+)(ms|[smhd])/g

export function isDuration(text: string): boolean {
  return IS_DURATION.test(text)
}

/** Converts a validated duration to milliseconds. Throws `RangeError` for any other text. */
export function durationMs(text: string): number {
  if (!isDuration(text)) throw new RangeError(`not a duration: ${text}`)
  let sum = 0
  // `matchAll` would copy the expression at each call, and policies convert their durations at each step.
  for (let part = EACH_PART.exec(text); part !== null; part = EACH_PART.exec(text))
    // Round, because 1.001 minutes is not a whole number of milliseconds in floating point.
    sum += Math.round(Number(part[1]) * (UNITS_MS[part[2] ?? ''] ?? 0))
  return sum
}

/** Parses user input to milliseconds. Returns undefined if it is not a duration or exceeds a century. */
export function parseDuration(text: string): number | undefined {
  const ms = isDuration(text) ? durationMs(text) : undefined
  return ms !== undefined && ms <= CENTURY_MS ? ms : undefined
}

/** Formats whole milliseconds exactly, such as `1h30m`. */
export function durationText(ms: number): string {
  let rest = ms
  const parts = Object.entries(UNITS_MS)
    .toReversed()
    .flatMap(([unit, unitMs]) => {
      const count = Math.floor(rest / unitMs)
      rest -= count * unitMs
      return count === 0 ? [] : `${count}${unit}`
    })
  return parts.join('') || '0s'
}
