import type { ControlWrites, ModuleWrites } from '../../../core/contract/writes.ts'
import { declarationWrites } from './declaration-writes.ts'
import { keyWrites } from './key-writes.ts'
import { nodeWrites } from './node-writes.ts'
import { userWrites } from './user-writes.ts'
import { requestWrites } from './request-writes.ts'
import { rolloutWrites } from './rollout-writes.ts'
import { sealWrites } from './seal-writes.ts'
import { tokenWrites } from './token-writes.ts'
import { type WritesContext, submitInput } from './writes-context.ts'
import { idempotencyOf, uncheckedInput } from '../../../core/leader/input-of.ts'
import { mergeControlParts } from '../merge-control-parts.ts'
import { promotionWrites } from './promotion-writes.ts'

/** Implements the write side of `Control`. Each method submits one input and resolves when its record is durable. */
export function createWrites(context: WritesContext): ControlWrites {
  const requests = requestWrites(context)
  return {
    ...declarationWrites(context),
    ...rolloutWrites(context),
    ...tokenWrites(context),
    ...keyWrites(context),
    ...userWrites(context),
    ...requests,
    ...promotionWrites(context, requests),
    ...nodeWrites(context),
    ...sealWrites(context),
    ...mergeControlParts<ModuleWrites>(context.modules.map(module => module.writes?.(context))),
    async runAction(command, name, caller) {
      await submitInput(
        context,
        uncheckedInput(caller, command, { name, idempotency: idempotencyOf(caller) }),
      )
    },
  }
}
