import type { On } from '../domain/statechart.ts'
import { SINCE } from '../domain/fold-version.ts'
import { clearedLastRun, lastRunAfter } from './returning-nodes.ts'
import { servicesField } from './broken-services.ts'
import { ranBeforeField, withRunTime } from './run-time.ts'
import { clearedLostWaves, recordLostWave } from './lost-waves.ts'
import { batchAfter } from './batches.ts'
import { startsPaused } from './pauses.ts'
import { outcomeOf } from './messages.ts'
import type { RevisionContent } from '../domain/group-plan.ts'
import type { Stamp } from '../domain/instruction.ts'
import type { GroupContext, GroupEvent, GroupRevision, RevisionKind } from './context.ts'
import { variantFields } from '../domain/layering.ts'

/** Maximum number of revisions that stay listed as rollback targets. Older ones remain only in the journal. */
export const REVISIONS_KEPT_MAX = 100

/** Makes the plan the candidate, under the next revision number. */
export function createCandidate(context: GroupContext, event: On<GroupEvent, 'ROLL'>): Partial<GroupContext> {
  const { plan, kind, job } = event
  const revision = context.lastRevision + 1
  const candidate: GroupRevision = {
    revision,
    kind,
    job,
    digest: plan.digest,
    sizeBytes: plan.sizeBytes,
    sets: plan.sets,
    pins: plan.pins,
    ...variantFields(plan),
    atMs: event.at.wallMs,
    outcome: 'pending',
    ...(plan.isBatch && { batch: 'whole' }),
    ...(plan.carries && { carries: plan.carries }),
    ...(event.isUrgent && { isUrgent: event.isUrgent }),
    ...(event.ignoresRequests && { ignoresRequests: true }),
    ...decidedSeqField(event.at, event.at.seq),
  }
  return {
    lastRevision: revision,
    candidate,
    holder: job,
    ...servicesField(context, revision, event.at),
    ...(startsPaused(event) && { pausedBy: 'earlier-pause' }),
    ...(context.isResuming && { isResuming: undefined }),
    restoreTo: null,
    reason: null,
    revisions: withRevision(context.revisions, candidate),
    attempt: { job, digest: plan.digest, seq: event.at.seq, outcome: 'pending' },
  }
}

export function commitCandidate(
  context: GroupContext,
  event: On<GroupEvent, 'ROLLOUT_COMMITTED'>,
): Partial<GroupContext> {
  const { candidate } = context
  if (candidate === null) return {}
  const committed: GroupRevision = {
    ...candidate,
    outcome: 'committed',
    atMs: event.at.wallMs,
    ...ranBeforeField(context, event.at),
  }
  const changes: Partial<GroupContext> = {
    ...lastRunAfter(context, candidate),
    ...clearedLostWaves(context),
    committed,
    previous: context.committed,
    candidate: null,
    superseded: context.tracked,
    tracked: committed.revision,
    revisions: withRevision(context.revisions, committed),
    attempt: context.attempt && { ...context.attempt, outcome: 'committed' },
  }
  return withRunTime(context, changes, event.at)
}

/** Detaches the candidate from its job, which learns nothing of the rollback that follows. */
export function detachCandidateFromJob({ candidate }: GroupContext): Partial<GroupContext> {
  return { candidate: candidate && { ...candidate, isWithdrawn: true }, holder: null, attempt: null }
}

/** Handles a rollback before the commit, or after it (a `strong` rollout that failed to apply). */
export function recordRolloutRollbackAndSetRestoreTarget(
  context: GroupContext,
  event: On<GroupEvent, 'ROLLOUT_UNDONE'>,
): Partial<GroupContext> {
  const undone = event.committed ? context.committed : context.candidate
  const outcome = undone?.isWithdrawn === true ? 'aborted' : outcomeOf(event.reason)
  return {
    ...recordLostWave(context, event),
    candidate: null,
    attempt: context.attempt && { ...context.attempt, outcome },
    ...(undone === null
      ? {}
      : { revisions: withRevision(context.revisions, { ...undone, outcome, ...batchAfter(undone, event) }) }),
    // If a committed revision is rolled back, restore its predecessor. If an agent only reported a higher number
    // (`overtaken`), reissue the same content above that number.
    ...(event.committed &&
    event.reason !== 'overtaken' &&
    context.restoreTo === null &&
    context.previous !== null
      ? { restoreTo: { ...context.previous } }
      : {}),
  }
}

