// Finds a program's request counters among its metrics.

import type { Durations } from '../../actors/domain/durations.ts'
import {
  type RequestCount,
  type RouteCount,
  type RouteName,
  sumOfRequests,
} from '../../actors/domain/request-counts.ts'
import type { RequestCounter } from '../sdk/request-counter.ts'
import { countOf, grpcOutcome, httpOutcome, type RequestOutcome } from '../sdk/request-outcome.ts'
import { grpcRoute, pathRoute, templateRoute } from '../sdk/route-names.ts'
import { increasesOf, readSamples, type Sample, type Samples } from './metric-samples.ts'
import {
  CADDY_RESPONSES,
  caddyRequests,
  HAPROXY_RESPONSES,
  haproxyRequests,
  istioRequests,
  traefikRequests,
} from './proxy-metrics.ts'
import { durationsOf, RequestTimer, withTimed } from './request-timers.ts'

interface Family {
  readonly pattern: RegExp
  /** The main metric, if all that match are read together. Otherwise only the first match counts. */
  readonly main?: string
  readonly requestsOf?: (increases: readonly Sample[]) => readonly Sample[]
}

const RACK_REQUESTS = 'http_server_requests_total'

/** In order of preference. Several of them often count the same requests. */
const HTTP_FAMILIES: readonly Family[] = [
  {
    pattern: /^haproxy_(?:front|back)end_http_responses_total$/,
    main: HAPROXY_RESPONSES,
    requestsOf: haproxyRequests,
  },
  {
    pattern: /^caddy_http_request(?:s_total|_errors_total|_duration_seconds_count)$/,
    main: CADDY_RESPONSES,
    requestsOf: caddyRequests,
  },
  ...['entrypoint', 'router', 'service'].map(level => ({
    pattern: new RegExp(`^traefik_${level}_requests_total$`),
    requestsOf: traefikRequests,
  })),
  // Micrometer
  { pattern: /^http_server_requests_seconds_count$/ },
  // OpenTelemetry's stable and earlier conventions. Some exporters omit the unit.
  { pattern: /^http_server_request_duration(?:_seconds)?_count$/ },
  { pattern: /^http_server_duration(?:_milliseconds|_seconds)?_count$/ },
  // With promhttp and similar middleware, the application chooses the name, and may add a namespace.
  { pattern: /^http_requests?_total$/ },
  { pattern: /^http_request_duration_seconds_count$/ },
  {
    pattern:
      /^(?!caddy_|haproxy_|.*(?:client|outgoing|outbound|upstream))\w+_http_requests?_(?:total|duration_seconds_count)$/,
  },
  { pattern: /django_http_responses_total_by_status_view_method_total$/ },
  { pattern: /django_http_responses_total_by_status_total$/ },
  // The default names of echo-contrib, go-gin-prometheus, yabeda-rails and starlette-exporter
  { pattern: /^(?:echo|gin|rails|starlette)_requests_total$/ },
  // starlette-prometheus has a status only on its responses.
  { pattern: /^starlette_responses_total$/ },
  { pattern: /^http_server_(?:requests|exceptions)_total$/, main: RACK_REQUESTS, requestsOf: rackRequests },
  { pattern: /^istio_requests_total$/, requestsOf: istioRequests },
]
const GRPC_FAMILIES: readonly Family[] = [
  { pattern: /^grpc_server_handled_total$/ },
  { pattern: /^grpc_server_(?:call_duration_|processing_duration_)?seconds_count$/ },
  { pattern: /^rpc_server_duration(?:_milliseconds)?_count$/ },
]

