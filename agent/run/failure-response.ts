import type { Step } from './old-fault.ts'

/** A failure after the files of a revision were written. */
export interface ApplyFailure {
  /** Undefined if no outage explains the failure. */
  readonly step: Step | undefined
  /** Whether that step also failed with the earlier values. Undefined if only a return to them can show that. */
  readonly failedBefore: boolean | undefined
  /** A hook timed out, during a mitigation for a program that was already broken. */
  readonly isHung: boolean
  readonly canRestore: boolean
  /** Whether the process may be running with the revision, or requests are waiting for it. */
  readonly mayBeLoaded: boolean
}

/**
 * - `excuse`: accept the revision despite an old fault.
 * - `reject`: reject it.
 * - `restore`: restore the earlier values, and reject it.
 * - `compare`: restore the earlier values, and reject it unless they fail too.
 */
export type FailureResponse = 'excuse' | 'reject' | 'restore' | 'compare'

export function responseTo({
  step,
  failedBefore,
  isHung,
  canRestore,
  mayBeLoaded,
}: ApplyFailure): FailureResponse {
  const isNewFault = step === undefined || failedBefore === false
  if (isNewFault) return canRestore && mayBeLoaded ? 'restore' : 'reject'
  const isOldFault = failedBefore === true || isHung
  if (isOldFault) return 'excuse'
  // Without earlier values, nothing can show that the mitigation is the cause.
  return canRestore ? 'compare' : 'excuse'
}
