import { reasonExcerpt } from '../../../actors/domain/reason-excerpt.ts'
import type { AlertContent } from '../../../actors/alert/statechart.ts'
import { groupAddress, policyRunAddress, rolloutAddress } from '../../../actors/domain/addresses.ts'
import { stopCommand } from '../../core/leader/stop-command.ts'
import { awaitsRefill, awaitsUser } from '../../core/leader/awaits-user.ts'
import { explainLosses } from '../../core/leader/waves/explain-losses.ts'
import { unclearRequestsAdvice } from '../../core/leader/waves/explain-unclear-requests.ts'
import { missingEvidence, pausedWaitText } from '../../core/leader/stalled-waits.ts'
import { isWaitPaused } from '../../core/leader/state-queries.ts'
import { type ActorRecord, contextAt, contextOf, isInState, liveAt } from '../../core/kernel/actor-record.ts'
import type { Sliced } from '../../core/kernel/slices.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { type Anomaly, anomalyKey, WITH_OUTPUTS } from './anomalies/anomaly.ts'
import { brokenRouteAlerts } from './watch-broken-routes.ts'
import { isUserRollback } from '../../core/contract/cause.ts'
import { withSuspects } from '../../core/contract/suspects.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import { storedText } from '../../../actors/domain/stored-text.ts'
import { committedRejections, withFallbacks } from '../../core/leader/committed-rejections.ts'
import { keysText } from '../../core/leader/committed-values.ts'
import { parseCause } from '../../core/leader/parse-cause.ts'
import {
  alreadyFailingText,
  type GroupFailure,
  isReverted,
  lastChange,
  suspectOf,
} from '../../core/leader/suspected-change.ts'
import { deliversOutputs } from '../../core/leader/output-jobs.ts'
import { REQUEST_WARNINGS } from '../../../policies/vocabulary/request-record.ts'

/** Maximum length of a reason in an alert. Reasons contain text from processes and are sent to webhooks. */
const ALERT_REASON_LENGTH_MAX = 500
const GROUPS_PER_SLICE = 200
const WARNING_ALERT_MS = 3_600_000
const WARNING_ALERTS = {
  warning: { kind: 'refused-requests', does: 'refuses requests' },
  slowWarning: { kind: 'slow-requests', does: 'may slow down requests' },
  workWarning: { kind: 'stopped-work', does: 'may stop work' },
} as const

/**
 * Derives rollout alerts from the state: a group's last change was rolled back or needs manual action, or the group is
 * degraded. `open` holds the currently active alerts.
 */
export function* watchRollouts(
  view: StateView,
  open: readonly AlertContent[],
  failures: ReadonlyMap<string, GroupFailure>,
  wallMs: number,
): Sliced<readonly Anomaly[]> {
  const alerts: Anomaly[] = []
  for (const [index, { address }] of view.list('group').entries()) {
    if (index > 0 && index % GROUPS_PER_SLICE === 0) yield
    // The state can change during a pause, and a group must match its rollouts.
    const record = liveAt(view, address)
    if (record === undefined) continue
    alerts.push(
      ...failedRollout(view, record, open, failures.get(contextOf(record).name)),
      ...waitingRollout(view, record),
      ...brokenRouteAlerts(view, contextOf(record), open),
      ...requestWarnings(view, record, wallMs),
      ...degradedGroup(view, record, failures.get(contextOf(record).name), wallMs),
    )
  }
  return [...alerts, ...pausedWaits(view)]
}

/** Returns one alert per group. */
function pausedWaits(view: StateView): Anomaly[] {
  const byGroup = new Map(
    view
      .list('wait')
      .filter(isWaitPaused)
      .map(record => [contextOf(record).group, record]),
  )
  return [...byGroup].map(([group, record]) => ({
    kind: 'waiting-rollout',
    subject: groupAddress(group),
    severity: 'warning',
    summary: `a change to ${group} is ${pausedWaitText(view, record)}`,
    evidence: { group, job: contextOf(record).job, reasons: [bounded(missingEvidence(view, record))] },
  }))
}

function failedRollout(
  view: StateView,
  record: ActorRecord<'group'>,
  open: readonly AlertContent[],
  failure: GroupFailure | undefined,
): Anomaly[] {
  const { name, revisions, committed } = contextOf(record)
  const last = revisions.find(({ kind }) => kind !== 'restore')
  if (last?.outcome !== 'rolled-back' || last.digest === committed?.digest) return []
  const { revision, job } = last
  const about = { kind: 'failed-rollout', subject: rolloutAddress(name, revision) } as const
  const rollout = view.get(about.subject)
  // Central prunes old rollouts. An active alert for a pruned rollout stays unchanged.
  if (rollout === undefined)
    return open
      .filter(alert => anomalyKey(alert) === anomalyKey(about))
      .map(alert => ({ ...alert, ...about }))
  const reason = contextOf(rollout).reason ?? ''
  if (isUserRollback(parseCause(reason))) return []
  const alreadyFailing = alreadyFailingText(failure, revision)
  const content = deliversOutputs(view, job) ? ` ${WITH_OUTPUTS}` : ''
  const summary = `revision ${revision} of ${name}${content} was rolled back: ${bounded(reason)}`
  return [
    {
      ...about,
      severity: 'warning',
      summary: alreadyFailing === undefined ? summary : `${summary}. ${alreadyFailing}`,
      evidence: {
        group: name,
        revision,
        job,
        reason: bounded(reason),
        ...(alreadyFailing && { alreadyFailing }),
      },
    },
  ]
}

