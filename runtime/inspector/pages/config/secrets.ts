import type { Page } from '../../../control/views.ts'
import { schemaPathFor } from '../../../governance/namespaces.ts'
import type { Schema } from '../../../manifest/json-schema.ts'
import { notesOf } from '../../../manifest/schema-notes.ts'
import { isSealed } from '../../../sealing/sealed-value.ts'
import { type Resource, useResource } from '../../data/resource.ts'
import { type NamespaceRow, namespacesAt } from './namespaces-at.ts'
import type { SetPage } from './set-page.ts'

/** Whether central keeps the value of a key sealed, or will from its next change on. */
export type IsSecret = (key: string) => boolean

/** As long as the page cannot know, each value is taken for a secret. */
export function useSecrets({ path, items }: SetPage, namespaces: Resource<Page<NamespaceRow>>): IsSecret {
  const { data } = namespaces
  const schemaPath = data && schemaPathFor(namespacesAt(path, data.items), path)
  const found = useResource<{ readonly schema: Schema }>(schemaPath && `/schemas${schemaPath}`)
  const sealed = new Set(items.filter(({ value }) => isSealed(value)).map(({ key }) => key))
  return key => {
    if (sealed.has(key) || data === undefined || data.next !== null) return true
    if (schemaPath === undefined) return false
    // Central, too, does without a schema that somebody deleted.
    if (found.data === undefined) return found.problem?.status !== 404
    try {
      return notesOf(found.data.schema, key).isEncrypted
    } catch {
      return true
    }
  }
}
