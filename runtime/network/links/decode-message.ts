import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../../actors/domain/canonical/decode-cbor.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import * as wire from '../../../actors/domain/wire.ts'

/** A message of a later version decodes to undefined. */
export const unknownMessage = wire.mapped(wire.struct({ t: wire.shortText }), () => undefined)

/** Throws `KONOR_LINK_MALFORMED`, with the path of the invalid field in its details. */
export function decodeMessage<Message>(bytes: Uint8Array, shape: wire.Shape<Message>): Message {
  const item = decodeItem(bytes)
  try {
    return shape(item)
  } catch (thrown) {
    if (!(thrown instanceof wire.Mismatch)) throw thrown
    const details = { pointer: `/${thrown.path.join('/')}`, expected: thrown.message }
    const message = `the peer's message is invalid at ${details.pointer}: expected ${details.expected}`
    throw new KonorError('KONOR_LINK_MALFORMED', message, { details })
  }
}

function decodeItem(bytes: Uint8Array): CborValue {
  try {
    return decodeCbor(bytes)
  } catch (cause) {
    throw new KonorError('KONOR_LINK_MALFORMED', 'the peer sent a message that is not valid CBOR', { cause })
  }
}
