import type { Page } from '../../core/contract/views.ts'
import { getIndexed, type Indexed } from './api.ts'
import type { Read } from './resource.ts'

/** Maximum number of requests per read. Each scans a few thousand records, regardless of how many match. */
const REQUESTS_MAX = 24
/**
 * Less than the number of records that one request scans, so the next request covers everything since the last read.
 */
const NEAR_RECORDS = 4_000

interface WithId {
  readonly id: string
}

type FetchIndexed = <Body>(path: string, signal: AbortSignal) => Promise<Indexed<Body>>

/**
 * Reads journal-backed items, newest first, until it has `limit` items or reaches the start. Older items may exist
 * while `next` is not null. History is immutable, so results are cached and later reads fetch only new items.
 */
export function readNewestFirst<Item extends WithId>(
  limit: number,
  fetchPage: FetchIndexed = getIndexed,
): Read<Page<Item>> {
  let known: Indexed<Page<Item>> | undefined
  return async (path, signal, onPartial) => {
    const newest = await fetchPage<Page<Item>>(path, signal)
    const merged = known && withNewItems(known, newest, limit)
    let page = merged ?? newest.body
    if (merged === undefined)
      for (
        let requests = 1;
        page.next !== null && page.items.length < limit && requests < REQUESTS_MAX;
        requests++
      ) {
        onPartial(page)
        const { items, next } = (await fetchPage<Page<Item>>(withCursor(path, page.next), signal)).body
        page = { items: [...page.items, ...items], next }
      }
    known = { ...newest, body: page }
    return page
  }
}

/**
 * Prepends new items to the cached ones. Returns undefined if there may be a gap, or if the list is so long that it
 * should be read again.
 */
function withNewItems<Item extends WithId>(
  known: Indexed<Page<Item>>,
  newest: Indexed<Page<Item>>,
  limit: number,
): Page<Item> | undefined {
  const { items, next } = known.body
  const ids = new Set(items.map(({ id }) => id))
  const added = newest.body.items.filter(({ id }) => !ids.has(id))
  const passed = newest.seq - known.seq
  const isNear = newest.timeline === known.timeline && passed >= 0 && passed < NEAR_RECORDS
  const isWhole = isNear && added.length < limit && items.length + added.length <= 2 * limit
  return isWhole ? { items: [...added, ...items], next } : undefined
}

function withCursor(path: string, cursor: string): string {
  const [route, query] = path.split('?')
  const wanted = new URLSearchParams(query)
  wanted.set('cursor', cursor)
  return `${route}?${wanted}`
}
