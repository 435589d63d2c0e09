// Decides which of the nodes that were broken before the offer a rollout does not wait for.

import type { Cohort, WaveSize } from '../../../../actors/domain/cohort.ts'
import type { Excuse } from '../../../../actors/domain/node-condition.ts'
import type { Roster } from '../../../../actors/rollout/context.ts'
import {
  type Excuses,
  excuseWithStatus,
  isExcused,
  wasBroken,
} from '../../../../actors/rollout/judged-status.ts'
import type { Fleet } from './refill-places.ts'

type Nodes = Fleet['nodes']

interface Rollout extends Excuses {
  readonly cohort: Pick<Cohort, 'to' | 'list' | 'counts'>
  readonly roster: Pick<Roster, 'places'>
}

/** Nodes that test a candidate for each other. */
interface Pool {
  readonly has: (node: string) => boolean
  readonly isByLabels: boolean
}

/** If more than a third of a pool is broken, the rest is too little evidence. No node of that pool is excused then. */
export function excuseNodes(
  rollout: Rollout,
  fleet: Fleet,
): { readonly excused: readonly Excuse[]; readonly hasUnexcused: boolean } {
  const online = fleet.nodes.filter(({ told }) => !told.offline)
  const broken = new Set(online.filter(one => isExcusable(rollout, one)))
  const { to, list, counts } = rollout.cohort
  const tooMany = (pool: Nodes, isNew: boolean): Nodes => {
    const own = pool.filter(one => broken.has(one))
    // The reboot of a healthy node shrinks a pool. That ends no excuse.
    const areKept = !isNew && own.every(({ node, told }) => isExcused(rollout, node, told))
    return areKept || 3 * own.length <= pool.length ? [] : own
  }
  const unexcused = new Set([
    ...(broken.size === 0 ? [] : poolsOf(list?.waves ?? [to], fleet)).flatMap(({ has, isByLabels }) => {
      const pool = online.filter(({ node }) => has(node))
      // Nodes without a process must not dilute a pool.
      const serving = pool.filter(({ told }) => told.condition?.services.length !== 0)
      return [pool, serving].flatMap(some => tooMany(some, isByLabels && counts === null))
    }),
    ...harmedProcesses(broken, fleet).flatMap(process =>
      tooMany(
        online.filter(({ told }) => told.condition?.services.includes(process)),
        false,
      ),
    ),
  ])
  const offline = new Set([
    ...(fleet.absent ?? []),
    ...fleet.nodes.flatMap(({ node, told }) => (told.offline ? node : [])),
  ])
  const excused = [
    ...(rollout.excused ?? []).filter(({ node }) => offline.has(node)),
    ...[...broken].flatMap(one => (unexcused.has(one) ? [] : excuseOf(rollout, one))),
  ]
  return {
    excused: excused.sort((one, other) => (one.node < other.node ? -1 : 1)),
    hasUnexcused: unexcused.size > 0,
  }
}

function excuseOf(rollout: Rollout, { node, told }: Nodes[number]): readonly Excuse[] {
  const [first] = told.condition?.faults ?? []
  return first === undefined ? [] : [excuseWithStatus(rollout, { node, ...first }, told)]
}

/** A retry or a takeover may deliver the value that broke a process. Other nodes must then test that same process. */
function harmedProcesses(broken: ReadonlySet<Nodes[number]>, { undone = [] }: Fleet): readonly string[] {
  const faults = [...broken].flatMap(({ told }) => told.condition?.faults ?? [])
  const recent = faults.filter(({ since }) => undone.some(({ revision }) => revision === since))
  return [...new Set(recent.flatMap(({ process }) => process ?? []))]
}

/** A node that holds a lost or vacated place must prove the candidate, unless it cannot even store it. */
function isExcusable(rollout: Rollout, { node, told }: Nodes[number]): boolean {
  if (!wasBroken(rollout, told)) return false
  const place = rollout.roster.places.find(one => one.node === node)
  if (place === undefined || place.state === 'replaced' || isExcused(rollout, node, told)) return true
  return place.taken !== undefined && told.condition?.faults?.[0]?.cause === 'unwritable'
}

/** Returns the nodes whose values the candidate changes, and those of each `where`. */
export function poolsOf(waves: readonly WaveSize[], fleet: Fleet): readonly Pool[] {
  const affected = new Set(fleet.nodes.flatMap(({ node }) => (fleet.isAffected?.(node) ? node : [])))
  const matched = waves.flatMap((wave): Pool | [] => {
    if (typeof wave !== 'object' || !('where' in wave)) return []
    const labels = Object.entries(wave.where)
    return {
      has: node => labels.every(([label, value]) => fleet.labelsOf(node)[label] === value),
      isByLabels: true,
    }
  })
  return [{ has: node => affected.size === 0 || affected.has(node), isByLabels: false }, ...matched]
}
