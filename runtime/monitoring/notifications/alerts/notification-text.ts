import type { AlertNotification } from '../../../../actors/receiver/statechart.ts'
import { pageOfSubject } from '../../../core/contract/inspector-sections.ts'
import { isTimeout } from '../../../core/contract/cause.ts'
import { parseCause } from '../../../core/leader/parse-cause.ts'
import { truncateText, oneLine } from '../chat-body.ts'
import { firstLineOf } from '../../../core/contract/change-message.ts'
import { declarationOf } from '../../health/alert-kinds.ts'
import { WITH_OUTPUTS } from '../../health/anomalies/anomaly.ts'

/** With these limits, the longest notification fits in one Slack block without losing its advice. */
const TITLE_LENGTH_MAX = 200
const ONLY_SUMMARY_LENGTH_MAX = 1_000
/** Several summaries share this length. */
const SUMMARIES_LENGTH_MAX = 1_280
const CHANGE_LENGTH_MAX = 280

export const LINK_TITLE = 'Open in the web UI'

/** The cluster that sends a notification. */
export interface Sender {
  /** Its `--label`, or its ID by default. */
  readonly name: string
  /** The inspector's public URL. Without it, notifications have no link. */
  readonly publicUrl?: string
}

/** The human-readable text of a notification, for any channel. The title and lines contain no control characters. */
export interface NotificationText {
  readonly title: string
  readonly lines: readonly string[]
  readonly link?: string
}

const TIMEOUT_ADVICE =
  'When the nodes and processes are ready, run konor rollout retry NAME. To discard the change, run konor job undo JOB.'

const OUTPUTS_ADVICE =
  'The earlier outputs may no longer work. Fix the processes or the deployment, and run konor rollout retry NAME.'

const STATUS_LABELS = {
  over: 'Resolved',
  passed: 'Raised and resolved',
  warning: 'Warning',
  critical: 'Critical',
}

export function notificationText(
  notification: AlertNotification,
  { name, publicUrl }: Sender,
): NotificationText {
  const { event, kind, severity, count, subjects } = notification
  const names = [...new Set(subjects.flatMap(subject => pageOfSubject(subject)?.name ?? []))]
  const more = count > subjects.length ? ` and ${count - subjects.length} more` : ''
  const about = names.length === 0 ? '' : `: ${names.join(', ')}${more}`
  const times = count === 1 ? '' : ` (${count} alerts)`
  const status = STATUS_LABELS[event === 'raised' ? severity : event]
  const title = `[${name}] ${status}: ${declarationOf(kind)?.title ?? kind}${times}${about}`
  return {
    title: truncateText(oneLine(title), TITLE_LENGTH_MAX),
    lines: [...eventLines(notification), ...closingLines(notification, names)].map(oneLine),
    ...(publicUrl === undefined ? {} : { link: `${publicUrl}${pathOf(notification)}` }),
  }
}

function eventLines({ count, summaries, changes }: AlertNotification): readonly string[] {
  const lengthMax = Math.min(ONLY_SUMMARY_LENGTH_MAX, Math.floor(SUMMARIES_LENGTH_MAX / summaries.length))
  const listed = summaries.map(one =>
    count === 1 ? truncateText(one, ONLY_SUMMARY_LENGTH_MAX) : `• ${truncateText(one, lengthMax)}`,
  )
  const unlisted = count - listed.length
  return [
    ...listed,
    ...(listed.length > 0 && unlisted > 0 ? [`• and ${unlisted} more: run konor get alerts`] : []),
    ...changes.map(({ job, by, message }) =>
      truncateText(
        `Changed by ${by} in job ${job}${message === null ? '' : `: “${firstLineOf(message)}”`}`,
        CHANGE_LENGTH_MAX,
      ),
    ),
  ]
}

function closingLines(
  { event, kind, reason, raisedAtMs, changes, summaries }: AlertNotification,
  names: readonly string[],
): readonly string[] {
  const since = `Raised at ${new Date(raisedAtMs).toISOString().slice(0, 19).replace('T', ' ')} UTC.`
  if (event !== 'raised') return [`${since} Resolved${reason === null ? '' : `: ${reason}`}.`]
  const only = names.length === 1 ? names[0] : undefined
  const job = changes.length === 1 ? changes[0]?.job : undefined
  const advice = adviceFor(kind, summaries)
    ?.replace('JOB', job ?? 'ID')
    .replaceAll('NAME', () => only ?? 'NAME')
  return [...(advice === undefined ? [] : [`What to do: ${advice}`]), since]
}

function adviceFor(kind: string, summaries: readonly string[]): string | undefined {
  if (kind !== 'failed-rollout' || summaries.length === 0) return declarationOf(kind)?.advice
  if (summaries.some(one => one.split(': ', 1)[0]?.includes(WITH_OUTPUTS))) return OUTPUTS_ADVICE
  return summaries.every(describesTimeout) ? TIMEOUT_ADVICE : declarationOf(kind)?.advice
}

/** The summary of a failed rollout has its reason after the first colon. */
function describesTimeout(summary: string): boolean {
  return isTimeout(parseCause(summary.slice(summary.indexOf(': ') + 2)))
}

/** Returns the page of a single subject, or the overview for several. */
function pathOf({ count, subjects: [subject = ''] }: AlertNotification): string {
  return (count === 1 ? pageOfSubject(subject)?.path : undefined) ?? '/'
}
