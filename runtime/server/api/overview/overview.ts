import type { OverviewView } from '../../../core/contract/overview-views.ts'
import { FINDING_GROUPS_MAX } from '../../../core/contract/preview-warnings.ts'
import type { StateReads, Pause } from '../../../core/contract/reads.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { describeGroups, groupCase } from './group-cases.ts'
import { isInProgress } from '../../../core/contract/group-status.ts'
import { jobsInProgress } from './jobs-in-progress.ts'

/** Maximum jobs, groups and deployments listed individually. */
const IN_PROGRESS_MAX = 6
const UNREACHABLE_MAX = 5

/**
 * Returns what is in progress, and counts of the rest. A group that needs attention is not steady, and counts as
 * moving only if another change is pending.
 */
export async function buildOverview(reads: StateReads, pause?: Pause): Promise<OverviewView> {
  const described = await describeGroups(reads, pause, group => ({
    group,
    isReported: groupCase(reads, group) !== undefined,
    isAtRisk: reads.isAtRisk(group.name),
  }))
  await pause?.()
  const all = described.map(({ group }) => group)
  const unreported = new Set(described.filter(({ isReported }) => !isReported).map(({ group }) => group))
  const moving = all
    .filter(group =>
      group.statuses?.some(one =>
        one.subject === 'pending' ? isInProgress(one) : one.subject === 'rollout' && unreported.has(group),
      ),
    )
    .sort((one, other) => Number(one.rollout === undefined) - Number(other.rollout === undefined))
  const jobs = jobsInProgress(reads, all)
  await pause?.()
  const nodes = reads.nodeBriefs()
  const counts = { alive: 0, suspect: 0, offline: 0, left: 0 }
  for (const { liveness } of nodes) counts[liveness]++
  const unreachable = nodes
    .filter(({ liveness }) => liveness === 'offline' || liveness === 'suspect')
    .sort((one, other) => other.sinceMs - one.sinceMs)
    .slice(0, UNREACHABLE_MAX)
    .map(({ name, liveness, sinceMs }) => ({ name, liveness, since: isoTime(sinceMs) }))
  const { next: _, ...deployments } = await reads.deployments(
    { limit: IN_PROGRESS_MAX },
    { state: ['changing', 'deleting'] },
  )
  const atRisk = described.filter(({ isAtRisk }) => isAtRisk).map(({ group }) => group.name)
  return {
    groups: {
      all: all.length,
      steady: [...unreported].filter(({ statuses }) => statuses?.[0]?.phase === 'steady').length,
      moving: moving.length,
      items: moving.slice(0, IN_PROGRESS_MAX),
      atRisk: { count: atRisk.length, names: atRisk.slice(0, FINDING_GROUPS_MAX) },
    },
    jobs: { ...jobs, items: jobs.items.slice(0, IN_PROGRESS_MAX) },
    deployments,
    nodes: { counts, away: unreachable },
  }
}
