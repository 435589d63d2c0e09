import { joinedVia } from '../../../core/leader/selection.ts'
import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { RevisionContent } from '../../../../actors/domain/group-plan.ts'
import type { Control } from '../../../core/contract/control.ts'
import { compareText } from '../../../core/planner/compare-text.ts'
import {
  diffEntries,
  type EffectiveEntries,
  type Layer,
  layerEntries,
} from '../../../core/planner/resolve-bundle.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { notFound } from './lookup.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { bundleFor, trustedLabels } from '../../../../actors/domain/layering.ts'
import { layersFor, diffVariants } from '../../../core/planner/resolve-variants.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import { layersOf } from './revision-layers.ts'

export type EffectiveReads = Pick<Control, 'effective' | 'groupDiff'>

/** Reads a group's effective configuration and the diff between two of its revisions. */
export function createEffectiveReads(
  blobs: DecodedBlobs,
  groupOf: (name: string) => GroupContext,
  state: { readonly view: StateView },
  seals: Seals | undefined,
): EffectiveReads {
  return {
    async effective(name, revision, node) {
      const group = groupOf(name)
      if (node !== undefined && joinedVia(state.view, name, node) === undefined)
        throw notFound('node', `${node} in group ${name}`)
      const bound = node === undefined ? undefined : contextAt(state.view, nodeAddress(node))?.bound
      const content = revision === undefined ? group.committed : revisionAt(group, revision)
      if (content === null) return { group: name, revision: null, digest: null, entries: {}, from: {} }
      const { layering } = content
      const { digest } = bundleFor(content, bound)
      const [entries, all] = await Promise.all([blobs.get(digest), layersOf(blobs, content)])
      const layers = layersFor({ layers: all, layering, seals }, trustedLabels(layering, bound))
      const from = Object.fromEntries([...layerEntries(layers)].map(([key, { path }]) => [key, path]))
      return { group: name, revision: content.revision, digest, entries, from, ...mergedFrom([content]) }
    },
    async groupDiff(name, from, to) {
      const group = groupOf(name)
      // Revision 0 is the empty group, so a diff from it shows everything.
      const [before, after] = [from, to].map(one => (one === 0 ? undefined : revisionAt(group, one)))
      const [old, newer] = await Promise.all([layersOf(blobs, before), layersOf(blobs, after)])
      const diffs = diffVariants(
        { layers: old, layering: before?.layering, seals },
        { layers: newer, layering: after?.layering, seals },
      )
      const groups = diffs.some(({ changes }) => changes.length > 0)
        ? diffs.map(one => ({ group: name, ...one }))
        : []
      const sets = before?.adopted || after?.adopted ? [] : diffSets(old, newer)
      return {
        changed: groups.length > 0 || sets.length > 0,
        ...mergedFrom([before, after]),
        groups,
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

/**
 * Returns a group's revision by number. Throws `KONOR_ENGINE_NOT_FOUND` for an unused number, and
 * `KONOR_ENGINE_COMPACTED` for a revision that is no longer listed.
 */
export function revisionAt(group: GroupContext, revision: number): GroupRevision {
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

/** `from` names only the top layer of a merged map, so access checks need the other layers too. */
function mergedFrom(contents: readonly (RevisionContent | undefined)[]): {
  readonly mergedFrom?: readonly string[]
} {
  const paths = new Set(contents.flatMap(one => (one?.layering?.merge === 'deep' ? one.sets : [])))
  return paths.size === 0 ? {} : { mergedFrom: [...paths] }
}
