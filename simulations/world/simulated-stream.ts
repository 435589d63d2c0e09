import type { LocalStream } from '../../runtime/lib/ports/local-stream.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Program } from './program.ts'

/** Bytes that the kernel buffers before the writer must wait. */
const KERNEL_BYTES = 208 * 1024
/** Minimum delay from a write to the peer's read, and its random spread. */
const HOP_MS_MIN = 0.01
const HOP_MS_SPREAD = 0.04
const PROMPT_SHARE = 0.75

/**
 * Observes writes, reads and the close at this end before the owner does. For a write, returns whether the connection
 * breaks and the peer never reads the data.
 */
type StreamObserver = (what: 'sent' | 'received' | 'closed', bytes?: Uint8Array) => boolean

type StreamEvent = 'data' | 'error' | 'drain' | 'connect' | 'close'
type Listener = (argument: never) => void

/** One end of a connected Unix socket on a simulated machine. */
export class SimulatedStream implements LocalStream {
  readonly #owner: Program
  readonly #random: SeededRandom
  readonly #show: StreamObserver
  readonly #listeners = new Map<StreamEvent, Listener[]>()
  readonly #inbox: Uint8Array[] = []
  #peer: SimulatedStream | undefined
  /** Bytes written that the peer has not read yet. */
  #unreadBytes = 0
  #lastArrivalMs = 0
  #isPaused = false
  #mustDrain = false
  #isEnded = false
  #peerEnded = false
  #isClosed = false

  constructor(owner: Program, random: SeededRandom, show: StreamObserver = () => false) {
    this.#owner = owner
    this.#random = random
    this.#show = show
    // The OS closes a program's open sockets.
    owner.onEnd(() => this.#peer !== undefined && !this.#isClosed && this.#sendEnd(true))
  }

  get destroyed(): boolean {
    return this.#isClosed
  }

  get writableLength(): number {
    return Math.max(0, this.#unreadBytes - KERNEL_BYTES)
  }

  join(peer: SimulatedStream): void {
    this.#peer = peer
  }

  emitConnect(): void {
    if (!this.#isClosed) this.#emit('connect')
  }

  write(bytes: Uint8Array): boolean {
    const peer = this.#peer
    if (this.#isClosed || this.#isEnded || !this.#owner.isAlive || peer === undefined) return false
    this.#unreadBytes += bytes.length
    const copy = bytes.slice()
    if (this.#show('sent', copy)) {
      this.#break(peer)
      return false
    }
    this.#arrive(() => peer.#take(copy))
    this.#mustDrain = this.writableLength > 0
    return !this.#mustDrain
  }

  end(last?: Uint8Array): void {
    if (this.#isClosed || this.#isEnded) return
    if (last !== undefined) this.write(last)
    this.#isEnded = true
    if (this.#owner.isAlive) this.#sendEnd()
    if (this.#peerEnded && this.#inbox.length === 0) this.#close()
  }

  destroySoon(): void {
    this.end()
    this.destroy()
  }

  destroy(cause?: Error): void {
    if (this.#isClosed) return
    if (!this.#isEnded && this.#owner.isAlive) this.#sendEnd(true)
    this.#isEnded = true
    this.#inbox.length = 0
    this.#close(cause)
  }

  /** Breaks this end now. The peer notices after `lagMs`, following all data already written. */
  cut(cause: Error, lagMs: number): void {
    if (this.#isClosed) return
    const peer = this.#peer
    this.#isEnded = true
    this.#inbox.length = 0
    this.#close(cause)
    const { world } = this.#owner.machine
    if (peer !== undefined) world.after(lagMs, () => peer.#owner.enter(() => peer.#onPeerEnd(true)))
  }

  /** Drops the last write and resets the connection at both ends. */
  #break(peer: SimulatedStream): void {
    const cause = Object.assign(new Error('ECONNRESET'), { code: 'ECONNRESET' })
    this.#isEnded = true
    this.#close(cause)
    this.#arrive(() => {
      peer.#isEnded = true
      peer.#inbox.length = 0
      peer.#close(cause)
    })
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    this.#owner.later(0, () => this.#read())
  }

  on(event: StreamEvent, listener: Listener): void {
    const listeners = this.#listeners.get(event)
    if (listeners === undefined) this.#listeners.set(event, [listener])
    else listeners.push(listener)
  }

  once(event: StreamEvent, listener: Listener): void {
    const first: Listener = argument => {
      this.off(event, first)
      listener(argument)
    }
    this.on(event, first)
    this.#onceWrappers.set(listener, first)
  }

  off(event: StreamEvent, listener: Listener): void {
    const wrapped = this.#onceWrappers.get(listener) ?? listener
    const listeners = this.#listeners.get(event)
    if (listeners !== undefined)
      this.#listeners.set(
        event,
        listeners.filter(one => one !== wrapped),
      )
  }

  readonly #onceWrappers = new Map<Listener, Listener>()

  /** Runs `act` at the peer, in order with earlier writes. */
  #arrive(act: () => void): void {
    const { world } = this.#owner.machine
    const delayMs = HOP_MS_MIN + world.uniformDelayMs(this.#random, HOP_MS_SPREAD)
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, world.nowMs + delayMs)
    const peer = this.#peer
    if (peer !== undefined) world.after(this.#lastArrivalMs - world.nowMs, () => peer.#owner.enter(act))
  }

  #sendEnd(isGone = false): void {
    const peer = this.#peer
    if (peer !== undefined) this.#arrive(() => peer.#onPeerEnd(isGone))
  }

  /** `isGone` means that the peer no longer reads. A blocked writer then gets EPIPE, even while paused. */
  #onPeerEnd(isGone = false): void {
    if (isGone && this.#isPaused && this.writableLength > 0)
      return this.#close(Object.assign(new Error('EPIPE'), { code: 'EPIPE' }))
    this.#peerEnded = true
    this.#read()
  }

  #take(bytes: Uint8Array): void {
    if (this.#isClosed) return
    const { world } = this.#owner.machine
    world.trace.record(world.nowMs, 'socket', this.#owner.name, bytes)
    this.#inbox.push(bytes)
    // A slightly late reader gets the accumulated data as one chunk.
    if (world.uniformDelayMs(this.#random, 1) < PROMPT_SHARE) this.#read()
    else world.after(HOP_MS_SPREAD, () => this.#owner.enter(() => this.#read()))
  }

  #read(): void {
    if (!this.#isPaused && !this.#isClosed && this.#inbox.length > 0) {
      const chunks = this.#inbox.splice(0)
      for (const chunk of chunks) {
        if (this.#peer !== undefined) this.#peer.#wasRead(chunk.length)
        this.#show('received', chunk)
      }
      this.#emit('data', Buffer.concat(chunks))
    }
    if (!this.#peerEnded || this.#isClosed || this.#inbox.length > 0) return
    // Close the write side after the read side, as Node's sockets do by default.
    if (!this.#isEnded) this.end()
    else this.#close()
  }

  #wasRead(sizeBytes: number): void {
    this.#unreadBytes -= sizeBytes
    if (!this.#mustDrain || this.writableLength > 0) return
    this.#mustDrain = false
    this.#owner.later(0, () => this.#isClosed || this.#emit('drain'))
  }

  #close(cause?: Error): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#owner.later(0, () => {
      if (cause !== undefined) this.#emit('error', cause)
      this.#show('closed')
      this.#emit('close')
    })
  }

  #emit(event: StreamEvent, argument?: unknown): void {
    for (const listener of this.#listeners.get(event) ?? []) listener(argument as never)
  }
}
