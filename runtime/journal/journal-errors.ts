import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'

/** Creates the error for stored data that is missing or does not match its hash. */
export function corruptJournal(
  message: string,
  details: KonorError['details'] = {},
  cause?: unknown,
): KonorError {
  return new KonorError('KONOR_JOURNAL_CORRUPT', message, { details, cause })
}

/** Creates a `corruptJournal` error with the common prefix for a damaged journal. */
export function damagedJournal(
  problem: string,
  details?: KonorError['details'],
  cause?: unknown,
): KonorError {
  return corruptJournal(`the journal is damaged: ${problem}`, details, cause)
}

export function closedJournal(): KonorError {
  return new KonorError('KONOR_JOURNAL_CLOSED', 'the journal is closed: reopen it')
}

export function damagedBlob(digest: Digest): KonorError {
  return corruptJournal(`blob ${digest} is damaged`, { digest })
}
