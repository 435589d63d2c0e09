import { jobAddress } from '../vocabulary/addresses.ts'
import { defineStatechart, type On } from '../vocabulary/statechart.ts'
import { send } from '../vocabulary/instruction.ts'

export interface LockContext {
  readonly resource: string
  readonly holder: string | null
  /** Journal time of the last grant. */
  readonly sinceMs: number
  /** Fencing token. It increases with every grant. */
  readonly token: number
  /** Waiting jobs, in FIFO order. */
  readonly queue: readonly string[]
}

type LockEvent =
  | { readonly type: 'ACQUIRE'; readonly job: string }
  | { readonly type: 'RELEASE'; readonly job: string }

type ByJob = On<LockEvent, 'ACQUIRE' | 'RELEASE'>

declare module '../vocabulary/instruction.ts' {
  interface Events {
    readonly lock: LockEvent
  }
  interface Inputs {
    readonly lock: Pick<LockContext, 'resource'>
  }
}

/** A fair lock on one resource, with a fencing token. Jobs acquire multiple locks in name order. */
export const lockStatechart = defineStatechart<LockContext>()({
  kind: 'lock',
  name: 'lock@1',
  initialContext: (input, at) => ({
    resource: input.resource,
    holder: null,
    sinceMs: at.timeMs,
    token: 0,
    queue: [],
  }),
  config: {
    initial: 'free',
    states: {
      free: { on: { ACQUIRE: { target: 'held', actions: ['hold', 'grant'] } } },
      held: {
        on: {
          ACQUIRE: { actions: 'enqueue' },
          RELEASE: [
            { guard: 'isHolderWithQueue', actions: ['passOn', 'grant'] },
            { guard: 'isHolder', target: 'free', actions: 'free' },
            { actions: 'leaveQueue' },
          ],
        },
      },
    },
  },
  guards: {
    isHolder: ({ holder }, event: ByJob) => event.job === holder,
    isHolderWithQueue: ({ holder, queue }, event: ByJob) => event.job === holder && queue.length > 0,
  },
  updates: {
    hold: ({ token }, event: ByJob) => ({ holder: event.job, sinceMs: event.at.timeMs, token: token + 1 }),
    enqueue: ({ queue }, event: ByJob) => ({ queue: [...queue, event.job] }),
    leaveQueue: ({ queue }, event: ByJob) => ({ queue: queue.filter(job => job !== event.job) }),
    passOn: ({ queue, token }, event: ByJob) => ({
      holder: queue[0] ?? null,
      queue: queue.slice(1),
      sinceMs: event.at.timeMs,
      token: token + 1,
    }),
    free: () => ({ holder: null }),
  },
  instructions: {
    grant: ({ holder, resource, token }) =>
      holder === null ? [] : send(jobAddress(holder), { type: 'LOCK_GRANTED', resource, token }),
  },
})
