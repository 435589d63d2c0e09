import type { RestoredVersion, KeyEdit, JobInput } from '../../../../../actors/job/context.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { ConfigSetDocument, Entries, Labels } from '../../../manifest/manifest-document.ts'
import { isSealed } from '../../../../lib/sealing/sealed-value.ts'
import type { Seals } from '../../../../lib/sealing/seals.ts'
import type { EntryChange } from '../../../contract/writes.ts'
import { declaredSet } from './documents-to-changes.ts'
import { agreedBaseline, entriesAt, baselineOf } from './baseline.ts'
import { keysToSeal } from './keys-to-seal.ts'
import type { Preparation } from '../../preparation.ts'
import { withEdit } from '../../../manifest/edit-entries.ts'

/** A path that a caller changes by keys or by version instead of with a document. */
export interface PathRequest {
  readonly path: string
  readonly edit?: KeyEdit
  /** The keys whose values the caller supplied. */
  readonly written?: readonly string[]
  readonly broughtBack?: RestoredVersion
}

/** Returns the ConfigSet document that results from a per-key edit, with the requested keys sealed. */
export function editedSet(preparation: Preparation, change: EntryChange): ConfigSetDocument {
  const { path, from, set, remove, unseal = [] } = change
  const seal = keysToSeal(preparation, change)
  const head = declaredSet(preparation, path)
  // A superseded rollout can end in this same record. The job then starts without recompiling.
  const without = change.supersede === true ? 'rolling' : undefined
  const baseline = (): Entries | undefined => baselineOf(preparation, path, { without, edit: change })
  // An urgent edit delivers only its own keys, so groups may disagree about the others.
  const before =
    from === undefined
      ? ((change.urgent === true ? agreedBaseline(baseline) : baseline()) ?? head.entries)
      : entriesAt(preparation, path, from)
  const entries = withEdit(before, set, remove)
  refuseUnknown(path, entries, seal, 'set a value for it')
  // Unsealing requires the value. Otherwise an editor could read a secret that only publishers may reveal.
  const plain = Object.fromEntries(Object.entries(set).filter(([, value]) => !isSealed(value)))
  refuseUnknown(path, plain, unseal, 'to unseal a key, also pass its value')
  const document = documentAt(path, head.labels, withSealed(preparation.seals, path, entries, seal))
  return unseal.length === 0 ? document : { ...document, unseal }
}

export function documentAt(path: string, labels: Labels, entries: Entries): ConfigSetDocument {
  return { kind: 'ConfigSet', path, labels, entries, origin: { file: 'request', line: 1 } }
}

/** A change with a base version applies that whole version, and not only the edited keys. */
export function pathRequestOf({ path, set, remove, from, seal = [] }: EntryChange): PathRequest {
  const written = Object.keys(set)
  if (from !== undefined) return { path, written }
  return { path, written, edit: { path, set: [...new Set([...written, ...seal])], remove } }
}

/** Seals the given keys, if present. The sealed form replaces the value everywhere downstream. */
export function withSealed(seals: Seals, path: string, entries: Entries, keys: readonly string[]): Entries {
  const sealed = keys.flatMap(key => {
    const value = Object.hasOwn(entries, key) ? entries[key] : undefined
    return value === undefined || isSealed(value) ? [] : [[key, seals.seal(path, key, value)] as const]
  })
  return sealed.length === 0 ? entries : withEdit(entries, Object.fromEntries(sealed))
}

function refuseUnknown(path: string, entries: Entries, keys: readonly string[], hint: string): void {
  const unknown = keys.find(key => !Object.hasOwn(entries, key))
  if (unknown === undefined) return
  throw new KonorError('KONOR_ENGINE_INVALID', `${path} has no key ${unknown}: ${hint}`, {
    details: { path, key: unknown },
  })
}

/** Returns the job fields that record the keys and versions that the caller named. */
export function namedIn(pathRequests: readonly PathRequest[]): Pick<JobInput, 'edits' | 'broughtBack'> {
  const edits = pathRequests.flatMap(({ edit }) => edit ?? [])
  const broughtBack = pathRequests.flatMap(one => one.broughtBack ?? [])
  return { ...(edits.length === 0 ? {} : { edits }), ...(broughtBack.length === 0 ? {} : { broughtBack }) }
}
