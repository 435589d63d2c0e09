// Records what happens to the places of a wave as nodes leave and return. `choose-cohort.ts` refills them.

import { type Cohort, isOffered } from '../domain/cohort.ts'
import { type CountedNode, phaseFor } from '../domain/counts.ts'
import { SINCE } from '../domain/fold-version.ts'
import { includesSorted } from '../domain/lower-bound.ts'
import { isFirstJoin, isOpen, type Place, retiredName } from '../domain/places.ts'
import type { On } from '../domain/statechart.ts'
import type { Roster, RolloutContext, RolloutEvent } from './context.ts'
import { hasWavePassed, isExcused, judgedStatus } from './judged-status.ts'

type SubscriptionChanged = On<RolloutEvent, 'SUB_CHANGED'>

/** A rollout in waves that follows the rules for lost nodes. */
export type TrackedRollout = RolloutContext & { readonly cohort: Cohort; readonly roster: Roster }

export function isTracked(context: RolloutContext): context is TrackedRollout {
  return context.cohort !== undefined && context.roster !== undefined && !context.committed
}

export function newRoster(startedSeq: number): Roster {
  const losses = { status: 'clear', lost: 0, left: 0 } as const
  return { startedSeq, waveSeq: startedSeq, passed: [], places: [], losses, hasLost: false, hasBaked: false }
}

/** Ends the bake of the current members. The next wave selects nodes for the vacant and the baked places. */
export function withWavePassed({ roster, cohort, counts }: TrackedRollout): Roster {
  // A wave of an empty group proves nothing. Its places keep their refills for the nodes that may still join.
  if (counts.nodes === 0) return roster
  const isKept = (place: Place): boolean => !isOpen(place) || (place.state !== 'vacant' && !place.isBaked)
  return { ...roster, passed: cohort.members, places: roster.places.filter(isKept), hasBaked: true }
}

/** Implements `rollout resume`: any node may take each open place. */
export function withPlacesReleased({ roster }: TrackedRollout): Roster {
  const release = ({ exit: _exit, ...place }: Place): Place => {
    if (place.state === 'joining') return withoutProcess(place)
    return isOpen(place) ? { ...place, state: 'vacant' } : place
  }
  return { ...roster, places: roster.places.map(release), isResumed: true }
}

/** A pod of a StatefulSet joins under the name of a removed one. It is a new node, and inherits no membership. */
export function withoutNamesake(
  context: TrackedRollout,
  { node, before, after, at }: SubscriptionChanged,
): TrackedRollout {
  const { cohort, roster } = context
  if (!isFirstJoin(before, after)) return context
  const without = (names: Cohort['members']): Cohort['members'] =>
    names !== null && includesSorted(names, node) ? names.filter(name => name !== node) : names
  const retired = retiredName(node, at.seq)
  const places = roster.places.map(one => {
    if (one.predecessor === node) return { ...one, predecessor: retired }
    return one.node === node ? { ...one, node: retired } : one
  })
  return {
    ...context,
    cohort: { ...cohort, members: without(cohort.members) },
    roster: { ...roster, places, passed: without(roster.passed) },
  }
}

/** Applies the change of one node. The counts of `context` already include it. */
export function withNodeChange(context: TrackedRollout, event: SubscriptionChanged): TrackedRollout {
  const { cohort, roster } = context
  const { node, before, after, at } = event
  const place = roster.places.find(one => one.node === node)
  const next = isOffered(cohort, node) ? placeAfter(context, place, event) : place
  const places =
    next === place ? roster.places : roster.places.filter(one => one !== place).concat(next ?? [])
  const awaited = places.flatMap(one => (isOpen(one) ? (one.processes ?? []) : []))
  const hasStarted =
    ((before?.programs ?? 'none') === 'none' && (after?.programs ?? 'none') !== 'none') ||
    awaited.some(
      name => after?.condition?.services.includes(name) && !before?.condition?.services.includes(name),
    )
  const hasVacated = (next?.processes ?? place?.processes) !== undefined && next !== place
  const hasMoved = before?.offline !== after?.offline || hasStarted || hasVacated
  // Only a selection clears `isDepleted`.
  const wasDepleted = roster.isDepleted === true && at.fold >= SINCE.depletionEnds
  const mustSelect = (places.some(isOpen) ? hasMoved : wasDepleted) || roster.awaited?.includes(node) === true
  // The last wave includes nodes that join later. Those would be replacements without a limit.
  const isWithheld =
    cohort.members === null &&
    roster.losses.status === 'lost' &&
    before === null &&
    after !== null &&
    place === undefined &&
    phaseFor(after, context) === 'pending'
  const withheld = after === null ? cohort.withheld?.filter(name => name !== node) : cohort.withheld
  return {
    ...context,
    cohort: {
      ...cohort,
      withheld: isWithheld ? [...(withheld ?? []), node].sort() : withheld,
      askedSeq: cohort.askedSeq ?? (mustSelect ? at.seq : null),
    },
    roster: {
      ...roster,
      places,
      ...(next !== place && next?.exit === 'late' && lateExitField(context, places, node)),
      hasLost: roster.hasLost || (next?.state === 'lost' && !next.isBaked),
      hasBaked: roster.hasBaked || after?.baked === context.revision,
    },
  }
}

