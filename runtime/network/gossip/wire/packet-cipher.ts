// Packet encryption: the cipher, the header and key derivation.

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
 * Encrypts a body as header, AES-256-GCM ciphertext and tag. The associated data is the header followed by `context`,
 * which is the UTF-8 cluster ID, plus the connection binding on a stream. The nonce is four zero bytes and the
 * counter.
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

/** Decrypts a packet's body. Returns undefined unless a holder of the key encrypted it. */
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
    // `final` throws only for an invalid tag, which is an expected result.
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
 * The 24-byte packet header: `KO`, version, flags, key ID (4), session (8) and counter (8), with big-endian numbers.
 * Magic, version, flags and key ID have the same positions in every protocol version.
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

/** Parses the header. Returns undefined if the datagram is not a gossip packet of any version. */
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

/** Returns a group key's wire ID: 8 hexadecimal digits of HKDF-SHA256(key, no salt, "kid"). */
export function keyIdOf(groupKey: Uint8Array): string {
  return Buffer.from(hkdfSync('sha256', groupKey, NO_SALT, 'kid', KEY_ID_BYTES)).toString('hex')
}

/**
 * Derives the key for packets to members without a handshake: HKDF-SHA256(group key, salt = session, "pkt v1"). A key
 * per session lets counters serve as nonces. With one shared key and random nonces, a large group would reach the
 * AES-GCM limit within days. Every member can derive it, so it proves only membership.
 */
export function packetKeyOf(groupKey: Uint8Array, session: string): Uint8Array {
  const salt = Buffer.from(session, 'hex')
  return Buffer.from(hkdfSync('sha256', groupKey, salt, 'pkt v1', GROUP_KEY_BYTES))
}

/**
 * Derives the key for packets from one session to another after their handshake: HKDF-SHA256(X25519 shared secret ||
 * group key, salt = sender session || receiver session, "konorkestra/gossip/pair/v1").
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
