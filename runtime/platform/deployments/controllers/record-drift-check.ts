import {
  type DeploymentContext,
  type DeploymentEvent,
  totalChanges,
} from '../../../../actors/deployment/context.ts'
import { deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import { diagnosticText } from '../../../../actors/domain/engine-plan.ts'
import { KonorError, isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { orderForDriftCheck } from '../drift-schedule.ts'
import type { Blob } from '../../../journal/journal.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { clipText } from '../../../network/links/clip-text.ts'
import type { TaskResult } from '../../../network/links/runner-protocol.ts'
import { planRecord } from './plan-record.ts'
import { factsInput } from './record-progress.ts'

/** Maximum length of the stored reason for a failed drift check. */
const REASON_LENGTH_MAX = 500
/** Replaces the task ID, so that the same drift produces the same blob every day. */
const DRIFT_CHECK_TASK_ID = 'look'

/** The runner's result, or why there is none. */
export type DriftCheckResult = TaskResult | string

/**
 * Records the result of a drift check on `before`, and returns whether it did. Skips a superseded result, and a
 * failure whose message is already recorded.
 */
export async function recordDriftCheck(
  leader: Leader,
  before: DeploymentContext,
  result: DriftCheckResult,
): Promise<boolean> {
  const { path } = before
  try {
    await leader.submit(({ view }) => {
      const { event, blobs } = driftCheckFact(view, before, result)
      const now = contextAt(view, deploymentStateAddress(path))
      const isKnown = event.type === 'UNLOOKED' && now?.unlooked?.why === event.why
      if (isKnown || isSuperseded(before, now))
        throw new KonorError('KONOR_ENGINE_VERSION_MOVED', `the drift check of ${path} has no new result`)
      return { input: factsInput({ path, task: null, events: [event] }), blobs }
    })
    return true
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_ENGINE_VERSION_MOVED')) return false
    throw thrown
  }
}

/** Returns true if an operation or a diff has changed the deployment since the check started. */
function isSuperseded(before: DeploymentContext, now: DeploymentContext | undefined): boolean {
  if (now === undefined || orderForDriftCheck(now) === null) return true
  return (
    now.born !== before.born ||
    now.tasks !== before.tasks ||
    now.seenAtMs !== before.seenAtMs ||
    now.plan?.digest !== before.plan?.digest
  )
}

function driftCheckFact(
  view: StateView,
  stack: DeploymentContext,
  result: DriftCheckResult,
): { event: DeploymentEvent; blobs: readonly Blob[] } {
  if (typeof result === 'string' || result.is !== 'planned')
    return { event: { type: 'UNLOOKED', why: clipText(failureReason(result), REASON_LENGTH_MAX) }, blobs: [] }
  if (totalChanges(result.counts) === 0)
    return { event: { type: 'LOOKED', plan: null, for: 'watch' }, blobs: [] }
  const { plan, blob } = planRecord(view, stack, DRIFT_CHECK_TASK_ID, result)
  return { event: { type: 'LOOKED', plan, for: 'watch' }, blobs: [blob] }
}

function failureReason(result: DriftCheckResult): string {
  if (typeof result === 'string') return result
  const reported = result.is === 'failed' ? result.diagnostics.map(diagnosticText).join('; ') : ''
  return reported || 'the runner did not return a plan'
}
