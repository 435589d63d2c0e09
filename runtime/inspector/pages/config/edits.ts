import type { EntryDiff } from '../../../core/contract/views.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { isTypedSecret, type TypedText, parseTypedText } from './typed-value.ts'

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
}

/** Returns a draft that is safe for browser storage, without keys whose old or new value may be a secret. */
export function withoutSecrets(
  { edits, begun: baseline, dropped }: Draft,
  isSecret: (key: string) => boolean,
): Draft {
  const secret = Object.entries(edits)
    .filter(
      ([key, text]) =>
        isSecret(key) || isLikelySecret(key, baseline[key]) || (text !== null && isTypedSecret(key, text)),
    )
    .map(([key]) => key)
  const others = <Value>(all: Readonly<Record<string, Value>>) =>
    Object.fromEntries(Object.entries(all).filter(([key]) => !secret.includes(key)))
  return { edits: others(edits), begun: others(baseline), dropped: [...new Set([...dropped, ...secret])] }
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
    if ('problem' in read || JSON.stringify(read.value) === JSON.stringify(before)) return []
    if (before === undefined) return [{ key, op: 'added', after: read.value } as EntryDiff]
    // A typed secret is always a new value. Only central re-seals an unchanged one.
    return [{ key, op: 'changed', before, after: read.value, resealed: false } as EntryDiff]
  })
}
