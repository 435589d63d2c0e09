import type { TextBounds, TextDiff } from './diff-text.ts'
import type { ValuePair } from './value-pair.ts'

/** A key before and after a change; undefined where it is not there. */
export interface ValueChange {
  readonly key: string
  readonly before?: unknown
  readonly after?: unknown
  /** Of a sealed value: whether it stayed, and only its seal is new; left out where nobody knows. */
  readonly resealed?: boolean
  /** Whether the values stay out of the answer. Left out: what looks like a secret does, and no more. */
  readonly isHidden?: boolean
}

/** What differs between two values, for people: the one answer that the command line and the inspector show. */
export interface ValueDiff {
  readonly parts: readonly DiffPart[]
  /** Parts that are left out, since there are too many. */
  readonly unshown: number
}

/** One thing that differs: the value itself, a member of it, or a place in a long line. */
export interface DiffPart extends Partial<ValuePair> {
  /** `limit`, `routes.orders.timeout`, `options, character 1204`. */
  readonly path: string
  readonly op: 'added' | 'changed' | 'removed'
  /** Of texts with many lines, in place of `before` and `after`. */
  readonly text?: TextDiff
}

/** `linesMax` bounds the parts of a value, too. */
export interface DiffBounds extends TextBounds {
  /** Characters of a value in a line; of a longer one there is what differs. */
  readonly lengthMax: number
}
