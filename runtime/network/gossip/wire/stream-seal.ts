import { KonorError, isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Message } from '../core/messages.ts'
import type { Keyring } from './keyring.ts'
import type { MemberIdentity } from './member-identity.ts'
import { decodeBody, encodeBody, type Handshake, type PacketBody, type PacketSender } from './packet-body.ts'
import { openPacket, packetKeyOf, readHeader } from './packet-cipher.ts'
import { FLAG_KEYRING_DIGEST, FLAG_PAIR_KEY, type PacketSealer } from './packet-sealer.ts'
import { type PairKeys, proveSession, verifySession } from './session-keys.ts'
import {
  type StreamReply,
  type StreamRequest,
  decodeReply,
  decodeRequest,
  encodeReply,
  encodeRequest,
} from './stream-request.ts'
import { KEY_ID_BYTES, WIRE_VERSION } from './wire-limits.ts'

/** Size of the random nonce that each side of a stream sends first. */
export const STREAM_NONCE_BYTES = 16

export type StreamSide = 'dialer' | 'acceptor'

export interface StreamCredentials {
  readonly clusterId: string
  readonly identity: MemberIdentity
  readonly keyring: Keyring
  readonly sealer: PacketSealer
  readonly self: () => { readonly epoch: number; readonly incarnation: number }
}

/** The sender fields of a packet header. */
interface Origin {
  readonly session: string
  readonly counter: number
}

/**
 * Encrypts one stream. Packets have the datagram format, and their associated data ends with a zero byte, both nonces
 * and the sending side. A packet therefore cannot be replayed on another stream or as a datagram, or be reflected. The
 * hellos use the group key, and all later packets the pair key.
 */
export class StreamSeal {
  readonly #credentials: StreamCredentials
  readonly #ownContext: Uint8Array
  readonly #peerContext: Uint8Array
  #pair: PairKeys | undefined
  readonly #peerNonce: Uint8Array
  readonly #ownNonce: Uint8Array

  constructor(
    credentials: StreamCredentials,
    side: StreamSide,
    dialerNonce: Uint8Array,
    acceptorNonce: Uint8Array,
  ) {
    const cluster = Buffer.from(credentials.clusterId, 'utf8')
    const contextOf = (speaker: StreamSide) =>
      Buffer.concat([cluster, Buffer.of(0), dialerNonce, acceptorNonce, Buffer.from(speaker)])
    this.#credentials = credentials
    this.#ownContext = contextOf(side)
    this.#peerContext = contextOf(side === 'dialer' ? 'acceptor' : 'dialer')
    this.#ownNonce = side === 'dialer' ? dialerNonce : acceptorNonce
    this.#peerNonce = side === 'dialer' ? acceptorNonce : dialerNonce
  }