const STATUS_LABELS = [
  'http_response_status_code',
  'http_status_code',
  'status_code',
  'code',
  'status',
  'http_status',
  'response_code',
  'statusCode',
]
const GRPC_STATUS_LABELS = ['grpc_code', 'grpc_status', 'grpc_status_code', 'rpc_grpc_status_code']
const ROUTE_LABELS = [
  'uri',
  'http_route',
  'http_target',
  'route',
  'path',
  'path_template',
  // Gin has both, and its `handler` is the name of a Go function.
  'url',
  'handler',
  'endpoint',
]
/** The index is the code. Libraries differ in case and underscores, and Go writes `Canceled`. */
const GRPC_CODES =
  `ok cancelled unknown invalidargument deadlineexceeded notfound alreadyexists permissiondenied
  resourceexhausted failedprecondition aborted outofrange unimplemented internal unavailable dataloss
  unauthenticated`.split(/\s+/)
/** For example `/shop.v1.Cart/Add`. An HTTP counter has status 200 for its failed calls too. */
const GRPC_ROUTE = /^\/(?:\w+\.)+[A-Z]\w*\/[A-Z]\w*$/
const DJANGO_PROBE_VIEW = /^prometheus-django-metrics$|health[-_]?check/i

export interface RequestReading {
  /** The names of the counters in use: at most one for HTTP, and one for gRPC. */
  readonly metrics: readonly string[]
  /** The requests since the previous text. Undefined after a reset. */
  readonly count: RequestCount | undefined
  /** Those of them whose series names a route. A route may appear more than once. */
  readonly routes: readonly RouteCount[]
  /** The durations of their successes. Each success has the mean of its series. */
  readonly durations: Durations
}

export function addReading(
  counter: RequestCounter,
  reading: RequestReading,
  revision: number | undefined,
): void {
  if (reading.count?.total) counter.add(reading.count, revision)
  for (const one of reading.routes) counter.addRoute(one, one, revision)
  for (const [bucket, count] of reading.durations.entries()) counter.addToBucket(bucket, count, revision)
}

/** Reads the successive scrapes of one program. */
export class RequestMetrics {
  readonly #ignoredPaths: RegExp
  /** One family of each list counts. */
  readonly #choices: readonly (readonly Family[])[]
  #samples: Samples = new Map()
  /** By the name of a counter in use. */
  #timers: ReadonlyMap<string, RequestTimer> = new Map()

  /** `metric` is a valid metric name that replaces the known counters. It may omit `_total` or `_count`. */
  constructor(ignoredPaths: RegExp, metric?: string) {
    this.#ignoredPaths = ignoredPaths
    this.#choices = metric === undefined ? [HTTP_FAMILIES, GRPC_FAMILIES] : [[namedFamily(metric)]]
  }

