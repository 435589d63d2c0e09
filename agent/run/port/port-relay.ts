import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'
import type { CancelTimer, Clock } from '../../../runtime/lib/ports/clock.ts'
import { pause } from '../pause.ts'
import { type ProgramAddress, SparePorts } from './program-socket.ts'
import { type ConnectionHost, type OnRequest, RelayConnection } from './relay-connection.ts'

export const HELD_MAX = 10_000
/** During a drain, a read without an answer moves to the next program after this time. It may be a long poll. */
export const MOVE_AFTER_MS = 1_000
/** On loopback a connection opens at once, unless the program's backlog is full. The kernel would retry after 1 s. */
export const REDIAL_MS = 20
const DIALS_MAX = 16
const SWEEP_MS = 500
const DRAIN_POLL_MS = 5
/** How long a client of an unknown protocol may stay silent before the program gets to speak. */
const SILENT_MS = 50
/** How long the last answers may take to reach their clients after the program has exited. */
const FLUSH_MS = 1_000
/** Each clean close keeps a local port in TIME_WAIT for a minute. Further ones in a sweep are resets. */
const CLEAN_CLOSES_MAX = 50
const BACKLOG = 4_096
const KEEP_ALIVE_MS = 60_000

export interface PortRelayOptions {
  readonly clock: Clock
  /** Returns the revision that a request is counted for. */
  readonly revision: () => number
  readonly onRequest: OnRequest
  readonly onOtherProtocol: () => void
  /** Called with an unexpected error, which has ended one connection. */
  readonly onFault: (thrown: unknown) => void
}

/** Relays the bytes of a public port to the program, and holds requests while no program serves. */
export class PortRelay implements ConnectionHost {
  readonly clock: Clock
  readonly revision: () => number
  readonly onRequest: OnRequest
  readonly onOtherProtocol: () => void
  readonly onFault: (thrown: unknown) => void
  readonly sparePorts = new SparePorts()
  speaksHttp = false
  isClosing = false
  readonly #server: Server
  readonly #connections = new Set<RelayConnection>()
  /** In order of arrival. */
  readonly #waiting = new Set<RelayConnection>()
  readonly #dialing = new Map<RelayConnection, CancelTimer>()
  #program: ProgramAddress | undefined
  #cleanCloses = 0
  #cancelSweep: CancelTimer | undefined

  constructor(options: PortRelayOptions) {
    this.clock = options.clock
    this.revision = options.revision
    this.onRequest = options.onRequest
    this.onOtherProtocol = options.onOtherProtocol
    this.onFault = options.onFault
    this.#server = createServer(
      { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS },
      client => this.#accept(client),
    )
  }

  get isServing(): boolean {
    return this.#program !== undefined
  }

  /** Rejects with the system's error, such as EADDRINUSE. */
  async listen(port: number, host: string | undefined): Promise<void> {
    await once(this.#server.listen({ port, host, backlog: BACKLOG }), 'listening')
    this.#server.on('error', this.onFault)
    if (this.isClosing) this.#server.close()
  }

  /** Sends the held requests to the program, and all later ones. */
  serve(program: ProgramAddress): void {
    if (this.isClosing) return
    this.#program = program
    this.#dialNext()
  }

  /** Holds new requests from now on. Resolves when the running ones have ended, or after `limitMs`. */
  async drain(limitMs: number): Promise<void> {
    this.#program = undefined
    const waiting = [...this.#dialing.keys(), ...this.#waiting]
    this.#waiting.clear()
    for (const connection of waiting) this.release(connection)
    for (const connection of waiting) this.hold(connection)
    const beganMs = this.clock.monotonicMs()
    // Idle connections give up the program in the first pass.
    for (let running = [...this.#connections]; !this.isServing; await pause(this.clock, DRAIN_POLL_MS)) {
      const elapsedMs = this.clock.monotonicMs() - beganMs
      const mayMove = elapsedMs >= MOVE_AFTER_MS && !this.isClosing
      running = running.filter(connection => !connection.leaveProgram(mayMove))
      if (running.length === 0 || elapsedMs >= limitMs) return
    }
  }

  /** Closes the port and the idle connections, and answers the held requests. Then it drains. */
  stop(limitMs: number): Promise<void> {
    this.isClosing = true
    this.#server.close()
    return this.drain(limitMs)
  }

  /** Ends every connection. Call it after the program has exited. */
  async close(): Promise<void> {
    await this.stop(FLUSH_MS)
    for (const connection of this.#connections) connection.destroy()
  }

  hold(connection: RelayConnection): void {
    if (this.isClosing) return connection.refuse(503, 'the program is stopping')
    if (this.#waiting.size + this.#dialing.size >= HELD_MAX)
      return connection.refuse(503, 'too many requests are waiting for the program')
    this.#waiting.add(connection)
    this.#dialNext()
  }

  release(connection: RelayConnection): void {
    this.#waiting.delete(connection)
    this.#dialing.get(connection)?.()
    if (this.#dialing.delete(connection)) this.#dialNext()
  }

  closeProgramSocket(socket: Socket): void {
    const isOpen = !socket.connecting && !socket.writableEnded && !socket.destroyed
    if (isOpen && ++this.#cleanCloses > CLEAN_CLOSES_MAX) socket.resetAndDestroy()
    else socket.destroy()
  }

  #dialNext(): void {
    for (const connection of this.#waiting) {
      if (this.#program === undefined || this.#dialing.size >= DIALS_MAX) return
      this.#waiting.delete(connection)
      this.#dial(connection, this.#program)
    }
  }

  #dial(connection: RelayConnection, program: ProgramAddress): void {
    const after = (delayMs: number, fire: () => void): void =>
      void this.#dialing.set(connection, this.clock.startTimer(delayMs, fire))
    // The second timer lets a busy event loop notice a connection that has opened meanwhile.
    after(REDIAL_MS, () => after(1, () => this.#dial(connection, program)))
    connection.dial(program)
  }

  #accept(client: Socket): void {
    const connection = new RelayConnection(this, client)
    this.#connections.add(connection)
    client.once('close', () => {
      this.#connections.delete(connection)
      if (this.#connections.size === 0 && this.isClosing) this.#cancelSweep?.()
    })
    if (!this.speaksHttp)
      this.clock.startTimer(SILENT_MS, () => this.speaksHttp || connection.relayIfSilent())
    this.#scheduleSweep()
  }

  /** One timer serves all connections, so that a request starts none. */
  #scheduleSweep(): void {
    this.#cancelSweep ??= this.clock.startTimer(SWEEP_MS, () => {
      this.#cancelSweep = undefined
      this.#cleanCloses = 0
      const nowMs = this.clock.monotonicMs()
      for (const connection of this.#connections) connection.sweep(nowMs)
      if (this.#connections.size > 0) this.#scheduleSweep()
    })
  }
}
