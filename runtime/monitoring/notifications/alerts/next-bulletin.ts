import type { AlertContext, AlertSeverity } from '../../../../actors/alert/chart.ts'
import type { Bulletin, Incident, ReceiverContext } from '../../../../actors/receiver/chart.ts'
import { groupAddress, jobAddress } from '../../../../actors/vocabulary/addresses.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'

/** An alert waits for others of its kind. This is longer than the ten seconds between two looks of analytics. */
export const GROUP_WAIT_MS = 12_000
/** While more and more of a kind come, the first of them waits no longer than this. */
export const GROUP_WAIT_MS_MAX = 60_000
/** What came and went while a receiver was away is news for so long. */
export const PASSED_AGE_MS_MAX = 86_400_000
/** Alerts that a bulletin names; it counts the others. */
export const ALERTS_NAMED_MAX = 8
const CHANGES_NAMED_MAX = 3

/**
 * What a receiver is to hear next; undefined when it knows all. What is wrong goes before what is over, and the
 * critical before the rest. `least` only limits the news: an alert that the receiver no longer wants is not over.
 */
export function nextBulletin(
  view: StateView,
  receiver: ReceiverContext,
  alerts: readonly AlertContext[],
  least: AlertSeverity,
  nowMs: number,
): Bulletin | undefined {
  const kinds = byKind(alerts)
  const isWanted = ({ severity }: AlertContext): boolean => least === 'warning' || severity === least
  const due = [...kinds.values()]
    .map(alike => alike.filter(alert => isWanted(alert) && isNews(alert, receiver, nowMs)))
    .filter(news => hasWaited(news, nowMs))
    .map(news => bulletinOf(view, receiver.name, news, nowMs))
    .sort((a, b) => urgency(b) - urgency(a) || a.fromSeq - b.fromSeq)
  return due[0] ?? firstOver(receiver, kinds, nowMs)
}

/** An alert that is raised again while a webhook is still owed its end is the same actor, and news all the same. */
function raising({ raisedAgain, raisedSeq, raisedAtMs }: AlertContext) {
  return raisedAgain ?? { seq: raisedSeq, atMs: raisedAtMs }
}

function isRaised({ clearedAtMs }: AlertContext): boolean {
  return clearedAtMs === null
}

function byKind(alerts: readonly AlertContext[]): ReadonlyMap<string, readonly AlertContext[]> {
  const kinds = new Map<string, AlertContext[]>()
  for (const alert of alerts.toSorted((a, b) => raising(a).seq - raising(b).seq))
    if (kinds.get(alert.kind)?.push(alert) === undefined) kinds.set(alert.kind, [alert])
  return kinds
}

function isNews(alert: AlertContext, { toldSeq, sinceMs }: ReceiverContext, nowMs: number): boolean {
  if (raising(alert).seq <= (toldSeq[alert.kind] ?? 0)) return false
  return alert.clearedAtMs === null || alert.clearedAtMs > Math.max(sinceMs, nowMs - PASSED_AGE_MS_MAX)
}

function hasWaited(news: readonly AlertContext[], nowMs: number): boolean {
  const [first, last] = [news[0], news.at(-1)]
  if (first === undefined || last === undefined) return false
  // A clock that was set back must not hold an alert until it has caught up.
  const ageMs = (alert: AlertContext): number => Math.abs(nowMs - raising(alert).atMs)
  return ageMs(last) >= GROUP_WAIT_MS || ageMs(first) >= GROUP_WAIT_MS_MAX
}

function urgency({ event, severity }: Bulletin): number {
  if (event !== 'raised') return 0
  return severity === 'critical' ? 2 : 1
}

function bulletinOf(
  view: StateView,
  receiver: string,
  news: readonly AlertContext[],
  atMs: number,
): Bulletin {
  const raisings = news.map(raising)
  const named = [...news.filter(isRaised), ...news.filter(one => !isRaised(one))].slice(0, ALERTS_NAMED_MAX)
  const isOver = !news.some(isRaised)
  return {
    receiver,
    event: isOver ? 'passed' : 'raised',
    kind: news[0]?.kind ?? '',
    fromSeq: raisings[0]?.seq ?? 0,
    toSeq: raisings.at(-1)?.seq ?? 0,
    raisedAtMs: raisings[0]?.atMs ?? atMs,
    atMs,
    severity: news.some(({ severity }) => severity === 'critical') ? 'critical' : 'warning',
    count: news.length,
    subjects: named.map(({ subject }) => subject),
    summaries: named.map(one => (isOver || isRaised(one) ? one.summary : `(over) ${one.summary}`)),
    changes: changesOf(view, news),
    reason: isOver ? (news.at(-1)?.reason ?? null) : null,
  }
}

function firstOver(
  { name, open }: ReceiverContext,
  kinds: ReadonlyMap<string, readonly AlertContext[]>,
  nowMs: number,
): Bulletin | undefined {
  const isOf = ({ fromSeq, toSeq }: Incident, alert: AlertContext): boolean =>
    raising(alert).seq >= fromSeq && raising(alert).seq <= toSeq
  const over = open.find(one => !kinds.get(one.kind)?.some(alert => isRaised(alert) && isOf(one, alert)))
  if (over === undefined) return undefined
  const alerts = kinds.get(over.kind)?.filter(alert => isOf(over, alert)) ?? []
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

/** An alert about a change names its job, or the revision of a group that the job made. */
function changesOf(view: StateView, alerts: readonly AlertContext[]): Bulletin['changes'] {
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
