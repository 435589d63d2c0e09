import { type Address, hasKind } from '../../../actors/domain/address.ts'
import { alertAddress, groupAddress } from '../../../actors/domain/addresses.ts'
import { works, worksNow } from '../../../actors/domain/process-health.ts'
import type { Revision } from '../../../actors/domain/revision.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import { absenceOf, isOverdue } from '../../../actors/subscription/absences.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { contextAt, isInState, liveContexts } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import {
  alertedFailure,
  failureSummary,
  type GroupFailure,
  isReverted,
} from '../../core/leader/suspected-change.ts'
import { followersOf } from '../../core/leader/waves/wave-outlook.ts'
import type { Anomaly, AnomalyKind } from './anomalies/anomaly.ts'
import {
  afterUndo,
  type ProcessHistory,
  type ProcessSymptom,
  resumedHistory,
  type Symptom,
  symptomsOf,
  withSample,
} from './anomalies/failing-process.ts'
import { type Chain, GroupContainers } from './container-chains.ts'
import { withoutIdleServices } from './idle-services.ts'
import {
  afterUrgentAlert,
  type Evaluation,
  groupFailure,
  type JudgedNode,
  unhealthyNodesAlert,
  withSymptoms,
} from './judge-symptoms.ts'
import { changeBefore, type GroupFacts, groupFacts, stateOf } from './process-states.ts'

/** Maximum number of process names with a history, per node and group. */
const PROCESSES_MAX = 64

interface NodeHistory extends Pick<SubscriptionContext, 'active'> {
  readonly exits: ReadonlyMap<string, number>
  readonly processes: ReadonlyMap<string, ProcessHistory>
}

export interface Failures {
  readonly alerts: readonly Anomaly[]
  /** Includes the failures that are still too short for an alert. They already explain why a later change fails. */
  readonly byGroup: ReadonlyMap<string, GroupFailure>
}

/**
 * Finds groups in which too many processes do not work or fail requests on committed values. The histories
 * are in memory. The alert stores the suspected job, so neither a later change nor a restart of central changes it.
 */
export class FailureWatch {
  /** By group and node. */
  #histories = new Map<string, Map<string, NodeHistory>>()
  /** By group, the processes that worked at the last evaluation. A report must not cause a scan of all nodes. */
  readonly #working = new Map<string, GroupFacts['working']>()
  #containers = new Map<string, GroupContainers>()

  /** Crashes from before the start have no known time, so they count only for an alert that is already raised. */
  constructor(view: StateView, nowMs: number, wallMs: number) {
    for (const group of liveContexts(view.list('group'))) {
      const failure = alertedFailure(view, group)
      const members = followersOf(view, group.name)
      const facts = groupFacts(view, group, members, wallMs)
      const nodes = members.map(sub => {
        const { node, active, known = [], exits: counts = {} } = sub
        const exits = new Map(Object.entries(counts))
        const processes = new Map(
          failure &&
            known.map(({ process }) => {
              const sample = {
                crashes: exits.get(process) ?? 0,
                state: stateOf(facts, sub, process),
                revision: undefined,
              }
              return [process, resumedHistory(sample, failure.onset, failure.crashIntervalMs, nowMs)]
            }),
        )
        return [node, { active, exits, processes }] as const
      })
      this.#histories.set(group.name, new Map(nodes))
    }
  }

