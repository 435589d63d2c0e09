// A kill switch overtakes a large apply. The apply's author could not know of it, so the apply must not end it.

import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { versionsAt } from '../../../core/leader/job-scope.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import type { Merges } from '../../../core/leader/prepare/manifests/merge-edits.ts'
import { patchOf } from '../../../core/leader/prepare/versions/patches.ts'

/** `arrivedSeq` is the journal's last record at the time when the apply arrived. */
export function refuseEndOfLaterEdits(preparation: Preparation, arrivedSeq: number, merges?: Merges): void {
  for (const { path, reverted, overwritten } of merges?.values() ?? []) {
    const ended = new Set([...reverted, ...overwritten])
    if (ended.size === 0) continue
    for (const later of versionsAt(preparation.view, path)) {
      const job = contextAt(preparation.view, jobAddress(later.job))
      // Only a mitigation must stay. Any other edit may as well have come before the apply.
      if (job?.immediate === undefined || job.createdSeq <= arrivedSeq) continue
      const keys = patchOf(preparation, path, later).keys.filter(key => ended.has(key))
      if (keys.length === 0) continue
      throw new KonorError(
        'KONOR_ENGINE_VERSION_MOVED',
        `job ${later.job} changed ${keysText(keys)} in ${path} while this apply was running`,
        {
          details: { path },
          help: 'Nothing was changed. Review that edit with `konor diff`, and apply again. --keep-edits keeps it, unless the manifest changes the same key.',
        },
      )
    }
  }
}
