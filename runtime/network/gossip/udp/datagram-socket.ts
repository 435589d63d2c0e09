import { formatGossipAddress, type GossipAddress, readGossipAddress } from './gossip-address.ts'
import type { DatagramPort, GossipSockets } from './gossip-sockets.ts'
import { SEND_DATAGRAMS_PER_SECOND, TokenBucket, SENDS_IN_FLIGHT_MAX } from './udp-limits.ts'

export interface DatagramStats {
  readonly datagramsIn: number
  readonly bytesIn: number
  readonly datagramsOut: number
  readonly bytesOut: number
  /** Sends that the operating system rejected or that had an invalid address. */
  readonly sendFailures: number
  /** Sends beyond `SEND_DATAGRAMS_PER_SECOND` or `SENDS_IN_FLIGHT_MAX`. */
  readonly sendsDropped: number
  /** The size that the kernel granted. */
  readonly receiveBufferBytes: number
}

/** A rate-limited UDP socket with counters. */
export class DatagramSocket {
  readonly #port: DatagramPort
  readonly #nowMs: () => number
  readonly #budget: TokenBucket
  readonly #counts = {
    datagramsIn: 0,
    bytesIn: 0,
    datagramsOut: 0,
    bytesOut: 0,
    sendFailures: 0,
    sendsDropped: 0,
  }
  #inFlight = 0
  #closed = false

  private constructor(port: DatagramPort, nowMs: () => number) {
    this.#port = port
    this.#nowMs = nowMs
    this.#budget = new TokenBucket(SEND_DATAGRAMS_PER_SECOND, nowMs())
    // The socket reports asynchronous errors of individual sends here as well.
    port.onError(() => this.#counts.sendFailures++)
  }

  /** Throws `KONOR_GOSSIP_BIND`. */
  static async bind(
    sockets: GossipSockets,
    address: GossipAddress,
    nowMs: () => number,
  ): Promise<DatagramSocket> {
    return new DatagramSocket(await sockets.bindDatagrams(address), nowMs)
  }

  get stats(): DatagramStats {
    return { ...this.#counts, receiveBufferBytes: this.#closed ? 0 : this.#port.receiveBufferBytes }
  }

  onDatagram(handle: (datagram: Uint8Array, from: string) => void): void {
    this.#port.onDatagram((datagram, from) => {
      this.#counts.datagramsIn++
      this.#counts.bytesIn += datagram.length
      handle(datagram, formatGossipAddress(from))
    })
  }

  /** Sends a datagram, or drops it beyond a limit. Calls `onFailed` for a send failure, but not for a drop. */
  send(datagram: Uint8Array, to: string, onFailed: () => void): void {
    if (this.#closed) return
    if (this.#inFlight >= SENDS_IN_FLIGHT_MAX || !this.#budget.take(this.#nowMs())) {
      this.#counts.sendsDropped++
      return
    }
    const address = readGossipAddress(to)
    if (address === undefined || address.port === 0) {
      this.#counts.sendFailures++
      return onFailed()
    }
    this.#inFlight++
    this.#port.send(datagram, address, error => {
      this.#inFlight--
      if (this.#closed) return
      if (error === null) {
        this.#counts.datagramsOut++
        this.#counts.bytesOut += datagram.length
        return
      }
      this.#counts.sendFailures++
      onFailed()
    })
  }

  async close(): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    await this.#port.close()
  }
}
