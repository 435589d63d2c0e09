import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import type { Content } from '../../../../actors/vocabulary/group-plan.ts'
import type { Control } from '../../../core/contract/control.ts'
import { compareText } from '../../../core/planner/compare-text.ts'
import {
  ADOPTED_LAYER,
  diffEntries,
  type EffectiveEntries,
  type Layer,
  layerEntries,
} from '../../../core/planner/resolve-bundle.ts'
import { NO_ENTRIES, NO_ENTRIES_DIGEST } from '../../../core/planner/observed.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { notFound } from './lookup.ts'

export type EffectiveReads = Pick<Control, 'effective' | 'groupDiff'>

/** Reads a group's effective configuration and the diff between two of its revisions. */
export function createEffectiveReads(
  blobs: DecodedBlobs,
  groupOf: (name: string) => GroupContext,
): EffectiveReads {
  return {
    async effective(name, revision) {
      const group = groupOf(name)
      const content = revision === undefined ? group.committed : revisionAt(group, revision)
      if (content === null) return { group: name, revision: null, digest: null, entries: {}, from: {} }
      const [entries, layers] = await Promise.all([blobs.get(content.digest), layersOf(blobs, content)])
      const from = Object.fromEntries([...layerEntries(layers)].map(([key, { path }]) => [key, path]))
      return { group: name, revision: content.revision, digest: content.digest, entries, from }
    },
    async groupDiff(name, from, to) {
      const group = groupOf(name)
      // Revision 0 is the empty group, so a diff from it shows everything.
      const [before, after] = [from, to].map(one => (one === 0 ? undefined : revisionAt(group, one)))
      const [old, newer] = await Promise.all([layersOf(blobs, before), layersOf(blobs, after)])
      const changes = diffEntries(layerEntries(old), layerEntries(newer))
      const sets = before?.adopted || after?.adopted ? [] : diffSets(old, newer)
      return {
        changed: changes.length > 0 || sets.length > 0,
        groups: changes.length === 0 ? [] : [{ group: name, changes }],
        sets,
      }
    },
  }
}

function diffSets(before: readonly Layer[], after: readonly Layer[]) {
  const paths = [...new Set([...before, ...after].map(({ path }) => path))].sort(compareText)
  return paths
    .map(path => ({ path, changes: diffEntries(layerAt(before, path), layerAt(after, path)) }))
    .filter(({ changes }) => changes.length > 0)
}

function layerAt(layers: readonly Layer[], path: string): EffectiveEntries {
  return layerEntries(layers.filter(layer => layer.path === path))
}

async function layersOf(blobs: DecodedBlobs, content: Content | undefined): Promise<readonly Layer[]> {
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

/**
 * Returns a group's revision by number. Throws `KONOR_ENGINE_NOT_FOUND` for an unused number, and
 * `KONOR_ENGINE_COMPACTED` for a revision that is no longer listed.
 */
function revisionAt(group: GroupContext, revision: number): GroupRevision {
  const { committed, previous, candidate, revisions } = group
  // A revision in use may be older than the oldest listed one.
  const found = [committed, previous, candidate, ...revisions].find(one => one?.revision === revision)
  if (found !== undefined && found !== null) return found
  const oldest = revisions.at(-1)?.revision
  if (revision < 1 || oldest === undefined || revision > oldest) {
    throw notFound('revision', `${revision} of group ${group.name}`)
  }
  throw new KonorError(
    'KONOR_ENGINE_COMPACTED',
    `revision ${revision} of group ${group.name} is no longer retained: the oldest available revision is ${oldest}`,
    { details: { group: group.name, revision, oldest } },
  )
}
