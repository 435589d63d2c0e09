import type { ComponentChildren } from 'preact'
import { useStoredDraft } from '../../data/stored-drafts.ts'
import { useUnsavedInput } from '../../data/unsaved-input.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { type Declared, fieldChanges } from './documents.ts'

/** A group or policy as central declared it at one time. */
export interface Base {
  readonly document: Declared
  readonly specDigest: string | undefined
}

export interface Edit<Fields> {
  /** The declaration that the edit started from. */
  readonly base: Base
  /** The fields that the user has touched. */
  readonly changed: Partial<Fields>
  readonly change: (part: Partial<Fields>) => void
  readonly discard: () => void
  /** A notice, if another user has changed the resource since. */
  readonly conflict: ComponentChildren
}

/**
 * Holds an unsent edit. It survives navigation, but never reaches browser storage, because options may be secret.
 * @param fieldsOf returns a document's values by field. Without it, the edit replaces the whole document.
 */
export function useEdit<Fields>(
  name: string,
  current: Base,
  fieldsOf?: (document: Declared) => object,
): Edit<Fields> {
  const [draft, keep] = useStoredDraft<Pick<Edit<Fields>, 'base' | 'changed'>>(`edit/${name}`)
  const { base, changed } = draft ?? { base: current, changed: {} }
  useUnsavedInput(draft !== undefined)
  const discard = (): void => keep(undefined)
  const theirs = fieldChanges(base.document, current.document)
  const textIn = ({ document }: Base, field: string): string =>
    JSON.stringify(Reflect.get(fieldsOf?.(document) ?? {}, field))
  const overwritten =
    fieldsOf === undefined
      ? theirs.map(({ key }) => key)
      : Object.keys(changed).filter(field => textIn(base, field) !== textIn(current, field))
  const conflict = base.specDigest !== current.specDigest && (
    <section class="note warn" aria-label="Concurrent change" aria-live="polite">
      <p>This {base.document.kind.toLowerCase()} changed while you were editing it:</p>
      <EntryChanges changes={theirs} />
      {overwritten.length > 0 && (
        <p>
          <strong>
            Your edit overwrites their change of <code>{overwritten.join(', ')}</code>.
          </strong>{' '}
          To keep their change, repeat it in your edit.
        </p>
      )}
      <p>If you continue, the review compares your edit with the new version.</p>
      <div class="actions">
        <button type="button" onClick={() => keep({ base: current, changed })}>
          {overwritten.length > 0 ? 'Continue and overwrite' : 'Continue my edit'}
        </button>
        <button type="button" onClick={discard}>
          Discard my edit
        </button>
      </div>
    </section>
  )
  return {
    base,
    changed,
    discard,
    conflict,
    change: part => keep({ base, changed: { ...changed, ...part } }),
  }
}
