import type { UpgradePlan } from '../../../../actors/upgrade/context.ts'
import { upgradeAddress } from '../../../../actors/vocabulary/addresses.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { UpgradeWrites } from '../../../core/contract/writes.ts'
import { declaredDocument } from '../../../core/leader/documents-to-changes.ts'
import { hindranceAt } from '../../../core/leader/hindrances.ts'
import { idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import { planUpgrade, usualPolicyOf } from '../upgrades/upgrade-waves.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { notFound } from '../../../server/central/reads/look-up.ts'
import { isRepeated, type WritesContext } from '../../../server/central/writes/writes-context.ts'
import type { PlatformCommand } from '../../commands.ts'

export function upgradeWrites({ leader }: Pick<WritesContext, 'leader'>): UpgradeWrites {
  return {
    async steerUpgrade(offer, action, caller, { policy, ...seen } = {}) {
      const begins = action === 'start' || action === 'retry'
      await leader.submit(({ view }) => {
        if (
          declaredDocument(view, 'offer', offer) === undefined ||
          !readerOf(view, caller.principal).seesOffer(offer)
        )
          throw notFound('offer', offer, "list your teams' offers with konor get catalog")
        // The fold refuses a caller without the right, and answers a repeated call, whatever the plan would be.
        const isSettled =
          !caller.scopes.includes('admin') ||
          hindranceAt({ view, registry: leader.registry }, caller.principal, upgradeAddress(offer)) !==
            undefined ||
          isRepeated({ view }, caller)
        const plan = begins && !isSettled ? planFor(view, offer, caller, policy) : undefined
        const body = { offer, action, ...seen, ...(plan && { plan }), idempotency: idempotencyOf(caller) }
        return { input: inputOf<PlatformCommand>(caller, 'steer-upgrade', body) }
      }, !begins)
    },
  }
}

function planFor(
  view: StateView,
  offer: string,
  { principal }: Caller,
  named?: string,
): UpgradePlan | undefined {
  const policy = named ?? usualPolicyOf(view, offer)
  if (policy !== undefined) return planUpgrade(view, offer, policy, principal)
  throw new KonorError('KONOR_ENGINE_INVALID', `offer ${offer} has no upgrade policy`, {
    details: { offer },
    help: `Run \`konor rollout start offer/${offer} --policy gradual\`, or set \`spec.upgrade.policy\` in the offer.`,
  })
}
