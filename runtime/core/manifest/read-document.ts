import type { Problem } from './problems.ts'
import type { ReadValue } from './to-json.ts'

/** A value that parsers of another YAML version read differently. */
export interface YamlWarning extends Problem {
  readonly line: number
}

/** One document of a file, as plain JSON with a mapping to source lines. */
export interface ReadDocument {
  readonly value: ReadValue
  readonly asides?: readonly YamlWarning[]
  /** Returns the 1-based line of a pointer's key, element or nearest existing ancestor. */
  lineOf(pointer: string): number
  /** Maps a pointer to the source as written, if that differs in shape from `value`. */
  written?(pointer: string): string
}
