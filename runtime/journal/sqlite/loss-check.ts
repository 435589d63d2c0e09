import { statSync } from 'node:fs'
import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { hasErrorCode } from '../../lib/io/system-error.ts'
import { lostJournal } from '../journal-errors.ts'

export type LossCheck = () => KonorError | undefined

/**
 * Returns a check that an open file is still at its path. Writes to a deleted file succeed, and are lost when the
 * process exits. The check is synchronous, because it precedes every append and the kernel caches its result.
 */
export function lossCheck(file: string): LossCheck {
  const opened = statSync(file).ino
  return () => {
    try {
      if (statSync(file).ino === opened) return undefined
    } catch (error) {
      // Other errors prove no loss. The next write reports a failing disk.
      if (!hasErrorCode(error, 'ENOENT', 'ENOTDIR')) return undefined
    }
    return lostJournal('sqlite', `${file} was deleted or replaced while it was in use`)
  }
}
