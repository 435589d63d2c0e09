import type { FastifyReply } from 'fastify'
import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { ResetView } from '../../core/contract/views.ts'
import type { EventView } from '../../core/contract/views.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import {
  EVENT_HEARTBEAT_MS,
  EVENT_STALL_MS_MAX,
  EVENT_STREAMS_PER_CLIENT_MAX,
} from '../../core/contract/rest-terms.ts'
import { DURATION_PATTERN } from '../../../actors/domain/duration.ts'
import type { Schema } from '../../core/manifest/json-schema.ts'
import type { Metrics } from './metrics/create-metrics.ts'

interface Stream {
  readonly raw: ServerResponse
  readonly events: AsyncIterable<EventView | ResetView>
  readonly signal: AbortSignal
  /** Whether the client is still authorized. Checked on each revocation and heartbeat. */
  readonly mayRead: () => boolean
  /** Returns the event as the client may see it, or undefined if it is hidden. */
  readonly redact: (event: EventView | ResetView) => EventView | ResetView | undefined
  readonly group: string | undefined
  /** Whether to send each event's type as the SSE event type. */
  readonly isTyped: boolean
  readonly clock: Clock
  readonly metrics: Metrics
}

/**
 * Writes events until the client disconnects, the server closes or the source ends. A full socket applies backpressure
 * to the source, whose buffer limit then drops a slow client. That client reconnects with its last ID and loses
 * nothing.
 */
export async function streamEvents(stream: Stream): Promise<void> {
  const { raw, signal, mayRead, group, isTyped, metrics } = stream
  let passedId: string | undefined
  const stopHeartbeat = repeat(stream.clock, EVENT_HEARTBEAT_MS, () => {
    if (!mayRead() || raw.writableNeedDrain) return
    raw.write(heartbeatFrame(passedId))
    passedId = undefined
  })
  try {
    for await (const event of stream.events) {
      if (signal.aborted || (isRevocation(event) && !mayRead())) break
      const isWanted = 'reset' in event || group === undefined || concernsGroup(event, group)
      const visible = isWanted ? stream.redact(event) : undefined
      if (visible === undefined) {
        passedId = event.id
        continue
      }
      passedId = undefined
      metrics.count('konor_events_sent_total', {})
      if (!raw.write(eventFrame(visible, isTyped))) await drained(stream)
    }
  } catch (error) {
    if (signal.aborted) return
    if (!isKonorError(error, 'KONOR_ENGINE_SLOW_CONSUMER')) throw error
    metrics.count('konor_events_slow_consumers_total', {})
  } finally {
    stopHeartbeat()
    raw.end()
  }
}

function isRevocation(event: EventView | ResetView): boolean {
  return !('reset' in event) && /^(key|person)\.revoked$/.test(event.type)
}

/** Waits for the socket to drain. Disconnects a client that stalls for too long. */
async function drained({ raw, signal, clock }: Stream): Promise<void> {
  const stopWaiting = clock.startTimer(EVENT_STALL_MS_MAX, () => raw.destroy())
  try {
    await once(raw, 'drain', { signal })
  } finally {
    stopWaiting()
  }
}

function repeat(clock: Clock, everyMs: number, act: () => void): () => void {
  let cancel = clock.startTimer(everyMs, tick)
  function tick(): void {
    act()
    cancel = clock.startTimer(everyMs, tick)
  }
  return () => cancel()
}

/** Matches an event ID, `TIMELINE-SEQ.K`. */
export const EVENT_ID_PATTERN = '^[0-9]{1,15}-[0-9]{1,15}\\.[0-9]{1,15}$'

/** The stream's starting point, as an event ID or a duration. */
export const sinceSchema: Schema<string> = {
  type: 'string',
  pattern: `${EVENT_ID_PATTERN}|${DURATION_PATTERN}`,
  title: 'an event ID or a duration,',
  examples: ['1-42.0', '10m', '1h30m'],
}

/**
 * Formats one event for `text/event-stream`. JSON has no line breaks, so one `data` line suffices. A browser receives
 * only the event types that it subscribes to, so untyped frames let it receive all.
 */
function eventFrame(event: EventView | ResetView, isTyped = true): string {
  if ('reset' in event) {
    const { id, groups, nodes } = event
    return `id: ${id}\nevent: reset\ndata: ${JSON.stringify({ id, groups, nodes })}\n\n`
  }
  const type = isTyped ? `event: ${event.type}\n` : ''
  return `id: ${event.id}\n${type}data: ${JSON.stringify(event)}\n\n`
}

/**
 * Formats a keepalive. With an ID, it also advances the client past filtered events, because an `id` line without
 * `data` is stored but dispatches nothing (HTML standard, 9.2.6).
 */
function heartbeatFrame(passedId: string | undefined): string {
  return passedId === undefined ? ': heartbeat\n\n' : `: heartbeat\nid: ${passedId}\n\n`
}

/** Whether an event has a group's address, an address below it, or the group's name in its data. */
function concernsGroup(event: EventView, group: string): boolean {
  const [, name] = event.address.split('/', 2)
  const kind = event.address.slice(0, event.address.indexOf('/'))
  return event.data['group'] === group || (name === group && GROUP_KINDS.has(kind))
}

const GROUP_KINDS: ReadonlySet<string> = new Set(['group', 'rollout', 'sub'])

export const EVENT_STREAM = 'text/event-stream'

/**
 * Closes the connection with its stream. A keep-alive connection would delay shutdown until it has been idle for over
 * a minute.
 */
const STREAM_HEADERS = { 'Content-Type': EVENT_STREAM, 'X-Accel-Buffering': 'no', Connection: 'close' }

/** Limits open event streams per client, so that one client's leak cannot starve others. */
export interface StreamLimits {
  /** Acquires a slot, or throws `KONOR_API_STREAMS_EXHAUSTED`. Returns an idempotent release function. */
  take(client: string): () => void
  readonly open: number
}

export function createStreamLimits(perClientMax = EVENT_STREAMS_PER_CLIENT_MAX): StreamLimits {
  const byClient = new Map<string, number>()
  let open = 0
  return {
    take(client) {
      const own = byClient.get(client) ?? 0
      if (own >= perClientMax) throw exhausted(perClientMax)
      open++
      byClient.set(client, own + 1)
      let taken = true
      return () => {
        if (!taken) return
        taken = false
        open--
        const left = (byClient.get(client) ?? 1) - 1
        if (left > 0) byClient.set(client, left)
        else byClient.delete(client)
      }
    },
    get open() {
      return open
    },
  }
}

function exhausted(bound: number): KonorError {
  return new KonorError(
    'KONOR_API_STREAMS_EXHAUSTED',
    `you already have ${bound} open event streams: close one first`,
    { details: { bound } },
  )
}

/** Takes the response over from Fastify and writes the head of an event stream. */
export function beginStream(reply: FastifyReply, headers: Readonly<Record<string, string>> = {}): void {
  reply.hijack()
  reply.raw.writeHead(200, { ...reply.getHeaders(), ...STREAM_HEADERS, ...headers } as Record<string, string>)
}
