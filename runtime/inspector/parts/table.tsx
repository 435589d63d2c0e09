import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { currentRoute, go, useRoute, withQuery } from '../app/route.ts'
import { displayName } from '../../core/contract/display-name.ts'
import { StateFilter } from './state-filter.tsx'
import { plural } from './words.ts'

export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => ComponentChildren
  /** Numbers stand under one another. */
  readonly isNumber?: boolean
}

export interface TableProps<Row> {
  readonly caption: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  readonly keyOf: (row: Row) => string
  /** What is said when there are none. */
  readonly empty: ComponentChildren
}

/** On a narrow screen each row becomes a card: the titles then stand before the cells. */
export function Table<Row>({ caption, columns, rows, keyOf, empty }: TableProps<Row>) {
  if (rows.length === 0) return <p class="quiet">{empty}</p>
  return (
    <div class="scrolling" tabIndex={0} role="group" aria-label={caption}>
      <table>
        <caption class="unseen">{caption}</caption>
        <thead>
          <tr>
            {columns.map(({ title, isNumber }) => (
              <th key={title} scope="col" class={isNumber === true ? 'number' : undefined}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(row => (
            <tr key={keyOf(row)}>
              {columns.map(({ title, cell, isNumber }) => (
                <td key={title} data-title={title} class={isNumber === true ? 'number' : undefined}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

/** Rows drawn at once: with many more, a key press would be seen late. */
const PAGE_ROWS = 50
/** So few rows are read faster than they are searched. */
const FEW_ROWS = 10

interface LongTableProps<Row> extends TableProps<Row> {
  /** All that a row is found by. */
  readonly wordsOf: (row: Row) => string
  /** The states that a row is in: the list is narrowed to one of them by a click, and by `?state=`. */
  readonly statesOf?: (row: Row) => readonly string[]
  /** Whether these are all rows there are; otherwise the others are on their way, or too many. */
  readonly isAll: boolean
  /** What its parameters in the address begin with, where a page has several such tables. */
  readonly prefix?: string
  /** Rows of one page, where others wait below the table. */
  readonly pageRows?: number
  /** Shows the rows as a whole, above the first ones of the table, while nothing is looked for. */
  readonly whole?: ComponentChildren
}

/** A table of any length: each row is found by its state and by parts of its words, and all are there, page by page. */
export function LongTable<Row>(props: LongTableProps<Row>) {
  const { rows, statesOf, prefix = '', empty, whole } = props
  const state = useRoute().query.get(`${prefix}state`)
  const inState = useMemo(
    () =>
      state === null || statesOf === undefined ? rows : rows.filter(row => statesOf(row).includes(state)),
    [rows, state, statesOf],
  )
  if (statesOf === undefined) return <PagedTable {...props} />
  const none = `No rows in state “${displayName(state ?? '')}”${props.isAll ? '' : ' have loaded so far'}.`
  return (
    <>
      <StateFilter {...{ rows, statesOf, prefix }} />
      <PagedTable
        {...props}
        rows={inState}
        empty={state === null ? empty : none}
        whole={state === null ? whole : undefined}
      />
    </>
  )
}

function PagedTable<Row>(props: LongTableProps<Row>) {
  const { rows, wordsOf, statesOf, isAll, prefix = '', pageRows = PAGE_ROWS, whole, empty, caption } = props
  const route = useRoute()
  const [text, setText] = useAddressText(`${prefix}find`, { [`${prefix}page`]: null })
  const words = useMemo(() => rows.map(row => searchText(row, props)), [rows, wordsOf, statesOf])
  const wanted = text.toLowerCase().split(/\s+/)
  const found = text === '' ? rows : rows.filter((_, at) => wanted.every(part => words[at]?.includes(part)))
  const pages = Math.max(1, Math.ceil(found.length / pageRows))
  // The page in the address is one of what was found before, until the text is there too.
  const isInAddress = text === (route.query.get(`${prefix}find`) ?? '')
  const wantedPage = isInAddress ? Math.trunc(Number(route.query.get(`${prefix}page`))) : 1
  const page = Math.min(pages, Math.max(1, wantedPage || 1))
  const total = `${isAll ? '' : 'the first '}${rows.length.toLocaleString()}`
  const first = (page - 1) * pageRows
  const last = Math.min(found.length, first + pageRows)
  const shown = `${(first + 1).toLocaleString()} to ${last.toLocaleString()}`
  // A large picture of what is not looked at would hold up each key press.
  const isWhole = text === '' && page === 1
  const shownWhole = useRef(whole)
  if (isWhole) shownWhole.current = whole
  const turning = pages > 1 && (
    <span class="turning">
      <PageLink to={page - 1} {...{ pages, prefix }}>
        Previous
      </PageLink>
      <PageLink to={page + 1} {...{ pages, prefix }}>
        Next
      </PageLink>
    </span>
  )
  return (
    <>
      {(rows.length > FEW_ROWS || text !== '') && (
        <p class="fields">
          <label>
            Filter{' '}
            <input
              type="search"
              aria-label={`Filter: ${caption}`}
              value={text}
              placeholder="keywords"
              onInput={event => setText(event.currentTarget.value)}
            />
          </label>
          <span class="quiet" role="status">
            {text !== '' && `${plural(found.length, 'match', 'matches')} in ${total}`}
            {text === '' && `${pages === 1 ? '' : `${shown} of `}${total}`}
            {text !== '' && pages > 1 && `: ${shown}`}
          </span>
          {turning}
        </p>
      )}
      {whole !== undefined && <div hidden={!isWhole && 'until-found'}>{shownWhole.current}</div>}
      <Table
        {...props}
        rows={found.slice(first, last)}
        empty={rows.length === 0 ? empty : `No rows match “${text}”.`}
      />
      {pages > 1 && <p class="fields">{turning}</p>}
    </>
  )
}

/** A row also matches the displayed names of its states. */
function searchText<Row>(row: Row, { wordsOf, statesOf }: LongTableProps<Row>): string {
  return [wordsOf(row), ...(statesOf?.(row) ?? []).map(displayName)].join(' ').toLowerCase()
}

interface PageLinkProps {
  readonly to: number
  readonly pages: number
  readonly prefix: string
  readonly children: string
}

function PageLink({ to, pages, prefix, children }: PageLinkProps) {
  const route = useRoute()
  if (to < 1 || to > pages) return <span class="quiet">{children}</span>
  return <a href={withQuery(route, { [`${prefix}page`]: to === 1 ? null : String(to) })}>{children}</a>
}

/** Browsers refuse a page that changes its address with each key press. */
const WRITTEN_AFTER_MS = 300

/**
 * A text that somebody types, kept in the address, so that going back and links find it again. `others`: parameters
 * that change with it.
 */
export function useAddressText(
  name: string,
  others: Readonly<Record<string, string | null>>,
): readonly [string, (text: string) => void] {
  const inAddress = useRoute().query.get(name) ?? ''
  const [text, setText] = useState(inAddress)
  const timer = useRef<number | undefined>(undefined)
  // At once, before the next key press: it would be lost.
  useLayoutEffect(() => setText(inAddress), [inAddress])
  useEffect(() => () => window.clearTimeout(timer.current), [])
  const change = (next: string): void => {
    setText(next)
    window.clearTimeout(timer.current)
    timer.current = window.setTimeout(
      () => go(withQuery(currentRoute(), { ...others, [name]: next }), { replace: true }),
      WRITTEN_AFTER_MS,
    )
  }
  return [text, change]
}
