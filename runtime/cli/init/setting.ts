import type { LiteralStyle } from '../../../agent/run/templates/literal-filter.ts'

/** A value in a file. Its offsets include the quotes only if its styles print them. */
export interface Setting {
  /** Dotted, with its section. Empty if nothing names the value. */
  readonly name: string
  readonly value: string
  readonly start: number
  readonly end: number
  /** The styles that could print another value at this place, the safest first. */
  readonly styles: readonly LiteralStyle[]
  readonly isComment?: boolean
}
