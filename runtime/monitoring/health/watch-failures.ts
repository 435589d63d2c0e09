import { type Address, hasKind } from '../../../actors/domain/address.ts'
import { alertAddress, groupAddress } from '../../../actors/domain/addresses.ts'
import { momentaryFaultOf, works } from '../../../actors/domain/process-health.ts'
import type { ProcessReport } from '../../../actors/domain/report.ts'
import type { Revision } from '../../../actors/domain/revision.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { withSuspects } from '../../core/contract/suspects.ts'
import { contextAt, contextOf, isInState, liveContexts } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { nearbyJobs } from '../../core/leader/nearby-jobs.ts'
import { isSoakingIn } from '../../core/leader/stalled-waits.ts'
import {
  alertedFailure,
  type GroupFailure,
  isReverted,
  lastChange,
} from '../../core/leader/suspected-change.ts'
import type { Anomaly } from './anomalies/anomaly.ts'
import {
  type ProcessHistory,
  type ProcessSample,
  resumedHistory,
  type Symptom,
  symptomsOf,
  withSample,
} from './anomalies/failing-process.ts'

/** Maximum number of process names with a history, per node and group. */
const PROCESSES_MAX = 64

const DAY_MS = 86_400_000

interface Now {
  readonly monotonicMs: number
  readonly wallMs: number
}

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
 * Finds groups in which the processes of most nodes do not work or fail requests on committed values. The histories
 * are in memory. The alert stores the suspected job, so neither a later change nor a restart of central changes it.
 */
export class FailureWatch {
  /** By group and node. */
  #histories = new Map<string, Map<string, NodeHistory>>()

