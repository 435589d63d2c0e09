// A mitigation waits for nothing that cannot block it. Central computes its costly warnings while it is delivered.

import { snapshotOf } from '../../../kernel/past-state.ts'
import { BlobsNeeded } from '../../leader.ts'
import type { Preparation } from '../../preparation.ts'

export type LaterWarnings = (preparation: Preparation) => readonly string[]

/** Joins the checks. Whenever the result is called, they see the state of `preparation`, which lacks the job. */
export function onPresentState(
  preparation: Preparation,
  checks: readonly (LaterWarnings | undefined)[],
): LaterWarnings | undefined {
  if (checks.every(check => check === undefined)) return undefined
  const view = snapshotOf(preparation.view)
  return later => {
    // A preview's own blobs are not in the journal.
    const blob: Preparation['blob'] = digest => {
      try {
        return preparation.blob(digest)
      } catch (thrown) {
        if (thrown instanceof BlobsNeeded) return later.blob(digest)
        throw thrown
      }
    }
    return checks.flatMap(check => check?.({ ...preparation, view, blob, evaluate: later.evaluate }) ?? [])
  }
}
