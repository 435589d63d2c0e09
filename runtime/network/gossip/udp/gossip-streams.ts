import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { Message } from '../core/messages.ts'
import type { PacketSender } from '../wire/packet-body.ts'
import { type StreamRequest, requestRefused } from '../wire/stream-request.ts'
import { STREAM_NONCE_BYTES, type StreamCredentials, StreamSeal, streamFailed } from '../wire/stream-seal.ts'
import { REPLY_BYTES_MAX, REPLY_PIECES_MAX } from '../wire/wire-limits.ts'
import { FrameStream, type UnfinishedBytes } from './frame-stream.ts'
import { type GossipAddress, parseGossipAddress } from './gossip-address.ts'
import type { ByteStream, GossipSockets, StreamListener } from './gossip-sockets.ts'
import type { RequestDispatcher } from './request-dispatcher.ts'
import {
  REQUEST_PROGRESS_TIMEOUT_MS,
  REQUESTS_OUT_MAX,
  STREAM_HELLO_BYTES_MAX,
  STREAM_HELLO_TIMEOUT_MS,
  STREAM_MESSAGE_BYTES_MAX,
  STREAM_MESSAGE_TIMEOUT_MS,
  STREAM_UNFINISHED_BYTES_MAX,
  STREAMS_IN_MAX,
  STREAMS_OUT_MAX,
} from './udp-limits.ts'

export interface StreamStats {
  readonly streamsIn: number
  readonly streamsOut: number
  /** Failed streams in either direction. */
  readonly streamsFailed: number
  /** Beyond `STREAMS_IN_MAX` or `STREAMS_OUT_MAX`. */
  readonly streamsRefused: number
  readonly requestsServed: number
  readonly requestsRefused: number
}

interface GossipStreamsOptions {
  readonly credentials: StreamCredentials
  readonly sockets: GossipSockets
  readonly clock: Clock
  readonly random: Random
  /** Receives a message from an authenticated member. `fromHost` is its source address. */
  readonly onMessage: (message: Message, speaker: PacketSender, fromHost: string) => void
  readonly dispatcher: RequestDispatcher
  /** Timeout between two pieces of a response, in either direction. Default: `REQUEST_PROGRESS_TIMEOUT_MS`. */
  readonly progressTimeoutMs?: number
}

/**
 * TCP streams for large messages, and for probing a member when UDP gets no response. Each connection is used once:
 * both sides authenticate, the dialer may send one message or one request, and the connection closes.
 *
 * - Message: dialer: nonce · acceptor: nonce hello · dialer: hello [message] · acceptor: acknowledgement
 * - Request: dialer: nonce · acceptor: nonce hello · dialer: hello request · acceptor: response pieces
 */
export class GossipStreams {
  readonly #options: GossipStreamsOptions
  readonly #open = new Set<FrameStream>()
  readonly #unfinished = sharedBytes(STREAM_UNFINISHED_BYTES_MAX)
  readonly #counts = { in: 0, out: 0, failed: 0, refused: 0, served: 0, requestsRefused: 0 }
  #server: StreamListener | undefined
  /** Accepted streams that are not yet authenticated, oldest first. */
  readonly #unauthenticated = new Set<FrameStream>()
  #incoming = 0
  #outgoing = 0
  #requestsInFlight = 0
  #closed = false

  private constructor(options: GossipStreamsOptions) {
    this.#options = options
  }

