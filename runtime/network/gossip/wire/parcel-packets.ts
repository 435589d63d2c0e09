import { createHash } from 'node:crypto'
import { KEY_ID_BYTES, PARCEL_BYTES_MAX, PARCEL_LABEL_BYTES, WIRE_VERSION } from './wire-limits.ts'

/**
 * Bytes that members keep for a member that may have lost the group key, and hand to any sender that names the label.
 * They travel in the clear: the application seals them for their owner.
 */
export interface Parcel {
  readonly label: Uint8Array
  readonly bytes: Uint8Array
}

/** `bytes` is empty when the member keeps nothing under the label. Nothing of it is authenticated. */
export interface ParcelAnswer extends Parcel {
  /** The key that the member seals with, as each of its packets tells. */
  readonly keyId: string
}

export type ParcelPacket =
  | { readonly kind: 'ask'; readonly label: Uint8Array }
  | ({ readonly kind: 'answer' } & ParcelAnswer)

const MAGIC = Buffer.from('KP')
const KINDS = ['ask', 'answer'] as const
const CLUSTER_TAG_BYTES = 8
const KIND_AT = MAGIC.length + 1
const TAG_AT = KIND_AT + 1
const LABEL_AT = TAG_AT + CLUSTER_TAG_BYTES
const KEY_ID_AT = LABEL_AT + PARCEL_LABEL_BYTES
const PARCEL_AT = KEY_ID_AT + KEY_ID_BYTES
/** A question is as long as the longest answer, so a forged sender address multiplies no traffic. */
const ASK_BYTES = PARCEL_AT + PARCEL_BYTES_MAX

/** The two datagrams that need no group key: the question for a parcel, and its answer. */
export class ParcelPackets {
  readonly #tag: Buffer

  constructor(clusterId: string) {
    const digest = createHash('sha256').update(`konor parcel v1 ${clusterId}`).digest()
    this.#tag = digest.subarray(0, CLUSTER_TAG_BYTES)
  }

  ask(label: Uint8Array): Uint8Array {
    return Buffer.concat([this.#head('ask'), label], ASK_BYTES)
  }

  answer({ label, keyId, bytes }: ParcelAnswer): Uint8Array {
    return Buffer.concat([this.#head('answer'), label, Buffer.from(keyId, 'hex'), bytes])
  }

  /** Undefined for any other datagram, also for such a packet of another cluster. */
  read(datagram: Uint8Array): ParcelPacket | undefined {
    if (datagram[1] !== MAGIC[1] || datagram.length < PARCEL_AT || datagram.length > ASK_BYTES)
      return undefined
    const bytes = Buffer.from(datagram)
    const kind = KINDS[bytes.readUInt8(KIND_AT)]
    if (kind === undefined || !this.#head(kind).equals(bytes.subarray(0, LABEL_AT))) return undefined
    const label = bytes.subarray(LABEL_AT, KEY_ID_AT)
    if (kind === 'ask') return bytes.length === ASK_BYTES ? { kind, label } : undefined
    return {
      kind,
      label,
      keyId: bytes.toString('hex', KEY_ID_AT, PARCEL_AT),
      bytes: bytes.subarray(PARCEL_AT),
    }
  }

  #head(kind: ParcelPacket['kind']): Buffer {
    return Buffer.concat([MAGIC, Uint8Array.of(WIRE_VERSION, KINDS.indexOf(kind)), this.#tag])
  }
}
