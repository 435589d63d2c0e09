import { useEffect, useRef, useState } from 'preact/hooks'
import { INSPECTOR_SECTIONS } from '../../core/contract/inspector-sections.ts'
import type { FoundKind, FoundView, SearchView } from '../../core/contract/overview-views.ts'
import { getJson, Problem, problemOf } from '../data/api.ts'
import { usePointInTime } from '../data/point-in-time.ts'
import { Status } from '../parts/status.tsx'
import { addressHref, deploymentHref, offerHref, pathHref } from '../parts/format-text.ts'
import { withPointInTime, navigate } from './route.ts'

/** Debounce delay for search requests. */
const DEBOUNCE_MS = 150
/** Results per kind: initially, and after "Show more". */
const [FEW, MANY] = [4, 100]

const KINDS: Readonly<Record<FoundKind, readonly [word: string, href: (found: FoundView) => string]>> = {
  group: ['group', ({ name }) => `/groups/${encodeURIComponent(name)}`],
  node: ['node', ({ name }) => `/nodes/${encodeURIComponent(name)}`],
  configset: ['ConfigSet', ({ name }) => pathHref(name)],
  key: ['key', ({ path = '', name }) => `${pathHref(path)}?key=${encodeURIComponent(name)}`],
  deployment: ['deployment', ({ name }) => deploymentHref(name)],
  offer: ['offer', ({ name }) => offerHref(name)],
  policy: ['policy', ({ name }) => `/policies/${encodeURIComponent(name)}`],
  source: ['source', ({ name }) => `/sources/${encodeURIComponent(name)}`],
  team: ['team', ({ name }) => `/keys?find=${encodeURIComponent(name)}`],
  person: ['user', ({ name }) => `/audit?actor=${encodeURIComponent(name)}`],
  request: ['request', ({ name }) => `/requests/${name}`],
  job: ['job', ({ name }) => `/jobs/${name}`],
}

interface SearchResult {
  readonly text: string
  readonly found: SearchView | Problem
}

function useSearchResult(text: string, limit: number): SearchResult | undefined {
  const [answer, setAnswer] = useState<SearchResult>()
  const path = usePointInTime().pathAt(
    `/search?${new URLSearchParams({ search: text, limit: String(limit) })}`,
  )
  useEffect(() => {
    if (text === '') return setAnswer(undefined)
    const superseded = new AbortController()
    const fetchResults = async (): Promise<void> => {
      const found = await getJson<SearchView>(path, superseded.signal).catch(problemOf)
      if (!superseded.signal.aborted) setAnswer({ text, found })
    }
    const timer = window.setTimeout(() => void fetchResults(), DEBOUNCE_MS)
    return () => {
      window.clearTimeout(timer)
      superseded.abort()
    }
  }, [path])
  return answer
}

/**
 * Searches the pages, and everything that the user may read. Enter opens the first result, and the arrow keys move
 * through the others.
 */
export function Search() {
  const [typed, setTyped] = useState('')
  const [limit, setLimit] = useState(FEW)
  // The user may press Enter before the response arrives.
  const [isEntered, setEntered] = useState(false)
  const field = useRef<HTMLInputElement>(null)
  const text = typed.trim()
  const answer = useSearchResult(text, limit)
  const type = (next: string): void => {
    setTyped(next)
    setLimit(FEW)
    setEntered(false)
  }
  useEffect(() => {
    const [first] = isEntered && answer?.text === text ? rowsOf(answer) : []
    if (first === undefined) return
    type('')
    field.current?.blur()
    navigate(withPointInTime(first.href))
  }, [isEntered, answer])
  const press = (event: KeyboardEvent & { readonly currentTarget: HTMLElement }): void => {
    if (event.key === 'Enter' && event.target === field.current) setEntered(true)
    if (event.key === 'Escape') {
      type('')
      field.current?.focus()
    }
    if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return
    event.preventDefault()
    const stops = [...event.currentTarget.querySelectorAll<HTMLElement>('input, a, button')]
    stops[stops.indexOf(event.target as HTMLElement) + (event.key === 'ArrowDown' ? 1 : -1)]?.focus()
  }
  const showMore = (): void => {
    setLimit(MANY)
    field.current?.focus()
  }
  return (
    <search onKeyDown={press}>
      <input
        ref={field}
        id="search"
        type="search"
        aria-label="Search"
        placeholder="Search  /"
        autocomplete="off"
        maxLength={200}
        value={typed}
        onInput={event => type(event.currentTarget.value)}
      />
      <div aria-live="polite">
        {text !== '' && answer !== undefined && (
          <Results answer={answer} end={() => type('')} showMore={limit === FEW ? showMore : undefined} />
        )}
      </div>
    </search>
  )
}

