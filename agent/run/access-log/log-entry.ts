/** One answered request. It lacks the fields that the log does not show. */
export interface LoggedRequest {
  readonly status: number
  readonly method?: string | undefined
  /** Begins with a slash, and may have a query. */
  readonly path?: string | undefined
  readonly userAgent?: string | undefined
  readonly durationMs?: number | undefined
}

/** What one line records. Some servers log a request's `start` and `end` separately, under one `id`. */
export type LogEntry =
  | ({ readonly kind: 'request' | 'exception' } & LoggedRequest)
  | ({ readonly kind: 'start'; readonly id: string } & Omit<LoggedRequest, 'status'>)
  | {
      readonly kind: 'end'
      readonly id: string
      readonly status: number
      readonly durationMs?: number | undefined
    }
  /** Ends a started request that will have no `end`. */
  | { readonly kind: 'abort'; readonly id: string; readonly status: number | undefined }
  /** A whole request, unless it has a `start`. Then an `end` follows. */
  | ({ readonly kind: 'error'; readonly id: string } & LoggedRequest)

/** Proxies log this status if the client left before the answer. */
export const UNANSWERED = 499

export const METHODS = 'GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS'

const ORIGIN = /^https?:\/\/[^/?]*\/?/

/** Accepts 200, `200` and `200 OK`. */
export function statusOf(value: unknown): number | undefined {
  if (typeof value !== 'string' && typeof value !== 'number') return undefined
  return /^[1-5]\d\d(?:$| [A-Z])/.test(String(value)) ? Number.parseInt(String(value)) : undefined
}

/** Returns the path and query of a path or a URL. */
export function pathOf(target: string): string | undefined {
  const path = target.startsWith('/') ? target : target.replace(ORIGIN, '/')
  return path.startsWith('/') ? path : undefined
}
