import type { Digest } from '../../actors/vocabulary/canonical/digest.ts'
import { compareText } from './compare-text.ts'
import { concernedGroups, declareGroups } from './declare-groups.ts'
import { declareHeads } from './declare-heads.ts'
import {
  type Committed,
  type Desired,
  NOTHING,
  NO_ENTRIES_DIGEST,
  type Observed,
  type PinVector,
  observedIn,
} from './observed.ts'

/**
 * The entries that `compilePlan` will ask for, so that a caller can load them first and compile without
 * waiting. Those that the job's own documents hold are not among them.
 */
export function digestsNeeded(desired: Desired, observed: Observed): Digest[] {
  const heads = declareHeads(desired, observed)
  const declared = declareGroups(desired, observed)
  const needed = new Set<Digest>()
  for (const name of concernedGroups(declared, observed, heads)) {
    const group = observedIn(observed, name)
    addPins(group?.committed ?? NOTHING, needed)
    for (const path of declared.get(name)?.sets ?? group?.sets ?? []) {
      for (const head of [heads.headOf(path), heads.standingOf(path)])
        if (head !== undefined && 'digest' in head) needed.add(head.digest)
    }
  }
  return ordered(needed, digest => !heads.entries.has(digest))
}

/** As `digestsNeeded`, for `planRetry`. */
export function digestsOfGroup(group: string, observed: Observed): Digest[] {
  const found = observedIn(observed, group)
  const needed = new Set<Digest>()
  addPins(found?.committed ?? NOTHING, needed)
  for (const path of found?.sets ?? []) {
    const head = observed.heads[path]
    if (head !== undefined && 'digest' in head) needed.add(head.digest)
  }
  return ordered(needed, () => true)
}

function addPins(vector: PinVector | Committed, needed: Set<Digest>): void {
  if ('isAdopted' in vector) needed.add(vector.digest)
  for (const { digest } of Object.values(vector.pins)) needed.add(digest)
}

function ordered(needed: ReadonlySet<Digest>, wanted: (digest: Digest) => boolean): Digest[] {
  return [...needed].filter(digest => digest !== NO_ENTRIES_DIGEST && wanted(digest)).sort(compareText)
}
