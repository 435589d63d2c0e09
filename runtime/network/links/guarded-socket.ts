import type { Duplex } from 'node:stream'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { RawStream } from './secret-stream.ts'
import { LINK_MESSAGE_BYTES_MAX } from './link.ts'

/** Memory held by partially received messages, shared by the links of one server. */
export interface UnfinishedBudget {
  usedBytes: number
  readonly maxBytes: number
}

export interface GuardedSocketEvents {
  /** A secret stream frame was written to the socket. */
  onFrameSent(frameBytes: number): void
  /** The peer sent invalid data, none of which was passed on. */
  onRefused(error: KonorError): void
  onSocketError(error: Error): void
  /** The peer closed before completing its handshake. The secret stream would keep waiting. */
  onEndedEarly(): void
  /** The connection is closed. This is the last event. */
  onClosed(): void
}

/** Frames that each side sends before any message: one Noise message and one stream header. */
const SETUP_FRAMES = 2

/**
 * A responder's plaintext reply to a handshake that it cannot decrypt: a one-byte frame. It lets a dialer distinguish
 * a wrong key from no response. It is unauthenticated and used for nothing else.
 */
const HANDSHAKE_REJECTED_FRAME = Uint8Array.of(1, 0, 0, 0)

/**
 * Adapts a socket for the secret stream and enforces limits. It validates lengths before allocation, and counts and
 * times partial messages. Writes never apply backpressure here, because the link counts queued bytes.
 */
export class GuardedSocket implements RawStream {
  readonly #socket: WireSocket
  readonly #isInitiator: boolean
  readonly #guard: FrameGuard
  readonly #events: GuardedSocketEvents
  readonly #budget: UnfinishedBudget
  readonly #frameTimeoutMs: number
  #onData: ((bytes: Uint8Array) => void) | undefined
  #onEnd: (() => void) | undefined
  #onClose: (() => void) | undefined
  #unfinishedBytes = 0
  /** The number of the frame being timed. The next frame may have the same length but needs its own timer. */
  #timedFrame = 0
  #frameTimer: NodeJS.Timeout | undefined
  #framesWritten = 0
  #destroyed = false
  #refused = false

