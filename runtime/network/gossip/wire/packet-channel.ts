import { KonorError, isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Random } from '../../../lib/ports/random.ts'
import {
  DATAGRAM_BYTES_MAX,
  type MemberAddress,
  type MemberId,
  type Message,
  type Sender,
} from '../core/messages.ts'
import { type ChannelStats, noRefusals, type PacketRefusal } from './channel-stats.ts'
import {
  type Cookies,
  createCookies,
  createSourceLimiter,
  HeldRequests,
  InitialChallenges,
  type SourceLimiter,
} from './unverified-peers.ts'
import { type Keyring, keyringDigest } from './keyring.ts'
import type { MemberIdentity } from './member-identity.ts'
import { decodeBody, encodeBody, type Handshake, type PacketBody, type PacketSender } from './packet-body.ts'
import { openPacket, type PacketHeader, packetKeyOf, readHeader } from './packet-cipher.ts'
import { FLAG_KEYRING_DIGEST, FLAG_PAIR_KEY, PacketSealer } from './packet-sealer.ts'
import {
  echoChallenge,
  type PairKeys,
  proveSession,
  type SessionClaim,
  verifySession,
} from './session-keys.ts'
import { type PeerSession, SessionTable } from './session-table.ts'
import { AMPLIFICATION_MAX, BODY_BYTES_MAX, COUNTER_MAX, KEY_ID_BYTES, WIRE_VERSION } from './wire-limits.ts'

export interface PacketChannelOptions {
  readonly clusterId: string
  readonly identity: MemberIdentity
  readonly keyring: Keyring
  readonly random: Random
  /** Returns this member's current epoch and incarnation. */
  readonly self: () => { readonly epoch: number; readonly incarnation: number }
  /** Default `SESSIONS_MAX`. */
  readonly sessionsMax?: number
}

/** The result of receiving a datagram. Send `replies` unchanged to its source. */
export type ReceiveResult =
  | {
      readonly verdict: 'message'
      readonly sender: Sender
      readonly message: Message
      readonly replies: Replies
    }
  | { readonly verdict: 'handshake'; readonly replies: Replies }
  | { readonly verdict: 'refused'; readonly reason: PacketRefusal; readonly replies: Replies }

type Replies = readonly Uint8Array[]

/** A packet, and its session if that is known. */
interface IncomingPacket {
  readonly header: PacketHeader
  readonly peer: PeerSession | undefined
  /** Encrypted with the pair key of the two sessions. Otherwise any member could have encrypted it. */
  readonly paired: boolean
  readonly from: MemberAddress
  readonly sizeBytes: number
  readonly nowMs: number
}

/** An `Arrival` that was decrypted and authenticated. */
interface Opened extends IncomingPacket {
  readonly body: Uint8Array
}

const NO_REPLIES: Replies = []

/**
 * Converts messages to datagrams (`seal`) and back (`receive`), without a clock or socket.
 *
 * A message reaches the caller only from a session that has passed a challenge. That proves that the session is live
 * (no replay), is reachable at its address (no spoofing), and belongs to its member (signature). Messages use a key
 * that only the two sessions have, so no other member can forge them. Only handshakes use the group key, and their
 * only effect is to establish a session. Any other input costs bounded work, no memory, and at most
 * `AMPLIFICATION_MAX` times its size in replies.
 */
