import type { Problem } from './problems.ts'
import type { ReadValue } from './to-json.ts'

/** A value that readers of another version of YAML take for something else. */
export interface Aside extends Problem {
  readonly line: number
}

/** One document of a file: plain JSON with a way back to its lines. */
export interface ReadDocument {
  readonly value: ReadValue
  readonly asides?: readonly Aside[]
  /** Line (from 1) where a pointer's key, element or nearest existing ancestor stands. */
  lineOf(pointer: string): number
  /** The pointer into what its author wrote, where that has another shape than `value`. */
  written?(pointer: string): string
}
