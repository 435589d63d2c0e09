import { currentRoute, go, here } from '../app/route.ts'
import type { WhoView } from '../../core/contract/request-views.ts'
import { getJson, keepSession, Problem, send, useCsrf } from './api.ts'
import { BASE } from './base.ts'
import { connection, listenAnew } from './live.ts'
import { createStore } from './store.ts'
import { hasUnsent } from './unsent.ts'
import { useResource } from './resource.ts'

const AGAIN_MS = 1_000

/** Who is signed in, as central answers it. */
export interface SessionView {
  readonly name: string
  readonly role: 'admin' | 'viewer'
  readonly csrf: string
  /** What this environment calls itself, so that nobody takes production for a test. */
  readonly environment?: { readonly label: string; readonly colour?: string }
  /** What this person should know of their rights. */
  readonly warning?: string
}

/** The central where this page was until it did not answer any more. */
export const cameFrom = createStore<string | undefined>(undefined)

/** `undefined`: not known yet; `null`: nobody. */
export const session = createStore<SessionView | null | undefined>(undefined)

/** Whether the session has ended under a page that stays, since it holds what nobody has yet. */
export const isCutOff = createStore(false)

/** A sign-in at one tab holds for the others. */
const tabs = new BroadcastChannel(`konor-session${BASE}`)
tabs.addEventListener('message', () => void joinSession())

function begun(found: SessionView): void {
  taken(found)
  tabs.postMessage('begun')
}

function taken(found: SessionView): void {
  useCsrf(found.csrf)
  isCutOff.set(false)
  session.set(found)
}

async function joinSession(): Promise<void> {
  const before = session.get()
  // A page with a session of its own takes up the other one when it writes.
  if (before && !isCutOff.get()) return
  try {
    taken(await getJson<SessionView>('/session'))
  } catch {
    // It is as it was, and says so.
    return
  }
  // What somebody else typed is not for the next one.
  if (before && before.name !== session.get()?.name) location.reload()
  else listenAnew()
}

keepSession({
  async renew(isByItself) {
    const before = session.get()
    const found = await getJson<SessionView>('/session')
    const isAnother = before && before.name !== found.name
    // Taken up unseen, it would let the next button that is pressed act as somebody else.
    if (!isAnother || !isByItself) taken(found)
    if (!isAnother) return
    const detail = `the signed-in user changed from ${before.name} to ${found.name}: try again to continue as ${found.name}`
    throw new Problem(403, { detail })
  },
  hasEnded() {
    if (!session.get()) return false
    if (hasUnsent()) isCutOff.set(true)
    else session.set(null)
    return isCutOff.get()
  },
})

/** Where the identity provider sends browsers back to. */
const RETURN_PATH = '/sign-in'
/** Where somebody wanted to go when they were sent there. */
const WANTED = 'konor-wanted'

/** Why the identity provider, or central after it, let nobody in. */
export const refusedSignIn = createStore<Problem | undefined>(undefined)

const SECRETS = {
  /** Of a link that `konor ui` printed. */
  code: '/session',
  /** Of a page whose central is gone. */
  ticket: '/session/continue',
} as const

/** Goes on with the session of the browser, or signs in by what stands behind the `#`, which is spent with that. */
export async function resumeSession(): Promise<void> {
  if (currentRoute().path === RETURN_PATH && location.search !== '') return comeBack(location.search.slice(1))
  const [, kind, secret] = /^#(code|ticket)=(.+)$/.exec(location.hash) ?? []
  if (secret !== undefined) {
    history.replaceState(null, '', location.pathname + location.search)
    const name = kind as keyof typeof SECRETS
    if (name === 'ticket') cameFrom.set('the previous central')
    try {
      const body = { [name]: decodeURIComponent(secret) }
      const found = await send<SessionView & { readonly from?: string }>('POST', SECRETS[name], { body })
      if (found.from !== undefined) cameFrom.set(found.from)
      return begun(found)
    } catch {
      // Used before, or too old: an earlier session may still hold.
    }
  }
  await resumeOwn()
}

/** Only central's own word signs somebody out: a page that opens while central restarts asks until it answers. */
async function resumeOwn(): Promise<void> {
  try {
    taken(await getJson<SessionView>('/session'))
  } catch (thrown) {
    if (!(thrown instanceof Problem && thrown.isAway)) return session.set(null)
    connection.set({ ...connection.get(), state: 'away' })
    setTimeout(() => void resumeOwn(), AGAIN_MS)
  }
}

/** Whether somebody is still signed in here; if not, the page asks for that. Without an answer: yes. */
export async function isStillSignedIn(): Promise<boolean> {
  try {
    await getJson('/session')
  } catch (thrown) {
    return !(thrown instanceof Problem) || thrown.status !== 401
  }
  return true
}

export async function signIn(apiKey: string): Promise<void> {
  begun(await send<SessionView>('POST', '/session', { body: { apiKey } }))
}

/** Leaves for the identity provider. */
export async function goToProvider(): Promise<void> {
  const returnTo = `${location.origin}${BASE}${RETURN_PATH}`
  const { url } = await send<{ readonly url: string }>('POST', '/sign-in', { body: { returnTo } })
  sessionStorage.setItem(WANTED, here())
  location.assign(url)
}

async function comeBack(returned: string): Promise<void> {
  const wanted = sessionStorage.getItem(WANTED) ?? '/'
  // What the provider sent along is good once, and belongs into no history.
  go(wanted.startsWith(RETURN_PATH) ? '/' : wanted, { replace: true })
  try {
    begun(await send<SessionView>('POST', '/session', { body: { returned } }))
  } catch (thrown) {
    refusedSignIn.set(thrown instanceof Problem ? thrown : undefined)
    session.set(null)
  }
}

export async function signOut(): Promise<void> {
  try {
    await send('DELETE', '/session')
  } catch (thrown) {
    // A session that has ended already is no error.
    if (!(thrown instanceof Problem) || thrown.status !== 401) throw thrown
  }
  isCutOff.set(false)
  session.set(null)
}

/** Why the person who looks may not change what stands at an address; undefined while nobody says so. */
export function useHindranceAt(address: string): string | undefined {
  const path = `/whoami?about=${encodeURIComponent(address)}`
  return useResource<WhoView>(path, { isAtItsOwnTime: true }).data?.unless
}
