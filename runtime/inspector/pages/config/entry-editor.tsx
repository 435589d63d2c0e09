import { type Flag, FLAG_KEY } from '../../../core/manifest/flags/flag.ts'
import { useMemo, useState } from 'preact/hooks'
import { session } from '../../data/session.ts'
import { useStore } from '../../data/store.ts'
import { useUnsavedInput } from '../../data/unsaved-input.ts'
import { Value } from '../../parts/redacted.tsx'
import { Options } from '../../parts/inputs.tsx'
import { Panel, useAttempt } from '../../parts/panel.tsx'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { getJson } from '../../data/api.ts'
import { byName, keyHref, namesText, plural, valueText } from '../../parts/format-text.ts'
import type { SetPage } from './set-page.ts'
import { DiscardedEdits } from './discarded-edits.tsx'
import { type Edits, effectiveEdits, initialText } from './edits.ts'
import { Review } from './review.tsx'
import { type IsSecret, secretsOf, useSchema } from './secrets.ts'
import { BaseVersionChoice, useBaseVersion } from './base-version.tsx'
import { isTypedSecret, parseTypedText, type TypedText, typedTextOf } from './typed-value.ts'
import { useCanEdit, useEdits } from './use-edits.ts'
import { FlagCard, shownFlag } from './flag-card.tsx'
import { flagStatus } from '../../../core/contract/flag-status.ts'
import { type EntryHints, hintsOf, namedKeys } from './entry-hints.ts'
import { TurnOffFlag } from './turn-off-flag.tsx'
import { turnedOff } from './turned-off.ts'
import { requestedReview } from './unsent-bar.tsx'
import { ValueField } from './value-field.tsx'

/** More rows would make typing slow. The filter finds the others. */
const ROWS_MAX = 1_000

/** Edits several keys together. Nothing is sent before the user has reviewed the impact. */
export function EntryEditor({ set: declared }: { readonly set: SetPage }) {
  const start = useBaseVersion(declared)
  const { set } = start
  const found = useSchema(set)
  const schema = found.data?.schema
  const isSecret = secretsOf(set, found)
  const known = useMemo(() => new Set(set.items.map(({ key }) => key)), [set.items])
  const editing = useEdits(start, isSecret)
  const { edits, edit } = editing
  const added = Object.keys(edits).filter(key => !known.has(key))
  const { shown, filter } = useShownItems(set, edits)
  const rows = [...shown, ...added.map(key => ({ key, value: undefined }))]
  const canEdit = useCanEdit()
  const isReader = useStore(session)?.role === 'viewer'
  const edited = new Set(declared.edited?.map(({ key }) => key))
  const made = effectiveEdits(edits, set.items)
  const hasReview = Object.keys(made).length > 0
  const approvals = set.rules?.approvals ?? 0
  useUnsavedInput(hasReview)
  return (
    <Panel title="Values" aside={isReader && <span class="quiet">Your API key is read-only.</span>}>
      {editing.dropped.length > 0 && (
        <p class="note warn" role="status">
          Your edit of {namesText(editing.dropped)} was discarded when the page reloaded. The inspector never
          saves possible secrets in browser storage.{' '}
          {Object.keys(edits).length === 0 && (
            <button type="button" onClick={editing.forget}>
              Dismiss
            </button>
          )}
        </p>
      )}
      {declared.edited && <ManifestDifference edited={declared.edited} />}
      <BaseVersionChoice start={start} declared={declared.version} />
      {filter}
      <ul class="entries">
        {rows.map(({ key, value }) => (
          <Entry
            key={key}
            path={set.path}
            version={start.version}
            name={key}
            value={value}
            text={Object.hasOwn(edits, key) ? edits[key] : undefined}
            isEdited={edited.has(key)}
            isUnsent={editing.unsent.includes(key)}
            hints={hintsOf(schema, key)}
            canEdit={canEdit}
            canBeUrgent={canEdit && approvals === 0}
            review={() => requestedReview.set(hasReview ? set.path : undefined)}
            isSecret={isSecret}
            edit={edit}
            discard={() => editing.discard([key])}
          />
        ))}
      </ul>
      {set.next !== null && <p class="note warn">Only the first {set.items.length} keys are loaded.</p>}
      {canEdit && <DiscardedEdits editing={editing} />}
      {canEdit && (
        <NewKey
          isTaken={key => known.has(key) || added.includes(key)}
          suggested={namedKeys(schema)}
          open={key => edit(key, edits[key] ?? initialText(set.items.find(one => one.key === key)?.value))}
        />
      )}
      {hasReview && (
        <Review start={start} edits={made} editing={editing} isSecret={isSecret} approvals={approvals} />
      )}
    </Panel>
  )
}

