import { defineChart } from '../vocabulary/chart.ts'
import { SINCE } from '../vocabulary/fold-version.ts'

/** How long a key of a record from before fold version 3 is remembered, in journal time. */
const TIMED_RECEIPT_KEPT_MS = 24 * 60 * 60 * 1_000

export interface ReceiptContext {
  /** Digest of the call that used the key: another one under the same key is refused. */
  readonly digest: string
  /** What the first call was answered with: the job, or the token, that it made. */
  readonly answer: { readonly [field: string]: string | number }
}

const remembers = {
  kind: 'request',
  initialContext: (input: unknown) => input as ReceiptContext,
  guards: {},
  updates: {},
  instructions: {},
} as const

/** As records before fold version 3 made them: each with a deadline of its own. */
export const timedReceiptChart = defineChart<ReceiptContext>({
  ...remembers,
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

/** A remembered idempotency key: it settles what became of a call whose answer was lost. Its caller ends it. */
export const receiptChart = defineChart<ReceiptContext>({
  ...remembers,
  name: 'request@2',
  sinceFold: SINCE.receiptsPerCaller,
  config: { initial: 'remembered', states: { remembered: {} } },
})
