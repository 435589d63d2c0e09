import type { CentralView } from '../../control/fleet-views.ts'
import { connection, listenAnew } from './live.ts'
import { goOnAt, otherCentrals, rememberCentrals } from './other-centrals.ts'
import { isStillSignedIn } from './session.ts'
import { hasUnsent } from './unsent.ts'

/** A central that was only started again is back by then. */
const GONE_AFTER_MS = 2_000
const LOOK_EVERY_MS = 500
const ANSWER_MS_MAX = 3_000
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
      if (await answers(location.origin)) {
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
async function answers(origin: string): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(ANSWER_MS_MAX)
    const { type, ok } = await fetch(`${origin}/health`, {
      mode: origin === location.origin ? 'same-origin' : 'no-cors',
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
