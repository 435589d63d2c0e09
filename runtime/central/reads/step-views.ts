import { type JobContext, type JobOutcome, outcomeIn, plannedGroups } from '../../../actors/job/context.ts'
import { groupAddress } from '../../../actors/vocabulary/addresses.ts'
import type { JobState, StepView } from '../../control/views.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { haltedGroups } from './halted-groups.ts'

/**
 * The steps of a job: one rollout a group of its plan, in its order. A rollback has no plan of its own: its
 * steps are the groups it puts back. Steps never list nodes.
 */
export function stepViews(view: StateView, job: JobContext, state: JobState): readonly StepView[] {
  const groups = job.kind === 'rollback' ? job.groups : plannedGroups(job)
  const halted = state === 'paused' ? haltedGroups(view, job) : []
  const paused = new Set(halted.filter(({ isPaused }) => isPaused).map(({ group }) => group))
  return groups.map(group => {
    const outcome = outcomeIn(job.outcomes, group)
    const stepState = stateOf(job, state, paused.has(group), outcome)
    const error = errorOf(job, stepState, outcome)
    return {
      id: `rollout-${group}`,
      kind: 'rollout',
      target: groupAddress(group),
      state: stepState,
      attempts: hasBegun(job, outcome) ? 1 : 0,
      ...(error === undefined ? {} : { error }),
    }
  })
}

function stateOf(
  job: JobContext,
  state: JobState,
  isPaused: boolean,
  outcome: JobOutcome | undefined,
): StepView['state'] {
  switch (outcome?.outcome) {
    case 'committed':
    case 'unchanged':
      return 'succeeded'
    case 'rolled-back':
    case 'failed':
      return 'failed'
    case 'aborted':
      return 'cancelled'
    default:
      // It ended before this group had an outcome: nothing more will happen here.
      if (state === 'failed' || state === 'cancelled') return 'cancelled'
      if (!hasBegun(job, outcome)) return 'pending'
      return isPaused ? 'paused' : 'running'
  }
}

/** A rollback begins with its job; any other rollout when its group gave it a revision. */
function hasBegun({ kind }: JobContext, outcome: JobOutcome | undefined): boolean {
  if (outcome === undefined) return false
  return outcome.outcome !== 'pending' || outcome.revision !== null || kind === 'rollback'
}

function errorOf(
  job: JobContext,
  state: StepView['state'],
  outcome: JobOutcome | undefined,
): StepView['error'] | undefined {
  if (outcome === undefined) return job.error ?? undefined
  if (state !== 'failed' && state !== 'cancelled') return undefined
  const what = outcome.outcome === 'pending' ? 'cancelled' : outcome.outcome
  return {
    code: 'KONOR_ENGINE_NOT_COMMITTED',
    message: outcome.reason === null ? what : `${what}: ${outcome.reason}`,
  }
}
