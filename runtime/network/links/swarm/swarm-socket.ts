import { Duplex } from 'node:stream'
import { LINK_FLUSH_TIMEOUT_MS } from '../link.ts'
import type { WireSocket } from '../guarded-socket.ts'
import type { SwarmStream } from './load-hyperswarm.ts'

export interface SwarmEndpoints {
  /** This machine's address on its local network. */
  readonly localHost: string
  readonly localPort: number
}

/** Adapts a swarm stream to a socket for links. It supports half-close. */
export class SwarmSocket extends Duplex implements WireSocket {
  readonly remoteAddress: string | undefined
  readonly remotePort: number | undefined
  readonly localAddress: string
  readonly localPort: number
  readonly #stream: SwarmStream
  #written: (() => void) | undefined
  #flushTimer: NodeJS.Timeout | undefined

  constructor(stream: SwarmStream, { localHost, localPort }: SwarmEndpoints) {
    // Destroy only with the underlying stream, which may still have bytes to send after both sides have ended.
    super({ allowHalfOpen: true, autoDestroy: false })
    this.#stream = stream
    this.remoteAddress = stream.rawStream?.remoteHost
    this.remotePort = stream.rawStream?.remotePort
    this.localAddress = localHost
    this.localPort = localPort
    stream.on('data', bytes => {
      if (!this.push(bytes)) stream.pause()
    })
    stream.on('end', () => this.push(null))
    stream.on('drain', () => this.#drained())
    stream.on('error', error => this.destroy(error))
    stream.on('close', () => this.destroy())
    // The stream may fail before a link is attached.
    this.on('error', () => {})
  }

  setNoDelay(): this {
    return this
  }

  /** The underlying stream closes automatically after its last bytes arrive and the peer has also ended. */
  destroySoon(): void {
    this.end()
    this.#flushTimer ??= setTimeout(() => this.destroy(), LINK_FLUSH_TIMEOUT_MS)
  }

  override _read(): void {
    this.#stream.resume()
  }

  override _write(bytes: Uint8Array, _encoding: string, written: () => void): void {
    if (this.#stream.write(bytes)) written()
    else this.#written = written
  }

  override _final(ended: () => void): void {
    this.#stream.end()
    ended()
  }

  override _destroy(error: Error | null, destroyed: (error: Error | null) => void): void {
    clearTimeout(this.#flushTimer)
    this.#stream.destroy()
    destroyed(error)
  }

  #drained(): void {
    const written = this.#written
    this.#written = undefined
    written?.()
  }
}
