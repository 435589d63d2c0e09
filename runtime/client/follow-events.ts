import { parseDuration } from '../../actors/vocabulary/duration.ts'
import { chunksOf, readEventStream, SILENCE_MS_MAX, type StreamedEvent } from './event-stream.ts'
import type { Asking, Requester } from './requester.ts'
import { backoffMs, isAway, pause } from './retry-rules.ts'

export interface Following {
  readonly group?: string | undefined
  /** The id of an event, or how long ago; left out, from now on. */
  readonly since?: string | undefined
  readonly signal?: AbortSignal | undefined
  /** How long no central may answer before that is thrown. */
  readonly awayMsMax: number
  readonly onConnected?: ((isAgain: boolean) => void | Promise<void>) | undefined
  /** Told once for each break, with the error if there was one. */
  readonly onLost?: ((cause: unknown) => void) | undefined
}

export interface FollowedEvent extends StreamedEvent {
  /** The position before it; of a `reset`, where the gap begins. */
  readonly after: string | undefined
}

/** The position behind every event of the record with this index. */
export function positionAt(index: string): string {
  return `${index}.999999999`
}

/**
 * Public events, each once and in order, connecting again after the last one whenever the stream breaks, until the
 * signal. Where central cannot go on from there, its `reset` is among them. A refusal is thrown, and so is a central
 * that was never there.
 */
export async function* followEvents(
  requester: Requester,
  following: Following,
): AsyncGenerator<FollowedEvent> {
  const { since, signal, onConnected, onLost } = following
  const { clock } = requester
  const agoMs = since === undefined ? undefined : parseDuration(since)
  const beganMs = clock.monotonicMs()
  let position = agoMs === undefined ? since : undefined
  let after = position
  const moveTo = (id: string): void => {
    after = position
    position = id
  }
  const asking = (): Asking => ({
    path: '/api/v1/events',
    query: {
      group: following.group,
      // "So long ago" is counted from the first attempt, or a break before the first event would cut off the oldest.
      since: position ?? (agoMs === undefined ? undefined : agoText(agoMs + clock.monotonicMs() - beganMs)),
    },
    // A central that is behind would take the position for lost: it has to catch up first.
    index: /^(\d+-\d+)\.\d+$/.exec(position ?? '')?.[1],
    signal,
  })
  const isStopped = (): boolean => signal?.aborted === true
  try {
    for (let isAgain = false; !isStopped(); isAgain = true) {
      const response = await (isAgain ? reopen(requester, asking, following) : requester.open(asking()))
      const index = response.headers.get('konor-index')
      if (since === undefined && index !== null) position ??= positionAt(index)
      await onConnected?.(isAgain)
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
        // A line that is too long would come again.
        if (error instanceof RangeError) throw error
        cause = error
      }
      if (!isStopped()) onLost?.(cause)
    }
  } catch (error) {
    if (!isStopped()) throw error
  }
}

async function reopen(requester: Requester, asking: () => Asking, following: Following): Promise<Response> {
  const { clock, random } = requester
  const endMs = clock.monotonicMs() + following.awayMsMax
  for (let failures = 1; ; failures++) {
    await pause(clock, backoffMs(failures, random.fraction()), following.signal)
    try {
      return await requester.open({ ...asking(), isAskedOnce: true })
    } catch (error) {
      if (!isAway(error) || clock.monotonicMs() >= endMs) throw error
    }
  }
}

function agoText(agoMs: number): string {
  return `${Math.floor(agoMs / 60_000)}m${Math.ceil(agoMs % 60_000)}ms`
}
