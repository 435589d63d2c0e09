/** Total memory for the partial messages of all links of one server. */
const LINK_UNFINISHED_BYTES_MAX = 64 * 1024 * 1024
/** Maximum time from a message's first byte to its last: 256 KiB at 9 kB/s. */
const LINK_FRAME_TIMEOUT_MS = 30_000
/** Maximum concurrent handshakes. Beyond it, the oldest is evicted. */
export const LINK_HANDSHAKES_MAX = 1_024
/**
 * The kernel's accept backlog. A longer queue makes an overloaded server spend its time on connections that the dialer
 * has already abandoned. With a short one, the kernel drops new connections at no cost, and the dialers retry.
 */
export const LINK_BACKLOG = 256

/** TCP link limits that a caller may lower. The constants are the defaults. */
export interface TcpLimits {
  readonly unfinishedBytesMax: number
  readonly frameTimeoutMs: number
  readonly handshakesMax: number
}

export const TCP_LIMITS: TcpLimits = {
  unfinishedBytesMax: LINK_UNFINISHED_BYTES_MAX,
  frameTimeoutMs: LINK_FRAME_TIMEOUT_MS,
  handshakesMax: LINK_HANDSHAKES_MAX,
}
