import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { currentRoute, navigate, useRoute, withQuery } from '../app/route.ts'
import { displayName } from '../../core/contract/display-name.ts'
import { plural } from './format-text.ts'
import type { Resource } from '../data/resource.ts'
import type { Page } from '../../core/contract/views.ts'
import { Loaded } from './panel.tsx'
import { KeywordFilter } from './inputs.tsx'
import { Shape, type Tone, toneOf } from './status.tsx'

export interface Column<Row> {
  readonly title: string
  readonly cell: (row: Row) => ComponentChildren
  /** Aligns the column as numbers. */
  readonly isNumber?: boolean
}

export interface TableProps<Row> {
  readonly caption: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  readonly keyOf: (row: Row) => string
  /** Shown if there are no rows. */
  readonly empty: ComponentChildren
}

interface StateFilterProps<Row> {
  readonly rows: readonly Row[]
  readonly statesOf: (row: Row) => readonly string[]
  /** Prefix of its URL parameters. */
  readonly prefix: string
}

const TONES_BY_SEVERITY: readonly Tone[] = ['bad', 'waits', 'warn', 'busy', 'good', 'quiet']

/** On a narrow screen, each row becomes a card with the column titles before the cells. */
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

/** Rows rendered at once. Many more would delay keyboard input. */
const PAGE_ROWS = 50
/** A table with this few rows needs no filter. */
const FEW_ROWS = 10

interface LongTableProps<Row> extends TableProps<Row> {
  /** The searchable text of a row. */
  readonly searchTextOf: (row: Row) => string
  /** A row's states. A click or `?state=` filters the list by one of them. */
  readonly statesOf?: (row: Row) => readonly string[]
  /** Whether the rows are complete. Otherwise the rest are loading or exceed the limit. */
  readonly isAll: boolean
  /** Prefix of its URL parameters, for a page with several tables. */
  readonly prefix?: string
  /** Rows per page, for a table with other content below it. */
  readonly pageRows?: number
  /** An overview of all rows. Shown above the first page if no filter is set. */
  readonly whole?: ComponentChildren
}

/** A paginated table of any length, with filters for state and text. */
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

/** A `LongTable` of a list from central. */
export function ListTable<Row>({
  of,
  ...table
}: Omit<LongTableProps<Row>, 'rows' | 'isAll'> & { readonly of: Resource<Page<Row>> }) {
  return (
    <Loaded of={of}>
      {({ items, next }) => <LongTable {...table} rows={items} isAll={next === null} />}
    </Loaded>
  )
}

function PagedTable<Row>(props: LongTableProps<Row>) {
  const {
    rows,
    searchTextOf,
    statesOf,
    isAll,
    prefix = '',
    pageRows = PAGE_ROWS,
    whole,
    empty,
    caption,
  } = props
  const route = useRoute()
  const [text, setText] = useUrlText(`${prefix}find`, { [`${prefix}page`]: null })
  const words = useMemo(() => rows.map(row => searchText(row, props)), [rows, searchTextOf, statesOf])
  const wanted = text.toLowerCase().split(/\s+/)
  const found = text === '' ? rows : rows.filter((_, at) => wanted.every(part => words[at]?.includes(part)))
  const pages = Math.max(1, Math.ceil(found.length / pageRows))
  // The URL's page number belongs to the previous filter until the URL has the new text.
  const isInUrl = text === (route.query.get(`${prefix}find`) ?? '')
  const wantedPage = isInUrl ? Math.trunc(Number(route.query.get(`${prefix}page`))) : 1
  const page = Math.min(pages, Math.max(1, wantedPage || 1))
  const total = `${isAll ? '' : 'the first '}${rows.length.toLocaleString()}`
  const first = (page - 1) * pageRows
  const last = Math.min(found.length, first + pageRows)
  const shown = `${(first + 1).toLocaleString()} to ${last.toLocaleString()}`
  // Do not re-render a hidden overview, because a large one would delay each key press.
  const isWhole = text === '' && page === 1
  const shownWhole = useRef(whole)
  if (isWhole) shownWhole.current = whole
  const pagination = pages > 1 && (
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
      {(rows.length > FEW_ROWS || text !== '' || (!isAll && rows.length > 0)) && (
        <p class="fields">
          <KeywordFilter of={caption} text={text} setText={setText} />
          <span class="quiet" role="status">
            {text !== '' && `${plural(found.length, 'match', 'matches')} in ${total}`}
            {text === '' && `${pages === 1 ? '' : `${shown} of `}${total}`}
            {text !== '' && pages > 1 && `: ${shown}`}
          </span>
          {pagination}
        </p>
      )}
      {whole !== undefined && <div hidden={!isWhole && 'until-found'}>{shownWhole.current}</div>}
      <Table
        {...props}
        rows={found.slice(first, last)}
        empty={rows.length === 0 ? empty : `No rows match “${text}”.`}
      />
      {pages > 1 && <p class="fields">{pagination}</p>}
    </>
  )
}

