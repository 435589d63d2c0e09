import type { LocalStream } from '../../runtime/lib/ports/local-stream.ts'
import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Program } from './program.ts'

/** What the system takes of a stream before a writer has to wait. */
const KERNEL_BYTES = 208 * 1024
/** Least and most time from a write to the read at the other end. */
const HOP_MS_MIN = 0.01
const HOP_MS_SPREAD = 0.04
const PROMPT_SHARE = 0.75

/**
 * Told of what is written at this end, read there, and of its end, before its owner is. Answers whether the connection
 * breaks at what was written: the other side has closed it, and reads no more of it.
 */
type Show = (what: 'said' | 'heard' | 'closed', bytes?: Uint8Array) => boolean

type StreamEvent = 'data' | 'error' | 'drain' | 'connect' | 'close'
type Listener = (argument: never) => void

/** One end of a connected Unix socket of a simulated machine. */
export class SimulatedStream implements LocalStream {
  readonly #owner: Program
  readonly #random: SeededRandom
  readonly #show: Show
  readonly #listeners = new Map<StreamEvent, Listener[]>()
  readonly #inbox: Uint8Array[] = []
  #peer: SimulatedStream | undefined
  /** Bytes that were written here and not read over there. */
  #unreadBytes = 0
  #lastArrivalMs = 0
  #isPaused = false
  #mustDrain = false
  #isEnded = false
  #peerEnded = false
  #isClosed = false

  constructor(owner: Program, random: SeededRandom, show: Show = () => false) {
    this.#owner = owner
    this.#random = random
    this.#show = show
    // The system closes what a program leaves open.
    owner.onEnd(() => this.#peer !== undefined && !this.#isClosed && this.#sayEnd(true))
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
    if (this.#show('said', copy)) {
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
    if (this.#owner.isAlive) this.#sayEnd()
    if (this.#peerEnded && this.#inbox.length === 0) this.#close()
  }

  destroySoon(): void {
    this.end()
    this.destroy()
  }

  destroy(cause?: Error): void {
    if (this.#isClosed) return
    if (!this.#isEnded && this.#owner.isAlive) this.#sayEnd(true)
    this.#isEnded = true
    this.#inbox.length = 0
    this.#close(cause)
  }

  /** It breaks here, and the other end hears of that so much later, after all that was written. */
  cut(cause: Error, lagMs: number): void {
    if (this.#isClosed) return
    const peer = this.#peer
    this.#isEnded = true
    this.#inbox.length = 0
    this.#close(cause)
    const { world } = this.#owner.machine
    if (peer !== undefined) world.after(lagMs, () => peer.#owner.enter(() => peer.#hearEnd(true)))
  }

  /** What was written last is lost, and both ends hear that the connection is reset. */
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
    this.#onces.set(listener, first)
  }

  off(event: StreamEvent, listener: Listener): void {
    const wrapped = this.#onces.get(listener) ?? listener
    const listeners = this.#listeners.get(event)
    if (listeners !== undefined)
      this.#listeners.set(
        event,
        listeners.filter(one => one !== wrapped),
      )
  }

  readonly #onces = new Map<Listener, Listener>()

  /** In order with everything that was written before. */
  #arrive(act: () => void): void {
    const { world } = this.#owner.machine
    const delayMs = HOP_MS_MIN + world.within(this.#random, HOP_MS_SPREAD)
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, world.nowMs + delayMs)
    const peer = this.#peer
    if (peer !== undefined) world.after(this.#lastArrivalMs - world.nowMs, () => peer.#owner.enter(act))
  }

  #sayEnd(isGone = false): void {
    const peer = this.#peer
    if (peer !== undefined) this.#arrive(() => peer.#hearEnd(isGone))
  }

  /** `isGone`: the other end reads no more. A blocked writer gets EPIPE then, even while it is paused. */
  #hearEnd(isGone = false): void {
    if (isGone && this.#isPaused && this.writableLength > 0)
      return this.#close(Object.assign(new Error('EPIPE'), { code: 'EPIPE' }))
    this.#peerEnded = true
    this.#read()
  }

  #take(bytes: Uint8Array): void {
    if (this.#isClosed) return
    const { world } = this.#owner.machine
    world.trace.note(world.nowMs, 'socket', this.#owner.name, bytes)
    this.#inbox.push(bytes)
    // A reader that is a little late gets what came meanwhile in one piece.
    if (world.within(this.#random, 1) < PROMPT_SHARE) this.#read()
    else world.after(HOP_MS_SPREAD, () => this.#owner.enter(() => this.#read()))
  }

  #read(): void {
    if (!this.#isPaused && !this.#isClosed && this.#inbox.length > 0) {
      const chunks = this.#inbox.splice(0)
      for (const chunk of chunks) {
        if (this.#peer !== undefined) this.#peer.#wasRead(chunk.length)
        this.#show('heard', chunk)
      }
      this.#emit('data', Buffer.concat(chunks))
    }
    if (!this.#peerEnded || this.#isClosed || this.#inbox.length > 0) return
    // The writing half follows the reading one, as Node's sockets have it by default.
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
