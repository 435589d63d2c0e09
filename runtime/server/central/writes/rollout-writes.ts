import { groupAddress, jobAddress } from '../../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { RolloutWrites } from '../../../core/contract/writes.ts'
import { idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import type { Preparation, Prepared } from '../../../core/leader/leader.ts'
import { groupNamed } from '../../../core/leader/lookups.ts'
import { type JobRequest, plainJob } from '../../../core/leader/prepare-apply.ts'
import { prepareKeep, prepareRetry } from '../../../core/leader/prepare-held.ts'
import { ROLLBACK_ACTION } from '../../../core/leader/commands/declare-body.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import { groupRecord } from '../reads/group-reads.ts'
import { stateText } from '../reads/look-up.ts'
import { withBlobs } from './preview.ts'
import { refuseFirst, refuseForgotten, undoTarget } from './undo-target.ts'
import { jobRequest, submitJob, submitPlain, type WritesContext } from './writes-context.ts'

/** What steers rollouts and jobs. None of it waits behind the rollout that it is about. */
export function rolloutWrites(context: WritesContext): RolloutWrites {
  const { leader, reads } = context
  return {
    async rollout(group, action, caller, seen, wave) {
      if (action === 'retry') {
        const asked = jobRequest(context, caller, 'rollout.retry')
        return submitJob(context, asked, preparation => prepareRetry(preparation, asked, group))
      }
      const holder = groupNamed(leader.view, group)?.holder
      // Said again, a pause is done already: no second record, no refusal.
      const isDone = action === 'pause' && isPaused(context, group)
      const answer = isDone
        ? undefined
        : await submitPlain(context, caller, 'control', {
            group,
            action,
            ...(seen === undefined ? {} : { seen }),
            ...(wave === undefined ? {} : { wave }),
            idempotency: idempotencyOf(caller),
          })
      // Repeated, it is answered with the job that it was about, which may have ended since.
      const { job = holder } = (answer?.body ?? {}) as { readonly job?: string }
      if (job === undefined || job === null) throw notFound('rollout of group', group)
      return reads.job(job)
    },
    async keepRunning(group, caller, seen) {
      const asked = jobRequest(context, caller, ROLLBACK_ACTION)
      return submitJob(context, asked, preparation => prepareKeep(preparation, asked, group, seen))
    },
    undoTarget: group =>
      withBlobs(leader, preparation => {
        const { committed, candidate, previous } = contextOf(groupRecord(leader, group))
        if (candidate !== null) return committed?.revision ?? null
        return undoTarget(preparation, group) ?? previous?.revision ?? null
      }),
    async rollback(group, toRevision, caller, seen) {
      const asked = jobRequest(context, caller, 'rollout.rollback')
      const job = plainJob(asked, 'rollback', [group], [])
      const body = {
        job,
        group,
        idempotency: idempotencyOf(caller),
        ...(seen === undefined ? {} : { seen }),
      }
      return submitJob(context, asked, preparation => {
        const to = toRevision ?? undoTarget(preparation, group) ?? null
        if (to === null) refuseFirst(preparation.view, group)
        refuseForgotten(preparation, group, to)
        return { input: inputOf(caller, 'rollback', { ...body, to }) }
      })
    },
    async cancelJob(id, mode, caller) {
      const body = { job: id, mode, idempotency: idempotencyOf(caller) }
      await submitPlain(context, caller, 'cancel', body)
      const job = reads.job(id)
      if (mode === 'abort-and-observe' || job.finishedAt !== undefined) return job
      // Its groups roll side by side: no step follows that could be kept from beginning.
      const warning = `job ${id} is already ${job.deployments ? 'being applied' : 'rolling out'} and was not cancelled. To roll back its uncommitted changes, use the mode abort-and-observe (konor job cancel ${id} --abort)`
      return { ...job, warnings: [warning] }
    },
    async retryJob(id, caller) {
      for (const module of context.modules) {
        const retried = module.retryJob?.(context, id, caller)
        if (retried !== undefined) return retried
      }
      const asked = jobRequest(context, caller, 'job.retry')
      return submitJob(context, asked, preparation => prepareRetryOf(preparation, asked, id))
    },
  }
}

function isPaused({ leader }: WritesContext, group: string): boolean {
  const record = leader.view.get(groupAddress(group))
  return record !== undefined && stateText(record) === 'rolling.paused'
}

/** A job that failed is tried again by a new one: its group's held pins go to their heads. */
function prepareRetryOf(preparation: Preparation, asked: JobRequest, id: string): Prepared {
  const record = preparation.view.get(jobAddress(id))
  if (record === undefined) throw notFound('job', id)
  const { groups } = contextOf(record)
  const [group] = groups
  if (group === undefined || groups.length > 1) {
    throw new KonorError(
      'KONOR_ENGINE_NOT_POSSIBLE',
      `job ${id} affects ${groups.length} groups: retry each with 'konor rollout retry GROUP'`,
      { details: { job: id, groups } },
    )
  }
  return prepareRetry(preparation, asked, group)
}

function notFound(what: string, name: string): KonorError {
  return new KonorError('KONOR_ENGINE_NOT_FOUND', `${what} ${name} not found`, { details: { what, name } })
}
