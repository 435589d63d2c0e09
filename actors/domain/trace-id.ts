/** Version `ff` is invalid. Versions above `00` may append fields, which are ignored. */
const TRACEPARENT =
  /^(?!ff)[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-[0-9a-f]{2}(?:(?<!^00.*)-[ -~]{0,456})?$/

/** Returns the trace ID of a W3C `traceparent`, or undefined if the header is missing, malformed or all zero. */
export function traceIdOf(traceparent: string | undefined): string | undefined {
  const [, traceId = '', spanId = ''] = TRACEPARENT.exec(traceparent ?? '') ?? []
  return /[^0]/.test(traceId) && /[^0]/.test(spanId) ? traceId : undefined
}
