/** Returns the IEEE 754 half that equals `value` exactly, if any. `value` must be a finite, non-integer single. */
export function halfBitsOf(value: number): number | undefined {
  const sign = value < 0 ? 0x8000 : 0
  const magnitude = Math.abs(value)
  if (magnitude >= 2 ** -14) {
    const exponent = Math.floor(Math.log2(magnitude))
    if (exponent > 15) return undefined
    const fraction = (magnitude / 2 ** exponent - 1) * 1024
    return Number.isInteger(fraction) ? sign | ((exponent + 15) << 10) | fraction : undefined
  }
  const subnormal = magnitude * 2 ** 24
  return Number.isInteger(subnormal) && subnormal > 0 ? sign | subnormal : undefined
}

/** Decodes an IEEE 754 half. */
export function halfToNumber(bits: number): number {
  const exponent = (bits >> 10) & 0x1f
  const fraction = bits & 0x3ff
  const sign = bits & 0x8000 ? -1 : 1
  if (exponent === 0) return sign * fraction * 2 ** -24
  if (exponent === 31) return fraction === 0 ? sign * Infinity : NaN
  return sign * (1 + fraction / 1024) * 2 ** (exponent - 15)
}
