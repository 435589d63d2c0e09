import { here } from '../app/route.ts'
import type { CentralView } from '../../core/contract/fleet-views.ts'
import { Problem, send } from './api.ts'
import { BASE } from './base.ts'
import { connection, heardNow, listenAnew } from './live.ts'
import { createStore } from './store.ts'
import { isStillSignedIn } from './session.ts'
import { hasUnsent } from './unsent.ts'

/** A ticket is good for six times as long. */
const AGAIN_MS = 30_000
/** A machine that is gone refuses nothing: it only does not answer. */
const ANSWER_MS_MAX = 5_000

interface Given {
  readonly ticket: string
  readonly centrals: readonly CentralView[]
}

/** The other centrals of this cluster, as this one named them: where a page goes on when this one is gone. */
export const otherCentrals = createStore<readonly CentralView[]>([])
/** Signs this page in at one of them, once. */
let ticket: string | undefined

/**
 * Keeps asking for their addresses, and for a ticket that lets this page in: when this central is gone it is too late. `onSilence`
 * is called when there is no answer. Answers how to stop.
 */
function rememberCentrals(onSilence: () => void): () => void {
  const ask = async (): Promise<void> => {
    try {
      const given = await send<Given>('POST', '/session/tickets', {
        signal: AbortSignal.timeout(ANSWER_MS_MAX),
        isByItself: true,
      })
      heardNow()
      ticket = given.ticket
      otherCentrals.set(withThoseBefore(given.centrals))
    } catch (thrown) {
      // What is known stays: it is needed when this central does not answer.
      if (!(thrown instanceof Problem) || thrown.status === 0) onSilence()
    }
  }
  void ask()
  const timer = window.setInterval(() => void ask(), AGAIN_MS)
  return () => window.clearInterval(timer)
}

/** One that is away now may be the one that is there later. */
function withThoseBefore(named: readonly CentralView[]): readonly CentralView[] {
  const byUrl = new Map([...otherCentrals.get(), ...named].map(central => [central.url, central]))
  return [...byUrl.values()]
    .filter(({ url }) => new URL(url).host !== location.host)
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
}

/**
 * Leaves for the same page there. The ticket stands behind the `#`, which a browser sends to nobody, and the other page
 * takes it away at once. A ticket that is too old leads to the sign-in page, unless this browser was there before.
 */
export function goOnAt({ url }: CentralView): void {
  const hash = ticket === undefined ? '' : `#ticket=${ticket}`
  ticket = undefined
  location.replace(`${url}${here()}${hash}`)
}

/** A central that was only started again is back by then. */
const GONE_AFTER_MS = 2_000
const LOOK_EVERY_MS = 500
const OWN_ANSWER_MS_MAX = 3_000
/** A browser needs so long to open a stream again, at most. */
const STREAM_MS_MAX = 3_000

/** When this central is gone the page goes on at another one by itself, unless it holds what nobody has yet. */
export function goOnElsewhere(): () => void {
  let isLooking = false
  let isOver = false
  const look = async (): Promise<void> => {
    if (isLooking || isOver) return
    isLooking = true
    const { heardMs } = connection.get()
    connection.set({ state: 'away', heardMs })
    for (let unheardMs = Date.now(); !isOver && connection.get().state === 'away';) {
      if (await answers(`${location.origin}${BASE}`)) {
        // Central refuses the stream of a session that has ended, and the browser does not ask for it again.
        if (!(await isStillSignedIn())) break
        listenAnew()
        await heardWithin(STREAM_MS_MAX)
        unheardMs = Date.now()
      } else if (Date.now() - unheardMs >= GONE_AFTER_MS && !hasUnsent()) {
        const next = await firstThatAnswers(otherCentrals.get())
        if (next !== undefined && !hasUnsent()) return goOnAt(next)
      }
      if (connection.get().state === 'away') await pause(LOOK_EVERY_MS)
    }
    isLooking = false
  }
  const forget = rememberCentrals(() => void look())
  const deafen = connection.subscribe(() => connection.get().state === 'away' && void look())
  return () => {
    isOver = true
    forget()
    deafen()
  }
}

/** In their order, so that the tabs of a browser meet at the same one. */
async function firstThatAnswers(centrals: readonly CentralView[]): Promise<CentralView | undefined> {
  for (const central of centrals) if (await answers(central.url)) return central
  return undefined
}

/** Whether somebody is there; of another central a page may know no more. */
async function answers(url: string): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(OWN_ANSWER_MS_MAX)
    const { type, ok } = await fetch(`${url}/health`, {
      mode: new URL(url).origin === location.origin ? 'same-origin' : 'no-cors',
      credentials: 'omit',
      cache: 'no-store',
      signal,
    })
    return ok || type === 'opaque'
  } catch {
    return false
  }
}

/** Resolves as soon as the stream is open again, and after that time in any case. */
function heardWithin(ms: number): Promise<void> {
  return new Promise(resolve => {
    const settle = (): void => {
      window.clearTimeout(timer)
      deafen()
      resolve()
    }
    const timer = window.setTimeout(settle, ms)
    const deafen = connection.subscribe(() => connection.get().state === 'live' && settle())
  })
}

function pause(ms: number): Promise<void> {
  return new Promise(resolve => window.setTimeout(resolve, ms))
}
