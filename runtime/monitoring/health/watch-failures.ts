// Finds the groups in which too many processes do not work, or fail requests. For each group:
//
//   node-histories ─► node-symptoms ─► vacancy-symptoms ─► judge-symptoms ─► next-page
//
// The alert stores the suspected job, so neither a later change nor a restart of central changes it.

import { alertAddress, groupAddress } from '../../../actors/domain/addresses.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import { isOverdue } from '../../../actors/subscription/absences.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { isInState, liveContexts } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Settlement } from '../../core/leader/commands/vacancies.ts'
import {
  alertedFailure,
  failureSummary,
  type GroupFailure,
  isReverted,
} from '../../core/leader/suspected-change.ts'
import { followersOf } from '../../core/leader/waves/wave-outlook.ts'
import type { Anomaly } from './anomalies/anomaly.ts'
import { withoutIdleServices } from './idle-services.ts'
import {
  afterUrgentAlert,
  type Evaluation,
  groupFailure,
  type JudgedNode,
  unhealthyNodesAlert,
  withSymptoms,
} from './judge-symptoms.ts'
import { type Findings, nextPage } from './next-page.ts'
import type { NodeHistories } from './node-histories.ts'
import { judgedNode } from './node-symptoms.ts'
import { groupFacts } from './process-states.ts'
import { settlementsOf, withVacancies } from './vacancy-symptoms.ts'
import type { AlertKind } from './alert-kinds.ts'

export interface Failures {
  readonly alerts: readonly Anomaly[]
  /** Includes the failures that are still too short for an alert. They already explain why a later change fails. */
  readonly byGroup: ReadonlyMap<string, GroupFailure>
  /** The records of open places that the journal can close. */
  readonly settled: readonly Settlement[]
}

export function watchFailures(
  view: StateView,
  histories: NodeHistories,
  monotonicMs: number,
  wallMs: number,
): Failures {
  const groups = liveContexts(view.list('group'))
  histories.keepOnly(new Set(groups.map(({ name }) => name)))
  const results = groups.map(group => watchGroup({ view, group, monotonicMs, wallMs }, histories))
  return {
    alerts: results.flatMap(one => one.alerts),
    byGroup: new Map(results.flatMap(({ failure }) => (failure ? [[failure.group, failure]] : []))),
    settled: results.flatMap(one => one.settled),
  }
}

function watchGroup(
  { view, group, monotonicMs, wallMs }: Omit<Evaluation, 'isRaised'>,
  histories: NodeHistories,
): Omit<Failures, 'byGroup'> & { readonly failure: GroupFailure | undefined } {
  const members = followersOf(view, group.name)
  const isRaised = (kind: AlertKind): boolean => hasAlert(view, group, kind)
  const at = { ...groupFacts(view, group, members, wallMs), monotonicMs, isRaised }
  const alerted = alertedFailure(view, group)
  const byNode = histories.advance(at, members, alerted?.undoneIn, monotonicMs)
  const online = withSymptoms(
    members.flatMap(sub => judgedNode(at, sub, byNode.get(sub.node)) ?? []),
    ({ is, onset }) => is !== 'flagged' || onset >= (alerted?.undoneIn ?? 0),
  )
  const nodes = withVacancies(at, members, withoutIdleServices(at, members, online))
  const previous = alerted ?? (isRaised('failing-group') ? 'foreign' : undefined)
  const { page, failure, forgetsSymptoms } = nextPage(previous, findingsOf(at, members, nodes))
  if (forgetsSymptoms) histories.forgetSymptoms(group.name)
  return {
    alerts: [
      ...afterUrgentAlert(at, nodes),
      ...(forgetsSymptoms && !isRaised('unhealthy-nodes') ? [] : unhealthyNodesAlert(at, nodes)),
      ...(page ? [alertOf(page, wallMs)] : []),
    ],
    failure,
    settled: settlementsOf(at, members, online),
  }
}

function findingsOf(
  at: Evaluation,
  members: readonly SubscriptionContext[],
  nodes: readonly JudgedNode[],
): Findings {
  // The group's record states what became of an offline pod or container. Only a host may return with its fault.
  const isHidden = ({ offline, absences = [], stay }: SubscriptionContext): boolean =>
    offline ? stay !== null : absences.some(one => one.cause === 'starting' && !isOverdue(one, at.wallMs))
  return {
    lasting: groupFailure(
      at,
      withSymptoms(nodes, one => one.isLasting),
    ),
    recent: groupFailure(at, nodes),
    likely: groupFailure(
      at,
      withSymptoms(nodes, one => one.isLasting || one.is !== 'missing'),
    ),
    isUnknown: nodes.length === 0 && members.some(isHidden),
    isReverted: failure => isReverted(at.view, at.group, failure),
  }
}

function hasAlert(view: StateView, { name }: GroupContext, kind: AlertKind): boolean {
  const record = view.get(alertAddress(kind, groupAddress(name)))
  return record !== undefined && isInState(record, 'raised')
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
