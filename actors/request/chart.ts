import { defineChart } from '../vocabulary/chart.ts'
import { SINCE } from '../vocabulary/fold-version.ts'

/** How long a key of a record from before fold version 3 is remembered, in journal time. */
const TIMED_REQUEST_KEPT_MS = 24 * 60 * 60 * 1_000

export interface RequestContext {
  /** Digest of the request that used the key: another one under the same key is refused. */
  readonly digest: string
  /** What the first request was answered with: the job, or the token, that it made. */
  readonly answer: { readonly [field: string]: string | number }
}

const remembers = {
  kind: 'request',
  initialContext: (input: unknown) => input as RequestContext,
  guards: {},
  updates: {},
  instructions: {},
} as const

/** As records before fold version 3 made them: each with a deadline of its own. */
export const timedRequestChart = defineChart<RequestContext>({
  ...remembers,
  name: 'request@1',
  config: {
    initial: 'remembered',
    states: {
      remembered: { after: { kept: 'forgotten' } },
      forgotten: { type: 'final' },
    },
  },
  delays: { kept: () => TIMED_REQUEST_KEPT_MS },
})

/** A remembered idempotency key: it settles what became of a request whose answer was lost. Its caller ends it. */
export const requestChart = defineChart<RequestContext>({
  ...remembers,
  name: 'request@2',
  sinceFold: SINCE.receiptsPerCaller,
  config: { initial: 'remembered', states: { remembered: {} } },
})
