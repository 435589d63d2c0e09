import type { FastifyInstance, FastifyRequest } from 'fastify'
import { alertTestSchema } from '../../../core/contract/analytics-views.ts'
import { RECEIVER_TYPES } from '../../../monitoring/notifications/alerts/receivers.ts'
import type { ApiContext } from '../api-context.ts'
import { requireListed, listed } from '../guard-reads.ts'
import { callerOf } from '../authenticate.ts'
import { readerOf } from '../consistency.ts'
import { pageRequest, withOpaqueCursor } from '../cursor.ts'
import { redactAlert } from '../redact.ts'
import { pageOf } from '../schemas/components.ts'
import { nameParam, pageQuery, query, addRoute } from '../schemas/route-schema.ts'
import { array, object, oneOf, ref, type Schema, text } from '../../../core/manifest/json-schema.ts'

const tag = 'analytics'

const time: Schema<string> = {
  type: 'string',
  format: 'date-time',
  description: 'ISO 8601 (default range: the latest 60 time buckets)',
}

export function analyticsRoutes(app: FastifyInstance, context: ApiContext): void {
  healthRoutes(app, context)
  shareRoutes(app, context)
  alertRoutes(app, context)
  testRoute(app, context)
}

function listedNodes(control: ApiContext['control'], request: FastifyRequest) {
  return listed(readerOf({ control }, request), 'node')
}

function healthRoutes(app: FastifyInstance, { control }: ApiContext): void {
  const resolution = { ...oneOf('10s', '1m', '1h'), default: '10s' }
  addRoute(app, 'GET', '/api/v1/nodes/:name/health', {
    access: 'filtered',
    tag,
    summary: 'Get the current and past health of a node',
    params: nameParam,
    query: query({ from: time, to: time, resolution }),
    answers: { 200: ref('NodeHealth') },
    config: { answeredBy: 'leader' },
    async handler(request) {
      const { from, to, resolution: wanted } = request.query
      return control.nodeHealth(requireListed(readerOf({ control }, request), 'node', request.params.name), {
        resolution: wanted,
        ...(from === undefined ? {} : { fromMs: Date.parse(from) }),
        ...(to === undefined ? {} : { toMs: Date.parse(to) }),
      })
    },
  })

  const sort = {
    ...oneOf('name', 'round-trip', 'loss', 'lag', 'load', 'memory', 'heard'),
    default: 'name',
    description: 'sort by name, or least healthy first. The health order can change between pages',
  }

  addRoute(app, 'GET', '/api/v1/analytics/nodes', {
    access: 'filtered',
    tag,
    summary: 'List the current health of all nodes',
    query: pageQuery({ sort }),
    answers: { 200: pageOf('Vitals') },
    config: { answeredBy: 'leader' },
    async handler(request) {
      const { sort: order, ...page } = request.query
      const list = `analytics/nodes/${order}`
      return withOpaqueCursor(
        list,
        control.fleetHealth(pageRequest(list, page), order, listedNodes(control, request)),
      )
    },
  })
}

function shareRoutes(app: FastifyInstance, { control }: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/analytics/versions', {
    access: 'filtered',
    tag,
    summary: 'Count nodes by agent version',
    query: pageQuery(),
    answers: { 200: pageOf('VersionShare') },
    config: { answeredBy: 'leader' },
    handler: async request =>
      withOpaqueCursor(
        'versions',
        control.versions(pageRequest('versions', request.query), listedNodes(control, request)),
      ),
  })

  addRoute(app, 'GET', '/api/v1/analytics/platforms', {
    access: 'filtered',
    tag,
    summary: 'Count nodes by environment: cloud or on-premises',
    query: pageQuery(),
    answers: { 200: pageOf('PlatformShare') },
    config: { answeredBy: 'leader' },
    handler: async request =>
      withOpaqueCursor(
        'platforms',
        control.platforms(pageRequest('platforms', request.query), listedNodes(control, request)),
      ),
  })
}

function alertRoutes(app: FastifyInstance, { control }: ApiContext): void {
  const filters = { state: oneOf('raised', 'cleared'), kind: text('an alert kind, such as flapping') }
  const lists = [
    ['/api/v1/alerts', 'alerts', 'List alerts, newest first', {}],
    [
      '/api/v1/analytics/anomalies',
      'anomalies',
      'List detected anomalies, newest first',
      { answeredBy: 'leader' },
    ],
  ] as const
  for (const [path, list, summary, config] of lists)
    addRoute(app, 'GET', path, {
      access: 'filtered',
      tag,
      summary,
      query: pageQuery(filters),
      answers: { 200: pageOf('Alert') },
      config,
      async handler(request) {
        const { state, kind: given, ...page } = request.query
        const kind = given === 'drift-check-failing' ? 'unlooked-deployments' : given
        const reader = readerOf({ control }, request)
        const filter = { ...(state === undefined ? {} : { state }), ...(kind === undefined ? {} : { kind }) }
        const found = control.alerts(pageRequest(list, page), filter, address => reader.mayList(address))
        return withOpaqueCursor(list, { ...found, items: found.items.map(one => redactAlert(reader, one)) })
      },
    })
}

function testRoute(app: FastifyInstance, { control }: ApiContext): void {
  addRoute(app, 'POST', '/api/v1/alerts/test', {
    access: 'command',
    tag,
    summary: 'Send a test notification to each alert receiver and return the results',
    answers: { 200: object({ items: array(alertTestSchema(RECEIVER_TYPES)) }) },
    config: { happensAgain: true },
    handler: async request => ({ items: await control.testAlerts(callerOf(request)) }),
  })
}
