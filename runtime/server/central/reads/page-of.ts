import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Page, PageRequest } from '../../../core/contract/views.ts'

const CURSOR_CHARS_MAX = 2_048

export interface PageSource<Item, View> {
  /** All items, sorted by key. Ascending unless `newestFirst` is set. */
  readonly items: readonly Item[]
  /** Returns a unique, stable key, which cursors store. */
  keyOf(item: Item): string
  view(item: Item): View
  /** Filters the items. It is called only until the page is full. */
  keep?(item: Item): boolean
  /** Items are sorted by descending key. */
  readonly newestFirst?: boolean
}

/**
 * Returns one page of a sorted list, using keyset pagination. The cursor is the last returned key, so every item that
 * exists throughout is returned exactly once despite inserts and removals. Only the page's items are rendered.
 */
export function pageOf<Item, View>(
  source: PageSource<Item, View>,
  { limit, cursor }: PageRequest,
): Page<View> {
  const from = cursor === undefined ? 0 : firstAfter(source, keyIn(cursor))
  const shown: Item[] = []
  let more = false
  for (let at = from; at < source.items.length && !more; at++) {
    const item = source.items[at] as Item
    if (source.keep?.(item) === false) continue
    if (shown.length < limit) shown.push(item)
    else more = true
  }
  const last = shown.at(-1)
  return {
    items: shown.map(item => source.view(item)),
    next: more && last !== undefined ? cursorOf(source.keyOf(last)) : null,
  }
}

function firstAfter<Item>({ items, keyOf, newestFirst }: PageSource<Item, unknown>, key: string): number {
  let low = 0
  let high = items.length
  while (low < high) {
    const middle = (low + high) >>> 1
    const item = items[middle]
    const found = item === undefined ? key : keyOf(item)
    if (newestFirst === true ? found >= key : found <= key) low = middle + 1
    else high = middle
  }
  return low
}

function cursorOf(key: string): string {
  return Buffer.from(key, 'utf8').toString('base64url')
}

function keyIn(cursor: string): string {
  const key = Buffer.from(cursor.slice(0, CURSOR_CHARS_MAX), 'base64url').toString('utf8')
  if (cursorOf(key) === cursor) return key
  throw new KonorError('KONOR_ENGINE_INVALID', 'the cursor is invalid: omit it to start from the first page')
}

/** Pads a number so that text order matches numeric order. */
export function numberKey(value: number): string {
  return String(value).padStart(16, '0')
}
