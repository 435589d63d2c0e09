import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { planWidthOf } from '../../../core/leader/state-queries.ts'
import { editDistance } from '../../../core/manifest/nearest-name.ts'
import type { GroupExplanation } from '../../../core/planner/planning.ts'
import { formatNames } from '../../../lib/text/format-names.ts'

const WARNINGS_MAX = 20
const NAMED_MAX = 10
/** A near match differs in at most this many characters. */
const TYPOS_MAX = 2
/** Maximum number of paths that are compared with a new one. */
const COMPARED_MAX = 2_000
/** The typos lie within this many characters. The cost of a comparison is quadratic in this length. */
const TYPO_SPAN_MAX = 32

/** Names the groups in which no layer sets a removed key any more. */
export function removalWarnings(
  explanations: readonly GroupExplanation[],
  reader: Reader,
): readonly string[] {
  const grouped = new Map<string, Removal & { readonly places: string[] }>()
  for (const removal of explanations.flatMap(one => removalsIn(one, reader))) {
    if (removal.keys.length === 0) continue
    const id = JSON.stringify([removal.keys, removal.isCertain])
    const found = grouped.get(id) ?? { ...removal, places: [] }
    found.places.push(removal.place)
    grouped.set(id, found)
  }
  const shown = [...grouped.values()].slice(0, WARNINGS_MAX).map(({ keys, places, isCertain }) => {
    const [verb, pronoun] = keys.length === 1 ? ['disappears', 'it'] : ['disappear', 'them']
    const [what, where] = [formatNames(keys, NAMED_MAX), formatNames(places, NAMED_MAX)]
    return isCertain
      ? `${what} ${verb} from ${where}: no other layer sets ${pronoun}`
      : `${what} may disappear from ${where}: no other layer that you may read sets ${pronoun} for all nodes`
  })
  return grouped.size > WARNINGS_MAX ? [...shown, 'more keys disappear than these warnings name'] : shown
}

interface Removal {
  readonly place: string
  readonly keys: readonly string[]
  readonly isCertain: boolean
}

function removalsIn(explanation: GroupExplanation, reader: Reader): readonly Removal[] {
  const { group, diff, variants, before, after } = explanation
  if (!reader.mayList(groupAddress(group))) return []
  if (
    !reader.mayReadText(groupAddress(group)) ||
    ![...before, ...after].every(({ path }) => reader.may('viewer', path))
  )
    return [{ place: group, keys: removedFromReadable(explanation, reader), isCertain: false }]
  const removals = [{ variant: undefined, changes: diff }, ...variants].map(
    ({ variant = 'without overrides', changes }) => ({
      place: `${group} (${variant})`,
      keys: changes.filter(({ op }) => op === 'removed').map(({ key }) => key),
      isCertain: true,
    }),
  )
  const isUniform = new Set(removals.map(({ keys }) => JSON.stringify(keys))).size === 1
  return isUniform ? removals.slice(0, 1).map(one => ({ ...one, place: group })) : removals
}

/** Ignores the effective diff, because it would reveal which keys a hidden layer sets. */
function removedFromReadable(
  { before, after, layering }: GroupExplanation,
  reader: Reader,
): readonly string[] {
  const common = after.filter(
    ({ path }) => reader.may('viewer', path) && layering?.overrides?.some(({ set }) => set === path) !== true,
  )
  const removed = before.flatMap(({ path, entries }) => {
    const kept = after.find(layer => layer.path === path)?.entries ?? {}
    if (kept === entries || !reader.may('viewer', path)) return []
    return Object.keys(entries).filter(key => !Object.hasOwn(kept, key))
  })
  return [...new Set(removed)]
    .filter(key => !common.some(({ entries }) => Object.hasOwn(entries, key)))
    .sort()
}

/** For a path that no group uses, suggests the most similar path that a group does use. */
export function nearMatchWarnings(view: StateView, path: string, reader: Reader): readonly string[] {
  const isUsed = (one: string): boolean => planWidthOf(view, one).count > 0
  // Any two short paths are similar.
  const typosMax = Math.min(TYPOS_MAX, Math.floor(path.length / 4))
  if (isUsed(path)) return []
  const [nearest] = view
    .list('configset')
    .map(record => contextOf(record).path)
    .filter(one => Math.abs(one.length - path.length) <= typosMax && isUsed(one) && reader.may('viewer', one))
    .slice(0, COMPARED_MAX)
    .map(one => ({ path: one, typos: typosBetween(path, one) }))
    .filter(({ typos }) => typos <= typosMax)
    .sort((a, b) => a.typos - b.typos)
  return nearest === undefined ? [] : [`no group uses the new path ${path}: did you mean ${nearest.path}?`]
}

/** Compares only the part between the common start and the common end. */
function typosBetween(a: string, b: string): number {
  const shorter = Math.min(a.length, b.length)
  let [start, end] = [0, 0]
  while (start < shorter && a[start] === b[start]) start++
  while (start + end < shorter && a[a.length - 1 - end] === b[b.length - 1 - end]) end++
  if (Math.max(a.length, b.length) - start - end > TYPO_SPAN_MAX) return Infinity
  return editDistance(a.slice(start, a.length - end), b.slice(start, b.length - end))
}
