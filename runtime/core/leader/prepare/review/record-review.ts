// Derives a review from a prepared apply: what it declares, and what its plan delivers beyond that.

import { type Digest, digestOf } from '../../../../../actors/domain/canonical/digest.ts'
import { isSameLayering, layersDigest } from '../../../../../actors/domain/layering.ts'
import { referencedPolicies } from '../../../../../policies/resolve-policy.ts'
import { canonicalForm } from '../../../manifest/canonical-entries.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import {
  addressOfDocument,
  type ConfigSetDocument,
  type Entries,
  type ManifestDocument,
} from '../../../manifest/manifest-document.ts'
import type { GroupExplanation } from '../../../planner/planning.ts'
import type { DeclareBody } from '../../commands/declare-body.ts'
import {
  changeOfJob,
  editTo,
  includesUnnamed,
  jobsChanging,
  jobsRelayering,
  mayStillDeliver,
  names,
} from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed } from '../../state-queries.ts'
import { keysEditedSince, recordedEntries } from '../manifests/manifest-records.ts'
import { submittedEntries } from '../manifests/merge-edits.ts'
import { heldKeys, missingValuesOf, tiedValues } from '../manifests/missing-values.ts'
import type { PreparedApply } from '../prepare-apply.ts'
import { groupSpec, policySpec } from '../versions/declared-spec.ts'
import { declaredSet, documentDigest } from '../versions/documents-to-changes.ts'
import { agreeAt } from '../versions/patches.ts'
import { declaredDigest, groupDigest, policyDigest, reachedGroups } from './reviewed-state.ts'
import type { Review, ReviewedSet } from './review.ts'

export type ReviewedApply = NonNullable<PreparedApply['from']> & Pick<DeclareBody, 'job'>

/** One thing that a plan delivers to a group, and that no open job would deliver there anyway. */
interface Delivered {
  readonly group: string
  /** Keys that get their declared values. */
  readonly set?: { readonly path: string; readonly keys: readonly string[] }
  readonly newLayer?: string
  readonly effect?: Digest
}

/** Returns the lookup of each path's entries after the apply. */
export function entriesAfter(
  preparation: Preparation,
  { declared }: Pick<ReviewedApply, 'declared'>,
): (path: string) => Entries {
  const sets = setsIn(declared)
  return path => (sets.get(path) ?? declaredSet(preparation, path)).entries
}

export function reviewOf(preparation: Preparation, apply: ReviewedApply): Review {
  const { view } = preparation
  const [declared, after] = [setsIn(apply.declared), entriesAfter(preparation, apply)]
  const delivered = apply.compiled.explanations.flatMap(one => deliveredTo(preparation, one, after))
  const own = [...declared.values()].map(one => ({ path: one.path, keys: ownKeys(preparation, apply, one) }))
  const byPath = Map.groupBy([...own, ...delivered.flatMap(({ set }) => set ?? [])], ({ path }) => path)
  const sets = Object.fromEntries(
    [...byPath].flatMap(([path, parts]) => {
      const keys = [...new Set(parts.flatMap(one => one.keys))].sort()
      const set = reviewedSet(preparation, path, keys, declared.get(path))
      return keys.length > 0 || set.labels !== undefined || set.version === 0 ? [[path, set]] : []
    }),
  )
  const documents = documentsIn(preparation, apply.declared)
  const groups = new Set([
    ...reachedGroups(view, { sets, documents }),
    ...delivered.map(({ group }) => group),
  ])
  const layers = new Set(delivered.flatMap(({ newLayer }) => newLayer ?? []))
  const recorded = [...(apply.merges ?? [])].map(([path, merge]) => {
    const manifest = { path, entries: submittedEntries(merge, after(path)) }
    return [
      path,
      keysEditedSince(preparation, manifest, recordedEntries(preparation, path) ?? manifest.entries),
    ] as const
  })
  const policies = assignedPolicies(apply.declared, documents).map(
    name => [name, policyDigest(view, name)] as const,
  )
  return {
    sets,
    recorded: Object.fromEntries(recorded),
    documents,
    groups: Object.fromEntries([...groups].map(name => [name, groupDigest(view, name)])),
    ...(policies.length > 0 && { policies: Object.fromEntries(policies) }),
    layers: Object.fromEntries([...layers].map(path => [path, declaredSet(preparation, path).digest])),
    effects: [...delivered.flatMap(({ effect }) => effect ?? []), ...omittedKeys(preparation, apply, sets)],
  }
}

function setsIn(documents: readonly ManifestDocument[]): ReadonlyMap<string, ConfigSetDocument> {
  return new Map(documents.filter(one => one.kind === 'ConfigSet').map(one => [one.path, one]))
}

