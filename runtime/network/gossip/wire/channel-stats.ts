/** Why a datagram was rejected. */
export type PacketRefusal =
  /** Too short, too long, or without the magic bytes. */
  | 'foreign'
  /** A different protocol version. */
  | 'version'
  /** Encrypted with a key that is not installed. */
  | 'unknown-key'
  /**
   * The tag is invalid: damaged, forged, from another cluster, for an earlier session, or from a sender without the
   * key.
   */
  | 'unsealed'
  /** Already received, or older than the replay window. */
  | 'replayed'
  /** This member's own packet. */
  | 'reflected'
  /** From an unknown sender whose source exceeded its rate limit. */
  | 'limited'
  /** The session is unknown, at another address, or did not use the pair key. It was challenged. */
  | 'unproven'
  /** An echo that is late, is for another address, or lacks the key of its ID. */
  | 'disproven'
  /** Authentic, but violates the protocol. */
  | 'malformed'
  /** The session claims a different member's ID. */
  | 'impostor'
  /** A message kind from a later version. */
  | 'unknown-kind'

/** A channel's cumulative counters. */
export interface ChannelStats {
  readonly packetsSealed: number
  readonly packetsTaken: number
  readonly handshakesSent: number
  readonly requestsSentAgain: number
  readonly sessionsAdmitted: number
  readonly sessionsKnown: number
  readonly requestsHeld: number
  readonly refused: Readonly<Record<PacketRefusal, number>>
}

export function noRefusals(): Record<PacketRefusal, number> {
  return {
    foreign: 0,
    version: 0,
    'unknown-key': 0,
    unsealed: 0,
    replayed: 0,
    reflected: 0,
    limited: 0,
    unproven: 0,
    disproven: 0,
    malformed: 0,
    impostor: 0,
    'unknown-kind': 0,
  }
}