  /** Returns a side's first packet: an echo of the peer's nonce, with the sender's proof. */
  hello(): Uint8Array {
    const { identity, clusterId, sealer } = this.#credentials
    const { session, nextCounter: counter, publicKey: key } = sealer
    const proof = proveSession(identity, { clusterId, session, counter, key, asked: this.#ownContext })
    const body = encodeBody(this.#speaker, { kind: 'handshake', key, echo: this.#peerNonce, proof })
    return sealer.seal(body, this.#ownContext)
  }

  /** Verifies a hello and returns its member, or undefined. All later packets on the stream come from that member. */
  openHello(packet: Uint8Array): PacketSender | undefined {
    const opened = this.#open(packet, false)
    if (opened?.message.kind !== 'handshake') return undefined
    const { key, echo, proof } = opened.message
    if (echo === undefined || proof === undefined || Buffer.compare(echo, this.#ownNonce) !== 0)
      return undefined
    const { speaker, session, counter } = opened
    const { clusterId, identity, sealer } = this.#credentials
    const claim = { clusterId, session, counter, key, asked: this.#peerContext }
    if (!verifySession(identity, proof, speaker.id, claim)) return undefined
    this.#pair = sealer.pairWith(session, key)
    return this.#pair === undefined ? undefined : speaker
  }

  /**
   * Returns the acceptor's last packet, which acknowledges the dialer's message and confirms the acceptor's identity.
   */
  acknowledgement(): Uint8Array {
    return this.#seal({ kind: 'handshake', key: this.#credentials.sealer.publicKey })
  }

  openAcknowledgement(packet: Uint8Array, speaker: PacketSender): boolean {
    const opened = this.#open(packet, true)
    return opened?.message.kind === 'handshake' && opened.speaker.id === speaker.id
  }

  message(message: Message): Uint8Array {
    return this.#seal(message)
  }

  /** Decrypts a message from the authenticated peer. Returns undefined for anything else. */
  openMessage(
    packet: Uint8Array,
    speaker: PacketSender,
  ): { speaker: PacketSender; message: Message } | undefined {
    const opened = this.#open(packet, true)
    if (opened === undefined || opened.speaker.id !== speaker.id) return undefined
    const { message } = opened
    if (message.kind === 'handshake' || message.kind === 'unknown') return undefined
    return { speaker: opened.speaker, message }
  }

  request(request: StreamRequest): Uint8Array {
    return this.#sealBody(encodeRequest(this.#speaker, request))
  }

  /** Decrypts a request from the authenticated peer. Returns undefined for anything else. */
  openRequest(packet: Uint8Array, speaker: PacketSender): StreamRequest | undefined {
    const opened = this.#openBody(packet, true)
    const decoded = opened === undefined ? undefined : decodeRequest(opened.body)
    return decoded?.speaker.id === speaker.id ? decoded.request : undefined
  }

  reply(reply: StreamReply): Uint8Array {
    return this.#sealBody(encodeReply(this.#speaker, reply))
  }

  /** Decrypts response piece `index` from the authenticated peer. Returns undefined for anything else. */
  openReply(packet: Uint8Array, speaker: PacketSender, index: number): StreamReply | undefined {
    const opened = this.#openBody(packet, true)
    const decoded = opened === undefined ? undefined : decodeReply(opened.body)
    if (decoded?.speaker.id !== speaker.id || decoded.reply.index !== index) return undefined
    return decoded.reply
  }

  get #speaker(): PacketSender {
    const { identity, self } = this.#credentials
    const { epoch, incarnation } = self()
    return { id: identity.id, epoch, incarnation }
  }

  #seal(message: Message | Handshake): Uint8Array {
    return this.#sealBody(encodeBody(this.#speaker, message))
  }

  #sealBody(body: Uint8Array): Uint8Array {
    if (this.#pair === undefined)
      throw new Error('Cannot send on a stream before the peer has sent its hello.')
    return this.#credentials.sealer.seal(body, this.#ownContext, this.#pair)
  }

  #open(packet: Uint8Array, paired: boolean): (PacketBody & Origin) | undefined {
    const opened = this.#openBody(packet, paired)
    if (opened === undefined) return undefined
    try {
      const { session, counter } = opened
      return { ...decodeBody(opened.body), session, counter }
    } catch (thrown) {
      if (isKonorError(thrown, 'KONOR_GOSSIP_MALFORMED')) return undefined
      throw thrown
    }
  }

  #openBody(packet: Uint8Array, paired: boolean): (Origin & { readonly body: Uint8Array }) | undefined {
    const header = readHeader(packet)
    if (header === undefined || header.version !== WIRE_VERSION) return undefined
    const groupKey = this.#credentials.keyring.find(header.keyId)
    if (groupKey === undefined) return undefined
    if (paired !== ((header.flags & FLAG_PAIR_KEY) !== 0)) return undefined
    const { keyId, session, counter } = header
    const packetKey = paired ? this.#pair?.incoming(keyId, groupKey) : packetKeyOf(groupKey, session)
    if (packetKey === undefined) return undefined
    const body = openPacket(packetKey, packet, this.#peerContext)
    if (body === undefined) return undefined
    const skipBytes = (header.flags & FLAG_KEYRING_DIGEST) === 0 ? 0 : KEY_ID_BYTES
    return { body: body.subarray(skipBytes), session, counter }
  }
}

export function streamFailed(what: string, cause?: unknown): KonorError {
  return new KonorError('KONOR_GOSSIP_STREAM', `gossip stream: ${what}`, cause === undefined ? {} : { cause })
}
