// Selects the members of a wave. The selection scans the group, so it runs outside the fold and is journaled.

import { nodeAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import {
  type Cohort,
  type CohortSelection,
  isOffered,
  type NodeCounts,
  type ResolvedWave,
  type WaveSize,
} from '../../../../actors/domain/cohort.ts'
import {
  type Counts,
  NO_COUNTS,
  phaseFor,
  recount,
  recountProcesses,
} from '../../../../actors/domain/counts.ts'
import { includesSorted } from '../../../../actors/domain/lower-bound.ts'
import { isContainer } from '../../../../actors/domain/report.ts'
import type { GroupRevision } from '../../../../actors/group/context.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import { isExcused, isMember, judgedStatus } from '../../../../actors/rollout/judged-status.ts'
import { toDelta } from '../../../../actors/rollout/selection-delta.ts'
import { isTracked } from '../../../../actors/rollout/track-places.ts'
import { gatherEvidence } from '../../../../actors/rollout/wave-evidence.ts'
import { chooseNodes, type EligibleNode } from '../../../../policies/kit/choose-nodes.ts'
import { contextAt, contextOf, isInState, liveAt, nodeStateOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { affectedAmong, changesBundle } from './affected-nodes.ts'
import { chooseWithPlaces } from './choose-with-places.ts'
import { isUserRollback } from '../../contract/cause.ts'
import { parseCause } from '../parse-cause.ts'
import { excuseNodes } from './excuse-nodes.ts'
import type { Fleet, WaveNode } from './refill-places.ts'
import { groupNamed, isFrozenFor } from '../state-queries.ts'
import type { StepExecutor } from '../step-runner.ts'
import { nextWave, planWaves } from '../../../../policies/kit/plan-waves.ts'

/** Maximum number of later waves that a rollout stores for display. */
export const LATER_WAVES_MAX = 20

export const cohortStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(({ view }) => {
      const { group, revision } = effect.data as { readonly group: string; readonly revision: number }
      const record = liveAt(view, rolloutAddress(group, revision))
      const whole = record && chooseCohort(contextOf(record), fleetOf(view, contextOf(record)))
      const selection = record && whole && toDelta(contextOf(record), whole)
      return { event: { type: 'CHOSEN', ...(selection as unknown as Readonly<Record<string, CborValue>>) } }
    }),
  failed: () => ({ type: 'NOT_CHOSEN' }),
}

function fleetOf(view: StateView, rollout: RolloutContext): Fleet {
  const { group } = rollout
  const { committed, candidate, lostWaves, revisions = [] } = groupNamed(view, group) ?? {}
  const subscriptions = view.listBelow(`sub/${group}/`)
  const nodes = subscriptions.filter(one => isInState(one, 'following')).map(one => contextOf(one))
  // A platform replaces a lost container, so further attempts use up no hosts.
  const isReplaced = ({ revision }: { readonly revision: number }): boolean => {
    const { startedSeq = Infinity } = contextAt(view, rolloutAddress(group, revision))?.roster ?? {}
    return nodes.some(one => !one.offline && isContainer(one.known) && (one.joinedSeq ?? 0) > startedSeq)
  }
  return {
    nodes,
    absent: subscriptions.filter(one => isInState(one, 'absent')).map(one => contextOf(one).node),
    lostWaves: lostWaves?.filter(wave => !isReplaced(wave)),
    undone: undoneCandidates(view, group, revisions),
    isFrozen: isFrozenFor(view, rollout),
    labelsOf: node => contextAt(view, nodeAddress(node))?.labels ?? {},
    isSuspect(node) {
      const record = view.get(nodeAddress(node))
      return record !== undefined && nodeStateOf(record).liveness === 'suspect'
    },
    isAffected: node => changesBundle(view, node, committed, candidate),
  }
}

function undoneCandidates(
  view: StateView,
  group: string,
  revisions: readonly GroupRevision[],
): NonNullable<Fleet['undone']> {
  const last = revisions.find(({ outcome, restores }) => outcome === 'committed' && restores === undefined)
  return revisions
    .filter(
      ({ revision, outcome }) =>
        revision > (last?.revision ?? 0) && outcome !== 'committed' && outcome !== 'pending',
    )
    .map(({ revision }) => ({
      revision,
      isReplaced: isUserRollback(parseCause(contextAt(view, rolloutAddress(group, revision))?.reason)),
    }))
}

/** Returns undefined if the rollout has no waves. */
export function chooseCohort(recorded: RolloutContext, fleet: Fleet): CohortSelection | undefined {
  if (recorded.cohort === undefined) return undefined
  const { excused, hasUnexcused } = isTracked(recorded)
    ? excuseNodes(recorded, fleet)
    : { excused: [], hasUnexcused: false }
  const replaced = fleet.undone?.flatMap(({ revision, isReplaced }) => (isReplaced ? revision : [])) ?? []
  const rollout = { ...recorded, cohort: recorded.cohort, excused, replaced }
  const nodes = waveNodesOf(rollout, fleet)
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
  const counted = { ...chosen, ...countMembers(rollout, chosen.members, fleet) }
  if (!isTracked(resolved)) return counted
  const selected = { ...resolved, cohort: { ...cohort, ...counted } }
  const members = fleet.nodes.filter(({ node }) => isMember(selected, node))
  const affected = affectedAmong(members, node => fleet.isAffected?.(node) === true)
  const evidence = gatherEvidence(selected, fleet.nodes, affected)
  return {
    ...counted,
    evidence: { ...evidence, hasUnexcused },
    ...(excused.length > 0 && { excused }),
    ...(replaced.length > 0 && { replaced }),
  }
}

function waveNodesOf(
  rollout: RolloutContext & { readonly cohort: Cohort },
  fleet: Fleet,
): readonly WaveNode[] {
  // A node that has not reported yet may have processes, but a known process is the better canary.
  const unreported = fleet.nodes.some(({ told }) => !told.offline && told.programs === 'running')
    ? 'none'
    : 'running'
  const cutoffSeq = cutoffOf(rollout.cohort) ?? Infinity
  const startedSeq = rollout.roster?.startedSeq ?? Infinity
  return fleet.nodes.map(
    ({ node, told: reported, joinedSeq = 0, emptiedSeq = 0, occupiedSeq = 0 }): WaveNode => {
      const status = judgedStatus(rollout, node, reported)
      return {
        name: node,
        status,
        reported,
        isNew: joinedSeq > startedSeq,
        isNewlyOccupied: emptiedSeq < startedSeq && startedSeq < occupiedSeq,
        isLate: joinedSeq > cutoffSeq,
        isExcused: isExcused(rollout, node, reported),
        offline: status.offline,
        programs: status.programs ?? unreported,
        counts: !status.offline || phaseFor(reported, rollout) !== 'pending',
        isAffected: fleet.isAffected?.(node) === true,
        isIdle: reported.condition?.isIdle === true,
        isSuspect: fleet.isSuspect?.(node) === true,
        labels: () => fleet.labelsOf(node),
      }
    },
  )
}

function countMembers(rollout: RolloutContext, members: Cohort['members'], { nodes }: Fleet): NodeCounts {
  const { counts, programs } = rollout
  if (members === null) return { counts, ...(programs && { programs }) }
  const offered = nodes.filter(({ node }) => includesSorted(members, node))
  const add = (count: typeof recount): Counts =>
    offered.reduce((sum, { told }) => count(sum, rollout, null, told), NO_COUNTS)
  return { counts: add(recount), ...(programs && { programs: add(recountProcesses) }) }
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
  if (cohort?.counts !== null || policy?.options.skipEmptyWaves !== true) return {}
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
