import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { FlagBudget, JOB_FLAG_BYTES_MAX } from '../../../manifest/flags/check-flag.ts'
import { MANIFEST_ERRORS_MAX } from '../../../manifest/manifest-bounds.ts'
import type { ConfigSetDocument, Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { type Problem, Problems, refusalOf } from '../../../manifest/problems.ts'
import { sameValue } from '../../../planner/resolve-bundle.ts'
import { isFlagEntry } from '../../../manifest/flags/flag.ts'
import { liveVersions } from '../versions/baseline.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import type { PathRequest } from '../versions/edited-set.ts'
import type { Preparation } from '../../preparation.ts'
import { isSealed } from '../../../../lib/sealing/sealed-value.ts'

/**
 * Throws if a write adds an invalid flag, sealed or not. Earlier releases stored any value, so a value that the path
 * already has is accepted. A change by keys or by version is checked only for the values that its caller supplied.
 */
export function refuseInvalidFlags(
  preparation: Preparation,
  documents: readonly ManifestDocument[],
  pathRequests: readonly PathRequest[],
): void {
  // Edited ConfigSets come first. A change request may also have a manifest for the same path.
  const unmatched = [...pathRequests]
  const budget = new FlagBudget()
  for (const document of documents) {
    if (document.kind !== 'ConfigSet') continue
    const index = unmatched.findIndex(({ path }) => path === document.path)
    refuseFlagsOf(preparation, document, index < 0 ? undefined : unmatched.splice(index, 1)[0], budget)
  }
  if (!budget.isExceeded) return
  const message = `one job may add or change at most ${JOB_FLAG_BYTES_MAX / 2 ** 20} MiB of flags: split it into several jobs`
  throw new KonorError('KONOR_ENGINE_INVALID', message, { details: { bound: JOB_FLAG_BYTES_MAX } })
}

function refuseFlagsOf(
  preparation: Preparation,
  { path, entries, origin }: ConfigSetDocument,
  request: PathRequest | undefined,
  budget: FlagBudget,
): void {
  const keys = request === undefined ? Object.keys(entries) : (request.written ?? [])
  const candidates = keys.filter(key => isFlagEntry(entries[key]) || isSealed(entries[key]))
  if (candidates.length === 0) return
  const head = declaredSet(preparation, path).entries
  const valueIn = (version: Entries, key: string) =>
    preparation.seals.openKnown(path, { [key]: version[key] ?? null })[key] ?? null
  const errors: Problem[] = []
  let stored: readonly Entries[] | undefined
  for (const key of candidates) {
    if (errors.length === MANIFEST_ERRORS_MAX) break
    if (Object.hasOwn(head, key) && sameValue(head[key] ?? null, entries[key] ?? null)) continue
    const value = valueIn(entries, key)
    const problem = budget.problemOf(value, request === undefined ? ['spec', 'entries', key] : ['set', key])
    if (problem === undefined) continue
    stored ??= [head, ...liveVersions(preparation, path)]
    if (!stored.some(one => Object.hasOwn(one, key) && sameValue(valueIn(one, key), value)))
      errors.push(problem)
  }
  const [first] = errors
  if (first === undefined) return
  if (origin.flagLines === undefined) {
    const place = first.pointer.replace(/^\/(?:set|spec\/entries)\//, '')
    const more = errors.length > 1 ? ` (and ${errors.length - 1} more)` : ''
    const message = `invalid flag in ${path}: ${place}: ${first.message}${more}`
    throw new KonorError('KONOR_ENGINE_INVALID', message, { errors, details: { path } })
  }
  const problems = new Problems()
  for (const error of errors)
    problems.add(origin.file, () => origin.flagLines?.[error.pointer] ?? origin.line, error)
  throw refusalOf(problems)
}
