import { isMap } from '../../../../actors/domain/is-map.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { readBodyText } from '../../../lib/io/http-response.ts'
import { outboundFetch } from '../../../lib/ports/node/outbound-fetch.ts'
import { tryParseJson } from '../../../lib/text/try-parse-json.ts'
import type { WebAddress } from '../web-address.ts'
import type { QueryPrometheus, PrometheusResult, Series } from './prometheus.ts'

/** Timeout for one query, including reading the response. */
export const QUERY_TIMEOUT_MS = 10_000
/** Attempts while Prometheus is unreachable or not ready. A transient failure should not stop a policy. */
export const QUERY_ATTEMPTS_MAX = 3
export const QUERY_PAUSE_MS = 2_000
/** A check needs only a few numbers, so a larger response indicates a wrong query. */
export const RESPONSE_BYTES_MAX = 1024 * 1024

/**
 * Queries the HTTP API of Prometheus or a compatible server. Does not follow redirects, which could leak the
 * credentials. Failure messages name only the host and omit the cause, which may contain secrets.
 */
export function queryOverHttp(address: WebAddress, clock: Clock): QueryPrometheus {
  return async (query, closing) => {
    for (let attempt = 1; ; attempt++) {
      const answer = await queryOnce(address, clock, query, closing)
      if (!('passing' in answer)) return answer
      if (attempt >= QUERY_ATTEMPTS_MAX || closing.aborted) return { failure: answer.failure }
      await new Promise<void>(resolve => clock.startTimer(QUERY_PAUSE_MS, resolve))
    }
  }
}

/** `passing` marks a transient failure, such as a Prometheus restart. */
type AttemptResult = PrometheusResult | { readonly failure: string; readonly passing: true }

async function queryOnce(
  { endpoint, authorization, host }: WebAddress,
  clock: Clock,
  query: string,
  closing: AbortSignal,
): Promise<AttemptResult> {
  const server = `Prometheus at ${host}`
  const attempt = new AbortController()
  const abort = (): void => attempt.abort()
  closing.addEventListener('abort', abort)
  const cancel = clock.startTimer(QUERY_TIMEOUT_MS, abort)
  try {
    const response = await outboundFetch(endpoint, {
      method: 'POST',
      redirect: 'manual',
      headers: {
        'content-type': 'application/x-www-form-urlencoded',
        accept: 'application/json',
        ...(authorization === undefined ? {} : { authorization }),
      },
      body: new URLSearchParams({ query }).toString(),
      signal: attempt.signal,
    })
    return await resultOf(response, server)
  } catch {
    // Do not retry after a timeout.
    if (attempt.signal.aborted)
      return { failure: `${server} did not respond within ${QUERY_TIMEOUT_MS / 1_000} s` }
    return { failure: `${server} is unreachable`, passing: true }
  } finally {
    cancel()
    closing.removeEventListener('abort', abort)
  }
}

async function resultOf(response: Response, server: string): Promise<AttemptResult> {
  const { status } = response
  if (status === 401 || status === 403) {
    await response.body?.cancel()
    return { failure: `${server} rejected the credentials in --prometheus (${status})` }
  }
  const text = await readBodyText(response, RESPONSE_BYTES_MAX)
  if (text === undefined) return { failure: `${server} returned more than ${RESPONSE_BYTES_MAX} bytes` }
  const answer = parseResponse(status, text, server)
  return status >= 502 && 'failure' in answer ? { ...answer, passing: true } : answer
}

/** Maximum number of characters to show from a Prometheus error message. */
const ERROR_LENGTH_MAX = 160

/** Parses a `/api/v1/query` response: a scalar, or a vector with one series per label set. */
function parseResponse(status: number, text: string, server: string): PrometheusResult {
  const body = fieldsOf(tryParseJson(text))
  if (body['status'] === 'error' && typeof body['error'] === 'string')
    return {
      failure: `${server} returned an error: ${body['error'].slice(0, ERROR_LENGTH_MAX).toWellFormed()}`,
    }
  if (status !== 200) return { failure: `${server} returned ${status}` }
  const { resultType, result } = fieldsOf(body['data'])
  if (body['status'] !== 'success' || !Array.isArray(result))
    return { failure: `${server} did not return a query result` }
  if (resultType !== 'scalar' && resultType !== 'vector')
    return { failure: `the query returns a ${String(resultType)} instead of one number per series` }
  const series = resultType === 'scalar' ? [{ labels: {}, value: sampleValue(result) }] : result.map(seriesOf)
  if (series.length === 0) return { failure: `${server} returned no data for the query` }
  // A warning can quote the address of a remote store with its credentials.
  const warning = `${server} returned a partial answer or a warning: run the query there to read it`
  return { series, ...(isPartial(body) && { warning }) }
}

/** Some versions of Prometheus list advice on style among the warnings. VictoriaMetrics sets `isPartial`. */
function isPartial({ warnings, isPartial: isMarked }: Readonly<Record<string, unknown>>): boolean {
  return (
    isMarked === true ||
    (Array.isArray(warnings) && warnings.some(one => !String(one).startsWith('PromQL info')))
  )
}

function seriesOf(given: unknown): Series {
  const { metric, value } = fieldsOf(given)
  const labels = Object.entries(fieldsOf(metric)).map(([name, text]) => [name, String(text)] as const)
  return { labels: Object.fromEntries(labels), value: sampleValue(value) }
}

/** A sample is `[time, "number as text"]`. */
function sampleValue(sample: unknown): number {
  const text: unknown = Array.isArray(sample) ? sample[1] : undefined
  if (text === '+Inf') return Infinity
  if (text === '-Inf') return -Infinity
  return typeof text === 'string' && text !== '' ? Number(text) : Number.NaN
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return isMap(value) ? value : {}
}
