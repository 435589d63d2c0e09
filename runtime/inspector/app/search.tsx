import { useRef, useState } from 'preact/hooks'
import type { Page } from '../../control/views.ts'
import { getJson } from '../data/api.ts'
import { atThisMoment, go } from './route.ts'

interface Found {
  readonly kind: string
  readonly name: string
  readonly href: string
}

type Listed = Readonly<Record<string, unknown>>

/** What can be found by its name. Jobs and actors are found by typing their id or address. */
const SOURCES = [
  { kind: 'group', path: '/groups', name: 'name', href: '/groups/' },
  { kind: 'node', path: '/nodes', name: 'name', href: '/nodes/' },
  { kind: 'ConfigSet', path: '/config/', name: 'path', href: '/config' },
  { kind: 'offer', path: '/catalog', name: 'name', href: '/catalog/' },
  { kind: 'deployment', path: '/deployments', name: 'path', href: '/deployments' },
  { kind: 'policy', path: '/policies', name: 'name', href: '/policies/' },
] as const
const SHOWN_MAX = 12
/** Names of one kind that are looked through. */
const NAMES_MAX = 50_000

let known: Promise<readonly Found[]> | undefined

/** Names are read when somebody begins to search, and again after a while. */
function names(): Promise<readonly Found[]> {
  known ??= Promise.all(
    SOURCES.map(async ({ kind, path, name, href }) => {
      const found: Found[] = []
      for (let query: string | undefined = ''; query !== undefined && found.length < NAMES_MAX;) {
        const { items, next }: Page<Listed> = await getJson<Page<Listed>>(`${path}?limit=1000${query}`)
        for (const item of items)
          found.push({ kind, name: String(item[name]), href: `${href}${String(item[name])}` })
        query = next === null ? undefined : `&cursor=${encodeURIComponent(next)}`
      }
      return found
    }),
  ).then(found => found.flat())
  window.setTimeout(() => (known = undefined), 30_000)
  return known
}

export function Search() {
  const [found, setFound] = useState<readonly Found[]>([])
  const search = async (text: string): Promise<void> => {
    const wanted = text.trim().toLowerCase()
    if (wanted === '') return setFound([])
    const all = await names().catch(() => [])
    const direct = directly(text.trim())
    setFound(
      [...direct, ...all.filter(({ name }) => name.toLowerCase().includes(wanted))].slice(0, SHOWN_MAX),
    )
  }
  const field = useRef<HTMLInputElement>(null)
  const end = (): void => {
    if (field.current !== null) field.current.value = ''
    setFound([])
  }
  const press = ({ key }: KeyboardEvent): void => {
    const [first] = found
    if (key === 'Enter' && first !== undefined) go(atThisMoment(first.href))
    if (key === 'Escape' || (key === 'Enter' && first !== undefined)) end()
  }
  return (
    <search>
      <label>
        <span class="unseen">Search</span>
        <input
          ref={field}
          id="search"
          type="search"
          placeholder="Search  /"
          onInput={event => void search(event.currentTarget.value)}
          onKeyDown={press}
        />
      </label>
      <ul class="found" aria-live="polite">
        {found.map(({ kind, name, href }) => (
          <li key={href}>
            <a href={href} onClick={end}>
              <span class="quiet">{kind}</span> {name}
            </a>
          </li>
        ))}
      </ul>
    </search>
  )
}

/** The id of a job, or the address of an actor, is known already. */
function directly(text: string): readonly Found[] {
  if (/^[0-9a-z]{26}$/.test(text)) return [{ kind: 'job', name: text, href: `/jobs/${text}` }]
  return /^[a-z-]+\/.+/.test(text) ? [{ kind: 'actor', name: text, href: `/actors/${text}` }] : []
}
