import type { Schema } from '../../../core/manifest/json-schema.ts'
import { annotationsOf } from '../../../core/manifest/schema-annotations.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { type Resource, useResource } from '../../data/resource.ts'
import type { SetPage } from './set-page.ts'

/** Whether central stores a key's value sealed, or will from its next change. */
export type IsSecret = (key: string) => boolean

type SchemaResource = Resource<{ readonly schema: Schema }>

export function useSchema({ rules }: SetPage): SchemaResource {
  return useResource(rules?.schema && `/schemas${rules.schema}`)
}

/** Treats every value as a secret until the schema is known. */
export function secretsOf({ items, rules }: SetPage, found: SchemaResource): IsSecret {
  const sealed = new Set(items.filter(({ value }) => isSealed(value)).map(({ key }) => key))
  return key => {
    if (sealed.has(key)) return true
    if (rules?.schema === undefined) return false
    // Central also ignores a deleted schema.
    if (found.data === undefined) return found.problem?.status !== 404
    return isSealedBy(found.data.schema, key)
  }
}

export function isSealedBy(schema: Schema, key: string): boolean {
  try {
    return annotationsOf(schema, key).isEncrypted
  } catch {
    return true
  }
}
