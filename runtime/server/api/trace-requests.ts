import type { FastifyInstance, FastifyRequest } from 'fastify'
import { traceIdOf } from '../../../actors/domain/trace-id.ts'
import { rootState } from '../../core/contract/rest-terms.ts'
import { reportedBy, type Tracer } from '../../lib/tracing/tracer.ts'
import type { ApiContext } from './api-context.ts'
import { totalCounter } from './metrics/create-metrics.ts'

/** Creates a span for each authenticated write. Reads get none, because a waiting command sends hundreds. */
export function traceRequests(app: FastifyInstance, { clock, metrics }: ApiContext, tracer: Tracer): void {
  const { sink } = tracer
  app.addHook('onRequest', async (request, reply) => {
    const { method, traceId, traceparent, arrivedMs } = request
    if (method === 'GET' || method === 'HEAD') return
    const [, , spanId = '', flags = ''] = traceparent.split('-')
    const isSampled = (Number.parseInt(flags, 16) & 1) === 1
    const startMs = clock.wallMs()
    const close = tracer.openRequest(traceId, { spanId, isSampled })
    // Unlike the `onResponse` hook, this also fires when the client disconnects.
    reply.raw.once('close', () => {
      close()
      if (!isSampled || (request.principal === undefined && !request.isUnmet)) return
      const route = request.routeOptions.url ?? 'unknown'
      const status = reply.raw.headersSent ? reply.statusCode : undefined
      sink.record({
        traceId,
        spanId,
        parentId: parentOf(request),
        name: `${method} ${route}`,
        isServer: true,
        startMs,
        endMs: startMs + clock.monotonicMs() - arrivedMs,
        attributes: {
          'http.request.method': method,
          'http.route': route,
          'http.response.status_code': status,
          'konor.by': request.principal?.principal,
          'konor.clock': 'central',
          ...reportedBy('central'),
        },
        error: status !== undefined && status >= 500 ? String(status) : undefined,
      })
    })
  })
  const countTotal = totalCounter(metrics)
  metrics.onScrape(() => {
    for (const outcome of ['sent', 'dropped'] as const)
      countTotal('konor_trace_spans_total', { outcome }, sink.counts[outcome])
  })
}

/**
 * Returns the caller's span, unless `konor` generated it as a placeholder. A trace viewer would wait for such a span
 * forever.
 */
function parentOf({ headers: { traceparent, tracestate } }: FastifyRequest): string | undefined {
  if (typeof traceparent !== 'string' || traceIdOf(traceparent) === undefined) return undefined
  return String(tracestate).includes(rootState(traceparent)) ? undefined : traceparent.split('-')[2]
}
