// Derives a job's outcomes, plan and failure text.
import { type JobContext, WIDE_PLAN_GROUPS, plannedGroups, type JobPlan, type JobOutcome } from './context.ts'
import { type Stamp, type Instruction, send } from '../domain/instruction.ts'
import { SINCE } from '../domain/fold-version.ts'
import type { StoredText } from '../domain/stored-text.ts'
import { groupAddress } from '../domain/addresses.ts'

export function unfinishedDeployments({ stacks = [], stackOutcomes = [] }: JobContext): readonly string[] {
  const closed = new Set(stackOutcomes.map(({ path }) => path))
  return stacks.filter(path => !closed.has(path))
}

export function allDeploymentsEndedAs(
  { stacks = [], stackOutcomes = [] }: JobContext,
  outcome: string,
): boolean {
  return stackOutcomes.filter(one => one.outcome === outcome).length === stacks.length
}

/**
 * Shrinks a finished job with a wide plan to its group names, because the state retains thousands of jobs. The plan's
 * blob keeps the details.
 */
export function compactWidePlan(context: JobContext, { fold }: Stamp): Partial<JobContext> {
  const { plan } = context
  if (fold < SINCE.wideJobsKeepNames || plan === null || plan.groups.length < WIDE_PLAN_GROUPS) return {}
  return { plan: { ...plan, groups: [], ...(plan.order && { order: [] }) }, planned: plannedGroups(context) }
}

export function withoutGroups(plan: JobPlan, shared: readonly JobOutcome[]): JobPlan {
  const names = new Set(shared.map(({ group }) => group))
  return { ...plan, groups: plan.groups.filter(({ group }) => !names.has(group)) }
}

export function pendingOutcome(group: string): JobOutcome {
  return { group, revision: null, outcome: 'pending', reason: null }
}

export function unchangedGroups(
  groups: readonly string[],
  plan: JobContext['plan'],
  outcomes: readonly JobOutcome[],
): readonly JobOutcome[] {
  const known = new Set([
    ...(plan?.groups ?? []).map(({ group }) => group),
    ...outcomes.map(({ group }) => group),
  ])
  return groups
    .filter(group => !known.has(group))
    .map(group => ({ group, revision: null, outcome: 'unchanged', reason: null }))
}

export function outcomesWithSkipped({ outcomes, skipped = [] }: JobContext): readonly JobOutcome[] {
  return [
    ...outcomes.filter(({ group }) => skipped.every(one => one.group !== group)),
    ...skipped.map(one => ({ ...one, revision: null, outcome: 'aborted' as const })),
  ]
}

export function failureText({ outcomes, pausedNodes = [] }: JobContext, text: StoredText): string {
  const paused = pausedNodes.map(({ group, nodes }) => text.workloadPaused(group, nodes))
  return outcomes
    .filter(({ outcome }) => outcome !== 'committed' && outcome !== 'unchanged')
    .map(
      ({ group, outcome, reason }) =>
        `${group} ${reason === null ? outcome : text.outcomeWithReason(outcome, reason)}`,
    )
    .concat(paused)
    .join(', ')
}

export function rollBackPending(job: string, outcomes: readonly JobOutcome[], reason: string): Instruction[] {
  return outcomes
    .filter(({ outcome }) => outcome === 'pending')
    .map(({ group }) => send(groupAddress(group), { type: 'UNDO', reason, job }))
}
