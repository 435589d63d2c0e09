import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { ListenLocal, LocalStream } from '../../runtime/lib/ports/local-stream.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import type { GroupService } from '../groups/group-service.ts'
import { errorBody } from './request-handlers.ts'
import { frameOf } from './frame.ts'
import { ServedStates } from './served-states.ts'
import type { Measured, SessionChannel, SessionContext } from './session-context.ts'
import { ProcessSession } from './session.ts'
import { CONNECTIONS_MAX, HELLO_TIMEOUT_MS, LINGER_MS, REFUSALS_LINGERING_MAX } from './socket-limits.ts'
import { listenUnixSocket } from './unix-socket.ts'

export interface SocketServerOptions {
  readonly path: string
  readonly service: GroupService
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly faults: Faults
  /** Default: a Unix socket. */
  readonly listen?: ListenLocal
  /** Maximum number of concurrent connections. Default: 512. */
  readonly connectionsMax?: number
  readonly placeOf?: SessionContext['placeOf']
  readonly whyUnserved?: SessionContext['whyUnserved']
  readonly mayWithdraw?: SessionContext['mayWithdraw']
  readonly processNameOf?: SessionContext['processNameOf']
  readonly serves?: SessionContext['serves']
  readonly onMeasured?: (measured: Measured) => void
}

export interface SocketServer {
  readonly path: string
  /** Returns the number of open connections. */
  connections(): number
  /** Unread and unsent bytes of all connections. */
  bufferedBytes(): number
  /** Stops accepting connections, notifies every process and removes the socket file. Safe to call more than once. */
  close(): Promise<void>
}

/**
 * Serves a node's local processes on a Unix socket. Resolves when it is listening. Throws the errors of
 * `listenUnixSocket`.
 */
export async function startSocketServer(options: SocketServerOptions): Promise<SocketServer> {
  const host = new SocketHostServer(options)
  await host.listen()
  return host
}

class SocketHostServer implements SocketServer {
  readonly path: string
  readonly #options: SocketServerOptions
  readonly #context: SessionContext
  readonly #sessions = new Map<LocalStream, ProcessSession>()
  #stopListening: () => Promise<void> = async () => undefined
  #refused = 0
  #closing: Promise<void> | undefined
  /** The next check of session timeouts. No timer fires before one can be due. */
  #sweepAtMs = Infinity
  #cancelSweep: () => void = () => undefined
  #stopWatching: () => void = () => undefined

