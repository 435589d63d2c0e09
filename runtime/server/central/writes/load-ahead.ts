import { runAtOnce } from '../../../core/kernel/slices.ts'
import { mergeManifests } from '../../../core/leader/prepare/manifests/merge-edits.ts'
import { settledAmong } from '../../../core/leader/prepare/manifests/settled-documents.ts'
import type { ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import { withBlobs } from './preview.ts'
import type { WritesContext } from './writes-context.ts'

/** Documents examined before yielding to the event loop. */
const BATCH_SIZE = 50

/**
 * Fills the caches that the preparation of these documents uses. Preparation blocks all other writes, and starts again
 * for each missing blob. Without this, a kill switch would wait for seconds behind the first merge after a restart.
 */
export async function loadAhead(
  { leader, clock }: WritesContext,
  documents: readonly ManifestDocument[],
): Promise<void> {
  if (documents.length <= BATCH_SIZE) return
  const pause = leader.pauseForControls()
  for (let start = 0; start < documents.length; start += BATCH_SIZE) {
    // A Policy can name one of another batch.
    const batch = documents.slice(start, start + BATCH_SIZE).filter(one => one.kind !== 'Policy')
    const settled = runAtOnce(settledAmong(leader, batch))
    for (const set of batch.filter(one => one.kind === 'ConfigSet').filter(one => !settled.has(one)))
      // The preparation reports any error.
      await withBlobs(leader, one => mergeManifests(one, 'system', [set], { keepEdits: true }, [])).catch(
        () => {},
      )
    await new Promise<void>(resolve => void clock.startTimer(0, resolve))
    await pause()
  }
}
