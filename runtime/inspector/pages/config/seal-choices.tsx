import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import type { DiffView, EntryDiff } from '../../../core/contract/views.ts'
import { isFlagEntry } from '../../../core/manifest/flags/flag.ts'
import { namesText } from '../../parts/format-text.ts'
import type { Edits } from './edits.ts'
import type { IsSecret } from './secrets.ts'
import type { SetPage } from './set-page.ts'
import { parseTypedText } from './typed-value.ts'
import type { Editing } from './use-edits.ts'

/** Returns the fields of a write that carry the user's choices. Central decides on the other likely secrets. */
export function sealingOf(edits: Edits, written: readonly string[], likely: readonly string[]) {
  const fields = {
    seal: written.filter(key => edits[key]?.seal === true),
    unseal: written.filter(key => edits[key]?.seal === false),
    sealNew: likely.filter(key => edits[key]?.seal === undefined),
  }
  return Object.fromEntries(Object.entries(fields).filter(([, keys]) => keys.length > 0))
}

/** Returns the values that a previewed write stores in a ConfigSet, by key. Sealed ones are ciphertext. */
export function storedValues({ sets }: DiffView, path: string): ReadonlyMap<string, unknown> {
  return new Map(sets.find(one => one.path === path)?.changes.map(({ key, after }) => [key, after]))
}

interface SealChoicesProps {
  readonly set: SetPage
  readonly edits: Edits
  readonly changes: readonly EntryDiff[]
  /** The keys whose new values look like secrets. */
  readonly likely: readonly string[]
  readonly willSeal: IsSecret
  readonly edit: Editing['edit']
}

/** Offers to seal each edited value. */
export function SealChoices({ set, edits, changes, likely, willSeal, edit }: SealChoicesProps) {
  const sealable = Object.entries(edits).flatMap(([key, text]) => {
    const read = text && parseTypedText(text)
    return !text || (read && 'value' in read && isFlagEntry(read.value)) ? [] : [{ key, text }]
  })
  if (sealable.length === 0) return null
  const exposed = changes
    .filter(({ key, op, before }) => op === 'changed' && !isSealed(before) && willSeal(key))
    .map(({ key }) => key)
  const open = likely.filter(key => !willSeal(key))
  return (
    <div class="seal-choices" role="group" aria-label={`Sealed values of ${set.path}`}>
      {sealable.map(({ key, text }) => (
        <label key={key}>
          <input
            type="checkbox"
            checked={willSeal(key)}
            onChange={event => edit(key, { ...text, seal: event.currentTarget.checked })}
          />{' '}
          Seal <code>{key}</code>
        </label>
      ))}
      <p class="quiet">Central stores sealed values encrypted, and processes receive them decrypted.</p>
      {open.length > 0 && (
        <p class="note warn">Viewers can read these possible secrets: {namesText(open)}.</p>
      )}
      {exposed.length > 0 && (
        <p class="note warn">
          Earlier versions still have the plain value of {namesText(exposed)}. Replace a secret that others
          may have read.
        </p>
      )}
    </div>
  )
}
