import { useEffect, useRef, useState } from 'preact/hooks'
import { getJson, Problem } from './api.ts'
import { onEvent } from './live.ts'
import { usePointInTime } from './point-in-time.ts'

/** Data fetched from central. The previous data stays during a refetch, to avoid flicker. */
export interface Resource<Body> {
  readonly data: Body | undefined
  readonly problem: Problem | undefined
  /** When the data was fetched. */
  readonly atMs: number
}

/** Minimum interval between refetches, because events arrive in bursts. */
const REFETCH_MS_MIN = 400
/** Poll interval for data that changes without events, such as the number of nodes that applied a candidate. */
const CONTINUOUS_POLL_MS = 1_000
/** Poll interval for all other current data. Much changes without an event, such as a process that exits. */
const POLL_MS = 5_000
/**
 * Idle time per unit of request time. Requests take at most a fifth of the time, so large lists are polled less often.
 */
const IDLE_PER_REQUEST = 4

export interface ResourceOptions<Body> {
  /** True while the data changes continuously. */
  readonly changesContinuously?: (data: Body) => boolean
  /** The path specifies its own point in time, regardless of the page's. */
  readonly hasOwnPointInTime?: boolean
  /** The data spans all of history, regardless of the page's point in time. */
  readonly spansAllHistory?: boolean
  /** Custom reader for data that needs several requests. Its callback shows partial data during the first load. */
  readonly read?: Read<Body>
}

export type Read<Body> = (path: string, signal: AbortSignal, onPartial: (part: Body) => void) => Promise<Body>

/**
 * Fetches a path, and refetches it after events and every few seconds. An undefined path fetches nothing. A historical view fetches only
 * once.
 */
export function useResource<Body>(
  path: string | undefined,
  options: ResourceOptions<Body> = {},
): Resource<Body> {
  const { hasOwnPointInTime = false, spansAllHistory = false } = options
  const pointInTime = usePointInTime()
  const fetchedPath =
    path === undefined || hasOwnPointInTime || spansAllHistory ? path : pointInTime.pathAt(path)
  const isLive = pointInTime.seq === undefined && !hasOwnPointInTime
  // The options may depend on data that the page received later.
  const latest = useRef(options)
  latest.current = options
  const [resource, setResource] = useState<Resource<Body> & { readonly of?: string }>(EMPTY)
  useEffect(() => {
    if (fetchedPath === undefined) return undefined
    const watch = watchPath<Body>(fetchedPath, isLive, latest, found =>
      setResource(before => ({ ...(before.of === fetchedPath ? before : EMPTY), ...found, of: fetchedPath })),
    )
    return watch
  }, [fetchedPath, isLive])
  return resource.of === fetchedPath ? resource : EMPTY
}

const EMPTY = { data: undefined, problem: undefined, atMs: 0 } as const

type Found<Body> = Partial<Resource<Body>>

function watchPath<Body>(
  path: string,
  isLive: boolean,
  options: { readonly current: ResourceOptions<Body> },
  update: (found: Found<Body>) => void,
): () => void {
  const { read = getJson } = options.current
  const ended = new AbortController()
  let timer: number | undefined
  let dueMs = Infinity
  let requestedMs = 0
  let tookMs = 0
  let isFetching = false
  let hasData = false
  let isDue = false
  /** Historical data is immutable, so one response is enough. */
  let isSettled = false
  const refetch = (inMs: number): void => {
    const atMs = Date.now() + inMs
    if (isSettled || document.hidden || dueMs <= atMs) return
    window.clearTimeout(timer)
    dueMs = atMs
    timer = window.setTimeout(() => void load(), inMs)
  }
  const scheduleRefetch = (): void =>
    refetch(Math.max(0, requestedMs + Math.max(REFETCH_MS_MIN, tookMs * (1 + IDLE_PER_REQUEST)) - Date.now()))
  const show = (data: Body): void => update({ data, problem: undefined, atMs: Date.now() })
  const load = async (): Promise<void> => {
    dueMs = Infinity
    requestedMs = Date.now()
    isFetching = true
    isDue = false
    try {
      const data = await read(path, ended.signal, part => !hasData && show(part))
      hasData = true
      isSettled = !isLive
      show(data)
      tookMs = Date.now() - requestedMs
      const restMs = options.current.changesContinuously?.(data) === true ? CONTINUOUS_POLL_MS : POLL_MS
      refetch(Math.max(restMs, tookMs * IDLE_PER_REQUEST))
    } catch (thrown) {
      if (ended.signal.aborted) return
      if (thrown instanceof Problem) update({ problem: thrown })
      const isUnavailable = !(thrown instanceof Problem) || thrown.isUnavailable
      if (!isUnavailable) isSettled = !isLive
      refetch(isUnavailable ? CONTINUOUS_POLL_MS : POLL_MS)
    } finally {
      isFetching = false
      if (isDue && !ended.signal.aborted) scheduleRefetch()
    }
  }
  void load()
  const unsubscribe = onEvent(event => {
    // A call without an event means "refetch everything". The pending request may then be stuck on a lost central, so
    // do not wait for it.
    if (event !== undefined && isFetching) isDue = true
    else scheduleRefetch()
  })
  return () => {
    unsubscribe()
    window.clearTimeout(timer)
    ended.abort()
  }
}