interface Row extends Omit<FoundView, 'kind'> {
  readonly word: string
  readonly href: string
}

function rowsOf({ text, found }: SearchResult): readonly Row[] {
  if (found instanceof Problem) return []
  const rows = found.items.map(one => {
    const [word, hrefOf] = KINDS[one.kind]
    // Users do not recognize jobs and requests by ID, so the description comes first.
    const isId = one.kind === 'job' || one.kind === 'request'
    return { ...one, word, href: hrefOf(one), ...(isId && { name: one.detail ?? '', detail: one.name }) }
  })
  // Central does not search actors, so offer a direct link for text that looks like an address.
  const isAddress = rows.length === 0 && /^[a-z-]+\/\S+$/.test(text)
  if (isAddress) return [{ word: 'actor', name: text, href: addressHref(text), detail: 'Open this address' }]
  const wanted = text.toLowerCase()
  const pages = INSPECTOR_SECTIONS.filter(({ title }) => title.toLowerCase().includes(wanted)).map(
    ({ title, path }) => ({ word: 'page', name: title, href: path }),
  )
  // A page comes first only for its whole title, and never before a resource of that name.
  const isNamed = ({ name }: Row): boolean => name.toLowerCase() === wanted
  return pages.some(isNamed) && !rows.some(isNamed) ? [...pages, ...rows] : [...rows, ...pages]
}

interface ResultsProps {
  readonly answer: SearchResult
  readonly end: () => void
  readonly showMore: (() => void) | undefined
}

function Results({ answer, end, showMore }: ResultsProps) {
  const { text, found } = answer
  if (found instanceof Problem)
    return (
      <div class="found">
        <p class="bad">Search failed: {found.message}</p>
      </div>
    )
  const rows = rowsOf(answer)
  const more = Object.values(found.counts).reduce((sum, count) => sum + count, 0) - found.items.length
  return (
    // Safari does not focus a link on mouse down, so the list would close before the click.
    <div class="found" onMouseDown={event => event.preventDefault()}>
      {rows.every(({ word }) => word === 'actor') && (
        <p>
          No results for “{text}”.{' '}
          <span class="quiet">Search skips secrets and resources that you cannot access.</span>
        </p>
      )}
      <ul>
        {rows.map(({ word, name, href, path, state, detail }) => (
          <li key={`${word} ${href} ${name}`}>
            <a href={href} onClick={end}>
              <span class="quiet">{word}</span>{' '}
              <span>
                <strong>{name}</strong> {path !== undefined && `in ${path} `}
                {state !== undefined && <Status is={state} />}
                {detail !== undefined && <small class={word === 'key' ? 'value' : undefined}>{detail}</small>}
              </span>
            </a>
          </li>
        ))}
      </ul>
      {more > 0 && (
        <p class="quiet">
          {more.toLocaleString()} more. Add a word to narrow the search.{' '}
          {showMore && (
            <button type="button" onClick={showMore}>
              Show more
            </button>
          )}
        </p>
      )}
      {found.unseen.length > 0 && <p class="quiet">{found.unseen.join(' ')}</p>}
    </div>
  )
}
