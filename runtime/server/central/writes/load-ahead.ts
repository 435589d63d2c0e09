import { configSetAddress } from '../../../../actors/domain/address.ts'
import { runAtOnce, sliceSize } from '../../../core/kernel/slices.ts'
import { mergeManifests } from '../../../core/leader/prepare/manifests/merge-edits.ts'
import { settledAmong } from '../../../core/leader/prepare/manifests/settled-documents.ts'
import type { ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import { withBlobs } from './preview.ts'
import type { WritesContext } from './writes-context.ts'

/** Documents examined between pauses. */
const BATCH_SIZE = 50

/** Documents that were settled in an earlier submission, with their ConfigSet's last record. Most still are. */
const settledAt = new WeakMap<ManifestDocument, number>()

/**
 * Fills the caches that the preparation of these documents uses. Preparation blocks all other writes, and starts again
 * for each missing blob. Without this, a kill switch would wait for seconds behind the first merge after a restart.
 */
export async function loadAhead(
  { leader, sliceSizeMax }: WritesContext,
  documents: readonly ManifestDocument[],
): Promise<void> {
  const batchSize = sliceSize(BATCH_SIZE, { sliceSizeMax })
  if (documents.length <= batchSize) return
  const changedSeqOf = (one: ManifestDocument): number =>
    one.kind === 'ConfigSet' ? (leader.view.get(configSetAddress(one.path))?.changedSeq ?? 0) : 0
  // A Policy can name one of another batch.
  const cold = documents.filter(one => one.kind !== 'Policy' && settledAt.get(one) !== changedSeqOf(one))
  for (let start = 0; start < cold.length; start += batchSize) {
    const batch = cold.slice(start, start + batchSize)
    const settled = runAtOnce(settledAmong(leader, batch))
    for (const one of settled) settledAt.set(one, changedSeqOf(one))
    for (const set of batch.filter(one => one.kind === 'ConfigSet').filter(one => !settled.has(one)))
      // The preparation reports any error.
      await withBlobs(leader, one => mergeManifests(one, 'system', [set], { keepEdits: true }, [])).catch(
        () => {},
      )
    await leader.pacer.pause()
  }
}
