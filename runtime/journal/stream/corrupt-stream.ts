import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'

const HELP =
  'On a NATS cluster, first repair the damaged replica: stop that one server, move its storage directory away, and start it again. If that fails, or NATS has only one server, restore a backup. `docs/guides/operate/backup-and-restore.md` lists the steps.'

/** Creates the error for missing or damaged data on NATS, where another replica may still have it. */
export function corruptStream(
  message: string,
  details: KonorError['details'] = {},
  cause?: unknown,
): KonorError {
  return new KonorError('KONOR_JOURNAL_CORRUPT', message, { details, cause, help: HELP })
}

/** Adds the repair steps to damage that storage-independent code found in a journal on NATS. */
export function rethrowWithReplicaAdvice(thrown: unknown): never {
  if (!isKonorError(thrown, 'KONOR_JOURNAL_CORRUPT') || 'sqliteCode' in thrown.details) throw thrown
  throw corruptStream(thrown.message, thrown.details, thrown.cause)
}
