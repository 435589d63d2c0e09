/*
 * A manifest repeats the keys that it does not change, and other jobs may change those after the review:
 *
 *     key    at the review  manifest  since then          new head  new record
 *     limit  1              2                             2         2
 *     pool   1              1         2, by a manifest    2         2
 *     flag   on             on        off, by an edit     off       on
 *
 * The publication declares and delivers only `limit`.
 */
import { changedKeys } from '../../../manifest/edit-entries.ts'
import {
  addressOfDocument,
  type ConfigSetDocument,
  type Entries,
  type ManifestDocument,
} from '../../../manifest/manifest-document.ts'
import { undeliveredKeys, withValuesOf } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { recordOrAssumed } from '../manifests/assumed-record.ts'
import { keysEditedSince, type PathEntries } from '../manifests/manifest-records.ts'
import { type Merges, undeclaredKeys, withheldKeys } from '../manifests/merge-edits.ts'
import type { JobIntent } from '../plan/plan-job.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import type { PathRequest } from '../versions/edited-set.ts'
import { agreeAt } from '../versions/patches.ts'
import { declaredDigest } from './reviewed-state.ts'
import type { Review } from './review.ts'

/** Rebases a request's documents. It omits an unchanged one that another job has changed or deleted since. */
export function rebasedDocuments(
  preparation: Preparation,
  review: Review,
  documents: readonly ManifestDocument[],
  pathRequests: readonly PathRequest[],
): readonly ManifestDocument[] {
  return documents.flatMap((document): ManifestDocument[] => {
    if (document.kind === 'ConfigSet') {
      const asked = pathRequests.find(({ path }) => path === document.path)
      return asked?.edit
        ? [document]
        : rebasedSet(
            preparation,
            review,
            document,
            asked ? undefined : recordOrAssumed(preparation, document),
          )
    }
    const address = addressOfDocument(document)
    const { before, after } = review.documents[address] ?? {}
    return before === after && declaredDigest(preparation.view, address) !== before ? [] : [document]
  })
}

/** @param record The last manifest. Undefined if the document is no manifest. */
function rebasedSet(
  preparation: Preparation,
  review: Review,
  document: ConfigSetDocument,
  record: Entries | undefined,
): ConfigSetDocument[] {
  const { path } = document
  const [head, reviewed, agree] = [
    declaredSet(preparation, path),
    review.sets[path],
    agreeAt(preparation, path),
  ]
  if (head.deleted && reviewed === undefined) return []
  const [own, recorded] = [new Set(reviewed?.keys), new Set(review.recorded[path])]
  const last = record ?? head.entries
  const endsEdit = (key: string): boolean => recorded.has(key) && agree(key, document.entries, head.entries)
  const others = keysEditedSince(preparation, document, last).filter(key => !own.has(key) && !endsEdit(key))
  const rebased = withValuesOf(document.entries, last, others)
  // Another job may have sealed or unsealed a key without changing its value.
  const resealed = [...changedKeys(head.entries, rebased)].filter(
    key => !own.has(key) && agree(key, head.entries, rebased),
  )
  const { labels } = reviewed?.labels === undefined ? head : document
  return [{ ...document, labels, entries: withValuesOf(rebased, head.entries, resealed) }]
}

/** Keeps the head's value of every key that was not reviewed, with or without `keepEdits`. */
export function limitedMerges(
  preparation: Preparation,
  review: Review,
  manifests: readonly PathEntries[],
  merges: Merges,
): Merges {
  const limited = manifests.flatMap(manifest => {
    const { path } = manifest
    const merge = merges.get(path)
    if (merge === undefined) return []
    const decided = new Set([...(review.sets[path]?.keys ?? []), ...undeclaredKeys(merge)])
    const differing = keysEditedSince(preparation, manifest, declaredSet(preparation, path).entries)
    const kept = [...merge.kept, ...differing.filter(key => !decided.has(key))]
    const reverted = merge.reverted.filter(key => decided.has(key))
    return [[path, { ...merge, kept, reverted, last: recordOrAssumed(preparation, manifest) }] as const]
  })
  return new Map(limited)
}

/**
 * Lists the job's keys. A whole document would also deliver another job's value, even one that is stopped only later.
 * @param repeated The unchanged paths that the job delivers again.
 */
export function limitedIntent(
  preparation: Preparation,
  review: Review,
  intent: JobIntent,
  { merges, repeated }: { readonly merges: Merges; readonly repeated: readonly string[] },
): JobIntent {
  const changes = [...intent.changes].map(([path, { entries, keys: own, replaced, whole }]) => {
    const [reviewed, merge] = [review.sets[path]?.keys ?? [], merges.get(path)]
    const repeats = whole !== undefined && (own?.size !== 0 || repeated.includes(path))
    const offered = new Set(repeats ? undeliveredKeys(preparation, path, entries) : [])
    for (const key of merge ? withheldKeys(merge) : []) offered.delete(key)
    const keys = new Set(reviewed.filter(key => own?.has(key) !== false || offered.has(key)))
    return [path, { entries, keys, replaced: new Set(reviewed.filter(key => replaced.has(key))) }] as const
  })
  return { ...intent, changes: new Map(changes) }
}
