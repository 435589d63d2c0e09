// Reads a program's request counter from the Prometheus text format, or from OpenMetrics.

/** In order of preference. Several of them often count the same requests. */
const FAMILIES = [
  // Micrometer
  /^http_server_requests_seconds_count$/,
  // OpenTelemetry's stable and earlier conventions. Some exporters omit the unit.
  /^http_server_request_duration(?:_seconds)?_count$/,
  /^http_server_duration(?:_milliseconds|_seconds)?_count$/,
  // With promhttp and similar middleware, the application chooses the name, and may add a namespace.
  /^http_requests?_total$/,
  /^http_request_duration_seconds_count$/,
  /^(?!.*(?:client|outgoing|outbound|upstream))\w+_http_requests?_(?:total|duration_seconds_count)$/,
]
const STATUS_LABELS = ['http_response_status_code', 'http_status_code', 'status_code', 'code', 'status']
const ROUTE_LABELS = ['uri', 'http_route', 'http_target', 'route', 'path', 'handler', 'endpoint', 'url']

const LINE_LENGTH_MAX = 16_384
const SAMPLE = /^(\w+_(?:count|total)) *\{((?:[^"}]|"(?:[^"\\]|\\.)*")*)\}\s*(\S+)/
const LABEL = /\b(\w+) *= *"((?:[^"\\]|\\.)*)"/g

/** The sums of one metric since the program started. */
export interface RequestTotals {
  readonly metric: string
  succeeded: number
  failed: number
}

/** Returns the totals of the preferred counter that has a status label, or undefined if there is none. */
export function readRequestTotals(text: string, ignoredPaths: RegExp): RequestTotals | undefined {
  let totals: RequestTotals | undefined
  let bestRank = Infinity
  for (const line of text.split('\n')) {
    const sample = line.length > LINE_LENGTH_MAX ? null : SAMPLE.exec(line)
    if (sample === null) continue
    const [, metric = '', labelText = '', valueText] = sample
    const rank = FAMILIES.findIndex(family => family.test(metric))
    const value = Math.floor(Number(valueText))
    if (rank < 0 || !Number.isSafeInteger(value) || value < 0) continue
    const labels = new Map([...labelText.matchAll(LABEL)].map(([, name, label]) => [name, label]))
    const status = STATUS_LABELS.map(name => labels.get(name)).find(label =>
      /^\d(?:\d\d|xx)$/i.test(label ?? ''),
    )
    // OpenTelemetry records an error without a response in `error_type`.
    if (status === undefined && !labels.get('error_type')) continue
    if (rank < bestRank) [bestRank, totals] = [rank, { metric, succeeded: 0, failed: 0 }]
    if (totals?.metric !== metric) continue
    // A handler's name, such as `healthz`, has no slash.
    const routes = ROUTE_LABELS.flatMap(name => labels.get(name)?.replace(/^(?:GET )?\/?/, '/') ?? [])
    if (routes.some(route => ignoredPaths.test(route))) continue
    totals[status === undefined || status >= '5' ? 'failed' : 'succeeded'] += value
  }
  return totals
}
