import { declaredGroups } from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import { departureWarningsOf, movesOf } from '../../../core/leader/selection.ts'
import { groupAddress, jobAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { RolloutWrites } from '../../../core/contract/writes.ts'
import { idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import { refuseDefaultRollback } from '../../../core/leader/adopted-groups.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { plainJob } from '../../../core/leader/prepare/plan/job-input.ts'
import { prepareKeep, prepareRetry } from '../../../core/leader/prepare/prepare-held.ts'
import { prepareJobRetry } from '../../../core/leader/prepare/prepare-job-retry.ts'
import {
  GROUP_ROLLBACK_ACTION,
  ROLLBACK_ACTION,
  UNDO_ACTION,
} from '../../../core/leader/commands/declare-body.ts'
import { policyNamed } from '../../../core/leader/prepare/versions/policy-named.ts'
import { failureBudgetOf } from '../../../../actors/domain/group-plan.ts'
import { settleField } from '../../../core/leader/prepare/plan/immediate-jobs.ts'
import { prepareUndo } from '../../../core/leader/prepare/undo/prepare-undo.ts'
import { previewingCaller, previewJob } from './preview-writes.ts'
import { formatNames } from '../../../lib/text/format-names.ts'
import { withWarnings } from './warnings.ts'
import { contextAt, contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import { earlyDelivery } from '../../../core/leader/job-scope.ts'
import { groupRecord } from '../reads/group-reads.ts'
import { stateText } from '../reads/lookup.ts'
import { withBlobs } from './preview.ts'
import { jobRequest, submitJob, submitPlain, type WritesContext, isAuthorized } from './writes-context.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { DiffView, RollbackPreview } from '../../../core/contract/diff-views.ts'
import type { JobView } from '../../../core/contract/job-views.ts'
import type { GroupRevision } from '../../../../actors/group/context.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import { canonicalForm, mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isSameLayering } from '../../../../actors/domain/layering.ts'
import type { DeferredWarnings } from './returning-values.ts'
import { rollbackWarnings } from './undo-warnings.ts'
import { retryUndo } from './retry-undo.ts'
import { undoAdvice } from '../../../core/leader/output-jobs.ts'
import { stoppedJobWarnings } from './stopped-jobs.ts'

/** Controls rollouts and jobs. These writes never queue behind the rollout that they control. */
export function rolloutWrites(context: WritesContext): RolloutWrites {
  const { leader, reads } = context
  return {
    async rollout(group, action, caller, seen, wave) {
      if (action === 'retry') {
        const submission = jobRequest(context, caller, 'rollout.retry')
        return submitJob(context, submission, preparation => prepareRetry(preparation, submission, group))
      }
      const { holder, pausedBy } = groupNamed(leader.view, group) ?? {}
      // Pausing is idempotent. A repeat writes no record and does not fail.
      const isDone =
        pausedBy === 'user' &&
        action === 'pause' &&
        isPaused(context, group) &&
        isAuthorized(context, caller, 'control', { group })
      const answer = isDone
        ? undefined
        : await submitPlain(context, caller, 'control', {
            group,
            action,
            ...(seen === undefined ? {} : { seen }),
            ...(wave === undefined ? {} : { wave }),
            idempotency: idempotencyOf(caller),
          })
      // A retry returns the original job, which may have finished since.
      const { job = holder } = (answer?.body ?? {}) as { readonly job?: string }
      if (job === undefined || job === null) throw notFound('rollout of group', group)
      return reads.job(job)
    },
    async retryIgnoringRequests(group, caller) {
      const submission = jobRequest(context, caller, 'rollout.retry')
      return submitJob(context, submission, preparation =>
        prepareRetry(preparation, submission, group, { ignoresRequests: true }),
      )
    },
    skipWait: (group, caller, isRetry) => skipWait(context, group, caller, isRetry),
    async keepRunning(group, caller, seen) {
      const submission = jobRequest(context, caller, ROLLBACK_ACTION)
      return submitJob(context, submission, preparation => prepareKeep(preparation, submission, group, seen))
    },
    async undoTarget(group, principal, chosen) {
      const found = await withBlobs(leader, preparation => {
        const { committed, candidate, previous } = contextOf(groupRecord(leader, group))
        if (typeof chosen !== 'number') refuseDefaultTarget(preparation, group)
        const to =
          chosen ?? undoTarget(preparation, group) ?? (candidate ? committed : previous)?.revision ?? null
        return { to, warnings: rollbackWarnings(preparation.view, principal, group, to) }
      })
      return withWarnings<RollbackPreview>({ to: found.to }, await found.warnings(leader))
    },
    async rollback(group, toRevision, caller, seen) {
      const submission = jobRequest(context, caller, GROUP_ROLLBACK_ACTION)
      const policy = policyNamed(leader.view, groupNamed(leader.view, group)?.policy ?? '')
      const job = {
        ...plainJob(submission, 'rollback', [group], []),
        ...settleField(leader.view, policy ? [{ group, policy }] : []),
        ...(policy && { failureBudget: failureBudgetOf(policy) }),
      }
      const body = {
        job,
        group,
        idempotency: idempotencyOf(caller),
        ...(seen === undefined ? {} : { seen }),
      }
      let warnings: DeferredWarnings | undefined
      const accepted = await submitJob(context, submission, preparation => {
        // The fold denies this input. An earlier refusal would reveal the group's history.
        if (!isAuthorized(context, caller, 'rollback', body))
          return { input: inputOf(caller, 'rollback', { ...body, to: toRevision ?? null }) }
        const to = toRevision ?? undoTarget(preparation, group) ?? null
        if (to === null) refuseFirstRevisionUndo(preparation.view, group)
        if (typeof toRevision !== 'number') refuseDefaultTarget(preparation, group)
        refuseUndecryptable(preparation, group, to)
        warnings = rollbackWarnings(preparation.view, caller.principal, group, to)
        return { input: inputOf(caller, 'rollback', { ...body, to }) }
      })
      return withWarnings(accepted, (await warnings?.(leader)) ?? [])
    },
    cancelJob: (...args) => cancelJob(context, ...args),
    undoJob: (id, caller) => undoJob(context, id, caller),
    previewUndo: (id, caller) => previewUndo(context, id, caller),
    async retryJob(id, caller) {
      for (const module of context.modules) {
        const retried = module.retryJob?.(context, id, caller)
        if (retried !== undefined) return retried
      }
      const submission = jobRequest(context, caller, 'job.retry')
      return submitJob(context, submission, preparation => prepareJobRetry(preparation, submission, id))
    },
  }
}

function previewUndo(context: WritesContext, id: string, caller: Caller): Promise<DiffView> {
  const submission = { ...jobRequest(context, previewingCaller(caller), UNDO_ACTION), undoes: id }
  return previewJob(
    context,
    submission,
    preparation => prepareUndo(preparation, submission),
    made => made.warnings,
  )
}

/** A repeat that has nothing left to undo returns the earlier undo, which may still be running or have failed. */
async function undoJob(context: WritesContext, id: string, caller: Caller): Promise<JobView> {
  const submission = { ...jobRequest(context, caller, UNDO_ACTION), undoes: id }
  let warnings: readonly string[] = []
  let earlier: string | undefined
  const job = await submitJob(context, submission, preparation => {
    const prepared = prepareUndo(preparation, submission)
    const moves = movesOf(preparation.view, declaredGroups(prepared.from?.declared ?? []))
    warnings = [
      ...stoppedJobWarnings(preparation.view, caller.principal, prepared),
      ...prepared.warnings,
      ...(prepared.from?.warnings ?? []),
      ...departureWarningsOf(moves),
    ]
    earlier = prepared.earlier
    if (earlier === undefined) return prepared
    throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', `job ${earlier} has already undone job ${id}`)
  }).catch(async (thrown: unknown) => {
    if (earlier === undefined) throw thrown
    warnings = [...warnings, ...(await retryUndo(context, earlier, caller))]
    return context.reads.job(earlier)
  })
  return withWarnings(job, warnings)
}

async function cancelJob(
  context: WritesContext,
  ...[id, mode, caller]: Parameters<RolloutWrites['cancelJob']>
): Promise<JobView> {
  const body = { job: id, mode, idempotency: idempotencyOf(caller) }
  await submitPlain(context, caller, 'cancel', body)
  const job = context.reads.job(id)
  const { view } = context.leader
  const stored = contextAt(view, jobAddress(id))
  const { groups = [] } = stored === undefined ? {} : earlyDelivery(view, stored)
  if (groups.length > 0) {
    const warning = `job ${id} was cancelled, but an earlier job's rollout includes its changes for ${formatNames(groups, 20)}${undoAdvice(view, id, '. To remove them, run')}`
    return { ...job, warnings: [warning] }
  }
  if (mode === 'abort-and-observe' || job.finishedAt !== undefined) return job
  // Only groups that waited for others were stopped.
  const outcomeText = job.groups.some(({ cause }) => cause?.code === 'cancelled')
    ? 'was cancelled only where it had not started'
    : 'was not cancelled'
  const warning = `job ${id} is already ${job.deployments ? 'being applied' : 'rolling out'} and ${outcomeText}. To roll back its uncommitted changes, use the mode abort-and-observe (konor job cancel ${id} --abort)`
  return { ...job, warnings: [warning] }
}

async function skipWait(
  context: WritesContext,
  group: string,
  caller: Caller,
  isRetry: boolean,
): Promise<JobView> {
  if (isRetry) {
    const submission = jobRequest(context, caller, 'rollout.skip-wait')
    return submitJob(context, submission, preparation =>
      prepareRetry(preparation, submission, group, { skipsWait: true }),
    )
  }
  const { body } = await submitPlain(context, caller, 'skip-wait', {
    group,
    idempotency: idempotencyOf(caller),
  })
  return context.reads.job((body as { readonly job: string }).job)
}

function isPaused({ leader }: WritesContext, group: string): boolean {
  const record = leader.view.get(groupAddress(group))
  return record !== undefined && stateText(record) === 'rolling.paused'
}

function notFound(what: string, name: string): KonorError {
  return new KonorError('KONOR_ENGINE_NOT_FOUND', `${what} ${name} not found`, { details: { what, name } })
}

/**
 * Returns the undo target if the previous revision differs only by re-encryption, which users do not want to undo.
 * Returns undefined to use the group's default target.
 */
function undoTarget(preparation: Preparation, group: string): Revision | undefined {
  const record = preparation.view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return undefined
  const { committed, candidate, previous, revisions } = contextOf(record)
  if (committed === null || previous === null || candidate !== null) return undefined
  const isSame = (one: GroupRevision): boolean => hasSameValues(preparation, committed, one)
  if (!isSame(previous)) return undefined
  const other = revisions.find(
    one => one.revision < previous.revision && one.outcome === 'committed' && !isSame(one),
  )
  if (other !== undefined) return other.revision
  const message = `nothing to roll back to: group ${group} has no earlier revision with different values`
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { group } })
}

/** After an automatic rollback, the bad change is already gone. The default target would revert a good one. */
function refuseDefaultTarget(preparation: Preparation, group: string): void {
  refuseDefaultRollback(preparation.view, group)
  const { revisions = [], committed, previous } = groupNamed(preparation.view, group) ?? {}
  const latest = revisions.find(({ kind }) => kind !== 'restore')
  if (latest?.outcome !== 'rolled-back' || !committed || !previous) return
  const to = undoTarget(preparation, group) ?? previous.revision
  throw new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `the policy of group ${group} has already rolled back its latest change, revision ${latest.revision}`,
    {
      details: { group, to },
      help: `To discard that change, run \`konor job undo ${latest.job}\`. To also revert the change before it, run \`konor rollout undo ${group} --to ${to}\`.`,
    },
  )
}