/** Returns the rows to show, and the filter of a large ConfigSet. An edited key is always shown. */
function useShownItems({ items }: SetPage, edits: Edits) {
  const [text, setText] = useState('')
  const sorted = useMemo(() => items.toSorted((a, b) => byName(a.key, b.key)), [items])
  if (items.length <= ROWS_MAX) return { shown: sorted, filter: null }
  const wanted = text.trim().toLowerCase()
  const first = new Set(sorted.filter(({ key }) => key.toLowerCase().includes(wanted)).slice(0, ROWS_MAX))
  const shown = sorted.filter(one => first.has(one) || Object.hasOwn(edits, one.key))
  const filter = (
    <p class="fields">
      <label>
        Find a key <input type="search" value={text} onInput={event => setText(event.currentTarget.value)} />
      </label>
      <span class="quiet" role="status">
        Showing {shown.length} of {items.length} keys.
      </span>
    </p>
  )
  return { shown, filter }
}

/** A removed key has no row, so this note names it. */
function ManifestDifference({ edited }: Required<Pick<SetPage, 'edited'>>) {
  const removed = edited.filter(({ op }) => op === 'removed').map(({ key }) => key)
  return (
    <p class="quiet">
      This ConfigSet differs from its last manifest in {plural(edited.length, 'key')}.{' '}
      {removed.length > 0 && `Removed: ${namesText(removed)}. `}
      An apply keeps each edit until the manifest changes that key.
    </p>
  )
}

function EntryName({ name, text, isEdited, isUnsent, hints: { description } }: EntryProps) {
  return (
    <span class="entry-name">
      <code>{name}</code>{' '}
      {isEdited && (
        <span class="tag" title="Differs from the last manifest">
          edited
        </span>
      )}
      {isUnsent && <span class="tag unsent">{text === null ? 'unsent removal' : 'unsent'}</span>}
      {description !== undefined && <small class="quiet">{description}</small>}
    </span>
  )
}

interface EntryProps {
  readonly path: string
  readonly version: number
  readonly name: string
  readonly value: unknown
  readonly text: TypedText | null | undefined
  /** Whether the declared value differs from the last manifest. */
  readonly isEdited: boolean
  readonly isUnsent: boolean
  readonly hints: EntryHints
  readonly canEdit: boolean
  readonly canBeUrgent: boolean
  readonly review: () => void
  readonly isSecret: IsSecret
  readonly edit: (key: string, text: TypedText | null | undefined) => void
  readonly discard: () => void
}

/** A flag has controls, unless the user asked to edit its JSON. */
function Entry(props: EntryProps) {
  const { path, name, value, text, isUnsent, canEdit, canBeUrgent, edit } = props
  const [isJsonOpen, setJsonOpen] = useState(false)
  const flag = isJsonOpen && text !== undefined ? undefined : shownFlag(name, value, text)
  if (flag === undefined) {
    const editJson: EntryProps['edit'] = (key, next) => {
      setJsonOpen(next !== undefined)
      edit(key, next)
    }
    return <PlainEntry {...props} edit={editJson} />
  }
  const change = (next: Flag): void => {
    const entry = { [FLAG_KEY]: next }
    setJsonOpen(false)
    edit(name, JSON.stringify(entry) === JSON.stringify(value) ? undefined : typedTextOf(entry))
  }
  const openJson = (): void => {
    setJsonOpen(true)
    edit(name, text ?? typedTextOf(value))
  }
  return (
    <li>
      <EntryName {...props} />
      <FlagCard {...{ name, flag, isUnsent }} change={canEdit ? change : undefined}>
        {canBeUrgent && turnedOff(value) !== undefined && (
          <TurnOffFlag path={path} name={name} isHidden={flagStatus(value).status === 'off'} />
        )}
      </FlagCard>
      <EntryActions {...props} open={openJson} />
    </li>
  )
}