/** A row also matches the displayed names of its states. */
function searchText<Row>(row: Row, { searchTextOf, statesOf }: LongTableProps<Row>): string {
  return [searchTextOf(row), ...(statesOf?.(row) ?? []).map(displayName)].join(' ').toLowerCase()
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

/** Browsers throttle a page that changes its URL on every key press. */
const URL_DEBOUNCE_MS = 300

/**
 * Text input that is stored in the URL, so that history navigation and links restore it. `others` are parameters that
 * change with it.
 */
export function useUrlText(
  name: string,
  others: Readonly<Record<string, string | null>>,
): readonly [string, (text: string) => void] {
  const inUrl = useRoute().query.get(name) ?? ''
  const [text, setText] = useState(inUrl)
  const timer = useRef<number | undefined>(undefined)
  // Sync before the next key press, which would otherwise be lost.
  useLayoutEffect(() => setText(inUrl), [inUrl])
  useEffect(() => () => window.clearTimeout(timer.current), [])
  const change = (next: string): void => {
    setText(next)
    window.clearTimeout(timer.current)
    timer.current = window.setTimeout(
      () => navigate(withQuery(currentRoute(), { ...others, [name]: next }), { replace: true }),
      URL_DEBOUNCE_MS,
    )
  }
  return [text, change]
}

/** Shows the row count per state. Each count links to a list of only those rows. */
function StateFilter<Row>({ rows, statesOf, prefix }: StateFilterProps<Row>) {
  const route = useRoute()
  const chosen = route.query.get(`${prefix}state`)
  const counts = useMemo(() => {
    // The selected state stays visible even if it has no rows.
    const found = new Map<string, number>(chosen === null ? [] : [[chosen, 0]])
    for (const row of rows) for (const state of statesOf(row)) found.set(state, (found.get(state) ?? 0) + 1)
    const rank = (state: string): number => TONES_BY_SEVERITY.indexOf(toneOf(state))
    return [...found].sort(([one], [other]) => rank(one) - rank(other) || one.localeCompare(other))
  }, [rows, statesOf, chosen])
  if (counts.length === 0) return null
  const hrefOf = (state: string | null): string =>
    withQuery(route, { [`${prefix}state`]: state, [`${prefix}page`]: null })
  return (
    <div class="state-filter" role="group" aria-label="Filter by state">
      <a href={hrefOf(null)} aria-current={chosen === null || undefined}>
        all <b>{rows.length.toLocaleString()}</b>
      </a>
      {counts.map(([state, count]) => (
        <a key={state} href={hrefOf(state)} aria-current={chosen === state || undefined}>
          <Shape tone={toneOf(state)} />
          {displayName(state)} <b>{count.toLocaleString()}</b>
        </a>
      ))}
    </div>
  )
}
