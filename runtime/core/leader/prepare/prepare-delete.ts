// Converts the deletion of a ConfigSet or a plain document into one input.

import { addressNamed } from '../../../../actors/domain/address.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { firstHiddenSet } from '../../governance/reader.ts'
import { headOf } from './plan/compile-job.ts'
import { intentOf, planJob } from './plan/plan-job.ts'
import { documentAt } from './versions/edited-set.ts'
import type { Preparation, Prepared, JobRequest } from '../preparation.ts'
import { declareInput } from '../input-of.ts'
import { runAtOnce } from '../../kernel/slices.ts'
import { declaredDocument } from '../state-queries.ts'
import { jobOf, plainJob, prepareDenied } from './plan/job-input.ts'
import { versionConflictError } from './plan/new-versions.ts'

/**
 * Deletes a path by writing a tombstone. With `force`, it also deletes a path that groups use, and the deletion rolls
 * out to their nodes.
 */
export function prepareDeleteSet(
  preparation: Preparation,
  request: JobRequest,
  path: string,
  ifVersion: number | undefined,
  force = true,
): Prepared {
  if (firstHiddenSet(preparation.view, request.caller.principal, [documentAt(path, {}, {})]) !== undefined)
    return prepareDenied(request, { sets: [{ path, base: 0, declare: null }] })
  const head = headOf(preparation.view, path)
  if (head === undefined || 'tombstone' in head) {
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `ConfigSet ${path} not found`, { details: { path } })
  }
  for (const hook of preparation.registry.applyHooks) hook.validateSetDeletion?.(preparation, path)
  if (ifVersion !== undefined && ifVersion !== head.version)
    throw versionConflictError(path, ifVersion, head.version)
  const removal = { documents: [], touched: [], removed: [path], relayered: [] }
  const { compiled, job, body } = runAtOnce(
    planJob(preparation, request, intentOf(preparation, request, [], removal), removal),
  )
  const input = declareInput(request, {
    ...body,
    job: jobOf(request, 'apply', compiled, { touched: [path], relayered: [], ...job }),
    sets: [{ path, base: head.version, declare: null }],
    ...(force ? {} : { onlyUnused: true }),
  })
  return { input, blobs: compiled.blobs }
}

/** Deletes a plain document. If it is redeclared, its version numbers continue. */
export function prepareDeleteDocument(
  { view }: Preparation,
  request: JobRequest,
  { kind, name }: { readonly kind: string; readonly name: string },
  ifVersion: number | undefined,
  force = true,
): Prepared {
  const base = declaredDocument(view, kind, name)?.head.version
  if (base === undefined)
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `${kind} ${name} not found`, { details: { kind, name } })
  if (ifVersion !== undefined && ifVersion !== base)
    throw versionConflictError(addressNamed(kind, name), ifVersion, base)
  const input = declareInput(request, {
    job: plainJob(request, 'apply', [], []),
    documents: [{ kind, name, base, declare: null }],
    ...(force ? {} : { onlyUnused: true }),
  })
  return { input }
}