  constructor(
    socket: WireSocket,
    options: {
      isInitiator: boolean
      budget: UnfinishedBudget
      frameTimeoutMs: number
      events: GuardedSocketEvents
    },
  ) {
    this.#socket = socket
    this.#isInitiator = options.isInitiator
    this.#guard = new FrameGuard(!options.isInitiator)
    this.#events = options.events
    this.#budget = options.budget
    this.#frameTimeoutMs = options.frameTimeoutMs
    socket.setNoDelay(true)
    socket.on('data', bytes => this.#take(bytes))
    socket.on('end', () => this.#ended())
    socket.on('error', error => this.#events.onSocketError(error))
    socket.on('close', () => this.#closed())
  }

  /** Bytes not yet written to the kernel. */
  get queuedBytes(): number {
    return this.#socket.writableLength
  }

  /** True while the kernel buffer is full and a `drain` event will follow. */
  get needsDrain(): boolean {
    return this.#socket.writableNeedDrain
  }

  onceDrained(listener: () => void): void {
    this.#socket.once('drain', listener)
  }

  on(event: string, listener: (argument: never) => void): void {
    // The secret stream registers each listener once, and fields are cheaper than an emitter per link. It never needs
    // `drain`, because `write` applies no backpressure. Errors go to the link, which interprets them.
    if (event === 'data') this.#onData = listener as (bytes: Uint8Array) => void
    else if (event === 'end') this.#onEnd = listener as () => void
    else if (event === 'close') this.#onClose = listener as () => void
  }

  write(bytes: Uint8Array): boolean {
    this.#framesWritten++
    this.#socket.write(bytes)
    if (this.#framesWritten > SETUP_FRAMES) this.#events.onFrameSent(bytes.length)
    return true
  }

  end(): void {
    this.#socket.end()
  }

  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    this.#socket.resume()
  }

  destroy(): void {
    if (this.#destroyed) return
    this.#destroyed = true
    if (this.#isInitiator || this.#framesWritten > 0 || this.#guard.frames !== 1)
      return void this.#socket.destroy()
    this.#socket.write(HANDSHAKE_REJECTED_FRAME)
    this.#socket.destroySoon()
  }

  #take(bytes: Uint8Array): void {
    if (this.#refused) return
    const wrong = this.#guard.refuse(bytes) ?? this.#overBudget()
    if (wrong === undefined) return this.#onData?.(bytes)
    this.#refused = true
    this.#events.onRefused(wrong)
  }

  #overBudget(): KonorError | undefined {
    const { unfinishedBytes, frames } = this.#guard
    if (unfinishedBytes === this.#unfinishedBytes && frames === this.#timedFrame) return undefined
    this.#timedFrame = frames
    this.#budget.usedBytes += unfinishedBytes - this.#unfinishedBytes
    this.#unfinishedBytes = unfinishedBytes
    clearTimeout(this.#frameTimer)
    this.#frameTimer = undefined
    if (unfinishedBytes === 0) return undefined
    if (this.#budget.usedBytes > this.#budget.maxBytes)
      return new KonorError('KONOR_LINK_BUSY', 'too many partially received messages: retry later')
    this.#frameTimer = setTimeout(() => this.#stalled(), this.#frameTimeoutMs)
    return undefined
  }

  #stalled(): void {
    this.#refused = true
    this.#events.onRefused(
      new KonorError('KONOR_LINK_STALLED', `a message was incomplete after ${this.#frameTimeoutMs} ms`),
    )
  }

  #ended(): void {
    if (this.#guard.frames < SETUP_FRAMES) return this.#events.onEndedEarly()
    if (!this.#guard.atBoundary)
      this.#events.onSocketError(
        new KonorError('KONOR_LINK_BROKEN', 'the connection closed in the middle of a message'),
      )
    this.#onEnd?.()
  }

  #closed(): void {
    clearTimeout(this.#frameTimer)
    this.#budget.usedBytes -= this.#unfinishedBytes
    this.#unfinishedBytes = 0
    this.#onClose?.()
    this.#events.onClosed()
  }
}

/** Size of the little-endian length prefix of each frame. */
export const FRAME_HEADER_BYTES = 3
/** Encryption overhead per message: a tag byte and a Poly1305 MAC. */
export const FRAME_SEAL_BYTES = 17
/** The first plaintext byte holds the frame kind. */
export const KIND_BYTES = 1

const FRAME_BYTES_MIN = KIND_BYTES + FRAME_SEAL_BYTES
const FRAME_BYTES_MAX = FRAME_BYTES_MIN + LINK_MESSAGE_BYTES_MAX
/** Noise IK, initiator to responder: ephemeral key, encrypted static key, encrypted empty payload. */
const IK_REQUEST_BYTES = 32 + 48 + 16
/** Stream ID and secretstream header, sent once by each side after the handshake. */
const STREAM_HEADER_BYTES = 32 + 24
/** The Noise IK response is 48 bytes. A shorter frame signals that the responder cannot complete the handshake. */
const IK_ANSWER_BYTES_MAX = 48

/**
 * Validates frame lengths in a peer's raw bytes before memory is allocated. A secret stream would accept any length up
 * to 16 MiB, even before the handshake. The two handshake frames must have their exact sizes, and later frames at most
 * a message's.
 */
export class FrameGuard {
  readonly #fromInitiator: boolean
  #frames = 0
  #headerBytes = 0
  #header = 0
  #left = 0
  #length = 0

  /** `fromInitiator` is true if the bytes come from the dialing side. */
  constructor(fromInitiator: boolean) {
    this.#fromInitiator = fromInitiator
  }

  /** Number of frames started so far. */
  get frames(): number {
    return this.#frames
  }

  /** Full length of the partially received frame, which is the memory allocated for it, or 0. */
  get unfinishedBytes(): number {
    return this.#left > 0 ? this.#length : 0
  }

  /** True if the stream may end here. */
  get atBoundary(): boolean {
    return this.#left === 0 && this.#headerBytes === 0
  }

  /** Scans the next bytes. Returns an error if they are invalid, otherwise undefined. */
  refuse(bytes: Uint8Array): KonorError | undefined {
    for (let at = 0; at < bytes.length;) {
      if (this.#left > 0) {
        const taken = Math.min(this.#left, bytes.length - at)
        this.#left -= taken
        at += taken
        continue
      }
      this.#header |= (bytes[at] ?? 0) << (8 * this.#headerBytes)
      at++
      if (++this.#headerBytes < FRAME_HEADER_BYTES) continue
      const error = this.#checkLength(this.#header)
      if (error !== undefined) return error
      this.#length = this.#left = this.#header
      this.#header = this.#headerBytes = 0
      this.#frames++
    }
    return undefined
  }

  #checkLength(length: number): KonorError | undefined {
    if (this.#frames === 0) {
      const right = this.#fromInitiator
        ? length === IK_REQUEST_BYTES
        : length > 0 && length <= IK_ANSWER_BYTES_MAX
      return right ? undefined : malformed('the handshake', length)
    }
    if (this.#frames === 1)
      return length === STREAM_HEADER_BYTES ? undefined : malformed('the stream header', length)
    if (length < FRAME_BYTES_MIN) return malformed('a message', length)
    if (length <= FRAME_BYTES_MAX) return undefined
    return new KonorError(
      'KONOR_LINK_OVERSIZED',
      `the peer announced a message of ${length - FRAME_BYTES_MIN} bytes: the limit is ${LINK_MESSAGE_BYTES_MAX}`,
    )
  }
}

function malformed(what: string, length: number): KonorError {
  return new KonorError('KONOR_LINK_MALFORMED', `the peer sent ${what} with the invalid length ${length}`)
}

/** The part of a TCP socket that a link needs. */
export interface WireSocket extends Duplex {
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
  readonly localAddress?: string | undefined
  readonly localPort?: number | undefined
  setNoDelay(noDelay?: boolean): unknown
  /** Closes the connection after flushing all writes. */
  destroySoon(): void
}
