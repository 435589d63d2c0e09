import type { Schema } from '../../../core/manifest/json-schema.ts'
import { annotationsOf } from '../../../core/manifest/schema-annotations.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { useResource } from '../../data/resource.ts'
import type { SetPage } from './set-page.ts'

/** Whether central stores a key's value sealed, or will from its next change. */
export type IsSecret = (key: string) => boolean

/** Treats every value as a secret until the schema is known. */
export function useSecrets({ items, rules }: SetPage): IsSecret {
  const schemaPath = rules?.schema
  const found = useResource<{ readonly schema: Schema }>(schemaPath && `/schemas${schemaPath}`)
  const sealed = new Set(items.filter(({ value }) => isSealed(value)).map(({ key }) => key))
  return key => {
    if (sealed.has(key)) return true
    if (schemaPath === undefined) return false
    // Central also ignores a deleted schema.
    if (found.data === undefined) return found.problem?.status !== 404
    try {
      return annotationsOf(found.data.schema, key).isEncrypted
    } catch {
      return true
    }
  }
}
