// A kill switch overtakes a large apply. The apply's author could not know of it, so the apply must not end it.

import { configSetAddress } from '../../../../actors/domain/address.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Arrival } from '../../../core/contract/caller.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { entriesOfVersion, versionsAt } from '../../../core/leader/job-scope.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import type { PreparedApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { agreeAt, editedKeys, patchOf } from '../../../core/leader/prepare/versions/patches.ts'
import { NO_ENTRIES } from '../../../core/planner/observed.ts'
import { parseIndex } from '../reads/record-index.ts'

/** The apply's `declared` documents include the edits that it keeps. */
export function refuseEndOfLaterEdits(
  preparation: Preparation,
  { index, firstSentMs }: Arrival,
  { from }: PreparedApply,
): void {
  const { view } = preparation
  const arrivedSeq = parseIndex(index).seq
  const declared = from?.declared.filter(one => one.kind === 'ConfigSet') ?? []
  const pruned = from?.removed?.map(path => ({ path, entries: NO_ENTRIES })) ?? []
  for (const { path, entries } of [...declared, ...pruned]) {
    const changedSeq = view.get(configSetAddress(path))?.changedSeq ?? 0
    if (firstSentMs === undefined && changedSeq <= arrivedSeq) continue
    const [versions, agree] = [versionsAt(view, path), agreeAt(preparation, path)]
    for (const later of versions) {
      const job = contextAt(view, jobAddress(later.job))
      // Only a mitigation must stay. Any other edit may as well have come before the apply.
      if (job?.immediate === undefined) continue
      if (job.createdSeq <= arrivedSeq && job.createdAtMs <= (firstSentMs ?? Infinity)) continue
      // An urgent edit often repeats the value of a queued one, and so changes nothing in its version.
      const own = editedKeys(view, job.id, path) ?? patchOf(preparation, path, later).keys
      const head = entriesOfVersion(preparation, versions[0])
      const keys = own.filter(key => !agree(key, head, entries))
      if (keys.length === 0) continue
      throw new KonorError(
        'KONOR_ENGINE_VERSION_MOVED',
        `${job.immediate} job ${job.id} changed ${keysText(keys)} in ${path} while this apply was running`,
        {
          details: { path },
          help: `Nothing was changed. Review \`konor describe job ${job.id}\`. If its values must stay, copy them from \`konor config get ${path}\` into the manifests. Running this apply again can end them.`,
        },
      )
    }
  }
}
