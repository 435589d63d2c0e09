import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { RevisionContent } from '../../../../actors/domain/group-plan.ts'
import type { Layering } from '../../../../actors/domain/layering.ts'
import { labelsText } from '../../../../actors/domain/node-labels.ts'
import type { ValueReader } from '../../../core/contract/reads.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { NO_ENTRIES, NO_ENTRIES_DIGEST } from '../../../core/planner/observed.ts'
import { ADOPTED_LAYER, type Layer } from '../../../core/planner/resolve-bundle.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'

/** What the reads of layered values work on. Without `reader`, everything is visible. */
export interface LayerReading {
  readonly view: StateView
  readonly blobs: DecodedBlobs
  readonly seals: Seals | undefined
  readonly reader?: ValueReader | undefined
}

/** A revision may have layers that its group no longer lists, so each of them is checked. */
export function mayRead(
  { reader }: LayerReading,
  group: string,
  { sets }: Pick<RevisionContent, 'sets'>,
): boolean {
  return (
    reader === undefined ||
    (reader.mayReadText(groupAddress(group)) && sets.every(path => reader.may('viewer', path)))
  )
}

/** Names the nodes of an override. Returns no field for a layer that applies to all nodes. */
export function whereField(layering: Layering | undefined, path: string): { readonly where?: string } {
  const overrides = layering?.overrides?.filter(({ set }) => set === path) ?? []
  return overrides.length === 0
    ? {}
    : { where: overrides.map(({ where }) => labelsText({ labels: where })).join(' or ') }
}

/** Loads all layers of a revision, including its overrides. */
export async function layersOf(
  blobs: DecodedBlobs,
  content: RevisionContent | undefined,
): Promise<readonly Layer[]> {
  if (content === undefined) return []
  if (content.adopted !== undefined)
    return [{ path: ADOPTED_LAYER, entries: await blobs.get(content.digest) }]
  const { sets, pins } = content
  return Promise.all(
    sets.map(async path => {
      const digest = pins[path]?.digest ?? NO_ENTRIES_DIGEST
      // A removed path is pinned at an empty version, which has no blob.
      return { path, entries: digest === NO_ENTRIES_DIGEST ? NO_ENTRIES : await blobs.get(digest) }
    }),
  )
}

/** Returns the revision that a group had committed before this one. */
export function committedBefore(
  { revisions }: GroupContext,
  { revision }: GroupRevision,
): GroupRevision | undefined {
  return revisions.find(one => one.revision < revision && one.outcome === 'committed')
}

/** Estimates the bytes that `layersOf` loads. Layers that hide each other are larger than their bundle. */
export function layerBytes(view: StateView, { sets, pins, sizeBytes }: RevisionContent): number {
  const sizes = sets.map(path => {
    const versions = contextAt(view, configSetAddress(path))?.versions
    return versions?.find(one => one.version === pins[path]?.version)?.sizeBytes ?? 0
  })
  return Math.max(
    sizeBytes,
    sizes.reduce((sum, size) => sum + size, 0),
  )
}
