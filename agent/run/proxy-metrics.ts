// Proxies count one request in several series. Each function turns their increases into samples that count it once.

import type { Sample } from './metric-samples.ts'

export const HAPROXY_RESPONSES = 'haproxy_frontend_http_responses_total'
export const CADDY_RESPONSES = 'caddy_http_request_duration_seconds_count'
const CADDY_REQUESTS = 'caddy_http_requests_total'
const CADDY_ERRORS = 'caddy_http_request_errors_total'

/** The handlers that answer a request. Others, such as `encode`, count it again. A site is a `subroute`. */
const CADDY_RESPONDERS = /^(?:subroute|reverse_proxy|file_server|static_response|error|metrics)$/
/** The usual status of a handler's errors. */
const CADDY_ERROR_CODES = new Map([
  ['file_server', '404'],
  ['authentication', '401'],
])

/** Only frontends see every error. Their successes include scrapes and probes, so those come from the backends. */
export function haproxyRequests(samples: readonly Sample[]): readonly Sample[] {
  const hasBackends = samples.some(({ metric }) => metric !== HAPROXY_RESPONSES)
  return samples
    .filter(one => (one.metric !== HAPROXY_RESPONSES) === (hasBackends && label(one, 'code') === '2xx'))
    .map(one => withCode(one))
}

/** Traefik records the code of a gRPC call as UNKNOWN, also after a success. */
export function traefikRequests(samples: readonly Sample[]): readonly Sample[] {
  return samples.filter(one => label(one, 'protocol') !== 'grpc').map(one => withCode(one))
}

/** A sidecar also counts its pod's outgoing calls. A failed gRPC call has status 200. */
export function istioRequests(samples: readonly Sample[]): readonly Sample[] {
  return samples
    .filter(one => label(one, 'reporter') === 'destination')
    .map(one => {
      const grpc = label(one, 'response_code') === '200' ? label(one, 'grpc_response_status') : ''
      return grpc === '' ? one : { ...one, labels: new Map([['grpc_code', grpc]]) }
    })
}

export function caddyRequests(samples: readonly Sample[]): readonly Sample[] {
  const answers = [
    ...samples.filter(({ metric }) => metric === CADDY_RESPONSES),
    ...groupsOf(samples, ['server', 'host', 'handler']).flatMap(errorsWithoutStatus),
  ].filter(({ value }) => value > 0)
  return groupsOf(answers, ['server', 'host', 'method', 'code'])
    .flatMap(group => {
      const responders = group.filter(one => CADDY_RESPONDERS.test(label(one, 'handler')))
      // Another handler has answered, or its name stands for a whole route.
      return responders.length > 0 ? responders : group.toSorted((a, b) => b.value - a.value).slice(0, 1)
    })
    .filter(one => label(one, 'handler') !== 'metrics')
    .map(one =>
      withCode(one, one.labels.get('code') ?? CADDY_ERROR_CODES.get(label(one, 'handler')) ?? '5xx'),
    )
}

/** Caddy 2.6 records no status for a handler's error, such as a refused upstream. Later versions record both. */
function errorsWithoutStatus(handler: readonly Sample[]): readonly Sample[] {
  const of = (metric: string): readonly Sample[] => handler.filter(one => one.metric === metric)
  const answered = of(CADDY_RESPONSES).reduce((sum, { value }) => sum + value, 0)
  const unanswered = (of(CADDY_REQUESTS)[0]?.value ?? Infinity) - answered
  return of(CADDY_ERRORS).map(one => ({ ...one, value: Math.min(one.value, unanswered) }))
}

/** A request that closed without a response fails. Proxies record it as `499` or `other`. */
function withCode(sample: Sample, code = label(sample, 'code')): Sample {
  return { ...sample, labels: new Map([['code', code === '499' || code === 'other' ? '5xx' : code]]) }
}

function label({ labels }: Sample, name: string): string {
  return labels.get(name) ?? ''
}

function groupsOf(samples: readonly Sample[], names: readonly string[]): readonly (readonly Sample[])[] {
  const groups = new Map<string, Sample[]>()
  for (const sample of samples) {
    const key = names.map(name => label(sample, name)).join('\n')
    const group = groups.get(key) ?? []
    group.push(sample)
    groups.set(key, group)
  }
  return [...groups.values()]
}
