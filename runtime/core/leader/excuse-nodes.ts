// Decides which of the nodes that were broken before the offer a rollout does not wait for.

import type { Cohort } from '../../../actors/domain/cohort.ts'
import type { Excuse } from '../../../actors/domain/node-condition.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import { isExcused, wasBroken } from '../../../actors/rollout/judged-status.ts'
import { isTracked, type TrackedRollout } from '../../../actors/rollout/track-places.ts'
import type { Fleet } from './refill-places.ts'

type Nodes = Fleet['nodes']

/** If more than a third of a pool is broken, the rest is too little evidence. No node of that pool is excused then. */
export function excuseNodes(
  rollout: RolloutContext,
  fleet: Fleet,
): { readonly excused: readonly Excuse[]; readonly hasUnexcused: boolean } {
  const online = fleet.nodes.filter(({ told }) => !told.offline)
  const broken = new Set(isTracked(rollout) ? online.filter(one => isExcusable(rollout, one)) : [])
  const { cohort } = rollout
  if (broken.size === 0 || cohort === undefined) return { excused: [], hasUnexcused: false }
  const unexcused = new Set(
    poolsOf(cohort, online, fleet).flatMap(pool => {
      const own = pool.filter(one => broken.has(one))
      // The reboot of a healthy node shrinks the pool. That does not end the excuses of a running wave.
      const areKept = cohort.counts !== null && own.every(({ node, told }) => isExcused(rollout, node, told))
      return areKept || 3 * own.length <= pool.length ? [] : own
    }),
  )
  const excused = [...broken]
    .filter(one => !unexcused.has(one))
    .flatMap(({ node, told }) =>
      (told.condition?.faults ?? []).slice(0, 1).map(({ since: _, ...fault }) => ({ node, ...fault })),
    )
    .sort((one, other) => (one.node < other.node ? -1 : 1))
  return { excused, hasUnexcused: unexcused.size > 0 }
}

/** A node that holds a lost or vacated place must prove the candidate, unless it cannot even store it. */
function isExcusable(rollout: TrackedRollout, { node, told }: Nodes[number]): boolean {
  if (!wasBroken(rollout, told)) return false
  const place = rollout.roster.places.find(one => one.node === node)
  if (place === undefined || place.state === 'replaced' || isExcused(rollout, node, told)) return true
  return place.taken !== undefined && told.condition?.faults?.[0]?.cause === 'unwritable'
}

/** Returns the affected nodes, and those of each `where`. Nodes without a process must not dilute a pool. */
function poolsOf({ to, list }: Cohort, online: Nodes, fleet: Fleet): readonly Nodes[] {
  const affected = online.filter(({ node }) => fleet.isAffected?.(node) === true)
  const matched = (list?.waves ?? [to]).flatMap(wave => {
    if (typeof wave !== 'object' || !('where' in wave)) return []
    const labels = Object.entries(wave.where)
    return [
      online.filter(({ node }) => labels.every(([label, value]) => fleet.labelsOf(node)[label] === value)),
    ]
  })
  return [affected.length > 0 ? affected : online, ...matched].flatMap(pool => [
    pool,
    pool.filter(({ told }) => told.condition?.services.length !== 0),
  ])
}
