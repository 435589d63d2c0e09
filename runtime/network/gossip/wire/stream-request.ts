import { decodeCanonical } from '../../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import { KonorError, isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { BodyReader } from './body-reader.ts'
import type { PacketSender } from './packet-body.ts'
import {
  REPLY_BYTES_MAX,
  REPLY_PIECES_MAX,
  REQUEST_BYTES_MAX,
  REQUEST_NAME_LENGTH_MAX,
} from './wire-limits.ts'

/** Wire numbers of the kinds that only streams carry. The core never sees them. */
const REQUEST_KIND = 12
const REPLY_KIND = 13

/** A request from one member to another. Only its handler interprets the name. */
export interface StreamRequest {
  readonly name: string
  readonly payload: Uint8Array
}

/** Whether `more` pieces follow, this is the `last`, or the request was `refused` and the bytes are a code. */
export type ReplyOutcome = 'more' | 'last' | 'refused'

/** One piece of a response. Pieces are numbered from 0. */
export interface StreamReply {
  readonly index: number
  readonly outcome: ReplyOutcome
  readonly bytes: Uint8Array
}

const OUTCOMES: readonly ReplyOutcome[] = ['more', 'last', 'refused']

/** `[12, id, epoch, incarnation, name, payload]`, canonical CBOR. */
export function encodeRequest({ id, epoch, incarnation }: PacketSender, request: StreamRequest): Uint8Array {
  const { name, payload } = request
  return encodeCanonical([REQUEST_KIND, Buffer.from(id, 'hex'), epoch, incarnation, name, payload])
}

/** `[13, id, epoch, incarnation, index, outcome, bytes]`, canonical CBOR. */
export function encodeReply({ id, epoch, incarnation }: PacketSender, reply: StreamReply): Uint8Array {
  const fields = [reply.index, OUTCOMES.indexOf(reply.outcome), reply.bytes]
  return encodeCanonical([REPLY_KIND, Buffer.from(id, 'hex'), epoch, incarnation, ...fields])
}

/** Decodes a request and its sender. Returns undefined for anything malformed or out of bounds. */
export function decodeRequest(
  body: Uint8Array,
): { speaker: PacketSender; request: StreamRequest } | undefined {
  return decoded(body, REQUEST_KIND, reader => ({
    request: {
      name: reader.text('name', REQUEST_NAME_LENGTH_MAX),
      payload: reader.bytes('payload', 0, REQUEST_BYTES_MAX),
    },
  }))
}

/** Like `decodeRequest`, for a piece of a response. */
export function decodeReply(body: Uint8Array): { speaker: PacketSender; reply: StreamReply } | undefined {
  return decoded(body, REPLY_KIND, reader => {
    const index = reader.uint('index', REPLY_PIECES_MAX - 1)
    const outcome = OUTCOMES[reader.uint('outcome', OUTCOMES.length - 1)] ?? 'refused'
    return { reply: { index, outcome, bytes: reader.bytes('bytes', 0, REPLY_BYTES_MAX) } }
  })
}

function decoded<T>(
  body: Uint8Array,
  kind: number,
  read: (reader: BodyReader) => T,
): (T & { speaker: PacketSender }) | undefined {
  try {
    const reader = new BodyReader(decodeCanonical(body), 'body')
    if (reader.uint('kind') !== kind) return undefined
    const speaker = reader.speaker()
    const fields = read(reader)
    reader.end()
    return { ...fields, speaker }
  } catch (thrown) {
    // Authentic but malformed. The caller closes the stream with a generic error.
    if (isKonorError(thrown, 'KONOR_GOSSIP_MALFORMED') || isKonorError(thrown, 'KONOR_CBOR_MALFORMED'))
      return undefined
    throw thrown
  }
}

/** Creates the error for a valid request that the peer rejected. */
export function requestRefused(name: string, code: string): KonorError {
  return new KonorError('KONOR_GOSSIP_REQUEST_REFUSED', `the member rejected the request ${name}: ${code}`, {
    details: { name, code },
  })
}
