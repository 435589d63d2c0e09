/*
 * Judges an undo, a rollback or an urgent change. It must arrive, and need not heal, so it counts only the nodes that
 * can answer. Of nine nodes, five were hung and one is offline: the other three decide.
 *
 * A wave lists its excused nodes. A mitigation may excuse all 10,000, so it has only counters. Each agent excuses its
 * own processes (`agent/groups/old-faults.ts`), and reports when the others have answered.
 */
import { type Amount, isAmount, type NodeCounts, type TroubleVerdict } from '../domain/cohort.ts'
import {
  budgetOf,
  type CountedNode,
  type Counts,
  NO_COUNTS,
  phaseFor,
  recount,
  recountProcesses,
  type RevisionRef,
} from '../domain/counts.ts'
import { SINCE } from '../domain/fold-version.ts'
import { includesSorted } from '../domain/lower-bound.ts'
import { faultKind, OLD_FAULTS_MAX, type ProcessFault } from '../domain/node-condition.ts'
import type { On } from '../domain/statechart.ts'
import { legacyRejectsValues } from '../domain/legacy-reasons.ts'
import { failureCodes } from '../domain/process-outcome.ts'
import type {
  CensusResult,
  FaultSpread,
  Mitigation,
  RolloutContext,
  RolloutEvent,
  SkippedNodes,
} from './context.ts'
import { countAwaitedNodes, isExcusedFromMitigation, isPausedOn, judgedStatus } from './judged-status.ts'
import { judgeProcesses, owesResponse, withProcessesTallied } from './trouble.ts'

type SubscriptionChanged = On<RolloutEvent, 'SUB_CHANGED'>

/** Maximum number of paused nodes that a mitigation names. */
const PAUSED_MAX = 100

/** No node has responded yet, so only the offline ones do not count. */
export function newMitigation({ counts, programs = counts }: NodeCounts): Mitigation {
  const online = (all: Counts): Counts => ({ ...all, nodes: all.nodes - all.offline, offline: 0 })
  return { counts: online(counts), programs: online(programs), faults: [], rejections: 0, hung: 0 }
}

/** Returns the status that a mitigation counts, or null if the node does not count. */
export function mitigationStatus(
  rollout: RolloutContext,
  node: string,
  status: CountedNode | null,
  { unlinked = [], silent = [] }: Partial<SkippedNodes> = rollout.mitigation?.census ?? {},
): CountedNode | null {
  if (status === null || isExcusedFromMitigation(rollout, status)) return null
  const phase = phaseFor(status, rollout)
  // Its peers deliver only a committed revision.
  if (phase === 'pending' && includesSorted(unlinked, node)) return null
  if (includesSorted(silent, node) && owesResponse(rollout, status)) return null
  const judged = judgedStatus(rollout, node, status)
  if (!status.offline) return judged
  // Only a node that went offline in the middle of the change may be its victim.
  return phase === 'rejected' || (phase === 'activated' && !status.condition?.faults) ? judged : null
}

/** Returns the `mitigation` field after a node's change. */
export function mitigationField(
  rollout: RolloutContext,
  event: SubscriptionChanged,
): Pick<RolloutContext, 'mitigation'> {
  const { mitigation } = rollout
  if (mitigation === undefined) return {}
  const { node, before, after } = event
  const [was, is] = [mitigationStatus(rollout, node, before), mitigationStatus(rollout, node, after)]
  const others = mitigation.census && withProcessesTallied(rollout, mitigation.census, node, was, -1)
  return {
    mitigation: {
      ...mitigation,
      ...(others && { census: withProcessesTallied(rollout, others, node, is, 1) }),
      counts: recount(mitigation.counts, rollout, was, is),
      programs: recountProcesses(mitigation.programs, rollout, was, is),
      ...pausedField(rollout, mitigation, event),
      faults: spreadsAfter(rollout, mitigation.faults, event),
      rejections:
        mitigation.rejections -
        Number(rejectsValues(rollout, node, was)) +
        Number(rejectsValues(rollout, node, is)),
      hung:
        mitigation.hung -
        Number(keepsUndoneValues(rollout, before)) +
        Number(keepsUndoneValues(rollout, after)),
    },
  }
}

function pausedField(
  rollout: RevisionRef,
  { paused = [] }: Mitigation,
  { node, after }: SubscriptionChanged,
): Pick<Mitigation, 'paused'> {
  const isPaused = isPausedOn(rollout, after)
  if (isPaused === paused.includes(node)) return {}
  return { paused: isPaused ? [...paused, node].slice(0, PAUSED_MAX) : paused.filter(one => one !== node) }
}

/** Returns the counts on which an urgent change's policy decides. */
export function mitigationCounts(rollout: RolloutContext, { counts, programs }: Mitigation): NodeCounts {
  // `known` selects the deciding counts. It must not depend on which nodes are excused.
  const known = programs.nodes > 0 ? (rollout.programs?.known ?? 0) : 0
  return { counts, programs: { ...programs, known } }
}

export function takeCensus(
  rollout: RolloutContext,
  nodes: readonly { readonly node: string; readonly told: CountedNode }[],
  skipped: SkippedNodes,
  affected: readonly string[] | undefined,
): CensusResult {
  return nodes.reduce<CensusResult>(
    ({ counts, programs, census }, { node, told }) => {
      const status = mitigationStatus(rollout, node, told, skipped)
      return {
        counts: recount(counts, rollout, null, status),
        programs: recountProcesses(programs, rollout, null, status),
        census: withProcessesTallied(rollout, census, node, status, 1),
      }
    },
    {
      counts: NO_COUNTS,
      programs: NO_COUNTS,
      census: { ...skipped, ...(affected && { affected }), processes: [] },
    },
  )
}

