import type { CancelTimer, Clock } from '../ports/clock.ts'
import { retryAfterMsOf, readBodyText } from '../io/http-response.ts'
import type { Logger } from '../ports/logger.ts'
import { outboundFetch } from '../ports/node/outbound-fetch.ts'
import { otlpJson } from './otlp-json.ts'
import type { Attributes, Span, SpanSink } from './tracer.ts'

/** Maximum number of queued spans, including those in flight. */
export const SPANS_WAITING_MAX = 8_192
const BATCH_SPANS_MAX = 256
/** Batching delay. It also keeps encoding off the critical path of a change. */
export const BATCH_DELAY_MS = 1_000
/** Cap of the exponential backoff. */
const PAUSE_MS_MAX = 30_000
const RESPONSE_MS_MAX = 10_000
const RESPONSE_BYTES_MAX = 64 * 1024
/** Maximum time that a dead collector can delay central's shutdown. */
const CLOSE_MS_MAX = 2_000
/** The only statuses that OTLP/HTTP allows to retry. */
const RETRYABLE: ReadonlySet<number> = new Set([429, 502, 503, 504])

export interface OtlpSettings {
  /** The full URL, usually ending in `/v1/traces`. It contains no credentials. */
  readonly endpoint: URL
  /** Called for each batch. The headers may hold secrets. */
  readonly headers: () => Readonly<Record<string, string>>
  readonly resource: Attributes
}

interface Failure {
  readonly why: string
  readonly isRetryable: boolean
  readonly retryAfterMs?: number | undefined
  /** Number of spans that the collector accepted in a partial success. */
  readonly accepted?: number
}

/** Exports spans to a collector over OTLP/HTTP, one batch at a time. It never blocks central. */
export class OtlpExporter implements SpanSink {
  readonly counts = { sent: 0, dropped: 0 }
  readonly #settings: OtlpSettings
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #waiting: Span[] = []
  #pauseMs = BATCH_DELAY_MS
  #cancel: CancelTimer | undefined
  #sending: Promise<void> | undefined
  #request: AbortController | undefined
  #isClosed = false
  #isFailing = false

  constructor(settings: OtlpSettings, clock: Clock, logger: Logger) {
    this.#settings = settings
    this.#clock = clock
    this.#logger = logger
  }

  record(span: Span): void {
    if (this.#isClosed || this.#waiting.length >= SPANS_WAITING_MAX) this.counts.dropped++
    else this.#waiting.push(span)
    this.#sendLater()
  }

  /** Makes one last attempt to send the queued spans. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#cancel?.()
    const cancel = this.#clock.startTimer(CLOSE_MS_MAX, () => this.#request?.abort())
    await (this.#sending ?? this.#sendAll())
    cancel()
    this.counts.dropped += this.#waiting.splice(0).length
  }

  #sendLater(): void {
    const isBusy = this.#cancel !== undefined || this.#sending !== undefined
    if (isBusy || this.#isClosed || this.#waiting.length === 0) return
    this.#cancel = this.#clock.startTimer(this.#pauseMs, () => {
      this.#cancel = undefined
      this.#sending = this.#sendAll().finally(() => {
        this.#sending = undefined
        this.#sendLater()
      })
    })
  }

  /** Stops at the first failure. A partial success is not retried and does not delay other batches. */
  async #sendAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.slice(0, BATCH_SPANS_MAX)
      const failure = await this.#post(batch)
      if (failure?.isRetryable !== true) {
        this.#waiting.splice(0, batch.length)
        const accepted = failure === undefined ? batch.length : (failure.accepted ?? 0)
        this.counts.sent += accepted
        this.counts.dropped += batch.length - accepted
      }
      this.#note(failure)
      if (failure !== undefined && failure.accepted === undefined) return
    }
  }

  #note(failure: Failure | undefined): void {
    const { host: collector } = this.#settings.endpoint
    if (failure !== undefined)
      this.#logger.warn(
        { collector, why: failure.why },
        failure.accepted === undefined
          ? 'cannot export spans to the collector'
          : 'the collector rejected spans',
      )
    else if (this.#isFailing) this.#logger.info({ collector }, 'the collector is accepting spans again')
    this.#isFailing = failure !== undefined
    const backoffMs = Math.min(2 * this.#pauseMs, PAUSE_MS_MAX)
    const isAvailable = failure === undefined || failure.accepted !== undefined
    this.#pauseMs = isAvailable ? BATCH_DELAY_MS : Math.max(backoffMs, failure.retryAfterMs ?? 0)
  }

  async #post(batch: readonly Span[]): Promise<Failure | undefined> {
    const { endpoint, headers, resource } = this.#settings
    const request = (this.#request = new AbortController())
    const cancel = this.#clock.startTimer(RESPONSE_MS_MAX, () => request.abort())
    try {
      const response = await outboundFetch(endpoint, {
        method: 'POST',
        headers: { ...headers(), 'content-type': 'application/json' },
        body: otlpJson(resource, batch),
        // Do not leak the headers to another URL.
        redirect: 'manual',
        signal: request.signal,
      })
      const { ok, status } = response
      // Only the status determines a retry. A broken body must not cause duplicates.
      const text = await readBodyText(response, RESPONSE_BYTES_MAX).catch(() => undefined)
      if (ok) return partialSuccessIn(text ?? '', batch.length)
      const retryAfterMs = retryAfterMsOf(response.headers.get('retry-after'), this.#clock.wallMs())
      return { why: `it returned ${status}`, isRetryable: RETRYABLE.has(status), retryAfterMs }
    } catch (thrown) {
      return {
        why: request.signal.aborted ? 'it did not respond in time' : codeOf(thrown),
        isRetryable: true,
      }
    } finally {
      cancel()
    }
  }
}

/** The collector's `errorMessage` is not logged, because it may quote a header. */
function partialSuccessIn(text: string, spans: number): Failure | undefined {
  // Protobuf JSON encodes 64-bit integers as strings, and some servers use the field names of the .proto file.
  const [, digits = 0] = /"rejected(?:S|_s)pans"\s*:\s*"?(\d+)/.exec(text) ?? []
  const rejected = Math.min(Number(digits), spans)
  if (rejected === 0) return undefined
  return { why: `it rejected ${rejected} of ${spans} spans`, isRetryable: false, accepted: spans - rejected }
}

/** Returns only the error code, because a `fetch` error message may quote a header. */
function codeOf(thrown: unknown): string {
  const { code } = ((thrown as Error).cause ?? {}) as { readonly code?: unknown }
  if (typeof code !== 'string') return 'it is unreachable'
  return code.startsWith('HPE_') ? 'it does not use HTTP/1.1: check that this is not its gRPC port' : code
}
