/** One call on a register, with the interval in which it ran. Intervals that share an instant overlap. */
export interface Operation {
  readonly startedAt: number
  /** `Infinity` if the call got no response. It may have taken effect at any later time, or never. */
  readonly endedAt: number
  readonly did:
    | { readonly kind: 'read'; readonly value: RegisterValue }
    | { readonly kind: 'write'; readonly value: RegisterValue }
    /** Compare-and-swap. `isDone` is undefined if the call got no response. */
    | {
        readonly kind: 'swap'
        readonly expected: RegisterValue
        readonly value: RegisterValue
        readonly isDone: boolean | undefined
      }
}

/** Null means that the register is empty. */
export type RegisterValue = string | number | null

/** Maximum number of states that the search visits. A history that needs more has too many concurrent operations. */
export const STATES_MAX = 500_000

/** A search state. Operations are identified by their index in start order. */
interface Configuration {
  /** All operations before this index have started. */
  readonly next: number
  /** Started operations that have not taken effect, in ascending order. */
  readonly open: readonly number[]
  readonly value: RegisterValue
}

/**
 * Checks a register's history for linearizability, using Wing and Gong's search with Lowe's memoization of
 * configurations. Returns undefined if the history is linearizable, or else the first operation whose result no order
 * explains. Registers are independent, so check each one separately. Throws `RangeError` after `STATES_MAX` states.
 */
export function findNonLinearizable(
  operations: readonly Operation[],
  initial: RegisterValue = null,
): Operation | undefined {
  const all = operations.toSorted((a, b) => a.startedAt - b.startedAt)
  const seen = new Set<string>()
  const stack: Configuration[] = [{ next: 0, open: [], value: initial }]
  let furthest: Operation | undefined
  for (let now = stack.pop(); now !== undefined; now = stack.pop()) {
    const { next, open, firstToEnd } = candidates(all, now)
    // The remaining calls got no response, so they need not take effect.
    if (firstToEnd === undefined) return undefined
    if (firstToEnd.endedAt > (furthest?.endedAt ?? -Infinity)) furthest = firstToEnd
    const key = JSON.stringify([next, open, now.value])
    if (seen.has(key)) continue
    if (seen.add(key).size > STATES_MAX)
      throw new RangeError(`more than ${STATES_MAX} states: the history has too many concurrent operations`)
    for (const index of open)
      for (const value of outcomes((all[index] as Operation).did, now.value))
        stack.push({ next, open: open.filter(other => other !== index), value })
  }
  return furthest
}

/**
 * Returns the operations that may take effect next: those that started before the earliest response to an open
 * operation.
 */
function candidates(all: readonly Operation[], now: Configuration) {
  const open = [...now.open]
  let firstToEnd: Operation | undefined
  const firstEnd = (): number => firstToEnd?.endedAt ?? Infinity
  const trackFirstToEnd = (operation: Operation): void => {
    if (operation.endedAt < firstEnd()) firstToEnd = operation
  }
  for (const index of open) trackFirstToEnd(all[index] as Operation)
  let { next } = now
  for (let one = all[next]; one !== undefined && one.startedAt <= firstEnd(); one = all[++next]) {
    open.push(next)
    trackFirstToEnd(one)
  }
  return { next, open, firstToEnd }
}

/**
 * Returns the values that the register may hold if the operation takes effect now. An empty list means that it cannot.
 */
function outcomes(did: Operation['did'], value: RegisterValue): RegisterValue[] {
  switch (did.kind) {
    case 'read':
      return did.value === value ? [value] : []
    case 'write':
      return [did.value]
    case 'swap': {
      const holds = did.expected === value
      if (did.isDone === undefined) return holds ? [did.value] : [value]
      return did.isDone === holds ? [holds ? did.value : value] : []
    }
  }
}