  read(text: string): RequestReading {
    const families = this.#choices.flat()
    const samples = readSamples(text, metric => families.some(({ pattern }) => pattern.test(metric)))
    const counters = this.#choices.flatMap(one => preferredCounter(one, [...samples.values()]) ?? [])
    // Only a counter in use can show a reset.
    const before = new Map([...this.#samples].filter(([, one]) => counters.some(({ has }) => has(one))))
    const increases = increasesOf(before, samples)
    this.#samples = samples
    this.#timers = new Map(
      counters.map(({ name }) => [name, this.#timers.get(name) ?? new RequestTimer(name)]),
    )
    const requests = counters
      .flatMap(({ name, has, requestsOf }) => {
        const timer = (this.#timers.get(name)?.read(text) ?? []).filter(
          one => (outcomeOf(one) ?? 'succeeded') === 'succeeded' && !this.#isProbe(one),
        )
        return requestsOf(withTimed(increases?.filter(has) ?? [], timer))
      })
      .flatMap(one => {
        const outcome = outcomeOf(one)
        return outcome !== undefined && one.value > 0 && !this.#isProbe(one) ? { ...one, outcome } : []
      })
    const counts = requests.map(one => ({ ...routeNameOf(one), ...countOf(one.outcome, one.value) }))
    return {
      metrics: counters.map(({ name }) => name),
      count: increases && sumOfRequests(counts),
      routes: counts.filter(({ route, path }) => route ?? path),
      durations: durationsOf(requests.filter(({ outcome }) => outcome === 'succeeded')),
    }
  }

  #isProbe(sample: Sample): boolean {
    // A Django view has a name, such as `shop:health`, or a module path. Rails has the controller `rails/health`.
    const view = sample.labels.get('view') ?? sample.labels.get('controller') ?? ''
    return (
      DJANGO_PROBE_VIEW.test(view) ||
      [...routesOf(sample), `/${view.split(/[.:/]/).at(-1)}`].some(route => this.#ignoredPaths.test(route)) ||
      [...sample.labels.values()].some(label => label.startsWith('grpc.health.v1.Health'))
    )
  }
}

/** Ruby's Prometheus client counts a request that raises an exception in a second metric only. */
function rackRequests(samples: readonly Sample[]): readonly Sample[] {
  return samples.map(one =>
    one.metric === RACK_REQUESTS ? one : { ...one, labels: new Map([['code', '500']]) },
  )
}

function namedFamily(metric: string): Family {
  const known = HTTP_FAMILIES.find(({ main }) => main === metric)
  return known ?? { pattern: new RegExp(`^${metric}(?:_total|_count)?$`) }
}

interface Counter extends Required<Pick<Family, 'requestsOf'>> {
  readonly name: string
  readonly has: (sample: Sample) => boolean
}

function preferredCounter(families: readonly Family[], samples: readonly Sample[]): Counter | undefined {
  for (const { pattern, main, requestsOf = (all: readonly Sample[]) => all } of families) {
    const first = samples.find(one => pattern.test(one.metric) && (main ?? outcomeOf(one)) !== undefined)
    if (first === undefined) continue
    const has = (one: Sample): boolean =>
      main === undefined
        ? one.metric === first.metric && outcomeOf(one) !== undefined
        : pattern.test(one.metric)
    return { name: main ?? first.metric, has, requestsOf }
  }
  return undefined
}

/** Returns undefined if the sample has no usable status. */
function outcomeOf(sample: Sample): RequestOutcome | undefined {
  const { metric, labels } = sample
  const valuesOf = (names: readonly string[]): string[] => names.flatMap(name => labels.get(name) || [])
  const statuses = valuesOf(STATUS_LABELS)
  const status = statuses.find(label => /^\d(?:\d\d|xx)$/i.test(label))
  const isGrpc = status === undefined && metric.includes('grpc')
  const code = valuesOf(GRPC_STATUS_LABELS)[0] ?? (isGrpc ? statuses[0] : undefined)
  if (code !== undefined) {
    const name = code.toLowerCase().replaceAll('_', '').replace('canceled', 'cancelled')
    return grpcOutcome(/^\d+$/.test(code) ? Number(code) : GRPC_CODES.indexOf(name))
  }
  if (routesOf(sample).some(route => GRPC_ROUTE.test(route))) return undefined
  if (status !== undefined) return httpOutcome(Number(status.replace(/xx/i, '00')))
  // For a request without a response, OpenTelemetry has an `error_type`, and Istio has the status 0.
  return labels.get('error_type') || labels.get('response_code') === '0' ? 'failed' : undefined
}

/** Only a label that is a template by definition is sent to central. Any other may have a request's own path. */
function routeNameOf(sample: Sample): RouteName {
  const label = (...names: readonly string[]): string =>
    names.flatMap(name => sample.labels.get(name) || [])[0] ?? ''
  const method = label('method', 'http_method', 'http_request_method').toUpperCase()
  const call = label('grpc_method', 'rpc_method')
  if (call !== '')
    return grpcRoute(`/${[label('grpc_service', 'rpc_service'), call].filter(Boolean).join('/')}`)
  const action = label('action') && label('controller') && `${label('controller')}#${label('action')}`
  const template = label('http_route', 'view') || action
  if (template !== '') return templateRoute(method, template)
  const [path] = routesOf(sample)
  return path === undefined ? {} : pathRoute(method, path)
}

/** A handler's name, such as `healthz`, has no slash. */
function routesOf({ labels }: Sample): readonly string[] {
  return ROUTE_LABELS.flatMap(name => labels.get(name)?.replace(/^(?:GET )?\/?/, '/') ?? [])
}
