import type { PathView } from '../../../core/contract/views.ts'
import { readAll } from '../../app/list.ts'
import { type Resource, useResource } from '../../data/resource.ts'
import type { Change } from './change-commands.ts'

/** The API's paginated view of a path and its keys. */
export interface SetPage extends Omit<PathView, 'entries'> {
  readonly items: readonly { readonly key: string; readonly value: unknown }[]
  readonly next: string | null
}

/** Loads a ConfigSet with all its keys. A partial list would make an existing key look new. */
export function useSetPage(path: string | undefined, version?: number): Resource<SetPage> {
  const search = `?limit=1000${version === undefined ? '' : `&version=${version}`}`
  return useResource<SetPage>(path && `/config${path}/${search}`, {
    read: (url, signal) => readAll<SetPage>(url, signal),
  })
}

/** Returns the manifest of the path after a change. All of its keys must be loaded. */
export function documentOf({ path, labels, items }: SetPage, { set, remove }: Change): object {
  const kept = items.filter(({ key }) => !remove.includes(key)).map(({ key, value }) => [key, value])
  const entries = { ...Object.fromEntries(kept), ...set }
  return { apiVersion: 'konorkestra/v1', kind: 'ConfigSet', metadata: { path, labels }, spec: { entries } }
}
