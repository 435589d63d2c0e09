import type { EventView } from '../../core/contract/views.ts'
import { BASE } from './base.ts'
import { createStore } from './store.ts'

/**
 * One stream of events for all tabs of a browser: servers without HTTP/2 give a browser six connections, and a stream
 * keeps one for ever. The tab that holds the lock listens, and passes on what it hears. A hidden tab lets go of it.
 */

export interface Connection {
  readonly state: 'connecting' | 'live' | 'away'
  /** When central was last heard. */
  readonly heardMs: number
}

export const connection = createStore<Connection>({ state: 'connecting', heardMs: Date.now() })

/** Central has answered: while its events come as well, what one sees is as new as that, however quiet the hours were. */
export function heardNow(): void {
  const { state } = connection.get()
  if (state === 'live') connection.set({ state, heardMs: Date.now() })
}

type Heard =
  | { readonly type: 'event'; readonly event: EventView }
  | { readonly type: 'reset' | 'alive' | 'away' }

const listeners = new Set<(event: EventView | undefined) => void>()
/** Another cluster may stand below another path of this host. */
const LOCK = `konor-events${BASE}`
const EVENTS_KEPT_MAX = 200

/** The newest events, newest first: what happened while a page was elsewhere. */
export const recentEvents = createStore<readonly EventView[]>([])
let lastId: string | undefined
let begin: () => void = () => undefined

/** Opens the stream again: one whose central was lost without a word never ends. */
export function listenAnew(): void {
  begin()
}

/** Called with each event, and with nothing when all that is shown should be looked at again. */
export function onEvent(listener: (event: EventView | undefined) => void): () => void {
  listeners.add(listener)
  return () => void listeners.delete(listener)
}

export function listen(): () => void {
  const channel = new BroadcastChannel(LOCK)
  channel.addEventListener('message', ({ data }: MessageEvent<Heard>) => take(data))
  const tell = (heard: Heard): void => {
    take(heard)
    channel.postMessage(heard)
  }
  let release: () => void = () => undefined
  begin = (): void => {
    release()
    release = document.hidden ? () => undefined : holdStream(tell)
    // Whatever happened while nobody looked.
    if (!document.hidden) tellAll(undefined)
  }
  document.addEventListener('visibilitychange', listenAnew)
  begin()
  return () => {
    document.removeEventListener('visibilitychange', listenAnew)
    begin = () => undefined
    release()
    channel.close()
  }
}

/** Opens the stream when no other tab has it; over plain HTTP from another machine there are no locks, and each has one. */
function holdStream(tell: (heard: Heard) => void): () => void {
  const ended = new AbortController()
  const hold = (): Promise<void> => {
    const close = openStream(tell)
    return new Promise(resolve => {
      ended.signal.addEventListener('abort', () => {
        close()
        resolve()
      })
    })
  }
  if ('locks' in navigator)
    navigator.locks.request(LOCK, { signal: ended.signal }, hold).catch(() => undefined)
  else void hold()
  return () => ended.abort()
}

function openStream(tell: (heard: Heard) => void): () => void {
  const since = lastId === undefined ? '' : `&since=${encodeURIComponent(lastId)}`
  const source = new EventSource(`${BASE}/api/v1/events?typed=false${since}`)
  source.addEventListener('open', () => tell({ type: 'alive' }))
  source.addEventListener('error', () => tell({ type: 'away' }))
  const hear = (message: MessageEvent<string>): void => {
    const event = JSON.parse(message.data) as EventView
    tell({ type: 'event', event: { ...event, id: message.lastEventId } })
  }
  source.addEventListener('message', hear)
  source.addEventListener('reset', () => tell({ type: 'reset' }))
  return () => source.close()
}

function take(heard: Heard): void {
  const isAway = heard.type === 'away'
  const { heardMs } = connection.get()
  connection.set({ state: isAway ? 'away' : 'live', heardMs: isAway ? heardMs : Date.now() })
  if (heard.type === 'event') {
    // After a restart of central the browser asks for what it missed; a second tab may have heard it already.
    if (recentEvents.get().some(({ id }) => id === heard.event.id)) return
    lastId = heard.event.id
    recentEvents.set([heard.event, ...recentEvents.get()].slice(0, EVENTS_KEPT_MAX))
    tellAll(heard.event)
  } else if (!isAway) tellAll(undefined)
}

function tellAll(event: EventView | undefined): void {
  for (const listener of listeners) listener(event)
}
