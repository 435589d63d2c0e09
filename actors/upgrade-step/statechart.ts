import { defineStatechart, type On } from '../domain/statechart.ts'
import { emit } from '../domain/instruction.ts'
import type { OfferPin } from '../domain/offer-pin.ts'
import type { OutputNames } from '../domain/output-type.ts'

/** Reasons are truncated. The job's log has the full text. */
const REASON_LENGTH_MAX = 500

export interface UpgradeStepContext {
  readonly path: string
  readonly offer: string
  /** The upgrade number and the wave. */
  readonly upgrade: number
  readonly wave: number
  readonly from: OfferPin
  readonly to: OfferPin
  /** The job of the latest upgrade or rollback operation. Null if no operation could be started. */
  readonly job: string | null
  /** Why the new version failed on this deployment. Retained during the rollback. */
  readonly failure: { readonly reason: string; readonly job: string } | null
  /** Why the turn was skipped, yielded or stranded. */
  readonly reason: string | null
}

/** Reports that a deployment operation has finished. */
interface OperationEnded {
  readonly jobs: readonly string[]
  readonly outcome: 'succeeded' | 'failed' | 'cancelled'
  readonly reason: string | null
  /** Another writer changed the deployment's files in Git. The version is not at fault. */
  readonly isConflict: boolean
}

const endedAs = (outcome: OperationEnded['outcome']) => ({ type: 'endedAs', params: { outcome } }) as const
const announce = (what: OutputNames['turn']) => ({ type: 'announce', params: { what } }) as const

type UpgradeStepEvent =
  | ({ readonly type: 'ENDED' } & OperationEnded)
  | { readonly type: 'GO_BACK'; readonly job: string }
  | { readonly type: 'STRAND'; readonly reason: string }

declare module '../domain/instruction.ts' {
  interface Events {
    readonly turn: UpgradeStepEvent
  }
  interface Inputs {
    readonly turn: Omit<UpgradeStepContext, 'failure'>
  }
}

/**
 * One deployment's part in an offer upgrade. The actor is created in the record that starts the operation, and
 * receives the outcome in the record that finishes it. A crash therefore cannot repeat an operation or lose a failure.
 */
export const upgradeStepStatechart = defineStatechart<UpgradeStepContext>()({
  kind: 'turn',
  name: 'turn@1',
  initialContext(initial) {
    return { ...initial, reason: truncateReason(initial.reason), failure: null }
  },
  config: {
    initial: 'born',
    on: {
      GO_BACK: { target: '.returning', actions: 'setUndoJob' },
      STRAND: { target: '.stranded', actions: 'setReason' },
    },
    states: {
      born: { always: [{ guard: 'hasNoJob', target: 'skipped' }, { target: 'upgrading' }] },
      skipped: {
        description: 'The new form or a rule rejected the operation. Nothing was changed.',
        entry: announce('skipped'),
      },
      upgrading: {
        on: {
          ENDED: [
            { guard: endedAs('succeeded'), target: 'upgraded' },
            { guard: 'isConflict', target: 'yielded', actions: 'setReason' },
            { guard: endedAs('failed'), target: 'failed', actions: 'recordFailure' },
            { guard: endedAs('cancelled'), target: 'yielded', actions: 'setReason' },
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
            { guard: 'isOwnJob', target: 'stranded', actions: 'setReason' },
          ],
        },
      },
      returned: { entry: announce('returned') },
      stranded: { entry: announce('stranded') },
    },
  },
  guards: {
    hasNoJob: ({ job }) => job === null,
    isOwnJob,
    isConflict: (context, event: OperationEnded) => isOwnJob(context, event) && event.isConflict,
    endedAs: (context, event: OperationEnded, { outcome }: Pick<OperationEnded, 'outcome'>) =>
      isOwnJob(context, event) && event.outcome === outcome,
  },
  updates: {
    setUndoJob: (_, { job }: On<UpgradeStepEvent, 'GO_BACK'>) => ({ job, reason: null }),
    setReason: (_, { reason }: On<UpgradeStepEvent, 'ENDED' | 'STRAND'>) => ({
      reason: truncateReason(reason),
    }),
    recordFailure: ({ job }, { reason }: OperationEnded) => ({
      failure: { reason: truncateReason(reason) ?? '', job: job ?? '' },
    }),
  },
  instructions: {
    announce: (
      { path, offer, to, job, failure, reason },
      _,
      { what }: { readonly what: OutputNames['turn'] },
    ) =>
      emit(`turn.${what}`, {
        path,
        offer,
        version: to.version,
        job,
        reason: what === 'failed' ? (failure?.reason ?? null) : reason,
      }),
  },
})

function isOwnJob({ job }: UpgradeStepContext, { jobs }: OperationEnded): boolean {
  return job !== null && jobs.includes(job)
}

function truncateReason(reason: string | null): string | null {
  return reason?.slice(0, REASON_LENGTH_MAX).toWellFormed() ?? null
}
