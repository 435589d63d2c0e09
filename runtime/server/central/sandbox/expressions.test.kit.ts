const HUNDRED = JSON.stringify(Array.from({ length: 100 }, (_, index) => index))

/** CEL that needs 10^10 steps. */
export const ENDLESS = `cel.bind(l, ${HUNDRED}, l.all(a, l.all(b, l.all(c, l.all(d, l.all(e, true))))))`

/** CEL that doubles `first` a number of times. `LAST` in `result` is replaced by the final value. */
export function doubling(first: string, times: number, result: string): string {
  let expression = result.replace('LAST', `s${times}`)
  for (let n = times; n > 0; n--) expression = `cel.bind(s${n}, s${n - 1} + s${n - 1}, ${expression})`
  return `cel.bind(s0, ${first}, ${expression})`
}
