/*
 * A change commits when all nodes are absent, so that dead machines block nothing. If they were only cut off, they
 * would all receive it at once. The first node that returns therefore makes the group restore what the nodes ran, and
 * start a job that rolls the change out under the group's policy.
 */
import { groupAddress, jobAddress } from '../domain/addresses.ts'
import { digestOf } from '../domain/canonical/digest.ts'
import { emit, type Instruction, type Stamp, spawn } from '../domain/instruction.ts'
import { isSameLayering } from '../domain/layering.ts'
import { timeOfId } from '../domain/sortable-id.ts'
import type { On } from '../domain/statechart.ts'
import type { GroupContext, GroupEvent, GroupRevision } from './context.ts'

type SubscriptionChanged = On<GroupEvent, 'SUB_CHANGED'>

/** Returns the `lastRun` field after a commit. An urgent change must not wait for the policy. */
export function lastRunAfter(context: GroupContext, candidate: GroupRevision): Partial<GroupContext> {
  const { nodes, hadSilentNode, lastRun, committed } = context
  if (nodes > 0 || hadSilentNode !== true || candidate.isUrgent === true) return clearedLastRun(context)
  return { lastRun: lastRun ?? committed ?? undefined }
}

export function clearedLastRun({ lastRun }: GroupContext): Partial<GroupContext> {
  return lastRun === undefined ? {} : { lastRun: undefined }
}

export function trackSilence(
  context: GroupContext,
  { after, isSilent }: SubscriptionChanged,
): Partial<GroupContext> {
  if (after === null) return isSilent ? { hadSilentNode: true } : {}
  const hasApplied =
    after.progress?.phase === 'applied' && after.progress.revision === context.committed?.revision
  return hasApplied ? clearedLastRun(context) : {}
}

export function isNodeReturningToUntestedChange(
  { lastRun, committed }: GroupContext,
  { after, isSilent }: SubscriptionChanged,
): boolean {
  const active = after?.active ?? Infinity
  return (
    isSilent === true &&
    lastRun !== undefined &&
    active <= lastRun.revision &&
    lastRun.digest !== committed?.digest
  )
}

/** The content has no number, so that no downstream group takes the restore for a rollback. */
export function prepareRestoreOfLastRun({ lastRun }: GroupContext): Partial<GroupContext> {
  if (lastRun === undefined) return {}
  const { revision: _, ...content } = lastRun
  return { restoreTo: content, isResuming: true }
}

/** The job delivers the keys of the committed revision. They have passed the upstream groups already. */
export function spawnRetryJob(
  { name, committed, lastRun }: GroupContext,
  { at }: { readonly at: Stamp },
): readonly Instruction[] {
  if (committed === null || lastRun === undefined) return []
  const paths = Object.entries(committed.pins)
    .filter(([path, { digest }]) => lastRun.pins[path]?.digest !== digest)
    .map(([path, { digest }]) => ({ path, keys: [], whole: digest }))
    .sort((a, b) => (a.path < b.path ? -1 : 1))
  const id = timeOfId(at.wallMs) + digestOf([name, at.seq]).slice(0, 16)
  const audit = {
    actor: 'system',
    action: 'rollout.retry',
    resource: groupAddress(name),
    outcome: 'accepted',
  }
  return [
    emit('audit', { ...audit, detail: { job: id, groups: [name] } }),
    spawn(jobAddress(id), {
      id,
      kind: 'retry',
      by: 'system',
      trace: null,
      message: `nodes returned that were absent during job ${committed.job}`,
      touched: isSameLayering(committed, lastRun) ? paths.map(({ path }) => path) : committed.sets,
      relayered: [],
      scope: { paths, layers: [] },
      skipsWait: true,
      groups: [name],
      planDigest: null,
      onFailure: 'keep',
      locks: [groupAddress(name)],
      plan: null,
      restore: null,
    }),
  ]
}
