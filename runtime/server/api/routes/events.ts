import type { FastifyInstance } from 'fastify'
import type { ApiContext } from '../api-context.ts'
import { authenticatedCallerOf, clientOf, isCredentialValid } from '../authenticate.ts'
import { EVENT_ID_PATTERN, EVENT_STREAM, sinceSchema, beginStream, streamEvents } from '../event-stream.ts'
import { redactEvent } from '../redact.ts'
import { negotiate } from '../representations.ts'
import { readerOf } from '../consistency.ts'
import { query, addRoute } from '../schemas/route-schema.ts'
import { boolean, text } from '../../../core/manifest/json-schema.ts'
import { invalidRequest } from '../error-handler.ts'
import { keepPermittedActions } from '../guard-actions.ts'

const STREAM =
  'Each message has an `id`, the event type in `event`, and an `Event` in `data`. ' +
  'If the requested position was compacted or belongs to another journal timeline, a `reset` message with a `Reset` replaces the lost events. ' +
  'A message without `data` only advances the position. Before the first `id`, the position is `Konor-Index` followed by `.999999999`. ' +
  'To resume on another central, also send the TIMELINE-SEQ part of the position as `?index=`. Otherwise, a lagging central responds with `reset`.'

/** Client reconnect delay, in milliseconds. */
const RECONNECT_MS = 1000

export function eventRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control, streams, closing, clock, metrics, logger } = context
  addRoute(app, 'GET', '/api/v1/events', {
    access: 'filtered',
    tag: 'events',
    summary: 'Stream events (SSE). Resume without gaps with `Last-Event-ID` or `since`',
    query: query({
      since: sinceSchema,
      group: text('filter by group'),
      typed: {
        ...boolean,
        default: true,
        description: 'if false, every event has the type `message`, so a browser needs only one listener',
      },
    }),
    answers: { 200: text(STREAM) },
    produces: [EVENT_STREAM],
    exposeHeadRoute: false,
    handler(request, reply) {
      negotiate(request.headers.accept, [EVENT_STREAM])
      // A reconnecting browser sends the header, which is newer than the position in the URL.
      const since = lastEventId(request.headers['last-event-id']) ?? request.query.since
      // Each event gets a new reader, because roles can change while the stream is open.
      readerOf(context, request)
      const leave = streams.take(clientOf(request))
      const gone = new AbortController()
      const signal = AbortSignal.any([gone.signal, closing])
      reply.raw.once('close', () => gone.abort())
      const mayRead = (): boolean => {
        if (!isCredentialValid(context, request)) gone.abort()
        return !gone.signal.aborted
      }
      beginStream(reply, { 'Konor-Index': control.index() })
      reply.raw.write(`retry: ${RECONNECT_MS}\n\n`)
      const events = control.events(since, signal)
      const { group, typed: isTyped } = request.query
      // A wide change has thousands of events, and a new reader checks every Namespace.
      let last: { readonly index: string; readonly reader: ReturnType<typeof readerOf> } | undefined
      streamEvents({
        raw: reply.raw,
        events,
        signal,
        mayRead,
        redact(event) {
          if (last?.index !== control.index())
            last = { index: control.index(), reader: readerOf(context, request) }
          const shown = redactEvent(last.reader, event)
          if (shown === undefined || !('reset' in shown)) return shown
          const caller = authenticatedCallerOf(request)
          return { ...shown, groups: shown.groups.map(keepPermittedActions(control, caller)) }
        },
        group,
        isTyped,
        clock,
        metrics,
      })
        .catch((err: unknown) => logger.error({ err, traceId: request.traceId }, 'event stream failed'))
        .finally(leave)
    },
  })
}

function lastEventId(header: string | string[] | undefined): string | undefined {
  if (header === undefined || header === '') return undefined
  if (typeof header === 'string' && new RegExp(EVENT_ID_PATTERN).test(header)) return header
  throw invalidRequest('header Last-Event-ID: expected TIMELINE-SEQ.K')
}
