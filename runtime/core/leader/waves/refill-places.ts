// Decides which nodes take the open places of a wave.

import { type Cohort, isOffered } from '../../../../actors/domain/cohort.ts'
import type { CountedNode } from '../../../../actors/domain/counts.ts'
import { includesSorted } from '../../../../actors/domain/lower-bound.ts'
import {
  isOpen,
  LOST_REFILLS_MAX,
  nameOf,
  type Place,
  type RefillKind,
} from '../../../../actors/domain/places.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { occupied, type TrackedRollout } from '../../../../actors/rollout/track-places.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import { type EligibleNode, orderOf } from '../../../../policies/kit/choose-nodes.ts'

/** A group's nodes. The functions also answer for nodes that have left it. */
export interface Fleet extends Pick<GroupContext, 'lostWaves'> {
  /** The nodes that the group counts, each with the status last sent to it. The rollout receives all later changes. */
  readonly nodes: readonly Pick<
    SubscriptionContext,
    'node' | 'told' | 'joinedSeq' | 'emptiedSeq' | 'occupiedSeq'
  >[]
  /** The nodes that the group no longer waits for, because they have been offline for too long. */
  readonly absent?: readonly string[]
  /** The candidates that ended without a commit since the last committed change. */
  readonly undone?: readonly { readonly revision: number; readonly isReplaced: boolean }[]
  readonly isFrozen?: boolean
  labelsOf(node: string): Readonly<Record<string, string>>
  /** In a group with overrides, whether the candidate changes the node's values. */
  isAffected?(node: string): boolean
  isSuspect?(node: string): boolean
}

export interface WaveNode extends EligibleNode {
  /** The status as the wave judges it. `offline` also follows it for a member. */
  readonly status: CountedNode
  /** The status as the node reported it. */
  readonly reported: CountedNode
  /** The node joined the group after the rollout began. */
  readonly isNew: boolean
  /** It had no process when the rollout began, and has got one since, as when a pod moves to another host. */
  readonly isNewlyOccupied: boolean
}

/** Returns the places that change. A place that a node takes appears under both names. */
export function refillPlaces(
  rollout: TrackedRollout,
  nodes: readonly WaveNode[],
  fleet: Fleet,
): readonly Place[] {
  const { cohort, roster } = rollout
  const present = new Map(nodes.map(one => [one.name, one]))
  const spare = new Set(roster.places.some(isOpen) ? spareNodes(rollout, nodes) : [])
  const unmet = new Set<string>()
  const takeSpare = (needs: Needs): WaveNode | undefined => {
    const key = JSON.stringify(needs)
    for (const node of unmet.has(key) ? [] : spare)
      if (fits(node, needs, cohort) && spare.delete(node)) return node
    // Many places have the same needs, and a failed search reads every spare node.
    unmet.add(key)
    return undefined
  }
  const mayStayVacant = !isWaveUntested(rollout, nodes)
  // A value that stops its process after the bake would otherwise double the wave.
  let lateRefills =
    Math.max(1, Math.floor(cohort.wanted / 3)) -
    roster.places.filter(one => one.state === 'replaced' && one.exit === 'late').length
  return roster.places.toSorted(byUrgency).flatMap(recorded => {
    const own = present.get(recorded.node)
    const found = own?.isExcused === true ? handedBack(recorded) : recorded
    if (!isOpen(found)) {
      const next = recorded.state === 'joining' && own ? occupied(rollout, recorded, own.status) : recorded
      return next === recorded ? [] : next
    }
    // Only an offline agent may be restarting. An online one has already waited for its process.
    const isVacant = found.state === 'left' && own?.reported.offline !== true
    const place: Place = isVacant ? { ...found, state: 'vacant' } : found
    const successor = mayRefill(rollout, place)
      ? takeSpare({
          ...needsOf(place, cohort, fleet),
          ...(place.exit === 'late' && lateRefills <= 0 && { isNew: true }),
        })
      : undefined
    if (successor === undefined)
      return found !== recorded || (isVacant && (mayStayVacant || place.isBaked)) ? place : []
    if (place.exit === 'late') lateRefills--
    const taken = {
      seq: cohort.askedSeq ?? 0,
      isHeld: rollout.paused || fleet.isFrozen === true,
      from: place,
    }
    const next = {
      ...place,
      ...(!isOffered(cohort, successor.name) && { taken }),
      node: successor.name,
      predecessor: place.node,
      isBaked: false,
      refills: refillsAfter(place, successor),
    }
    return [{ ...place, state: 'replaced' }, occupied(rollout, next, successor.status)]
  })
}

