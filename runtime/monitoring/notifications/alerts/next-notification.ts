import type { AlertContext } from '../../../../actors/alert/statechart.ts'
import type { AlertNotification, Incident, ReceiverContext } from '../../../../actors/receiver/statechart.ts'
import { groupAddress, jobAddress } from '../../../../actors/domain/addresses.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { matchesSubject } from './group-filter.ts'
import type { Receiver } from './receivers.ts'

/** Grouping delay for alerts of one kind. It exceeds the ten-second evaluation interval. */
const GROUP_WAIT_MS = 12_000
/** Maximum delay of the first alert while more of its kind keep arriving. */
const GROUP_WAIT_MS_MAX = 60_000
/** How long an alert that was raised and cleared while a receiver was unreachable is still reported. */
const CLEARED_AGE_MS_MAX = 86_400_000
/** Maximum number of alerts that a notification lists. The rest are only counted. */
const ALERTS_NAMED_MAX = 8
const CHANGES_NAMED_MAX = 3

/**
 * Returns a receiver's next notification, or `undefined` if it is up to date. Active alerts come before resolved ones,
 * and critical before warning. The filters only apply to new alerts: an alert that the receiver no longer subscribes to
 * is not reported as resolved.
 */
export function nextNotification(
  view: StateView,
  receiver: ReceiverContext,
  alerts: readonly AlertContext[],
  { severity: least, groups }: Pick<Receiver, 'severity' | 'groups'>,
  nowMs: number,
): AlertNotification | undefined {
  // An incident is a range of records. Other groups' alerts in that range must not keep it open.
  const named = new Set(groups && receiver.open.flatMap(({ subjects }) => subjects))
  const kinds = byKind(alerts.filter(({ subject }) => matchesSubject(groups, subject) || named.has(subject)))
  const isWanted = ({ severity, subject }: AlertContext): boolean =>
    (least === 'warning' || severity === least) && matchesSubject(groups, subject)
  const due = [...kinds.values()]
    .map(alike => alike.filter(alert => isWanted(alert) && isUnreported(alert, receiver, nowMs)))
    .filter(unreported => hasWaited(unreported, nowMs))
    .map(unreported => notificationOf(view, receiver.name, unreported, nowMs))
    .sort((a, b) => urgency(b) - urgency(a) || a.fromSeq - b.fromSeq)
  return due[0] ?? firstResolved(receiver, kinds, nowMs)
}

/**
 * Returns the latest raise. An alert that is raised again while its clear is still pending reuses the actor, but
 * counts as new.
 */
function latestRaise({ raisedAgain, raisedSeq, raisedAtMs }: AlertContext) {
  return raisedAgain ?? { seq: raisedSeq, atMs: raisedAtMs }
}

function isRaised({ clearedAtMs }: AlertContext): boolean {
  return clearedAtMs === null
}

function byKind(alerts: readonly AlertContext[]): ReadonlyMap<string, readonly AlertContext[]> {
  const oldestFirst = alerts.toSorted((a, b) => latestRaise(a).seq - latestRaise(b).seq)
  return Map.groupBy(oldestFirst, ({ kind }) => kind)
}

function isUnreported(alert: AlertContext, { toldSeq, sinceMs }: ReceiverContext, nowMs: number): boolean {
  if (latestRaise(alert).seq <= (toldSeq[alert.kind] ?? 0)) return false
  return alert.clearedAtMs === null || alert.clearedAtMs > Math.max(sinceMs, nowMs - CLEARED_AGE_MS_MAX)
}

function hasWaited(unreported: readonly AlertContext[], nowMs: number): boolean {
  const [first, last] = [unreported[0], unreported.at(-1)]
  if (first === undefined || last === undefined) return false
  // A backward clock jump must not delay an alert.
  const ageMs = (alert: AlertContext): number => Math.abs(nowMs - latestRaise(alert).atMs)
  return ageMs(last) >= GROUP_WAIT_MS || ageMs(first) >= GROUP_WAIT_MS_MAX
}

function urgency({ event, severity }: AlertNotification): number {
  if (event !== 'raised') return 0
  return severity === 'critical' ? 2 : 1
}

function notificationOf(
  view: StateView,
  receiver: string,
  unreported: readonly AlertContext[],
  atMs: number,
): AlertNotification {
  const raisings = unreported.map(latestRaise)
  const named = [...unreported.filter(isRaised), ...unreported.filter(one => !isRaised(one))].slice(
    0,
    ALERTS_NAMED_MAX,
  )
  const isOver = !unreported.some(isRaised)
  return {
    receiver,
    event: isOver ? 'passed' : 'raised',
    kind: unreported[0]?.kind ?? '',
    fromSeq: raisings[0]?.seq ?? 0,
    toSeq: raisings.at(-1)?.seq ?? 0,
    raisedAtMs: raisings[0]?.atMs ?? atMs,
    atMs,
    severity: unreported.some(({ severity }) => severity === 'critical') ? 'critical' : 'warning',
    count: unreported.length,
    subjects: named.map(({ subject }) => subject),
    summaries: named.map(one => (isOver || isRaised(one) ? one.summary : `(over) ${one.summary}`)),
    changes: changesOf(view, unreported),
    reason: isOver ? (unreported.at(-1)?.reason ?? null) : null,
  }
}

function firstResolved(
  { name, open }: ReceiverContext,
  kinds: ReadonlyMap<string, readonly AlertContext[]>,
  nowMs: number,
): AlertNotification | undefined {
  const belongsToIncident = ({ fromSeq, toSeq }: Incident, alert: AlertContext): boolean =>
    latestRaise(alert).seq >= fromSeq && latestRaise(alert).seq <= toSeq
  const over = open.find(
    one => !kinds.get(one.kind)?.some(alert => isRaised(alert) && belongsToIncident(one, alert)),
  )
  if (over === undefined) return undefined
  const alerts = kinds.get(over.kind)?.filter(alert => belongsToIncident(over, alert)) ?? []
  const endsMs = alerts.map(({ clearedAtMs }) => clearedAtMs ?? nowMs)
  return {
    ...over,
    receiver: name,
    event: 'over',
    atMs: alerts.length === 0 ? nowMs : Math.max(...endsMs),
    summaries: alerts.slice(0, ALERTS_NAMED_MAX).map(({ summary }) => summary),
    changes: [],
    reason: alerts.at(-1)?.reason ?? null,
  }
}

/** An alert about a change refers to its job, either directly or through a group revision. */
function changesOf(view: StateView, alerts: readonly AlertContext[]): AlertNotification['changes'] {
  const jobs = alerts.flatMap(({ evidence: { job, group, revision } }) => {
    if (typeof job === 'string') return [job]
    if (typeof group !== 'string') return []
    const made = contextAt(view, groupAddress(group))?.revisions.find(one => one.revision === revision)
    return made === undefined ? [] : [made.job]
  })
  return [...new Set(jobs)]
    .filter(job => job !== '')
    .slice(0, CHANGES_NAMED_MAX)
    .flatMap(job => {
      const known = contextAt(view, jobAddress(job))
      return known === undefined ? [] : [{ job, by: known.by, message: known.message ?? null }]
    })
}
