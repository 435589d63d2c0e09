import type { AlertNotification } from '../../../../actors/receiver/statechart.ts'
import { pageOfSubject } from '../../../core/contract/inspector-sections.ts'
import { isTimeout } from '../../../core/contract/cause.ts'
import { parseCause } from '../../../core/leader/parse-cause.ts'
import { truncateText, oneLine } from '../chat-body.ts'
import { firstLineOf } from '../../../core/contract/change-message.ts'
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

interface KindText {
  readonly title: string
  /**
   * `NAME` is a placeholder for the node, group or source, and `JOB` for the job of the change. Omitted if the summary
   * already includes the advice.
   */
  readonly advice?: string
}

const KINDS: Readonly<Record<string, KindText>> = {
  'cloned-node': {
    title: 'two agents run as one node',
    advice: 'Stop the copy, or start it with an empty data directory, a new token and a different name.',
  },
  'conflicting-deployment': {
    title: 'GitOps delivery conflicts with a change in Git',
    advice:
      'Revert the change in Git. To overwrite it instead, run konor rollout retry NAME and approve the plan.',
  },
  'degraded-group': {
    title: 'group is degraded',
    advice: 'Run konor describe group NAME to see which nodes rejected the revision.',
  },
  'blocked-sync': {
    title: 'kube-sync cannot deliver changes',
    advice: 'The pods keep their values. Run konor describe group NAME to see the current error.',
  },
  'drifted-deployment': {
    title: 'deployment has drifted',
    advice:
      'Drift is not repaired automatically. To repair it, run konor rollout retry NAME. To keep the change, deploy it.',
  },
  'drifted-file': {
    title: 'managed file has drifted',
    advice:
      'Run konor describe node NAME to see the file. To keep the edit, make it in the configuration. To discard it, restart konor run.',
  },
  'expiring-certificate': { title: 'a TLS certificate expires soon' },
  'expiring-token': { title: 'join token is expiring' },
  'failed-deployment': { title: 'deployment failed' },
  'failed-rollout': {
    title: 'change was rolled back',
    advice:
      'Fix the value and apply it again, or discard it with konor job undo JOB. If the value was not the cause, run konor rollout retry NAME.',
  },
  'failing-after-urgent': {
    title: 'requests fail after an urgent change',
    advice:
      'Nothing rolls back automatically, because a maintenance page looks the same. Correct the value, or accept the failures.',
  },
  'unhealthy-nodes': {
    title: 'nodes are unhealthy',
    advice: 'Run konor describe group NAME to see the processes. Repair or drain their nodes.',
  },
  'failing-group': {
    title: 'group is failing',
    advice:
      'Nothing rolls back automatically, because a failed dependency looks the same. Run konor describe group NAME to see the processes.',
  },
  flapping: {
    title: 'node is flapping',
    advice: "Check the node's network and load. Run konor node health NAME to see its measurements.",
  },
  'locked-out-group': {
    title: 'no node works, and new ones cannot join',
    advice:
      'Run konor token create NAME, with --ephemeral for containers, and deploy that token. If the service is retired, delete its group.',
  },
  'log-replicas': {
    title: 'NATS replica is unavailable',
    advice: 'Start or replace that NATS server. Do not restart another one until this alert clears.',
  },
  'log-storage': { title: 'NATS storage is filling up', advice: 'Increase the file storage of NATS.' },
  'lost-central': {
    title: 'central is lost',
    advice: 'Start or replace that central. Run konor centrals to see the running ones.',
  },
  'low-disk': { title: "central's disk is nearly full" },
  'low-memory': {
    title: "central's heap is nearly full",
    advice:
      "Raise central's memory limit, or set NODE_OPTIONS=--max-old-space-size=MIB. Then restart central.",
  },
  'missing-program': {
    title: 'process is not running',
    advice:
      'Restart the process. Rollouts wait until it runs. Run konor describe group NAME to see the affected nodes.',
  },
  'offline-nodes': {
    title: 'nodes are offline',
    advice: 'Check the machines and their agents. If a node is permanently gone, run konor node remove NODE.',
  },
  'frozen-takeover': {
    title: 'cluster is still frozen after a takeover',
    advice: 'Run konor doctor to see what the thaw waits for now.',
  },
  'old-backup': { title: 'backup is overdue' },
  'other-versions': { title: 'agent versions differ from central', advice: 'Upgrade the agents.' },
  'overdue-rotation': { title: 'value is overdue for rotation', advice: 'Set a new value.' },
  'pending-fix': {
    title: 'nodes fail until a rollout reaches them',
    advice: 'Promote the change if it is the fix. A rejection or a crash still rolls it back.',
  },
  'broken-route': {
    title: 'a route fails since a change',
    advice: 'If the failures are intended, run konor rollout retry GROUP --ignore-requests.',
  },
  'refused-requests': {
    title: 'change refuses requests',
    advice:
      'Unless the policy has onRefusals: warn, such a change stops if successes lose pace while other nodes are left to compare with.',
  },
  'refused-token': {
    title: 'nodes cannot join with their token',
    advice:
      "Run konor token create NAME, with --ephemeral for containers, and deploy that token. Central's log has the address of each refused node.",
  },
  'slow-requests': {
    title: 'requests got slower with a change',
    advice:
      'Unless the policy has onSlow: warn, such a change stops while other nodes are left to compare with.',
  },
  'stopped-work': {
    title: 'work stopped with a change',
    advice:
      'Unless the policy has onStoppedWork: warn, such a change stops while other nodes are left to compare with.',
  },
  'rising-round-trip': {
    title: 'node latency is high',
    advice: "Check the node's network and load. Run konor node health NAME to see its measurements.",
  },
  'second-central': { title: 'second central detected' },
  'silent-group': {
    title: 'nodes in a group are not reporting',
    advice:
      'Check the machines and their network. Run konor get nodes -o wide to see when each node was last seen.',
  },
  'skewed-versions': {
    title: 'agents in a group run different versions',
    advice: 'Finish the agent upgrade. Run konor get nodes -o wide to see the versions.',
  },
  'source-behind': { title: 'source is out of sync' },
  'stalling-links': {
    title: 'links to central keep stalling',
    advice:
      'Check the MTU and packet loss between these nodes and central. Allow ICMP, or clamp the TCP MSS.',
  },
  test: { title: 'test notification', advice: 'Nothing.' },
  'undone-upgrade': {
    title: 'offer upgrade failed',
    advice:
      'Fix the module and apply the offer again. If the module was not the cause, run konor rollout retry offer/NAME.',
  },
  'unlinked-nodes': {
    title: 'nodes have no link to central',
    advice:
      "These nodes serve stale values. Check their agents' logs, and that they can reach central's link port.",
  },
  'unlooked-deployments': {
    title: 'drift checks are failing',
    advice:
      'Run konor describe deployment PATH to see the error. Check the runners of NAME and their credentials.',
  },
  'unmerged-deployment': {
    title: 'GitOps delivery waits for a merge',
    advice: 'Open a pull request for its branch, and merge it.',
  },
  'unwritable-disk': {
    title: 'agent cannot write to its disk',
    advice: 'Free some space on the node, or repair its disk. The agent then catches up automatically.',
  },
  'waiting-deployment': { title: 'deployment needs manual action' },
  'waiting-rollout': { title: 'rollout needs manual action' },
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
  const title = `[${name}] ${status}: ${KINDS[kind]?.title ?? kind}${times}${about}`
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
  if (kind !== 'failed-rollout' || summaries.length === 0) return KINDS[kind]?.advice
  if (summaries.some(one => one.split(': ', 1)[0]?.includes(WITH_OUTPUTS))) return OUTPUTS_ADVICE
  return summaries.every(describesTimeout) ? TIMEOUT_ADVICE : KINDS[kind]?.advice
}

/** The summary of a failed rollout has its reason after the first colon. */
function describesTimeout(summary: string): boolean {
  return isTimeout(parseCause(summary.slice(summary.indexOf(': ') + 2)))
}

/** Returns the page of a single subject, or the overview for several. */
function pathOf({ count, subjects: [subject = ''] }: AlertNotification): string {
  return (count === 1 ? pageOfSubject(subject)?.path : undefined) ?? '/'
}
