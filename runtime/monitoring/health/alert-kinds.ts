// Declares each kind of alert once. `docs/reference/alerts.md` states when each is raised.

const MINUTE_MS = 60_000

export interface AlertDeclaration {
  /** For notifications. */
  readonly title: string
  /**
   * `NAME` is a placeholder for the node, group or source, and `JOB` for the job of the change. Omitted if the summary
   * already includes the advice.
   */
  readonly advice?: string
  /** The reason to record when the alert clears. */
  readonly clearReason?: string
  /** How long the problem lasts before it raises the alert. Absent if the evidence decides, and not its age. */
  readonly afterMs?: number
  /** While an alert of these kinds is about the same group, this one is not raised. A raised one stays. */
  readonly suppressedBy?: readonly string[]
}

export const ALERTS = {
  'blocked-sync': {
    title: 'kube-sync cannot deliver changes',
    advice: 'The pods keep their values. Run konor describe group NAME to see the current error.',
    clearReason: 'kube-sync can deliver changes again',
    afterMs: 30_000,
  },
  'broken-route': {
    title: 'a route fails since a change',
    advice: 'If the failures are intended, run konor rollout retry GROUP --ignore-requests.',
    clearReason: 'the route has succeeded, or the change was undone, accepted or committed over a day ago',
  },
  'cloned-node': {
    title: 'two agents run as one node',
    advice: 'Stop the copy, or start it with an empty data directory, a new token and a different name.',
    clearReason: 'only one agent connects as this node',
  },
  'conflicting-deployment': {
    title: 'GitOps delivery conflicts with a change in Git',
    advice:
      'Revert the change in Git. To overwrite it instead, run konor rollout retry NAME and approve the plan.',
    clearReason: 'a later operation succeeded, failed for another reason, or deleted the deployment',
  },
  'degraded-group': {
    title: 'group is degraded',
    advice: 'Run konor describe group NAME to see which nodes rejected the revision.',
    clearReason: 'the group is no longer degraded',
  },
  'drifted-deployment': {
    title: 'deployment has drifted',
    advice:
      'Drift is not repaired automatically. To repair it, run konor rollout retry NAME. To keep the change, deploy it.',
    clearReason: 'the drift was repaired, or a later operation failed or deleted the deployment',
  },
  'drifted-file': {
    title: 'managed file has drifted',
    advice:
      'Run konor describe node NAME to see the file. To keep the edit, make it in the configuration. To discard it, restart konor run.',
    clearReason: 'the node no longer reports a drifted file',
  },
  'expiring-certificate': {
    title: 'a TLS certificate expires soon',
    clearReason: 'no TLS certificate is close to expiry',
  },
  'expiring-token': {
    title: 'join token is expiring',
    clearReason: 'the token was revoked or replaced',
  },
  'failed-deployment': {
    title: 'deployment failed',
    clearReason:
      'an operation or a rollout of the outputs started or continued, or the deployment was deleted',
  },
  'failed-rollout': {
    title: 'change was rolled back',
    advice:
      'Fix the value and apply it again, or discard it with konor job undo JOB. If the value was not the cause, run konor rollout retry NAME.',
    clearReason: 'the group has a newer change or was deleted',
  },
  'failing-after-urgent': {
    title: 'requests fail after an urgent change',
    advice:
      'Nothing rolls back automatically, because a maintenance page looks the same. Correct the value, or accept the failures.',
    clearReason: 'requests succeed again, the change was undone or accepted, or a later one fails more',
  },
  'failing-group': {
    title: 'group is failing',
    advice:
      'Nothing rolls back automatically, because a failed dependency looks the same. Run konor describe group NAME to see the processes.',
    clearReason: 'most nodes are no longer failing, the change was undone, or another failure follows',
    // It would advise undoing the change before the fix.
    suppressedBy: ['pending-fix'],
  },
  flapping: {
    title: 'node is flapping',
    advice: "Check the node's network and load. Run konor node health NAME to see its measurements.",
    clearReason: 'measurements are back to normal',
  },
  'frozen-takeover': {
    title: 'cluster is still frozen after a takeover',
    advice: 'Run konor doctor to see what the thaw waits for now.',
    clearReason: 'the freeze has ended, or a user has set it',
    afterMs: MINUTE_MS,
  },
  'locked-out-group': {
    title: 'no node works, and new ones cannot join',
    advice:
      'Run konor token create NAME, with --ephemeral for containers, and deploy that token. If the service is retired, delete its group.',
    clearReason: 'a node of the group works or has joined, or none has been refused for a day',
    // Longer than the restart of a group's only process.
    afterMs: 30_000,
  },
  'log-replicas': {
    title: 'NATS replica is unavailable',
    advice: 'Start or replace that NATS server. Do not restart another one until this alert clears.',
    clearReason: 'all NATS replicas are current again',
    afterMs: 90_000,
  },
  'log-storage': {
    title: 'NATS storage is filling up',
    advice: 'Increase the file storage of NATS.',
    clearReason: 'NATS has enough free storage again',
  },
  'lost-central': {
    title: 'central is lost',
    advice: 'Start or replace that central. Run konor centrals to see the running ones.',
    clearReason: 'the central is back, was replaced, or has been gone for a day',
    afterMs: 90_000,
  },
  'low-disk': {
    title: "central's disk is nearly full",
    clearReason: 'the leader has enough free disk space',
  },
  'low-memory': {
    title: "central's heap is nearly full",
    advice:
      "Raise central's memory limit, or set NODE_OPTIONS=--max-old-space-size=MIB. Then restart central.",
    clearReason: 'the leader has enough free heap',
  },
  'missing-program': {
    title: 'process is not running',
    advice:
      'Restart the process. Rollouts wait until it runs. Run konor describe group NAME to see the affected nodes.',
    clearReason: 'its processes are running again or are no longer expected',
    afterMs: 30_000,
  },
  'offline-nodes': {
    title: 'nodes are offline',
    advice: 'Check the machines and their agents. If a node is permanently gone, run konor node remove NODE.',
    clearReason: 'the nodes are online again or were removed',
    // Long enough for a node to reboot, and for a silent group to raise its own alert first.
    afterMs: 90_000,
    suppressedBy: ['silent-group'],
  },
  'old-backup': {
    title: 'backup is overdue',
    clearReason: 'the last known backup is no longer overdue',
  },
  'other-versions': {
    title: 'agent versions differ from central',
    advice: 'Upgrade the agents.',
    clearReason: 'all live nodes run the same version as central',
    afterMs: 30 * MINUTE_MS,
  },
  'overdue-rotation': {
    title: 'value is overdue for rotation',
    advice: 'Set a new value.',
    clearReason: 'a named value was rotated or removed, or its schema has changed',
  },
  'pending-fix': {
    title: 'nodes fail until a rollout reaches them',
    advice: 'Promote the change if it is the fix. A rejection or a crash still rolls it back.',
    clearReason: 'the nodes without the change no longer fail, those with it fail too, or its rollout ended',
  },
  'refused-requests': {
    title: 'change refuses requests',
    advice:
      'Undo the change unless the refusals are intended. It rolls back automatically only while other nodes are left to compare with.',
    clearReason: 'the change was undone, or committed over an hour ago',
  },
  'refused-token': {
    title: 'nodes cannot join with their token',
    advice:
      "Run konor token create NAME, with --ephemeral for containers, and deploy that token. Central's log has the address of each refused node.",
    clearReason: 'a node has joined the group, or none has been refused for 15 minutes',
  },
  'rising-round-trip': {
    title: 'node latency is high',
    advice: "Check the node's network and load. Run konor node health NAME to see its measurements.",
    clearReason: 'measurements are back to normal',
  },
  'second-central': {
    title: 'second central detected',
    clearReason: 'no node has reported the second central recently, but it may still be running',
  },
  'silent-group': {
    title: 'nodes in a group are not reporting',
    advice:
      'Check the machines and their network. Run konor get nodes -o wide to see when each node was last seen.',
    clearReason: 'measurements are back to normal',
    afterMs: MINUTE_MS,
  },
  'skewed-versions': {
    title: 'agents in a group run different versions',
    advice: 'Finish the agent upgrade. Run konor get nodes -o wide to see the versions.',
    clearReason: 'measurements are back to normal',
    afterMs: 30 * MINUTE_MS,
  },
  'slow-requests': {
    title: 'requests got slower with a change',
    advice:
      'Unless the policy has onSlow: warn, such a change stops while other nodes are left to compare with.',
    clearReason: 'the change was undone, or committed over an hour ago',
  },
  'source-behind': {
    title: 'source is out of sync',
    clearReason: 'the source is in sync, or was deleted',
    afterMs: 10 * MINUTE_MS,
  },
  'stalling-links': {
    title: 'links to central keep stalling',
    advice:
      'Check the MTU and packet loss between these nodes and central. Allow ICMP, or clamp the TCP MSS.',
    clearReason: 'the nodes no longer have this link fault',
    afterMs: MINUTE_MS,
    suppressedBy: ['silent-group'],
  },
  'stopped-work': {
    title: 'work stopped with a change',
    advice:
      'Unless the policy has onStoppedWork: warn, such a change stops while other nodes are left to compare with.',
    clearReason: 'the change was undone, or committed over an hour ago',
  },
  test: {
    title: 'test notification',
    advice: 'Nothing.',
  },
  'undone-upgrade': {
    title: 'offer upgrade failed',
    advice:
      'Fix the module and apply the offer again. If the module was not the cause, run konor rollout retry offer/NAME.',
    clearReason: 'the offer has a new version, or the upgrade was retried',
  },
  'unhealthy-nodes': {
    title: 'nodes are unhealthy',
    advice: 'Run konor describe group NAME to see the processes. Repair or drain their nodes.',
    clearReason: 'the nodes that do not work are within the failure budget',
    afterMs: 5 * MINUTE_MS,
    suppressedBy: ['failing-group'],
  },
  'unlinked-nodes': {
    title: 'nodes have no link to central',
    advice:
      "These nodes serve stale values. Check their agents' logs, and that they can reach central's link port.",
    clearReason: 'the nodes no longer have this link fault',
    afterMs: MINUTE_MS,
    suppressedBy: ['silent-group'],
  },
  'unlooked-deployments': {
    title: 'drift checks are failing',
    advice:
      'Run konor describe deployment PATH to see the error. Check the runners of NAME and their credentials.',
    clearReason: 'drift checks are working again, or none is scheduled',
    afterMs: 60 * MINUTE_MS,
  },
  'unmerged-deployment': {
    title: 'GitOps delivery waits for a merge',
    advice: 'Open a pull request for its branch, and merge it.',
    clearReason: 'the branch was merged, or the operation failed, or was aborted or replaced',
  },
  'unwritable-disk': {
    title: 'agent cannot write to its disk',
    advice: 'Free some space on the node, or repair its disk. The agent then catches up automatically.',
    clearReason: 'the agent can write to its disk again',
  },
  'waiting-deployment': {
    title: 'deployment needs manual action',
    clearReason: 'the operation continued, or was aborted or replaced',
  },
  'waiting-rollout': {
    title: 'rollout needs manual action',
    clearReason: 'the rollout has resumed or ended',
  },
} as const satisfies Readonly<Record<string, AlertDeclaration>>

export type AlertKind = keyof typeof ALERTS

/** Returns undefined for a kind that only a newer central knows. */
export function declarationOf(kind: string): AlertDeclaration | undefined {
  return Object.hasOwn(ALERTS, kind) ? ALERTS[kind as AlertKind] : undefined
}
