// Finds when a write began, across a follower and a client's retries. A mitigation can overtake it from then on.

import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { Arrival } from '../../core/contract/caller.ts'
import { ELAPSED_HEADER } from '../../core/contract/rest-terms.ts'
import type { ApiContext } from './api-context.ts'
import { invalidRequest } from './error-handler.ts'

/** A follower's index at the time when it got the request's headers. */
const FOLLOWER_INDEX_HEADER = 'konor-arrival-index'
/**
 * A follower's index lags, so an earlier mitigation can look like a later one. A follower therefore sends it only after
 * it has held a request this long, for the upload or while it waited for a leader.
 */
const HELD_MS_MIN = 100

/** Records the arrival of each write that this central handles itself, before its body is read. */
export function recordArrivals(app: FastifyInstance, context: ApiContext): void {
  app.addHook('onRequest', async request => {
    if (request.method !== 'GET' && request.method !== 'HEAD') request.arrival = arrivalOf(request, context)
  })
}

function arrivalOf(request: FastifyRequest, { clock, control }: ApiContext): Arrival {
  const forwarded = request.askedFrom === undefined ? '' : String(request.headers[FOLLOWER_INDEX_HEADER])
  // Between two roles, a central's index is 0-0.
  const index = /^[1-9]\d*-\d+$/.test(forwarded) ? forwarded : control.index()
  const elapsedMs = elapsedMsOf(request)
  return elapsedMs === undefined ? { index } : { index, firstSentMs: clock.wallMs() - elapsedMs }
}

/** Call on a follower, before the body is read. The result returns the headers for each attempt to forward it. */
export function trackArrival(
  request: FastifyRequest,
  { clock, control }: ApiContext,
): () => Record<string, string> {
  const index = control.index()
  const elapsedMs = elapsedMsOf(request)
  return () => {
    const heldMs = Math.floor(clock.monotonicMs() - request.arrivedMs)
    return {
      [FOLLOWER_INDEX_HEADER]: heldMs < HELD_MS_MIN ? '' : index,
      ...(elapsedMs !== undefined && { [ELAPSED_HEADER]: String(elapsedMs + heldMs) }),
    }
  }
}

function elapsedMsOf({ headers }: FastifyRequest): number | undefined {
  const text = headers[ELAPSED_HEADER]
  if (text === undefined) return undefined
  if (/^\d{1,12}$/.test(String(text))) return Number(text)
  throw invalidRequest('header Konor-Elapsed-Ms: expected whole milliseconds, with at most 12 digits')
}
