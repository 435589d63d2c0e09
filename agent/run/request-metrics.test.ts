import { readFileSync } from 'node:fs'
import test from 'ava'
import { ignoredPathPattern } from '../sdk/ignored-requests.ts'
import { RequestMetrics } from './request-metrics.ts'

function read(text: string, metric?: string) {
  const { metrics, count } = new RequestMetrics(ignoredPathPattern(), metric).read(text)
  return { metrics, count }
}
const scraped = (program: string): string => readFileSync(`agent/run/scraped/${program}.txt`, 'utf8')

for (const [metric, status, route] of [
  ['http_server_requests_seconds_count', 'status', 'uri'],
  ['http_server_request_duration_seconds_count', 'http_response_status_code', 'http_route'],
  ['http_server_duration_count', 'http_status_code', 'http_route'],
  ['http_requests_total', 'code', 'handler'],
  ['http_request_duration_seconds_count', 'status_code', 'path'],
])
  test(`${metric} is the only family that counts, without its health routes`, t => {
    const text = [
      'promhttp_metric_handler_requests_total{code="200"} 99',
      'shop_http_requests_total{code="200"} 99',
      `${metric}{${route}="/a/{id}\\"",${status}="404",} 1.2E1 1700000000`,
      `${metric}{${status}="5xx"} 3.0 # {trace_id="a"} 1`,
      `${metric}{${status}="500"} NaN`,
      `${metric}{${route}="/actuator/health",${status}="503"} 99`,
      'shop_http_requests_total{code="500"} 99',
    ].join('\n')
    t.deepEqual(read(text), { metrics: [metric], count: { total: 15, failed: 3, refused: 12 } })
  })

// Besides probes and scrapes, each HTTP server answered 4 × 200, 304, 302, 2 × 4xx and 500, and had three errors.
for (const [program, total, failed, refused] of [
  // Its class 3xx includes the 304.
  ['haproxy', 12, 4, 4],
  ['traefik', 12, 4, 3],
  ['django', 12, 4, 3],
  // Two servers. On srv0, the upstream's 401 hides that of `basicauth`. On srv1, 2.6 records the latter as an error.
  ['caddy-2.11', 23, 8, 5],
  ['caddy-2.6', 23, 9, 4],
  ['grpc', 6, 2, 1],
] as const)
  test(`the output of ${program} counts no request twice, and no probe`, t => {
    t.deepEqual(read(scraped(program)).count, { total, failed, refused })
  })

for (const [metric, ...series] of [
  ['echo_requests_total', 'code="200",url="/cart"', 'code="500",url="/cart"', 'code="200",url="/healthz"'],
  ['gin_requests_total', 'code="200",url="/cart"', 'code="500",url="/cart"', 'code="200",url="/metrics"'],
  ['rails_requests_total', 'status="200"', 'status="500"', 'controller="rails/health",status="200"'],
  ['starlette_requests_total', 'status_code="200"', 'status_code="500"', 'path="/health",status_code="200"'],
  [
    'starlette_responses_total',
    'status_code="200"',
    'status_code="500"',
    'path_template="/ping",status_code="200"',
  ],
  [
    'istio_requests_total',
    'reporter="destination",response_code="200",grpc_response_status=""',
    'reporter="destination",response_code="0"',
    'reporter="source",response_code="200"',
  ],
  [
    'istio_requests_total',
    'reporter="destination",response_code="200",grpc_response_status="0"',
    'reporter="destination",response_code="200",grpc_response_status="14"',
  ],
])
  test(`${metric} counts {${series[1]}} as failed, and no probe or outgoing call`, t => {
    const text = series.map(labels => `${metric}{${labels}} 2`)
    t.deepEqual(read(['starlette_requests_total{method="GET"} 9', ...text].join('\n')), {
      metrics: [metric],
      count: { total: 4, failed: 2 },
    })
  })

test('an exception in a Rack application is a failed request', t => {
  const text =
    'http_server_exceptions_total{exception="KeyError"} 3\nhttp_server_requests_total{code="200"} 1'
  t.deepEqual(read(text), { metrics: ['http_server_requests_total'], count: { total: 4, failed: 3 } })
})

test('Caddy counts a total failure, and never its admin API', t => {
  for (const text of [
    'caddy_http_request_duration_seconds_count{code="502",handler="headers",method="GET",server="srv0"} 2',
    'caddy_http_request_errors_total{handler="subroute"} 2\ncaddy_http_requests_total{handler="subroute"} 2',
  ])
    t.deepEqual(read(text).count, { total: 2, failed: 2 })
  t.deepEqual(read('caddy_admin_http_requests_total{code="200",path="/load"} 1').metrics, [])
})

test('gRPC calls add to HTTP requests, and their HTTP status does not count', t => {
  const text = [
    'http_server_requests_seconds_count{status="200",uri="/cart"} 1',
    'http_server_requests_seconds_count{status="200",uri="/shop.v1.Cart/Add"} 6',
    'grpc_server_handled_total{grpc_code="Canceled"} 2',
    'grpc_server_handled_total{grpc_code="DataLoss"} 4',
    'rpc_server_duration_milliseconds_count{rpc_grpc_status_code="15"} 4',
  ].join('\n')
  t.deepEqual(read(text).count, { total: 7, failed: 4, refused: 2 })
})

test('--scrape-metric replaces the known counters', t => {
  const text = `${scraped('haproxy')}shop:answers_total{response_code="503"} 2`
  for (const name of ['shop:answers', 'shop:answers_total'])
    t.deepEqual(read(text, name), { metrics: ['shop:answers_total'], count: { total: 2, failed: 2 } })
  t.deepEqual(read(text, 'haproxy_frontend_http_responses_total'), read(text))
  t.deepEqual(read(text, 'haproxy_frontend_http_requests_total').metrics, [])
})

test('only a label that is a template by definition names a route', t => {
  const routeOf = (series: string) => new RequestMetrics(ignoredPathPattern()).read(`${series} 1`).routes[0]
  const names = [
    'http_server_request_duration_seconds_count{http_request_method="POST",http_route="/pay/{id}",http_response_status_code="200"}',
    'rails_requests_total{method="post",controller="carts",action="pay",status="200"}',
    'grpc_server_handled_total{grpc_service="shop.Cart",grpc_method="Add",grpc_code="OK"}',
    'gin_requests_total{method="GET",handler="example.com/shop/internal/web.Reset",url="/reset/17/token",code="200"}',
    'http_requests_total{code="200"}',
  ].map(series => routeOf(series)?.route ?? `path ${routeOf(series)?.path}`)
  t.deepEqual(names, [
    'POST /pay/{id}',
    'POST carts#pay',
    '/shop.Cart/Add',
    'path GET /reset/*/token',
    'path undefined',
  ])
})
