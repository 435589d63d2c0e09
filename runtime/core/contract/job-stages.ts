import type { GroupOutcome, JobView } from './job-views.ts'

/** Returns a job's groups in rollout order. Each stage holds the groups that can roll out together. */
export function stagesOf({
  groups,
  plan,
}: Pick<JobView, 'groups' | 'plan'>): readonly (readonly GroupOutcome[])[] {
  const upstream = new Map(plan.steps.map(({ target, after }) => [target, after?.groups ?? []]))
  const depths = new Map<string, number>()
  const depthOf = (group: string): number => {
    const before = upstream.get(`group/${group}`)
    if (before === undefined) return -1
    const depth = depths.get(group) ?? Math.max(0, ...before.map(one => depthOf(one) + 1))
    depths.set(group, depth)
    return depth
  }
  const stages: GroupOutcome[][] = []
  for (const one of groups) (stages[Math.max(0, depthOf(one.group))] ??= []).push(one)
  return stages.filter(stage => stage.length > 0)
}

/** A list that is cut off keeps the lowest ranks. An aborted group is often only the result of another's failure. */
export function relevanceRank({ outcome, progress }: GroupOutcome): number {
  if (outcome === 'failed' || outcome === 'rolled-back' || progress?.needsPerson) return 0
  if (progress !== undefined) return progress.nodes === undefined ? 2 : 1
  return 3 + ['aborted', 'pending', 'committed', 'unchanged'].indexOf(outcome)
}

/** Whether a job's reason only repeats those of its groups. */
export function isExplainedByGroups({ state, groups, supersededBy, deployments }: JobView): boolean {
  if (state === 'queued' || supersededBy !== undefined || deployments !== undefined) return false
  return groups.some(
    ({ progress, reason }) => (state === 'failed' ? reason : progress?.waitsFor) !== undefined,
  )
}
