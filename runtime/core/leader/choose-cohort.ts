// Selects the members of a wave. The selection scans the group, so it runs outside the fold and is journaled.

import { nodeAddress, rolloutAddress } from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import {
  type Cohort,
  type CohortSelection,
  isOffered,
  type ResolvedWave,
  type WaveSize,
} from '../../../actors/domain/cohort.ts'
import { type Counts, NO_COUNTS, phaseFor, recount, recountProcesses } from '../../../actors/domain/counts.ts'
import { bundleFor } from '../../../actors/domain/layering.ts'
import { isOpen } from '../../../actors/domain/places.ts'
import { LOST_WAVES_MAX } from '../../../actors/group/lost-waves.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import { isTracked, type TrackedRollout } from '../../../actors/rollout/track-places.ts'
import { chooseNodes, type EligibleNode } from '../../../policies/kit/choose-nodes.ts'
import { contextAt, contextOf, isInState, liveAt, stateValueOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { type Fleet, refillPlaces, type WaveNode } from './refill-places.ts'
import { groupNamed, isFrozenFor } from './state-queries.ts'
import type { StepExecutor } from './step-runner.ts'
import { nextWave, planWaves } from '../../../policies/kit/plan-waves.ts'

/** Maximum number of later waves that a rollout stores for display. */
export const LATER_WAVES_MAX = 20

export const cohortStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(({ view }) => {
      const { group, revision } = effect.data as { readonly group: string; readonly revision: number }
      const record = liveAt(view, rolloutAddress(group, revision))
      const selection = record && chooseCohort(contextOf(record), fleetOf(view, contextOf(record)))
      return { event: { type: 'CHOSEN', ...(selection as unknown as Readonly<Record<string, CborValue>>) } }
    }),
  failed: () => ({ type: 'NOT_CHOSEN' }),
}

function fleetOf(view: StateView, rollout: RolloutContext): Fleet {
  const { group } = rollout
  const { committed, candidate, lostWaves } = groupNamed(view, group) ?? {}
  return {
    nodes: view
      .listBelow(`sub/${group}/`)
      .filter(one => isInState(one, 'following'))
      .map(one => contextOf(one)),
    lostWaves,
    isFrozen: isFrozenFor(view, rollout),
    labelsOf: node => contextAt(view, nodeAddress(node))?.labels ?? {},
    isSuspect(node) {
      const record = view.get(nodeAddress(node))
      return (
        record !== undefined && (stateValueOf(record) as { readonly liveness: string }).liveness === 'suspect'
      )
    },
    isAffected(node) {
      if (!committed || !candidate || (committed.variants ?? candidate.variants) === undefined) return false
      const bound = contextAt(view, nodeAddress(node))?.bound
      return bundleFor(committed, bound).digest !== bundleFor(candidate, bound).digest
    },
  }
}

/** Returns undefined if the rollout has no waves. */
export function chooseCohort(rollout: RolloutContext, fleet: Fleet): CohortSelection | undefined {
  if (rollout.cohort === undefined) return undefined
  // A node that has not reported yet may have processes, but a known process is the better canary.
  const unreported = fleet.nodes.some(({ told }) => !told.offline && told.programs === 'running')
    ? 'none'
    : 'running'
  const cutoffSeq = cutoffOf(rollout.cohort) ?? Infinity
  const nodes = fleet.nodes.map(({ node, told: status, joinedSeq = 0 }): WaveNode => ({
    name: node,
    status,
    isNew: joinedSeq > (rollout.roster?.startedSeq ?? Infinity),
    isLate: joinedSeq > cutoffSeq,
    offline: status.offline,
    programs: status.programs ?? unreported,
    counts: !status.offline || phaseFor(status, rollout) !== 'pending',
    isAffected: fleet.isAffected?.(node) === true,
    isSuspect: fleet.isSuspect?.(node) === true,
    labels: () => fleet.labelsOf(node),
  }))
  const wave = resolveWave(rollout, rollout.cohort, nodes)
  const cohort = rollout.mayRepeatWaves
    ? { ...rollout.cohort, ...(wave && { to: wave.to }) }
    : withPlainSelectors(rollout.cohort)
  const resolved = { ...rollout, cohort }
  const passed = wave?.kind === 'repeated' ? (rollout.roster?.passed ?? []) : undefined
  const selection = isTracked(resolved)
    ? chooseWithPlaces(resolved, nodes, fleet, passed)
    : chooseNodes(nodes, cohort, passed && cohort.counts === null ? (cohort.members ?? []) : passed)
  const chosen = {
    ...selection,
    ...reachField(resolved, selection, nodes),
    ...(wave && planField({ ...cohort, members: selection.members }, wave, nodes)),
  }
  const programsOf = (programs: Counts | undefined): Pick<CohortSelection, 'programs'> =>
    programs === undefined || rollout.programs === undefined ? {} : { programs }
  if (chosen.members === null) return { ...chosen, counts: rollout.counts, ...programsOf(rollout.programs) }
  const members = new Set(chosen.members)
  const offered = nodes.filter(({ name }) => members.has(name))
  const add = (count: typeof recount): Counts =>
    offered.reduce((sum, { status }) => count(sum, rollout, null, status), NO_COUNTS)
  return { ...chosen, counts: add(recount), ...programsOf(add(recountProcesses)) }
}

