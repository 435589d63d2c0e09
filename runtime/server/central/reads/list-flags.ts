import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { variantsOf } from '../../../../actors/domain/layering.ts'
import type { FlagsView, FlagUse } from '../../../core/contract/views.ts'
import { contextOf, isDone, isInState } from '../../../core/kernel/actor-record.ts'
import { pathsOf } from '../../../core/leader/state-queries.ts'
import { isFlagEntry } from '../../../core/manifest/flags/flag.ts'
import { flagStatus } from '../../../core/contract/flag-status.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { compareText } from '../../../core/planner/compare-text.ts'
import { layerEntries } from '../../../core/planner/resolve-bundle.ts'
import { layersFor } from '../../../core/planner/resolve-variants.ts'
import { DECODED_BYTES_MAX } from './decoded-blobs.ts'
import { type LayerReading, layersOf, mayRead } from './revision-layers.ts'

/** A list ends after this many bytes of ConfigSets, and again of bundles. */
const SCANNED_BYTES_MAX = DECODED_BYTES_MAX / 2
/** A list ends after this many pairs of a flag and a group. */
const USES_MAX = 20_000
/** Nodes on further old revisions of a group count as lacking every flag's status. */
const COMPARED_REVISIONS_MAX = 3

/** Lists the unsealed flags of the ConfigSets at or below a path, with their status in the groups that use those. */
export async function listFlags(reading: LayerReading, below: string): Promise<FlagsView> {
  const { view, blobs, reader } = reading
  const isBelow = (path: string): boolean => below === '/' || `${path}/`.startsWith(`${below}/`)
  const sets = view
    .list('configset')
    .map(record => contextOf(record))
    .filter(({ head, path }) => !head.deleted && isBelow(path) && (reader?.may('viewer', path) ?? true))
  const using = view
    .list('group')
    .filter(record => !isDone(record))
    .map(record => contextOf(record))
    .filter(group => [...pathsOf(group)].some(isBelow))
  const groups = using.filter(group => mayRead(reading, group.name, group))
  const rows = new Map<string, { key: string; paths: string[]; groups: FlagUse[] }>()
  const rowOf = (key: string) => {
    const row = rows.get(key) ?? { key, paths: [], groups: [] }
    rows.set(key, row)
    return row
  }
  let [setBytes, bundleBytes, uses, scanned] = [0, 0, 0, 0]
  for (const { path, head } of sets) {
    if (setBytes >= SCANNED_BYTES_MAX) break
    for (const key of flagKeys(await blobs.get(head.digest))) rowOf(key).paths.push(path)
    setBytes += head.sizeBytes
    scanned++
  }
  for (const group of groups) {
    if (bundleBytes >= SCANNED_BYTES_MAX || uses >= USES_MAX) break
    const found = await usesIn(reading, group, isBelow)
    for (const { key, ...use } of found) rowOf(key).groups.push(use)
    bundleBytes += (group.committed?.sizeBytes ?? 0) + (group.candidate?.sizeBytes ?? 0)
    uses += found.length
    scanned++
  }
  const items = [...rows.values()].sort((a, b) => compareText(a.key, b.key))
  const flagged = new Set(items.flatMap(({ paths }) => paths))
  const hidden = using
    .filter(group =>
      [group, group.committed, group.candidate].some(
        one => one !== null && !mayRead(reading, group.name, one),
      ),
    )
    .filter(
      group =>
        reader?.mayList(groupAddress(group.name)) && [...pathsOf(group)].some(path => flagged.has(path)),
    )
    .map(({ name }) => name)
  return {
    items,
    ...(hidden.length > 0 && { hidden }),
    ...(scanned < sets.length + groups.length && { incomplete: true }),
  }
}

type KeyedUse = FlagUse & { readonly key: string }

/** A variant or the candidate has its own entry only where it differs. */
async function usesIn(
  reading: LayerReading,
  { name: group, committed, candidate, revisions }: GroupContext,
  isListed: (path: string) => boolean,
): Promise<readonly KeyedUse[]> {
  const usesOf = async (content: GroupRevision | null): Promise<readonly KeyedUse[]> => {
    if (content === null || !mayRead(reading, group, content)) return []
    const stack = {
      layers: await layersOf(reading.blobs, content),
      layering: content.layering,
      seals: undefined,
    }
    const keys = new Set(
      stack.layers.filter(({ path }) => isListed(path)).flatMap(({ entries }) => flagKeys(entries)),
    )
    return [...variantsOf(content.layering)].flatMap(([variant, labels]) =>
      [...layerEntries(layersFor(stack, labels), keys)].map(([key, { value, path }]) => ({
        key,
        group,
        from: path,
        ...(variant !== '' && { variant }),
        ...flagStatus(value),
      })),
    )
  }
  const [current, next] = await Promise.all([usesOf(committed), usesOf(candidate)])
  const idOf = ({ key, variant, status, detail }: KeyedUse): string =>
    JSON.stringify([key, variant, status, detail])
  const known = new Set(current.map(idOf))
  const changing = next
    .filter(use => !known.has(idOf(use)))
    .map(use => ({ ...use, candidate: true as const }))
  const served = current.length === 0 ? [] : servedRevisions(reading, group)
  const behind = Map.groupBy(
    served.filter(revision => revision < (committed?.revision ?? 0)),
    revision => revision,
  )
  const lacking = new Map<string, number>()
  for (const [at, [revision, nodes]] of [...behind].entries()) {
    const content = at < COMPARED_REVISIONS_MAX ? revisions.find(one => one.revision === revision) : undefined
    const earlier = new Set((await usesOf(content ?? null)).map(idOf))
    for (const key of new Set(current.filter(use => !earlier.has(idOf(use))).map(use => use.key)))
      lacking.set(key, (lacking.get(key) ?? 0) + nodes.length)
  }
  const withReach = (use: KeyedUse): KeyedUse => {
    const [missing, total] = [lacking.get(use.key), served.length]
    return missing === undefined ? use : { ...use, nodes: { delivered: total - missing, total } }
  }
  return [...withoutInherited(current).map(withReach), ...withoutInherited(changing)]
}

/** Returns one revision for each node. A node keeps serving its flags while it is unreachable or drained. */
function servedRevisions({ view }: LayerReading, group: string): readonly number[] {
  return view
    .listBelow(`sub/${group}/`)
    .filter(sub => !isDone(sub) && !isInState(sub, 'absent'))
    .flatMap(sub => contextOf(sub).active ?? [])
}

/** Drops the variants that get a flag from the same layer as the nodes without overrides. */
function withoutInherited(uses: readonly KeyedUse[]): readonly KeyedUse[] {
  const common = new Map(
    uses.filter(({ variant }) => variant === undefined).map(({ key, from }) => [key, from]),
  )
  return uses.filter(({ key, variant, from }) => variant === undefined || common.get(key) !== from)
}

function flagKeys(entries: Entries): readonly string[] {
  return Object.keys(entries).filter(key => isFlagEntry(entries[key]))
}
