import type { TextBounds, TextDiff } from './diff-text.ts'
import type { ValuePair } from './value-pair.ts'

/** A key's value before and after a change. A side is undefined if the key does not exist there. */
export interface ValueChange {
  readonly key: string
  readonly before?: unknown
  readonly after?: unknown
  /** For a sealed value, whether it was re-encrypted with the same plaintext. Omitted if unknown. */
  readonly resealed?: boolean
  /** Whether to omit the values from the result. By default, only likely secrets are redacted. */
  readonly isHidden?: boolean
}

/** A human-readable diff of two values, shared by the CLI and the inspector. */
export interface ValueDiff {
  readonly parts: readonly DiffPart[]
  /** Number of parts that exceed the limit and are omitted. */
  readonly unshown: number
}

/** One difference: in the whole value, in a member, or in a span of a long line. */
export interface DiffPart extends Partial<ValuePair> {
  /** `limit`, `routes.orders.timeout`, `options, character 1204`. */
  readonly path: string
  readonly op: 'added' | 'changed' | 'removed'
  /** Replaces `before` and `after` for multi-line texts. */
  readonly text?: TextDiff
}

/** `linesMax` also limits the number of parts per value. */
export interface DiffBounds extends TextBounds {
  /** Maximum length of a single-line value. A longer one is truncated around the difference. */
  readonly lengthMax: number
}
