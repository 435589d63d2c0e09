import { useLayoutEffect } from 'preact/hooks'
import { secretKeys } from '../../../core/manifest/detect-secrets.ts'
import type { Page } from '../../../core/contract/views.ts'
import { useStoredDraft } from '../../data/stored-drafts.ts'
import { useResource } from '../../data/resource.ts'
import { usePermissionBlocker } from '../../data/session.ts'
import { Field } from '../../parts/form.tsx'
import { pathHref, plural } from '../../parts/format-text.ts'
import { isSealedBy } from '../config/secrets.ts'
import { inContextOf, isTypedSecret, type TypedText, parseTypedText } from '../config/typed-value.ts'
import { ResourceForm } from './resource-form.tsx'
import { documentOf } from './documents.ts'
import { ONE_LINE_HINT, submitOnEnter } from '../config/editor/text-input.tsx'
import { syntaxOf } from '../config/editor/syntax.ts'
import { WhitespaceNotice } from '../config/whitespace.tsx'
import { type EntryHints, hintsOf } from '../config/entry-hints.ts'
import { useAll } from '../../app/list.ts'
import { type NamespaceSpec, schemaPathFor } from '../../../core/governance/vocabulary.ts'
import type { Schema } from '../../../core/manifest/json-schema.ts'
import { ChoiceSelect, TypeSelect } from '../config/value-field.tsx'

interface Row extends TypedText {
  readonly key: string
  /** Whether the value was discarded on page unload because it looked like a secret. */
  readonly isDropped?: boolean
}

interface Draft {
  readonly path: string
  readonly rows: readonly Row[]
}

const EMPTY_ROW: Row = { key: '', type: 'auto', text: '' }
/** Longer text scrolls. */
const ROWS_MAX = 12

export function NewSet() {
  const [kept, keep] = useStoredDraft<Draft>('new/config')
  const draft = kept ?? { path: '', rows: [EMPTY_ROW] }
  // The path may not be typed yet, so any schema might seal any value.
  const maySeal = useResource<Page<unknown>>('/schemas?limit=1').data?.items.length !== 0
  const change = (part: Partial<Draft>): void => {
    const next = { ...draft, ...part }
    const rows = next.rows.map(row =>
      hasSecret(row) || (maySeal && row.text !== '') ? { ...row, text: '', isDropped: true } : row,
    )
    keep(next, { ...next, rows })
  }
  // The first Schema may appear after a value was typed.
  useLayoutEffect(() => kept && change({}), [maySeal])
  const path = draft.path.trim()
  const { schema, isKnown } = useSchemaOfNewSet(path)
  const isRequired = ({ key }: Row): boolean => schema !== undefined && isSealedBy(schema, key.trim())
  const all = draft.rows.map(row => inContextOf(row.key.trim(), row, isRequired(row)))
  const rows = all.filter(({ key, text }) => key !== '' || text !== '')
  const entries = rows.flatMap(row => {
    const read = parseTypedText(row)
    return 'problem' in read || row.key.trim() === '' ? [] : [[row.key.trim(), read.value] as const]
  })
  const values = Object.fromEntries(entries)
  const likely = secretKeys(values)
  const willSeal = (row: Row): boolean => isRequired(row) || (row.seal ?? likely.includes(row.key.trim()))
  const sealed = rows.filter(willSeal).map(({ key }) => key.trim())
  const denied = usePermissionBlocker(`configset${path.startsWith('/') ? path : '/'}`)
  return (
    <ResourceForm
      document={documentOf('ConfigSet', { path }, { entries: values })}
      sealed={sealed.length > 0 || !isKnown ? sealed : undefined}
      href={pathHref(path)}
      apiPath={`/config${path.split('/').map(encodeURIComponent).join('/')}/?limit=1`}
      denied={denied}
      missingInput={/^(\/[^/]+)+$/.test(path) ? problemIn(rows) : 'enter a path such as /shop/web'}
      effect={`This creates ${path} with ${plural(entries.length, 'key')}.`}
      done={() => keep(undefined)}
    >
      <Field label="Path" hint="Example: /shop/web" value={draft.path} set={text => change({ path: text })} />
      <fieldset>
        <legend>Values</legend>
        <small>{ONE_LINE_HINT}</small>
        {all.map((row, at) => (
          <EntryRow
            key={at}
            row={row}
            number={at + 1}
            willSeal={willSeal(row)}
            mustSeal={isRequired(row)}
            hints={hintsOf(schema, row.key.trim())}
            edit={next => change({ rows: draft.rows.with(at, next) })}
            remove={() => change({ rows: draft.rows.toSpliced(at, 1) })}
          />
        ))}
        <div>
          <button type="button" onClick={() => change({ rows: [...draft.rows, EMPTY_ROW] })}>
            Add a key
          </button>
        </div>
      </fieldset>
    </ResourceForm>
  )
}

