import type { EventView } from '../../core/contract/views.ts'
import { BASE } from './base.ts'
import { createStore } from './store.ts'

/**
 * All tabs of a browser share one event stream, because browsers allow only six connections per server without HTTP/2
 * and a stream holds one permanently. The tab with the lock reads the stream and broadcasts its events. A hidden tab
 * releases the lock.
 */

export interface Connection {
  readonly state: 'connecting' | 'live' | 'away'
  /** When central last responded. */
  readonly lastSeenMs: number
}

export const connection = createStore<Connection>({ state: 'connecting', lastSeenMs: Date.now() })

/** A stream that closes because central changed its role reconnects within this time. */
const RECONNECT_MS = 1_000

/** Whether central has been away for longer than a reconnection takes. */
export const isUnreachable = createStore(false)
let awayTimer: number | undefined
connection.subscribe(() => {
  if (connection.get().state === 'away') {
    awayTimer ??= window.setTimeout(() => isUnreachable.set(true), RECONNECT_MS)
    return
  }
  window.clearTimeout(awayTimer)
  awayTimer = undefined
  isUnreachable.set(false)
})

/**
 * Records a response from central. While the stream is live, the displayed data is current as of that response, even
 * without recent events.
 */
export function markSeen(): void {
  const { state } = connection.get()
  if (state === 'live') connection.set({ state, lastSeenMs: Date.now() })
}

type StreamMessage =
  | { readonly type: 'event'; readonly event: EventView }
  | { readonly type: 'reset' | 'alive' | 'away' }

const listeners = new Set<(event: EventView | undefined) => void>()
/** Another cluster may be served under another path of this host. */
const LOCK = `konor-events${BASE}`
const EVENTS_KEPT_MAX = 200

/** Recent events, newest first. They are retained across navigation. */
const recentEvents = createStore<readonly EventView[]>([])
let lastId: string | undefined
let restart: () => void = () => undefined

/** Reopens the stream. A stream never closes if its central disappears silently. */
export function reopenStream(): void {
  restart()
}

/** Calls the listener with each event, or with undefined if all displayed data should be refetched. */
export function onEvent(listener: (event: EventView | undefined) => void): () => void {
  listeners.add(listener)
  return () => void listeners.delete(listener)
}

export function listen(): () => void {
  const channel = new BroadcastChannel(LOCK)
  channel.addEventListener('message', ({ data }: MessageEvent<StreamMessage>) => handleMessage(data))
  const publish = (received: StreamMessage): void => {
    handleMessage(received)
    channel.postMessage(received)
  }
  let release: () => void = () => undefined
  restart = (): void => {
    release()
    release = document.hidden ? () => undefined : holdStream(publish)
    // Refetch whatever changed while the tab was hidden.
    if (!document.hidden) notifyListeners(undefined)
  }
  document.addEventListener('visibilitychange', reopenStream)
  restart()
  return () => {
    document.removeEventListener('visibilitychange', reopenStream)
    restart = () => undefined
    release()
    channel.close()
  }
}

/**
 * Opens the stream when no other tab has it. Web Locks are unavailable over plain HTTP from another machine, so each
 * tab then has its own stream.
 */
function holdStream(publish: (received: StreamMessage) => void): () => void {
  const ended = new AbortController()
  const hold = (): Promise<void> => {
    const close = openStream(publish)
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

function openStream(publish: (received: StreamMessage) => void): () => void {
  const since = lastId === undefined ? '' : `&since=${encodeURIComponent(lastId)}`
  const source = new EventSource(`${BASE}/api/v1/events?typed=false${since}`)
  source.addEventListener('open', () => publish({ type: 'alive' }))
  source.addEventListener('error', () => publish({ type: 'away' }))
  const onMessage = (message: MessageEvent<string>): void => {
    const event = JSON.parse(message.data) as EventView
    publish({ type: 'event', event: { ...event, id: message.lastEventId } })
  }
  source.addEventListener('message', onMessage)
  source.addEventListener('reset', () => publish({ type: 'reset' }))
  return () => source.close()
}

function handleMessage(received: StreamMessage): void {
  const isDisconnected = received.type === 'away'
  const { lastSeenMs } = connection.get()
  connection.set({
    state: isDisconnected ? 'away' : 'live',
    lastSeenMs: isDisconnected ? lastSeenMs : Date.now(),
  })
  if (received.type === 'event') {
    // After central restarts, the browser requests the missed events. Another tab may have delivered them already.
    if (recentEvents.get().some(({ id }) => id === received.event.id)) return
    lastId = received.event.id
    recentEvents.set([received.event, ...recentEvents.get()].slice(0, EVENTS_KEPT_MAX))
    notifyListeners(received.event)
  } else if (!isDisconnected) notifyListeners(undefined)
}

function notifyListeners(event: EventView | undefined): void {
  for (const listener of listeners) listener(event)
}
