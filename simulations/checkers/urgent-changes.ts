import { ChangeHistory, nameOf, PROMPT_MS, timeOf, type Write } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { lostWrites, movedValues, waitsOf } from './overtaken-changes.ts'
import { desiredStateIn } from './wire-history.ts'

/**
 * Guarantee 19: an urgent change passes order, soak, windows and waves, and is marked. It carries no other waiting
 * change to a group. No other write of a new value is immediate.
 */
export function urgentChanges(evidence: Evidence): Violation[] {
  const history = new ChangeHistory(evidence)
  const findings = history.writes
    .filter(({ isUrgent }) => isUrgent)
    .flatMap(urgent => {
      const others = history.writes.filter(other => other !== urgent)
      return [
        ...missingMarks(history, urgent),
        ...waitsOf(history, urgent),
        ...lateOffers(history, urgent),
        ...movedValues(history, urgent, others),
        ...lostWrites(history, urgent, others),
      ]
    })
  const unrequested = history.writes
    .filter(({ id, isUrgent }) => !isUrgent && history.immediate.has(id))
    .map(write => `${nameOf(write)} is immediate, although its caller did not ask for that`)
  return asViolations(19, [...findings, ...unrequested])
}

function missingMarks(history: ChangeHistory, urgent: Write): string[] {
  const view = history.evidence.jobs.find(({ id }) => id === urgent.id)
  const isAudited = history
    .ofType('audit')
    .some(({ seq, data }) => seq === urgent.seq && JSON.stringify(data['detail'] ?? {}).includes('urgent'))
  return [
    ...(view === undefined || view.urgent === true
      ? []
      : [`the job of ${nameOf(urgent)} is not marked urgent`]),
    ...(isAudited ? [] : [`the audit entry of ${nameOf(urgent)} is not marked urgent`]),
  ]
}

/** Finds groups that start late, and connected nodes that get the revision late. Only an immediate job may delay it. */
function lateOffers(history: ChangeHistory, urgent: Write): string[] {
  const dueMs = urgent.atMs + PROMPT_MS
  const hasCompetingJob = history.jobs.some(
    ({ id, atMs, endMs }) =>
      id !== urgent.id && history.immediate.has(id) && atMs <= dueMs && endMs >= urgent.atMs,
  )
  if (hasCompetingJob || history.hasFaults(urgent.atMs, dueMs)) return []
  const starts = history.eventsOf(urgent, 'rollout.started')
  const first = starts.filter((one, index) => starts.findIndex(({ group }) => group === one.group) === index)
  return first.flatMap(({ group, revision, atMs }) => {
    if (atMs > dueMs) return [`${nameOf(urgent)} started in ${group} only ${timeOf(atMs)}`]
    const offers = history.evidence.wire.filter(({ t, isSent, body }) => {
      if (t !== 'desire' || !isSent || desiredStateIn(body).group !== group) return false
      const { candidate, committed } = desiredStateIn(body)
      return candidate?.revision === revision || committed?.revision === revision
    })
    return [...new Set(offers.map(({ to }) => to))]
      .filter(node => !offers.some(one => one.to === node && one.atMs <= dueMs))
      .filter(node => history.isConnected(node, group, urgent.atMs, dueMs))
      .map(node => `${nameOf(urgent)} had not reached ${node} in ${group} ${timeOf(dueMs)}`)
  })
}
