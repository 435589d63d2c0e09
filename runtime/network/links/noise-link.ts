import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import {
  FRAME_HEADER_BYTES,
  FRAME_SEAL_BYTES,
  GuardedSocket,
  KIND_BYTES,
  type UnfinishedBudget,
  type WireSocket,
} from './guarded-socket.ts'
import {
  type DialOptions,
  formatLinkAddress,
  handlerFailed,
  type KeyPair,
  type Link,
  LINK_FLUSH_TIMEOUT_MS,
  LINK_QUEUE_BYTES_MAX,
  type LinkHandler,
  type PublicKey,
  refuseOversized,
} from './link.ts'
import { createSecretStream, type SecretStream } from './secret-stream.ts'
import type { TcpLimits } from './tcp-limits.ts'

export interface NoiseLinkOptions {
  readonly keyPair: KeyPair
  /** Set by the dialer: the key that the peer must prove. */
  readonly remotePublicKey?: PublicKey
  readonly budget: UnfinishedBudget
  readonly frameTimeoutMs: number
  /** Called at most once, after both keys are proven and before the first message. Returns the message handler. */
  readonly onOpen: (link: NoiseLink) => LinkHandler
  /** Called when the connection closes, whether or not the link opened. */
  readonly onClosed: (link: NoiseLink, reason: Error | undefined) => void
}

/**
 * The first byte of every encrypted frame is its kind. It also keeps frames from being empty, because streamx counts
 * its queue in bytes and loses empty entries.
 */
const KIND_CONFIRMATION = 0
const KIND_MESSAGE = 1

/** One connection that runs Noise IK and then secretstream, from handshake to close. */
export class NoiseLink implements Link {
  readonly remoteAddress: string
  readonly localAddress: string
  readonly closed: Promise<Error | undefined>
  readonly #options: NoiseLinkOptions
  readonly #socket: GuardedSocket
  readonly #stream: SecretStream
  #resolveClosed: (reason: Error | undefined) => void = () => {}
  #handler: LinkHandler | undefined
  #reason: Error | undefined
  #closing = false
  #isFinished = false
  #flushTimer: NodeJS.Timeout | undefined
  /** Message bytes that the secret stream has not yet written to the socket. */
  #unsealedBytes = 0
  #waiting: (() => void)[] | undefined

