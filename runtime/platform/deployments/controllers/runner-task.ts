// The inputs for building a runner's task.

import type {
  DeploymentOperation,
  SealedCopy,
  DeploymentContext,
} from '../../../../actors/deployment/context.ts'
import { withFixedValues } from '../../offers/fixed-values.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import { decodeOffer } from '../orders.ts'
import { withoutOrderOptions } from '../order-flags.ts'
import { appliedValues, decryptValues } from '../resolve-order.ts'
import type { Task } from '../../../network/links/runner-protocol.ts'
import { stateScope } from '../../../lib/sealing/seals.ts'
import { withBlobs } from '../../../server/central/writes/preview.ts'
import { targetField } from './deliveries.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { Undeclared } from '../writes/engine-previews.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'

interface TaskRequest extends Pick<Task, 'id' | 'do' | 'path'>, Undeclared {
  readonly order: DeploymentOperation
  readonly stack: DeploymentContext | undefined
  /** Plans the operation with the inputs that it was applied with. */
  readonly isDriftCheck?: true
}

export function buildRunnerTask(leader: SealingLeader, request: TaskRequest): Promise<Task> {
  const { isDriftCheck, order } = request
  return withBlobs(leader, preparation =>
    build(preparation, isDriftCheck ? { ...request, order: withoutOrderOptions(order) } : request),
  )
}

function build(preparation: Preparation, request: TaskRequest): Task {
  const { view, seals, blob } = preparation
  const { id, do: what, path, order, stack } = request
  const hasSavedPlan = what === 'apply' || what === 'watch'
  const keysOf = (scope: string) => seals.keysOf(scope).map(({ id: keyId, key }) => ({ id: keyId, key }))
  const outputKey = keysOf(path).at(-1)
  if (outputKey === undefined) throw new TypeError('the keyring is empty')
  const decryptCopy = (copy: SealedCopy | null | undefined): string | null =>
    !copy || hasSavedPlan
      ? null
      : Buffer.from(
          request.state?.digest === copy.digest ? request.state.bytes : blob(copy.digest),
        ).toString()
  const offer = hasSavedPlan ? undefined : (request.offer ?? decodeOffer(blob(order.offer.digest)))
  const { values, secrets } =
    request.isDriftCheck && stack
      ? appliedValues(preparation, order, stack)
      : decryptValues(preparation, order, stack?.sealed)
  const isOfferUnused =
    !stack?.touched &&
    !view.list('stack').some(record => contextOf(record).applied?.spec.uses === order.spec.uses)
  const kept = decryptCopy(stack?.kept)
  return {
    id,
    path,
    born: stack?.born ?? id,
    lease: stack?.lease ?? 0,
    do: what,
    planTask: hasSavedPlan ? (stack?.plan?.task ?? null) : null,
    isDestroy: order.to === 'destroy',
    ...(isOfferUnused && { isOfferUnused }),
    engine: order.engine,
    module: order.module,
    offerDigest: order.offer.digest,
    ...(order.options && { options: order.options }),
    ...(order.flags && { flags: order.flags }),
    ...targetField(view, order, what),
    files: offer?.files ?? {},
    ...(offer?.spec.modes && { modes: offer.spec.modes }),
    values: withFixedValues(order, values),
    secrets,
    prefix: order.spec.prefix ?? '',
    // An operation's own state is installed before its first plan. Only a preview must read it from the operation.
    state: decryptCopy((what === 'preview' && order.state) || stack?.state),
    ...(kept !== null && { kept }),
    stateKeys: keysOf(stateScope(path)),
    outputKey,
  }
}
