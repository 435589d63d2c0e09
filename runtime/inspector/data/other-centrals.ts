import { currentHref } from '../app/route.ts'
import type { CentralView } from '../../core/contract/fleet-views.ts'
import { send } from './api.ts'
import { BASE } from './base.ts'
import { connection, markSeen, reopenStream } from './live.ts'
import { createStore } from './store.ts'
import { isStillSignedIn } from './session.ts'
import { hasUnsavedInput } from './unsaved-input.ts'
import type { TicketView } from '../../core/contract/session-views.ts'

/** A ticket is valid for six times this interval. */
const REFRESH_MS = 30_000
/** A dead machine does not refuse connections, so requests need a timeout. */
const RESPONSE_MS_MAX = 5_000

/** The other centrals that this central reported. They are the page's failover targets. */
export const otherCentrals = createStore<readonly CentralView[]>([])
/** Single-use ticket that signs this page in at another central. */
let ticket: string | undefined

/**
 * Periodically fetches the other centrals and a sign-in ticket, because both must be known before this central fails.
 * Returns a function that stops polling.
 */
function rememberCentrals(): () => void {
  const refresh = async (): Promise<void> => {
    try {
      const given = await send<TicketView>('POST', '/session/tickets', {
        signal: AbortSignal.timeout(RESPONSE_MS_MAX),
        isAutomatic: true,
      })
      ticket = given.ticket
      otherCentrals.set(mergedWithKnown(given.centrals))
    } catch {
      // Retain the known centrals and the ticket. Failover needs them.
    }
  }
  void refresh()
  const timer = window.setInterval(() => void refresh(), REFRESH_MS)
  return () => window.clearInterval(timer)
}

/** Retains earlier centrals, because one that is unreachable now may be available later. */
function mergedWithKnown(named: readonly CentralView[]): readonly CentralView[] {
  const byUrl = new Map([...otherCentrals.get(), ...named].map(central => [central.url, central]))
  return [...byUrl.values()]
    .filter(({ url }) => new URL(url).host !== location.host)
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
}

/**
 * Navigates to the same page on another central. The ticket is in the URL fragment, which browsers never send, and the
 * target page removes it at once. An expired ticket leads to the sign-in page, unless the browser already has a
 * session there.
 */
export function failOverTo({ url }: CentralView): void {
  const hash = ticket === undefined ? '' : `#ticket=${ticket}`
  ticket = undefined
  location.replace(`${url}${currentHref()}${hash}`)
}

/** A central that only restarted responds again within this time. */
const UNREACHABLE_AFTER_MS = 2_000
const POLL_MS = 500
/** With the banner's delay, these two add up to less than five seconds. */
const HEARTBEAT_MS = 1_000
const HEALTH_TIMEOUT_MS = 2_500
/** Maximum time that a browser needs to reopen a stream. */
const STREAM_MS_MAX = 3_000

/** Fails over to another central when this one is unreachable, unless the page has unsaved changes. */
export function watchForFailover(): () => void {
  let isProbing = false
  let isOver = false
  const probe = async (): Promise<void> => {
    if (isProbing || isOver) return
    isProbing = true
    const { lastSeenMs } = connection.get()
    connection.set({ state: 'away', lastSeenMs: lastSeenMs })
    for (let silentSinceMs = Date.now(); !isOver && connection.get().state === 'away';) {
      if (await isReachable(`${location.origin}${BASE}`)) {
        // Central rejects the stream of an expired session, and the browser does not retry it.
        if (!(await isStillSignedIn())) break
        reopenStream()
        await waitUntilLive(STREAM_MS_MAX)
        silentSinceMs = Date.now()
      } else if (Date.now() - silentSinceMs >= UNREACHABLE_AFTER_MS && !hasUnsavedInput()) {
        const next = await firstReachable(otherCentrals.get())
        if (next !== undefined && !hasUnsavedInput()) return failOverTo(next)
      }
      if (connection.get().state === 'away') await pause(POLL_MS)
    }
    isProbing = false
  }
  // The stream of a central that hangs stays open, so only a request shows that it answers.
  const beat = async (): Promise<void> => {
    if (!document.hidden && !isProbing) {
      if (await isReachable(`${location.origin}${BASE}`)) markSeen()
      else void probe()
    }
    if (!isOver) window.setTimeout(() => void beat(), HEARTBEAT_MS)
  }
  void beat()
  const forget = rememberCentrals()
  const unsubscribe = connection.subscribe(() => connection.get().state === 'away' && void probe())
  return () => {
    isOver = true
    forget()
    unsubscribe()
  }
}

/** Tries the centrals in order, so that all tabs of a browser choose the same one. */
async function firstReachable(centrals: readonly CentralView[]): Promise<CentralView | undefined> {
  for (const central of centrals) if (await isReachable(central.url)) return central
  return undefined
}

/** Whether a server responds. For another origin, the page cannot learn more than that. */
async function isReachable(url: string): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(HEALTH_TIMEOUT_MS)
    const response = await fetch(`${url}/health`, {
      mode: new URL(url).origin === location.origin ? 'same-origin' : 'no-cors',
      cache: 'no-store',
      signal,
    })
    // The request stays open until its body is read.
    await response.arrayBuffer()
    // A proxy reports a missing central with a 5xx status. An opaque response has the status 0.
    return response.status < 500
  } catch {
    return false
  }
}

/** Resolves when the stream is live again, or after `ms` at the latest. */
function waitUntilLive(ms: number): Promise<void> {
  return new Promise(resolve => {
    const settle = (): void => {
      window.clearTimeout(timer)
      unsubscribe()
      resolve()
    }
    const timer = window.setTimeout(settle, ms)
    const unsubscribe = connection.subscribe(() => connection.get().state === 'live' && settle())
  })
}

function pause(ms: number): Promise<void> {
  return new Promise(resolve => window.setTimeout(resolve, ms))
}
