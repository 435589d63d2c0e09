import type { Clock } from '../../../lib/ports/clock.ts'
import { textOf } from '../../../lib/ports/http-answer.ts'
import { outboundFetch } from '../../../lib/ports/node/outbound-fetch.ts'
import type { WebAddress } from '../web-address.ts'
import type { AskPrometheus, PrometheusAnswer } from './prometheus.ts'

/** How long Prometheus may take for one query, its answer included. */
export const QUERY_TIMEOUT_MS = 10_000
/** Attempts while it cannot be reached or is not ready: a policy should not stop over a moment's trouble. */
export const QUERY_ATTEMPTS_MAX = 3
export const QUERY_PAUSE_MS = 2_000
/** A longer answer is one to another question: a check looks at a few numbers. */
export const ANSWER_BYTES_MAX = 1024 * 1024

/**
 * Asks over the HTTP API of Prometheus, and of all that speak it. Redirects are not followed: they could lead the
 * credentials elsewhere. What went wrong is said with the host alone, and causes are dropped, since they may hold more.
 */
export function askOverHttp(address: WebAddress, clock: Clock): AskPrometheus {
  return async (query, closing) => {
    for (let attempt = 1; ; attempt++) {
      const answer = await askOnce(address, clock, query, closing)
      if (!('passing' in answer)) return answer
      if (attempt >= QUERY_ATTEMPTS_MAX || closing.aborted) return { failure: answer.failure }
      await new Promise<void>(resolve => clock.startTimer(QUERY_PAUSE_MS, resolve))
    }
  }
}

/** `passing`: it may be over in a moment, as when Prometheus is started again. */
type Attempted = PrometheusAnswer | { readonly failure: string; readonly passing: true }

async function askOnce(
  { endpoint, authorization, host }: WebAddress,
  clock: Clock,
  query: string,
  closing: AbortSignal,
): Promise<Attempted> {
  const who = `Prometheus at ${host}`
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
    return await answerOf(response, who)
  } catch {
    // What was waited for so long already is not waited for again.
    if (attempt.signal.aborted)
      return { failure: `${who} did not respond within ${QUERY_TIMEOUT_MS / 1_000} s` }
    return { failure: `${who} is unreachable`, passing: true }
  } finally {
    cancel()
    closing.removeEventListener('abort', abort)
  }
}

async function answerOf(response: Response, who: string): Promise<Attempted> {
  const { status } = response
  if (status === 401 || status === 403) {
    await response.body?.cancel()
    return { failure: `${who} rejected the credentials in --prometheus (${status})` }
  }
  const text = await textOf(response, ANSWER_BYTES_MAX)
  if (text === undefined) return { failure: `${who} returned more than ${ANSWER_BYTES_MAX} bytes` }
  const answer = readAnswer(status, text, who)
  return status >= 502 && 'failure' in answer ? { ...answer, passing: true } : answer
}

/** Characters of what Prometheus says of an error. */
const ERROR_LENGTH_MAX = 160

/**
 * Reads what `/api/v1/query` answered: a scalar, or a vector with a series for each set of labels. Series whose value
 * is no number (0/0) say nothing; when none is left, there is no answer.
 */
function readAnswer(status: number, text: string, who: string): PrometheusAnswer {
  const body = recordOf(parsed(text))
  if (body?.['status'] === 'error' && typeof body['error'] === 'string')
    return { failure: `${who} returned an error: ${body['error'].slice(0, ERROR_LENGTH_MAX).toWellFormed()}` }
  if (status !== 200) return { failure: `${who} returned ${status}` }
  const data = recordOf(body?.['data'])
  const { resultType, result } = data ?? {}
  if (body?.['status'] !== 'success' || !Array.isArray(result))
    return { failure: `${who} did not return a query result` }
  if (resultType !== 'scalar' && resultType !== 'vector')
    return { failure: `the query returns a ${String(resultType)} instead of one number per series` }
  const samples: readonly unknown[] =
    resultType === 'scalar' ? [result] : result.map(series => recordOf(series)?.['value'])
  const values = samples.map(valueOf).filter(value => !Number.isNaN(value))
  return values.length === 0 ? { failure: `${who} returned no data for the query` } : { values }
}

/** A sample is `[time, "text of a number"]`. */
function valueOf(sample: unknown): number {
  const text: unknown = Array.isArray(sample) ? sample[1] : undefined
  if (text === '+Inf') return Infinity
  if (text === '-Inf') return -Infinity
  return typeof text === 'string' && text !== '' ? Number(text) : Number.NaN
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

function recordOf(value: unknown): Readonly<Record<string, unknown>> | undefined {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as Readonly<Record<string, unknown>>)
    : undefined
}
