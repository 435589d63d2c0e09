import type { Page } from '../../core/contract/views.ts'
import { getJson } from '../data/api.ts'
import { type Resource, type ResourceOptions, useResource } from '../data/resource.ts'

/** Maximum number of items that a page lists. The page indicates if there are more. */
export const LISTED_MAX = 200
/** Page size and page limit for reading a full list. A longer list is truncated and marked as such. */
const PAGE_ITEMS = 1_000
const PAGES_MAX = 100

export function useList<Item>(
  path: string | undefined,
  options: ResourceOptions<Page<Item>> = {},
  limit = LISTED_MAX,
): Resource<Page<Item>> {
  return useResource<Page<Item>>(path && withLimit(path, limit), options)
}

/** Loads all items of a list. The list is incomplete while `next` is not null. */
export function useAll<Item>(
  path: string | undefined,
  options: ResourceOptions<Page<Item>> = {},
): Resource<Page<Item>> {
  return useResource<Page<Item>>(path && withLimit(path, PAGE_ITEMS), { ...options, read: readAll })
}

/** Reads every page of a list. Its other fields are those of the first page. */
export async function readAll<Whole extends Page<unknown>>(
  path: string,
  signal: AbortSignal,
  onPartial: (part: Whole) => void = () => {},
): Promise<Whole> {
  let all = await getJson<Whole>(path, signal)
  for (let pages = 1; all.next !== null && pages < PAGES_MAX; pages++) {
    onPartial(all)
    const { items, next } = await getJson<Whole>(`${path}&cursor=${encodeURIComponent(all.next)}`, signal)
    all = { ...all, items: [...all.items, ...items], next }
  }
  return all
}

function withLimit(path: string, limit: number): string {
  return `${path}${path.includes('?') ? '&' : '?'}limit=${limit}`
}
