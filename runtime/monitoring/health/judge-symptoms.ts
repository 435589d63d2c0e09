// Applies the two limits of a rollout to the symptoms of a group: the failure budget, and half of a service's nodes.

import { groupAddress } from '../../../actors/domain/addresses.ts'
import { budgetOf, NO_COUNTS } from '../../../actors/domain/counts.ts'
import { failureBudgetOf } from '../../../actors/domain/group-plan.ts'
import { isWidespread } from '../../../actors/domain/process-health.ts'
import {
  failingNodes,
  outcomesOf,
  type ServiceCount,
  widespreadServices,
} from '../../../actors/domain/service-tally.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import { isUrgentOnset } from '../../../actors/group/request-flags.ts'
import { NODES_NAMED_MAX } from '../../core/contract/node-delivery.ts'
import { withSuspects } from '../../core/contract/suspects.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { nearbyJobs } from '../../core/leader/nearby-jobs.ts'
import { policyNamed } from '../../core/leader/prepare/versions/policy-named.ts'
import { isSoakingIn } from '../../core/leader/stalled-waits.ts'
import {
  type GroupFailure,
  isCommitted,
  lastChange,
  problemText,
} from '../../core/leader/suspected-change.ts'
import { formatNames } from '../../lib/text/format-names.ts'
import type { Anomaly } from './anomalies/anomaly.ts'
import type { ProcessSymptom, Symptom } from './anomalies/failing-process.ts'
import { describeSymptoms } from './symptom-text.ts'
import { ALERTS } from './alert-kinds.ts'
import type { AlertKind } from './alert-kinds.ts'

const DAY_MS = 86_400_000
/** How long more nodes than the failure budget may fail without a warning. */
const OVER_BUDGET_MAX_MS = ALERTS['unhealthy-nodes'].afterMs

/** An online node that has processes. */
export interface JudgedNode {
  readonly node: string
  readonly processes: readonly string[]
  readonly hasRunningProcess: boolean
  readonly symptoms: readonly ProcessSymptom[]
}

export interface Evaluation {
  readonly view: StateView
  readonly group: GroupContext
  readonly monotonicMs: number
  readonly wallMs: number
  readonly isRaised: (kind: AlertKind) => boolean
}

export function withSymptoms(
  nodes: readonly JudgedNode[],
  counts: (symptom: ProcessSymptom, node: JudgedNode) => boolean,
): readonly JudgedNode[] {
  return nodes.map(one =>
    isFailing(one) ? { ...one, symptoms: one.symptoms.filter(symptom => counts(symptom, one)) } : one,
  )
}

/** Returns the failure of most of the group, or else the newest failure of a service on several nodes. */
export function groupFailure(at: Evaluation, nodes: readonly JudgedNode[]): GroupFailure | undefined {
  const whole = failureOf(
    at,
    withSymptoms(
      nodes,
      (one, node) => !followsUrgent(at, one) && !(mayBeScript(at, one) && node.hasRunningProcess),
    ),
  )
  if (whole !== undefined) return whole
  const broken = withSymptoms(nodes, one => one.is !== 'flagged' && !mayBeScript(at, one))
  return failingServices(broken)
    .filter(service => failingNodes(service) > 1)
    .flatMap(({ process }) => {
      const own = withSymptoms(broken, one => one.process === process).filter(
        one => isFailing(one) || one.processes.includes(process),
      )
      return failureOf(at, own, process) ?? []
    })
    .sort((a, b) => b.onset - a.onset)[0]
}

/** Once the warning is raised, a symptom of any age keeps it. A restart of central therefore does not end it. */
export function unhealthyNodesAlert(at: Evaluation, nodes: readonly JudgedNode[]): readonly Anomaly[] {
  const isRaised = at.isRaised('unhealthy-nodes')
  const broken = withSymptoms(nodes, ({ is, isLasting }) => is !== 'flagged' && (isLasting || isRaised))
  const old = withSymptoms(
    broken,
    ({ beganMs }) => isRaised || at.monotonicMs - beganMs >= OVER_BUDGET_MAX_MS,
  )
  return failingServices(broken).length > 0 || exceedsBudget(at, old)
    ? [warningOf(at, 'unhealthy-nodes', broken)]
    : []
}

export function afterUrgentAlert(at: Evaluation, nodes: readonly JudgedNode[]): readonly Anomaly[] {
  const { view, group, wallMs, monotonicMs } = at
  const flagged = withSymptoms(
    nodes,
    one =>
      followsUrgent(at, one) &&
      (at.isRaised('failing-after-urgent') ||
        !isLongAfter(lastChange(view, group, one.onset) ?? {}, wallMs - monotonicMs + one.beganMs)),
  )
  if (failingServices(flagged).length === 0 && !exceedsBudget(at, flagged)) return []
  const warning = warningOf(at, 'failing-after-urgent', flagged)
  const accept = `If the failures are intended, run konor rollout retry ${group.name} --ignore-requests`
  return [{ ...warning, summary: `${warning.summary}. ${accept}` }]
}

