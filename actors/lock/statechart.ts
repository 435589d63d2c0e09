import { jobAddress, lockAddress } from '../domain/addresses.ts'
import { SINCE } from '../domain/fold-version.ts'
import { defineStatechart, type On } from '../domain/statechart.ts'
import { send } from '../domain/instruction.ts'

export interface LockContext {
  readonly resource: string
  readonly holder: string | null
  /** Journal time of the last grant. */
  readonly sinceMs: number
  /** Fencing token. It increases with every grant. */
  readonly token: number
  /** Waiting jobs, in grant order. */
  readonly queue: readonly string[]
  /** The holder and waiting jobs that are immediate. Absent if there are none. */
  readonly immediate?: readonly string[] | undefined
}

type LockEvent =
  | { readonly type: 'ACQUIRE'; readonly job: string; readonly immediate?: 'undo' | 'urgent' }
  | { readonly type: 'RELEASE'; readonly job: string }
  /** The job is no longer immediate, so an urgent one may take the lock from it. */
  | { readonly type: 'YIELD'; readonly job: string }

type Acquire = On<LockEvent, 'ACQUIRE'>
type ByJob = On<LockEvent, 'ACQUIRE' | 'RELEASE' | 'YIELD'>

declare module '../domain/instruction.ts' {
  interface Events {
    readonly lock: LockEvent
  }
  interface Inputs {
    readonly lock: Pick<LockContext, 'resource'>
  }
}

/**
 * A lock on one resource, with a fencing token. Jobs acquire multiple locks in name order, and wait in FIFO order. An
 * immediate job takes the lock from its holder, which gets it back first. An urgent job, or an undo that was
 * interrupted, waits only for other immediate jobs.
 */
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
      free: {
        on: { ACQUIRE: { target: 'held', actions: ['addImmediate', 'setHolder', 'reportLockGranted'] } },
      },
      held: {
        on: {
          ACQUIRE: [
            { guard: 'isHolder', actions: 'reportLockGranted' },
            {
              guard: 'preempts',
              actions: ['reportLockLost', 'addImmediate', 'requeueHolder', 'setHolder', 'reportLockGranted'],
            },
            { guard: 'isNotQueued', actions: ['enqueue', 'addImmediate', 'reportLockWanted'] },
          ],
          YIELD: { guard: 'isHolder', actions: ['removeImmediate', 'repeatUrgentRequest'] },
          RELEASE: [
            {
              guard: 'isHolderWithQueue',
              actions: ['removeImmediate', 'passToNextJob', 'reportLockGranted'],
            },
            { guard: 'isHolder', target: 'free', actions: ['removeImmediate', 'clearHolder'] },
            { actions: ['removeImmediate', 'leaveQueue'] },
          ],
        },
      },
    },
  },
  guards: {
    isHolder: ({ holder }, event: ByJob) => event.job === holder,
    isHolderWithQueue: ({ holder, queue }, event: ByJob) => event.job === holder && queue.length > 0,
    isNotQueued: ({ queue }, event: ByJob) => !queue.includes(event.job),
    preempts({ holder, immediate = [] }, event: Acquire) {
      // Two undos would otherwise take the lock from each other without end.
      const wasInterrupted = event.at.fold >= SINCE.interruptedUndoWaits && immediate.includes(event.job)
      if (event.immediate === 'undo' && !wasInterrupted) return true
      return event.immediate !== undefined && !immediate.includes(holder ?? '')
    },
  },
  updates: {
    setHolder: ({ token }, event: ByJob) => ({
      holder: event.job,
      sinceMs: event.at.timeMs,
      token: token + 1,
    }),
    enqueue({ queue, immediate = [] }, event: Acquire) {
      const place = event.immediate ? queue.findLastIndex(job => immediate.includes(job)) + 1 : queue.length
      return { queue: queue.toSpliced(place, 0, event.job) }
    },
    requeueHolder: ({ holder, queue }, event: ByJob) => ({
      queue: [...(holder === null ? [] : [holder]), ...queue.filter(job => job !== event.job)],
    }),
    addImmediate: ({ immediate = [] }, event: Acquire) =>
      event.immediate === undefined || immediate.includes(event.job)
        ? {}
        : { immediate: [...immediate, event.job] },
    removeImmediate({ immediate }, event: ByJob) {
      const others = immediate?.filter(job => job !== event.job)
      return others === undefined ? {} : { immediate: others.length === 0 ? undefined : others }
    },
    leaveQueue: ({ queue }, event: ByJob) => ({ queue: queue.filter(job => job !== event.job) }),
    passToNextJob: ({ queue, token }, event: ByJob) => ({
      holder: queue[0] ?? null,
      queue: queue.slice(1),
      sinceMs: event.at.timeMs,
      token: token + 1,
    }),
    clearHolder: () => ({ holder: null }),
  },
  instructions: {
    repeatUrgentRequest: ({ resource, queue: [job], immediate = [] }) =>
      job !== undefined && immediate.includes(job)
        ? send(lockAddress(resource), { type: 'ACQUIRE', job, immediate: 'urgent' })
        : [],
    reportLockWanted: ({ holder }, { immediate, at }: Acquire) =>
      holder !== null && immediate === 'urgent' && at.fold >= SINCE.silenceHoldsNoMitigation
        ? send(jobAddress(holder), { type: 'LOCK_WANTED' })
        : [],
    reportLockLost: ({ holder, resource }, event: ByJob) =>
      holder === null ? [] : send(jobAddress(holder), { type: 'LOCK_LOST', resource, to: event.job }),
    reportLockGranted: ({ holder, resource, token }) =>
      holder === null ? [] : send(jobAddress(holder), { type: 'LOCK_GRANTED', resource, token }),
  },
})
