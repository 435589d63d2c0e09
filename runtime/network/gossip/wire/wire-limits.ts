import { DATAGRAM_BYTES_MAX } from '../core/messages.ts'

/** The protocol version in every packet's header. */
export const WIRE_VERSION = 1
export const HEADER_BYTES = 24
export const TAG_BYTES = 16
export const PACKET_OVERHEAD_BYTES = HEADER_BYTES + TAG_BYTES
/** Longest body of a datagram. */
export const BODY_BYTES_MAX = DATAGRAM_BYTES_MAX - PACKET_OVERHEAD_BYTES
export const GROUP_KEY_BYTES = 32
export const KEY_ID_BYTES = 4
export const SESSION_BYTES = 8
/** Maximum keys in a keyring. A rotation needs two, and the rest allow for unfinished rotations. */
export const KEYS_MAX = 8
/** How far a packet may be reordered and still be accepted. */
export const REPLAY_WINDOW_PACKETS = 1_024
/** Maximum packets per session. It is far below the AES-GCM limit and is a safe integer. */
export const COUNTER_MAX = 2 ** 48
export const COOKIE_BYTES = 16
/** A challenge is valid for at least this long, and at most twice as long. */
export const COOKIE_LIFETIME_MS = 10_000
/** Maximum size of the replies to an unverified address, relative to the packet that caused them. */
export const AMPLIFICATION_MAX = 3
/** Maximum known sessions. The least recently seen is evicted and must repeat the handshake. */
export const SESSIONS_MAX = 16_384
/** Maximum requests held for resending after a challenge, one per address. */
export const HELD_REQUESTS_MAX = 1_024
/** How long a held request may be resent. */
export const HELD_REQUEST_LIFETIME_MS = 2_000
/** Maximum resends of a held request. A first contact needs two. */
export const HELD_REQUEST_SENDS_MAX = 2
/** Cells in the fixed-size rate limiter table for unknown sources. */
export const SOURCE_CELLS = 1_024
/** Packets of unknown sessions processed per second and source address. */
export const SOURCE_PACKETS_PER_SECOND = 50
/** The burst size of that limit, enough for several first contacts. */
export const SOURCE_BURST_PACKETS = 100
/** Maximum length of a stream request's name, and maximum size of its payload. */
export const REQUEST_NAME_LENGTH_MAX = 64
export const REQUEST_BYTES_MAX = 1_024
/** Maximum size of a response piece: 64 KiB plus the application's encryption overhead. */
export const REPLY_BYTES_MAX = 64 * 1_024 + 256
/** Maximum pieces per response. */
export const REPLY_PIECES_MAX = 1_024
/** Size of a key envelope's label, and maximum size of an envelope. */
export const KEY_ENVELOPE_LABEL_BYTES = 16
export const KEY_ENVELOPE_BYTES_MAX = 160
