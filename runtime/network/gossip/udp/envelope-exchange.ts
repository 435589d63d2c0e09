import type { MemberAddress } from '../core/messages.ts'
import type { Keyring } from '../wire/keyring.ts'
import { type EnvelopeResponse, EnvelopePackets } from '../wire/envelope-packets.ts'

/** The application's store of key envelopes. */
export interface EnvelopeStore {
  /** Returns the envelope with this label, at most `KEY_ENVELOPE_BYTES_MAX` bytes. The requester is unauthenticated. */
  find(label: Uint8Array): Uint8Array | undefined
  /** The response is unauthenticated and may be unsolicited. */
  onAnswer(answer: EnvelopeResponse, from: MemberAddress): void
}

interface EnvelopeExchangeOptions {
  readonly clusterId: string
  readonly keyring: Keyring
  /** Rate limiter for unauthenticated packets from this address. */
  readonly admits: (from: MemberAddress) => boolean
  readonly send: (datagram: Uint8Array, to: MemberAddress) => void
}

/** Requests and serves key envelopes. It keeps no state about requesters, and responds only if it has a store. */
export class EnvelopeExchange {
  store: EnvelopeStore | undefined
  readonly #options: EnvelopeExchangeOptions
  readonly #packets: EnvelopePackets

  constructor(options: EnvelopeExchangeOptions) {
    this.#options = options
    this.#packets = new EnvelopePackets(options.clusterId)
  }

  request(to: MemberAddress, label: Uint8Array): void {
    this.#options.send(this.#packets.request(label), to)
  }

  /** Returns false if the datagram is not an envelope packet. */
  take(datagram: Uint8Array, from: MemberAddress): boolean {
    const packet = this.#packets.read(datagram)
    if (packet === undefined) return false
    const { keyring, admits, send } = this.#options
    if (this.store === undefined || !admits(from)) return true
    const { label } = packet
    if (packet.kind === 'answer') this.store.onAnswer(packet, from)
    else {
      const bytes = this.store.find(label) ?? new Uint8Array()
      send(this.#packets.answer({ label, keyId: keyring.state.primary, bytes }), from)
    }
    return true
  }
}
