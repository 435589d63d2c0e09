import type { OfferSpec } from '../../../../actors/deployment/offer.ts'
import type { UpgradePlan } from '../../../../actors/upgrade/context.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { gradual } from '../../../../policies/gradual.ts'
import { type DeclaredPolicy, withoutDefaultWatch } from '../../../../policies/resolve-policy.ts'
import { statechartNameOf } from '../../../../policies/vocabulary/policy-definition.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { type ManifestDocument, plainDocumentsOfKind } from '../../../core/manifest/manifest-document.ts'
import { policyNamed } from '../../../core/leader/prepare/versions/policy-named.ts'
import { declaredPolicy } from '../../../core/leader/state-queries.ts'
import { isRepeating } from '../../../../actors/domain/cohort.ts'

/**
 * Resolves a policy for an offer upgrade, or throws if it is unsuitable. `pendingPolicies` are declared in the same
 * record.
 */
export function upgradePolicy(
  view: StateView,
  name: string,
  pendingPolicies: readonly DeclaredPolicy[] = [],
): UpgradePlan['policy'] {
  const refusal = (why: string) =>
    new KonorError('KONOR_ENGINE_INVALID', `policy ${name} cannot be used for an offer upgrade: ${why}`, {
      details: { policy: name },
      help: 'Choose a Policy that uses gradual and has no checks.',
    })
  const declared = pendingPolicies.find(one => one.name === name) ?? declaredPolicy(view, name)
  const unwatched = withoutDefaultWatch(declared ?? { name, uses: name, with: {} })
  const policy = policyNamed(view, name, [unwatched, ...pendingPolicies])
  if (policy === undefined) throw refusal('it does not exist')
  if (policy.chart !== statechartNameOf(gradual)) throw refusal('it does not use gradual')
  if ([policy.options.checks ?? []].flat().length > 0)
    throw refusal('its checks measure nodes, and deployments have no nodes')
  if (policy.options.watchRequests === true) throw refusal('it watches requests, and deployments count none')
  if ([policy.options.waves].flat().some(isRepeating))
    throw refusal('an upgrade fixes its waves when it starts, so list them without `each` or `step`')
  // A slow approval must not roll back a database.
  return { name, chart: policy.chart, options: { ...policy.options, onTimeout: 'pause' } }
}

/** Throws for the first Offer in `documents` whose `upgrade` names an unsuitable policy. */
export function refuseUnsuitablePolicies(view: StateView, documents: readonly ManifestDocument[]): void {
  const pendingPolicies = documents.filter(document => document.kind === 'Policy')
  for (const { spec } of plainDocumentsOfKind(documents, 'offer')) {
    const { upgrade } = spec as unknown as OfferSpec
    if (upgrade !== undefined) upgradePolicy(view, upgrade.policy, pendingPolicies)
  }
}
