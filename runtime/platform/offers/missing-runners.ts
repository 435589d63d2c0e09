import type { OfferSpec } from '../../../actors/deployment/offer.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { documentDigest } from '../../core/leader/prepare/versions/documents-to-changes.ts'
import { declaredDocument } from '../../core/leader/state-queries.ts'
import { type ManifestDocument, plainDocumentsOfKind } from '../../core/manifest/manifest-document.ts'

/** Refuses a new offer version that any node with `--engine` could run. A stored version stays valid. */
export function refuseMissingRunners(view: StateView, documents: readonly ManifestDocument[]): void {
  for (const offer of plainDocumentsOfKind(documents, 'offer')) {
    const index = (offer.spec as unknown as OfferSpec).engines.findIndex(
      ({ runners }) => runners === undefined,
    )
    if (index < 0 || declaredDocument(view, 'offer', offer.name)?.head.digest === documentDigest(offer))
      continue
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `offer ${offer.name} has no spec.engines[${index}].runners, so any node with --engine could run it`,
      {
        help: 'Nothing was changed. Add `runners: GROUP` to each engine, with the group of the agents that may run it. `konor get groups` lists the groups.',
      },
    )
  }
}
