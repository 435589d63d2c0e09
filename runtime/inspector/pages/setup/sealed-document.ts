import { isMap } from '../../../../actors/domain/is-map.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import type { DiffView } from '../../../core/contract/views.ts'
import { send } from '../../data/api.ts'
import type { Declared } from './documents.ts'

/** Returns a ConfigSet's manifest in which central has sealed these keys. */
export async function sealedDocument(document: Declared, keys: readonly string[] = []): Promise<Declared> {
  const { metadata, spec } = document
  if (keys.length === 0 || !('path' in metadata) || !isMap(spec['entries'])) return document
  const entries = Object.fromEntries(Object.entries(spec['entries']).filter(([key]) => keys.includes(key)))
  const body = { path: metadata.path, entries }
  return withEntries(
    document,
    (await send<{ readonly entries: object }>('POST', '/seal/values', { body })).entries,
  )
}

/** Replaces the values that its dry run has sealed. The form may not have loaded their Schema. */
export function withStoredSeals(document: Declared, { sets }: DiffView): Declared {
  const sealed = sets.flatMap(({ changes }) => changes).filter(({ after }) => isSealed(after))
  return withEntries(document, Object.fromEntries(sealed.map(({ key, after }) => [key, after])))
}

function withEntries(document: Declared, entries: object): Declared {
  const { spec } = document
  return { ...document, spec: { ...spec, entries: { ...(spec['entries'] as object), ...entries } } }
}
