import type { ByteStream } from '../../runtime/network/gossip/udp/gossip-sockets.ts'
import type { Network } from './network.ts'
import { Pipe } from './pipe.ts'
import type { Program } from './program.ts'

/** Bytes that both kernels buffer in one direction before the writer must wait. */
const WINDOW_BYTES = 256 * 1024

type SocketEvent = 'data' | 'error' | 'end' | 'drain' | 'close'
type Listener = (argument: never) => void

/** One end of a simulated TCP connection. Writes before it connects are queued. */
export class SimulatedSocket implements ByteStream {
  readonly remoteAddress: string | undefined
  readonly #owner: Program
  readonly #network: Network
  readonly #listeners = new Map<SocketEvent, Listener[]>()
  readonly #early: (() => void)[] = []
  readonly #inbox: Buffer[] = []
  #peer: SimulatedSocket | undefined
  #out: Pipe | undefined
  #unreadBytes = 0
  #mustDrain = false
  #isPaused = false
  #hasEnded = false
  #peerEnded = false
  #isClosed = false

  constructor(network: Network, owner: Program, remoteAddress: string | undefined) {
    this.#network = network
    this.#owner = owner
    this.remoteAddress = remoteAddress
    // The OS closes a program's open sockets, except on a power loss.
    owner.onEnd(end => {
      if (end !== 'power' && !this.#isClosed) this.#sendEnd()
      this.#isClosed = true
    })
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Connects this end to its peer and flushes the queued writes. */
  join(peer: SimulatedSocket): void {
    this.#peer = peer
    this.#out = new Pipe(this.#network, this.#owner, peer.#owner, () => this.#wasReset())
    for (const act of this.#early.splice(0)) this.#carry(act)
  }

  write(bytes: Uint8Array): boolean {
    if (this.#isClosed || this.#hasEnded || !this.#owner.isAlive) return false
    this.#unreadBytes += bytes.length
    const copy = Buffer.from(bytes)
    this.#carry(() => this.#peer !== undefined && this.#peer.#take(copy))
    this.#mustDrain = this.#unreadBytes > WINDOW_BYTES
    return !this.#mustDrain
  }

  end(): void {
    if (this.#isClosed || this.#hasEnded) return
    this.#hasEnded = true
    this.#sendEnd()
    if (this.#peerEnded && this.#inbox.length === 0) this.#close()
  }

  destroy(): void {
    if (this.#isClosed) return
    if (!this.#hasEnded) this.#sendEnd()
    this.#hasEnded = true
    this.#inbox.length = 0
    this.#close()
  }

  /** Fails the connection attempt. */
  fail(error: Error): void {
    if (this.#isClosed) return
    this.#emit('error', error)
    this.#close()
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    this.#owner.later(0, () => this.#read())
  }

  on(event: SocketEvent, listener: Listener): void {
    const listeners = this.#listeners.get(event)
    if (listeners === undefined) this.#listeners.set(event, [listener])
    else listeners.push(listener)
  }

  /** Supports only `close`, which is emitted once. */
  once(event: 'close', listener: () => void): void {
    this.on(event, listener)
  }

  #carry(act: () => void): void {
    if (this.#out === undefined) this.#early.push(act)
    else this.#out.send(act)
  }

  #sendEnd(): void {
    const end = (): void => {
      if (this.#peer !== undefined) this.#peer.#onPeerEnd()
    }
    if (this.#out === undefined) this.#early.push(end)
    else this.#out.send(end, false)
  }

  /** Handles a reset: data reached a machine where the peer's program has ended. */
  #wasReset(): void {
    this.#owner.enter(() => this.#onPeerEnd())
  }

  #onPeerEnd(): void {
    this.#peerEnded = true
    this.#read()
  }

  #take(bytes: Buffer): void {
    if (this.#isClosed) return
    const { world } = this.#network
    world.trace.record(world.nowMs, 'stream', this.#owner.name, bytes)
    this.#inbox.push(bytes)
    this.#read()
  }

  #read(): void {
    while (!this.#isPaused && !this.#isClosed) {
      const bytes = this.#inbox.shift()
      if (bytes === undefined) break
      if (this.#peer !== undefined) this.#peer.#wasRead(bytes.length)
      this.#emit('data', bytes)
    }
    if (!this.#peerEnded || this.#isPaused || this.#isClosed || this.#inbox.length > 0) return
    this.#emit('end')
    // Close the write side after the read side, as Node's sockets do by default.
    if (!this.#hasEnded) this.end()
    else this.#close()
  }

  #wasRead(sizeBytes: number): void {
    this.#unreadBytes -= sizeBytes
    if (!this.#mustDrain || this.#unreadBytes > WINDOW_BYTES) return
    this.#mustDrain = false
    this.#owner.later(0, () => this.#isClosed || this.#emit('drain'))
  }

  #close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#owner.later(0, () => this.#emit('close'))
  }

  #emit(event: SocketEvent, argument?: unknown): void {
    for (const listener of this.#listeners.get(event) ?? []) listener(argument as never)
  }
}