/** Central does not know when a symptom ends, so its alert lasts for a fixed time after the commit. */
function requestWarnings(view: StateView, record: ActorRecord<'group'>, wallMs: number): Anomaly[] {
  const group = contextOf(record)
  const recent = group.revisions.filter(
    ({ outcome, atMs }) =>
      outcome === 'pending' || (outcome === 'committed' && wallMs - atMs < WARNING_ALERT_MS),
  )
  return recent.flatMap(change => {
    const [{ name }, { revision, job, carries }] = [group, change]
    const requests = contextAt(view, policyRunAddress(name, revision))?.requests
    return REQUEST_WARNINGS.flatMap(field => {
      const [warning, { kind, does }] = [requests?.[field], WARNING_ALERTS[field]]
      if (
        warning === undefined ||
        isReverted(view, group, { job, revision, ...(carries && { otherJobs: carries }) })
      )
        return []
      const others = carries ? `. Its rollout also has these jobs: ${keysText(carries)}` : ''
      return {
        kind,
        subject: rolloutAddress(name, revision),
        severity: 'warning',
        summary: `revision ${revision} of ${name} ${does}: ${bounded(warning)}. If that is not intended, run ${stopCommand(view, name, change)}${others}`,
        evidence: { group: name, revision, job, reasons: [bounded(warning)] },
      } as const
    })
  })
}

function waitingRollout(view: StateView, record: ActorRecord<'group'>): Anomaly[] {
  const { name, candidate, reason } = contextOf(record)
  if (candidate === null) return []
  const { revision, job } = candidate
  const about = {
    kind: 'waiting-rollout',
    subject: rolloutAddress(name, revision),
    severity: 'warning',
  } as const
  const losses = explainLosses(view, contextAt(view, about.subject))
  if (losses !== undefined) {
    const evidence = { group: name, revision, job, reasons: [bounded(losses.text)] }
    return [{ ...about, summary: `revision ${revision} of ${name} is waiting: ${losses.text}`, evidence }]
  }
  if (parseCause(reason)?.code === 'paused-by-user') return []
  const run = view.get(policyRunAddress(name, revision))
  if (run === undefined || !awaitsUser(run)) return []
  const { findings = [] } = contextOf(run)
  const why = reason === null ? findings : [reason]
  const because = why.length === 0 ? '' : ` (${bounded(why.join('; '))})`
  const advice =
    parseCause(reason)?.code === 'requests-unclear' ? `. First ${unclearRequestsAdvice(name)}` : ''
  const continueCommand = `konor rollout ${reason === null && !awaitsRefill(run) ? 'promote' : 'resume'} ${name}`
  return [
    {
      ...about,
      summary: `revision ${revision} of ${name} needs manual action${because}: run ${continueCommand} or ${stopCommand(view, name, candidate)}${advice}`,
      evidence: { group: name, revision, job, reasons: why.map(bounded) },
    },
  ]
}

function degradedGroup(
  view: StateView,
  record: ActorRecord<'group'>,
  failure: GroupFailure | undefined,
  wallMs: number,
): Anomaly[] {
  if (!isInState(record, 'degraded')) return []
  const { name, reason, committed, tracked } = contextOf(record)
  const rollout = tracked === null ? undefined : view.get(rolloutAddress(name, tracked))
  const refusals = rollout === undefined ? [] : contextOf(rollout).refusals
  const change = failure === undefined ? lastChange(view, contextOf(record)) : suspectOf(failure)
  const count = committedRejections(view, { name, tracked }).length
  const isCounted = count > 0 && parseCause(reason ?? '')?.code === 'committed-rejected'
  const current = isCounted ? storedText({ fold: FOLD_VERSION }).committedRejected(count) : (reason ?? '')
  const problem = withFallbacks(bounded([current, ...refusals].join('; ')), view, contextOf(record))
  const retry =
    rollout && contextOf(rollout).mitigation
      ? `. If these values are not the cause, repair the processes and run konor rollout retry ${name}`
      : ''
  return [
    {
      kind: 'degraded-group',
      subject: groupAddress(name),
      severity: 'warning',
      summary: withSuspects(`${name} is degraded: ${problem}${retry}`, change ?? {}, wallMs),
      evidence: { ...change, group: name, revision: committed?.revision ?? null, reasons: refusals },
    },
  ]
}

function bounded(reason: string): string {
  return reasonExcerpt(reason, ALERT_REASON_LENGTH_MAX)
}
