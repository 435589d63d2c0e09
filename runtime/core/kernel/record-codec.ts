import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { assertFoldVersion, FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import type { Input, Output } from './input.ts'

/** The inputs of one journal record. */
export interface Batch {
  /** The fold version of the record. */
  readonly fold: number
  readonly inputs: readonly Input[]
}

/** Encodes a batch of inputs as the payload of a journal record. */
export function encodeInputs(inputs: readonly Input[]): Uint8Array {
  return encodeCanonical({
    fold: FOLD_VERSION,
    inputs: inputs.map(({ route, by, scopes, body, trace, ip, message }) => ({
      route,
      by,
      scopes,
      body,
      ...(trace === undefined ? {} : { trace }),
      ...(ip === undefined ? {} : { ip }),
      ...(message === undefined ? {} : { message }),
    })),
  })
}

/** Decodes a record payload. Throws `KONOR_KERNEL_FOLD_VERSION` if a newer build wrote it. */
export function decodeBatch(payload: Uint8Array): Batch {
  const batch = decodeCanonical(payload) as unknown as Batch
  assertFoldVersion(batch.fold, 'the journal')
  return batch
}

/** Like `decodeBatch`, but returns only the inputs. */
export function decodeInputs(payload: Uint8Array): readonly Input[] {
  return decodeBatch(payload).inputs
}

export function encodeOutputs(outputs: readonly Output[]): Uint8Array {
  return encodeCanonical(outputs as unknown as CborValue)
}

export function decodeOutputs(bytes: Uint8Array): readonly Output[] {
  return decodeCanonical(bytes) as unknown as Output[]
}
