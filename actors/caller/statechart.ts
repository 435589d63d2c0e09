import type { Instruction } from '../domain/instruction.ts'
import { defineStatechart } from '../domain/statechart.ts'
import { receiptPrefixOf } from '../domain/addresses.ts'

/** Maximum number of idempotency keys retained per caller. At least the newest half is always retained. */
export const RECEIPTS_PER_CALLER_MAX = 10_000
const RECEIPTS_PER_GENERATION = RECEIPTS_PER_CALLER_MAX / 2
/** Minimum retention of an idempotency key, in journal time, unless the caller's newer keys evict it. */
export const RECEIPT_KEPT_MS = 24 * 60 * 60 * 1_000

export interface CallerContext {
  /** The owner of the receipts: `key/ID` for an API key. */
  readonly principal: string
  /** The generation that stores new receipts. Only this generation and the previous one are retained. */
  readonly generation: number
  /** Number of receipts in this generation. */
  readonly remembered: number
}

const nextGeneration = {
  target: 'asking',
  reenter: true,
  actions: ['startGeneration', 'evictOldReceipts'],
} as const

declare module '../domain/instruction.ts' {
  interface Events {
    readonly caller: { readonly type: 'REMEMBERED' }
  }
  interface Inputs {
    readonly caller: Pick<CallerContext, 'principal'>
  }
}

/**
 * Evicts one caller's oldest idempotency keys, so that a busy script cannot lock out other callers. Eviction drops a
 * whole generation, which costs one scan per thousands of calls and needs no timer per key.
 */
export const callerStatechart = defineStatechart<CallerContext>()({
  kind: 'caller',
  name: 'caller@1',
  initialContext: input => ({
    ...input,
    generation: 1,
    remembered: 0,
  }),
  config: {
    initial: 'asking',
    states: {
      asking: {
        on: { REMEMBERED: [{ guard: 'isGenerationFull', ...nextGeneration }, { actions: 'countReceipt' }] },
        after: { kept: [{ guard: 'isGenerationEmpty', target: 'silent' }, nextGeneration] },
      },
      silent: { type: 'final', entry: 'evictAllReceipts' },
    },
  },
  delays: { kept: () => RECEIPT_KEPT_MS },
  guards: {
    isGenerationFull: ({ remembered }) => remembered + 1 >= RECEIPTS_PER_GENERATION,
    isGenerationEmpty: ({ remembered }) => remembered === 0,
  },
  updates: {
    countReceipt: ({ remembered }) => ({ remembered: remembered + 1 }),
    startGeneration: ({ generation }) => ({ generation: generation + 1, remembered: 0 }),
  },
  instructions: {
    evictOldReceipts: ({ principal, generation }) =>
      evictReceipts(receiptPrefixOf(principal, generation - 2)),
    evictAllReceipts: ({ principal }) => evictReceipts(receiptPrefixOf(principal)),
  },
})

function evictReceipts(prefix: string): Instruction {
  return { do: 'stop-below', prefix }
}
