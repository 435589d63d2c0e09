import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { StateReads } from '../control/reads.ts'
import type { AuditView } from '../control/views.ts'
import type { Entries } from '../manifest/manifest-document.ts'
import { diffEntries, layerEntries } from '../planner/resolve-bundle.ts'

/** A ConfigSet that an audit entry is about, as the fold noted it. */
export interface AuditedSet {
  readonly path: string
  readonly before: number
  readonly after: number
  readonly digest: string | null
}

type Values = Readonly<Record<string, CborValue>>

/** What one change did to one ConfigSet. Of a single key the values stand alone; of several each by its key. */
export interface ChangedValues {
  readonly key?: string
  readonly previousValue?: CborValue | Values
  readonly newValue?: CborValue | Values
}

/** The ConfigSets at a path or below it that an audit entry is about. */
export function setsBelow({ detail }: Pick<AuditView, 'detail'>, namespace: string): readonly AuditedSet[] {
  const sets = (detail['sets'] ?? []) as unknown as readonly AuditedSet[]
  return sets.filter(({ path }) => path === namespace || path.startsWith(`${namespace}/`))
}

/** The values before and after a change; nothing where those versions are not kept any more. */
export async function changedValues(
  reads: Pick<StateReads, 'path'>,
  { path, before, after, digest }: AuditedSet,
): Promise<ChangedValues> {
  const old = before === 0 ? {} : await entriesAt(reads, path, before)
  const fresh = digest === null ? {} : await entriesAt(reads, path, after)
  if (old === undefined || fresh === undefined) return {}
  const changes = diffEntries(layered(path, old), layered(path, fresh))
  const [only] = changes
  if (only !== undefined && changes.length === 1)
    return {
      key: only.key,
      ...(only.before === undefined ? {} : { previousValue: only.before }),
      ...(only.after === undefined ? {} : { newValue: only.after }),
    }
  const by = (side: 'before' | 'after'): Values =>
    Object.fromEntries(changes.flatMap(one => (one[side] === undefined ? [] : [[one.key, one[side]]])))
  return { previousValue: by('before'), newValue: by('after') }
}

/** The entries of a version; undefined when there are none to be read. */
async function entriesAt(
  reads: Pick<StateReads, 'path'>,
  path: string,
  version: number,
): Promise<Entries | undefined> {
  try {
    return (await reads.path(path, version)).entries as Entries
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_ENGINE_NOT_FOUND') || isKonorError(thrown, 'KONOR_ENGINE_COMPACTED'))
      return undefined
    throw thrown
  }
}

function layered(path: string, entries: Entries) {
  return layerEntries([{ path, entries }])
}
