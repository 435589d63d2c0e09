import { array, narrow, object, ref, type Schema, text } from '../manifest/json-schema.ts'

/** Why one node rejected a revision. */
export type RejectionCode = 'rejected' | 'unacknowledged' | 'secret-unavailable' | 'crash-loop' | 'unhealthy'

/** The codes that built-in policies and actors store as the first word of a reason. */
export const STORED_CODES = [
  'rejected',
  'apply-failure',
  'progress-timeout',
  'stage-timeout',
  'check-failed',
  'inconclusive',
  'requests-unclear',
  'aborted',
  'cancelled',
  'rolled-back',
  'overtaken',
  'sibling-failed',
  'group-deleted',
] as const

export interface NodeCause {
  readonly node: string
  readonly code: RejectionCode
}

/** A reason as data. Code decides on the cause, because the wording of a reason may change. */
export type Cause =
  | { readonly code: 'superseded' | 'interrupted'; readonly job: string }
  | {
      readonly code: (typeof STORED_CODES)[number] | RejectionCode | 'committed-rejected'
      readonly nodes?: readonly NodeCause[]
      readonly check?: string
    }
  | {
      readonly code: 'blocked'
      readonly processes: readonly { readonly node: string; readonly process: string }[]
      readonly lost?: readonly string[]
    }
  | {
      readonly code:
        | 'upstream-failed'
        | 'frozen'
        | 'paused-by-user'
        | 'process-waiting'
        | 'process-warning'
        | 'needs-flag'
    }

export const causeSchema = narrow<Cause>(
  object(
    { code: text('a stable code for the reason. Later versions may add codes') },
    {
      job: text('the job that superseded or interrupted the change'),
      check: text('`requests` if the counted requests caused a `check-failed`'),
      nodes: array(object({ node: text(), code: text('why the node rejected the revision') })),
      processes: array(object({ node: text(), process: text() })),
      lost: array(text('a lost node that the rollout waits for')),
    },
  ),
)

export const cause: Schema<Cause> = ref<Cause>('Cause')

/** Returns the `cause` field of a view. */
export function causeField(found: Cause | undefined): { readonly cause?: Cause } {
  return found === undefined ? {} : { cause: found }
}

/** Returns the nodes whose rejections a cause lists. */
export function rejectingNodes(found: Cause | undefined): readonly NodeCause[] {
  return found !== undefined && 'nodes' in found ? (found.nodes ?? []) : []
}

/** Whether the requests of a wave stopped a rollout. */
export function isCausedByRequests(found: Cause | undefined): boolean {
  return found?.code === 'check-failed' && found.check === 'requests'
}

/** Whether a rollout ran out of time, and no node rejected the change. */
export function isTimeout(found: Cause | undefined): boolean {
  const codes = ['progress-timeout', 'stage-timeout', 'unacknowledged']
  return codes.includes(found?.code ?? '') && rejectingNodes(found).length === 0
}

/** Whether a user caused a rollback, directly or with a later job. */
export function isUserRollback(found: Cause | undefined): boolean {
  return found?.code === 'rolled-back' || found?.code === 'superseded' || found?.code === 'interrupted'
}

/** Whether a rollout waits for lost or silent nodes. A resume continues a wave, and a promotion does not. */
export function hasLostNodes(waitCause: Cause | undefined): boolean {
  return waitCause?.code === 'blocked' && waitCause.lost !== undefined
}
