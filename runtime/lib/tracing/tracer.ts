export type Attributes = Readonly<Record<string, string | number | boolean | undefined>>

export interface SpanEvent {
  readonly name: string
  readonly atMs: number
}

/** A finished span. IDs are hex, as in W3C Trace Context. Times are central's wall-clock milliseconds. */
export interface Span {
  readonly traceId: string
  readonly spanId: string
  readonly parentId: string | undefined
  readonly name: string
  readonly isServer?: true
  readonly startMs: number
  readonly endMs: number
  /**
   * Only names, numbers and codes. Never a configuration value, or free text from a user or process, which may quote
   * one.
   */
  readonly attributes: Attributes
  readonly events?: readonly SpanEvent[]
  /** An error code or state, if the span failed. */
  readonly error?: string | undefined
}

export interface SpanSink {
  /** Never blocks or throws. If the queue is full, the span is dropped and counted. */
  record(span: Span): void
  /** Totals since startup. */
  readonly counts: { readonly sent: number; readonly dropped: number }
}

/** The parts of a request's span that the resulting job needs. */
export interface RequestSpan {
  readonly spanId: string
  readonly isSampled: boolean
}

/** Maximum number of traces with an in-flight write. */
const OPEN_TRACES_MAX = 10_000

/**
 * Shared by the REST API and the leader. The journal stores a job's trace ID but not its parent span, so the leader
 * looks up that span here while the request is in flight.
 */
export class Tracer {
  readonly sink: SpanSink
  readonly #open = new Map<string, Set<RequestSpan>>()

  constructor(sink: SpanSink) {
    this.sink = sink
  }

  /** Registers an in-flight write. Returns a function to call when it finishes. */
  openRequest(traceId: string, span: RequestSpan): () => void {
    if (this.#open.size >= OPEN_TRACES_MAX) return () => {}
    const spans = this.#open.get(traceId) ?? new Set()
    this.#open.set(traceId, spans.add(span))
    return () => {
      if (spans.delete(span) && spans.size === 0) this.#open.delete(traceId)
    }
  }

  /** Returns the in-flight writes of a trace. */
  requestsOf(traceId: string): readonly RequestSpan[] {
    return [...(this.#open.get(traceId) ?? [])]
  }
}

/** Returns the attribute that identifies who observed a span's result. */
export function reportedBy(observer: 'central' | 'agent' | 'process'): Readonly<Record<string, string>> {
  return { 'konor.reported_by': observer }
}
