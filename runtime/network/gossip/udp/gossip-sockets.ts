import type { CancelTimer } from '../../../lib/ports/clock.ts'
import type { GossipAddress } from './gossip-address.ts'

/** The part of a connected `net.Socket` that gossip uses. Bytes arrive in order or not at all. */
export interface ByteStream {
  /** Undefined if the peer has already disconnected. */
  readonly remoteAddress?: string | undefined
  /** Always queues the bytes, even before the connection is established. After false, wait for `drain`. */
  write(bytes: Uint8Array): boolean
  /** Closes the write side after flushing. The stream ends when both sides are closed. */
  end(): void
  /** Closes both sides immediately and discards unsent data. */
  destroy(): void
  pause(): void
  resume(): void
  on(event: 'data', listener: (chunk: Buffer) => void): void
  on(event: 'error', listener: (error: Error) => void): void
  on(event: 'end' | 'close' | 'drain', listener: () => void): void
  once(event: 'close', listener: () => void): void
}

/** A bound UDP socket. */
export interface DatagramPort {
  /** The size that the system granted. */
  readonly receiveBufferBytes: number
  onDatagram(handle: (datagram: Uint8Array, from: GossipAddress) => void): void
  /** Registers a handler for asynchronous send errors. */
  onError(handle: () => void): void
  /** `done` reports whether the system accepted the datagram, not whether it arrived. */
  send(datagram: Uint8Array, to: GossipAddress, done: (error: Error | null) => void): void
  close(): Promise<void>
}

export interface StreamListener {
  readonly port: number
  /** Stops accepting connections, and resolves when all accepted streams have ended. */
  close(): Promise<void>
}

export interface StreamHandlers {
  /** Receives a new connection in the paused state. */
  onStream(stream: ByteStream): void
  /** Called if accepting a connection fails. Open connections are unaffected. */
  onError(): void
}

/** The network and event loop of a gossip member, either Node's or simulated. */
export interface GossipSockets {
  /** Throws `KONOR_GOSSIP_BIND`. */
  bindDatagrams(address: GossipAddress): Promise<DatagramPort>
  /** Throws `KONOR_GOSSIP_BIND`. */
  listen(address: GossipAddress, handlers: StreamHandlers): Promise<StreamListener>
  /** Starts connecting. A `data` or `error` event follows. */
  dial(address: GossipAddress): ByteStream
  /** Calls `act` once, after the event loop has polled its sockets again. */
  nextTurn(act: () => void): CancelTimer
}