/** A value may stop its process later than one bake. The earlier waves show that first. */
function lateExitField(context: TrackedRollout, places: readonly Place[], node: string): Partial<Roster> {
  const { losses, passed } = context.roster
  const exits = places.filter(one => one.exit === 'late' && hasWavePassed(context, one.node)).length
  const isMost = hasWavePassed(context, node) && 2 * exits >= (passed?.length ?? Infinity)
  return isMost ? { losses: { ...losses, lateExits: (losses.lateExits ?? 0) + 1 } } : {}
}

function placeAfter(
  context: TrackedRollout,
  place: Place | undefined,
  event: SubscriptionChanged,
): Place | undefined {
  const { node, before, after } = event
  if (place?.state === 'replaced' || (after !== null && isExcused(context, node, after))) return place
  // `node forget` ends the wait for a process.
  const isForgotten = before?.programs === 'missing' && after?.programs === 'none'
  // An agent does not wait for a process that started during its bake, so the node then reports none.
  const hasEmptied =
    (place?.needsProcess ?? after?.condition?.isIdle) === true &&
    before?.programs === 'running' &&
    after?.condition?.services.length === 0
  const isGone = (status: CountedNode): boolean =>
    judgedStatus(context, node, status).offline ||
    ((hasEmptied || place?.processes !== undefined) && status.programs === 'none' && !isForgotten)
  if (after === null || isGone(after))
    return before === null || isGone(before) ? place : placeAfterDeparture(context, place, before, event)
  // A node returns with its status from before it went offline, so a later report can reopen the wait.
  if (place === undefined || (place.state === 'filled' && hasWavePassed(context, node))) return place
  return occupied(context, isForgotten ? withoutProcess(place) : place, judgedStatus(context, node, after))
}

function withoutProcess({ processes: _processes, ...place }: Place): Place {
  return { ...place, needsProcess: false }
}

/** Returns the place with its node online. */
export function occupied(rollout: RolloutContext, before: Place, status: CountedNode): Place {
  const { exit: _exit, ...place } = before
  const phase = phaseFor(status, rollout)
  const hasResponded =
    phase === 'rejected' ||
    (phase === 'staged' && !rollout.activate) ||
    (phase === 'applied' && (!place.needsProcess || status.programs === 'running'))
  const state = hasResponded || place.isBaked || status.baked === rollout.revision ? 'filled' : 'joining'
  const { taken: _, ...settled } = place
  return state === place.state ? before : { ...(state === 'filled' ? settled : place), state }
}

/** A node that a user drains or removes while it is online has no `departure`, and leaves gracefully. */
function placeAfterDeparture(
  context: TrackedRollout,
  place: Place | undefined,
  status: CountedNode,
  { node, after, departure = { isGraceful: true } }: SubscriptionChanged,
): Place | undefined {
  const { startedSeq, waveSeq } = context.roster
  const hasPassed = hasWavePassed(context, node)
  const phase = status.progress?.revision === context.revision ? status.progress.phase : undefined
  const offeredSeq = place?.taken?.seq ?? (hasPassed ? startedSeq : waveSeq)
  const wasHeld = place?.taken?.isHeld === true && departure.isGraceful
  const wasUnreachable = phase === undefined && (wasHeld || (departure.unlinkedSeq ?? Infinity) < offeredSeq)
  if (wasUnreachable && place === undefined) return undefined
  // The place keeps its refills, because this node never received the candidate.
  const from = wasUnreachable ? place?.taken?.from : undefined
  const lineage = place?.predecessor !== undefined && { predecessor: place.predecessor }
  if (from !== undefined)
    return { ...from, ...lineage, node, state: from.state === 'lost' ? 'lost' : 'vacant' }
  const hasAgent = after?.offline === false
  const processes = hasAgent ? status.condition?.services : place?.processes
  // If the agent does not measure the bake, it ends with the wave.
  const isBaked =
    !hasAgent &&
    (status.baked === context.revision || (hasPassed && phase === 'applied' && status.owes !== 'uptime'))
  const { refills = [], needsProcess = false } = place ?? {}
  const mayLeave = departure.isGraceful && !refills.includes(isBaked ? 'baked' : 'vacant')
  const hasProcess = status.programs === 'running' || status.programs === 'missing'
  return {
    node,
    state: mayLeave ? 'left' : 'lost',
    isBaked,
    needsProcess: needsProcess || hasProcess,
    ...(processes && { processes }),
    ...(hasAgent && { exit: status.baked === context.revision ? 'late' : 'early' }),
    refills,
    ...lineage,
  }
}
