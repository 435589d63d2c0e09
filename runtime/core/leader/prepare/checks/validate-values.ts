import { type CborValue, isCborMap } from '../../../../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { JobInput } from '../../../../../actors/job/context.ts'
import { pathsFor } from '../../../../../actors/domain/layering.ts'
import { mayBeBlockedByLayers } from '../../../governance/access.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { flagIn } from '../../../manifest/flags/flag.ts'
import type { Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Compiled } from '../../../planner/planning.ts'
import { sameValue } from '../../../planner/resolve-bundle.ts'
import {
  OUTPUTS_ACTION,
  ROLLBACK_ACTION,
  SEAL_ACTION,
  UNDO_ACTION,
  WITHDRAW_ACTION,
} from '../../commands/declare-body.ts'
import { liveVersions } from '../versions/baseline.ts'
import type { PathRequest } from '../versions/edited-set.ts'
import { valueIn } from '../../committed-values.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import type { JobRequest, Preparation } from '../../preparation.ts'
import type { LaterWarnings } from './later-warnings.ts'
import { hasSchemas, SchemaCheck } from './schema-check.ts'

interface PlannedJob {
  readonly declared: readonly ManifestDocument[]
  readonly compiled: Compiled
  readonly pathRequests: readonly PathRequest[]
  readonly immediate: JobInput['immediate']
}

export interface Violations {
  readonly warnings: readonly string[]
  /** The warnings that a mitigation does not wait for. */
  readonly laterWarnings?: LaterWarnings | undefined
}

/** The actions whose values no user has just written. */
const UNAUTHORED: ReadonlySet<string> = new Set([
  SEAL_ACTION,
  WITHDRAW_ACTION,
  ROLLBACK_ACTION,
  UNDO_ACTION,
  OUTPUTS_ACTION,
])

/** Marks a job that merged values do not block, so that the gate does not block it either. */
export function passesSchemasField(
  view: StateView,
  { action }: JobRequest,
): { readonly passesSchemas?: true } {
  return UNAUTHORED.has(action) && hasSchemas(view, []) ? { passesSchemas: true } : {}
}

/** Throws if a job's values violate a schema or turn a flag into text. Returns warnings about older violations. */
export function validateValues(
  preparation: Preparation,
  { action, caller }: JobRequest,
  job: PlannedJob,
  changedPaths: ReadonlySet<string>,
): Violations {
  // Resealing does not change a value's validity.
  if (action === SEAL_ACTION || action === WITHDRAW_ACTION) return { warnings: [] }
  const isAuthored = !UNAUTHORED.has(action)
  for (const document of isAuthored ? job.declared : [])
    if (document.kind === 'ConfigSet' && changedPaths.has(document.path))
      refuseFlagsAsText(preparation, job, document.path, document.entries)
  if (!hasSchemas(preparation.view, job.declared)) return { warnings: [] }
  const checkOn = (one: Preparation): SchemaCheck => new SchemaCheck(one, caller, job.declared, changedPaths)
  const isUndo = job.immediate === 'undo'
  const refuses = isUndo ? 'nothing' : isAuthored ? 'all' : 'sets'
  if (job.immediate === undefined) return { warnings: checkOn(preparation).validate(refuses) }
  if (!isUndo) checkOn(preparation).validate(refuses, { onlyBlocking: true })
  return { warnings: [], laterWarnings: later => checkOn(later).validate(refuses) }
}

/**
 * Text in place of a flag is usually a file, mistyped JSON or a variant's name. Programs would fall back to the default
 * in their code. So would they for a map with some of a flag's fields, because flags do not merge.
 * The flag may be in the same ConfigSet or in an earlier layer.
 */
function refuseFlagsAsText(
  preparation: Preparation,
  { compiled, pathRequests }: PlannedJob,
  path: string,
  entries: Entries,
): void {
  const { seals } = preparation
  const head = declaredSet(preparation, path).entries
  const plain = (at: string, all: Entries, key: string) =>
    seals.openLayered([at], key, valueIn(all, key) ?? null)
  const request = pathRequests.find(one => one.path === path)
  const keys = request === undefined ? [...changedKeys(head, entries)] : (request.written ?? [])
  const texts = keys.filter(key => isMistakenFlag(plain(path, entries, key)))
  if (texts.length === 0) return
  const stacks = compiled.explanations.flatMap(({ group, after, layering }) => {
    const index = after.findIndex(layer => layer.path === path)
    if (index <= 0 || !mayBeBlockedByLayers(preparation.view, group, path)) return []
    // An earlier override may apply to other nodes.
    const common = pathsFor({ sets: after.map(layer => layer.path), layering })
    return after.slice(0, index).filter(layer => common.includes(layer.path))
  })
  const below = [...new Map(stacks.map(layer => [layer.path, layer])).values()]
  for (const key of texts) {
    const text = plain(path, entries, key)
    const replaced = Object.hasOwn(head, key) ? [{ path, entries: head }] : below
    const isLost = replaced.some(layer => {
      const flag = flagIn(plain(layer.path, layer.entries, key))
      // A flag with string variants can be retired to one of their values.
      return flag !== undefined && !Object.values(flag.variants).includes(text)
    })
    // The text may still be running, if the flag was rolled back or has not committed yet.
    const isRunning = (version: Entries): boolean => sameValue(plain(path, version, key), text)
    if (isLost && !liveVersions(preparation, path).some(isRunning))
      throw new KonorError(
        'KONOR_ENGINE_INVALID',
        `cannot set ${key} in ${path} to ${typeof text === 'string' ? 'text' : 'a part of a flag'}, because it is a flag`,
        {
          details: { path, key },
          help: 'Nothing was changed. Pass the whole flag as valid JSON, such as {"$flag": {…}}. To replace the flag with text, remove the flag first.',
        },
      )
  }
}

const FLAG_FIELDS = new Set(['state', 'variants', 'defaultVariant', 'targeting'])

function isMistakenFlag(value: CborValue): boolean {
  const fields = isCborMap(value) ? Object.keys(value) : []
  return typeof value === 'string' || (fields.length > 0 && fields.every(one => FLAG_FIELDS.has(one)))
}
