/*
 * Counts the judged status of all nodes, and decides when a wave's bake ends. Each selection gathers the evidence, and
 * each report updates it in constant time.
 *
 * A wave adds six nodes with `web`, and one of them also runs `mailer`. Its bake ends when `web` has finished one on
 * four nodes, and `mailer` on its only node. The other two may be young. One that crashed must finish its own bake.
 */
import type { Cohort, NodeCounts, ProcessBakes, WaveEvidence } from '../domain/cohort.ts'
import {
  type CountedNode,
  type Counts,
  NO_COUNTS,
  phaseFor,
  recount,
  recountProcesses,
} from '../domain/counts.ts'
import type { On } from '../domain/statechart.ts'
import type { RolloutContext, RolloutEvent } from './context.ts'
import { hasWavePassed, isExcused, isMember, judgedStatus, wasBroken } from './judged-status.ts'
import { mitigationCounts } from './mitigation.ts'

type SubscriptionChanged = On<RolloutEvent, 'SUB_CHANGED'>
type Tally = Pick<WaveEvidence, 'bakes' | 'owing'>
type ReportedNode = { readonly node: string; readonly told: CountedNode }

/** Maximum number of process names that a wave tallies. Any further process must finish its own bake. */
const TALLIED_PROCESSES_MAX = 64

interface PolicyCounts {
  readonly group: NodeCounts
  /** Undefined until the wave's nodes are selected. */
  readonly members: NodeCounts | undefined
}

/** Returns the counts on which the policy decides. */
export function policyCounts(rollout: RolloutContext): PolicyCounts {
  if (rollout.mitigation) return { group: mitigationCounts(rollout, rollout.mitigation), members: undefined }
  const evidence = rollout.cohort?.evidence
  if (evidence === undefined) return reportedCounts(rollout)
  const { bakes, owing, judged } = evidence
  const { group, members } = judged ?? reportedCounts(rollout)
  const reported = group.counts.baking ?? 0
  const baking = owing === 0 && bakes.every(isProcessBaked) ? 0 : Math.max(1, reported)
  return { group: baking === reported ? group : { ...group, counts: { ...group.counts, baking } }, members }
}

function reportedCounts({ counts, programs, cohort }: RolloutContext): PolicyCounts {
  const pair = (all: Counts, some?: Counts): NodeCounts => ({ counts: all, ...(some && { programs: some }) })
  const group = pair(counts, programs)
  if (cohort === undefined || cohort.members === null) return { group, members: group }
  return { group, members: cohort.counts === null ? undefined : pair(cohort.counts, cohort.programs) }
}

export function isProcessBaked({ places, nodes, baked, endedOn }: ProcessBakes): boolean {
  return 3 * baked >= 2 * Math.min(places, endedOn === undefined ? nodes : Math.max(1, nodes))
}

/** Whether other nodes cannot finish the bake for this one. */
function owesOwnBake({ bakes }: Tally, { owes, condition }: CountedNode): boolean {
  const isTallied = (name: string): boolean => bakes.some(({ process }) => process === name)
  return owes === 'uptime' && (condition?.isYoung !== true || !(condition.unbaked ?? []).every(isTallied))
}

export function areDeparturesMinor(evidence: WaveEvidence | undefined): boolean {
  return evidence !== undefined && 3 * evidence.departures <= evidence.added
}

/** Returns the evidence of a selection. The rollout has that selection's members, counts and excuses. */
export function gatherEvidence(
  rollout: RolloutContext,
  nodes: readonly ReportedNode[],
): Omit<WaveEvidence, 'hasUnexcused'> {
  const before = rollout.cohort?.evidence
  const present = nodes.filter(
    ({ node, told }) => isMember(rollout, node) && !judgedStatus(rollout, node, told).offline,
  )
  let judged: WaveEvidence['judged']
  let tally: Tally = { bakes: placesOf(rollout, present), owing: 0 }
  for (const { node, told } of nodes) {
    const status = judgedStatus(rollout, node, told)
    tally = withNodeTallied(rollout, tally, node, told, 1)
    if (status !== told) judged = recounted(rollout, judged, node, told, status)
  }
  const added = before?.added || present.filter(({ node }) => !hasWavePassed(rollout, node)).length
  return { ...(judged && { judged }), ...tally, added, departures: before?.departures ?? 0 }
}

/** Counts the places of each process. The names and counts that an earlier selection of this wave fixed stay. */
function placesOf(rollout: RolloutContext, members: readonly ReportedNode[]): readonly ProcessBakes[] {
  const found = new Map<string, number>()
  for (const { node, told } of members) {
    const isAdded = !hasWavePassed(rollout, node)
    const { services = [], unbaked = [] } = told.condition ?? {}
    // After a promotion, a process of an earlier wave may have finished no bake. It then owes its own.
    for (const process of services)
      if (isAdded || !unbaked.includes(process))
        found.set(process, (found.get(process) ?? 0) + Number(isAdded))
  }
  const fixed = rollout.cohort?.evidence?.bakes ?? []
  const named =
    fixed.length > 0
      ? fixed
      : [...found].slice(0, TALLIED_PROCESSES_MAX).map(([process, places]) => ({ process, places }))
  return named.map(one => ({
    ...one,
    places: one.places || (found.get(one.process) ?? 0),
    nodes: 0,
    baked: 0,
  }))
}

