import type { AlertWords } from '../../../actors/alert/chart.ts'
import { groupAddress, policyRunAddress, rolloutAddress } from '../../../actors/vocabulary/addresses.ts'
import { awaitsPerson } from '../../core/leader/awaits-person.ts'
import { type ActorRecord, contextOf, isDone, isIn } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { type Anomaly, anomalyKey } from './anomalies/anomaly.ts'

/** How much of a reason an alert tells: it holds the words of programs, and goes to webhooks. */
export const ALERT_REASON_LENGTH_MAX = 500

const PAUSED_BY_SOMEBODY = 'paused by an admin'

/** Reasons of rollouts that somebody took back: they know it. */
export const BY_SOMEBODY = /^(rolled-back$|superseded by job )/

/**
 * What the state says of rollouts by itself: the last change of a group went back or waits for a person, or the group
 * is degraded. `open` is what is raised already.
 */
export function watchRollouts(view: StateView, open: readonly AlertWords[]): readonly Anomaly[] {
  const groups = view.list('group').filter(record => !isDone(record))
  return groups.flatMap(record => [
    ...failedRollout(view, record, open),
    ...waitingRollout(view, record),
    ...degradedGroup(view, record),
  ])
}

function failedRollout(
  view: StateView,
  record: ActorRecord<'group'>,
  open: readonly AlertWords[],
): Anomaly[] {
  const { name, revisions, committed } = contextOf(record)
  const last = revisions.find(({ kind }) => kind !== 'restore')
  if (last?.outcome !== 'rolled-back' || last.digest === committed?.digest) return []
  const { revision, job } = last
  const about = { kind: 'failed-rollout', subject: rolloutAddress(name, revision) } as const
  const rollout = view.get(about.subject)
  // Rollouts that ended long ago are forgotten: what is raised for one stays raised, in the words that it has.
  if (rollout === undefined)
    return open
      .filter(alert => anomalyKey(alert) === anomalyKey(about))
      .map(alert => ({ ...alert, ...about }))
  const reason = contextOf(rollout).reason ?? ''
  if (BY_SOMEBODY.test(reason)) return []
  return [
    {
      ...about,
      severity: 'warning',
      summary: `revision ${revision} of ${name} was rolled back: ${bounded(reason)}`,
      evidence: { group: name, revision, job, reason: bounded(reason) },
    },
  ]
}

function waitingRollout(view: StateView, record: ActorRecord<'group'>): Anomaly[] {
  const { name, candidate, reason } = contextOf(record)
  if (candidate === null || reason === PAUSED_BY_SOMEBODY) return []
  const { revision, job } = candidate
  const run = view.get(policyRunAddress(name, revision))
  if (run === undefined || !awaitsPerson(run)) return []
  const { findings = [] } = contextOf(run)
  const why = reason === null ? findings : [reason]
  const because = why.length === 0 ? '' : ` (${bounded(why.join('; '))})`
  const goesOn = `konor rollout ${reason === null ? 'promote' : 'resume'} ${name}`
  return [
    {
      kind: 'waiting-rollout',
      subject: rolloutAddress(name, revision),
      severity: 'warning',
      summary: `revision ${revision} of ${name} needs manual action${because}: run ${goesOn} or konor rollout abort ${name}`,
      evidence: { group: name, revision, job, reasons: why.map(bounded) },
    },
  ]
}

function degradedGroup(view: StateView, record: ActorRecord<'group'>): Anomaly[] {
  if (!isIn(record, 'degraded')) return []
  const { name, reason, committed, tracked } = contextOf(record)
  const rollout = tracked === null ? undefined : view.get(rolloutAddress(name, tracked))
  const refusals = rollout === undefined ? [] : contextOf(rollout).refusals
  return [
    {
      kind: 'degraded-group',
      subject: groupAddress(name),
      severity: 'warning',
      summary: `${name} is degraded: ${bounded([reason ?? '', ...refusals].join('; '))}`,
      evidence: { group: name, revision: committed?.revision ?? null, reasons: refusals },
    },
  ]
}

function bounded(reason: string): string {
  return reason.length <= ALERT_REASON_LENGTH_MAX
    ? reason
    : `${reason.slice(0, ALERT_REASON_LENGTH_MAX - 1).toWellFormed()}…`
}
