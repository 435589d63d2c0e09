import type { Digest } from './canonical/digest.ts'

/** One version of an offer. `digest` identifies the blob with its form and files. */
export interface OfferPin {
  readonly version: number
  readonly digest: Digest
}