  /** Crashes from before the start have no known time, so they count only for an alert that is already raised. */
  constructor(view: StateView, nowMs: number) {
    for (const group of liveContexts(view.list('group'))) {
      const failure = alertedFailure(view, group)
      const nodes = membersOf(view, group).map(({ node, active, known = [], exits: counts = {} }) => {
        const exits = new Map(Object.entries(counts))
        const processes = new Map(
          failure &&
            known.map(({ process }) => {
              const sample = {
                crashes: exits.get(process) ?? 0,
                state: stateOf(known, process),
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
  observe(view: StateView, changed: Iterable<Address>, nowMs: number): void {
    for (const address of changed) {
      const sub = hasKind(address, 'sub') ? contextAt(view, address) : undefined
      const group = sub && contextAt(view, groupAddress(sub.group))
      if (sub === undefined || group === undefined) continue
      const nodes = this.#histories.get(sub.group) ?? new Map<string, NodeHistory>()
      this.#histories.set(sub.group, nodes.set(sub.node, nextHistory(nodes.get(sub.node), group, sub, nowMs)))
    }
  }

  evaluate(view: StateView, nowMs: number, wallMs: number): Failures {
    const now = { monotonicMs: nowMs, wallMs }
    const before = this.#histories
    this.#histories = new Map()
    const alerts: Anomaly[] = []
    const byGroup = new Map<string, GroupFailure>()
    for (const group of liveContexts(view.list('group'))) {
      const members = membersOf(view, group)
      const known = before.get(group.name)
      const nodes = new Map(
        members.map(sub => [sub.node, nextHistory(known?.get(sub.node), group, sub, nowMs)]),
      )
      this.#histories.set(group.name, nodes)
      const symptoms = members
        .filter(({ offline, programs }) => !offline && programs !== undefined && programs !== 'none')
        .map(sub => [
          ...[...(nodes.get(sub.node)?.processes ?? [])].flatMap(([process, history]) =>
            symptomsOf(history).map(symptom => withRecordedOnset(symptom, group, sub, process)),
          ),
          ...flagsOf(sub, now),
        ])
      const alerted = alertedFailure(view, group)
      const lasting = majorityFailure(
        view,
        group,
        symptoms.map(some => some.filter(one => one.isLasting)),
        now,
      )
      // Nodes that went offline have not recovered.
      const isUnknown = symptoms.length === 0 && members.some(({ offline }) => offline)
      const raised = lasting !== undefined || isUnknown ? (alerted ?? lasting) : undefined
      const failure = raised ?? majorityFailure(view, group, symptoms, now)
      if (failure === undefined) continue
      if (isReverted(view, group, failure) || (alerted === undefined && hasAlert(view, group))) {
        // The restored values need evidence of their own.
        for (const [node, one] of nodes) nodes.set(node, { ...one, processes: NONE })
        continue
      }
      byGroup.set(group.name, failure)
      if (raised !== undefined) alerts.push(alertOf(raised, wallMs))
    }
    return { alerts, byGroup }
  }
}

const NONE: ReadonlyMap<string, never> = new Map<string, never>()

const SYMPTOM_TEXTS: Readonly<Record<Symptom['is'], string>> = {
  crashing: 'crash repeatedly',
  unhealthy: 'stay unhealthy',
  hung: 'hang',
  flagged: 'fail more requests than before',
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
function flagsOf({ known = [] }: SubscriptionContext, { monotonicMs, wallMs }: Now): readonly Symptom[] {
  return known.flatMap(({ failingSince: onset, failingAtMs = wallMs }) =>
    onset === undefined
      ? []
      : {
          is: 'flagged',
          onset,
          beganMs: monotonicMs - Math.max(0, wallMs - failingAtMs),
          isLasting: true,
          intervalMs: 0,
        },
  )
}

function hasAlert(view: StateView, { name }: GroupContext): boolean {
  const record = view.get(alertAddress('failing-group', groupAddress(name)))
  return record !== undefined && isInState(record, 'raised')
}

function membersOf(view: StateView, { name }: GroupContext): readonly SubscriptionContext[] {
  return view
    .listBelow(`sub/${name}/`)
    .filter(record => isInState(record, 'following'))
    .map(record => contextOf(record))
}

function nextHistory(
  before: NodeHistory | undefined,
  group: GroupContext,
  { active, known = [], exits: counts }: SubscriptionContext,
  nowMs: number,
): NodeHistory {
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
    const sample = { crashes, state: stateOf(known, process), revision }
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

function stateOf(known: readonly ProcessReport[], process: string): ProcessSample['state'] {
  const instances = known.filter(one => one.process === process)
  if (instances.some(one => momentaryFaultOf(one) === 'hung')) return 'hung'
  const unhealthy = instances.find(one => one.unhealthy)
  if (unhealthy !== undefined) return unhealthy.revision === null ? 'starting' : 'unhealthy'
  return instances.some(({ state }) => state === 'gone' || state === 'refused') ? 'down' : 'healthy'
}

/** @param nodes the symptoms of each online node that has processes. */
function majorityFailure(
  view: StateView,
  group: GroupContext,
  nodes: readonly (readonly Symptom[])[],
  { monotonicMs, wallMs }: Now,
): GroupFailure | undefined {
  // A policy may roll a revision back after its commit.
  const isKept = ({ onset }: Symptom): boolean =>
    !group.revisions.some(({ revision, outcome }) => revision === onset && outcome !== 'committed')
  const failing = nodes.map(some => some.filter(isKept)).filter(some => some.length > 0)
  const onsets = failing.map(some => Math.min(...some.map(one => one.onset))).sort((a, b) => a - b)
  // The node that completed the majority dates the failure. A minority may have failed for much longer.
  const onset = onsets[Math.floor(nodes.length / 2)]
  if (onset === undefined) return undefined
  const all = failing.flat()
  const kinds = [...new Set(all.map(({ is }) => SYMPTOM_TEXTS[is]))]
  const failure = {
    group: group.name,
    onset,
    symptom: `processes ${kinds.sort().join(' or ')} on ${failing.length} of ${nodes.length} nodes`,
    crashIntervalMs: Math.ceil(all.reduce((longest, { intervalMs }) => Math.max(longest, intervalMs), 0)),
    ...lastChange(view, group, onset),
  }
  const starts = failing.map(some => Math.min(...some.map(one => one.beganMs))).sort((a, b) => a - b)
  const beganMs = wallMs - monotonicMs + (starts[Math.floor(nodes.length / 2)] ?? monotonicMs)
  const nearby = nearbyJobs(view, failure, beganMs, wallMs)
  if (nearby.length > 0) return { ...failure, nearbyJobs: nearby }
  // Failed requests long after any change are a matter for the service's own monitoring.
  const isOld = group.previous === null || beganMs - Date.parse(failure.committedAt ?? '') > DAY_MS
  const isUnrelated = isOld && all.every(({ is }) => is === 'flagged')
  return isUnrelated && !isSoakingIn(view, group) && !hasAlert(view, group) ? undefined : failure
}

function alertOf(failure: GroupFailure, wallMs: number): Anomaly {
  const { group, symptom } = failure
  return {
    kind: 'failing-group',
    subject: groupAddress(group),
    severity: 'critical',
    summary: withSuspects(`${group} is failing: ${symptom}`, failure, wallMs),
    evidence: failure as unknown as Anomaly['evidence'],
  }
}
