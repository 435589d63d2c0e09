/** Kernel receive buffer for times when the event loop is busy. The kernel may grant less (rmem_max). */
export const RECEIVE_BUFFER_BYTES = 2 * 1024 * 1024
/** Minimum event loop turns, each of which polls the socket, before a deadline fires. */
export const DRAIN_TURNS_MIN = 2
/** Turns after which a deadline fires even if datagrams still arrive, so that a flood cannot block detection. */
export const DRAIN_TURNS_MAX = 64
/** Maximum timer interval. Each timer's lateness is a sample of the event loop lag, and each one wakes an idle node. */
export const LAG_SAMPLE_MS = 500
/** Wall time gained over monotonic time that indicates a suspend. */
export const SUSPEND_DRIFT_MS = 1_000
/** Send rate and burst size, far above what any preset needs. */
export const SEND_DATAGRAMS_PER_SECOND = 5_000
/** Maximum datagrams that the operating system has not yet accepted. */
export const SENDS_IN_FLIGHT_MAX = 4_096
/** Maximum inputs that event handlers may queue during the current input. */
export const INPUTS_WAITING_MAX = 1_024
/** Maximum concurrent streams in each direction. */
export const STREAMS_IN_MAX = 64
export const STREAMS_OUT_MAX = 32
/** The kernel's accept backlog. */
export const STREAM_BACKLOG = 128
/** Maximum size of the first frame. Nothing longer is read before authentication. */
export const STREAM_HELLO_BYTES_MAX = 512
/** Maximum size of an encrypted message. It fits 65,536 signed records. */
export const STREAM_MESSAGE_BYTES_MAX = 16 * 1024 * 1024
/** Total memory for the partial messages of all streams. */
export const STREAM_UNFINISHED_BYTES_MAX = 32 * 1024 * 1024
/** Timeout from connection to authentication. */
export const STREAM_HELLO_TIMEOUT_MS = 2_000
/** Timeout from authentication to the end of the message. */
export const STREAM_MESSAGE_TIMEOUT_MS = 10_000
/** Maximum concurrent requests: served in total, served per member, and outgoing. */
export const REQUESTS_IN_MAX = 8
export const REQUESTS_IN_PER_MEMBER_MAX = 2
export const REQUESTS_OUT_MAX = 8
/** Request rate and burst size, in total and per member. */
export const REQUESTS_PER_SECOND = 64
export const MEMBER_REQUESTS_PER_SECOND = 8
/** Maximum tracked requesters. The least recent one is evicted. */
export const REQUESTERS_MAX = 1_024
/** Timeout between two pieces of a response, in either direction. The piece limit bounds the total time. */
export const REQUEST_PROGRESS_TIMEOUT_MS = 10_000

/** A token bucket that holds at most one second's worth of tokens. */
export class TokenBucket {
  readonly #perSecond: number
  #tokens: number
  #filledAtMs: number

  constructor(perSecond: number, nowMs: number) {
    this.#perSecond = perSecond
    this.#tokens = perSecond
    this.#filledAtMs = nowMs
  }

  /** Takes a token. Returns false if none is available. */
  take(nowMs: number): boolean {
    const refill = ((nowMs - this.#filledAtMs) / 1_000) * this.#perSecond
    this.#tokens = Math.min(this.#perSecond, this.#tokens + refill)
    this.#filledAtMs = nowMs
    if (this.#tokens < 1) return false
    this.#tokens--
    return true
  }
}
