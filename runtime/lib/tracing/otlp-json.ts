import type { Attributes, Span } from './tracer.ts'

const KIND_INTERNAL = 1
const KIND_SERVER = 2
const STATUS_ERROR = 2
/** Agents and programs choose their own names. */
const TEXT_LENGTH_MAX = 256

/**
 * An `ExportTraceServiceRequest` in the JSON encoding of OTLP: ids in hex, enums as numbers, integers of 64 bits as
 * text (opentelemetry-proto, `trace/v1/trace.proto`).
 */
export function otlpJson(resource: Attributes, spans: readonly Span[]): string {
  const scopeSpans = [{ scope: { name: 'konorkestra' }, spans: spans.map(spanOf) }]
  return JSON.stringify({ resourceSpans: [{ resource: { attributes: listOf(resource) }, scopeSpans }] })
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
    // A wall clock may be set back, and the next leader has another one.
    endTimeUnixNano: nanoseconds(Math.max(startMs, endMs)),
    attributes: listOf(endMs < startMs ? { ...attributes, 'konor.clock.went_back': true } : attributes),
    events: events.map(event => ({ name: event.name, timeUnixNano: nanoseconds(event.atMs) })),
    status: error === undefined ? {} : { code: STATUS_ERROR, message: error },
  }
}

function nanoseconds(wallMs: number): string {
  return `${Math.round(wallMs * 1_000)}000`
}

function listOf(attributes: Attributes): readonly object[] {
  return Object.entries(attributes).flatMap(([key, value]) =>
    value === undefined ? [] : [{ key, value: valueOf(value) }],
  )
}

function valueOf(value: string | number | boolean): object {
  if (typeof value === 'string') return { stringValue: clipped(value) }
  if (typeof value === 'boolean') return { boolValue: value }
  return Number.isInteger(value) ? { intValue: String(value) } : { doubleValue: value }
}

function clipped(text: string): string {
  return text.slice(0, TEXT_LENGTH_MAX).toWellFormed()
}
