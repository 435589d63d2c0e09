import { type StackContext, totalOf } from '../../../../actors/stack/context.ts'
import { isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { type LookResult, recordLook } from './record-look.ts'

export interface DriftChecker {
  readonly leader: Leader
  look(stack: StackContext): Promise<LookResult>
}

/**
 * Runs the drift check before an automatic change, because that change would also revert manual edits. Returns whether
 * the change may go ahead. It may not after drift, and it may not yet if no runner answered.
 *
 * A failed check does not block the change, which may be the fix. The deployment and the next plan show the failure.
 */
export async function checkDriftFirst({ leader, look }: DriftChecker, stack: StackContext): Promise<boolean> {
  const result = await look(stack).catch((thrown: unknown): LookResult => {
    if (!isKonorError(thrown) || thrown.spec.retryable) throw thrown
    return { is: 'failed', diagnostics: [{ summary: thrown.message }] }
  })
  if (typeof result === 'string') return false
  const isDrifted = result.is === 'planned' && totalOf(result.counts) > 0
  if (isDrifted || result.is !== 'planned' || stack.unlooked) await recordLook(leader, stack, result)
  return !isDrifted
}
