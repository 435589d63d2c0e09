/*
 * Counts the judged status of all nodes, and decides when a wave's bake ends. Each selection gathers the evidence, and
 * each report updates it in constant time.
 *
 * A wave adds six nodes with `web`, and one of them also runs `mailer`. Its bake ends when `web` has finished one on
 * four nodes, and `mailer` on its only node. The other two may be young. One that crashed must finish its own bake,
 * or use the failure budget.
 */
import type {
  Cohort,
  NodeCounts,
  ProcessBakes,
  TroubleVerdict,
  WaveEvidence,
  WaveTrouble,
} from '../domain/cohort.ts'
import {
  budgetOf,
  type CountedNode,
  type Counts,
  NO_COUNTS,
  phaseFor,
  recount,
  recountProcesses,
} from '../domain/counts.ts'
import { parseDuration } from '../domain/duration.ts'
import type { On } from '../domain/statechart.ts'
import type { RolloutContext, RolloutEvent } from './context.ts'
import { hasWavePassed, isExcused, isMember, judgedStatus, wasBroken } from './judged-status.ts'
import { mitigationCounts, urgentVerdict } from './mitigation.ts'
import { judgeProcesses, owesResponse, troubledProcesses, withProcessesTallied } from './trouble.ts'

type SubscriptionChanged = On<RolloutEvent, 'SUB_CHANGED'>
type Tally = Pick<WaveEvidence, 'bakes' | 'owing' | 'trouble'>
type ReportedNode = { readonly node: string; readonly told: CountedNode }

/** Maximum number of process names that a wave tallies. Any further process must finish its own bake. */
const TALLIED_PROCESSES_MAX = 64
/** Maximum number of nodes in trouble that a rollout names. */
const TOLERATED_MAX = 100

interface PolicyCounts {
  readonly group: NodeCounts
  /** Undefined until the wave's nodes are selected. */
  readonly members: NodeCounts | undefined
  readonly trouble?: TroubleVerdict | undefined
}

/** Returns the counts on which the policy decides. */
export function policyCounts(rollout: RolloutContext): PolicyCounts {
  const { mitigation, cohort } = rollout
  if (mitigation)
    return {
      group: mitigationCounts(rollout, mitigation),
      members: undefined,
      trouble: urgentVerdict(rollout),
    }
  const evidence = cohort?.evidence
  if (evidence === undefined) return reportedCounts(rollout)
  const { bakes, owing, judged, trouble } = evidence
  const { group, members } = judged ?? reportedCounts(rollout)
  const verdict = trouble && members && judgeWave(rollout, trouble, members.counts)
  const isProven = verdict === 'tolerated' || (verdict === undefined && owing === 0)
  const reported = group.counts.baking ?? 0
  const baking = isProven && bakes.every(isProcessBaked) ? 0 : Math.max(1, reported)
  return {
    group: baking === reported ? group : { ...group, counts: { ...group.counts, baking } },
    members,
    trouble: verdictBeforeBake(rollout, evidence, verdict),
  }
}

/** Overdue, rejecting and lost nodes share one budget. */
function judgeWave(
  { policy, roster }: RolloutContext,
  trouble: WaveTrouble,
  offered: Counts,
): TroubleVerdict | undefined {
  const budget = policy?.options.failureBudget ?? 0
  const { lost = 0, left = 0 } = roster?.losses ?? {}
  const used = trouble.overdue + offered.rejected - offered.rejectedOffline + lost + left
  const isTolerated = trouble.overdue > 0 && used <= budgetOf(offered, budget)
  return judgeProcesses(trouble, budget) ?? (isTolerated ? 'tolerated' : undefined)
}

