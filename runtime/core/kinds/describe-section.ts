import type { Column } from './column.ts'

/** An extra section in `konor describe`: a table, or data as YAML. */
export interface DescribeSection {
  readonly title: string
  /** Reads from a list below the resource's route instead of the resource. `newest` reads only the first page. */
  readonly below?: { readonly list: string; readonly newest: boolean }
  /** Returns the table rows or, without `columns`, the data to print. */
  readonly of: (view: unknown) => unknown
  readonly columns?: readonly Column<never>[]
  /** Returns the tables that replace a long one, except with `-o wide`. */
  readonly summarize?: (rows: unknown, view: unknown) => readonly SummaryTable[] | undefined
}

export interface SummaryTable {
  readonly title: string
  readonly content: readonly unknown[]
  readonly columns: readonly Column<never>[]
}

/** A table of data in the resource itself. */
export function tableSection<View, Row>(
  title: string,
  of: (view: View) => readonly Row[],
  columns: readonly Column<Row>[],
): DescribeSection {
  return { title, of: of as DescribeSection['of'], columns }
}

/** A table of the list at `ROUTE/list`, either in full or only the newest page. */
export function listSection<Row>(
  title: string,
  list: string,
  columns: readonly Column<Row>[],
  { newest } = { newest: false },
): DescribeSection {
  return { title, below: { list, newest }, of: view => view, columns }
}

/** A section that prints data as YAML. */
export function yamlSection<View>(title: string, of: (view: View) => unknown): DescribeSection {
  return { title, of: of as DescribeSection['of'] }
}
