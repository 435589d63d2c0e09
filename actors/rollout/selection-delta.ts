// A deploy refills a wave's places one at a time. Each of those selections journals only what it changed.

import { digestOf } from '../domain/canonical/digest.ts'
import type { CohortSelection, SelectionList } from '../domain/cohort.ts'
import type { Excuse } from '../domain/node-condition.ts'
import type { RolloutContext } from './context.ts'

/** A selection with at most this many entries stays whole, which is easier to read in the journal. */
const WHOLE_ENTRIES_MAX = 32

type Entry = string | Excuse
type Previous = Pick<RolloutContext, 'cohort' | 'excused'>

/** Omits the entries that the rollout already has. The result must be folded on that same state. */
export function toDelta(rollout: Previous, selection: CohortSelection): CohortSelection {
  const dropped: Partial<Record<SelectionList, readonly string[]>> = {}
  let entries = 0
  const delta = mapLists(rollout, selection, (list, before, after) => {
    entries += after.length
    const gone = without(before, after)
    if (gone.length > 0) dropped[list] = gone.map(nodeOf)
    return without(after, before)
  })
  return entries > WHOLE_ENTRIES_MAX ? { ...delta, dropped } : selection
}

/** Reverses `toDelta`. */
export function fromDelta(rollout: Previous, { dropped, ...selection }: CohortSelection): CohortSelection {
  if (dropped === undefined) return selection
  return mapLists(rollout, selection, (list, before, added) => {
    const gone = new Set(dropped[list])
    const kept = before.filter(one => !gone.has(nodeOf(one)))
    return [...kept, ...added].sort((one, other) => (nodeOf(one) < nodeOf(other) ? -1 : 1))
  })
}

function mapLists(
  { cohort, excused: excusedBefore = [] }: Previous,
  selection: CohortSelection,
  map: <One extends Entry>(list: SelectionList, before: readonly One[], own: readonly One[]) => One[],
): CohortSelection {
  const { members, controls, excused, evidence } = selection
  const trouble = evidence?.trouble?.affected && {
    ...evidence.trouble,
    affected: map('affected', cohort?.evidence?.trouble?.affected ?? [], evidence.trouble.affected),
  }
  return {
    ...selection,
    members: members && map('members', cohort?.members ?? [], members),
    controls: map('controls', cohort?.controls ?? [], controls),
    ...(excused && { excused: map('excused', excusedBefore, excused) }),
    ...(evidence && trouble && { evidence: { ...evidence, trouble } }),
  }
}

function without<One extends Entry>(list: readonly One[], others: readonly One[]): One[] {
  const keyOf = (one: Entry): string => (typeof one === 'string' ? one : digestOf({ ...one }))
  const known = new Set(others.map(keyOf))
  return list.filter(one => !known.has(keyOf(one)))
}

function nodeOf(entry: Entry): string {
  return typeof entry === 'string' ? entry : entry.node
}