/** A bake gives the nodes more time, so it may begin without all of them. A wave without one must decide at once. */
function verdictBeforeBake(
  { policy, cohort }: RolloutContext,
  { trouble, added }: WaveEvidence,
  verdict: TroubleVerdict | undefined,
): TroubleVerdict | undefined {
  if (verdict === undefined || verdict === 'fatal') return verdict
  const { bake, maxRestarts } = policy?.options ?? {}
  const isMeasured = maxRestarts !== undefined && typeof bake === 'string' && (parseDuration(bake) ?? 0) > 0
  const hasBake = isMeasured && cohort?.plan?.kind !== 'rest'
  if (verdict === 'blocking') return hasBake ? undefined : verdict
  return 3 * (trouble?.silent ?? 0) <= (hasBake ? added : 0) ? verdict : undefined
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
  affected?: readonly string[],
): Omit<WaveEvidence, 'hasUnexcused'> {
  const before = rollout.cohort?.evidence
  const present = nodes.filter(
    ({ node, told }) => isMember(rollout, node) && !judgedStatus(rollout, node, told).offline,
  )
  let judged: WaveEvidence['judged']
  const trouble = { ...(affected && { affected }), processes: [], overdue: 0, silent: 0 }
  let tally: Tally = { bakes: placesOf(rollout, present), owing: 0, trouble }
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
  { bakes, owing, trouble }: Tally,
  { node, before, after }: SubscriptionChanged,
): Tally {
  const { services, gone = [], faults = [], isIdle } = after?.condition ?? {}
  const hasHung = (name: string): boolean =>
    faults.some(({ process, cause, since }) => process === name && cause === 'hung' && since >= revision)
  const hasEnded = (name: string): boolean =>
    isIdle !== true &&
    before?.programs === 'running' &&
    before.condition?.unbaked?.includes(name) === true &&
    before.condition.unlisted?.includes(name) !== true &&
    services?.includes(name) === false &&
    gone.every(({ process }) => process !== name)
  return {
    owing,
    ...(trouble && { trouble }),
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
  if (status.offline) return tally
  const phase = phaseFor(status, rollout)
  const isOwing = phase !== 'pending' && owesOwnBake(tally, status)
  const isAdded = !hasWavePassed(rollout, node)
  const before = isMember(rollout, node) ? tally.trouble : undefined
  const isOverdue = before !== undefined && phase !== 'rejected' && (phase !== 'applied' || isOwing)
  const isSilent = owesResponse(rollout, status)
  const trouble = before && {
    ...withProcessesTallied(rollout, before, node, status, by),
    overdue: before.overdue + (isOverdue ? by : 0),
    silent: before.silent + (isSilent && isAdded ? by : 0),
  }
  // An overdue node keeps its place, so the budget cannot replace the two thirds.
  const { services = [], unbaked = [], incidental = [] } = status.condition ?? {}
  const unproven = phase === 'applied' ? unbaked : [...unbaked, ...troubledProcesses(rollout, status)]
  const isCounted = isAdded && (phase === 'applied' || isOverdue)
  const bakes = tally.bakes.map(one =>
    isCounted && services.includes(one.process) && !incidental.includes(one.process)
      ? { ...one, nodes: one.nodes + by, baked: unproven.includes(one.process) ? one.baked : one.baked + by }
      : one,
  )
  return { ...tally, bakes, owing: isOwing ? tally.owing + by : tally.owing, ...(trouble && { trouble }) }
}

/** Returns the `tolerated` field after a node's change. A node that has not responded appears in the group's status. */
export function toleratedField(
  rollout: RolloutContext,
  { node, after }: SubscriptionChanged,
): Pick<RolloutContext, 'tolerated'> {
  const { tolerated = [], cohort } = rollout
  if (cohort?.evidence?.trouble === undefined) return {}
  const status = after && judgedStatus(rollout, node, after)
  const hasResponded = status?.offline === false && !owesResponse(rollout, status)
  const isTroubled =
    hasResponded && (phaseFor(status, rollout) !== 'applied' || owesOwnBake(cohort.evidence, status))
  if (isTroubled === tolerated.includes(node)) return {}
  return {
    tolerated: isTroubled
      ? [...tolerated, node].slice(0, TOLERATED_MAX)
      : tolerated.filter(one => one !== node),
  }
}
