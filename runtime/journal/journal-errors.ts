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

export type JournalStorage = 'sqlite' | 'nats'

const RECOVERY_STEPS: Readonly<Record<JournalStorage, string>> = {
  sqlite:
    'Check `--data`, `--journal` and the mounted volumes. To restore, run `konor restore FILE --data NEW-DIR` and `konor up --data NEW-DIR`. Preview the takeover with `konor diff`, then restart central once with `--take-over`.',
  nats: 'Check `--journal`, `--journal-name` and the volumes of NATS. To restore, or to move from SQLite, stop all centrals and run `konor journal copy DIR nats://HOST:PORT`. DIR is a journal copy, or the target of `konor restore FILE --data DIR`. Start the centrals, preview the takeover with `konor diff`, then restart one central once with `--take-over`. If a stream of the lost journal remains, delete it first or use a new `--journal-name`.',
}

/** Creates the error for a journal that existed and is gone, with the recovery steps for its storage. */
export function lostJournal(storage: JournalStorage, message: string): KonorError {
  return new KonorError('KONOR_JOURNAL_LOST', message, {
    help: `${RECOVERY_STEPS[storage]} To start a new cluster instead, give each central an empty \`--data\` directory (Helm: \`central.dataDir\`). Every agent must then join again.`,
  })
}