/** A cron job or a console can end without a clean exit. Repeated crashes are a symptom of their own. */
function mayBeScript({ group }: Evaluation, { is, process }: ProcessSymptom): boolean {
  return is === 'missing' && group.processes?.includes(process) !== true
}

function followsUrgent({ group }: Evaluation, { is, onset }: Symptom): boolean {
  return is === 'flagged' && isUrgentOnset(group, onset)
}

/** Failed requests long after any change are a matter for the service's own monitoring. */
function isLongAfter({ committedAt = '' }: Pick<GroupFailure, 'committedAt'>, wallMs: number): boolean {
  return wallMs - Date.parse(committedAt) > DAY_MS
}

function isFailing({ symptoms }: JudgedNode): boolean {
  return symptoms.length > 0
}

function failingServices(nodes: readonly JudgedNode[]): readonly ServiceCount[] {
  if (!nodes.some(isFailing)) return []
  return widespreadServices(
    nodes.map(({ processes, symptoms }) =>
      outcomesOf(
        processes,
        symptoms.map(({ process, onset }) => ({ process, since: onset })),
      ),
    ),
  )
}

function exceedsBudget({ view, group }: Evaluation, nodes: readonly JudgedNode[]): boolean {
  const failing = nodes.filter(isFailing).length
  if (failing === 0) return false
  const policy = policyNamed(view, group.policy)
  return failing > budgetOf({ ...NO_COUNTS, nodes: nodes.length }, policy ? failureBudgetOf(policy) : 0)
}

/** Returns when each failing node began to fail, earliest first. */
function startsOf(nodes: readonly JudgedNode[], field: 'onset' | 'beganMs'): readonly number[] {
  return nodes
    .filter(isFailing)
    .map(({ symptoms }) => Math.min(...symptoms.map(one => one[field])))
    .sort((a, b) => a - b)
}

function warningOf(
  { view, group, wallMs }: Evaluation,
  kind: AlertKind,
  nodes: readonly JudgedNode[],
): Anomaly {
  const names = nodes.filter(isFailing).map(({ node }) => node)
  const change = lastChange(view, group, startsOf(nodes, 'onset').at(-1))
  const { symptom, ...reason } = describeSymptoms(nodes)
  const text = problemText({
    group: group.name,
    symptom: `${symptom} (${formatNames(names, NODES_NAMED_MAX)})`,
    ...reason,
  })
  const named = { nodes: names.slice(0, NODES_NAMED_MAX), count: names.length }
  return {
    kind,
    subject: groupAddress(group.name),
    severity: 'warning',
    summary: withSuspects(`${group.name}: ${text}`, change ?? {}, wallMs),
    evidence: { group: group.name, ...named, ...reason, ...change },
  }
}

/** Returns undefined unless over half of these nodes fail. */
function failureOf(
  { view, group, monotonicMs, wallMs, isRaised }: Evaluation,
  nodes: readonly JudgedNode[],
  service?: string,
): GroupFailure | undefined {
  const onsets = startsOf(nodes, 'onset')
  // The node that exceeded the limit dates the failure. A minority may have failed for much longer.
  const decisive = onsets.findIndex((_, index) => isWidespread(index + 1, nodes.length, 0))
  const onset = onsets[decisive]
  if (onset === undefined) return undefined
  const all = nodes.flatMap(({ symptoms }) => symptoms)
  const failure = {
    group: group.name,
    onset,
    ...describeSymptoms(nodes),
    ...(service !== undefined && { service }),
    crashIntervalMs: Math.ceil(all.reduce((longest, { intervalMs }) => Math.max(longest, intervalMs), 0)),
    // A rollout reports the nodes that it lost on its candidate, and the earlier change is no suspect.
    ...(isOnCandidate(group, onset) ? {} : lastChange(view, group, onset)),
  }
  const beganMs = wallMs - monotonicMs + (startsOf(nodes, 'beganMs')[decisive] ?? monotonicMs)
  const nearby = nearbyJobs(view, failure, beganMs, wallMs)
  if (nearby.length > 0) return { ...failure, nearbyJobs: nearby }
  const isOld = group.previous === null || isLongAfter(failure, beganMs)
  const isUnrelated = isOld && all.every(({ is }) => is === 'flagged')
  return isUnrelated && !isSoakingIn(view, group) && !isRaised('failing-group') ? undefined : failure
}

function isOnCandidate(group: GroupContext, onset: number): boolean {
  return (
    !isCommitted(group, onset) &&
    (group.candidate?.revision === onset || group.revisions.some(one => one.revision === onset))
  )
}
