import type { GroupContext } from '../../../../actors/group/context.ts'
import { groupAddress, nodeAddress } from '../../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { type Layered, pathsFor, trustedLabels, variantsOf } from '../../../../actors/domain/layering.ts'
import type { Page, PageRequest, UsageView } from '../../../core/contract/views.ts'
import { contextAt, contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import { valueIn } from '../../../core/leader/committed-values.ts'
import { groupsLayering } from '../../../core/leader/state-queries.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { compareText } from '../../../core/planner/compare-text.ts'
import { isMergeable, type Layer } from '../../../core/planner/resolve-bundle.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { pageOf } from './page-of.ts'
import { type LayerReading, layersOf, mayRead, whereField } from './revision-layers.ts'

/** Maximum groups per page. The layers of each group must be read. */
const PAGE_GROUPS_MAX = 200
/** Maximum keys named per overriding layer. The rest are counted. */
const KEYS_NAMED_MAX = 10

/** Lists the groups that declare or run a path, with their processes. With `key`, considers only that key. */
export async function pathUsage(
  reading: LayerReading,
  path: string,
  page: PageRequest,
  key?: string,
): Promise<Page<UsageView>> {
  const { view, blobs, reader } = reading
  const groups = groupsLayering(view, path).filter(({ name }) => reader?.mayList(groupAddress(name)) ?? true)
  const found = pageOf(
    { items: groups, keyOf: ({ name }) => name, view: group => group },
    { ...page, limit: Math.min(page.limit, PAGE_GROUPS_MAX) },
  )
  const items: UsageView[] = []
  for (const group of found.items) {
    const content = group.committed?.sets.includes(path) ? group.committed : undefined
    const layered = content ?? group
    const layers = await layersOf(blobs, content)
    const own = layers.find(layer => layer.path === path)
    const keys = Object.keys(own?.entries ?? {}).filter(one => key === undefined || one === key)
    items.push({
      group: group.name,
      version: key !== undefined && keys.length === 0 ? null : (content?.pins[path]?.version ?? null),
      ...whereField(layered.layering, path),
      ...receiversOf(reading, group, layered, path),
      ...(mayRead(reading, group.name, layered) && {
        overridden: own ? overriddenKeys(layered, layers, own, keys.sort()) : [],
      }),
    })
  }
  return { items, next: found.next }
}

function receiversOf(
  { view }: LayerReading,
  group: GroupContext,
  layered: Layered,
  path: string,
): Pick<UsageView, 'nodes' | 'processes'> {
  const subscriptions = view
    .listBelow(`sub/${group.name}/`)
    .filter(record => !isDone(record))
    .map(record => contextOf(record))
    .filter(({ node }) => {
      const labels = trustedLabels(layered.layering, contextAt(view, nodeAddress(node))?.bound)
      return pathsFor(layered, labels).includes(path)
    })
  const counts = new Map<string, number>()
  for (const { known = [] } of subscriptions)
    for (const name of new Set(known.map(one => one.process))) counts.set(name, (counts.get(name) ?? 0) + 1)
  const processes = [...counts].map(([name, nodes]) => ({ name, nodes }))
  return { nodes: subscriptions.length, processes: processes.sort((a, b) => compareText(a.name, b.name)) }
}

function overriddenKeys(
  layered: Layered,
  layers: readonly Layer[],
  own: Layer,
  keys: readonly string[],
): NonNullable<UsageView['overridden']> {
  const { layering } = layered
  const later = new Set(
    [...variantsOf(layering).values()].flatMap(labels => {
      const paths = pathsFor(layered, labels)
      return paths.includes(own.path) ? paths.slice(paths.lastIndexOf(own.path) + 1) : []
    }),
  )
  // A sealed value may be a map. A key that may still be in use must not be reported as overridden.
  const mayMerge = (value: CborValue | undefined): boolean =>
    layering?.merge === 'deep' && (isMergeable(value) || isSealed(value))
  const replacedIn = (lower: Entries, upper: Entries, names: readonly string[]): readonly string[] =>
    names.flatMap(key => {
      const [below, above] = [valueIn(lower, key), valueIn(upper, key)]
      if (above === undefined) return []
      if (!mayMerge(below) || !mayMerge(above)) return [key]
      if (!isMergeable(below) || !isMergeable(above)) return []
      return replacedIn(below, above, Object.keys(below)).map(part => `${key}.${part}`)
    })
  return layers
    .filter(({ path }) => later.has(path))
    .flatMap(({ path, entries }) => {
      const replaced = replacedIn(own.entries, entries, keys)
      const count = replaced.length
      return count === 0
        ? []
        : { by: path, ...whereField(layering, path), keys: replaced.slice(0, KEYS_NAMED_MAX), count }
    })
}
