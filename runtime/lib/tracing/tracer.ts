export type Attributes = Readonly<Record<string, string | number | boolean | undefined>>

export interface SpanEvent {
  readonly name: string
  readonly atMs: number
}

/** A span that has ended. Ids are hex as in W3C Trace Context; times are wall milliseconds of a central. */
export interface Span {
  readonly traceId: string
  readonly spanId: string
  readonly parentId: string | undefined
  readonly name: string
  readonly isServer?: true
  readonly startMs: number
  readonly endMs: number
  /** Names, numbers and codes. Never a value, and never the words of a person or a program: those may quote one. */
  readonly attributes: Attributes
  readonly events?: readonly SpanEvent[]
  /** A code or a state, where it failed. */
  readonly error?: string | undefined
}

/** Where spans go. */
export interface SpanSink {
  /** Never waits and never throws: a span that finds no room is dropped and counted. */
  record(span: Span): void
  /** Spans since the start. */
  readonly counts: { readonly sent: number; readonly dropped: number }
}

/** The span of a request, as far as the job that it causes needs it. */
export interface RequestSpan {
  readonly spanId: string
  readonly isSampled: boolean
}

/** Traces with a write that is not answered yet. */
const OPEN_TRACES_MAX = 10_000

/**
 * What REST and the leader share. The journal keeps the trace of a job and not the span that asked for it, so the
 * leader looks that span up here while the request is still open.
 */
export class Tracer {
  readonly sink: SpanSink
  readonly #open = new Map<string, Set<RequestSpan>>()

  constructor(sink: SpanSink) {
    this.sink = sink
  }

  /** Notes a write that has arrived. Answers what to call when it has ended. */
  openRequest(traceId: string, span: RequestSpan): () => void {
    if (this.#open.size >= OPEN_TRACES_MAX) return () => {}
    const spans = this.#open.get(traceId) ?? new Set()
    this.#open.set(traceId, spans.add(span))
    return () => {
      if (spans.delete(span) && spans.size === 0) this.#open.delete(traceId)
    }
  }

  /** The writes of a trace that are open now. */
  requestsOf(traceId: string): readonly RequestSpan[] {
    return [...(this.#open.get(traceId) ?? [])]
  }
}

/** The attribute that names who observed a span's result, under its current and its old name. */
export function reportedBy(observer: 'central' | 'agent' | 'process'): Readonly<Record<string, string>> {
  return { 'konor.reported_by': observer, 'konor.said_by': observer }
}
