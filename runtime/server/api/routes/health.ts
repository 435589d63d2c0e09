import type { FastifyInstance } from 'fastify'
import type { ApiContext } from '../api-context.ts'
import { readerOf } from '../consistency.ts'
import { listed } from '../guard-reads.ts'
import { addRoute } from '../schemas/route-schema.ts'
import { object, oneOf, ref, text } from '../../../core/manifest/json-schema.ts'
import { negotiate, RAW_TYPE } from '../representations.ts'

export function healthRoutes(app: FastifyInstance, { control, centrals }: ApiContext): void {
  addRoute(app, 'GET', '/health', {
    access: 'public',
    tag: 'health',
    summary: 'Check liveness',
    answers: { 200: object({ status: oneOf('live'), version: text() }) },
    handler: async () => ({ status: 'live', version: control.health().version }),
  })

  addRoute(app, 'GET', '/health/ready', {
    access: 'public',
    tag: 'health',
    summary: 'Check readiness, with the result of each check',
    answers: { 200: ref('Health'), 503: ref('Health') },
    async handler(_request, reply) {
      const health = control.health()
      const role = health.role ?? (centrals?.isLeader() === false ? 'following' : 'leading')
      return reply.status(health.ready ? 200 : 503).send({ ...health, role })
    },
  })
}

/** The media type of the Prometheus text format. Scrapers that prefer other formats also support it. */
const PROMETHEUS_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

/** Policies and Namespaces are the only resources that metrics name. No series names both. */
const SERIES_OF_RESOURCE = /^\w+\{(?:.*,)?(policy|namespace)="([^"]*)".*\n/gm

export function metricsRoutes(app: FastifyInstance, { control, metrics, streams }: ApiContext): void {
  const stop = metrics.onScrape(() => metrics.set('konor_event_streams', {}, streams.open))
  app.addHook('onClose', async () => stop())
  addRoute(app, 'GET', '/metrics', {
    access: 'filtered',
    tag: 'health',
    summary: 'Get metrics in the Prometheus text format',
    answers: { 200: text() },
    produces: [RAW_TYPE],
    async handler(request, reply) {
      negotiate(request.headers.accept, [RAW_TYPE])
      const reader = readerOf({ control }, request)
      const isListed = listed(reader, 'policy')
      const text = (await metrics.text()).replaceAll(SERIES_OF_RESOURCE, (line, kind: string, name: string) =>
        (kind === 'policy' ? isListed(name) : reader.may('viewer', name)) ? line : '',
      )
      return reply.type(PROMETHEUS_TYPE).send(text)
    },
  })
}
