import { type RequestCount, requestCountOf } from '../../actors/domain/request-counts.ts'

export type RequestOutcome = 'succeeded' | 'refused' | 'failed'

/** UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE and DATA_LOSS. */
const GRPC_FAILURES = new Set([2, 4, 12, 13, 14, 15])
const GRPC_CODE_MAX = 16

export function httpOutcome(status: number): RequestOutcome {
  if (status < 300 || status === 304) return 'succeeded'
  return status < 500 ? 'refused' : 'failed'
}

/** A code that gRPC does not define fails, like UNKNOWN. */
export function grpcOutcome(code: number): RequestOutcome {
  if (code === 0) return 'succeeded'
  return code > 0 && code <= GRPC_CODE_MAX && !GRPC_FAILURES.has(code) ? 'refused' : 'failed'
}

export function countOf(outcome: RequestOutcome, total = 1): RequestCount {
  return requestCountOf(total, outcome === 'failed' ? total : 0, outcome === 'refused' ? total : 0)
}
