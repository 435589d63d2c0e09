// One sealed packet: its cipher, its header, and how its key is derived.

import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto'
import {
  GROUP_KEY_BYTES,
  HEADER_BYTES,
  KEY_ID_BYTES,
  PACKET_OVERHEAD_BYTES,
  SESSION_BYTES,
  TAG_BYTES,
} from './wire-limits.ts'

const ALGORITHM = 'aes-256-gcm'
const NONCE_BYTES = 12
const OPTIONS = { authTagLength: TAG_BYTES }

/**
 * Seals a body: header, AES-256-GCM ciphertext, tag. Associated data are the header and then `context` (the cluster's
 * id in UTF-8; on a stream also what binds it to the connection). The nonce is four zero bytes and the counter.
 */
export function sealPacket(
  packetKey: Uint8Array,
  header: PacketHeader,
  context: Uint8Array,
  body: Uint8Array,
): Uint8Array {
  const packet = Buffer.allocUnsafe(PACKET_OVERHEAD_BYTES + body.length)
  writeHeader(packet, header)
  const cipher = createCipheriv(ALGORITHM, packetKey, nonceOf(packet), OPTIONS)
  cipher.setAAD(Buffer.concat([packet.subarray(0, HEADER_BYTES), context]))
  packet.set(cipher.update(body), HEADER_BYTES)
  cipher.final()
  packet.set(cipher.getAuthTag(), HEADER_BYTES + body.length)
  return packet
}

/** The body of a packet with a header, or undefined when it is not what a holder of the key sealed. */
export function openPacket(
  packetKey: Uint8Array,
  packet: Uint8Array,
  context: Uint8Array,
): Uint8Array | undefined {
  if (readHeader(packet) === undefined) return undefined
  const bytes = Buffer.from(packet.buffer, packet.byteOffset, packet.byteLength)
  const tagAt = bytes.length - TAG_BYTES
  const decipher = createDecipheriv(ALGORITHM, packetKey, nonceOf(bytes), OPTIONS)
  decipher.setAAD(Buffer.concat([bytes.subarray(0, HEADER_BYTES), context]))
  decipher.setAuthTag(bytes.subarray(tagAt))
  const body = decipher.update(bytes.subarray(HEADER_BYTES, tagAt))
  try {
    decipher.final()
  } catch {
    // The one thing that `final` refuses is a tag that does not verify, which is an answer and no failure.
    return undefined
  }
  return body
}

function nonceOf(packet: Buffer): Uint8Array {
  const nonce = Buffer.alloc(NONCE_BYTES)
  packet.copy(nonce, 4, HEADER_BYTES - 8, HEADER_BYTES)
  return nonce
}

const MAGIC = 0x4b4f
const VERSION_AT = 2
const FLAGS_AT = 3
const KEY_ID_AT = 4
const SESSION_AT = KEY_ID_AT + KEY_ID_BYTES
const COUNTER_AT = SESSION_AT + SESSION_BYTES
const HIGH_WORD = 2 ** 32

/**
 * The 24 bytes before every ciphertext: `KO`, version, flags, key id (4), session (8), counter (8), numbers
 * big-endian. Magic, version, flags and key id keep their places in every version of the protocol.
 */
export interface PacketHeader {
  readonly version: number
  readonly flags: number
  /** 8 hexadecimal digits. */
  readonly keyId: string
  /** 16 hexadecimal digits. */
  readonly session: string
  readonly counter: number
}

/** Reads the header; undefined for what cannot be a packet of ours, whatever its version. */
export function readHeader(datagram: Uint8Array): PacketHeader | undefined {
  if (datagram.length < PACKET_OVERHEAD_BYTES) return undefined
  const bytes = Buffer.from(datagram.buffer, datagram.byteOffset, HEADER_BYTES)
  if (bytes.readUInt16BE(0) !== MAGIC) return undefined
  return {
    version: bytes.readUInt8(VERSION_AT),
    flags: bytes.readUInt8(FLAGS_AT),
    keyId: bytes.toString('hex', KEY_ID_AT, SESSION_AT),
    session: bytes.toString('hex', SESSION_AT, COUNTER_AT),
    counter: bytes.readUInt32BE(COUNTER_AT) * HIGH_WORD + bytes.readUInt32BE(COUNTER_AT + 4),
  }
}

/** Writes the header into the first 24 bytes of `packet`. */
function writeHeader(packet: Buffer, header: PacketHeader): void {
  packet.writeUInt16BE(MAGIC, 0)
  packet.writeUInt8(header.version, VERSION_AT)
  packet.writeUInt8(header.flags, FLAGS_AT)
  packet.write(header.keyId, KEY_ID_AT, 'hex')
  packet.write(header.session, SESSION_AT, 'hex')
  packet.writeUInt32BE(Math.floor(header.counter / HIGH_WORD), COUNTER_AT)
  packet.writeUInt32BE(header.counter % HIGH_WORD, COUNTER_AT + 4)
}

const NO_SALT = Buffer.alloc(0)

/** The name of a group key on the wire: 8 hexadecimal digits of HKDF-SHA256(key, no salt, "kid"). */
export function keyIdOf(groupKey: Uint8Array): string {
  return Buffer.from(hkdfSync('sha256', groupKey, NO_SALT, 'kid', KEY_ID_BYTES)).toString('hex')
}

/**
 * The key of what a sender says to members that it has not met: HKDF-SHA256(group key, salt = session, "pkt v1"). Each
 * session has its own, so that counters can be nonces: under one shared key with random nonces a large group reaches
 * the limit of AES-GCM in days. Every member can derive it, so it proves no more than membership.
 */
export function packetKeyOf(groupKey: Uint8Array, session: string): Uint8Array {
  const salt = Buffer.from(session, 'hex')
  return Buffer.from(hkdfSync('sha256', groupKey, salt, 'pkt v1', GROUP_KEY_BYTES))
}

/**
 * The key of what one session says to another that it has met: HKDF-SHA256(X25519 of both || group key, salt = session
 * of the sender || session of the receiver, "konorkestra/gossip/pair/v1").
 */
export function pairKeyOf(
  shared: Uint8Array,
  groupKey: Uint8Array,
  sender: string,
  receiver: string,
): Uint8Array {
  const secret = Buffer.concat([shared, groupKey])
  const salt = Buffer.from(sender + receiver, 'hex')
  return Buffer.from(hkdfSync('sha256', secret, salt, 'konorkestra/gossip/pair/v1', GROUP_KEY_BYTES))
}
