import { EVENT_HEARTBEAT_MS } from '../core/contract/rest-terms.ts'
import type { Clock } from '../lib/ports/clock.ts'

export interface StreamedEvent {
  readonly id: string | undefined
  readonly event: string
  readonly data: string
}

/** Longest single line that is read: a server that sends more is not one of ours. */
const LINE_LENGTH_MAX = 64 * 1024 * 1024

/** The events of a `text/event-stream` body (HTML standard, 9.2.6). An id without data only moves the position. */
export async function* readEventStream(
  body: AsyncIterable<Uint8Array>,
  onPosition: (id: string) => void = () => {},
): AsyncGenerator<StreamedEvent> {
  let id: string | undefined
  let event = ''
  let data: string[] = []
  for await (const line of linesOf(body)) {
    if (line === '') {
      if (id !== undefined) onPosition(id)
      if (data.length > 0) yield { id, event: event || 'message', data: data.join('\n') }
      event = ''
      data = []
      continue
    }
    const [, field, value = ''] = /^([^:]*)(?:: ?(.*))?$/s.exec(line) ?? []
    if (field === 'id') id = value
    else if (field === 'event') event = value
    else if (field === 'data') data.push(value)
  }
}

async function* linesOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of body) {
    rest += decoder.decode(chunk, { stream: true })
    if (rest.length > LINE_LENGTH_MAX) throw new RangeError('a line of the event stream is too long')
    const lines = rest.split(/\r?\n/)
    rest = lines.pop() ?? ''
    yield* lines
  }
}

/** A connection that lost three heartbeats is dead, though nothing has closed it. */
export const SILENCE_MS_MAX = 3 * EVENT_HEARTBEAT_MS

/** The body of a stream. It ends early with the signal, and when nothing came for `silenceMs` while it was read. */
export async function* chunksOf(
  { body }: Response,
  clock: Clock,
  silenceMs: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array> {
  if (body === null) return
  const reader = body.getReader()
  // Cancelling fails for a body that broke, and `read` tells of that.
  const close = (): void => void reader.cancel().catch(() => {})
  signal?.addEventListener('abort', close)
  try {
    while (signal?.aborted !== true) {
      const stopWaiting = clock.startTimer(silenceMs, close)
      const { done, value } = await reader.read().finally(stopWaiting)
      if (done) return
      yield value
    }
  } finally {
    signal?.removeEventListener('abort', close)
    close()
  }
}
