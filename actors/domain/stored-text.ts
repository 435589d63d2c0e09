// Sentences that the fold writes into state or events. They are stored data, and an old record must replay to the same
// bytes. To reword one, raise the fold version and keep the old table.

import { SINCE } from './fold-version.ts'

const CURRENT = {
  committedRejected: (nodes: number) => `${countNodes(nodes)} rejected the committed revision`,
  firstRevisionFailed: (reason: string) =>
    `the first revision failed (${reason}), and no earlier revision exists to roll back to`,
  noEarlierRevision: 'no earlier revision exists to roll back to',
  outcomeWithReason: (outcome: string, reason: string) =>
    reason === outcome ? outcome : `${outcome} (${reason})`,
  restoreRejected: (nodes: number) => `${countNodes(nodes)} rejected the restored values`,
  restoreUnanswered: (nodes: number) => `${countNodes(nodes)} did not apply the restored values in time`,
  workloadPaused: (group: string, nodes: readonly string[]) =>
    `${group} committed, but a paused workload on ${nodes.slice(0, 3).join(', ')}${nodes.length > 3 ? ` and ${nodes.length - 3} more` : ''} keeps the earlier values`,
  planChanged: 'the plan changed',
  planDigestDiffers: 'the plan no longer has the digest that was approved',
  groupKeptChanging: 'the group changed during every attempt to plan the job',
  noticeQueueFull: 'too many notifications are waiting',
  deliveryQueueFull: (max: number) => `${max} notifications are already waiting`,
  requestEvicted: 'withdrawn to make room for a new request',
  newerOperation: (by: string) => `a newer change by ${by}`,
  abortedBeforeApply: (by: string) => `aborted by ${by} before any resource was created`,
  abortedDuringApply: (by: string) => `aborted by ${by} during the apply`,
  abortedBeforeMerge: (by: string, branch: string) =>
    `aborted by ${by} after the push of branch ${branch}: close its pull request if it is still open`,
  applyKilled: (times: number) => `the apply was killed ${times} times`,
  applyInterrupted: 'the apply was interrupted',
  runnerLost: 'the runner was lost during the apply',
  possiblyApplied: (changes: string) => `; these changes may have been applied: ${changes}`,
  outputsRejected: (why: string) => `the engine finished, but its outputs were rejected: ${why}`,
  drifted: (changes: string) => `drift detected: ${changes}`,
  failureBudgetExceeded: (wave?: number) => `wave ${wave} exceeded the failure budget`,
  upgradeAborted: (by: string) => `aborted by ${by}`,
  upgradeUndone: (by: string) => `rolled back by ${by}`,
}

function countNodes(nodes: number): string {
  return `${nodes} ${nodes === 1 ? 'node' : 'nodes'}`
}

export type StoredText = typeof CURRENT

const BEFORE_VERSION_14: StoredText = {
  ...CURRENT,
  committedRejected: nodes => `${nodes} ${nodes === 1 ? 'node' : 'nodes'} rejected what is committed`,
  firstRevisionFailed: reason =>
    `the first revision was undone (${reason}) and there is nothing before it to go back to`,
  noEarlierRevision: 'there is nothing before it to go back to',
  outcomeWithReason: (outcome, reason) => `${outcome} (${reason})`,
  planChanged: 'the plan moved',
  planDigestDiffers: 'the plan compiled to another digest than was agreed',
  groupKeptChanging: 'the group moved each time it was planned',
  noticeQueueFull: 'too many notices wait already',
  deliveryQueueFull: max => `${max} deliveries wait already`,
  requestEvicted: 'it made room for a new request',
  newerOperation: by => `a newer order of ${by}`,
  abortedBeforeApply: by => `${by} aborted it before anything was made`,
  abortedDuringApply: by => `${by} aborted it half way`,
  applyKilled: times => `its apply was killed ${times} times`,
  applyInterrupted: 'an apply was cut off half way',
  runnerLost: 'its runner was lost in the middle of an apply',
  possiblyApplied: changes => `; some of this may be done: ${changes}`,
  outputsRejected: why => `the engine is through, but its outputs were refused: ${why}`,
  drifted: changes => `it is not as ordered: ${changes}`,
  failureBudgetExceeded: wave => `more failed by wave ${wave} than its policy allows`,
  upgradeAborted: by => `${by} aborted it`,
  upgradeUndone: by => `${by} took it back`,
}

/** Returns the wording for a record's fold version. */
export function storedText({ fold }: { readonly fold: number }): StoredText {
  return fold >= SINCE.standardWording ? CURRENT : BEFORE_VERSION_14
}
