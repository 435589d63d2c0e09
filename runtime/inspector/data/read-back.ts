import type { Page } from '../../core/contract/views.ts'
import { getIndexed, type Indexed } from './api.ts'
import type { Read } from './resource.ts'

/** One answer looks back over some thousand records, whatever it finds there; so many answers are waited for. */
const LOOKS_MAX = 24
/** Fewer records than one answer looks at: what happened since the last look lies within the next one. */
const NEAR_RECORDS = 4_000

interface Told {
  readonly id: string
}

type Ask = <Body>(path: string, signal: AbortSignal) => Promise<Indexed<Body>>

/**
 * Reads what the journal tells, newest first, until there are `limit` items or no older ones. While `next` is not null
 * there may be older ones still. What was read once is kept, since the past does not change: later only news is asked for.
 */
export function readBack<Item extends Told>(limit: number, ask: Ask = getIndexed): Read<Page<Item>> {
  let known: Indexed<Page<Item>> | undefined
  return async (path, signal, begun) => {
    const newest = await ask<Page<Item>>(path, signal)
    const merged = known && withNews(known, newest, limit)
    let page = merged ?? newest.body
    if (merged === undefined)
      for (let looks = 1; page.next !== null && page.items.length < limit && looks < LOOKS_MAX; looks++) {
        begun(page)
        const { items, next } = (await ask<Page<Item>>(withCursor(path, page.next), signal)).body
        page = { items: [...page.items, ...items], next }
      }
    known = { ...newest, body: page }
    return page
  }
}

/** Undefined when something between the two may be missing, or when there is so much that it begins anew. */
function withNews<Item extends Told>(
  known: Indexed<Page<Item>>,
  newest: Indexed<Page<Item>>,
  limit: number,
): Page<Item> | undefined {
  const { items, next } = known.body
  const ids = new Set(items.map(({ id }) => id))
  const news = newest.body.items.filter(({ id }) => !ids.has(id))
  const passed = newest.seq - known.seq
  const isNear = newest.timeline === known.timeline && passed >= 0 && passed < NEAR_RECORDS
  const isWhole = isNear && news.length < limit && items.length + news.length <= 2 * limit
  return isWhole ? { items: [...news, ...items], next } : undefined
}

function withCursor(path: string, cursor: string): string {
  const [route, query] = path.split('?')
  const wanted = new URLSearchParams(query)
  wanted.set('cursor', cursor)
  return `${route}?${wanted}`
}
