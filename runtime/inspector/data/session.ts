import { currentRoute, navigate, currentHref } from '../app/route.ts'
import type { WhoView } from '../../core/contract/request-views.ts'
import type { SessionView } from '../../core/contract/session-views.ts'
import { getJson, setSessionManager, Problem, problemOf, send, setCsrfToken } from './api.ts'
import { BASE } from './base.ts'
import { connection, reopenStream } from './live.ts'
import { createStore } from './store.ts'
import { hasUnsavedInput } from './unsaved-input.ts'
import { useResource } from './resource.ts'

const RETRY_MS = 1_000

/** The central that this page failed over from. */
export const failedOverFrom = createStore<string | undefined>(undefined)

/** `undefined` if not known yet, `null` if signed out. */
export const session = createStore<SessionView | null | undefined>(undefined)

/** Whether the session expired while the page stays open with unsaved changes. */
export const isSessionExpired = createStore(false)

/** A sign-in in one tab applies to the others. */
const tabs = new BroadcastChannel(`konor-session${BASE}`)
tabs.addEventListener('message', () => void joinSession())

function startSession(found: SessionView): void {
  adoptSession(found)
  tabs.postMessage('begun')
}

function adoptSession(found: SessionView): void {
  setCsrfToken(found.csrf)
  isSessionExpired.set(false)
  refusedSignIn.set(undefined)
  session.set(found)
}

async function joinSession(): Promise<void> {
  const before = session.get()
  // A page with its own session adopts the new one at its next write.
  if (before && !isSessionExpired.get()) return
  try {
    adoptSession(await getJson<SessionView>('/session'))
  } catch {
    // Leave the page's state unchanged.
    return
  }
  // Reload, so that the next user does not see the previous user's input.
  if (before && before.name !== session.get()?.name) location.reload()
  else reopenStream()
}

setSessionManager({
  async renew(isAutomatic) {
    const before = session.get()
    const found = await getJson<SessionView>('/session')
    const isAnother = before && before.name !== found.name
    // If it were adopted silently, the next click would act as another user.
    if (!isAnother || !isAutomatic) adoptSession(found)
    if (!isAnother) return
    const detail = `the signed-in user changed from ${before.name} to ${found.name}: try again to continue as ${found.name}`
    throw new Problem(403, { detail })
  },
  hasEnded() {
    if (!session.get()) return false
    if (hasUnsavedInput()) isSessionExpired.set(true)
    else session.set(null)
    return isSessionExpired.get()
  },
})

/** The identity provider's redirect path. */
const RETURN_PATH = '/sign-in'
/** Storage key for the page that the user wanted before the redirect. */
const RETURN_PAGE_KEY = 'konor-wanted'

/** Why the identity provider or central rejected the sign-in. */
export const refusedSignIn = createStore<Problem | undefined>(undefined)

const USED_LINK = 'This sign-in link was already used, or has expired. Run konor ui for a new one.'

const SECRETS = {
  /** From a link that `konor ui` printed. */
  code: '/session',
  /** From a page that is failing over. */
  ticket: '/session/continue',
} as const

/** Resumes the browser's session, or signs in with the single-use secret in the URL fragment. */
export async function resumeSession(): Promise<void> {
  if (currentRoute().path === RETURN_PATH && location.search !== '')
    return finishProviderSignIn(location.search.slice(1))
  const [, kind, secret] = /^#(code|ticket)=(.+)$/.exec(location.hash) ?? []
  if (secret !== undefined) {
    history.replaceState(null, '', location.pathname + location.search)
    const name = kind as keyof typeof SECRETS
    if (name === 'ticket') failedOverFrom.set('the previous central')
    try {
      const body = { [name]: decodeURIComponent(secret) }
      const found = await send<SessionView & { readonly from?: string }>('POST', SECRETS[name], { body })
      if (found.from !== undefined) failedOverFrom.set(found.from)
      return startSession(found)
    } catch (thrown) {
      // An earlier session may still be valid. Without one, the sign-in page shows the reason.
      if (name === 'code' && !problemOf(thrown).isUnavailable)
        refusedSignIn.set(new Problem(401, { detail: USED_LINK }))
    }
  }
  await resumeStoredSession()
}

/**
 * Only an explicit response from central signs the user out. If central is restarting, the page retries until it
 * responds.
 */
async function resumeStoredSession(): Promise<void> {
  try {
    adoptSession(await getJson<SessionView>('/session'))
  } catch (thrown) {
    if (!(thrown instanceof Problem && thrown.isUnavailable)) return session.set(null)
    connection.set({ ...connection.get(), state: 'away' })
    setTimeout(() => void resumeStoredSession(), RETRY_MS)
  }
}

/**
 * Whether the session is still valid. If not, the page prompts for a sign-in. Returns true if central does not
 * respond.
 */
export async function isStillSignedIn(): Promise<boolean> {
  try {
    await getJson('/session')
  } catch (thrown) {
    return !(thrown instanceof Problem) || thrown.status !== 401
  }
  return true
}

export async function signIn(apiKey: string): Promise<void> {
  startSession(await send<SessionView>('POST', '/session', { body: { apiKey } }))
}

/** Redirects to the identity provider. */
export async function goToProvider(): Promise<void> {
  const returnTo = `${location.origin}${BASE}${RETURN_PATH}`
  const { url } = await send<{ readonly url: string }>('POST', '/sign-in', { body: { returnTo } })
  sessionStorage.setItem(RETURN_PAGE_KEY, currentHref())
  location.assign(url)
}

async function finishProviderSignIn(returned: string): Promise<void> {
  const wanted = sessionStorage.getItem(RETURN_PAGE_KEY) ?? '/'
  // The provider's parameters are single-use and must not stay in the browser history.
  navigate(wanted.startsWith(RETURN_PATH) ? '/' : wanted, { replace: true })
  try {
    startSession(await send<SessionView>('POST', '/session', { body: { returned } }))
  } catch (thrown) {
    refusedSignIn.set(thrown instanceof Problem ? thrown : undefined)
    session.set(null)
  }
}

export async function signOut(): Promise<void> {
  try {
    await send('DELETE', '/session')
  } catch (thrown) {
    // An expired session is not an error.
    if (!(thrown instanceof Problem) || thrown.status !== 401) throw thrown
  }
  isSessionExpired.set(false)
  session.set(null)
}

/** Returns why the user may not change the resource at an address, or undefined if no reason is known. */
export function usePermissionBlocker(address: string | undefined): string | undefined {
  const path = address && `/whoami?about=${encodeURIComponent(address)}`
  return useResource<WhoView>(path, { spansAllHistory: true }).data?.unless
}