/** Applies the change of one node to the cohort's evidence, and requests a selection if the excuses may change. */
export function withEvidenceOfNode(rollout: RolloutContext, event: SubscriptionChanged): Cohort | undefined {
  const { cohort } = rollout
  if (cohort?.evidence === undefined) return cohort
  const { evidence } = cohort
  const { node, before, after, at } = event
  const [was = null, is = null] = [before, after].map(one => one && judgedStatus(rollout, node, one))
  // Without judged counts, the base is the reported ones. Those already include this change.
  const replaced = evidence.judged ? was : after
  const hasLeft = isMember(rollout, node) && was?.offline === false && is?.offline !== false
  return {
    ...cohort,
    askedSeq: cohort.askedSeq ?? (mayChangeExcuses(rollout, event) ? at.seq : null),
    evidence: {
      ...evidence,
      ...withNodeTallied(
        rollout,
        withNodeTallied(rollout, withEndedProcesses(rollout, evidence, event), node, before, -1),
        node,
        after,
        1,
      ),
      ...(replaced !== is && { judged: recounted(rollout, evidence.judged, node, replaced, is) }),
      departures: hasLeft ? departuresWith(rollout, evidence, node, was) : evidence.departures,
    },
  }
}

/** A process that ended or hung must finish a bake somewhere, even if a deploy removes its only node. */
function withEndedProcesses(
  { revision }: RolloutContext,
  { bakes, owing }: Tally,
  { node, before, after }: SubscriptionChanged,
): Tally {
  const { services, gone = [], faults = [] } = after?.condition ?? {}
  const hasHung = (name: string): boolean =>
    faults.some(({ process, cause, since }) => process === name && cause === 'hung' && since >= revision)
  const hasEnded = (name: string): boolean =>
    before?.programs === 'running' &&
    before.condition?.unbaked?.includes(name) === true &&
    before.condition.unlisted?.includes(name) !== true &&
    services?.includes(name) === false &&
    gone.every(({ process }) => process !== name)
  return {
    owing,
    bakes: bakes.map(one =>
      hasEnded(one.process) || hasHung(one.process) ? { ...one, endedOn: node } : one,
    ),
  }
}

/** The bake starts again after more than a third of the wave has left. So does the count. */
function departuresWith(
  rollout: RolloutContext,
  evidence: WaveEvidence,
  node: string,
  { owes, baked }: CountedNode,
): number {
  const hasRestarted = !areDeparturesMinor(evidence) && rollout.roster?.losses.status === 'clear'
  const isProven = hasWavePassed(rollout, node) && (owes !== 'uptime' || baked === rollout.revision)
  return (hasRestarted ? 0 : evidence.departures) + Number(!isProven)
}

/** A new fault outside the wave waits for the next offer. A deploy would otherwise cause a selection per node. */
function mayChangeExcuses(rollout: RolloutContext, { node, before, after }: SubscriptionChanged): boolean {
  const [was, is] = [before, after].map(one => one !== null && !one.offline && wasBroken(rollout, one))
  if (rollout.cohort?.evidence?.hasUnexcused === true)
    return was !== is || (hasProcess(after) && !hasProcess(before))
  return was !== is && (isMember(rollout, node) || (before !== null && isExcused(rollout, node, before)))
}

function hasProcess(status: CountedNode | null): boolean {
  return status?.offline === false && (status.programs ?? 'none') !== 'none'
}

function recounted(
  rollout: RolloutContext,
  judged: WaveEvidence['judged'],
  node: string,
  before: CountedNode | null,
  after: CountedNode | null,
): NonNullable<WaveEvidence['judged']> {
  const { group, members = { counts: NO_COUNTS } } = judged ?? reportedCounts(rollout)
  const change = ({ counts, programs }: NodeCounts): NodeCounts => ({
    counts: recount(counts, rollout, before, after),
    ...(programs && { programs: recountProcesses(programs, rollout, before, after) }),
  })
  return { group: change(group), members: isMember(rollout, node) ? change(members) : members }
}

function withNodeTallied(
  rollout: RolloutContext,
  tally: Tally,
  node: string,
  reported: CountedNode | null,
  by: 1 | -1,
): Tally {
  if (reported === null || reported.offline) return tally
  const status = judgedStatus(rollout, node, reported)
  const phase = phaseFor(status, rollout)
  if (phase === 'pending' || status.offline) return tally
  const { services = [], unbaked = [], incidental = [] } = status.condition ?? {}
  const isCounted = phase === 'applied' && !hasWavePassed(rollout, node)
  const bakes = tally.bakes.map(one =>
    isCounted && services.includes(one.process) && !incidental.includes(one.process)
      ? { ...one, nodes: one.nodes + by, baked: unbaked.includes(one.process) ? one.baked : one.baked + by }
      : one,
  )
  return { bakes, owing: owesOwnBake(tally, status) ? tally.owing + by : tally.owing }
}