function EntryActions({
  path,
  name,
  text,
  canEdit,
  edit,
  discard,
  open,
}: EntryProps & { readonly open: () => void }) {
  return (
    <span class="entry-actions">
      <a href={keyHref(path, name)} aria-label={`History of ${name}`}>
        History
      </a>
      {canEdit && (
        <>
          <button type="button" onClick={open} aria-label={`Edit ${name}`}>
            Edit
          </button>
          {text === undefined ? (
            <button type="button" onClick={() => edit(name, null)} aria-label={`Remove ${name}`}>
              Remove
            </button>
          ) : (
            <button type="button" onClick={discard} aria-label={`Discard the edit of ${name}`}>
              Discard
            </button>
          )}
        </>
      )}
    </span>
  )
}

function PlainEntry(props: EntryProps) {
  const { path, version, name, value, text, hints, isSecret, edit, review, discard } = props
  if (text === undefined || text === null)
    return (
      <li class={text === null ? 'removed' : undefined}>
        <EntryName {...props} />
        {isSealed(value) ? (
          // New ciphertext is a new secret, so the key discards the revealed value.
          <SealedEntry key={value.$sealed} path={path} name={name} version={version} />
        ) : (
          <span class="typed-value">
            <Value name={name} value={value} lengthMax={1_000} />
            <small class="quiet">{typedTextOf(value).type}</small>
          </span>
        )}
        {text === undefined && <EntryActions {...props} open={() => edit(name, initialText(value))} />}
        {text === null && (
          <button type="button" onClick={() => edit(name, undefined)}>
            Keep
          </button>
        )}
      </li>
    )
  const read = parseTypedText(text)
  // A change request has only the ciphertext.
  if ('value' in read && isSealed(read.value))
    return (
      <li>
        <EntryName {...props} />
        <code class="value">sealed</code>
        <EntryActions {...props} open={() => edit(name, initialText(read.value))} />
      </li>
    )
  return (
    <li>
      <EntryName {...props} />
      <ValueField
        name={name}
        text={text}
        isSecret={isSecret(name) || isLikelySecret(name, value) || isTypedSecret(name, text)}
        choices={hints.choices}
        edit={next => edit(name, next)}
        submit={review}
      />
      <button type="button" onClick={discard} aria-label={`Discard the edit of ${name}`}>
        Discard
      </button>
    </li>
  )
}

interface NewKeyProps {
  readonly isTaken: (key: string) => boolean
  readonly suggested: readonly string[]
  /** Opens the field of a new or existing key. */
  readonly open: (key: string) => void
}

function NewKey({ isTaken, suggested, open }: NewKeyProps) {
  const [existing, setExisting] = useState<string>()
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const form = event.currentTarget as HTMLFormElement
    const key = String(new FormData(form).get('key')).trim()
    if (key === '') return
    setExisting(isTaken(key) ? key : undefined)
    open(key)
    form.reset()
  }
  return (
    <form class="fields" onSubmit={submit}>
      <label>
        New key <input name="key" list="schema-keys" autocapitalize="off" />
      </label>
      <datalist id="schema-keys">
        <Options of={suggested.filter(key => !isTaken(key))} />
      </datalist>
      <button type="submit">Add</button>
      {existing !== undefined && isTaken(existing) && (
        <span role="status">{existing} already exists. Edit its value above.</span>
      )}
    </form>
  )
}

interface SealedEntryProps {
  readonly path: string
  readonly name: string
  readonly version: number
}

/**
 * A sealed value that an authorized user can reveal. Each reveal is audited. The plaintext is discarded when the page
 * closes or the value changes.
 */
function SealedEntry({ path, name, version }: SealedEntryProps) {
  const [value, setValue] = useState<{ readonly value: unknown }>()
  const [notice, attempt] = useAttempt()
  const reveal = async (): Promise<void> => {
    setValue(await getJson(`/config${path}/${encodeURIComponent(name)}?reveal=true&version=${version}`))
  }
  if (value !== undefined)
    return (
      <span>
        <code class="value">{valueText(value.value, 1_000)}</code>{' '}
        <button type="button" onClick={() => setValue(undefined)} aria-label={`Hide ${name}`}>
          Hide
        </button>
      </span>
    )
  return (
    <span class="typed-value">
      <code class="value">sealed</code>{' '}
      <button type="button" onClick={() => attempt(reveal)} aria-label={`Reveal ${name}`}>
        Reveal
      </button>
      {notice}
    </span>
  )
}
