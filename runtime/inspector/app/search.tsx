import { useRef, useState } from 'preact/hooks'
import type { DeploymentsView } from '../../control/deployment-views.ts'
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

/** There may be many thousands, and each is large: central looks for them. */
async function deploymentsWith(text: string): Promise<readonly Found[]> {
  const query = new URLSearchParams({ search: text, limit: String(SHOWN_MAX) })
  const { items } = await getJson<DeploymentsView>(`/deployments?${query}`)
  return items.map(({ path }) => ({ kind: 'deployment', name: path, href: `/deployments${path}` }))
}

export function Search() {
  const [found, setFound] = useState<readonly Found[]>([])
  const field = useRef<HTMLInputElement>(null)
  const search = async (text: string): Promise<void> => {
    const wanted = text.trim().toLowerCase()
    if (wanted === '') return setFound([])
    const [all, ordered] = await Promise.all([
      names().catch(() => []),
      deploymentsWith(wanted).catch(() => []),
    ])
    // Answers may overtake each other.
    if (field.current?.value !== text) return
    const named = all.filter(({ name }) => name.toLowerCase().includes(wanted))
    // Each deployment has a ConfigSet of its name, and these must not crowd it out.
    const few = ordered.slice(0, Math.max(SHOWN_MAX / 2, SHOWN_MAX - named.length))
    const direct = directly(text.trim())
    setFound([...direct, ...named.slice(0, SHOWN_MAX - few.length - direct.length), ...few])
  }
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
