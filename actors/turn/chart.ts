import { defineChart } from '../vocabulary/chart.ts'
import { emit } from '../vocabulary/instruction.ts'
import type { OfferPin } from '../vocabulary/offer-pin.ts'

/** The log of the job has all of it. */
const REASON_LENGTH_MAX = 500

export interface TurnContext {
  readonly path: string
  readonly offer: string
  /** The number of the upgrade, and its wave. */
  readonly upgrade: number
  readonly wave: number
  readonly from: OfferPin
  readonly to: OfferPin
  /** Of its newest order, up or back; null where none could be placed. */
  readonly job: string | null
  /** Why the new version failed here. It stays while the deployment goes back. */
  readonly failure: { readonly reason: string; readonly job: string } | null
  /** Why it was skipped, yielded or is stranded. */
  readonly reason: string | null
}

/** The order of a deployment has ended. */
interface Ended {
  readonly jobs: readonly string[]
  readonly outcome: 'succeeded' | 'failed' | 'cancelled'
  readonly reason: string | null
  /** Somebody else has changed what it delivers to Git, which is no fault of the version. */
  readonly isConflict: boolean
}

const endedAs = (outcome: Ended['outcome']) => ({ type: 'endedAs', params: { outcome } })
const announce = (what: string) => ({ type: 'announce', params: { what } })

/**
 * The part of one deployment in an upgrade. It is born in the record that places the order, and hears of that order's
 * end in the record that ends it: no crash can repeat an order or lose a failure.
 */
export const turnChart = defineChart<TurnContext>({
  kind: 'turn',
  name: 'turn@1',
  initialContext(input) {
    const born = input as unknown as Omit<TurnContext, 'failure'>
    return { ...born, reason: shortened(born.reason), failure: null }
  },
  config: {
    initial: 'born',
    on: {
      GO_BACK: { target: '.returning', actions: 'noteJob' },
      STRAND: { target: '.stranded', actions: 'noteReason' },
    },
    states: {
      born: { always: [{ guard: 'hasNoOrder', target: 'skipped' }, { target: 'upgrading' }] },
      skipped: {
        description: 'The new form or a rule rejected the operation. Nothing was changed.',
        entry: announce('skipped'),
      },
      upgrading: {
        on: {
          ENDED: [
            { guard: endedAs('succeeded'), target: 'upgraded' },
            { guard: 'isConflict', target: 'yielded', actions: 'noteReason' },
            { guard: endedAs('failed'), target: 'failed', actions: 'noteFailure' },
            { guard: endedAs('cancelled'), target: 'yielded', actions: 'noteReason' },
          ],
        },
      },
      upgraded: { entry: announce('upgraded') },
      failed: { entry: announce('failed') },
      yielded: {
        description: 'The owning team aborted the operation, started another, or changed its files in Git.',
        entry: announce('yielded'),
      },
      returning: {
        on: {
          ENDED: [
            { guard: endedAs('succeeded'), target: 'returned' },
            { guard: 'isOwn', target: 'stranded', actions: 'noteReason' },
          ],
        },
      },
      returned: { entry: announce('returned') },
      stranded: { entry: announce('stranded') },
    },
  },
  guards: {
    hasNoOrder: ({ job }) => job === null,
    isOwn,
    isConflict: (context, event: Ended) => isOwn(context, event) && event.isConflict,
    endedAs: (context, event: Ended, { outcome }: Pick<Ended, 'outcome'>) =>
      isOwn(context, event) && event.outcome === outcome,
  },
  updates: {
    noteJob: (_, { job }: { readonly job: string }) => ({ job, reason: null }),
    noteReason: (_, { reason }: Pick<Ended, 'reason'>) => ({ reason: shortened(reason) }),
    noteFailure: ({ job }, { reason }: Ended) => ({
      failure: { reason: shortened(reason) ?? '', job: job ?? '' },
    }),
  },
  instructions: {
    announce: ({ path, offer, to, job, failure, reason }, _, { what }: { readonly what: string }) =>
      emit(`turn.${what}`, {
        path,
        offer,
        version: to.version,
        job,
        reason: what === 'failed' ? (failure?.reason ?? null) : reason,
      }),
  },
})

function isOwn({ job }: TurnContext, { jobs }: Ended): boolean {
  return job !== null && jobs.includes(job)
}

function shortened(reason: string | null): string | null {
  return reason?.slice(0, REASON_LENGTH_MAX).toWellFormed() ?? null
}
