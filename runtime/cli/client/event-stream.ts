import { isDuration } from '../../../actors/vocabulary/duration.ts'
import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { CliIo } from '../cli-io.ts'
import { sleep } from '../sleep.ts'
import type { Client } from './client.ts'
import { RemoteError } from './remote-error.ts'

interface Following {
  readonly group: string | undefined
  readonly since: string | undefined
  readonly signal: AbortSignal
  readonly io: CliIo
}

const RECONNECT_MS_MAX = 5_000

/** Public events, connecting again after the last one seen whenever the stream breaks, until the signal. */
export async function* followEvents(client: Client, following: Following): AsyncGenerator<StreamedEvent> {
  const { group, since, signal, io } = following
  let position = since
  let delayMs = 200
  let hasConnected = false
  let isLost = false
  while (!signal.aborted) {
    try {
      const isAgo = position !== undefined && isDuration(position)
      const query = isAgo ? { group, since: position } : { group }
      const response = await client.stream('/api/v1/events', query, isAgo ? undefined : position, signal)
      if (!hasConnected) await client.learnOthers()
      if (isLost) io.note('connected again: what happened meanwhile follows')
      isLost = false
      hasConnected = true
      delayMs = 200
      const body = response.body
      if (body !== null) yield* readEventStream(body, id => (position = id))
    } catch (error) {
      if (signal.aborted) return
      // A refusal does not pass by itself; nor does a central that was never there.
      if ((error instanceof RemoteError && !error.problem.retryable) || !hasConnected) throw error
      if (!isKonorError(error)) io.detail(`the stream broke: ${String(error)}`)
    }
    if (signal.aborted) return
    if (!isLost) io.note('connection lost; connecting again …')
    isLost = true
    await sleep(delayMs)
    delayMs = Math.min(delayMs * 2, RECONNECT_MS_MAX)
  }
}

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
  onPosition: (id: string) => void,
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
