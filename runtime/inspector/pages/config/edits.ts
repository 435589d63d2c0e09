import type { EntryDiff } from '../../../core/contract/views.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { looksSecret } from '../../../core/manifest/looks-secret.ts'
import { isTypedSecret, type TypedText, valueOf } from './typed-value.ts'

/** What somebody typed and has not applied: by key; null removes it. */
export type Edits = Readonly<Record<string, TypedText | null>>

/** The value that each key had when its edit began; undefined where it was not there. */
export type Begun = Readonly<Record<string, unknown>>

/** What is kept of a ConfigSet's page while somebody looks elsewhere. */
export interface Draft {
  readonly edits: Edits
  readonly begun: Begun
  /** Keys whose edits were secrets, and ended when the page was unloaded. */
  readonly dropped: readonly string[]
}

/** A draft as a browser may store it: without the keys whose old or new value may be a secret. */
export function withoutSecrets({ edits, begun, dropped }: Draft, isSecret: (key: string) => boolean): Draft {
  const secret = Object.entries(edits)
    .filter(
      ([key, text]) =>
        isSecret(key) || looksSecret(key, begun[key]) || (text !== null && isTypedSecret(key, text)),
    )
    .map(([key]) => key)
  const others = <Value>(all: Readonly<Record<string, Value>>) =>
    Object.fromEntries(Object.entries(all).filter(([key]) => !secret.includes(key)))
  return { edits: others(edits), begun: others(begun), dropped: [...new Set([...dropped, ...secret])] }
}

type Items = readonly { readonly key: string; readonly value: unknown }[]

/** The edits that change something: a field for another secret begins empty, and is none until something is typed. */
export function madeOf(edits: Edits, items: Items): Edits {
  const sealed = new Set(items.filter(({ value }) => isSealed(value)).map(({ key }) => key))
  return Object.fromEntries(
    Object.entries(edits).filter(([key, text]) => text?.text !== '' || !sealed.has(key)),
  )
}

/** What became of the keys that somebody edits since they began: sending their edits would undo it unseen. */
export function changedSince(begun: Begun, items: Items): readonly EntryDiff[] {
  return Object.entries(begun).flatMap(([key, before]) => {
    const after = items.find(one => one.key === key)?.value
    if (JSON.stringify(after) === JSON.stringify(before)) return []
    const op = before === undefined ? 'added' : after === undefined ? 'removed' : 'changed'
    return [{ key, op, ...(op !== 'added' && { before }), ...(op !== 'removed' && { after }) } as EntryDiff]
  })
}

/**
 * The same after somebody chose another version to start from: its values are nothing that others did meanwhile. What
 * others had changed by then stays told.
 */
export function begunFrom(begun: Begun, shown: Items, chosen: Items): Begun {
  const toldAlready = new Set(changedSince(begun, shown).map(({ key }) => key))
  return Object.fromEntries(
    Object.entries(begun).map(([key, before]) => [
      key,
      toldAlready.has(key) ? before : chosen.find(one => one.key === key)?.value,
    ]),
  )
}

/** What sending the edits would change. */
export function changesOf(edits: Edits, items: Items): readonly EntryDiff[] {
  return Object.entries(edits).flatMap(([key, text]) => {
    const before = items.find(one => one.key === key)?.value
    if (text === null) return before === undefined ? [] : [{ key, op: 'removed', before } as EntryDiff]
    const read = valueOf(text)
    if ('wrong' in read || JSON.stringify(read.value) === JSON.stringify(before)) return []
    if (before === undefined) return [{ key, op: 'added', after: read.value } as EntryDiff]
    // A typed secret is another one: only central seals the same one anew.
    return [{ key, op: 'changed', before, after: read.value, resealed: false } as EntryDiff]
  })
}