  /** Throws `KONOR_GOSSIP_BIND`. */
  static async listen(address: GossipAddress, options: GossipStreamsOptions): Promise<GossipStreams> {
    const streams = new GossipStreams(options)
    streams.#server = await options.sockets.listen(address, {
      onStream: stream => void streams.#accept(stream),
      onError: () => streams.#counts.failed++,
    })
    return streams
  }

  get port(): number {
    return this.#server?.port ?? 0
  }

  get stats(): StreamStats {
    const { in: streamsIn, out: streamsOut, failed, refused, served, requestsRefused } = this.#counts
    const streams = { streamsIn, streamsOut, streamsFailed: failed, streamsRefused: refused }
    return { ...streams, requestsServed: served, requestsRefused }
  }

  /** Identifies and authenticates the member at an address. Throws `KONOR_GOSSIP_STREAM`. */
  probe(to: string, timeoutMs: number): Promise<PacketSender> {
    return this.#dial(to, timeoutMs, undefined)
  }

  /**
   * Sends a message and resolves once the peer has accepted it. Throws `KONOR_GOSSIP_STREAM` or
   * `KONOR_GOSSIP_OVERSIZED`.
   */
  send(to: string, message: Message): Promise<PacketSender> {
    return this.#dial(to, STREAM_MESSAGE_TIMEOUT_MS, message)
  }

  /**
   * Sends a request and yields the pieces of the response, if any. Ending the iteration early closes the stream.
   * Throws `KONOR_GOSSIP_STREAM`, `KONOR_GOSSIP_REQUEST_REFUSED` or `KONOR_GOSSIP_ADDRESS`.
   */
  async *request(to: string, request: StreamRequest): AsyncGenerator<Uint8Array, void, undefined> {
    if (this.#requestsInFlight >= REQUESTS_OUT_MAX || this.#closed) {
      this.#counts.refused++
      throw streamFailed('too many concurrent requests, or this host is closing')
    }
    const address = parseGossipAddress(to)
    this.#requestsInFlight++
    this.#counts.out++
    const stream = this.#follow(this.#options.sockets.dial(address))
    try {
      yield* this.#request(stream, request)
    } catch (thrown) {
      this.#counts.failed++
      throw thrown
    } finally {
      this.#requestsInFlight--
      this.#forget(stream)
    }
  }

  async close(): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    const closed = this.#server?.close()
    for (const stream of this.#open) stream.end()
    await closed
  }

  async #dial(to: string, timeoutMs: number, message: Message | undefined): Promise<PacketSender> {
    if (this.#outgoing >= STREAMS_OUT_MAX || this.#closed) {
      this.#counts.refused++
      throw streamFailed('too many concurrent streams, or this host is closing')
    }
    const address = parseGossipAddress(to)
    this.#outgoing++
    this.#counts.out++
    const stream = this.#follow(this.#options.sockets.dial(address))
    try {
      stream.limit(timeoutMs)
      return await this.#introduce(stream, message)
    } catch (thrown) {
      this.#counts.failed++
      throw thrown
    } finally {
      this.#outgoing--
      this.#forget(stream)
    }
  }

  async #introduce(stream: FrameStream, message: Message | undefined): Promise<PacketSender> {
    const { seal, speaker } = await this.#handshake(stream)
    stream.writeFrame(message === undefined ? NOTHING : this.#sealed(seal, message))
    if (!seal.openAcknowledgement(await stream.readFrame(STREAM_HELLO_BYTES_MAX), speaker))
      throw streamFailed("the responder's identity does not match")
    return speaker
  }

  /** Runs the dialer's side of the handshake. */
  async #handshake(
    stream: FrameStream,
  ): Promise<{ readonly seal: StreamSeal; readonly speaker: PacketSender }> {
    const { credentials, random } = this.#options
    const nonce = random.bytes(STREAM_NONCE_BYTES)
    stream.write(nonce)
    const peerNonce = await stream.read(STREAM_NONCE_BYTES)
    const seal = new StreamSeal(credentials, 'dialer', nonce, peerNonce)
    const speaker = seal.openHello(await stream.readFrame(STREAM_HELLO_BYTES_MAX))
    if (speaker === undefined) throw streamFailed('the responder is not a member')
    stream.writeFrame(seal.hello())
    return { seal, speaker }
  }

  async *#request(stream: FrameStream, request: StreamRequest): AsyncGenerator<Uint8Array, void, undefined> {
    stream.limit(this.#progressTimeoutMs)
    const { seal, speaker } = await this.#handshake(stream)
    stream.writeFrame(seal.request(request))
    for (let index = 0; index < REPLY_PIECES_MAX; index++) {
      stream.limit(this.#progressTimeoutMs)
      const reply = seal.openReply(await stream.readFrame(REPLY_FRAME_BYTES_MAX), speaker, index)
      if (reply === undefined) throw streamFailed('invalid response')
      if (reply.outcome === 'refused') throw requestRefused(request.name, codeOf(reply.bytes))
      if (reply.outcome === 'last') return
      yield reply.bytes
    }
    throw streamFailed('the response is too long')
  }

  #sealed(seal: StreamSeal, message: Message): Uint8Array {
    const packet = seal.message(message)
    if (packet.length <= STREAM_MESSAGE_BYTES_MAX) return packet
    throw new KonorError('KONOR_GOSSIP_OVERSIZED', `a ${message.kind} of ${packet.length} bytes is too large`)
  }

  async #accept(socket: ByteStream): Promise<void> {
    if (this.#closed || !this.#makeRoom()) {
      this.#counts.refused++
      socket.destroy()
      return
    }
    this.#incoming++
    this.#counts.in++
    const fromHost = socket.remoteAddress ?? ''
    const stream = this.#follow(socket)
    this.#unauthenticated.add(stream)
    try {
      stream.limit(STREAM_HELLO_TIMEOUT_MS)
      await this.#serve(stream, fromHost)
    } catch {
      // Any error from an unauthenticated peer or a broken connection is counted, and ends the stream.
      this.#counts.failed++
    } finally {
      this.#incoming--
      this.#unauthenticated.delete(stream)
      this.#forget(stream)
    }
  }

  /** Members authenticate immediately, so the oldest unauthenticated stream is evicted at the limit. */
  #makeRoom(): boolean {
    if (this.#incoming < STREAMS_IN_MAX) return true
    const [eldest] = this.#unauthenticated
    if (eldest === undefined) return false
    this.#counts.refused++
    this.#unauthenticated.delete(eldest)
    eldest.end()
    return true
  }

  async #serve(stream: FrameStream, fromHost: string): Promise<void> {
    const { credentials, random, onMessage } = this.#options
    const peerNonce = await stream.read(STREAM_NONCE_BYTES)
    const nonce = random.bytes(STREAM_NONCE_BYTES)
    const seal = new StreamSeal(credentials, 'acceptor', peerNonce, nonce)
    stream.write(nonce)
    stream.writeFrame(seal.hello())
    const speaker = seal.openHello(await stream.readFrame(STREAM_HELLO_BYTES_MAX))
    if (speaker === undefined) throw streamFailed('the caller is not a member')
    this.#unauthenticated.delete(stream)
    stream.limit(STREAM_MESSAGE_TIMEOUT_MS)
    const packet = await stream.readFrame(STREAM_MESSAGE_BYTES_MAX)
    if (packet.length > 0) {
      const opened = seal.openMessage(packet, speaker)
      const request = opened === undefined ? seal.openRequest(packet, speaker) : undefined
      if (request !== undefined) return this.#respond(stream, seal, request, speaker)
      if (opened === undefined) throw streamFailed('invalid message')
      onMessage(opened.message, opened.speaker, fromHost)
    }
    stream.writeFrame(seal.acknowledgement())
    await stream.finish()
  }

  get #progressTimeoutMs(): number {
    return this.#options.progressTimeoutMs ?? REQUEST_PROGRESS_TIMEOUT_MS
  }

  async #respond(
    stream: FrameStream,
    seal: StreamSeal,
    request: StreamRequest,
    from: PacketSender,
  ): Promise<void> {
    const opened = this.#options.dispatcher.open(request.name, request.payload, from)
    if (typeof opened === 'string') {
      this.#counts.requestsRefused++
      stream.writeFrame(seal.reply({ index: 0, outcome: 'refused', bytes: Buffer.from(opened) }))
      return stream.finish()
    }
    try {
      let index = 0
      for await (const bytes of opened.pieces) {
        stream.limit(this.#progressTimeoutMs)
        await stream.sendFrame(seal.reply({ index: index++, outcome: 'more', bytes }))
      }
      stream.writeFrame(seal.reply({ index, outcome: 'last', bytes: NOTHING }))
      this.#counts.served++
    } finally {
      opened.done()
    }
    await stream.finish()
  }

  #follow(socket: ByteStream): FrameStream {
    const stream = new FrameStream(socket, this.#unfinished, this.#options.clock)
    this.#open.add(stream)
    return stream
  }

  #forget(stream: FrameStream): void {
    stream.end()
    this.#open.delete(stream)
  }
}

/** The empty frame of a dialer that only probes. */
const NOTHING = new Uint8Array()

/** A response piece with its header, tag, keyring digest and surrounding fields. */
const REPLY_FRAME_BYTES_MAX = REPLY_BYTES_MAX + 256

/** Sanitizes the peer's rejection code for logging. */
function codeOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.subarray(0, 32))
    .toString('latin1')
    .replaceAll(/[^a-z-]/g, '?')
}

function sharedBytes(max: number): UnfinishedBytes {
  let taken = 0
  return {
    take(sizeBytes) {
      if (taken + sizeBytes > max) return false
      taken += sizeBytes
      return true
    },
    release(sizeBytes) {
      taken -= sizeBytes
    },
  }
}
