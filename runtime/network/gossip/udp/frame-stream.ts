import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import { streamFailed } from '../wire/stream-seal.ts'
import type { ByteStream } from './gossip-sockets.ts'

const LENGTH_BYTES = 4

/** A memory budget shared by all streams of a host. */
export interface UnfinishedBytes {
  /** Returns false if the budget is exhausted. */
  take(sizeBytes: number): boolean
  release(sizeBytes: number): void
}

interface PendingRead {
  readonly sizeBytes: number
  readonly resolve: (bytes: Buffer) => void
  readonly reject: (error: Error) => void
}

/**
 * Reads a socket on demand. It buffers only what the current read needs, within the shared budget. The rest stays in
 * the kernel, which applies backpressure to the sender.
 */
export class FrameStream {
  readonly #socket: ByteStream
  readonly #clock: Clock
  readonly #unfinished: UnfinishedBytes
  #chunks: Buffer[] = []
  #heldBytes = 0
  #pendingRead: PendingRead | undefined
  #pendingDrain: { readonly resolve: () => void; readonly reject: (error: Error) => void } | undefined
  #ended: Error | undefined
  #cancelTimeout: CancelTimer = () => {}

  constructor(socket: ByteStream, unfinished: UnfinishedBytes, clock: Clock) {
    this.#socket = socket
    this.#clock = clock
    this.#unfinished = unfinished
    socket.pause()
    socket.on('data', chunk => this.#onData(chunk))
    socket.on('end', () => this.#fail('closed early by the peer'))
    socket.on('error', cause => this.#fail('connection error', cause))
    socket.on('close', () => this.#fail('connection closed'))
    socket.on('drain', () => {
      this.#pendingDrain?.resolve()
      this.#pendingDrain = undefined
    })
  }

  /** Closes the stream unless the next operations finish within `timeoutMs`. */
  limit(timeoutMs: number): void {
    this.#cancelTimeout()
    this.#cancelTimeout = this.#clock.startTimer(timeoutMs, () => this.#fail('timed out'))
  }

  /** Reads exactly `sizeBytes`. Only one read may be pending. Throws `KONOR_GOSSIP_STREAM`. */
  read(sizeBytes: number): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.#ended !== undefined) return reject(this.#ended)
      this.#pendingRead = { sizeBytes, resolve, reject }
      this.#serve()
    })
  }

  /** Reads a frame with a 4-byte length prefix. Rejects an oversized frame before reading its body. */
  async readFrame(sizeBytesMax: number): Promise<Buffer> {
    const sizeBytes = (await this.read(LENGTH_BYTES)).readUInt32BE(0)
    if (sizeBytes > sizeBytesMax)
      throw streamFailed(`a frame of ${sizeBytes} bytes exceeds the limit of ${sizeBytesMax}`)
    return this.read(sizeBytes)
  }

  write(bytes: Uint8Array): void {
    this.#socket.write(bytes)
  }

  writeFrame(bytes: Uint8Array): void {
    this.#socket.write(framed(bytes))
  }

  /** Like `writeFrame`, but waits for the socket to drain. Throws `KONOR_GOSSIP_STREAM`. */
  async sendFrame(bytes: Uint8Array): Promise<void> {
    if (this.#ended !== undefined) throw this.#ended
    if (this.#socket.write(framed(bytes))) return
    await new Promise<void>((resolve, reject) => {
      this.#pendingDrain = { resolve, reject }
    })
  }

  /** Flushes and closes, and waits for the peer to close too. */
  async finish(): Promise<void> {
    if (this.#ended !== undefined) return
    await new Promise<void>(resume => {
      this.#socket.once('close', () => resume())
      this.#socket.resume()
      this.#socket.end()
    })
  }

  end(given?: Error): void {
    if (this.#ended !== undefined) return
    const error = given ?? streamFailed('closed locally')
    this.#ended = error
    this.#cancelTimeout()
    this.#unfinished.release(this.#heldBytes)
    this.#heldBytes = 0
    this.#chunks = []
    this.#socket.destroy()
    this.#pendingRead?.reject(error)
    this.#pendingRead = undefined
    this.#pendingDrain?.reject(error)
    this.#pendingDrain = undefined
  }

  /** Every stream closes eventually, so create an error only if it had not already ended. */
  #fail(what: string, cause?: unknown): void {
    if (this.#ended === undefined) this.end(streamFailed(what, cause))
  }

  #onData(chunk: Buffer): void {
    if (this.#ended !== undefined || this.#pendingRead === undefined) return
    if (!this.#unfinished.take(chunk.length)) return this.end(streamFailed('receive buffers are full'))
    this.#chunks.push(chunk)
    this.#heldBytes += chunk.length
    this.#serve()
  }

  #serve(): void {
    const wanted = this.#pendingRead
    if (wanted === undefined) return
    if (this.#heldBytes < wanted.sizeBytes) {
      this.#socket.resume()
      return
    }
    this.#socket.pause()
    this.#pendingRead = undefined
    const held =
      this.#chunks.length === 1 ? (this.#chunks[0] ?? Buffer.alloc(0)) : Buffer.concat(this.#chunks)
    const rest = held.subarray(wanted.sizeBytes)
    this.#chunks = rest.length === 0 ? [] : [rest]
    this.#unfinished.release(this.#heldBytes - rest.length)
    this.#heldBytes = rest.length
    wanted.resolve(held.subarray(0, wanted.sizeBytes))
  }
}

function framed(bytes: Uint8Array): Uint8Array {
  const length = Buffer.alloc(LENGTH_BYTES)
  length.writeUInt32BE(bytes.length)
  return Buffer.concat([length, bytes])
}