/** Applies the limit for each process name. */
export function urgentVerdict(rollout: RolloutContext): TroubleVerdict | undefined {
  const { mitigation } = rollout
  if (mitigation === undefined) return undefined
  const { census, counts } = mitigation
  if (census === undefined) return counts.applied < counts.nodes ? 'blocking' : undefined
  return judgeProcesses(census, quorumBudget(rollout))
}

/** A percentage of `quorum` leaves the rest as the budget. */
export function quorumBudget({ policy }: RolloutContext): Amount {
  const { quorum } = policy?.options ?? {}
  const isShare = typeof quorum === 'string' && isAmount(quorum)
  return isShare ? `${100 - Number.parseInt(quorum, 10)}%` : 0
}

/**
 * Returns the faults that the group had before the mitigation, except those that over a third newly show.
 * One further node is no pattern, although it is half of a group of two. Neither are the nodes that a deploy or an
 * autoscaler adds to a general outage.
 */
export function oldFaultsOf({
  mitigation,
  counts,
  programs = counts,
}: RolloutContext): readonly ProcessFault[] {
  return (mitigation?.faults ?? [])
    .filter(
      ({ isOld, isGeneral, newNodes }) =>
        isGeneral ?? (isOld && newNodes <= Math.max(1, (programs.nodes - programs.offline) / 3)),
    )
    .map(({ process, cause }) => ({ process, cause }))
}

/** Whether an undo succeeds: no process rejects it, and the nodes with new faults or undone values fit the budget. */
export function isUndoTolerated(rollout: RolloutContext): boolean {
  const { mitigation, counts, undo, gaveWay } = rollout
  if (mitigation === undefined || mitigation.rejections > 0) return false
  const budget = undo?.failureBudget ?? 0
  return (
    mitigation.counts.rejected + countStuckNodes(rollout) + (gaveWay ? 0 : countAwaitedNodes(rollout)) <=
    budgetOf(counts, budget)
  )
}

/** Counts the nodes that use an undo's budget although they owe no response: a process hangs, or has newly ended. */
export function countStuckNodes({ mitigation, undo }: RolloutContext): number {
  return mitigation === undefined || undo === undefined
    ? 0
    : mitigation.hung + (mitigation.counts.missing ?? 0)
}

function spreadsAfter(
  rollout: RolloutContext,
  spreads: readonly FaultSpread[],
  { before, after, at }: SubscriptionChanged,
): readonly FaultSpread[] {
  const next = withSpread(rollout, withSpread(rollout, spreads, before, -1), after, 1)
  if (at.fold < SINCE.outagesOutlastNodes) return next
  const { nodes, offline } = recountProcesses(rollout.programs ?? rollout.counts, rollout, before, after)
  return next.map(one => {
    const [had, has] = [reportsOldFault(rollout, before, one), reportsOldFault(rollout, after, one)]
    if (!had && !has) return one
    const oldNodes = stepped(one.oldNodes, had, has)
    const emptyNodes = stepped(
      one.emptyNodes,
      had && before?.programs === 'none',
      has && after?.programs === 'none',
    )
    const service = rollout.mitigation?.partialServices?.find(({ process }) => process === one.process)
    const isGeneral = 3 * oldNodes >= 2 * Math.min(service?.nodes ?? Infinity, nodes - offline + emptyNodes)
    return { ...one, oldNodes, emptyNodes, ...(isGeneral && { isGeneral }) }
  })
}

/** A mitigation that began before the upgrade has not counted its earlier reports. */
function stepped(count: number | undefined, was: boolean, is: boolean): number {
  return Math.max(0, (count ?? 0) - Number(was) + Number(is))
}

/** Every node begins as pending, so a count of these begins at zero. */
function reportsOldFault(rollout: RevisionRef, status: CountedNode | null, fault: ProcessFault): boolean {
  if (status?.offline !== false || phaseFor(status, rollout) === 'pending') return false
  return (status.condition?.faults ?? []).some(
    ({ process, cause, since }) =>
      process === fault.process && faultKind(cause) === fault.cause && since < rollout.revision,
  )
}

function withSpread(
  { revision }: RevisionRef,
  spreads: readonly FaultSpread[],
  status: CountedNode | null,
  by: 1 | -1,
): readonly FaultSpread[] {
  let next = spreads
  for (const { process, cause: reported, since } of status?.condition?.faults ?? []) {
    const cause = faultKind(reported)
    if (process === undefined || cause === undefined) continue
    const index = next.findIndex(one => one.process === process && one.cause === cause)
    const known = next[index] ?? { process, cause, isOld: false, newNodes: 0 }
    const spread = since < revision ? { ...known, isOld: true } : { ...known, newNodes: known.newNodes + by }
    next = index < 0 ? [...next, spread].slice(0, OLD_FAULTS_MAX) : next.with(index, spread)
  }
  return next
}

/** Distinguishes a listener's rejection from the one that an agent reports for a fault. */
function rejectsValues(rollout: RevisionRef, node: string, status: CountedNode | null): boolean {
  if (status === null || phaseFor(status, rollout) !== 'rejected') return false
  const { condition, progress } = status
  if (condition?.outcomes === undefined) return legacyRejectsValues(node, progress?.reason ?? '', condition)
  return failureCodes(condition.outcomes).includes('rejected')
}

/** A process that hung before the undone change arrived never had its values. */
function keepsUndoneValues(rollout: RolloutContext, status: CountedNode | null): boolean {
  const from = rollout.undo?.from
  if (from === undefined || status?.offline !== false || !isExcusedFromMitigation(rollout, status))
    return false
  return status.condition?.faults?.some(({ cause, since }) => cause === 'hung' && since >= from) === true
}