/** A successor that could not store the candidate uses up no refill. */
function handedBack(place: Place): Place {
  const from = place.state === 'joining' ? place.taken?.from : undefined
  return from === undefined
    ? place
    : {
        ...from,
        node: place.node,
        predecessor: place.predecessor ?? from.node,
        state: from.state === 'lost' ? 'lost' : 'vacant',
      }
}

/** Returns whether every node that this wave added is gone, although a later wave has processes to harm. */
function isWaveUntested({ cohort, roster: { passed } }: TrackedRollout, nodes: readonly WaveNode[]): boolean {
  const ahead = nodes.filter(
    ({ name, offline, isExcused, isIdle }) =>
      !offline && !isExcused && !isIdle && passed !== null && !includesSorted(passed, name),
  )
  return (
    ahead.some(({ programs }) => programs === 'running') && !ahead.some(({ name }) => isOffered(cohort, name))
  )
}

/** Lost places come first, because fewer nodes may take them. */
function byUrgency(one: Place, other: Place): number {
  const rankOf = ({ state, isBaked }: Place): number => (isBaked ? 2 : state === 'lost' ? 0 : 1)
  return rankOf(one) - rankOf(other)
}

/**
 * Returns the nodes that can take a place, best first. A new node may already be a member, because a deploy can start
 * it before it stops the old one. New nodes rank before old ones, which the same deploy is about to stop.
 */
function spareNodes({ cohort, roster }: TrackedRollout, nodes: readonly WaveNode[]): readonly WaveNode[] {
  const placed = new Set(roster.places.map(({ node }) => node))
  const rankOf = ({ status, isNew, isNewlyOccupied }: WaveNode): number =>
    (status.programs === 'running' ? 0 : 3) + (isNew ? 0 : isNewlyOccupied ? 1 : 2)
  return orderOf(cohort.salt)(
    nodes.filter(({ name, offline, isExcused }) => !offline && !isExcused && !placed.has(name)),
  ).sort((one, other) => rankOf(one) - rankOf(other))
}

function mayRefill({ cohort, roster }: TrackedRollout, { state, isBaked, refills }: Place): boolean {
  // The last wave already includes every node. A new one is kept for a place that needs it.
  if (isBaked) return cohort.members !== null || roster.losses.status === 'lost'
  return state !== 'lost' || refills.filter(kind => kind === 'lost').length < LOST_REFILLS_MAX
}

/** A successor must test what its predecessor did. */
interface Needs {
  readonly isNew: boolean
  readonly hasProcess: boolean
  readonly processes: readonly string[] | undefined
  readonly isAffected: boolean
  /** The predecessor's values of the labels that the wave names. */
  readonly labels: readonly (readonly [string, string | undefined])[]
}

function needsOf(place: Place, { to, plan }: Cohort, fleet: Fleet): Needs {
  const node = nameOf(place)
  const named =
    typeof to !== 'object'
      ? []
      : 'where' in to
        ? Object.keys(to.where)
        : 'perLabel' in to
          ? [to.perLabel]
          : []
  return {
    // An old node that took the place of an earlier repetition would change together with the current one.
    isNew: place.state !== 'vacant' || (place.isBaked && plan?.kind === 'repeated'),
    hasProcess: place.needsProcess,
    processes: place.processes,
    isAffected: fleet.isAffected?.(node) === true,
    labels: named.map(label => [label, fleet.labelsOf(node)[label]]),
  }
}

/** The missing process of a new node is still starting, or needs the candidate to start. */
function fits(
  node: WaveNode,
  { isNew, hasProcess, processes, isAffected, labels }: Needs,
  cohort: Cohort,
): boolean {
  const { programs = 'none', condition } = node.status
  const isOld = !node.isNew && !(processes !== undefined && node.isNewlyOccupied)
  if (isOld && (isNew || programs === 'missing' || isOffered(cohort, node.name))) return false
  if (processes?.some(process => !condition?.services.includes(process))) return false
  if ((hasProcess && programs === 'none') || (isAffected && node.isAffected !== true)) return false
  // A pod may move to another zone. Only a `where` forbids the change there.
  const hasMoved =
    processes !== undefined && !isOld && typeof cohort.to === 'object' && 'perLabel' in cohort.to
  return hasMoved || labels.every(([label, value]) => node.labels()[label] === value)
}

/** A finished bake renews the place. Old nodes take it only once, or a slow eviction would reach them all in turn. */
function refillsAfter({ state, isBaked, refills }: Place, { isNew }: WaveNode): readonly RefillKind[] {
  if (isBaked) return isNew && !refills.includes('baked') ? [] : ['baked']
  if (state === 'lost') return [...refills, 'lost']
  return refills.includes('vacant') ? refills : [...refills, 'vacant']
}