export class PacketChannel {
  readonly #options: PacketChannelOptions
  readonly #context: Uint8Array
  readonly #sealer: PacketSealer
  readonly #cookies: Cookies
  readonly #limiter: SourceLimiter
  readonly #sessions: SessionTable
  readonly #initialChallenges: InitialChallenges
  readonly #held = new HeldRequests()
  readonly #refused = noRefusals()
  readonly #counts = {
    packetsSealed: 0,
    packetsTaken: 0,
    handshakesSent: 0,
    requestsSentAgain: 0,
    sessionsAdmitted: 0,
  }

  constructor(options: PacketChannelOptions) {
    this.#options = options
    this.#context = Buffer.from(options.clusterId, 'utf8')
    this.#sealer = new PacketSealer(options.keyring, options.random)
    this.#cookies = createCookies(options.random)
    this.#initialChallenges = new InitialChallenges(this.#cookies)
    this.#limiter = createSourceLimiter(options.random.bytes(32))
    this.#sessions = new SessionTable(() => this.#cookies.renew(), options.sessionsMax)
  }

  /** 16 random hexadecimal digits, chosen when the channel is created. */
  get session(): string {
    return this.#sealer.session
  }

  /** Also encrypts stream packets, so that the process has one session and one counter. */
  get sealer(): PacketSealer {
    return this.#sealer
  }

  /** Returns a member's verified address. */
  addressOf(id: MemberId): MemberAddress | undefined {
    return this.#sessions.addressOf(id)
  }

  get stats(): ChannelStats {
    return {
      ...this.#counts,
      sessionsKnown: this.#sessions.size,
      requestsHeld: this.#held.size,
      refused: { ...this.#refused },
    }
  }

  /** Returns the known sessions, least recently seen first. */
  peers(): Iterable<Readonly<PeerSession>> {
    return this.#sessions.values()
  }

  /**
   * Returns the datagram for a message, or a challenge if no session is known at the address. Throws
   * `KONOR_GOSSIP_OVERSIZED` if it would exceed 1,200 bytes.
   */
  seal(message: Message, to: MemberAddress, nowMs: number): Uint8Array {
    const body = this.#encode(message)
    this.#held.record(message, to, nowMs)
    const peer = this.#sessions.at(to)
    if (peer === undefined)
      return this.#handshake({ challenge: this.#initialChallenges.issue(to, nowMs) }, undefined)
    this.#counts.packetsSealed++
    return this.#sealer.seal(body, this.#context, peer.pair)
  }

  /** Processes an untrusted datagram and never throws. Unknown senders are rate-limited by the host part of `from`. */
  receive(datagram: Uint8Array, from: MemberAddress, nowMs: number): ReceiveResult {
    const opened = this.#open(datagram, from, nowMs)
    if ('verdict' in opened) return opened
    const { peer, paired } = opened
    // A packet under the group key must not update the replay window or the peer's state. Otherwise any member could
    // lock the peer out.
    if (paired && peer?.window.take(opened.header.counter) !== true) return this.#refuse('replayed')
    const body = this.#read(opened)
    if (body === undefined) return this.#refuse('malformed')
    if (peer !== undefined && peer.id !== body.speaker.id) return this.#refuse('impostor')
    if (peer !== undefined && paired) this.#recordPeerKeys(peer, opened)
    const { message, speaker } = body
    if (message.kind === 'handshake') return this.#settle(message, speaker, opened)
    if (peer === undefined || !paired || peer.address !== from) return this.#challenge(message.kind, opened)
    if (message.kind === 'unknown') return this.#refuse('unknown-kind')
    this.#counts.packetsTaken++
    return { verdict: 'message', sender: { ...speaker, address: from }, message, replies: NO_REPLIES }
  }

  /** Applies the per-host rate limit to one unauthenticated packet. Returns whether to process it. */
  admitsUnauthenticated(from: MemberAddress, nowMs: number): boolean {
    return this.#limiter.admits(hostOf(from), nowMs)
  }

  /** Runs the cheap checks first, and verifies the tag before anything is parsed, stored or answered. */
  #open(datagram: Uint8Array, from: MemberAddress, nowMs: number): Opened | ReceiveResult {
    const header = datagram.length > DATAGRAM_BYTES_MAX ? undefined : readHeader(datagram)
    if (header === undefined) return this.#refuse('foreign')
    const groupKey = this.#options.keyring.find(header.keyId)
    if (groupKey === undefined) return this.#refuse('unknown-key')
    if (header.version !== WIRE_VERSION) return this.#otherVersion(datagram, from, nowMs)
    if (header.session === this.session) return this.#refuse('reflected')
    if (header.counter > COUNTER_MAX) return this.#refuse('unsealed')
    const peer = this.#sessions.find(header.session)
    if (peer !== undefined && !peer.window.admits(header.counter)) return this.#refuse('replayed')
    const paired = (header.flags & FLAG_PAIR_KEY) !== 0
    const arrival = { header, peer, paired, from, sizeBytes: datagram.length, nowMs }
    if (peer !== undefined && paired) {
      const body = openPacket(peer.pair.incoming(header.keyId, groupKey), datagram, this.#context)
      if (body !== undefined) return { ...arrival, body }
    }
    if (!this.admitsUnauthenticated(from, nowMs)) return this.#refuse('limited')
    // The session is unknown, or the packet is for this process's session from before a restart. The sender must
    // handshake first.
    if (paired)
      return this.#refuse(
        peer === undefined ? 'unproven' : 'unsealed',
        this.#challengeReplies(arrival, undefined),
      )
    const body = openPacket(packetKeyOf(groupKey, header.session), datagram, this.#context)
    return body === undefined ? this.#refuse('unsealed') : { ...arrival, body }
  }

  #read({ header, body }: Opened): PacketBody | undefined {
    const skipBytes = (header.flags & FLAG_KEYRING_DIGEST) === 0 ? 0 : KEY_ID_BYTES
    try {
      return decodeBody(body.subarray(skipBytes))
    } catch (thrown) {
      if (isKonorError(thrown, 'KONOR_GOSSIP_MALFORMED')) return undefined
      throw thrown
    }
  }

  /** Records the sender's key state from a packet. */
  #recordPeerKeys(peer: PeerSession, { header, body, nowMs }: Opened): void {
    const hasDigest = (header.flags & FLAG_KEYRING_DIGEST) !== 0
    peer.keyId = header.keyId
    peer.keyringDigest = hasDigest
      ? Buffer.from(body.subarray(0, KEY_ID_BYTES)).toString('hex')
      : keyringDigest([header.keyId])
    this.#sessions.touch(peer, nowMs)
  }

  /** Only the length of another version's packet is known, so the reply is limited by that length. */
  #otherVersion(datagram: Uint8Array, from: MemberAddress, nowMs: number): ReceiveResult {
    if (!this.admitsUnauthenticated(from, nowMs)) return this.#refuse('limited')
    return this.#refuse(
      'version',
      this.#limitAmplification(datagram.length, [this.#seal(VERSION_ERROR, undefined)]),
    )
  }

  /** Challenges an unverified session that sent an authentic packet. It then resends its message. */
  #challenge(kind: PacketBody['message']['kind'], opened: Opened): ReceiveResult {
    // Never respond to an error, or two failing sides would loop forever.
    if (kind === 'error') return this.#refuse('unproven')
    return this.#refuse('unproven', this.#challengeReplies(opened, pairOf(opened)))
  }

  #challengeReplies({ header, from, sizeBytes, nowMs }: IncomingPacket, pair: PairKeys | undefined): Replies {
    const challenge = this.#cookies.issue(header.session, from, nowMs)
    return this.#limitAmplification(sizeBytes, [this.#handshake({ challenge }, pair)])
  }

  #settle(handshake: Handshake, speaker: PacketSender, opened: Opened): ReceiveResult {
    const { from, sizeBytes, nowMs } = opened
    const wasProven = opened.peer !== undefined && opened.peer.address === from
    // An echo from the known address may still show that a packet sent to another address reached the session.
    const answered = this.#prove(handshake, speaker, opened)
    const proven = wasProven || answered
    const replies =
      handshake.challenge === undefined ? [] : [this.#answer(handshake.challenge, proven, opened)]
    if (!proven) {
      if (replies.length === 0) return this.#refuse('disproven')
      return { verdict: 'handshake', replies: this.#limitAmplification(sizeBytes, replies) }
    }
    // The session is new or the peer had lost it. Either way the peer dropped the held request, so resend it.
    const request = !wasProven || handshake.challenge !== undefined ? this.#held.take(from, nowMs) : undefined
    const peer = this.#sessions.find(opened.header.session)
    if (request !== undefined && peer !== undefined) {
      this.#counts.requestsSentAgain++
      replies.push(this.#seal(request, peer.pair))
    }
    return { verdict: 'handshake', replies }
  }

  /** Returns whether the session has just passed a challenge, and admits it if so. */
  #prove({ key, echo, proof }: Handshake, speaker: PacketSender, opened: Opened): boolean {
    const { header, from, nowMs, peer } = opened
    if (echo === undefined || proof === undefined) return false
    const { session, counter } = header
    const { clusterId, identity } = this.#options
    const challengedAddress = this.#initialChallenges.addressOf(echo, nowMs)
    if (challengedAddress === undefined && !this.#cookies.verify(echo, session, from, nowMs)) return false
    const claim: SessionClaim = { clusterId, session, counter, key, asked: echoChallenge(echo, this.session) }
    if (!verifySession(identity, proof, speaker.id, claim)) return false
    if (challengedAddress !== undefined && challengedAddress !== from) {
      this.#sessions.recordAlternateAddress(challengedAddress, session)
      return false
    }
    if (peer !== undefined) {
      // Another member could relay such an echo, so it does not move the session. It shows only that the address
      // reaches it.
      if (opened.paired) this.#sessions.move(peer, from, nowMs)
      else this.#sessions.recordAlternateAddress(from, session)
      return true
    }
    const pair = this.#sealer.pairWith(session, key)
    if (pair === undefined) return false
    const admitted = this.#sessions.admit({ session, id: speaker.id, address: from, counter, pair }, nowMs)
    if (admitted === undefined) return false
    this.#counts.sessionsAdmitted++
    this.#recordPeerKeys(admitted, opened)
    return true
  }

  /** Returns the requested echo, with a challenge of its own if needed. */
  #answer(cookie: Uint8Array, proven: boolean, opened: Opened): Uint8Array {
    const { header, from, nowMs } = opened
    const { identity, clusterId } = this.#options
    const { nextCounter: counter, publicKey: key } = this.#sealer
    const asked = echoChallenge(cookie, header.session)
    const proof = proveSession(identity, { clusterId, session: this.session, counter, key, asked })
    const answer = { echo: cookie, proof }
    if (proven) return this.#handshake(answer, pairOf(opened))
    const challenge = this.#cookies.issue(header.session, from, nowMs)
    return this.#handshake({ ...answer, challenge }, pairOf(opened))
  }

  #handshake(fields: Omit<Handshake, 'kind' | 'key'>, pair: PairKeys | undefined): Uint8Array {
    this.#counts.handshakesSent++
    return this.#seal({ kind: 'handshake', key: this.#sealer.publicKey, ...fields }, pair)
  }

  #seal(message: Message | Handshake, pair: PairKeys | undefined): Uint8Array {
    const body = this.#encode(message)
    this.#counts.packetsSealed++
    return this.#sealer.seal(body, this.#context, pair)
  }

  #encode(message: Message | Handshake): Uint8Array {
    const { identity, self } = this.#options
    const { epoch, incarnation } = self()
    const body = encodeBody({ id: identity.id, epoch, incarnation }, message)
    if (body.length + this.#sealer.prefixBytes > BODY_BYTES_MAX)
      throw new KonorError(
        'KONOR_GOSSIP_OVERSIZED',
        `a ${message.kind} of ${body.length} bytes does not fit in a datagram: send less, or use a stream`,
      )
    return body
  }

  /** Applies the anti-amplification limit to replies to an unverified address. */
  #limitAmplification(causeBytes: number, replies: readonly Uint8Array[]): Replies {
    const totalBytes = replies.reduce((sum, reply) => sum + reply.length, 0)
    return totalBytes <= causeBytes * AMPLIFICATION_MAX ? replies : NO_REPLIES
  }

  #refuse(reason: PacketRefusal, replies: Replies = NO_REPLIES): ReceiveResult {
    this.#refused[reason]++
    return { verdict: 'refused', reason, replies }
  }
}

const VERSION_ERROR: Message = { kind: 'error', code: 'version' }

/** A reply uses the same kind of key as the request, because a member that lost this session can decrypt no other. */
function pairOf({ peer, paired }: Opened): PairKeys | undefined {
  return paired ? peer?.pair : undefined
}

function hostOf(address: MemberAddress): string {
  return address.slice(0, address.lastIndexOf(':'))
}
