/** One column of a CLI table. */
export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => string | number | boolean | null | undefined
  /** Replaces `cell` without `-o wide`. */
  readonly brief?: (row: Row) => string
  /** Marks a column of timestamps. Without `-o wide` the table shows their ages, under this title. */
  readonly age?: string
  /** Without `-o wide` the table truncates longer cells. */
  readonly lengthMax?: number
  /** In a narrow terminal, this column is truncated instead of wrapped, and is the first to be hidden. */
  readonly minor?: boolean
  /** Shown only with `-o wide`. */
  readonly wide?: boolean
  /** Shown only if some row has a value. */
  readonly sparse?: boolean
}
