import type { JobInput } from '../../../actors/job/context.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { DocumentChange } from './documents.ts'
import type { Idempotency } from './idempotency.ts'

/**
 * One path's new version, as the dispatcher prepared it. `base` is the head it was made from; 0: there was
 * none.
 */
export interface SetChange {
  readonly path: string
  readonly base: number
  /** Null deletes the path. */
  readonly declare: {
    readonly digest: string
    readonly versions: string
    readonly keys: number
    readonly sizeBytes: number
    readonly labels: Readonly<Record<string, string>>
  } | null
}

/** The action of a declaration that brings back what a path had before. */
export const ROLLBACK_ACTION = 'config.rollback'

/** The action of a declaration that seals values anew, and changes none. */
export const SEAL_ACTION = 'config.seal'

export interface DeclareBody {
  readonly job: JobInput
  readonly sets: readonly SetChange[]
  readonly groups: readonly {
    readonly name: string
    readonly sets: readonly string[]
    readonly policy: string
    readonly labels: Readonly<Record<string, string>>
    readonly absentAfter?: string
    readonly processes?: readonly string[]
  }[]
  readonly policies: readonly {
    readonly name: string
    readonly uses: string
    readonly with: Readonly<Record<string, CborValue>>
    readonly machine?: CborValue
    readonly unverified?: string
    readonly bounded?: string
    readonly digest: string
  }[]
  /** Plain documents of any kind; left out where there are none, as in journals from before there were any. */
  readonly documents?: readonly DocumentChange[]
  /** Groups whose quarantines an admin's retry lifts. */
  readonly retry: readonly string[]
  readonly idempotency: Idempotency | null
  readonly action: string
  /**
   * Refuse to delete a path that a group lists, and a namespace that alone holds somewhere. Left out where somebody
   * insists, as in journals from before.
   */
  readonly onlyUnused?: true
  /** Take back what is under way in the groups of the job. Left out where it waits for its turn. */
  readonly supersede?: true
  /** The request that this publishes, and why. `force`: why its admin does not wait for approvals. */
  readonly request?: { readonly id: string; readonly reason?: string; readonly force?: string }
}
