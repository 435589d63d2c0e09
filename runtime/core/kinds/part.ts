import type { Column } from './column.ts'

/** What `konor describe` shows of a thing besides its own row: a table, or data as YAML. */
export interface Part {
  readonly title: string
  /** Read from a list below the thing's route instead of the thing itself; `newest`: its first page alone. */
  readonly below?: { readonly list: string; readonly newest: boolean }
  /** The rows of a table, or with no columns what is shown as it is. */
  readonly of: (view: unknown) => unknown
  readonly columns?: readonly Column<never>[]
}

/** A table of what the thing itself holds. */
export function tableOf<View, Row>(
  title: string,
  of: (view: View) => readonly Row[],
  columns: readonly Column<Row>[],
): Part {
  return { title, of: of as Part['of'], columns }
}

/** A table of the list at `ROUTE/list`: all of it, or the newest. */
export function tableBelow<Row>(
  title: string,
  list: string,
  columns: readonly Column<Row>[],
  { newest } = { newest: false },
): Part {
  return { title, below: { list, newest }, of: view => view, columns }
}

/** Something of the thing that is no table. */
export function dataOf<View>(title: string, of: (view: View) => unknown): Part {
  return { title, of: of as Part['of'] }
}
