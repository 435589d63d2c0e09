import type { RequestCount } from '../../../actors/domain/request-counts.ts'
import { countOf, httpOutcome } from '../../sdk/request-outcome.ts'

/** One answered request. It lacks the fields that the log does not show. */
export interface LoggedRequest {
  readonly status: number
  readonly method?: string | undefined
  /** Begins with a slash, and may have a query. */
  readonly path?: string | undefined
  readonly userAgent?: string | undefined
  readonly durationMs?: number | undefined
  /** Names the form of the line, without any of its text. */
  readonly shape?: string | undefined
}

/** A line that looks like a request, but whose status is unreadable. */
export type UnreadRequest = Pick<LoggedRequest, 'method' | 'path' | 'userAgent'>

/** One batch of lines. Revision 0 counts nothing. */
export interface Poll {
  readonly revision: number
  readonly atMs: number
}

/** The result of a line, with the revision of the poll in which it arrived. */
export type Reading = (LoggedRequest | (UnreadRequest & { readonly status: undefined })) &
  Pick<Poll, 'revision'>

/** A text line whose status is known only by its position. */
export interface FieldsLine extends UnreadRequest {
  readonly kind: 'fields'
  /** Identifies the writer's format. */
  readonly layout: string
  readonly fields: readonly string[]
  readonly requestAt: number
  readonly isQuoted: boolean
  /** The position of the status, if the line looks like the common format. */
  readonly commonAt: number | undefined
}

/** What one line records. Some servers log a request's `start` and `end` separately, under one `id`. */
export type LogEntry =
  | ({ readonly kind: 'request' | 'exception' } & LoggedRequest)
  | FieldsLine
  | ({ readonly kind: 'unread' } & UnreadRequest)
  | ({ readonly kind: 'start'; readonly id: string; readonly prefixWords?: number } & UnreadRequest)
  | {
      readonly kind: 'end'
      readonly id: string
      readonly status: number
      readonly durationMs?: number | undefined
      readonly prefixWords?: number
      readonly shape: string
    }
  /** Ends a started request that will have no `end`. */
  | {
      readonly kind: 'abort'
      readonly id: string
      readonly status: number | undefined
      readonly shape: string
    }
  /** A whole request, unless it has a `start`. Then an `end` follows. */
  | ({ readonly kind: 'error'; readonly id: string } & LoggedRequest)

/** Proxies log this status if the client left before the answer. */
export const UNANSWERED = 499

export function loggedCountOf(status: number): RequestCount {
  return countOf(status === UNANSWERED ? 'failed' : httpOutcome(status))
}

export const METHODS = 'GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS'

const ORIGIN = /^https?:\/\/[^/?]*\/?/

/** Accepts 200, `200` and `200 OK`. */
export function statusOf(value: unknown): number | undefined {
  if (typeof value !== 'string' && typeof value !== 'number') return undefined
  return /^[1-5]\d\d(?:$| [A-Z])/.test(String(value)) ? Number.parseInt(String(value)) : undefined
}

/** Servers log 0, 000 or -1 if they sent no response. */
export function isNoResponse(value: unknown): boolean {
  return value === 0 || value === '0' || value === '000' || value === -1 || value === '-1'
}

/** Returns the path and query of a path or a URL. */
export function pathOf(target: string): string | undefined {
  const path = target.startsWith('/') ? target : target.replace(ORIGIN, '/')
  return path.startsWith('/') ? path : undefined
}
