// Selects the members of a wave that has a fixed number of places. Later selections only fill those places, so nodes
// that join, die or restart never widen a wave.

import type { CohortSelection } from '../../../../actors/domain/cohort.ts'
import { isOpen, nameOf, type Place } from '../../../../actors/domain/places.ts'
import { LOST_WAVES_MAX } from '../../../../actors/group/lost-waves.ts'
import { hasWavePassed, isMember } from '../../../../actors/rollout/judged-status.ts'
import type { TrackedRollout } from '../../../../actors/rollout/track-places.ts'
import { chooseNodes, inSelectionOrder } from '../../../../policies/kit/choose-nodes.ts'
import { poolsOf } from './excuse-nodes.ts'
import { type Fleet, refillPlaces, type WaveNode } from './refill-places.ts'

type Selection = Omit<CohortSelection, 'counts'>
type Places = ReadonlyMap<string, Place>

/** @param passed as in `chooseNodes`. */
export function chooseWithPlaces(
  rollout: TrackedRollout,
  nodes: readonly WaveNode[],
  fleet: Fleet,
  passed: readonly string[] | undefined,
): Selection {
  const { cohort, roster } = rollout
  const changed = refillPlaces(rollout, nodes, fleet)
  const places = new Map([...roster.places, ...changed].map(place => [place.node, place]))
  // An offline member without a place or a report never received the candidate.
  const skipped = new Set(
    nodes.flatMap(({ name, counts, reported }) =>
      counts || !reported.offline || places.has(name) ? [] : name,
    ),
  )
  const successors = changed.flatMap(({ node, state }) =>
    state === 'joining' || state === 'filled' ? node : [],
  )
  const members =
    cohort.members &&
    [...new Set([...cohort.members.filter(name => !skipped.has(name)), ...successors])].sort()
  const lostWaves = members?.length === 0 && places.size === 0 ? confirmedLostWaves(nodes, fleet) : []
  if (roster.isResumed !== true) {
    const waiting = { members, controls: [], wanted: 0 }
    if (lostWaves.length >= LOST_WAVES_MAX) return { ...waiting, awaited: lostWaves.flat().sort() }
    const awaited = roster.passed?.length === 0 && places.size === 0 ? offlineAffectedNodes(nodes, fleet) : []
    if (awaited.length > 0) return { ...waiting, awaited, awaitsAffected: true }
  }
  const refilled = { ...rollout, cohort: { ...cohort, members } }
  return {
    ...fillWave(refilled, nodes, places, passed),
    ...(isDepleted(refilled, nodes, places, fleet) && { isDepleted: true }),
    ...(changed.length > 0 && { places: changed }),
    ...(lostWaves.length > 0 && { followsLoss: true }),
  }
}

function fillWave(
  rollout: TrackedRollout,
  nodes: readonly WaveNode[],
  places: Places,
  passed: readonly string[] | undefined,
): Selection {
  const { cohort } = rollout
  const members = new Set(cohort.members)
  const taken =
    nodes.filter(({ name, offline }) => members.has(name) && !offline && !places.has(name)).length +
    [...places.values()].filter(({ state }) => state !== 'replaced').length
  // Ranking hashes every name, and a full wave has no use for the order.
  if (
    cohort.members !== null &&
    cohort.control === undefined &&
    taken >= cohort.wanted &&
    isSizeFixed(rollout, places)
  )
    return { members: cohort.members, controls: [], wanted: cohort.wanted }
  const eligible = nodes
    .filter(({ name, offline }) => !offline || places.get(name)?.state !== 'replaced')
    .map(one => ({ ...one, counts: !one.offline || places.has(one.name) }))
  const chosen = chooseNodes(eligible, cohort, passed)
  if (chosen.members === null || cohort.members === null) return chosen
  const proposed = new Set(chosen.members)
  const added = eligible.filter(({ name }) => proposed.has(name) && !members.has(name))
  if (!isSizeFixed(rollout, places))
    return { ...chosen, wanted: Math.max(chosen.wanted, taken + added.length) }
  const filling = inSelectionOrder(
    added.filter(({ offline }) => !offline),
    cohort.salt,
  ).slice(0, Math.max(0, cohort.wanted - taken))
  return {
    ...chosen,
    members: [...members, ...filling.map(({ name }) => name)].sort(),
    wanted: cohort.wanted,
  }
}

/** The offer fixes the size. A wave by labels that has found no node yet fixes it with its first one. */
function isSizeFixed(rollout: TrackedRollout, places: Places): boolean {
  const { counts, wanted, to, members } = rollout.cohort
  if (counts === null || wanted === 0) return false
  return (
    typeof to !== 'object' ||
    [...(members ?? []), ...places.keys()].some(node => !hasWavePassed(rollout, node))
  )
}

/** A scale-down vacates places. A value that stops a process looks the same, so two thirds of each pool must remain. */
function isDepleted(
  rollout: TrackedRollout,
  nodes: readonly WaveNode[],
  places: Places,
  fleet: Fleet,
): boolean {
  // A cluster reports that it was scaled down, so no failure looks the same.
  const idle = new Set(nodes.flatMap(({ name, isIdle }) => (isIdle ? name : [])))
  const vacated = [...places.values()].filter(
    place => isOpen(place) && place.exit !== undefined && !idle.has(place.node),
  )
  if (vacated.length === 0) return false
  const running = nodes.filter(({ name, offline }) => !offline && isMember(rollout, name))
  const { to, list } = rollout.cohort
  const pools = poolsOf([to, ...(list?.waves ?? [])], fleet)
  return [...new Set(vacated.flatMap(({ processes = [] }) => processes))].some(process =>
    pools.some(({ has }) => {
      const gone = vacated.filter(place => has(nameOf(place)) && place.processes?.includes(process))
      const left = running.filter(
        ({ name, status }) => has(name) && status.condition?.services.includes(process),
      )
      return left.length < 2 * gone.length
    }),
  )
}

/** Returns the nodes that a change of overrides affects, if they are all offline and a wave would test only others. */
function offlineAffectedNodes(nodes: readonly WaveNode[], fleet: Fleet): readonly string[] {
  const affected = nodes.filter(({ isAffected }) => isAffected)
  if (affected.length === nodes.length || affected.some(({ offline }) => !offline)) return []
  const absent = fleet.absent?.filter(node => fleet.isAffected?.(node)) ?? []
  return [...affected.map(({ name }) => name), ...absent].sort()
}

/** Returns the nodes of each earlier first wave that has no live node. */
function confirmedLostWaves(
  nodes: readonly WaveNode[],
  { lostWaves = [] }: Fleet,
): readonly (readonly string[])[] {
  const alive = new Set(
    nodes.flatMap(({ name, offline, isSuspect }) => (offline || isSuspect === true ? [] : name)),
  )
  return lostWaves.map(wave => wave.nodes).filter(names => !names.some(name => alive.has(name)))
}
