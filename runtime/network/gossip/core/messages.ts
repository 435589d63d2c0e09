/**
 * Gossip messages as plain objects. The core creates and reads them, and the runtime encodes, encrypts and sends them.
 * Numbers are non-negative integers below 2^53 unless noted.
 */

/** A member's identity: the 16-byte digest of its public key, as 32 lower-case hex digits. Never its address. */
export type MemberId = string

/** `host:port`, with an IPv6 host in brackets. An address may change and does not identify a member. */
export type MemberAddress = string

/** The gossiped states, in ascending precedence. At equal epoch and incarnation, the later one wins. */
export type RecordState = 'alive' | 'suspect' | 'dead' | 'left'

/** A statement about one member. Only the subject issues `alive` and `left`, and it signs them. */
export interface Update {
  readonly state: RecordState
  readonly id: MemberId
  /** The subject's boot counter, which it persists and increments at every start. */
  readonly epoch: number
  /** Only the subject increments it, within an epoch, to refute an accusation. */
  readonly incarnation: number
  /** For `suspect` and `dead`: the distinct members that failed to reach the subject, at most `ACCUSERS_MAX`. */
  readonly accusers?: readonly MemberId[]
  /** For `alive`: the subject's advertised address. */
  readonly address?: MemberAddress
  /** For `alive`: the digest of the subject's metadata, at most 16 bytes as hex. */
  readonly metaHash?: string
  /** The `RecordSigner` signature over the fields above, except `accusers`. Opaque to the core. */
  readonly signature?: Uint8Array
}

/** The sender of a message, which the runtime authenticates before the core receives it. */
export interface Sender {
  readonly id: MemberId
  readonly epoch: number
  readonly incarnation: number
  /** The datagram's source address, to which responses go. */
  readonly address: MemberAddress
}

/** A direct probe of an address. A member with a different ID also responds, with its own ID. */
export interface PingMessage {
  readonly kind: 'ping'
  /** Chosen by the sender and echoed in the ack. */
  readonly seq: number
  /** The sender's local health score. 0 is healthy. */
  readonly localHealth: number
  readonly updates: readonly Update[]
  /** The sender's statistics, opaque to the core. At most `HEARTBEAT_BYTES_MAX`. */
  readonly heartbeat?: Uint8Array
}

export interface AckMessage {
  readonly kind: 'ack'
  readonly seq: number
  /** The probed member, if a helper relays the ack. Absent in a direct ack. */
  readonly subject?: { readonly id: MemberId; readonly epoch: number; readonly incarnation: number }
  /** 32-bit digest of the sender's view. */
  readonly viewHash: number
  /** The lag of the sender's application thread in whole milliseconds. It reveals a member that is alive but stuck. */
  readonly loopLagMs: number
  readonly updates: readonly Update[]
  readonly heartbeat?: Uint8Array
}

/** SWIM's ping-req: asks a helper to ping the target and relay the ack, or to send `nack` if there is none. */
export interface PingRequestMessage {
  readonly kind: 'ping-request'
  readonly seq: number
  /** The helper uses its own address for the target, so that no message can direct it to an arbitrary host. */
  readonly targetId: MemberId
  readonly updates: readonly Update[]
}

/** The helper is healthy but has no response from the target yet. */
export interface NackMessage {
  readonly kind: 'nack'
  readonly seq: number
}

export interface GossipMessage {
  readonly kind: 'gossip'
  readonly updates: readonly Update[]
}

/** A summary of the sender's view. A member with a different view responds with a `sync` of the differing buckets. */
export interface DigestMessage {
  readonly kind: 'digest'
  readonly viewHash: number
  /** `DIGEST_BUCKETS` hashes of 32 bits. */
  readonly buckets: readonly number[]
}

/** All records of some buckets, sent on a stream. */
export interface SyncMessage {
  readonly kind: 'sync'
  readonly buckets: readonly number[]
  readonly records: readonly Update[]
  /** Whether the receiver should send its records for the same buckets. */
  readonly wantsAnswer: boolean
}

/** Announces a new or returning member and requests the membership. */
export interface JoinMessage {
  readonly kind: 'join'
  /** The sender's own `alive` update. */
  readonly record: Update
}

/** The response to `join`: the full membership, sent on a stream. */
export interface WelcomeMessage {
  readonly kind: 'welcome'
  readonly records: readonly Update[]
}

/** A small application event, delivered to all members at least once. */
export interface EventMessage {
  readonly kind: 'event'
  /** Lamport time, later than every event that the author had seen. */
  readonly lamport: number
  readonly author: MemberId
  /** At most `EVENT_NAME_LENGTH_MAX` characters. */
  readonly name: string
  /** At most `EVENT_BYTES_MAX`. */
  readonly payload: Uint8Array
}

/** Reports that the sender could not process a message. It gets no response. */
export interface ErrorMessage {
  readonly kind: 'error'
  readonly code: string
}

export type Message =
  | PingMessage
  | AckMessage
  | PingRequestMessage
  | NackMessage
  | GossipMessage
  | DigestMessage
  | SyncMessage
  | JoinMessage
  | WelcomeMessage
  | EventMessage
  | ErrorMessage

export type MessageKind = Message['kind']

/** Wire numbers of the kinds in version 1. 10 is reserved for the runtime's challenge and echo. */
export const MESSAGE_KIND_NUMBERS: Readonly<Record<MessageKind, number>> = {
  ping: 0,
  ack: 1,
  'ping-request': 2,
  nack: 3,
  gossip: 4,
  digest: 5,
  sync: 6,
  join: 7,
  welcome: 8,
  event: 9,
  error: 11,
}

/** Wire numbers of the states, which are also their precedence. */
export const RECORD_STATE_RANKS: Readonly<Record<RecordState, number>> = {
  alive: 0,
  suspect: 1,
  dead: 2,
  left: 3,
}

/** Maximum UDP payload. With headers it fits the minimum IPv6 MTU (1,280), so it is never fragmented. */
export const DATAGRAM_BYTES_MAX = 1_200
/** The header, session, counter and tag of an encrypted datagram. */
export const DATAGRAM_OVERHEAD_BYTES = 40
/** Reserved in each datagram for the runtime's key information during a rotation. */
export const DATAGRAM_SPARE_BYTES = 4
/** Maximum accusers per update. It is enough to show that there are several, and for every preset's confirmations. */
export const ACCUSERS_MAX = 5
/** Hashes per digest. More buckets locate differences more precisely, but cost more bytes when there are none. */
export const DIGEST_BUCKETS = 64
/** Maximum size of the statistics piggybacked on a ping or ack. */
export const HEARTBEAT_BYTES_MAX = 192
/** Maximum payload of an application event. */
export const EVENT_BYTES_MAX = 512
export const EVENT_NAME_LENGTH_MAX = 64
/** The length of the longest host name with a port. */
export const ADDRESS_LENGTH_MAX = 261
/** Maximum records in one `sync` or `welcome`: the largest membership with its tombstones. */
export const SYNC_RECORDS_MAX = 65_536

/**
 * Proves that `alive` and `left` updates come from their subject. The methods are pure functions of their arguments
 * and the runtime's key. A member without a seal trusts every sender that the runtime accepts.
 */
export interface RecordSigner {
  /** Signs state, id, epoch, incarnation, address and metaHash. */
  sign(update: Update): Uint8Array
  /** Whether `update.signature` is the subject's. Called only if the update would change something. */
  verify(update: Update): boolean
}
