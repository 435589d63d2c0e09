import { type DeploymentContext, totalChanges } from '../../../../actors/deployment/context.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { isOutputDrift } from '../output-drift.ts'
import { type DriftCheckResult, recordDriftCheck } from './record-drift-check.ts'

export interface DriftChecker {
  readonly leader: Leader
  checkDrift(stack: DeploymentContext): Promise<DriftCheckResult>
}

/**
 * Runs a drift check before an automatic change, which would also revert manual edits. Returns whether the change may
 * proceed. Returns false if a resource has drifted, or if no runner has responded yet. Changed outputs alone need no
 * record, because the change delivers them.
 *
 * A failed check does not block the change, which may be the fix. The deployment and the next plan show the failure.
 */
export async function checkDriftFirst(
  { leader, checkDrift }: DriftChecker,
  stack: DeploymentContext,
): Promise<boolean> {
  const result = await checkDrift(stack).catch((thrown: unknown): DriftCheckResult => {
    if (!isKonorError(thrown) || thrown.spec.retryable) throw thrown
    return { is: 'failed', diagnostics: [{ summary: thrown.message }] }
  })
  if (typeof result === 'string') return false
  const isDrifted =
    result.is === 'planned' && totalChanges(result.counts) > 0 && !isOutputDrift(stack, result.changes)
  if (isDrifted || result.is !== 'planned' || stack.unlooked) await recordDriftCheck(leader, stack, result)
  return !isDrifted
}
