// The checks that `verify`, `copy`, `backup` and `restore` share. They load the kernel only on demand.

import type { ReplayedTail } from '../../core/replay/referenced-blobs.ts'
import type { CheckOptions, OnProgress } from '../../journal/blob-references.ts'
import type { Journal } from '../../journal/journal.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import type { BackupKeys } from '../../server/central/operations/backup-stream.ts'
import type { Session } from '../session.ts'

const PROGRESS_INTERVAL_MS = 3_000

/** The checks of one journal's content. They share one replay from its newest checkpoint. */
export interface JournalChecks {
  /** Prints progress and warnings to standard error. */
  readonly options: CheckOptions
  /** Throws like `checkBackupKeys`. */
  checkKeys(journal: Journal, keys: BackupKeys): Promise<void>
  /** Counts the sealed values in use that these keys do not decrypt. */
  countSealed(journal: Journal, keys: BackupKeys): Promise<number>
}

/** @param scope Whose blobs must exist: those of every retained state, or of the states since the newest checkpoint. */
export async function journalChecks(io: Session['io'], scope: 'history' | 'tail'): Promise<JournalChecks> {
  const { REGISTRY } = await import('../../modules.ts')
  const { referencedBlobs, replayTail } = await import('../../core/replay/referenced-blobs.ts')
  const { checkBackupKeys, countSealedWithoutKeys } =
    await import('../../server/central/operations/check-backup-keys.ts')
  let printedMs = nodeClock.monotonicMs()
  const onProgress: OnProgress = (step, count) => {
    if (nodeClock.monotonicMs() - printedMs < PROGRESS_INTERVAL_MS) return
    printedMs = nodeClock.monotonicMs()
    io.note(`${count} ${step} so far`)
  }
  let tail: Promise<ReplayedTail> | undefined
  const tailOf = (journal: Journal): Promise<ReplayedTail> =>
    (tail ??= replayTail(REGISTRY, journal, onProgress))
  return {
    options: {
      onProgress,
      onUnverified: message => io.note(`warning: ${message}`),
      async *references(journal, range, options) {
        if (scope === 'history') yield* referencedBlobs(REGISTRY, journal, range, options)
        else yield* (await tailOf(journal)).references
      },
    },
    checkKeys: async (journal, keys) => checkBackupKeys((await tailOf(journal)).state, keys),
    countSealed: async (journal, keys) =>
      countSealedWithoutKeys((await tailOf(journal)).state, journal, keys),
  }
}
