import type { EntryDiff } from '../../../core/contract/views.ts'
import { mergeLines } from '../../../core/diff/merge-lines.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { isFlagEntry } from '../../../core/manifest/flags/flag.ts'
import { PASSWORD_LENGTH_MIN } from '../../../core/manifest/secret-shapes.ts'
import type { EditedRequest } from '../requests/send-request.ts'
import { isTypedSecret, type TypedText, parseTypedText, typedTextOf } from './typed-value.ts'

/** Unapplied edits by key. Null removes the key. */
export type Edits = Readonly<Record<string, TypedText | null>>

/** Each key's value when its edit started. Undefined if the key did not exist. */
export type Baseline = Readonly<Record<string, unknown>>

/** The state of a ConfigSet's page that survives navigation. */
export interface Draft {
  readonly edits: Edits
  readonly begun: Baseline
  /** Keys whose edits were secrets and were discarded when the page unloaded. */
  readonly dropped: readonly string[]
  readonly submission?: Submission
}

/** How the edits are sent. */
export interface Submission {
  readonly message?: string
  readonly idempotencyKey?: string
  /** The change request that the edits replace. */
  readonly request?: EditedRequest
}

export const DRAFT_PREFIX = 'edits'

/** Returns the name of a ConfigSet's stored draft. */
export function draftName(path: string): string {
  return `${DRAFT_PREFIX}${path}`
}

/** Returns the keys whose edits differ from their baseline, or are invalid. A field that was only opened is not one. */
export function unsentKeys({ edits, begun }: Pick<Draft, 'edits' | 'begun'>): readonly string[] {
  const items = Object.entries(begun).map(([key, value]) => ({ key, value }))
  const made = effectiveEdits(edits, items)
  const changed = new Set(changesOf(made, items).map(({ key }) => key))
  return Object.entries(made)
    .filter(([key, text]) => changed.has(key) || (text !== null && 'problem' in parseTypedText(text)))
    .map(([key]) => key)
}

/** Returns a draft that is safe for browser storage, without keys whose old or new value may be a secret. */
export function withoutSecrets(draft: Draft, isSecret: (key: string) => boolean): Draft {
  const { edits, begun: baseline, dropped } = draft
  const secret = Object.entries(edits)
    .filter(
      ([key, text]) =>
        isSecret(key) ||
        isLikelySecret(key, baseline[key]) ||
        (text !== null && (isTypedSecret(key, text) || mayHaveCopy(text))),
    )
    .map(([key]) => key)
  return { ...partOf(draft, key => !secret.includes(key)), dropped: [...new Set([...dropped, ...secret])] }
}

/** Only central recognizes a copy of a sealed value. It finds none in a short text or a flag. */
function mayHaveCopy(typed: TypedText): boolean {
  if (typed.isUnchecked !== true || typed.text.length < PASSWORD_LENGTH_MIN) return false
  const read = parseTypedText(typed)
  return !('value' in read && isFlagEntry(read.value))
}

type Items = readonly { readonly key: string; readonly value: unknown }[]

/**
 * Returns the edits that change something. The field of a sealed value starts empty, and counts only after the user
 * types.
 */
export function effectiveEdits(edits: Edits, items: Items): Edits {
  const sealed = new Set(items.filter(({ value }) => isSealed(value)).map(({ key }) => key))
  return Object.fromEntries(
    Object.entries(edits).filter(([key, text]) => text?.text !== '' || !sealed.has(key)),
  )
}

/** Returns concurrent changes to the edited keys. Applying the edits would silently overwrite them. */
export function changedSince(baseline: Baseline, items: Items): readonly EntryDiff[] {
  return Object.entries(baseline).flatMap(([key, before]) => {
    const after = items.find(one => one.key === key)?.value
    if (JSON.stringify(after) === JSON.stringify(before)) return []
    const op = before === undefined ? 'added' : after === undefined ? 'removed' : 'changed'
    return [{ key, op, ...(op !== 'added' && { before }), ...(op !== 'removed' && { after }) } as EntryDiff]
  })
}

/**
 * Rebases the baseline after the user chooses another base version, whose values are not concurrent changes.
 * Concurrent changes that were already reported stay reported.
 */
export function rebasedBaseline(baseline: Baseline, shown: Items, chosen: Items): Baseline {
  const reported = new Set(changedSince(baseline, shown).map(({ key }) => key))
  return Object.fromEntries(
    Object.entries(baseline).map(([key, before]) => [
      key,
      reported.has(key) ? before : chosen.find(one => one.key === key)?.value,
    ]),
  )
}

/** Returns the changes that applying the edits would make. */
export function changesOf(edits: Edits, items: Items): readonly EntryDiff[] {
  return Object.entries(edits).flatMap(([key, text]) => {
    const before = items.find(one => one.key === key)?.value
    if (text === null) return before === undefined ? [] : [{ key, op: 'removed', before } as EntryDiff]
    const read = parseTypedText(text)
    if ('problem' in read) return []
    const isNewlySealed = text.seal === true && !isSealed(before)
    if (!isNewlySealed && JSON.stringify(read.value) === JSON.stringify(before)) return []
    if (before === undefined) return [{ key, op: 'added', after: read.value } as EntryDiff]
    // A typed secret is always a new value. Only central re-seals an unchanged one.
    return [{ key, op: 'changed', before, after: read.value, resealed: false } as EntryDiff]
  })
}

/** Merges concurrent changes into the edits of text and JSON values. Omits the keys that cannot be merged. */
export function mergedEdits(edits: Edits, concurrent: readonly EntryDiff[]): Edits {
  return Object.fromEntries(
    concurrent.flatMap(({ key, before, after }) => {
      const edit = edits[key]
      if (!edit || [before, after].some(value => value === undefined || isSealed(value))) return []
      const read = parseTypedText(edit)
      if ('problem' in read) return []
      const [base, ours, theirs] = [typedTextOf(before), typedTextOf(read.value), typedTextOf(after)]
      const { type } = base
      if (ours.type !== type || theirs.type !== type) return []
      const text = mergeLines(base.text, ours.text, theirs.text)
      return text === undefined || 'problem' in parseTypedText({ type, text })
        ? []
        : [[key, { ...edit, type, text }]]
    }),
  )
}

/** Returns the edits of some keys, with their baseline. */
export function partOf({ edits, begun, ...draft }: Draft, isIncluded: (key: string) => boolean): Draft {
  const part = <Value>(all: Readonly<Record<string, Value>>) =>
    Object.fromEntries(Object.entries(all).filter(([key]) => isIncluded(key)))
  return { ...draft, edits: part(edits), begun: part(begun), dropped: [] }
}

/** Adds the edits of the second draft to the first. For a key in both, the second wins. */
export function combined(first: Draft, second: Draft): Draft {
  const { edits, begun } = partOf(first, key => !Object.hasOwn(second.edits, key))
  return { ...first, edits: { ...edits, ...second.edits }, begun: { ...begun, ...second.begun }, dropped: [] }
}

/** Returns the text with which the edit of a value starts. */
export function initialText(value: unknown): TypedText {
  if (value === undefined) return { type: 'auto', text: '' }
  return isSealed(value) ? { type: 'text', text: '' } : typedTextOf(value)
}
