import { createHash } from 'node:crypto'
import {
  KEY_ID_BYTES,
  KEY_ENVELOPE_BYTES_MAX,
  KEY_ENVELOPE_LABEL_BYTES,
  WIRE_VERSION,
} from './wire-limits.ts'

/**
 * Bytes that members hold for a member that may lack the current group key, and return to any sender that knows the
 * label. The transport does not encrypt them, so the application encrypts them for their owner.
 */
export interface LabeledEnvelope {
  readonly label: Uint8Array
  readonly bytes: Uint8Array
}

/** An unauthenticated response. `bytes` is empty if the member has no envelope with this label. */
export interface EnvelopeResponse extends LabeledEnvelope {
  /** The member's primary key ID, which all of its packets already reveal. */
  readonly keyId: string
}

export type EnvelopePacket =
  | { readonly kind: 'ask'; readonly label: Uint8Array }
  | ({ readonly kind: 'answer' } & EnvelopeResponse)

const MAGIC = Buffer.from('KP')
const KINDS = ['ask', 'answer'] as const
const CLUSTER_TAG_BYTES = 8
const KIND_AT = MAGIC.length + 1
const TAG_AT = KIND_AT + 1
const LABEL_AT = TAG_AT + CLUSTER_TAG_BYTES
const KEY_ID_AT = LABEL_AT + KEY_ENVELOPE_LABEL_BYTES
const ENVELOPE_AT = KEY_ID_AT + KEY_ID_BYTES
/** A request is as long as the longest response, so a spoofed source address cannot amplify traffic. */
const REQUEST_PACKET_BYTES = ENVELOPE_AT + KEY_ENVELOPE_BYTES_MAX

/** The two datagrams that need no group key: a key envelope request and its response. */
export class EnvelopePackets {
  readonly #tag: Buffer

  constructor(clusterId: string) {
    const digest = createHash('sha256').update(`konor parcel v1 ${clusterId}`).digest()
    this.#tag = digest.subarray(0, CLUSTER_TAG_BYTES)
  }

  request(label: Uint8Array): Uint8Array {
    return Buffer.concat([this.#head('ask'), label], REQUEST_PACKET_BYTES)
  }

  answer({ label, keyId, bytes }: EnvelopeResponse): Uint8Array {
    return Buffer.concat([this.#head('answer'), label, Buffer.from(keyId, 'hex'), bytes])
  }

  /** Returns undefined for any other datagram, including an envelope packet of another cluster. */
  read(datagram: Uint8Array): EnvelopePacket | undefined {
    if (datagram[1] !== MAGIC[1] || datagram.length < ENVELOPE_AT || datagram.length > REQUEST_PACKET_BYTES)
      return undefined
    const bytes = Buffer.from(datagram)
    const kind = KINDS[bytes.readUInt8(KIND_AT)]
    if (kind === undefined || !this.#head(kind).equals(bytes.subarray(0, LABEL_AT))) return undefined
    const label = bytes.subarray(LABEL_AT, KEY_ID_AT)
    if (kind === 'ask') return bytes.length === REQUEST_PACKET_BYTES ? { kind, label } : undefined
    return {
      kind,
      label,
      keyId: bytes.toString('hex', KEY_ID_AT, ENVELOPE_AT),
      bytes: bytes.subarray(ENVELOPE_AT),
    }
  }

  #head(kind: EnvelopePacket['kind']): Buffer {
    return Buffer.concat([MAGIC, Uint8Array.of(WIRE_VERSION, KINDS.indexOf(kind)), this.#tag])
  }
}
