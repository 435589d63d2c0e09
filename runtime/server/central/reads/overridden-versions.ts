import { includesVersion } from '../../../../actors/domain/revision.ts'
import { variantsOf } from '../../../../actors/domain/layering.ts'
import type { Pause } from '../../../core/contract/reads.ts'
import type { GroupOutcome, HistoryView } from '../../../core/contract/views.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { overridingPaths } from '../../../core/planner/overriding-paths.ts'
import { diffLayers } from '../../../core/planner/resolve-bundle.ts'
import { type LayerStack, layersFor } from '../../../core/planner/resolve-variants.ts'
import { DECODED_BYTES_MAX } from './decoded-blobs.ts'
import { committedBefore, layerBytes, type LayerReading, layersOf, mayRead } from './revision-layers.ts'

/** Maximum total size of the revisions that are examined for one version. */
const EXAMINED_BYTES_MAX = DECODED_BYTES_MAX / 16

interface EffectOptions {
  readonly key?: string | undefined
  readonly work?: { bytes: number }
  readonly pause?: Pause | undefined
}

/** Finds the groups that committed a version, but in which later layers hid its changes, or its change of `key`. */
export async function versionEffectsOf(
  reading: LayerReading,
  { path, version }: Pick<HistoryView, 'path' | 'version'>,
  outcomes: readonly GroupOutcome[],
  { key, work = { bytes: 0 }, pause }: EffectOptions,
): Promise<Pick<HistoryView, 'overridden' | 'unchecked'>> {
  const { view, blobs, seals } = reading
  const overridden: NonNullable<HistoryView['overridden']>[number][] = []
  const unchecked: string[] = []
  const narrowToKey = (entries: Entries): Entries =>
    key === undefined ? entries : Object.hasOwn(entries, key) ? { [key]: entries[key] ?? null } : {}
  const bytesMax = work.bytes + EXAMINED_BYTES_MAX
  for (const { group: name, outcome } of outcomes) {
    await pause?.()
    const group = groupNamed(view, name)
    if (group === undefined || outcome !== 'committed') continue
    const content = group.revisions.findLast(
      one => one.outcome === 'committed' && includesVersion(one.pins[path], version),
    )
    if (content === undefined || content.sets.length < 2 || !mayRead(reading, name, content)) continue
    // The previous version of the path may have been rolled back, so compare with the one that the group ran.
    const previous = committedBefore(group, content)
    if (previous?.pins[path] === undefined || previous.adopted !== undefined) continue
    if (work.bytes >= bytesMax) {
      unchecked.push(name)
      continue
    }
    const without = { ...content, pins: { ...content.pins, [path]: previous.pins[path] } }
    work.bytes += Math.max(layerBytes(view, content), layerBytes(view, without))
    const layerStackOf = async (one: typeof content): Promise<LayerStack> => ({
      layers: (await layersOf(blobs, one)).map(layer =>
        layer.path === path ? { path, entries: narrowToKey(layer.entries) } : layer,
      ),
      layering: content.layering,
      seals,
    })
    const by = pathsHidingChange(...(await Promise.all([layerStackOf(without), layerStackOf(content)])))
    if (by.length > 0) overridden.push({ group: name, by })
  }
  return { ...(overridden.length > 0 && { overridden }), ...(unchecked.length > 0 && { unchecked }) }
}

/** Returns no path if the values of any variant differ. */
function pathsHidingChange(before: LayerStack, after: LayerStack): readonly string[] {
  const pairs = [...variantsOf(after.layering).values()].map(
    labels => [layersFor(before, labels), layersFor(after, labels)] as const,
  )
  if (pairs.some(pair => diffLayers(...pair).length > 0)) return []
  return [...new Set(pairs.flatMap(pair => overridingPaths(...pair)))]
}
