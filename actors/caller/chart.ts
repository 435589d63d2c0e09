import type { Instruction } from '../vocabulary/instruction.ts'
import { defineChart } from '../vocabulary/chart.ts'
import { receiptsOf } from '../vocabulary/addresses.ts'

/** Idempotency keys that are remembered of one caller: the newest half of them at least, and this many at most. */
export const RECEIPTS_PER_CALLER_MAX = 10_000
const PER_GENERATION = RECEIPTS_PER_CALLER_MAX / 2
/** How long a key is remembered at least, in journal time, unless newer ones of the same caller need its place. */
export const RECEIPT_KEPT_MS = 24 * 60 * 60 * 1_000

export interface CallerContext {
  /** Whose receipts: `key/ID` of an API key. */
  readonly principal: string
  /** Receipts are kept under this number; those of the one before are still there, older ones are not. */
  readonly generation: number
  /** Receipts of this generation so far. */
  readonly remembered: number
}

const turn = { target: 'asking', reenter: true, actions: ['turn', 'forgetOlder'] } as const

/**
 * Makes room among the idempotency keys of one caller, the oldest first, so that a script that never rests locks out
 * nobody. Keys go by whole generations: that costs one look at them in thousands of calls, and no deadline each.
 */
export const callerChart = defineChart<CallerContext>({
  kind: 'caller',
  name: 'caller@1',
  initialContext: input => ({
    ...(input as { readonly principal: string }),
    generation: 1,
    remembered: 0,
  }),
  config: {
    initial: 'asking',
    states: {
      asking: {
        on: { REMEMBERED: [{ guard: 'isFull', ...turn }, { actions: 'count' }] },
        after: { kept: [{ guard: 'isSilent', target: 'silent' }, turn] },
      },
      silent: { type: 'final', entry: 'forgetAll' },
    },
  },
  delays: { kept: () => RECEIPT_KEPT_MS },
  guards: {
    isFull: ({ remembered }) => remembered + 1 >= PER_GENERATION,
    isSilent: ({ remembered }) => remembered === 0,
  },
  updates: {
    count: ({ remembered }) => ({ remembered: remembered + 1 }),
    turn: ({ generation }) => ({ generation: generation + 1, remembered: 0 }),
  },
  instructions: {
    forgetOlder: ({ principal, generation }) => forget(receiptsOf(principal, generation - 2)),
    forgetAll: ({ principal }) => forget(receiptsOf(principal)),
  },
})

function forget(prefix: string): Instruction {
  return { do: 'stop-below', prefix }
}