  /** Reads each report when it is recorded, because only then is the revision of a crash known. */
  observe(view: StateView, changed: Iterable<Address>, nowMs: number, wallMs: number): void {
    for (const address of changed) {
      const sub = hasKind(address, 'sub') ? contextAt(view, address) : undefined
      const group = sub && contextAt(view, groupAddress(sub.group))
      if (sub === undefined || group === undefined) continue
      const nodes = this.#histories.get(sub.group) ?? new Map<string, NodeHistory>()
      const facts = { view, group, wallMs, working: this.#working.get(sub.group) ?? new Set<string>() }
      const next = nextHistory(nodes.get(sub.node), facts, sub, nowMs)
      this.#histories.set(sub.group, nodes.set(sub.node, next))
      const containers = this.#containers.get(sub.group) ?? new GroupContainers()
      this.#containers.set(sub.group, containers)
      recordContainer(containers, facts, sub, next, nowMs)
    }
  }

  /** @param isSeen Whether this leader has received a heartbeat from the node. */
  evaluate(view: StateView, nowMs: number, wallMs: number, isSeen: (node: string) => boolean): Failures {
    const [before, containersBefore] = [this.#histories, this.#containers]
    this.#histories = new Map()
    this.#containers = new Map()
    this.#working.clear()
    const alerts: Anomaly[] = []
    const byGroup = new Map<string, GroupFailure>()
    for (const group of liveContexts(view.list('group'))) {
      const members = followersOf(view, group.name)
      const facts = groupFacts(view, group, members, wallMs)
      const known = before.get(group.name)
      const alerted = alertedFailure(view, group)
      const undoneIn = alerted?.undoneIn
      const nodes = new Map(
        members.map(sub => {
          const next = nextHistory(known?.get(sub.node), facts, sub, nowMs)
          return [sub.node, undoneIn === undefined ? next : withoutRepaired(next, sub, undoneIn, nowMs)]
        }),
      )
      this.#histories.set(group.name, nodes)
      this.#working.set(group.name, facts.working)
      const containers = containersBefore.get(group.name) ?? new GroupContainers()
      this.#containers.set(group.name, containers)
      // The journal also lists as alive a container that stopped cleanly while central was down.
      for (const sub of members)
        if (containers.has(sub.node) || isSeen(sub.node))
          recordContainer(containers, facts, sub, nodes.get(sub.node), nowMs)
      containers.prune(nodes, nowMs)
      const isRaised = (kind: AnomalyKind): boolean => hasAlert(view, group, kind)
      const at = { ...facts, monotonicMs: nowMs, isRaised }
      const online = members.flatMap(sub =>
        containers.hasEnded(sub.node) ? [] : (judgedNode(at, sub, nodes.get(sub.node)) ?? []),
      )
      const judged = withSymptoms(
        withChains(at, withoutIdleServices(at, members, online), containers.chains(nowMs), undoneIn),
        ({ is, onset }) => is !== 'flagged' || onset >= (undoneIn ?? 0),
      )
      const lasting = groupFailure(
        at,
        withSymptoms(judged, one => one.isLasting),
      )
      // Nodes that went offline have not recovered, and neither has a service that is still starting everywhere.
      const isUnknown = judged.length === 0 && members.some(one => one.offline || isAnyStarting(one, wallMs))
      // Neither have the pods that replace failing ones, although their symptoms are new.
      const recent = alerted && groupFailure(at, judged)
      const goesOn = recent !== undefined && recent.service === alerted?.service
      const raised = lasting !== undefined || isUnknown || goesOn ? (alerted ?? lasting) : undefined
      alerts.push(...afterUrgentAlert(at, judged))
      if (raised === undefined || isRaised('unhealthy-nodes')) alerts.push(...unhealthyNodesAlert(at, judged))
      // A short absence may be a restart, which explains no failed change.
      const failure =
        raised ??
        groupFailure(
          at,
          withSymptoms(judged, one => one.isLasting || one.is !== 'missing'),
        )
      if (failure === undefined) continue
      if (isReverted(view, group, failure) || (alerted === undefined && isRaised('failing-group'))) {
        // A new alert needs evidence from the current values.
        for (const [node, one] of nodes) nodes.set(node, { ...one, processes: NONE })
        containers.forgetEnded()
        continue
      }
      byGroup.set(group.name, failure)
      if (raised !== undefined && !isReplaced(raised, lasting)) alerts.push(alertOf(raised, wallMs))
    }
    return { alerts, byGroup }
  }
}

const NONE: ReadonlyMap<string, never> = new Map<string, never>()

/** An alert's text is fixed. It clears for one evaluation, so that one service's outage does not hide another's. */
function isReplaced(raised: GroupFailure, current: GroupFailure | undefined): boolean {
  if (current === undefined) return false
  if (current.onset > (raised.undoneIn ?? Infinity)) return true
  return current.service !== raised.service && current.onset !== raised.onset
}

function isAnyStarting({ absences = [] }: SubscriptionContext, wallMs: number): boolean {
  return absences.some(one => one.cause === 'starting' && !isOverdue(one, wallMs))
}

function withoutRepaired(
  history: NodeHistory,
  { known = [] }: SubscriptionContext,
  undoneIn: Revision,
  nowMs: number,
): NodeHistory {
  const processes = [...history.processes].map(([name, one]) => {
    const isWorking = known.filter(({ process }) => process === name).every(worksNow)
    return [name, afterUndo(one, undoneIn, isWorking, nowMs)] as const
  })
  return { ...history, processes: new Map(processes) }
}

function judgedNode(
  at: Evaluation & GroupFacts,
  sub: SubscriptionContext,
  history: NodeHistory | undefined,
): JudgedNode | undefined {
  const { node, offline, programs = 'none', known = [], finished = [] } = sub
  // A process that exits at each start is known, but not present.
  if (offline || (programs === 'none' && known.length === 0)) return undefined
  const symptoms = [
    ...[...(history?.processes ?? [])].flatMap(([process, one]) =>
      symptomsOf(one).map(symptom => ({ ...withRecordedOnset(symptom, at.group, sub, process), process })),
    ),
    ...flagsOf(sub, at),
    ...unseenLoopsOf(sub, at),
  ]
  return {
    node,
    processes: [...known.map(({ process }) => process), ...finished],
    hasRunningProcess: known.some(({ state }) => state === 'running'),
    symptoms: symptoms.filter(one => isKept(at.group, one)).map(one => withChangeBeforeStop(one, at, sub)),
  }
}

/** A policy may roll a revision back after its commit. */
function isKept({ revisions }: GroupContext, { onset }: Symptom): boolean {
  return !revisions.some(({ revision, outcome }) => revision === onset && outcome !== 'committed')
}

function recordContainer(
  containers: GroupContainers,
  { view, group }: GroupFacts,
  sub: SubscriptionContext,
  history: NodeHistory | undefined,
  nowMs: number,
): void {
  // A container that dies before its first activation would have run the committed revision.
  const active = sub.active ?? group.committed?.revision
  const revision = active !== undefined && isCommitted(group, active) ? active : undefined
  containers.record(view, sub, { revision, histories: history?.processes ?? NONE }, nowMs)
}

/** A successor has the symptoms of its chain too. A chain without one counts as a node. */
function withChains(
  { group, monotonicMs }: Evaluation,
  nodes: readonly JudgedNode[],
  chains: readonly Chain[],
  undoneIn: Revision | undefined,
): readonly JudgedNode[] {
  if (chains.length === 0) return nodes
  const symptomsIn = ({ history, works, process }: Chain): readonly ProcessSymptom[] =>
    symptomsOf(undoneIn === undefined ? history : afterUndo(history, undoneIn, works, monotonicMs))
      .filter(one => isKept(group, one))
      .map(one => ({ ...one, process }))
  const living = new Map(chains.filter(one => !one.hasEnded).map(one => [one.node, symptomsIn(one)]))
  return [
    ...nodes.map(one => ({ ...one, symptoms: [...one.symptoms, ...(living.get(one.node) ?? [])] })),
    ...chains
      .filter(one => one.hasEnded)
      .map(one => ({
        node: one.node,
        processes: [one.process],
        hasRunningProcess: false,
        symptoms: symptomsIn(one),
      })),
  ]
}

/** The alert must not advise undoing a kill switch that came between a change and the stop. */
function withChangeBeforeStop(
  symptom: ProcessSymptom,
  facts: GroupFacts,
  sub: SubscriptionContext,
): ProcessSymptom {
  const absence = symptom.is === 'missing' ? absenceOf(sub, symptom.process) : undefined
  const onset = absence && changeBefore(facts, absence)
  if (onset === undefined) return symptom
  const reason = 'clean exit soon after a change; an undo does not restart it'
  return { ...symptom, reason, ...(isCommitted(facts.group, onset) && { onset }) }
}

/** After a restart of central, only the agents know the crash loops that keep a warning raised. */
function unseenLoopsOf(
  { known = [], active }: SubscriptionContext,
  at: Evaluation,
): readonly ProcessSymptom[] {
  return known.flatMap(({ process, looping }) =>
    looping && active !== null && at.isRaised('unhealthy-nodes')
      ? { process, is: 'crashing', onset: active, beganMs: at.monotonicMs, isLasting: false, intervalMs: 0 }
      : [],
  )
}

/** A history can begin after a kill switch, as after a restart of central. The alert must not advise undoing that. */
function withRecordedOnset(
  symptom: Symptom,
  { revisions }: GroupContext,
  { faults }: SubscriptionContext,
  process: string,
): Symptom {
  const since = faults?.find(one => one.process === process)?.since ?? Infinity
  const earlier = revisions.find(
    ({ revision, outcome, isUrgent }) =>
      revision <= symptom.onset && outcome === 'committed' && !(isUrgent && revision > since),
  )
  return since < symptom.onset && earlier !== undefined ? { ...symptom, onset: earlier.revision } : symptom
}

/** The agent has measured the onset and the duration, so a flag needs no history. */
function flagsOf(
  { known = [] }: SubscriptionContext,
  { monotonicMs, wallMs }: Evaluation,
): readonly ProcessSymptom[] {
  return known.flatMap(
    ({ process, failingSince: onset, failingAtMs = wallMs, failingPercent: percent, refusing }) =>
      onset === undefined
        ? []
        : {
            process,
            is: 'flagged',
            ...(percent !== undefined && { requests: { percent, areRefused: refusing === true } }),
            onset,
            beganMs: monotonicMs - Math.max(0, wallMs - failingAtMs),
            isLasting: true,
            intervalMs: 0,
          },
  )
}

function hasAlert(view: StateView, { name }: GroupContext, kind: AnomalyKind): boolean {
  const record = view.get(alertAddress(kind, groupAddress(name)))
  return record !== undefined && isInState(record, 'raised')
}

function nextHistory(
  before: NodeHistory | undefined,
  facts: GroupFacts,
  sub: SubscriptionContext,
  nowMs: number,
): NodeHistory {
  const [{ group }, { active, known = [], exits: counts, faults = [] }] = [facts, sub]
  const exits = counts === undefined ? NONE : new Map(Object.entries(counts))
  const hasProblem = exits.size > 0 || !known.every(works)
  if (before === undefined || (!hasProblem && before.processes.size === 0))
    return { active, exits, processes: NONE }
  // One report may have both a crash on a candidate and the fallback from it.
  const revision =
    active !== null && isCommitted(group, active) && isCommitted(group, before.active) ? active : undefined
  const processes = new Map<string, ProcessHistory>()
  for (const process of new Set([...before.processes.keys(), ...known.map(one => one.process)])) {
    const crashes = Math.max(0, (exits.get(process) ?? 0) - (before.exits.get(process) ?? 0))
    const state = stateOf(facts, sub, process)
    // A candidate does not explain a stop that preceded it, and several may follow each other.
    const committed = group.committed?.revision ?? 0
    const isOldStop =
      (state === 'missing' || state === 'overdue') &&
      crashes === 0 &&
      (active ?? 0) > committed &&
      faults.some(one => one.process === process && one.since <= committed)
    const reason = known.find(one => one.process === process && one.said !== undefined)?.said
    const sample = { crashes, state, reason, revision: isOldStop ? committed : revision }
    const next = withSample(before.processes.get(process) ?? {}, sample, nowMs)
    if ((next.loop ?? next.unhealthy) !== undefined && processes.size < PROCESSES_MAX)
      processes.set(process, next)
  }
  return { active, exits, processes }
}

function isCommitted({ committed, revisions }: GroupContext, revision: Revision | null): boolean {
  return (
    committed?.revision === revision ||
    revisions.some(one => one.revision === revision && one.outcome === 'committed')
  )
}

function alertOf(failure: GroupFailure, wallMs: number): Anomaly {
  return {
    kind: 'failing-group',
    subject: groupAddress(failure.group),
    severity: 'critical',
    summary: failureSummary(failure, wallMs),
    evidence: failure as unknown as Anomaly['evidence'],
  }
}
