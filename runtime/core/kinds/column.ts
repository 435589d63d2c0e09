/** One column of a table for people. */
export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => string | number | boolean | null | undefined
  /** Marks a column of timestamps. Without `-o wide` the table shows their ages, under this title. */
  readonly age?: string
  /** Without `-o wide` the table truncates longer cells. */
  readonly lengthMax?: number
  /** Only with `-o wide`. */
  readonly wide?: boolean
  /** Only where some row has a cell in it. */
  readonly sparse?: boolean
}
