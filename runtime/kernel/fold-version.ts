import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'

/**
 * Version of the fold: charts, guards, routes and canonical form together. Raised by every change that could make the
 * same records fold to other bytes; a golden journal of every version replays in the tests. Each record names the
 * version that it was folded as, and is folded as that one for ever.
 */
export const FOLD_VERSION = 7

/** Refuses (`KONOR_KERNEL_FOLD_VERSION`) what a newer program folded: charts that it needs are not known here. */
export function assertFoldVersion(fold: number, what: string): void {
  if (fold <= FOLD_VERSION) return
  throw new KonorError(
    'KONOR_KERNEL_FOLD_VERSION',
    `${what} needs fold version ${fold}, this program has ${FOLD_VERSION}: upgrade it`,
    { details: { fold, supported: FOLD_VERSION } },
  )
}
