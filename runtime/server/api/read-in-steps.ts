import type { Page, PageRequest } from '../../core/contract/views.ts'
import type { Pause } from '../../core/contract/reads.ts'

/**
 * Reads one page as several smaller ones, with a pause before each. As with a client's own pages, every item that
 * exists throughout appears exactly once.
 */
export async function readInSteps<Item>(
  { limit, cursor }: PageRequest,
  { stepItems, pause }: { readonly stepItems: number; readonly pause: Pause | undefined },
  read: (step: PageRequest) => Page<Item>,
): Promise<Page<Item>> {
  const items: Item[] = []
  let from = cursor
  for (let left = limit; ; left -= stepItems) {
    await pause?.()
    const page = read({ limit: Math.min(left, stepItems), ...(from !== undefined && { cursor: from }) })
    items.push(...page.items)
    if (page.next === null || left <= stepItems) return { items, next: page.next }
    from = page.next
  }
}
