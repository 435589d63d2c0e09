// Probes and scrapes usually succeed while real requests fail, so counting them would dilute the failure rate.

export const PROBE_USER_AGENT =
  /^(?:kube-probe\/|ELB-HealthChecker\/|GoogleHC\/|Consul Health Check|Envoy\/HC|Prometheus\/|konor)/

const PATHS_AND_BELOW =
  '/(?:health|healthz|healthcheck|livez|readyz|metrics|actuator|-/healthy|-/ready|grpc\\.health\\.v1\\.Health)'
/** Applications have real routes below these, such as `/live/scores`. */
const EXACT_PATHS = '/(?:live|ready|ping)'

/** Returns a pattern for the health and metrics paths, and for `more` and the paths below them. A query may follow. */
export function ignoredPathPattern(more: readonly string[] = []): RegExp {
  const escaped = more
    .filter(path => path !== '')
    .map(path => path.replace(/(?<=.)\/$/, '').replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&'))
  return new RegExp(`^(?:(?:${[PATHS_AND_BELOW, ...escaped].join('|')})(?:$|[/?])|${EXACT_PATHS}(?:$|\\?))`)
}
