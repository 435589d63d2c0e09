import type { UpgradePlan } from '../../../../actors/upgrade/context.ts'
import { upgradeAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { UpgradeWrites } from '../../../core/contract/writes.ts'
import { blockerAt } from '../../../core/leader/prepare/checks/blockers.ts'
import { idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import { planUpgrade, defaultPolicyOf } from '../upgrades/upgrade-waves.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { notFound } from '../../../server/central/reads/lookup.ts'
import { isRepeated, type WritesContext } from '../../../server/central/writes/writes-context.ts'
import { declaredDocument } from '../../../core/leader/state-queries.ts'

export function upgradeWrites({ leader }: Pick<WritesContext, 'leader'>): UpgradeWrites {
  return {
    async controlUpgrade(offer, action, caller, { policy, ...seen } = {}) {
      const starts = action === 'start' || action === 'retry'
      await leader.submit(({ view }) => {
        if (
          declaredDocument(view, 'offer', offer) === undefined ||
          !readerOf(view, caller.principal).seesOffer(offer)
        )
          throw notFound('offer', offer, "list your teams' offers with konor get catalog")
        // No plan is needed for an unauthorized caller or a retry. The fold handles both.
        const isSettled =
          !caller.scopes.includes('admin') ||
          blockerAt({ view, registry: leader.registry }, caller.principal, upgradeAddress(offer)) !==
            undefined ||
          isRepeated({ view }, caller)
        const plan = starts && !isSettled ? planFor(view, offer, caller, policy) : undefined
        const body = { offer, action, ...seen, ...(plan && { plan }), idempotency: idempotencyOf(caller) }
        return { input: inputOf(caller, 'steer-upgrade', body) }
      }, !starts)
    },
  }
}

function planFor(
  view: StateView,
  offer: string,
  { principal }: Caller,
  named?: string,
): UpgradePlan | undefined {
  const policy = named ?? defaultPolicyOf(view, offer)
  if (policy !== undefined) return planUpgrade(view, offer, policy, principal)
  throw new KonorError('KONOR_ENGINE_INVALID', `offer ${offer} has no upgrade policy`, {
    details: { offer },
    help: `Run \`konor rollout start offer/${offer} --policy gradual\`, or set \`spec.upgrade.policy\` in the offer.`,
  })
}