function hasSameValues(preparation: Preparation, one: GroupRevision, other: GroupRevision): boolean {
  // An adopted bundle's pins do not reflect its values.
  if (one.adopted !== undefined || other.adopted !== undefined) return one.digest === other.digest
  return (
    isSameLayering(one, other) &&
    Object.entries(one.pins).every(([path, { digest }]) => {
      const before = other.pins[path]?.digest
      if (before === undefined || before === digest) return before === digest
      return openedDigest(preparation, path, digest) === openedDigest(preparation, path, before)
    })
  )
}

function openedDigest({ blob, seals }: Preparation, path: string, digest: Digest): Digest {
  return canonicalForm(seals.openKnown(path, mapInBlob(blob(digest)))).digest
}

/**
 * Rejects a rollback to values that can no longer be decrypted, because joining nodes would get no configuration.
 * Values that already run are exempt, so a lost key file does not block an undo.
 */
function refuseUndecryptable({ view, blob, seals }: Preparation, group: string, to: Revision | null): void {
  const record = view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return
  const { committed, candidate, previous, revisions } = contextOf(record)
  const target = to === null ? previous : revisions.find(({ revision }) => revision === to)
  if (target === undefined || target === null || (to === null && candidate !== null)) return
  for (const [path, { digest }] of Object.entries(target.pins)) {
    const running = committed?.pins[path]?.digest
    if (running === digest) continue
    const now = running === undefined ? {} : mapInBlob(blob(running))
    const others = Object.entries(mapInBlob(blob(digest))).filter(
      ([key, value]) => !isSameSeal(value, now[key]),
    )
    seals.openAll(path, Object.fromEntries(others))
  }
}

function isSameSeal(one: CborValue, other: CborValue | undefined): boolean {
  return isSealed(one) && isSealed(other) && one.$sealed === other.$sealed
}

/**
 * Rejects an undo of a group's first revision once nodes may run it. There is nothing to replace it with, so nodes
 * would keep running it although the undo succeeded.
 */
function refuseFirstRevisionUndo(view: StateView, group: string): void {
  const record = view.get(groupAddress(group))
  if (record === undefined || isDone(record)) return
  const { committed, candidate } = contextOf(record)
  if (committed !== null || candidate === null) return
  const rollout = view.get(rolloutAddress(group, candidate.revision))
  if (rollout === undefined) return
  const { activate, ran } = contextOf(rollout)
  if (!activate && ran !== true) return
  const message = `group ${group} has no revision before the current rollout, and nodes may already run it: run 'konor rollout abort ${group}', then apply the configuration that you want`
  throw new KonorError('KONOR_ENGINE_NOT_POSSIBLE', message, { details: { group } })
}
