import type { Order, StackContext } from '../../../../actors/stack/context.ts'
import type { UpgradeContext } from '../../../../actors/upgrade/context.ts'
import type { TurnContext } from '../../../../actors/turn/chart.ts'
import type { CborValue } from '../../../../actors/vocabulary/canonical/cbor-value.ts'
import { isKonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { OfferPin } from '../../../../actors/vocabulary/offer-pin.ts'
import type { Preparation } from '../../../core/leader/leader.ts'
import { orderAt } from '../orders.ts'
import type { UpgradeStep } from '../upgrades/commands.ts'
import { refuseDenied } from '../../rules/rules.ts'
import { whyNotBack } from '../upgrades/upgrade-standing.ts'
import { originOf } from '../upgrades/upgrade-waves.ts'
import { prepareOrder } from '../writes/deployment-writes.ts'

export const UPGRADER = { principal: 'system', scopes: ['admin', 'system'] } as const

/** The step that orders a deployment with the upgrade's version, or notes why that order is refused. */
export function stepUp(
  preparation: Preparation,
  job: string,
  stack: StackContext,
  { offer, number, to, wave: present, by }: UpgradeContext,
): UpgradeStep {
  const wave = present?.wave ?? 0
  const turn = { path: stack.path, offer, upgrade: number, wave, from: originOf(stack), to }
  const order = orderOrRefusal(preparation, stack, to)
  if (typeof order === 'string') return { turn: { ...turn, job: null, reason: order } }
  // A second job would only join the order that an earlier upgrade left open: the turn takes that one over.
  if (stack.order?.digest === order.digest) return { turn: { ...turn, job: stack.job, reason: null } }
  const message = `upgrade of ${offer} to version ${to.version}, wave ${wave}`
  const declare = declared(job, 'deployment.upgrade', message, stack.path, { ...order, askedBy: by })
  return { turn: { ...turn, job, reason: null }, declare }
}

/** The step that orders it with the version that it came from, or notes why it cannot go back. */
export function stepBack(
  preparation: Preparation,
  job: string,
  stack: StackContext,
  turn: TurnContext,
  { back, by }: UpgradeContext,
): UpgradeStep {
  const { path, offer, from, to } = turn
  const order = whyNotBack(stack, turn) ?? orderOrRefusal(preparation, stack, from)
  if (typeof order === 'string') return { path, stranded: order }
  const message = `rollback of ${offer} from version ${to.version} to version ${from.version}`
  const asked = { ...order, askedBy: back?.by ?? by }
  return { path, job, declare: declared(job, 'deployment.downgrade', message, path, asked) }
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
