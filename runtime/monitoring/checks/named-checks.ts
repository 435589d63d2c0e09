import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { checksNamedBy } from '../../../policies/kit/check-options.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { ManifestDocument } from '../../core/manifest/manifest-document.ts'
import { declaredDocument } from '../../core/leader/state-queries.ts'

/** Returns the checks that a Check resource currently declares, or `undefined` if it does not exist. */
export function resolveNamedCheck(view: StateView, name: string): readonly CborValue[] | undefined {
  return declaredDocument(view, 'check', name)?.spec['all'] as readonly CborValue[] | undefined
}

/** Throws `KONOR_ENGINE_INVALID` if a policy refers to a Check that is neither declared nor in `documents`. */
export function refuseUndeclaredChecks(view: StateView, documents: readonly ManifestDocument[]): void {
  const together = new Set(
    documents.flatMap(one => (one.kind === 'Plain' && one.of === 'check' ? [one.name] : [])),
  )
  for (const policy of documents.filter(one => one.kind === 'Policy')) {
    const missing = checksNamedBy(policy.with).find(
      name => !together.has(name) && !resolveNamedCheck(view, name),
    )
    if (missing === undefined) continue
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `policy ${policy.name} refers to Check ${missing}, which is not declared: declare it in the same job, or correct the name`,
      { details: { policy: policy.name, missing } },
    )
  }
}
