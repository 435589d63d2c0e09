import type { Page } from '../../core/contract/views.ts'
import { getJson } from '../data/api.ts'
import { type Resource, type ResourceOptions, useResource } from '../data/resource.ts'

/** The first items of a list: a page shows so many, and says that there are more. */
export const LISTED_MAX = 200
/** Items in one answer when all are read, and answers: beyond it a list is cut, and says so. */
const PAGE_ITEMS = 1_000
const PAGES_MAX = 100

export function useList<Item>(
  path: string,
  options: ResourceOptions<Page<Item>> = {},
  limit = LISTED_MAX,
): Resource<Page<Item>> {
  return useResource<Page<Item>>(limited(path, limit), options)
}

/** All items of a list. While `next` is not null there are more than these: the others are on their way. */
export function useAll<Item>(
  path: string | undefined,
  options: ResourceOptions<Page<Item>> = {},
): Resource<Page<Item>> {
  return useResource<Page<Item>>(path && limited(path, PAGE_ITEMS), { ...options, read: readAll })
}

async function readAll<Item>(
  path: string,
  signal: AbortSignal,
  begun: (part: Page<Item>) => void,
): Promise<Page<Item>> {
  let all = await getJson<Page<Item>>(path, signal)
  for (let pages = 1; all.next !== null && pages < PAGES_MAX; pages++) {
    begun(all)
    const { items, next } = await getJson<Page<Item>>(
      `${path}&cursor=${encodeURIComponent(all.next)}`,
      signal,
    )
    all = { items: [...all.items, ...items], next }
  }
  return all
}

function limited(path: string, limit: number): string {
  return `${path}${path.includes('?') ? '&' : '?'}limit=${limit}`
}
