import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { HistoryRequest, Page, PageRequest } from '../../core/contract/views.ts'
import { PAGE_ITEMS_DEFAULT } from '../../core/contract/rest-terms.ts'

export interface PageQuery {
  readonly limit?: number
  readonly cursor?: string
}

const CURSOR_LENGTH_MAX = 4096

/** Converts a query to a page request for `list`. Rejects a malformed cursor or one from another list. */
export function pageRequest(list: string, query: PageQuery): PageRequest {
  const limit = query.limit ?? PAGE_ITEMS_DEFAULT
  return query.cursor === undefined ? { limit } : { limit, cursor: decodeCursor(list, query.cursor) }
}

/** Like `pageRequest`, for journal history, which may start at a past record. */
export function historyRequest(list: string, query: PageQuery & { readonly at?: number }): HistoryRequest {
  return { ...pageRequest(list, query), ...(query.at === undefined ? {} : { atSeq: query.at }) }
}

/** Wraps the page's inner cursor in an opaque cursor for `list`. */
export function withOpaqueCursor<Item>(list: string, page: Page<Item>): Page<Item> {
  return { items: page.items, next: page.next === null ? null : encodeCursor(list, page.next) }
}

/** Returns an opaque cursor that is valid only for its list. */
export function encodeCursor(list: string, inner: string): string {
  return Buffer.from(JSON.stringify([list, inner])).toString('base64url')
}

function decodeCursor(list: string, cursor: string): string {
  if (cursor.length > CURSOR_LENGTH_MAX) throw invalidCursor()
  let opened: unknown
  try {
    opened = JSON.parse(Buffer.from(cursor, 'base64url').toString())
  } catch (cause) {
    throw invalidCursor(cause)
  }
  if (!Array.isArray(opened) || opened.length !== 2 || opened[0] !== list) throw invalidCursor()
  const inner: unknown = opened[1]
  if (typeof inner !== 'string') throw invalidCursor()
  return inner
}

function invalidCursor(cause?: unknown): KonorError {
  return new KonorError(
    'KONOR_API_INVALID_CURSOR',
    'the cursor is invalid for this list: omit it to start from the first page',
    cause === undefined ? {} : { cause },
  )
}

/** Returns the sequence number in `TIMELINE-SEQ` or `TIMELINE-SEQ.K`. */
export function seqIn(index: string): number {
  return Number(/^\d+-(\d+)/.exec(index)?.[1])
}