function withPlainSelectors(cohort: Cohort): Cohort {
  const plain = (to: WaveSize): WaveSize =>
    typeof to === 'object' && 'where' in to ? { where: to.where } : to
  return {
    ...cohort,
    to: plain(cohort.to),
    ...(cohort.control !== undefined && { control: plain(cohort.control) }),
  }
}

/** Nodes can join faster than waves bake. They extend a rollout only until it has run twice its expected waves. */
function cutoffOf({ plan, wave, askedSeq }: Cohort): number | undefined {
  if (plan === undefined || wave <= 2 * plan.firstOf) return undefined
  return plan.cutoffSeq ?? askedSeq ?? undefined
}

/** Returns the current wave of a list. It is fixed at the offer, unless it still waits for the first online node. */
function resolveWave(
  { roster }: RolloutContext,
  cohort: Cohort,
  nodes: readonly EligibleNode[],
): ResolvedWave | undefined {
  const { list, plan, salt, offer } = cohort
  if (list === undefined) return undefined
  const placed = new Set(roster?.places.map(({ node }) => node))
  const offered = membersAmong(
    nodes.filter(({ name, counts }) => counts || placed.has(name)),
    cohort,
  )
  if (plan?.offer !== offer) return nextWave(list, { nodes, salt, offered }, plan?.position)
  if (plan.kind !== 'repeated' || offered.size + placed.size > 0) return plan
  const first = nextWave(list, { nodes, salt, offered }, { entry: plan.position.entry })
  return first.kind === 'repeated' ? first : plan
}

function planField(cohort: Cohort, wave: ResolvedWave, nodes: readonly EligibleNode[]): Pick<Cohort, 'plan'> {
  const { list, salt, offer } = cohort
  if (list === undefined) return {}
  const all = [...planWaves(list, { nodes, salt, offered: membersAmong(nodes, cohort) }, wave.position)]
  const later = all.slice(0, LATER_WAVES_MAX).map(({ to, kind }) => ({ to, kind }))
  const next = all.length === 0 ? 'none' : all[0]?.kind === 'rest' ? 'rest' : 'wave'
  const of = cohort.wave + all.length
  const firstOf = cohort.plan?.firstOf ?? of
  const cutoffSeq = cutoffOf(cohort)
  return { plan: { ...wave, offer, of, firstOf, ...(cutoffSeq !== undefined && { cutoffSeq }), next, later } }
}

function membersAmong(nodes: readonly EligibleNode[], cohort: Cohort): Set<string> {
  return new Set(
    nodes.flatMap(({ name }) => (cohort.members === null || isOffered(cohort, name) ? name : [])),
  )
}

