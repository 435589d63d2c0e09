import type { Digest } from './canonical/digest.ts'
import { LINK_BLOB_BYTES_MAX } from './message-bounds.ts'
import * as wire from './wire.ts'

/** A revision number. It strictly increases per group and is never reused. */
export type Revision = number

/** One immutable ConfigSet version, as pinned by a group. `digest` identifies the blob with its entries. */
export interface Pin {
  readonly version: number
  readonly digest: Digest
  /**
   * Later versions whose changes the group received ahead of others. `digest` then identifies entries that no version
   * declares.
   */
  readonly plus?: readonly number[]
}

/** Whether a pin has the changes of a version. */
export function includesVersion(pin: Pin | undefined, version: number): boolean {
  return pin !== undefined && (pin.version >= version || pin.plus?.includes(version) === true)
}

/** The pins of a revision, by path. */
export type Pins = Readonly<Record<string, Pin>>

/**
 * A resolved bundle: the canonical CBOR map of a group's effective keys, stored once as a blob by its digest.
 */
export const generationShape = wire.struct({
  revision: wire.revision,
  digest: wire.digest,
  sizeBytes: wire.integer(0, LINK_BLOB_BYTES_MAX),
})
export type Generation = wire.Of<typeof generationShape>
