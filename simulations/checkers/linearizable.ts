/** One call on a register: what it did, and the interval in which that happened. Equal instants overlap. */
export interface Operation {
  readonly startedAt: number
  /** `Infinity` when no answer came: it may have happened at any later time, or never. */
  readonly endedAt: number
  readonly did:
    | { readonly kind: 'read'; readonly value: RegisterValue }
    | { readonly kind: 'write'; readonly value: RegisterValue }
    /** Writes if the register holds `expected`; `isDone` undefined when no answer came. */
    | {
        readonly kind: 'swap'
        readonly expected: RegisterValue
        readonly value: RegisterValue
        readonly isDone: boolean | undefined
      }
}

/** Null: nothing is there. */
export type RegisterValue = string | number | null

/** States that a search looks at before it gives up: a history that needs more was made too wide. */
export const STATES_MAX = 500_000

/** A point of the search. Operations are named by their place in the order of their starts. */
interface Configuration {
  /** All operations before this one have begun. */
  readonly next: number
  /** Those among them that have not taken effect, rising. */
  readonly open: readonly number[]
  readonly value: RegisterValue
}

/**
 * Looks for one order of the operations of a register in which each takes effect within its interval and gives what it
 * got (Wing and Gong's search, with Lowe's memory of configurations that were seen). Undefined when there is one: the
 * history is linearizable. Else the first operation whose answer no order explains. Registers are independent: check
 * each by itself. Throws `RangeError` past `STATES_MAX`.
 */
export function findImpossible(
  operations: readonly Operation[],
  initial: RegisterValue = null,
): Operation | undefined {
  const all = operations.toSorted((a, b) => a.startedAt - b.startedAt)
  const seen = new Set<string>()
  const stack: Configuration[] = [{ next: 0, open: [], value: initial }]
  let furthest: Operation | undefined
  for (let now = stack.pop(); now !== undefined; now = stack.pop()) {
    const { next, open, firstToEnd } = candidates(all, now)
    // Calls without an answer may as well never happen.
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

/** What may take effect next: the operations that began before the first answer of an open one. */
function candidates(all: readonly Operation[], now: Configuration) {
  const open = [...now.open]
  let firstToEnd: Operation | undefined
  const firstEnd = (): number => firstToEnd?.endedAt ?? Infinity
  const note = (operation: Operation): void => {
    if (operation.endedAt < firstEnd()) firstToEnd = operation
  }
  for (const index of open) note(all[index] as Operation)
  let { next } = now
  for (let one = all[next]; one !== undefined && one.startedAt <= firstEnd(); one = all[++next]) {
    open.push(next)
    note(one)
  }
  return { next, open, firstToEnd }
}

/** What the register may hold after the operation happened now; nothing when it cannot have. */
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
