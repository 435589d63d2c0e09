import type { ConfigSetRow, HistoryView, KeyView, UsageView } from '../../core/contract/views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { configSet, historyColumns } from '../../core/kinds/configset/configset.ts'
import { redactedEntries, type EntryRow, entryColumns } from '../output/columns.ts'
import { printableList, type Printable } from '../output/print.ts'
import { description, NEWEST, type Section } from './describe-view.ts'
import type { Client } from '../client/client.ts'
import { type ResourceType, defineResourceType } from './resource-type.ts'
import { layerText, overriddenText, processesText } from '../../core/contract/value-text.ts'

interface Head {
  readonly path: string
  readonly version: number
  readonly by: string
}

/** Returns the route of a ConfigSet. The trailing slash selects the list of keys. */
export function configRoute(path: string): string {
  return `/api/v1/config/${path.split('/').filter(Boolean).map(encodeURIComponent).join('/')}/`
}

const { columns } = configSet
const nameOf = (set: unknown): string => `configset${configSet.nameOf(set)}`

/** ConfigSets are read as directories of keys, not as a single resource by name. */
export const configSets: ResourceType = {
  ...defineResourceType<ConfigSetRow>(configSet, ['get', 'describe', 'delete', 'wait']),
  route: configRoute,
  list: async client => printableList(await client.list<unknown>('/api/v1/config/'), columns, nameOf),
  async getOne(client, path) {
    const set = await fetchConfigSet(client, path)
    const { keys: _keys, ...data } = set
    return { ...printableList([set], columns, nameOf), data }
  },
  async listInFull(client) {
    const rows = await client.list<ConfigSetRow>('/api/v1/config/')
    const sets: ConfigSetRow[] = []
    for (const { path } of rows) sets.push(await fetchConfigSet(client, path))
    return { ...printableList(sets, columns, nameOf), data: sets }
  },
  async describe(client, path) {
    const head = await client.get<Head>(configRoute(path), { limit: 1 })
    const items = await client.list<EntryRow>(configRoute(path), { version: head.version })

    const { items: history } = await client.get<{ items: HistoryView[] }>(historyRoute(path), {
      limit: NEWEST,
    })
    const usedBy = await client.list<UsageView>(`/api/v1/usage${head.path}`)
    return description(`configset${head.path}`, { ...head, items, usedBy, history }, [
      { title: '', content: [{ ...head, keys: items.length }], columns: headColumns },
      { title: 'Entries', content: items, redacted: redactedEntries(items), columns: entryColumns },
      usageSection(usedBy),
      { title: 'History', content: history, columns: historyColumns },
    ])
  },
}

/** Shows one key with the groups that use it. */
export async function describeKey(client: Client, path: string, key: string): Promise<Printable> {
  const entry = await client.get<KeyView>(`${configRoute(path)}${encodeURIComponent(key)}`)
  const usedBy = await client.list<UsageView>(`/api/v1/usage${entry.path}`, { key })
  return description(`configset${entry.path}`, { ...entry, usedBy }, [
    { title: '', content: [entry], redacted: redactedEntries([entry]), columns: entryColumns },
    usageSection(usedBy),
  ])
}

const usageColumns: readonly Column<UsageView>[] = [
  { title: 'GROUP', cell: ({ group, where }) => layerText(group, where) },
  { title: 'VERSION', cell: ({ version }) => version ?? 'none' },
  { title: 'NODES', cell: ({ nodes }) => nodes },
  { title: 'PROCESSES', cell: processesText },
  { title: 'OVERRIDDEN', cell: overriddenText },
]

function usageSection(usedBy: readonly UsageView[]): Section {
  const title = 'Used by'
  return usedBy.length === 0
    ? { title, content: 'no group that you may view' }
    : { title, content: usedBy, columns: usageColumns }
}

async function fetchConfigSet(client: Client, path: string) {
  const head = await client.get<Head>(configRoute(path), { limit: 1 })
  const items = await client.list(configRoute(path), { version: head.version })
  return { ...head, keys: items.length, items, next: null }
}

const headColumns: readonly Column<Head & ConfigSetRow>[] = [...columns, { title: 'BY', cell: set => set.by }]

export function historyRoute(path: string): string {
  return `/api/v1/history${configRoute(path).slice('/api/v1/config'.length, -1)}`
}

/** Returns a path with one leading slash and no empty segments. */
export function absolute(path: string): string {
  return `/${path.split('/').filter(Boolean).join('/')}`
}
