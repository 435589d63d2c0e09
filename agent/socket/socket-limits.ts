/** Default maximum number of concurrent connections. */
export const CONNECTIONS_MAX = 512
/** Maximum number of groups per connection. */
export const REGISTRATIONS_PER_CONNECTION_MAX = 64
/** Maximum reports per connection per second. A process that measures more often must aggregate. */
export const REPORTS_PER_SECOND_MAX = 20
/** Maximum number of measurements per report. */
export const METRICS_PER_REPORT_MAX = 64
/** Maximum characters of a rejection reason or status message. Both the SDKs and the agent truncate to it. */
export const REASON_LENGTH_MAX = 1024
/** Bundles up to this size are inlined in a STATE. Larger ones are fetched with `snapshot`. */
export const INLINE_VALUES_MAX_BYTES = 256 * 1024
/** Maximum encoded size of a delta. A larger change is sent as a whole bundle. */
export const DELTA_MAX_BYTES = 256 * 1024
/** Maximum bundle bytes in one `snapshot` response. */
export const SNAPSHOT_CHUNK_MAX_BYTES = 1024 * 1024
/**
 * Limit for all inline values in a `hello` response, so that it fits in a frame. Further groups have no inline values.
 */
export const HELLO_VALUES_MAX_BYTES = 1536 * 1024
/** Backpressure threshold: above this many unsent bytes, the agent stops reading the connection's requests. */
export const OUTBOUND_PAUSE_BYTES = 1024 * 1024
/** Above this many unsent bytes, a connection is closed as a slow reader, because pushes cannot wait. */
export const OUTBOUND_MAX_BYTES = 6 * 1024 * 1024
/** Limit for the unread and unsent bytes of all connections. */
export const BUFFERED_TOTAL_MAX_BYTES = 128 * 1024 * 1024
/** Timeout from connecting to a successful `hello`. */
export const HELLO_TIMEOUT_MS = 10_000
/** Timeout from the first byte of a frame to its last. */
export const FRAME_TIMEOUT_MS = 30_000
/** The agent pushes `ping` after a process has been idle this long. */
export const IDLE_PING_MS = 15_000
/** How long the agent waits for the last frame to drain when it closes a connection. */
export const LINGER_MS = 2_000
/**
 * Maximum number of rejected connections that linger so that they can read the error. Further ones are closed
 * immediately.
 */
export const REFUSALS_LINGERING_MAX = 512
/** Recheck interval for an expired timeout that cannot be acted on yet. */
export const SWEEP_MS = 1_000
