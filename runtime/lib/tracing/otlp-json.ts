import type { Attributes, Span } from './tracer.ts'

const KIND_INTERNAL = 1
const KIND_SERVER = 2
const STATUS_ERROR = 2
/** Limits untrusted text. Agents and processes choose their own names. */
const TEXT_LENGTH_MAX = 256

/**
 * Encodes an `ExportTraceServiceRequest` as OTLP JSON: IDs in hex, enums as numbers, and 64-bit integers as strings
 * (opentelemetry-proto, `trace/v1/trace.proto`).
 */
export function otlpJson(resource: Attributes, spans: readonly Span[]): string {
  const scopeSpans = [{ scope: { name: 'konorkestra' }, spans: spans.map(spanOf) }]
  return JSON.stringify({
    resourceSpans: [{ resource: { attributes: otlpAttributes(resource) }, scopeSpans }],
  })
}

function spanOf(span: Span): object {
  const { traceId, spanId, parentId, name, startMs, endMs, attributes, events = [], error } = span
  return {
    traceId,
    spanId,
    parentSpanId: parentId,
    name: clipped(name),
    kind: span.isServer ? KIND_SERVER : KIND_INTERNAL,
    startTimeUnixNano: nanoseconds(startMs),
    // The wall clock can jump backward, and a new leader has a different clock.
    endTimeUnixNano: nanoseconds(Math.max(startMs, endMs)),
    attributes: otlpAttributes(
      endMs < startMs ? { ...attributes, 'konor.clock.went_back': true } : attributes,
    ),
    events: events.map(event => ({ name: event.name, timeUnixNano: nanoseconds(event.atMs) })),
    status: error === undefined ? {} : { code: STATUS_ERROR, message: error },
  }
}

function nanoseconds(wallMs: number): string {
  return `${Math.round(wallMs * 1_000)}000`
}

function otlpAttributes(attributes: Attributes): readonly object[] {
  return Object.entries(attributes).flatMap(([key, value]) =>
    value === undefined ? [] : [{ key, value: otlpValue(value) }],
  )
}

function otlpValue(value: string | number | boolean): object {
  if (typeof value === 'string') return { stringValue: clipped(value) }
  if (typeof value === 'boolean') return { boolValue: value }
  return Number.isInteger(value) ? { intValue: String(value) } : { doubleValue: value }
}

function clipped(text: string): string {
  return text.slice(0, TEXT_LENGTH_MAX).toWellFormed()
}
