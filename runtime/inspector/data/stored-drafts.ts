import { createStore, useStore } from './store.ts'
import { session } from './session.ts'

/** Unsent input, and the part of it that contains no secrets. */
interface Draft {
  readonly value: unknown
  readonly storable: unknown
}

const STORED = 'konor-drafts'
/** The oldest draft is evicted beyond this limit. */
const DRAFTS_MAX = 50

const drafts = createStore<ReadonlyMap<string, Draft>>(new Map())
let owner: string | undefined

/**
 * State that survives navigation. Only its `storable` part is written to session storage, and only when the page
 * unloads. Setting undefined discards the draft.
 */
export function useStoredDraft<Value>(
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

/** Returns the drafts whose names have a prefix, by the rest of their names. The newest is last. */
export function useStoredDrafts<Value>(prefix: string): readonly (readonly [string, Value])[] {
  return [...useStore(drafts)].flatMap(([name, { value }]) =>
    name.startsWith(prefix) ? [[name.slice(prefix.length), value as Value] as const] : [],
  )
}

function draftsOf(stored: readonly (readonly [string, unknown])[]): ReadonlyMap<string, Draft> {
  return new Map(stored.map(([name, value]) => [name, { value, storable: value }]))
}

/** The back/forward cache may retain the page, so this also removes the secrets from memory. */
function store(): void {
  const stored = [...drafts.get()].flatMap(([name, { storable }]) =>
    storable === undefined ? [] : [[name, storable] as const],
  )
  drafts.set(draftsOf(stored))
  try {
    if (stored.length > 0) sessionStorage.setItem(STORED, JSON.stringify({ owner, stored }))
  } catch {
    // The storage is full or blocked, so the drafts are lost with the page.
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

/** One user's drafts must not be shown to the next user. */
function followSession(): void {
  const who = session.get()
  if (who === undefined || (who !== null && who.name === owner)) return
  owner = who?.name
  drafts.set(takeStored())
}

session.subscribe(followSession)
followSession()
window.addEventListener('pagehide', store)
// A page restored from the back/forward cache still has its drafts.
window.addEventListener('pageshow', ({ persisted }) => void (persisted && takeStored()))
