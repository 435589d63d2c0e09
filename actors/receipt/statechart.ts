import { defineStatechart } from '../domain/statechart.ts'
import { SINCE } from '../domain/fold-version.ts'

/** Retention, in journal time, of an idempotency key recorded before fold version 3. */
const TIMED_RECEIPT_KEPT_MS = 24 * 60 * 60 * 1_000

export interface ReceiptContext {
  /** Digest of the call that used the key. A different call with the same key is rejected. */
  readonly digest: string
  /** The response to the first call: the job or token that it created. */
  readonly answer: { readonly [field: string]: string | number }
}

const receiptBase = {
  kind: 'request',
  initialContext: (input: ReceiptContext) => input,
  guards: {},
  updates: {},
  instructions: {},
} as const

declare module '../domain/instruction.ts' {
  interface Events {
    readonly request: never
  }
  interface Inputs {
    readonly request: ReceiptContext
  }
}

/** Receipts from before fold version 3. Each has its own expiry timer. */
export const timedReceiptStatechart = defineStatechart<ReceiptContext>()({
  ...receiptBase,
  name: 'request@1',
  config: {
    initial: 'remembered',
    states: {
      remembered: { after: { kept: 'forgotten' } },
      forgotten: { type: 'final' },
    },
  },
  delays: { kept: () => TIMED_RECEIPT_KEPT_MS },
})

/**
 * Stores an idempotency key, so that a retry after a lost response gets the original result. The `caller` actor evicts
 * it.
 */
export const receiptStatechart = defineStatechart<ReceiptContext>()({
  ...receiptBase,
  name: 'request@2',
  sinceFold: SINCE.receiptsPerCaller,
  config: { initial: 'remembered', states: { remembered: {} } },
})