/** Central reports a schema only for a ConfigSet that exists. This one provides hints, and the review validates. */
function useSchemaOfNewSet(path: string): { readonly schema: Schema | undefined; readonly isKnown: boolean } {
  const namespaces = useAll<NamespaceSpec & { readonly path: string }>('/namespaces').data?.items
  const around = (namespaces ?? [])
    .filter(one => `${path}/`.startsWith(`${one.path}/`))
    .toSorted((a, b) => b.path.length - a.path.length)
  const inherited = around.slice(0, around.findIndex(({ inherit }) => inherit === false) + 1 || undefined)
  const at = schemaPathFor(
    inherited.map(spec => ({ path: spec.path, spec })),
    path,
  )
  const schema = useResource<{ readonly schema: Schema }>(at && `/schemas${at}`).data?.schema
  return { schema, isKnown: namespaces !== undefined && (at === undefined || schema !== undefined) }
}

function hasSecret(row: Row): boolean {
  return row.text !== '' && isTypedSecret(row.key, row)
}

function problemIn(rows: readonly Row[]): string | undefined {
  const keys = rows.map(({ key }) => key.trim())
  if (keys.includes('')) return 'every value needs a key'
  const twice = keys.find((key, at) => keys.indexOf(key) !== at)
  if (twice !== undefined) return `the key ${twice} appears twice`
  const dropped = rows.find(({ isDropped }) => isDropped)
  if (dropped !== undefined) return `the value of ${dropped.key} was not saved, so enter it again`
  for (const row of rows) {
    const read = parseTypedText(row)
    // JSON parser errors quote the text, which may be a secret.
    if ('problem' in read)
      return `the value of ${row.key} is invalid (${row.type === 'JSON' ? 'expected JSON' : read.problem})`
  }
  return undefined
}

interface EntryRowProps {
  readonly row: Row
  readonly number: number
  readonly willSeal: boolean
  /** Whether the Schema seals the key. */
  readonly mustSeal: boolean
  readonly hints: EntryHints
  readonly edit: (row: Row) => void
  readonly remove: () => void
}

function EntryRow({
  row,
  number,
  willSeal,
  mustSeal,
  hints: { description, choices },
  edit,
  remove,
}: EntryRowProps) {
  const isMasked = willSeal || hasSecret(row)
  const isOneLine = row.type !== 'JSON' && syntaxOf(row.key) === undefined && !row.text.includes('\n')
  return (
    <div class="form-entry">
      <input
        aria-label={`Key ${number}`}
        placeholder="key"
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        value={row.key}
        onInput={event => edit({ ...row, key: event.currentTarget.value })}
      />
      {choices !== undefined && !isMasked ? (
        <ChoiceSelect
          label={`Value ${number}`}
          text={row}
          choices={choices}
          edit={text => edit({ ...row, ...text, isDropped: false })}
        />
      ) : (
        <>
          <textarea
            aria-label={`Value ${number}`}
            placeholder={row.isDropped === true ? 'not saved: enter it again' : 'value'}
            class={isMasked ? 'covered' : undefined}
            autocomplete="off"
            spellcheck={false}
            autocapitalize="off"
            onKeyDown={event =>
              isOneLine && submitOnEnter(event, () => event.currentTarget.form?.requestSubmit())
            }
            rows={Math.min(ROWS_MAX, row.text.split('\n').length)}
            value={row.text}
            onInput={event => edit({ ...row, text: event.currentTarget.value, isDropped: false })}
          />
          <TypeSelect of={`value ${number}`} text={row} choose={type => edit({ ...row, type })} />
        </>
      )}
      <button type="button" aria-label={`Remove key ${number}`} onClick={remove}>
        Remove
      </button>
      <label>
        <input
          type="checkbox"
          aria-label={`Seal value ${number}`}
          checked={willSeal}
          disabled={mustSeal}
          onChange={event => edit({ ...row, seal: event.currentTarget.checked })}
        />{' '}
        Seal{mustSeal && ', as the Schema requires'}
      </label>
      {description !== undefined && <small>{description}</small>}
      <WhitespaceNotice name={row.key} text={row} trim={text => edit({ ...row, text })} />
    </div>
  )
}
