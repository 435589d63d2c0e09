import type { Duplex } from 'node:stream'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { RawStream } from './secret-stream.ts'
import { LINK_MESSAGE_BYTES_MAX } from './link.ts'

/** The count of bytes that unfinished messages hold, shared by the links of one server. */
export interface UnfinishedBudget {
  usedBytes: number
  readonly maxBytes: number
}

export interface GuardedSocketEvents {
  /** A frame of the secret stream is on its way to the kernel. */
  onFrameSent(frameBytes: number): void
  /** What the peer sent cannot be used: a coded error. Nothing of it was given on. */
  onRefused(error: KonorError): void
  onSocketError(error: Error): void
  /** The peer ended before its part of the handshake was there: the secret stream would wait on. */
  onEndedEarly(): void
  /** The connection is over; the last event. */
  onClosed(): void
}

/** The handshake's own frames come before those of messages: one Noise message and one stream header each side. */
const SETUP_FRAMES = 2

/**
 * What a responder answers, in the clear, to a handshake it cannot read: a frame of one byte. It lets an honest dialler
 * tell "another key answers here" from "nobody answers". It proves nothing and is believed for nothing else.
 */
const CANNOT_ANSWER = Uint8Array.of(1, 0, 0, 0)

/**
 * A connection as the secret stream wants it, with our bounds in front of it: lengths are judged before memory is
 * taken, unfinished messages are counted and timed. Writing never pushes back here; the link counts what waits.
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
  /** The frame that is timed, by its number: the next one may be as long, and has a time of its own. */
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

  /** Bytes that wait for the kernel. */
  get queuedBytes(): number {
    return this.#socket.writableLength
  }

  /** True while the kernel takes no more and a `drain` will follow. */
  get needsDrain(): boolean {
    return this.#socket.writableNeedDrain
  }

  onceDrained(listener: () => void): void {
    this.#socket.once('drain', listener)
  }

  on(event: string, listener: (argument: never) => void): void {
    // The secret stream registers each listener once: fields cost less than an emitter for each of many links. Its
    // `drain` is never needed since `write` never pushes back; errors go to the link, which knows what they mean.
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
    this.#socket.write(CANNOT_ANSWER)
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

/** Bytes of the length before each frame (little-endian). */
export const FRAME_HEADER_BYTES = 3
/** What encryption adds to a message: a tag byte and a Poly1305 code. */
export const FRAME_SEAL_BYTES = 17
/** The first byte of what is sealed: the kind of the frame. */
export const KIND_BYTES = 1

const FRAME_BYTES_MIN = KIND_BYTES + FRAME_SEAL_BYTES
const FRAME_BYTES_MAX = FRAME_BYTES_MIN + LINK_MESSAGE_BYTES_MAX
/** Noise IK, initiator to responder: ephemeral key, sealed static key, sealed empty payload. */
const IK_REQUEST_BYTES = 32 + 48 + 16
/** Stream id and secretstream header, sent once by each side after the handshake. */
const STREAM_HEADER_BYTES = 32 + 24
/** Noise IK, responder to initiator, is 48 bytes; a shorter frame is how a responder says that it cannot answer. */
const IK_ANSWER_BYTES_MAX = 48

/**
 * Watches the lengths in a peer's raw bytes before anybody takes memory for them: a secret stream by itself would
 * believe any length up to 16 MiB, also before the handshake. The two frames of the handshake have their exact sizes,
 * later ones at most a message's.
 */
export class FrameGuard {
  readonly #fromInitiator: boolean
  #frames = 0
  #headerBytes = 0
  #header = 0
  #left = 0
  #length = 0

  /** `fromInitiator`: the bytes come from the side that dialled. */
  constructor(fromInitiator: boolean) {
    this.#fromInitiator = fromInitiator
  }

  /** Frames that have begun. */
  get frames(): number {
    return this.#frames
  }

  /** Whole length of the frame that has begun and not ended, 0 when none: memory that is taken for it. */
  get unfinishedBytes(): number {
    return this.#left > 0 ? this.#length : 0
  }

  /** True when the stream may end here. */
  get atBoundary(): boolean {
    return this.#left === 0 && this.#headerBytes === 0
  }

  /** Follows the next bytes. Undefined when they may be used, else what is wrong with them. */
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
      const error = this.#judge(this.#header)
      if (error !== undefined) return error
      this.#length = this.#left = this.#header
      this.#header = this.#headerBytes = 0
      this.#frames++
    }
    return undefined
  }

  #judge(length: number): KonorError | undefined {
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

/** What a link needs of the connection below it. A TCP socket is one. */
export interface WireSocket extends Duplex {
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
  readonly localAddress?: string | undefined
  readonly localPort?: number | undefined
  setNoDelay(noDelay?: boolean): unknown
  /** Ends the connection once all that was written is on its way. */
  destroySoon(): void
}
