import { parseDuration } from '../../actors/domain/duration.ts'
import { chunksOf, readEventStream, SILENCE_MS_MAX, type StreamedEvent } from './event-stream.ts'
import type { RequestSpec, Requester } from './requester.ts'
import { backoffMs, isRetryable, pause } from './retry-rules.ts'
import type { HttpResponse } from './transport.ts'

export interface FollowEventsOptions {
  readonly group?: string | undefined
  /** An event ID or a duration. Defaults to now. */
  readonly since?: string | undefined
  readonly signal?: AbortSignal | undefined
  /** How long all centrals may be unreachable before the iteration throws. */
  readonly awayMsMax: number
  readonly onConnected?: ((isReconnect: boolean) => void | Promise<void>) | undefined
  /** Called once per disconnection, with the error if there is one. */
  readonly onLost?: ((cause: unknown) => void) | undefined
}

export interface FollowedEvent extends StreamedEvent {
  /** The position before this event. For a `reset`, the start of the gap. */
  readonly after: string | undefined
}

/** Returns the position after all events of the record with this index. */
export function positionAt(index: string): string {
  return `${index}.999999999`
}

/**
 * Yields public events, each once and in order, until the signal aborts. Reconnects after the last event whenever the
 * stream breaks. Yields a `reset` if central cannot resume from there. Throws on a rejection, or if the first
 * connection fails.
 */
export async function* followEvents(
  requester: Requester,
  options: FollowEventsOptions,
): AsyncGenerator<FollowedEvent> {
  const { since, signal, onConnected, onLost } = options
  const { clock } = requester
  const agoMs = since === undefined ? undefined : parseDuration(since)
  const startedMs = clock.monotonicMs()
  let position = agoMs === undefined ? since : undefined
  let after = position
  const moveTo = (id: string): void => {
    after = position
    position = id
  }
  const request = (): RequestSpec => ({
    path: '/api/v1/events',
    query: {
      group: options.group,
      // Measure the duration from the first attempt. Otherwise a reconnect before the first event would skip the
      // oldest events.
      since: position ?? (agoMs === undefined ? undefined : agoText(agoMs + clock.monotonicMs() - startedMs)),
    },
    // A lagging central would treat the position as lost, so make it catch up first.
    index: /^(\d+-\d+)\.\d+$/.exec(position ?? '')?.[1],
    signal,
  })
  const isStopped = (): boolean => signal?.aborted === true
  try {
    for (let isReconnect = false; !isStopped(); isReconnect = true) {
      const response = await (isReconnect ? reopen(requester, request, options) : requester.open(request()))
      const index = response.headers.get('konor-index')
      if (since === undefined && index !== null) position ??= positionAt(index)
      await onConnected?.(isReconnect)
      let cause: unknown
      try {
        for await (const event of readEventStream(
          chunksOf(response, clock, SILENCE_MS_MAX, signal),
          moveTo,
        )) {
          if (isStopped()) return
          yield { ...event, after }
        }
      } catch (error) {
        // An overlong line would recur after a reconnect.
        if (error instanceof RangeError) throw error
        cause = error
      }
      if (!isStopped()) onLost?.(cause)
    }
  } catch (error) {
    if (!isStopped()) throw error
  }
}

async function reopen(
  requester: Requester,
  request: () => RequestSpec,
  options: FollowEventsOptions,
): Promise<HttpResponse> {
  const { clock, random } = requester
  const endMs = clock.monotonicMs() + options.awayMsMax
  for (let failures = 1; ; failures++) {
    await pause(clock, backoffMs(failures, random.fraction()), options.signal)
    try {
      return await requester.open({ ...request(), skipsRetries: true })
    } catch (error) {
      if (!isRetryable(error) || clock.monotonicMs() >= endMs) throw error
    }
  }
}

function agoText(agoMs: number): string {
  return `${Math.floor(agoMs / 60_000)}m${Math.ceil(agoMs % 60_000)}ms`
}
