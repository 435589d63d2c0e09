/**
 * One row of the error table.
 * - `status`: the HTTP status of the problem document.
 * - `exit`: the CLI exit code.
 * - `retryable`: whether the unchanged request may succeed later.
 * - `title`, `help`: a fixed summary and the next step. Both appear in the generated error reference.
 */
export interface ErrorSpec {
  readonly status: number
  readonly exit: number
  readonly retryable: boolean
  readonly title: string
  readonly help: string
}

/** Declares a part of the error table and preserves its keys as literal types. */
export function errorTable<const T extends Record<`KONOR_${string}`, ErrorSpec>>(table: T): T {
  return table
}
