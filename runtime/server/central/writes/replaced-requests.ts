// Tracks which changes of a pipeline's request come from the requests that it replaced.

import { requestAddress } from '../../../../actors/domain/addresses.ts'
import { firstLineOf } from '../../../core/contract/change-message.ts'
import { INCLUDED_TITLE } from '../../../core/contract/request-text.ts'
import type { ReplacedRequest, RequestContent } from '../../../core/contract/writes.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { type ActorRecord, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { declarationOf } from '../../../core/leader/input-of.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import type { PreparedApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { reviewOf } from '../../../core/leader/prepare/review/record-review.ts'
import type { Review } from '../../../core/leader/prepare/review/review.ts'
import { changedDocuments } from '../../../core/leader/prepare/review/reviewed-state.ts'
import { agreeAt } from '../../../core/leader/prepare/versions/patches.ts'
import { storedReview } from './earlier-requests.ts'
import { contentOf } from './request-content.ts'

const REPLACED_MAX = 10

/** Returns the earlier requests and their predecessors whose changes the apply still makes, rejected ones first. */
export function replacedRequests(
  preparation: Preparation,
  earlier: readonly ActorRecord<'proposal'>[],
  { from, input }: PreparedApply,
): readonly ReplacedRequest[] {
  if (from === undefined || earlier.length === 0) return []
  const review = reviewOf(preparation, { ...from, job: declarationOf(input).job })
  return earlier
    .flatMap((request): ReplacedRequest[] => {
      const { id, title, reason } = contextOf(request)
      const before = storedReview(preparation, request)
      const shared = new Set(before && sharedChanges(preparation, before, review))
      const older = contentOf(preparation, request).pipeline?.replaced ?? []
      const inherited = new Set(older.flatMap(one => one.changes))
      return [
        isInState(request, 'rejected')
          ? { id, title, changes: [...shared], rejection: reason ?? '' }
          : { id, title, changes: [...shared].filter(one => !inherited.has(one)) },
        ...older.map(one => ({ ...one, changes: one.changes.filter(change => shared.has(change)) })),
      ]
    })
    .filter(one => one.changes.length > 0)
    .sort((one, other) => Number('rejection' in other) - Number('rejection' in one))
    .slice(0, REPLACED_MAX)
}

/** A review has only the digest of a document, so any change of the same document or labels counts as shared. */
function sharedChanges(preparation: Preparation, before: Review, after: Review): readonly string[] {
  const documents = new Set(changedDocuments(before))
  const entries = Object.entries(after.sets).flatMap(([path, { keys, values, labels }]) => {
    const old = before.sets[path]
    if (old === undefined) return []
    const [agree, oldKeys] = [agreeAt(preparation, path), new Set(old.keys)]
    const same = keys.filter(key => oldKeys.has(key) && agree(key, old.values, values))
    return [
      ...same.map(key => `${key} in ${path}`),
      ...(labels && old.labels ? [`the labels of ${path}`] : []),
    ]
  })
  return [...entries, ...changedDocuments(after).filter(one => documents.has(one))]
}

export function withReplacedTitles(message: string, replaced: readonly ReplacedRequest[]): string {
  const titles = new Set(
    replaced.map(one => one.title).filter(one => one !== '' && one !== firstLineOf(message)),
  )
  return [message, ...[...titles].map(title => INCLUDED_TITLE + title)].filter(Boolean).join('\n')
}

/** Only readers of a rejected request see its changes and its reason. */
export function rejectionWarnings(
  { view }: Preparation,
  principal: string,
  { pipeline }: RequestContent,
): readonly string[] {
  return (pipeline?.replaced ?? []).flatMap(({ id, changes, rejection }) => {
    if (rejection === undefined) return []
    const isShown = readerOf(view, principal).mayList(requestAddress(id))
    const what = isShown ? `changes ${keysText(changes)}, like` : 'has a change of'
    const why = isShown && rejection !== '' ? `: ${JSON.stringify(rejection)}` : ''
    return `this request still ${what} request/${id}, which was rejected${why}`
  })
}
