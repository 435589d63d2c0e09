import { groupAddress } from '../../../../actors/domain/addresses.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import type { GroupExplanation } from '../../../core/planner/planning.ts'
import { formatNames } from '../../../lib/text/format-names.ts'

const WARNINGS_MAX = 20
const NAMED_MAX = 10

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
