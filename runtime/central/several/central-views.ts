import type { CentralView } from '../../control/fleet-views.ts'
import type { HealthCheck } from '../reads/health-view.ts'
import type { CentralsBoard, Standing } from './centrals-board.ts'

/**
 * What people are shown of the centrals. A lag is held against what the leader said last; while nobody leads, against
 * the newest record that anybody has.
 */
export function centralViews(
  standings: readonly Standing[],
  leader: Standing | undefined,
): readonly CentralView[] {
  const newestSeq = leader?.seq ?? Math.max(0, ...standings.map(({ seq }) => seq))
  return standings.map(({ name, role, epoch, seq, url, sinceMs, unable }) => ({
    name,
    role,
    epoch,
    url,
    behind: Math.max(0, newestSeq - seq),
    since: new Date(sinceMs).toISOString(),
    ...(unable === undefined ? {} : { unable }),
  }))
}

/** The epoch that a follower has folded does not tell whether anybody leads now: the board of centrals does. */
export function leaderCheck(board: Pick<CentralsBoard, 'leader' | 'list'>): HealthCheck {
  const leader = board.leader()
  if (leader !== undefined)
    return { name: 'leader', ok: true, detail: `${leader.name} leads, epoch ${leader.epoch}` }
  const standings = board.list()
  const isHopeless = standings.length > 0 && standings.every(({ unable }) => unable !== undefined)
  const outlook = isHopeless
    ? standings.map(({ name, unable }) => `${name} cannot: ${unable}`).join('; ')
    : 'another central takes over within seconds'
  return { name: 'leader', ok: false, detail: `nobody leads now; ${outlook}` }
}
