import type { ManifestDocument } from '../manifest/manifest-document.ts'
import { refuseInvalidFlags } from './refuse-invalid-flags.ts'
import type { SealEntriesOptions } from '../governance/seal-entries.ts'
import { SEAL_ACTION, ROLLBACK_ACTION, UNDO_ACTION } from './commands/declare-body.ts'
import type { Preparation, JobRequest } from './preparation.ts'
import type { PathRequest } from './edited-set.ts'
import { sealedDocuments } from './documents-to-changes.ts'

/** How each job action treats sealed values. */
const MODES: Readonly<Record<string, SealEntriesOptions['sealed']>> = {
  [SEAL_ACTION]: 'renew',
  [ROLLBACK_ACTION]: 'keep',
  [UNDO_ACTION]: 'keep',
}

/** Mutates and seals the documents. Throws if they add an invalid flag. */
export function documentsToDeclare(
  preparation: Preparation,
  request: JobRequest,
  given: readonly ManifestDocument[],
  pathRequests: readonly PathRequest[],
): readonly ManifestDocument[] {
  const mutated = preparation.registry.applyHooks.reduce(
    (all, hook) => hook.mutate?.(preparation, request, all, pathRequests) ?? all,
    given,
  )
  const declared = sealedDocuments(preparation, mutated, MODES[request.action])
  // Resealing does not change a value's validity.
  if (request.action !== SEAL_ACTION) refuseInvalidFlags(preparation, declared, pathRequests)
  return declared
}
