import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { arrayOf } from '../record-rows.ts'
import type { TreeRef } from './stream-values.ts'

/** Earlier formats have no number. They start with the blob's bytes or with the digest of its tree. */
const FORMAT = 2

/** A full blob or a packed delta: the bytes themselves, or a tree among the values of the chain. */
export type Piece = Uint8Array | TreeRef

/** The stored form of a blob in a delta chain. It never refers to another blob's key, so it cannot form a cycle. */
export interface ChainPointer {
  /** In hexadecimal. */
  readonly chainId: string
  /** The full blob that starts the chain, and then the deltas to apply in order. */
  readonly pieces: readonly Piece[]
}

export function encodePointer({ chainId, pieces }: ChainPointer): Uint8Array {
  const rows = pieces.map(piece =>
    piece instanceof Uint8Array ? piece : [Buffer.from(piece.digest, 'hex'), piece.depth],
  )
  return encodeCanonical([FORMAT, Buffer.from(chainId, 'hex'), ...rows])
}

/** Returns undefined if the decoded value is not a pointer. */
export function pointerIn([format, id, ...rows]: readonly CborValue[]): ChainPointer | undefined {
  if (format !== FORMAT || !(id instanceof Uint8Array)) return undefined
  const pieces = rows.map(pieceIn)
  return pieces.every(piece => piece !== undefined) ? { chainId: hexOf(id), pieces } : undefined
}

function pieceIn(row: CborValue): Piece | undefined {
  if (row instanceof Uint8Array) return row
  const [digest, depth] = arrayOf(row)
  if (!(digest instanceof Uint8Array) || typeof depth !== 'number') return undefined
  return { digest: hexOf(digest) as Digest, depth }
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex')
}
