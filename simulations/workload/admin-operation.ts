import type { Behaviour } from '../cluster/simulated-process.ts'
import type { BulkDetail } from './bulk.ts'
import type { ContentionDetail } from './contention.ts'
import type { CorrectionDetail } from './corrections.ts'
import type { ReleaseDetail } from './releases.ts'
import type { SoakDetail } from './soak-operations.ts'
import type { OperationResult } from './admins.ts'

/** An admin operation, planned before the run starts. */
export type AdminOperation = {
  readonly id: string
  readonly atMs: number
  readonly retryMode: RetryMode
  /** The admin's name. Defaults to `admin`. */
  readonly by?: string
} & OperationDetail

/** Whether an admin retries with the same idempotency key until a response arrives. */
export type RetryMode = 'retries' | 'once'

/**
 * Makes the admin first poll for a suitable rollout or job. An admin who pauses a rollout resumes it after
 * `pausesForMs`.
 */
export interface TargetSearch {
  readonly pausesForMs: number
}

/** Fractions select among the items that exist at run time, so removing an earlier operation has little effect. */
export type OperationDetail =
  | ContentionDetail
  | BulkDetail
  | CorrectionDetail
  | SoakDetail
  | ReleaseDetail
  | {
      readonly kind: 'change'
      readonly path: string
      readonly value: number
      readonly behave: string
      readonly sizeBytes: number
    }
  | {
      readonly kind: 'apply'
      readonly paths: readonly string[]
      readonly value: number
      /**
       * Rolls back all groups if one fails. `behave` applies to readers of the last path. Without it, groups are
       * independent.
       */
      readonly allOrNothing?: { readonly behave: string }
    }
  | { readonly kind: 'remove-key'; readonly path: string }
  | { readonly kind: 'rollback'; readonly group: string; readonly back: number }
  | {
      readonly kind: 'control'
      readonly group: string
      readonly action: 'pause' | 'resume' | 'promote' | 'abort' | 'retry'
      readonly ignoresRequests?: true
      /** If set, the admin first searches for a target. */
      readonly look?: TargetSearch
    }
  | {
      readonly kind: 'cancel'
      readonly which: number
      readonly mode: 'stop-after-current' | 'abort-and-observe'
      /** If set, the admin first searches for a target. */
      readonly look?: TargetSearch
    }
  | { readonly kind: 'freeze'; readonly forMs: number }
  | { readonly kind: 'drain'; readonly node: string }
  | { readonly kind: 'remove-node'; readonly node: string }
  | { readonly kind: 'join-node'; readonly node: string; readonly groups: readonly string[] }
  | { readonly kind: 'leave'; readonly node: string; readonly forMs: number }
  | { readonly kind: 'revoke-token'; readonly which: number }
  | { readonly kind: 'stop-process'; readonly process: string; readonly forMs: number }
  /** Several admins concurrently do a fresh read of one key and a compare-and-swap with their own value. */
  | { readonly kind: 'race'; readonly key: string; readonly admins: number; readonly gapMs: number }
  /** Sends one request twice with the same idempotency key, then a different request with that key. */
  | { readonly kind: 'twice'; readonly path: string; readonly value: number; readonly gapMs: number }
  /** A node joins with an expired token. */
  | { readonly kind: 'late-token'; readonly node: string; readonly group: string; readonly forMs: number }
  /** Another machine joins under an existing node's name. */
  | { readonly kind: 'join-again'; readonly node: string; readonly group: string }
  /** Removes a node and reinstalls its machine under the same name. */
  | { readonly kind: 'rejoin'; readonly node: string; readonly forMs: number }
  | { readonly kind: 'delete-path'; readonly path: string }
  /** Deletes a group and declares it again. */
  | { readonly kind: 'delete-group'; readonly group: string; readonly forMs: number }
  | { readonly kind: 'retry-job'; readonly which: number; readonly look?: TargetSearch }

export type OperationKind = OperationDetail['kind']

export type OperationOf<Kind extends OperationKind> = Extract<AdminOperation, { readonly kind: Kind }>
/** The kinds that a swarm draws. Contention, bulk, corrections, outages and releases are drawn separately. */
export type DrawnOperationKind = Exclude<
  OperationKind,
  (ContentionDetail | BulkDetail | CorrectionDetail | SoakDetail | ReleaseDetail)['kind']
>

/** All kinds, in the order in which a swarm draws them. Append new kinds at the end. */
export const OPERATION_KINDS = [
  'change',
  'apply',
  'remove-key',
  'rollback',
  'control',
  'cancel',
  'freeze',
  'drain',
  'remove-node',
  'join-node',
  'leave',
  'revoke-token',
  'stop-process',
  'race',
  'twice',
  'late-token',
  'join-again',
  'rejoin',
  'delete-path',
  'delete-group',
  'retry-job',
] as const satisfies readonly DrawnOperationKind[]

/**
 * Behaviours that a value can trigger, as `BEHAVIOUR` for all processes or `BEHAVIOUR:PROCESS` for one. `crash-later`
 * is drawn separately.
 */
export const BEHAVIOURS: readonly Behaviour[] = [
  'accept',
  'reject',
  'refuse-to-prepare',
  'hang',
  'crash',
  'slow',
  'slow-to-prepare',
  'crash-loop',
]

export interface OperationCount {
  readonly done: number
  readonly refused: number
}

/** Counts completed and rejected operations by kind. */
export function countOperations(
  results: readonly OperationResult[],
): ReadonlyMap<OperationKind, OperationCount> {
  const counts = new Map<OperationKind, OperationCount>()
  for (const { operation, refusal } of results) {
    const { done, refused } = counts.get(operation.kind) ?? { done: 0, refused: 0 }
    const isDone = refusal === undefined
    counts.set(operation.kind, { done: done + (isDone ? 1 : 0), refused: refused + (isDone ? 0 : 1) })
  }
  return counts
}
