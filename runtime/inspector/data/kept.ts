import { createStore, useStore } from './store.ts'
import { session } from './session.ts'

/** Something that was typed and not sent, and the part of it that has no secret in it. */
interface Draft {
  readonly value: unknown
  readonly storable: unknown
}

const STORED = 'konor-drafts'
/** The oldest draft makes room for one more. */
const DRAFTS_MAX = 50

const drafts = createStore<ReadonlyMap<string, Draft>>(new Map())
let owner: string | undefined

/**
 * State that stays while somebody looks at other pages. It reaches the storage of the tab only when the page is unloaded,
 * and then only its `storable` part. Undefined forgets it.
 */
export function useKept<Value>(
  name: string,
): readonly [Value | undefined, (value: Value | undefined, storable?: Value) => void] {
  useStore(drafts)
  const keep = (value: Value | undefined, storable?: Value): void => {
    const others = [...drafts.get()].filter(([other]) => other !== name)
    const own = value === undefined ? [] : [[name, { value, storable }] as const]
    drafts.set(new Map([...others, ...own].slice(-DRAFTS_MAX)))
  }
  return [drafts.get().get(name)?.value as Value | undefined, keep]
}

/** The names of all drafts. */
export function useKeptNames(): readonly string[] {
  return [...useStore(drafts).keys()]
}

function draftsOf(stored: readonly (readonly [string, unknown])[]): ReadonlyMap<string, Draft> {
  return new Map(stored.map(([name, value]) => [name, { value, storable: value }]))
}

/** A browser may keep a page that is left as it is, for going back: the secrets leave its memory, too. */
function store(): void {
  const stored = [...drafts.get()].flatMap(([name, { storable }]) =>
    storable === undefined ? [] : [[name, storable] as const],
  )
  drafts.set(draftsOf(stored))
  try {
    if (stored.length > 0) sessionStorage.setItem(STORED, JSON.stringify({ owner, stored }))
  } catch {
    // The storage is full or forbidden: the drafts end with the page.
  }
}

function takeStored(): ReadonlyMap<string, Draft> {
  try {
    const text = sessionStorage.getItem(STORED)
    sessionStorage.removeItem(STORED)
    const found = JSON.parse(text ?? '{}') as { owner?: string; stored?: [string, unknown][] }
    return draftsOf(found.owner === owner ? (found.stored ?? []) : [])
  } catch {
    return new Map()
  }
}

/** What one person typed is not for the next one. */
function followSession(): void {
  const who = session.get()
  if (who === undefined || (who !== null && who.name === owner)) return
  owner = who?.name
  drafts.set(takeStored())
}

session.subscribe(followSession)
followSession()
window.addEventListener('pagehide', store)
// A page that comes back as it was has its drafts already.
window.addEventListener('pageshow', ({ persisted }) => void (persisted && takeStored()))