function documentsIn({ view }: Preparation, documents: readonly ManifestDocument[]): Review['documents'] {
  const digests = documents
    .filter(one => one.kind !== 'ConfigSet')
    .map(one => {
      const address = addressOfDocument(one)
      const after =
        one.kind === 'Plain'
          ? documentDigest(one)
          : digestOf(one.kind === 'Group' ? groupSpec(one) : policySpec(one))
      return [address, { before: declaredDigest(view, address), after }] as const
    })
  return Object.fromEntries(digests)
}

function assignedPolicies(
  declared: readonly ManifestDocument[],
  documents: Review['documents'],
): readonly string[] {
  return declared.flatMap(one => {
    const { before, after } = documents[addressOfDocument(one)] ?? {}
    if (before === after) return []
    if (one.kind === 'Group') return one.policy
    return one.kind === 'Policy' ? referencedPolicies(one.with) : []
  })
}

/** An edit also drops rolled-back values from the head, which is no change of its own. */
function ownKeys(
  preparation: Preparation,
  { job, merges }: ReviewedApply,
  { path, entries }: ConfigSetDocument,
): readonly string[] {
  const edit = job.edits?.find(one => one.path === path)
  // A scope that is too large to list its keys also delivers the stopped ones.
  const isUnlisted = job.scope?.paths.some(one => one.path === path && one.keys === undefined)
  return [
    ...(edit ? [...edit.set, ...edit.remove] : changedKeys(declaredSet(preparation, path).entries, entries)),
    ...(merges?.get(path)?.resumed ?? []),
    ...(isUnlisted === true ? heldKeys(preparation, path) : []),
  ]
}

function reviewedSet(
  preparation: Preparation,
  path: string,
  keys: readonly string[],
  document: ConfigSetDocument | undefined,
): ReviewedSet {
  const head = declaredSet(preparation, path)
  const { entries, labels } = document ?? head
  return {
    version: head.deleted ? 0 : head.version,
    keys,
    added: keys.filter(key => !Object.hasOwn(head.entries, key)),
    values: editTo(entries, keys).set,
    ...(digestOf(labels) !== digestOf(head.labels) && { labels: head.labels }),
  }
}

function deliveredTo(
  preparation: Preparation,
  { group, before, after, layering }: GroupExplanation,
  declared: (path: string) => Entries,
): readonly Delivered[] {
  const { view } = preparation
  const { committed, sets = [] } = groupNamed(view, group) ?? {}
  const isRelayering = jobsRelayering(view, group).some(job => mayStillDeliver(view, job, group))
  const values = after.flatMap(({ path, entries }): Delivered[] => {
    const running = before.find(one => one.path === path)?.entries
    const whole = (): Delivered => ({ group, effect: digestOf([group, path, canonicalForm(entries).digest]) })
    if (running === undefined)
      return isRelayering && sets.includes(path) ? [] : [{ ...whole(), newLayer: path }]
    const agree = agreeAt(preparation, path)
    const changed = [...changedKeys(running, entries)].filter(key => !agree(key, running, entries))
    if (changed.length === 0) return []
    const coming = jobsChanging(view, path)
      .filter(job => mayStillDeliver(view, job, group))
      .map(job => changeOfJob(preparation, job, path))
    const keys = changed.filter(
      key => !coming.some(one => names(one, key) || includesUnnamed(one, entries, key)),
    )
    if (keys.length === 0) return []
    const head = declared(path)
    return [keys.every(key => agree(key, entries, head)) ? { group, set: { path, keys } } : whole()]
  })
  const planned = { sets: after.map(({ path }) => path), layering }
  const known = [committed, isRelayering ? groupNamed(view, group) : undefined]
  if (known.some(one => one && isSameLayering(one, planned))) return values
  return [...values, { group, effect: digestOf([group, layersDigest(planned)]) }]
}

/** A manifest that corrects a stopped job needs that job's other keys. Identifies those that the apply leaves out. */
function omittedKeys(
  preparation: Preparation,
  { job, merges }: ReviewedApply,
  sets: Review['sets'],
): readonly Digest[] {
  if (job.immediate === 'urgent') return []
  const keys = new Map(Object.entries(sets).map(([path, set]) => [path, new Set(set.keys)]))
  const stopped = [...(merges?.keys() ?? [])].flatMap(path =>
    missingValuesOf(
      preparation,
      { path, entries: declaredSet(preparation, path).entries },
      heldKeys(preparation, path),
    ),
  )
  return tiedValues(stopped).flatMap(part => {
    const omitted = part.filter(({ path, key }) => keys.get(path)?.has(key) !== true)
    return omitted.length === part.length ? [] : omitted.map(({ path, key }) => digestOf([path, key]))
  })
}
