// Decides from the places of a wave whether the rollout must wait.

import { budgetOf, NO_COUNTS } from '../domain/counts.ts'
import { isOpen, type LossStatus, type Place, type PlaceState } from '../domain/places.ts'
import type { RolloutContext } from './context.ts'
import { isTracked, type TrackedRollout } from './track-places.ts'

/** Returns the rollout with its `losses` up to date. A wait never ends while a selection is pending. */
export function withLosses(context: TrackedRollout): TrackedRollout {
  const { roster, cohort } = context
  const found = statusOf(context)
  const status = found === 'clear' && cohort.askedSeq !== null ? roster.losses.status : found
  const losses = { status, lost: count(roster.places, 'lost'), left: count(roster.places, 'left') }
  const isReleased = status === 'clear' && cohort.withheld !== undefined
  return {
    ...context,
    roster: { ...roster, losses },
    cohort: isReleased ? { ...cohort, withheld: undefined } : cohort,
  }
}

function count(places: readonly Place[], state: PlaceState, isBaked = false): number {
  return places.reduce((sum, one) => sum + Number(one.state === state && one.isBaked === isBaked), 0)
}

function statusOf(context: TrackedRollout): LossStatus {
  const { roster, cohort, counts, policy, offeredAtMs } = context
  const { places } = roster
  if (roster.awaited !== undefined) return 'held'
  const offered = cohort.members === null ? counts : cohort.counts
  // A policy that has taken over has no wave until its own first offer.
  if (places.length === 0 || offered === null || offeredAtMs === undefined) return 'clear'
  const budget = budgetOf(offered, policy?.options['failureBudget'] ?? 0)
  const tolerated = Math.max(0, budget - (offered.rejected - offered.rejectedOffline))
  const [lost, joining] = [count(places, 'lost'), count(places, 'joining')]
  const expected = joining + count(places, 'left')
  const online = countWitnesses(context)
  if (lost > tolerated) return 'lost'
  if (expected > 0 && (lost + expected > tolerated || online <= joining)) return 'refilling'
  if (online === 0 && (lost > 0 || (roster.hasLost && !roster.hasBaked))) return 'lost'
  // One node that dies after its bake is no evidence against the candidate. Most of the updated nodes are.
  return counts.nodes > 0 && count(places, 'lost', true) > online ? 'lost' : 'clear'
}

/** Counts the online members. If a node with a process is missing, only members with a process count. */
function countWitnesses({ roster, cohort, counts, programs }: TrackedRollout): number {
  const members = cohort.members === null ? { counts, programs } : cohort
  const needsProcess = roster.places.some(place => place.needsProcess && isOpen(place))
  const { nodes, offline } = (needsProcess ? members.programs : members.counts) ?? NO_COUNTS
  return Math.max(0, nodes - offline - (cohort.withheld?.length ?? 0))
}

export function waitsForNodes(context: RolloutContext | undefined): boolean {
  return context !== undefined && isTracked(context) && context.roster.losses.status !== 'clear'
}

/** Returns the nodes that the rollout waits for, sorted. */
export function awaitedNodes(context: RolloutContext): readonly string[] {
  if (!isTracked(context) || context.roster.losses.status === 'clear') return []
  const { awaited, places, losses } = context.roster
  const isAwaited = (place: Place): boolean => {
    if (losses.status === 'refilling') return place.state === 'joining' || place.state === 'left'
    return losses.lost === 0 ? isOpen(place) : place.state === 'lost' && !place.isBaked
  }
  return awaited ?? places.flatMap(place => (isAwaited(place) ? place.node : [])).sort()
}

/**
 * Returns the nodes that a rolled-back first wave lost. If no loss is known, it returns the members, because a later
 * write can end the rollout before central detects their death. The list is empty if the first wave passed, and
 * undefined if the rollout shows neither.
 */
export function exposedNodes(context: RolloutContext): readonly string[] | undefined {
  if (!isTracked(context)) return undefined
  const { roster, cohort } = context
  if (roster.passed?.length !== 0) return []
  if (roster.losses.status === 'lost') return awaitedNodes(context)
  const gone = new Set(
    roster.places.flatMap(one => (isOpen(one) || one.state === 'replaced' ? one.node : [])),
  )
  const members = cohort.members?.filter(node => !gone.has(node))
  return members?.length === 0 ? undefined : (members ?? [])
}