/** A wave is not empty while it waits for nodes. Neither is a policy's first wave that inherits its nodes. */
function reachField(
  { cohort, policy }: RolloutContext,
  { members, wanted, awaited }: Pick<CohortSelection, 'members' | 'wanted' | 'awaited'>,
  nodes: readonly WaveNode[],
): Pick<CohortSelection, 'reach'> {
  if (cohort?.counts !== null || policy?.options['skipEmptyWaves'] !== true) return {}
  const online = nodes.filter(({ offline }) => !offline)
  const next = { ...cohort, members }
  const addsNode = online.some(
    ({ name }) => isOffered(next, name) && (cohort.wave === 1 || !isOffered(cohort, name)),
  )
  // The canaries that a label names may all be offline. A wider wave must not take their place.
  const namesNodes = typeof cohort.to === 'object' && 'where' in cohort.to && wanted > 0
  const lacksCanary =
    (members?.length !== 0 || namesNodes) && !online.some(({ name }) => isOffered(next, name))
  return {
    reach: addsNode || lacksCanary || online.length === 0 || awaited !== undefined ? 'wider' : 'empty',
  }
}

function chooseWithPlaces(
  rollout: TrackedRollout,
  nodes: readonly WaveNode[],
  fleet: Fleet,
  passed: readonly string[] | undefined,
): Omit<CohortSelection, 'counts'> {
  const { cohort, roster } = rollout
  const changed = refillPlaces(rollout, nodes, fleet)
  const places = new Map([...roster.places, ...changed].map(place => [place.node, place]))
  // An offline member without a place or a report never received the candidate.
  const skipped = new Set(nodes.flatMap(({ name, counts }) => (counts || places.has(name) ? [] : name)))
  const successors = changed.flatMap(({ node, state }) =>
    state === 'joining' || state === 'filled' ? node : [],
  )
  const members =
    cohort.members &&
    [...new Set([...cohort.members.filter(name => !skipped.has(name)), ...successors])].sort()
  const isFirst = members?.length === 0 && places.size === 0
  const lostWaves = isFirst ? confirmedLostWaves(nodes, fleet) : []
  if (lostWaves.length >= LOST_WAVES_MAX && roster.isResumed !== true)
    return { members, controls: [], wanted: 0, awaited: lostWaves.flat().sort() }
  const open = [...places.values()].filter(isOpen)
  // A percentage applies separately to nodes without a process, so it would select each pod that joins.
  const hasShare =
    typeof cohort.to === 'string' &&
    cohort.counts !== null &&
    nodes.some(({ name, offline, programs }) => !offline && programs === 'running' && isOffered(cohort, name))
  // A repetition that omitted a planned node would repeat forever.
  const startsRepetition = passed !== undefined && cohort.counts === null
  // A new node that may still start a process must take an open place, and with it the limit on refills.
  const isStarting = ({ name, isNew, status: { programs = 'none' } }: WaveNode): boolean =>
    !startsRepetition &&
    (hasShare || open.length > 0) &&
    isNew &&
    programs === 'none' &&
    !places.has(name) &&
    !isOffered(cohort, name)
  // The selection skips nodes with a missing process. It would therefore replace a member whose process has stopped.
  const hasStopped = ({ name, programs }: WaveNode): boolean =>
    cohort.counts !== null && programs === 'missing' && isOffered(cohort, name)
  const counted = nodes
    .map((one): WaveNode => (hasStopped(one) ? { ...one, programs: 'running' } : one))
    .filter(one => (one.offline ? places.get(one.name)?.state !== 'replaced' : !isStarting(one)))
    .map(one => ({ ...one, counts: !one.offline || places.has(one.name) }))
  // Replacements raise a percentage while dead nodes still count, so each loss would add places.
  const isUnproven = roster.hasLost && !roster.hasBaked && roster.isResumed !== true
  // Growing the wave would replace a node that is no longer in the group.
  const isFull = cohort.counts !== null && (isUnproven || open.some(({ state }) => state !== 'vacant'))
  const chosen = chooseNodes(counted, { ...cohort, members, ...(isFull && { to: 0 }) }, passed)
  const size: Partial<Pick<Cohort, 'members' | 'wanted'>> = isFull ? { members, wanted: cohort.wanted } : {}
  return {
    ...chosen,
    ...size,
    ...(changed.length > 0 && { places: changed }),
    ...(lostWaves.length > 0 && { followsLoss: true }),
  }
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