  constructor(socket: WireSocket, options: NoiseLinkOptions) {
    this.#options = options
    this.remoteAddress = `${socket.remoteAddress ?? '?'}:${socket.remotePort ?? 0}`
    this.localAddress = formatLinkAddress({ host: socket.localAddress ?? '?', port: socket.localPort ?? 0 })
    this.closed = new Promise(resolve => (this.#resolveClosed = resolve))
    const isInitiator = options.remotePublicKey !== undefined
    this.#socket = new GuardedSocket(socket, {
      isInitiator,
      budget: options.budget,
      frameTimeoutMs: options.frameTimeoutMs,
      events: {
        onFrameSent: frameBytes => this.#frameSent(frameBytes),
        onRefused: error => this.fail(isInitiator && this.#handler === undefined ? wrongPeer(error) : error),
        onSocketError: error => this.fail(this.#broken(error)),
        onEndedEarly: () => this.fail(this.#broken(undefined)),
        onClosed: () => this.#finish(),
      },
    })
    this.#stream = createSecretStream(isInitiator, this.#socket, {
      pattern: 'IK',
      keyPair: options.keyPair,
      enableSend: false,
      ...(options.remotePublicKey === undefined ? {} : { remotePublicKey: options.remotePublicKey }),
    })
    if (isInitiator) this.#stream.on('connect', () => this.#confirm())
    this.#stream.on('data', frame => this.#take(frame))
    this.#stream.on('end', () => this.#remoteEnded())
    this.#stream.on('error', error => this.#streamFailed(error))
  }

  get remotePublicKey(): PublicKey {
    const key = this.#stream.remotePublicKey
    if (key === null) throw new Error('the key of a peer is known only after its handshake')
    return key
  }

  send(message: Uint8Array): boolean {
    refuseOversized(message)
    if (this.#closing) return true
    if (this.#unsealedBytes + this.#socket.queuedBytes + message.length > LINK_QUEUE_BYTES_MAX) return false
    this.#seal(KIND_MESSAGE, message)
    return true
  }

  drained(): Promise<void> {
    return new Promise(resolve => {
      this.#waiting ??= []
      this.#waiting.push(resolve)
      this.#settleDrained()
    })
  }

  close(reason?: Error): void {
    if (this.#closing) return
    this.#closing = true
    this.#reason = reason
    if (this.#handler === undefined) return this.#socket.destroy()
    this.#stream.end()
    // Otherwise a handler that applies backpressure would hide the peer's close.
    this.#stream.resume()
    this.#flushTimer = setTimeout(() => this.#socket.destroy(), LINK_FLUSH_TIMEOUT_MS)
    this.#settleDrained()
  }

  /** Closes the connection immediately. */
  fail(reason: Error): void {
    if (!this.#closing) this.#reason = reason
    this.#closing = true
    this.#socket.destroy()
  }

  #seal(kind: number, message: Uint8Array): void {
    const frame = Buffer.allocUnsafe(KIND_BYTES + message.length)
    frame[0] = kind
    frame.set(message, KIND_BYTES)
    this.#unsealedBytes += message.length
    this.#stream.write(frame)
  }

  #frameSent(frameBytes: number): void {
    this.#unsealedBytes -= frameBytes - FRAME_HEADER_BYTES - FRAME_SEAL_BYTES - KIND_BYTES
    if (this.#waiting !== undefined) this.#settleDrained()
  }

  #settleDrained(): void {
    if (this.#waiting === undefined) return
    if (!this.#isFinished && !this.#closing) {
      if (this.#unsealedBytes > 0) return
      if (this.#socket.needsDrain) return this.#socket.onceDrained(() => this.#settleDrained())
    }
    const waiting = this.#waiting
    this.#waiting = undefined
    for (const resolve of waiting) resolve()
  }

  /**
   * The responder's reply has proved its key. The initiator's first message could be a replay, so the initiator proves
   * its key with an encrypted confirmation. The responder opens the link only after that.
   */
  #confirm(): void {
    this.#seal(KIND_CONFIRMATION, new Uint8Array(0))
    this.#open()
  }

  #open(): void {
    try {
      this.#handler = this.#options.onOpen(this)
    } catch (thrown) {
      this.fail(handlerFailed(thrown))
    }
  }

  #take(frame: Uint8Array): void {
    if (this.#closing) return
    const kind = frame[0]
    if (this.#handler === undefined && kind === KIND_CONFIRMATION) return this.#open()
    if (this.#handler === undefined || kind !== KIND_MESSAGE)
      return this.fail(
        new KonorError('KONOR_LINK_MALFORMED', `the peer sent an unexpected frame of kind ${kind}`),
      )
    try {
      const handled = this.#handler.onMessage(frame.subarray(KIND_BYTES))
      if (handled !== undefined) this.#pauseUntil(handled)
    } catch (thrown) {
      this.close(handlerFailed(thrown))
    }
  }

  #pauseUntil(handled: Promise<void>): void {
    this.#stream.pause()
    handled.then(
      () => this.#stream.resume(),
      (thrown: unknown) => this.close(handlerFailed(thrown)),
    )
  }

  #remoteEnded(): void {
    if (this.#handler === undefined) return this.fail(this.#broken(undefined))
    this.#closing = true
    this.#socket.destroy()
  }

  #streamFailed(error: Error): void {
    if (this.#closing) return
    const isDialling = this.#options.remotePublicKey !== undefined && this.#handler === undefined
    this.fail(isDialling ? wrongPeer(error) : this.#broken(error))
  }

  /** Converts a socket failure to a link error. */
  #broken(cause: Error | undefined): KonorError {
    if (isKonorError(cause)) return cause
    if (this.#handler !== undefined)
      return new KonorError('KONOR_LINK_BROKEN', `the link failed: ${cause?.message ?? 'closed'}`, { cause })
    return new KonorError(
      'KONOR_LINK_REFUSED',
      `${this.remoteAddress} closed the connection during the handshake: it is at its connection limit, is stopping, or is not a link port`,
      { cause },
    )
  }

  #finish(): void {
    if (this.#isFinished) return
    this.#isFinished = true
    if (!this.#closing && this.#handler === undefined) this.#reason = this.#broken(undefined)
    this.#closing = true
    clearTimeout(this.#flushTimer)
    this.#stream.destroy()
    this.#settleDrained()
    this.#resolveClosed(this.#reason)
    this.#options.onClosed(this, this.#reason)
  }
}

function wrongPeer(cause: Error): KonorError {
  return new KonorError('KONOR_LINK_WRONG_PEER', 'the peer did not prove that it has the pinned key', {
    cause,
  })
}

/**
 * Runs the dialer's handshake on a connected socket. The peer must prove the pinned key. Calls `onLink` or `onFailed`.
 * `onFailed` is also called when an established link closes, and can be ignored then.
 */
export function dialHandshake(
  socket: WireSocket,
  options: DialOptions,
  limits: TcpLimits,
  onLink: (link: Link) => void,
  onFailed: (reason: Error | undefined) => void,
): NoiseLink {
  return new NoiseLink(socket, {
    keyPair: options.keyPair,
    remotePublicKey: options.remotePublicKey,
    // The dialer chose this peer, so the link gets its own budget for partial messages.
    budget: { usedBytes: 0, maxBytes: limits.unfinishedBytesMax },
    frameTimeoutMs: limits.frameTimeoutMs,
    onOpen: link => {
      const handler = options.handler(link)
      onLink(link)
      return handler
    },
    onClosed: (_link, reason) => onFailed(reason),
  })
}
