import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { DeploymentWrites } from '../../../core/contract/writes.ts'
import { decryptState, sealedState, withoutOrderOptions } from '../order-flags.ts'
import { hasUnknownApplyResult } from '../commands.ts'
import { prepareOrder, stackNamed } from './deployment-writes.ts'
import { withBlobs } from '../../../server/central/writes/preview.ts'
import {
  jobRequest,
  submitJob,
  submitPlain,
  type WritesContext,
} from '../../../server/central/writes/writes-context.ts'
import type { Preparation, Prepared, JobRequest } from '../../../core/leader/preparation.ts'
import { notPossible } from '../order-flags.ts'

/** Implements `konor state pull` and `konor state push`. */
export function stateWrites(context: WritesContext): Pick<DeploymentWrites, 'pullState' | 'pushState'> {
  return {
    async pullState(path, caller) {
      // The state holds secrets. The access check and the audit entry come before anything is read.
      await submitPlain(context, caller, 'pull-state', { path })
      return withBlobs(context.leader, preparation => {
        const { state, newerState, task } = stackNamed(preparation.view, { caller }, path)
        if (task?.do === 'apply' && task.isAssigned && !task.isLost)
          throw notPossible(
            `an apply is changing the state of ${path}. Pull the state after the apply finishes`,
          )
        if (newerState)
          throw notPossible(
            `the state of ${path} is too large for central. Copy it from engines/ in the data directory of ${newerState.on}`,
          )
        if (state === null) throw new KonorError('KONOR_ENGINE_NOT_FOUND', `${path} has no engine state`)
        const opened = decryptState(preparation, path, state)
        if (opened !== undefined) return opened
        throw new KonorError(
          'KONOR_SEAL_KEY_UNKNOWN',
          `no key of this central can decrypt the state of ${path}`,
        )
      })
    },
    pushState(path, state, caller) {
      const submission = jobRequest(context, caller, 'deployment.push-state')
      return submitJob(context, submission, preparation => preparePush(preparation, submission, path, state))
    },
  }
}

export function preparePush(
  preparation: Preparation,
  request: JobRequest,
  path: string,
  state: Uint8Array,
): Prepared {
  const { order, touched, declared } = stackNamed(preparation.view, request, path)
  const record = preparation.view.get(deploymentStateAddress(path))
  if (order !== null && order.to !== 'push' && !(record && hasUnknownApplyResult(record)))
    throw notPossible(
      `job ${order.jobs[0]} is in progress at ${path}. Wait for it, or run: konor rollout abort ${path}`,
    )
  const {
    askedBy: _by,
    isUpgrade: _upgrade,
    follows: _follows,
    ...base
  } = withoutOrderOptions(touched ?? declared)
  const { copy, blob } = sealedState(preparation, path, base.engine, state)
  const push = { ...base, by: request.caller.principal, state: copy, digest: digestOf(['push', copy.digest]) }
  return { ...prepareOrder(request, path, { ...push, to: 'push' }), blobs: [blob] }
}
