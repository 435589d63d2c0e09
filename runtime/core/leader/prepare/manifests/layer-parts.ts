/*
 * A group's layers consist of parts that change independently, as the keys of a ConfigSet do:
 *
 *     part      value
 *     /a/path   the nodes that get this ConfigSet, if any
 *     merge     deep, or null
 *     order     the sequence of the paths that stay
 */
import { isSameData } from '../../../../../actors/domain/canonical/same-data.ts'
import {
  type Layered,
  layeringField,
  type LayerPart,
  type Override,
  pathsFor,
} from '../../../../../actors/domain/layering.ts'
import type { GroupDocument } from '../../../manifest/manifest-document.ts'

/** An item of `spec.sets` has no `where`. */
type Layer = Pick<Override, 'set'> & Partial<Override>

/** Returns the parts that differ, with their values in `before`. */
export function changedParts(before: Layered, after: Layered): readonly LayerPart[] {
  const parts = [...new Set([...before.sets, ...after.sets, 'merge'])]
    .map(part => ({ part, value: valueOf(before, part) }))
    .filter(one => !hasValue(after, one))
  const order = { part: 'order', value: before.sets.filter(path => !parts.some(one => one.part === path)) }
  return hasValue(after, order) ? parts : [...parts, order]
}

export function hasValue(layered: Layered, { part, value }: LayerPart): boolean {
  if (part !== 'order') return isSameData(valueOf(layered, part), value)
  const paths = value as readonly string[]
  return isSameData(
    layered.sets.filter(path => paths.includes(path)),
    paths.filter(path => layered.sets.includes(path)),
  )
}

export function agreeOn({ part, value }: LayerPart, one: Layered, other: Layered): boolean {
  const ordered = (): readonly string[] =>
    one.sets.filter(path => (value as readonly string[]).includes(path))
  return hasValue(other, { part, value: part === 'order' ? ordered() : valueOf(one, part) })
}

/** Returns `layered` with these parts of `source`. An added layer still overrides those that it does in `source`. */
export function withPartsOf(
  layered: Layered,
  source: Layered,
  parts: readonly LayerPart[],
): Pick<GroupDocument, 'sets' | 'layering'> {
  const isTaken = (name: string): boolean => parts.some(({ part }) => part === name)
  const theirs = layersOf(source)
  let layers = layersOf(layered).filter(({ set }) => !isTaken(set))
  const order = (parts.find(({ part }) => part === 'order')?.value ?? []) as readonly string[]
  const isMoved = ({ set }: Layer): boolean => order.includes(set) && source.sets.includes(set)
  const moved = layers.filter(isMoved).sort((a, b) => source.sets.indexOf(a.set) - source.sets.indexOf(b.set))
  layers = layers.map(one => (isMoved(one) ? (moved.shift() ?? one) : one))
  for (const [index, layer] of theirs.entries()) {
    if (!isTaken(layer.set)) continue
    const placesOf = (others: readonly Layer[]): readonly number[] =>
      layers.flatMap(({ set, where }, at) =>
        !where === !layer.where && others.some(one => one.set === set) ? at : [],
      )
    const [firstAbove = layers.length] = placesOf(theirs.slice(index + 1))
    layers.splice(Math.max(firstAbove, (placesOf(theirs.slice(0, index)).at(-1) ?? -1) + 1), 0, layer)
  }
  const overrides = layers.flatMap(({ set, where }) => (where ? { where, set } : []))
  const sets = [...layers.filter(({ where }) => !where), ...overrides].map(({ set }) => set)
  const { merge } = (isTaken('merge') ? source : layered).layering ?? {}
  const labelsOf = (layered.layering?.overrides ? layered : source).layering?.labelsOf
  return { sets: [...new Set(sets)], ...layeringField({ merge, overrides, labelsOf }) }
}

function layersOf(layered: Layered): Layer[] {
  return [...pathsFor(layered).map(set => ({ set })), ...(layered.layering?.overrides ?? [])]
}

function valueOf(layered: Layered, part: string): LayerPart['value'] {
  if (part === 'merge') return layered.layering?.merge ?? null
  return layersOf(layered).flatMap(({ set, where = null }) => (set === part ? [where] : []))
}
