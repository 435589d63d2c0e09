import { TemplateValueError } from './quoting-filters.ts'

/** An operand with more decimals is the result of a division, and is not exact anyway. */
const DECIMALS_MAX = 9

/** These filters calculate in decimal, so that `0.29 | times: 100 | floor` is 29 and not 28. */
export const ARITHMETIC_FILTERS = {
  plus: inDecimal((left, right, unit) => (left + right) / unit),
  minus: inDecimal((left, right, unit) => (left - right) / unit),
  times: inDecimal((left, right, unit) => (left * right) / (unit * unit)),
  modulo: inDecimal((left, right, unit) => {
    const rest = left % divisor(right)
    return (rest * right < 0 ? rest + right : rest) / unit
  }),
  divided_by(dividend: number, by: number, roundsDown = false): number {
    const quotient = inDecimal((left, right) => left / divisor(right))(dividend, by)
    return roundsDown ? Math.floor(quotient) : quotient
  },
} as const

/** Passes both operands as whole multiples of `1 / unit`, if that is possible. */
function inDecimal(
  calculate: (left: number, right: number, unit: number) => number,
): (left: number, right: number) => number {
  return (left, right) => {
    for (let unit = 1; unit <= 10 ** DECIMALS_MAX; unit *= 10) {
      const [one, other] = [Math.round(left * unit), Math.round(right * unit)]
      if (!Number.isSafeInteger(one) || !Number.isSafeInteger(other)) break
      if (one / unit === left && other / unit === right) return calculate(one, other, unit)
    }
    return calculate(left, right, 1)
  }
}

function divisor(number: number): number {
  if (number === 0) throw new TemplateValueError('division by zero')
  return number
}