/**
 * Commits earlier content as a new revision. The content is one of:
 * - the target of a requested rollback, or the plan of an undo
 * - the committed content, after a failed rollout
 * - after a takeover, the content that nodes run, or the committed content under a number above theirs
 */
export function restoreContent(context: GroupContext, event: { readonly at: Stamp }): Partial<GroupContext> {
  const source: Source | null = context.restoreTo ?? context.committed
  if (source === null) return {}
  const revision = context.lastRevision + 1
  const kind = kindOfRestored(context, source)
  const committed: GroupRevision = {
    revision,
    kind,
    job: kind === 'adopted' ? '' : (context.waiting.at(-1)?.job ?? context.committed?.job ?? ''),
    digest: source.digest,
    sizeBytes: source.sizeBytes,
    sets: source.sets,
    pins: source.pins,
    ...variantFields(source),
    atMs: event.at.wallMs,
    outcome: 'committed',
    ...(kind === 'adopted' || source.revision === undefined ? {} : { restores: source.revision }),
    ...(source.adopted === undefined ? {} : { adopted: source.adopted }),
    ...decidedSeqField(event.at, kind === 'rollback' ? event.at.seq : source.decidedSeq),
    ...ranBeforeField(context, event.at),
  }
  const changes: Partial<GroupContext> = {
    ...(context.restoreTo && clearedLastRun(context)),
    ...(kind === 'rollback' && context.isResuming && { isResuming: undefined }),
    lastRevision: revision,
    committed,
    previous: previousAfterRestore(context, source),
    restoreTo: null,
    superseded: context.tracked,
    tracked: revision,
    revisions: withRevision(context.revisions, committed),
  }
  return withRunTime(context, changes, event.at)
}

type Source = RevisionContent & Partial<Pick<GroupRevision, 'revision' | 'decidedSeq'>>

function kindOfRestored({ waiting, revisions }: GroupContext, { adopted, digest }: Source): RevisionKind {
  const isListed = revisions.some(one => one.digest === digest && one.adopted?.revision === adopted?.revision)
  if (adopted !== undefined && !isListed) return 'adopted'
  // `rollback` if a user requested it, `restore` if it follows a failed rollout.
  return waiting.some(one => one.outcome === 'committed') ? 'rollback' : 'restore'
}

function decidedSeqField({ fold }: Stamp, decidedSeq: number | undefined): Pick<GroupRevision, 'decidedSeq'> {
  return fold < SINCE.takeOver || decidedSeq === undefined ? {} : { decidedSeq }
}

/**
 * Returns the next rollback target after a restore. Skips rolled-back revisions and revisions with the same content.
 */
function previousAfterRestore(
  { committed, previous, revisions }: GroupContext,
  source: RevisionContent,
): GroupRevision | null {
  const isGood = (one: GroupRevision): boolean =>
    one.digest !== source.digest &&
    revisions.find(other => other.revision === one.revision)?.outcome === 'committed'
  if (committed !== null && isGood(committed)) return committed
  if (previous !== null && isGood(previous)) return previous
  return revisions.find(isGood) ?? null
}

function withRevision(revisions: readonly GroupRevision[], one: GroupRevision): readonly GroupRevision[] {
  return [one, ...revisions.filter(other => other.revision !== one.revision)]
    .sort((a, b) => b.revision - a.revision)
    .slice(0, REVISIONS_KEPT_MAX)
}

/**
 * Maximum amount by which an agent's report can raise a group's revision counter. It bounds the revisions that a
 * restored backup can have missed.
 */
const REVISION_JUMP_MAX = 1_000_000

type SubscriptionChanged = On<GroupEvent, 'SUB_CHANGED'>

export function isNodeAhead({ lastRevision }: GroupContext, event: SubscriptionChanged): boolean {
  return isPlausiblyAhead(lastRevision, highestRevisionOnNode(event))
}

export function isPlausiblyAhead(lastRevision: number, highest: number): boolean {
  return highest > lastRevision && highest - lastRevision <= REVISION_JUMP_MAX
}

/**
 * Returns the highest revision that the node serves or has staged. The group never reuses a number that a node knows.
 */
export function highestRevisionOnNode({ after }: SubscriptionChanged): number {
  return Math.max(after?.active ?? 0, after?.progress?.revision ?? 0)
}
