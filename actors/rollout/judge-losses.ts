// Decides from the places of a wave whether the rollout must wait.

import { budgetOf, NO_COUNTS } from '../domain/counts.ts'
import { isOpen, type LossStatus, nameOf, type Place, type PlaceState } from '../domain/places.ts'
import type { RolloutContext } from './context.ts'
import { isTracked, type TrackedRollout } from './track-places.ts'
import { areDeparturesMinor, policyCounts } from './wave-evidence.ts'

/** Returns the rollout with its `losses` up to date. A wait never ends while a selection is pending. */
export function withLosses(context: TrackedRollout): TrackedRollout {
  const { roster, cohort } = context
  const tally = tallyOf(roster.places)
  const found = statusOf(context, tally)
  const status = found === 'clear' && cohort.askedSeq !== null ? roster.losses.status : found
  const losses = {
    status,
    lost: tally.lost,
    left: tally.left,
    ...(roster.losses.lateExits && { lateExits: roster.losses.lateExits }),
    ...(areDeparturesMinor(cohort.evidence) && { isMinor: true as const }),
  }
  const isReleased = status === 'clear' && cohort.withheld !== undefined
  return {
    ...context,
    roster: { ...roster, losses },
    cohort: isReleased ? { ...cohort, withheld: undefined } : cohort,
  }
}

/** The number of unbaked places in each state, of nodes that died after their bake, and of joining successors. */
type Tally = Record<PlaceState | 'late' | 'successors', number>

function tallyOf(places: readonly Place[]): Tally {
  const tally = { left: 0, vacant: 0, lost: 0, joining: 0, filled: 0, replaced: 0, late: 0, successors: 0 }
  for (const { state, isBaked, refills } of places) {
    if (!isBaked) tally[state]++
    else if (state === 'lost') tally.late++
    if (state === 'joining' && refills.length > 0) tally.successors++
  }
  return tally
}

function statusOf(context: TrackedRollout, { lost, left, joining, late, successors }: Tally): LossStatus {
  const { roster, counts, policy, offeredAtMs } = context
  const { places } = roster
  if (roster.awaited !== undefined) return roster.awaitsAffected ? 'offline' : 'held'
  const offered = policyCounts(context).members?.counts
  // A policy that has taken over has no wave until its own first offer.
  if (places.length === 0 || offered === undefined || offeredAtMs === undefined) return 'clear'
  const budget = budgetOf(offered, policy?.options.failureBudget ?? 0)
  const tolerated = Math.max(0, budget - (offered.rejected - offered.rejectedOffline))
  const expected = joining + left
  const online = countWitnesses(context)
  if (lost > tolerated || roster.isDepleted) return 'lost'
  if (expected > 0 && (lost + expected > tolerated || online <= joining)) return 'refilling'
  if (successors > 0 && !roster.hasBaked) return 'refilling'
  const needsBake = (roster.hasLost || roster.followsLoss === true) && !roster.hasBaked
  if (online === 0 && (lost > 0 || needsBake)) return 'lost'
  // A death after the bake is no evidence against the candidate, unless most of the updated nodes die.
  return counts.nodes > 0 && late > online ? 'lost' : 'clear'
}

/** Counts the online members. If a node with a process is missing, only members with a process count. */
function countWitnesses(context: TrackedRollout): number {
  const { roster, cohort } = context
  const { members } = policyCounts(context)
  const needsProcess = roster.places.some(place => place.needsProcess && isOpen(place))
  const { nodes, offline } = (needsProcess ? members?.programs : members?.counts) ?? NO_COUNTS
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
  const named = awaited?.map(node => ({ node })) ?? places.filter(isAwaited)
  return [...new Set(named.map(nameOf))].sort()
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
  const gone = roster.places.filter(one => !one.isBaked && (isOpen(one) || one.state === 'replaced'))
  const budget = budgetOf(cohort.counts ?? NO_COUNTS, context.policy?.options.failureBudget ?? 0)
  const isWaveLost = gone.length > budget || gone.length >= Math.max(1, cohort.wanted)
  // A successor that has not finished a bake does not make up for a loss.
  if (roster.losses.status === 'lost' || (roster.hasLost && !roster.hasBaked && isWaveLost))
    return gone.map(({ node }) => node).sort()
  const excused = new Set(gone.flatMap(({ node, state }) => (state === 'left' ? [] : node)))
  const members = cohort.members?.filter(node => !excused.has(node))
  return members?.length === 0 ? undefined : (members ?? [])
}

/** Maximum number of nodes that a text names. The rest are counted. */
export const NAMED_MAX = 3

/** Names nodes in a sentence. Rollback reasons store the result, so its wording must not change. */
export function nodesText(nodes: readonly string[]): string {
  const more = nodes.length > NAMED_MAX ? ` and ${nodes.length - NAMED_MAX} more` : ''
  return `${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.slice(0, NAMED_MAX).join(', ')}${more}`.trimEnd()
}
