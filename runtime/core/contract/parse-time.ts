import { parseDuration } from '../../../actors/domain/duration.ts'

export const TIME_FORMATS = 'a duration such as 1h, or a timestamp such as 2026-01-31T12:00:00Z'

/** The zone is required, because central and its clients can be in different ones. */
const TIMESTAMP = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)$/i

/** Parses a timestamp, or a duration before `nowMs`. Returns undefined for any other text. */
export function parseTime(text: string, nowMs: number): number | undefined {
  const agoMs = parseDuration(text)
  if (agoMs !== undefined) return nowMs - agoMs
  const wallMs = TIMESTAMP.test(text) ? Date.parse(text) : NaN
  return Number.isNaN(wallMs) ? undefined : wallMs
}
