import type { MemberAddress } from '../core/messages.ts'
import type { Keyring } from '../wire/keyring.ts'
import { type ParcelAnswer, ParcelPackets } from '../wire/parcel-packets.ts'

/** The application's side of parcels. */
export interface ParcelKeeper {
  /** The parcel under this label, of at most `PARCEL_BYTES_MAX`. Anybody may be asking. */
  find(label: Uint8Array): Uint8Array | undefined
  /** Anybody may have sent it, asked or not. */
  onAnswer(answer: ParcelAnswer, from: MemberAddress): void
}

interface ParcelDeskOptions {
  readonly clusterId: string
  readonly keyring: Keyring
  /** Whether one more packet of a stranger at this address may be looked at. */
  readonly admits: (from: MemberAddress) => boolean
  readonly send: (datagram: Uint8Array, to: MemberAddress) => void
}

/** Asks for parcels and hands them out. It remembers nothing of the askers; without a keeper it answers nobody. */
export class ParcelDesk {
  keeper: ParcelKeeper | undefined
  readonly #options: ParcelDeskOptions
  readonly #packets: ParcelPackets

  constructor(options: ParcelDeskOptions) {
    this.#options = options
    this.#packets = new ParcelPackets(options.clusterId)
  }

  ask(to: MemberAddress, label: Uint8Array): void {
    this.#options.send(this.#packets.ask(label), to)
  }

  /** False when the datagram is not about a parcel. */
  take(datagram: Uint8Array, from: MemberAddress): boolean {
    const packet = this.#packets.read(datagram)
    if (packet === undefined) return false
    const { keyring, admits, send } = this.#options
    if (this.keeper === undefined || !admits(from)) return true
    const { label } = packet
    if (packet.kind === 'answer') this.keeper.onAnswer(packet, from)
    else {
      const bytes = this.keeper.find(label) ?? new Uint8Array()
      send(this.#packets.answer({ label, keyId: keyring.state.primary, bytes }), from)
    }
    return true
  }
}
