/** The items of a list, a page at a time; the next page is asked for when the one before was taken. */
export async function* pagesOf<Item>(
  read: (
    cursor: string | undefined,
  ) => Promise<{ readonly items: readonly Item[]; readonly next: string | null }>,
): AsyncGenerator<readonly Item[]> {
  let cursor: string | undefined
  do {
    const page = await read(cursor)
    yield page.items
    cursor = page.next ?? undefined
  } while (cursor !== undefined)
}
