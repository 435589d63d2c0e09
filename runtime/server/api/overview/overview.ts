import type { OverviewView } from '../../../core/contract/overview-views.ts'
import type { StateReads } from '../../../core/contract/reads.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { ALL, groupCase } from './group-cases.ts'

/** Maximum rollouts, and deployments, listed individually. */
const IN_PROGRESS_MAX = 6
const UNREACHABLE_MAX = 5

/**
 * Returns what is in progress, and counts of the rest. A group that needs attention counts as neither moving nor
 * steady.
 */
export async function buildOverview(reads: StateReads): Promise<OverviewView> {
  const all = reads.groups(ALL).items
  const groups = all.filter(group => groupCase(reads, group) === undefined)
  const moving = groups.filter(({ state }) => state !== 'steady')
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
  return {
    groups: {
      all: all.length,
      steady: groups.length - moving.length,
      moving: moving.length,
      items: moving.slice(0, IN_PROGRESS_MAX),
    },
    deployments,
    nodes: { counts, away: unreachable },
  }
}
