import { type Address, pathAfterKind } from '../../../../actors/domain/address.ts'
import { requestAddress } from '../../../../actors/domain/addresses.ts'
import type { Decision } from '../../../../actors/request/statechart.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { RequestContent } from '../../../core/contract/writes.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import type { RequestView } from '../../../core/contract/request-views.ts'
import { type ActorRecord, contextOf } from '../../../core/kernel/actor-record.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { notFound, stateText } from './lookup.ts'
import { pageOf } from './page-of.ts'
import { undoOf } from '../../../core/leader/prepare/undo/prepare-undo.ts'
import { reviewDigest } from '../../../core/leader/prepare/review/review-digest.ts'

/** Lists omit longer manifests to bound the page size. Reading a single request returns them. */
const LISTED_LENGTH_MAX = 1024 * 1024

/** Reads change requests, newest first. Their IDs increase with time. */
export function createRequestReads(
  { view }: Pick<PositionedState, 'view'>,
  blobs: DecodedBlobs,
): Pick<Control, 'request' | 'requests'> {
  return {
    async request(id) {
      const record = view.get(requestAddress(id))
      if (record === undefined) throw notFound('request', id)
      return requestView(view, record, blobs)
    },
    async requests(page, { state, keep = () => true }) {
      const items = view
        .list('proposal')
        .filter(record => state === undefined || stateText(record) === state)
        .filter(record => keep(contextOf(record)))
        .toReversed()
      const keyOf = (record: ActorRecord<'proposal'>): string => contextOf(record).id
      const found = pageOf({ items, newestFirst: true, keyOf, view: record => record }, page)
      const views: RequestView[] = []
      // Load sequentially, because the manifests of a whole page may not fit in memory.
      for (const record of found.items) views.push(listed(await requestView(view, record, blobs)))
      return { ...found, items: views }
    },
  }
}

function listed({ documents, ...view }: RequestView): RequestView {
  return documents === undefined || documents.length > LISTED_LENGTH_MAX ? view : { ...view, documents }
}

async function requestView(
  view: PositionedState['view'],
  record: ActorRecord<'proposal'>,
  blobs: DecodedBlobs,
): Promise<RequestView> {
  const context = contextOf(record)
  const { id, title, authors, content, base, plan, needed, approvals, problems, reason, job } = context
  const { changes, sources, evidence, pipeline, keepEdits, skipRejected, redeliver, allowJump, force } =
    (await blobs.get(content)) as unknown as RequestContent
  return {
    id,
    title,
    state: stateText(record) as RequestView['state'],
    author: authors[0] ?? '',
    authors,
    changes,
    ...(keepEdits === true && { keepEdits }),
    ...(skipRejected === true && { skipRejected }),
    ...(redeliver !== undefined && { redeliver }),
    ...(allowJump && { allowJump }),
    ...(force && { force }),
    ...(evidence && { evidence }),
    ...(pipeline && { message: pipeline.message }),
    ...(context.successor !== undefined && { successor: context.successor }),
    // A whole repository can have unchanged documents that a reviewer may not read.
    ...(sources.length === 0 || pipeline
      ? {}
      : { documents: sources.map(({ text }) => text).join('\n---\n') }),
    plan: { digest: plan },
    review: reviewDigest(context),
    approvals: approvals.map(({ by, digest, atMs }) => ({ by, digest, at: isoTime(atMs) })),
    ...(context.decisions && { decisions: context.decisions.map(decisionView) }),
    needed,
    ...(context.affects && { affects: context.affects }),
    base: Object.fromEntries(Object.entries(base).map(([address, version]) => [nameIn(address), version])),
    problems,
    ...(reason === null ? {} : { reason }),
    ...(job === null ? {} : { job, ...undoneField(view, job) }),
    createdAt: isoTime(context.createdAtMs),
    changedAt: isoTime(context.changedAtMs),
  }
}

function decisionView({
  outcome,
  by,
  reason,
  atMs,
}: Decision): NonNullable<RequestView['decisions']>[number] {
  return { outcome, by, at: isoTime(atMs), ...(reason !== null && { reason }) }
}

/** An undo of the undo brings the change back. */
function undoneField(view: PositionedState['view'], job: string): Pick<RequestView, 'undoneBy'> {
  const undoneBy = undoOf(view, job)?.id
  return undoneBy === undefined || 'undoneBy' in undoneField(view, undoneBy) ? {} : { undoneBy }
}

/** Names a ConfigSet by its path and any other resource by its address. */
function nameIn(address: string): string {
  return address.startsWith('configset/') ? `/${pathAfterKind(address as Address)}` : address
}