  constructor(options: SocketServerOptions) {
    this.path = options.path
    this.#options = options
    const { service, clock, logger, faults, onMeasured, placeOf, whyUnserved, mayWithdraw, serves } = options
    const states = new ServedStates(service)
    const holders = new Map()
    const buffered = { bytes: 0 }
    this.#context = {
      service,
      states,
      clock,
      logger,
      faults,
      onMeasured,
      placeOf,
      whyUnserved,
      mayWithdraw,
      processNameOf: options.processNameOf,
      serves,
      holders,
      buffered,
    }
  }

  async listen(): Promise<void> {
    const { listen = listenUnixSocket } = this.#options
    this.#stopListening = await listen({
      path: this.path,
      onStream: stream => this.#accept(stream),
      onError: err => this.#context.logger.error({ err }, 'the socket server failed'),
    })
    this.#stopWatching = this.#context.service.onServed(group => {
      for (const session of this.#sessions.values()) session.served(group)
    })
  }

  connections(): number {
    return this.#sessions.size
  }

  bufferedBytes(): number {
    return this.#context.buffered.bytes
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    this.#cancelSweep()
    this.#stopWatching()
    const closed = this.#stopListening()
    for (const session of this.#sessions.values()) session.stop()
    await closed
  }

  #accept(socket: LocalStream): void {
    const { clock, connectionsMax = CONNECTIONS_MAX } = this.#options
    // A connection reset is a normal close, and 'close' follows.
    socket.on('error', err => this.#context.logger.debug({ err }, 'process connection failed'))
    if (this.#closing !== undefined || this.#sessions.size >= connectionsMax) return this.#refuse(socket)
    const outbox = new SocketOutbox(socket, clock, () => resume())
    const session = new ProcessSession(this.#context, outbox)
    const resume = (): void => {
      session.pump()
      if (!session.congested) socket.resume()
    }
    this.#sessions.set(socket, session)
    this.#sweepBy(clock.monotonicMs() + HELLO_TIMEOUT_MS)
    socket.on('data', chunk => {
      session.receive(chunk)
      if (session.congested) socket.pause()
    })
    socket.once('close', () => {
      this.#sessions.delete(socket)
      session.disconnected()
    })
  }

  #refuse(socket: LocalStream): void {
    const error = new KonorError(
      this.#closing === undefined ? 'KONOR_SOCKET_CONNECTIONS_FULL' : 'KONOR_SOCKET_CLOSING',
      'the agent is not accepting more connections: retry later',
    )
    const frame = frameOf(errorBody(null, error))
    if (this.#refused >= REFUSALS_LINGERING_MAX) {
      // Close immediately so that rejected connections cannot exhaust descriptors. A client that writes first may miss
      // the error.
      socket.write(frame)
      socket.destroySoon()
      return
    }
    this.#refused++
    socket.once('close', () => this.#refused--)
    new SocketOutbox(socket, this.#context.clock, () => undefined).abort(frame)
  }

  /**
   * Only a new session can need an earlier sweep. A frame timeout that starts later expires after the sweep that is
   * already scheduled.
   */
  #sweepBy(atMs: number): void {
    if (atMs >= this.#sweepAtMs || this.#closing !== undefined) return
    const { clock } = this.#context
    this.#cancelSweep()
    this.#sweepAtMs = atMs
    this.#cancelSweep = clock.startTimer(Math.max(0, atMs - clock.monotonicMs()), () => this.#sweep())
  }

  #sweep(): void {
    this.#sweepAtMs = Infinity
    const nowMs = this.#context.clock.monotonicMs()
    let nextMs = Infinity
    for (const session of this.#sessions.values()) nextMs = Math.min(nextMs, session.sweep(nowMs))
    this.#sweepBy(nextMs)
  }
}

/**
 * The sending half of an accepted connection. Frames that the kernel cannot accept yet are queued here instead of in
 * the stream, so that a slow reader's queue can be dropped and the error still sent as its last frame.
 */
class SocketOutbox implements SessionChannel {
  readonly #socket: LocalStream
  readonly #clock: Clock
  readonly #waiting: Uint8Array[] = []
  #waitingBytes = 0
  #blocked = false
  #ending = false

  /** `drained` is called when the queued bytes have been sent. */
  constructor(socket: LocalStream, clock: Clock, drained: () => void) {
    this.#socket = socket
    this.#clock = clock
    socket.on('drain', () => {
      this.#blocked = false
      this.#flush()
      if (!this.#blocked) drained()
    })
  }

  get queuedBytes(): number {
    return this.#waitingBytes + this.#socket.writableLength
  }

  send(frame: Uint8Array): void {
    if (this.#ending || this.#socket.destroyed) return
    if (this.#blocked) {
      this.#waiting.push(frame)
      this.#waitingBytes += frame.length
      return
    }
    this.#blocked = !this.#socket.write(frame)
  }

  abort(last: Uint8Array): void {
    if (this.#ending) return
    this.#waiting.length = 0
    this.#waitingBytes = 0
    this.#finish(last)
  }

  end(): void {
    if (this.#ending) return
    const rest = this.#waiting.splice(0)
    this.#waitingBytes = 0
    for (const frame of rest) this.#socket.write(frame)
    this.#finish(undefined)
  }

  #flush(): void {
    while (!this.#blocked) {
      const frame = this.#waiting.shift()
      if (frame === undefined) return
      this.#waitingBytes -= frame.length
      this.#blocked = !this.#socket.write(frame)
    }
  }

  /**
   * Half-closes after the last frame and lingers so that the peer can read it. Incoming data is read and discarded,
   * because closing with unread bytes would reset the connection.
   */
  #finish(last: Uint8Array | undefined): void {
    this.#ending = true
    if (this.#socket.destroyed) return
    const cancel = this.#clock.startTimer(LINGER_MS, () => this.#socket.destroy())
    this.#socket.once('close', cancel)
    this.#socket.resume()
    if (last === undefined) this.#socket.end()
    else this.#socket.end(last)
  }
}
