import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { canonicalForm } from '../manifest/canonical-entries.ts'
import type { Entries } from '../manifest/manifest-document.ts'
import { compareText } from './compare-text.ts'
import {
  type Committed,
  type Desired,
  type Head,
  NO_ENTRIES_DIGEST,
  EMPTY_VECTOR,
  type Observed,
  observedIn,
  type PinVector,
} from './observed.ts'
import type { PlannedHead } from './plan.ts'
import { type Layered, isSameLayering } from '../../../actors/domain/layering.ts'

/** The heads after the job's ConfigSets are declared. */
export interface DeclaredHeads {
  /** Every path that the job declares or removes. */
  readonly touched: ReadonlySet<string>
  readonly planned: readonly PlannedHead[]
  /** Entries that so far exist only in the job's documents. */
  readonly entries: ReadonlyMap<Digest, Entries>
  headOf(path: string): Head | undefined
  /**
   * Returns the version to use for a path that the job does not name: its head, or the running version if the head was
   * rolled back.
   */
  baseVersionOf(path: string): Head | undefined
}

/**
 * Applies the job's ConfigSets to the observed heads. Entries that equal the head create no new version, so declaring
 * is idempotent.
 */
export function declareHeads(desired: Desired, observed: Observed): DeclaredHeads {
  const moved = new Map<string, Head>()
  const entries = new Map<Digest, Entries>()
  const headOf = (path: string): Head | undefined =>
    moved.get(path) ?? (Object.hasOwn(observed.heads, path) ? observed.heads[path] : undefined)
  for (const document of desired.documents) {
    if (document.kind !== 'ConfigSet') continue
    const digest = canonicalForm(document.entries).digest
    entries.set(digest, document.entries)
    const isRedeclared = desired.redeclared?.includes(document.path) === true
    moved.set(document.path, nextHead(digest, headOf(document.path), isRedeclared))
  }
  for (const path of desired.removed) {
    const head = headOf(path)
    if (head !== undefined && 'digest' in head)
      moved.set(path, { version: head.version + 1, tombstone: true })
  }
  const touched = new Set([...desired.touched, ...desired.removed, ...moved.keys()])
  const baseVersionOf = (path: string): Head | undefined =>
    touched.has(path) ? headOf(path) : (observed.standing?.[path] ?? headOf(path))
  return { touched, planned: plannedHeads(touched, headOf), entries, headOf, baseVersionOf }
}

function nextHead(digest: Digest, head: Head | undefined, isRedeclared: boolean): Head {
  if (!isRedeclared && head !== undefined && 'digest' in head && head.digest === digest) return head
  return { version: (head?.version ?? 0) + 1, digest }
}

function plannedHeads(
  touched: ReadonlySet<string>,
  headOf: (path: string) => Head | undefined,
): PlannedHead[] {
  const planned: PlannedHead[] = []
  for (const path of [...touched].sort(compareText)) {
    const head = headOf(path)
    if (head === undefined) continue
    planned.push({ path, version: head.version, digest: 'digest' in head ? head.digest : null })
  }
  return planned
}

/** A group as the job declares it. */
export interface DeclaredGroup extends Layered {
  readonly policy: string
  /** Whether the job creates the group or changes its layers. */
  readonly relayered: boolean
}

/** Returns the groups that the job declares, whether or not the observed state already includes the declaration. */
export function declareGroups(desired: Desired, observed: Observed): Map<string, DeclaredGroup> {
  const groups = new Map<string, DeclaredGroup>()
  for (const name of desired.relayered) {
    const group = observedIn(observed, name)
    if (group !== undefined) groups.set(name, { ...group, relayered: true })
  }
  for (const document of desired.documents) {
    if (document.kind !== 'Group') continue
    const { name, sets, layering, policy } = document
    const before = observedIn(observed, name)
    const relayered = groups.has(name) || before === undefined || !isSameLayering(before, document)
    groups.set(name, { sets, layering, policy, relayered })
  }
  return groups
}

/** Returns the sorted names of the groups that the job creates or relayers, or whose paths it touches. */
export function affectedGroups(
  declared: ReadonlyMap<string, DeclaredGroup>,
  observed: Observed,
  { touched }: Pick<DeclaredHeads, 'touched'>,
): string[] {
  const names = new Set<string>()
  for (const [name, { relayered }] of declared) if (relayered) names.add(name)
  for (const [name, group] of Object.entries(observed.groups)) {
    const touches = (path: string): boolean => touched.has(path)
    if (group.sets.some(touches) || group.committed?.sets.some(touches) || group.committed?.isAdopted)
      names.add(name)
  }
  return [...names].sort(compareText)
}

/**
 * Returns the digests that `compilePlan` needs, so that a caller can preload them and compile synchronously. Entries
 * in the job's own documents are excluded.
 */
export function digestsNeeded(desired: Desired, observed: Observed): Digest[] {
  const heads = declareHeads(desired, observed)
  const declared = declareGroups(desired, observed)
  const needed = new Set<Digest>()
  for (const name of affectedGroups(declared, observed, heads)) {
    const group = observedIn(observed, name)
    addPins(group?.committed ?? EMPTY_VECTOR, needed)
    for (const path of declared.get(name)?.sets ?? group?.sets ?? []) {
      for (const head of [heads.headOf(path), heads.baseVersionOf(path)])
        if (head !== undefined && 'digest' in head) needed.add(head.digest)
    }
  }
  return ordered(needed, digest => !heads.entries.has(digest))
}

/** Like `digestsNeeded`, for `planRetry`. */
export function digestsOfGroup(group: string, observed: Observed): Digest[] {
  const found = observedIn(observed, group)
  const needed = new Set<Digest>()
  addPins(found?.committed ?? EMPTY_VECTOR, needed)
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
