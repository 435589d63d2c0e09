import type { CentralView } from '../../control/fleet-views.ts'
import { Problem, send } from './api.ts'
import { heardNow } from './live.ts'
import { createStore } from './store.ts'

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
 * Keeps asking who they are, and for what lets this page in there: when this central is gone it is too late. `onSilence`
 * is called when there is no answer. Answers how to stop.
 */
export function rememberCentrals(onSilence: () => void): () => void {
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
  location.replace(`${url}${location.pathname}${location.search}${hash}`)
}
