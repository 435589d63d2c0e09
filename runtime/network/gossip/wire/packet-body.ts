import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { MESSAGE_KIND_NUMBERS, type MemberId, type Message, type MessageKind } from '../core/messages.ts'
import { BodyReader } from './body-reader.ts'
import { PROOF_BYTES } from './member-identity.ts'
import { fieldsOf, readFields } from './message-fields.ts'
import { SESSION_KEY_BYTES } from './session-keys.ts'
import { COOKIE_BYTES } from './wire-limits.ts'

/** The wire number of the handshake between two hosts. The core never sees it. */
const HANDSHAKE_KIND = 10
const KIND_NUMBER_MAX = 255
const KINDS = new Map<number, MessageKind>(
  Object.entries(MESSAGE_KIND_NUMBERS).map(([kind, number]) => [number, kind as MessageKind]),
)

/** The sender, whose fields follow the kind in every body. */
export interface PacketSender {
  readonly id: MemberId
  readonly epoch: number
  readonly incarnation: number
}

/**
 * The challenge-response handshake between two sessions. `challenge` requests an echo of its bytes. `echo` returns
 * them, with a `proof` that the sender has the key of its ID. A message may have both. On a stream, one with neither
 * is the acceptor's acknowledgement.
 */
export interface Handshake {
  readonly kind: 'handshake'
  /** The session's X25519 public key. It is authenticated only if a proof accompanies it. */
  readonly key: Uint8Array
  readonly challenge?: Uint8Array
  readonly echo?: Uint8Array
  readonly proof?: Uint8Array
}

/** A message kind from a later version. Its fields are ignored. */
export interface UnknownKind {
  readonly kind: 'unknown'
}

export interface PacketBody {
  readonly speaker: PacketSender
  readonly message: Message | Handshake | UnknownKind
}

/** Encodes the canonical CBOR of `[kind, id, epoch, incarnation, …fields]`, with null for absent fields. */
export function encodeBody(speaker: PacketSender, message: Message | Handshake): Uint8Array {
  const { id, epoch, incarnation } = speaker
  const [kind, fields] =
    message.kind === 'handshake'
      ? [HANDSHAKE_KIND, handshakeFields(message)]
      : [MESSAGE_KIND_NUMBERS[message.kind], fieldsOf(message)]
  return encodeCanonical([kind, Buffer.from(id, 'hex'), epoch, incarnation, ...fields])
}

/**
 * Decodes a body. An unrecognized kind becomes `unknown`, so that later versions can add kinds. Throws
 * `KONOR_GOSSIP_MALFORMED` for any other deviation: non-canonical encodings, missing or extra fields, and values out
 * of bounds.
 */
export function decodeBody(bytes: Uint8Array): PacketBody {
  const reader = new BodyReader(decoded(bytes), 'body')
  const number = reader.uint('kind', KIND_NUMBER_MAX)
  const speaker = reader.speaker()
  const kind = KINDS.get(number)
  if (kind === undefined && number !== HANDSHAKE_KIND) return { speaker, message: { kind: 'unknown' } }
  const message = kind === undefined ? readHandshake(reader) : readFields(kind, reader)
  reader.end()
  return { speaker, message }
}

function handshakeFields({ key, challenge, echo, proof }: Handshake): CborValue[] {
  return [key, challenge ?? null, echo ?? null, proof ?? null]
}

function readHandshake(reader: BodyReader): Handshake {
  const key = reader.bytes('key', SESSION_KEY_BYTES, SESSION_KEY_BYTES)
  const challenge = reader.optional(() => reader.bytes('challenge', COOKIE_BYTES, COOKIE_BYTES))
  const echo = reader.optional(() => reader.bytes('echo', COOKIE_BYTES, COOKIE_BYTES))
  const proof = reader.optional(() => reader.bytes('proof', PROOF_BYTES, PROOF_BYTES))
  return {
    kind: 'handshake',
    key,
    ...(challenge === undefined ? {} : { challenge }),
    ...(echo === undefined ? {} : { echo }),
    ...(proof === undefined ? {} : { proof }),
  }
}

function decoded(bytes: Uint8Array): CborValue {
  try {
    return decodeCanonical(bytes)
  } catch (cause) {
    throw new KonorError('KONOR_GOSSIP_MALFORMED', 'gossip body: not canonical CBOR', { cause })
  }
}
