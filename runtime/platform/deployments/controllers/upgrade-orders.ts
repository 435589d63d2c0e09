import type { Order, StackContext } from '../../../../actors/stack/context.ts'
import type { UpgradeContext } from '../../../../actors/upgrade/context.ts'
import type { TurnContext } from '../../../../actors/turn/statechart.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { OfferPin } from '../../../../actors/vocabulary/offer-pin.ts'
import { orderAt } from '../orders.ts'
import type { UpgradeStep } from '../upgrades/commands.ts'
import { refuseDenied } from '../../rules/rules.ts'
import { whyNotRollBack } from '../upgrades/upgrade-status.ts'
import { rollbackTargetOf } from '../upgrades/upgrade-waves.ts'
import { prepareOrder } from '../writes/deployment-writes.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'

export const UPGRADER = { principal: 'system', scopes: ['admin', 'system'] } as const

/** Returns the step that upgrades a deployment, or that records why the operation was rejected. */
export function upgradeStep(
  preparation: Preparation,
  job: string,
  stack: StackContext,
  { offer, number, to, wave: present, by }: UpgradeContext,
): UpgradeStep {
  const wave = present?.wave ?? 0
  const turn = { path: stack.path, offer, upgrade: number, wave, from: rollbackTargetOf(stack), to }
  const order = orderOrRefusal(preparation, stack, to)
  if (typeof order === 'string') return { turn: { ...turn, job: null, reason: order } }
  // A second job would only join the operation that an earlier upgrade left open, so the `turn` adopts that one.
  if (stack.order?.digest === order.digest) return { turn: { ...turn, job: stack.job, reason: null } }
  const message = `upgrade of ${offer} to version ${to.version}, wave ${wave}`
  const declare = declared(job, 'deployment.upgrade', message, stack.path, { ...order, askedBy: by })
  return { turn: { ...turn, job, reason: null }, declare }
}

/** Returns the step that rolls a deployment back to its previous version, or that records why it cannot. */
export function rollbackStep(
  preparation: Preparation,
  job: string,
  stack: StackContext,
  turn: TurnContext,
  { back, by }: UpgradeContext,
): UpgradeStep {
  const { path, offer, from, to } = turn
  const order = whyNotRollBack(stack, turn) ?? orderOrRefusal(preparation, stack, from)
  if (typeof order === 'string') return { path, stranded: order }
  const message = `rollback of ${offer} from version ${to.version} to version ${from.version}`
  const attributed = { ...order, askedBy: back?.by ?? by }
  return { path, job, declare: declared(job, 'deployment.downgrade', message, path, attributed) }
}

function orderOrRefusal(preparation: Preparation, stack: StackContext, pin: OfferPin): Order | string {
  try {
    const placed = orderAt(preparation, stack, pin)
    refuseDenied(preparation, [placed])
    return placed.order
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_ENGINE_INVALID') || isKonorError(thrown, 'KONOR_ENGINE_RULE_DENIED'))
      return thrown.message
    throw thrown
  }
}

function declared(id: string, action: string, message: string, path: string, order: Order): CborValue {
  return prepareOrder({ id, caller: { ...UPGRADER, message }, action, options: {} }, path, order).input.body
}
